package status

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"
)

// A POST to SnapshotPath on the admin port, with this header, takes a snapshot. A web page cannot make a browser send
// such a header to another site without an OPTIONS preflight, which the port refuses.
const (
	SnapshotPath   = "/snapshot"
	SnapshotHeader = "X-Panda"
	SnapshotValue  = "snapshot"
)

// ClusterPath is the admin port's path for the cluster's state. A POST with SnapshotHeader: ClusterValue changes the
// cluster.
const (
	ClusterPath  = "/cluster"
	ClusterValue = "cluster"
)

// SnapshotEvery is the interval between the progress lines of the response.
const SnapshotEvery = 200 * time.Millisecond

// snapshotSilence is how long the client waits for a line before it considers the node hung.
const snapshotSilence = time.Minute

// SnapshotLine is one JSON line of the response. The last line has either Done or Error set.
type SnapshotLine struct {
	DoneItems int64   `json:"done_items"`
	OfItems   int64   `json:"of_items"` // an estimate
	Done      bool    `json:"done,omitempty"`
	Error     string  `json:"error,omitempty"`
	Seconds   float64 `json:"seconds,omitempty"` // the snapshot's duration
	Bytes     int64   `json:"bytes,omitempty"`
	Items     int64   `json:"items,omitempty"`
}

// TakeSnapshot asks the node at an admin port for a snapshot, and waits for it. It calls `progress` for each line.
// Canceling ctx does not stop the snapshot.
func TakeSnapshot(ctx context.Context, address string, progress func(SnapshotLine)) (SnapshotLine, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+address+SnapshotPath, nil)
	if err == nil {
		err = Authorize(request)
	}
	if err != nil {
		return SnapshotLine{}, err
	}
	request.Header.Set(SnapshotHeader, SnapshotValue)
	dialer := net.Dialer{Timeout: replyTimeout}
	client := http.Client{Transport: &http.Transport{DialContext: dialer.DialContext}} // no proxy: the port is on this host
	defer client.CloseIdleConnections()
	silence := time.AfterFunc(snapshotSilence, func() { cancel(ErrSilent) })
	defer silence.Stop()
	reply, err := client.Do(request)
	if err != nil {
		return SnapshotLine{}, ended(ctx, err)
	}
	defer reply.Body.Close()
	if reply.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(reply.Body, rowMax))
		return SnapshotLine{}, refusal(reply.StatusCode, strings.TrimSpace(string(text)))
	}
	lines := bufio.NewScanner(reply.Body)
	lines.Buffer(nil, rowMax)
	for lines.Scan() {
		silence.Reset(snapshotSilence)
		line, err := decodeSnapshot(lines.Bytes())
		switch {
		case err != nil:
			return line, err
		case line.Error != "":
			return line, errors.New(line.Error)
		case line.Done:
			return line, nil
		}
		progress(line)
	}
	if err := lines.Err(); err != nil {
		return SnapshotLine{}, ended(ctx, err)
	}
	return SnapshotLine{}, ErrClosed
}

// ended returns the cause of ctx's cancellation if there is one, or else the connection's error.
func ended(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// refusal converts an HTTP error response to an error.
func refusal(code int, text string) error {
	if code == http.StatusConflict || code == http.StatusServiceUnavailable || code == http.StatusUnauthorized || code == http.StatusForbidden {
		return fmt.Errorf("%.300s", text)
	}
	return fmt.Errorf("%w: %s: %.100q", ErrFormat, http.StatusText(code), text)
}

// decodeSnapshot reads a line.
func decodeSnapshot(text []byte) (line SnapshotLine, err error) {
	if err := json.Unmarshal(bytes.TrimSpace(text), &line); err != nil {
		return line, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	return line, nil
}
