package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/pandabeardb/panda/appliance/dashboard"
	"github.com/pandabeardb/panda/appliance/status"
)

// POST /snapshot makes the node take a snapshot. The response is a stream of JSON lines with the progress, and the last
// line has the result. Ending the request early does not stop the snapshot.

// snapshotWriteTimeout limits the write of each line. A client that does not read is disconnected.
const snapshotWriteTimeout = 10 * time.Second

// ErrBusy is returned by Source.TakeSnapshot if a snapshot is already running.
var ErrBusy = errors.New("a snapshot is already being taken")

var errNotKept = errors.New("this node keeps nothing on disk: persist.mode is off")

// snapshot answers POST /snapshot.
func (s *Server) snapshot(w http.ResponseWriter, r *http.Request) {
	if s.source.TakeSnapshot == nil {
		http.Error(w, errNotKept.Error(), http.StatusConflict)
		return
	}
	var result <-chan error
	var err error
	if detached := s.ask(func() { result, err = s.source.TakeSnapshot() }); detached != nil {
		http.Error(w, detached.Error(), http.StatusServiceUnavailable)
		return
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("Cache-Control", "no-store")
	tick := time.NewTicker(status.SnapshotEvery)
	defer tick.Stop()
	for {
		select {
		case err = <-result:
			s.snapshotLine(w, s.snapshotEnd(err))
			return
		case <-r.Context().Done():
			return
		case <-tick.C:
		}
		line := status.SnapshotLine{}
		s.ask(func() {
			p := s.source.Persist()
			line = status.SnapshotLine{DoneItems: p.Snapshot.Done, OfItems: p.Snapshot.Of}
		})
		if !s.snapshotLine(w, line) {
			return
		}
	}
}

// snapshotEnd returns the last line of the response.
func (s *Server) snapshotEnd(err error) (line status.SnapshotLine) {
	if err != nil {
		return status.SnapshotLine{Error: err.Error()}
	}
	line.Done = true
	s.ask(func() {
		of := s.source.Persist().Snapshot
		line = status.SnapshotLine{DoneItems: of.Items, OfItems: of.Items, Done: true, Seconds: of.Seconds, Bytes: of.Bytes, Items: of.Items}
	})
	return line
}

// snapshotLine writes a line, and reports whether the client is still reading.
func (s *Server) snapshotLine(w http.ResponseWriter, line status.SnapshotLine) bool {
	c := http.NewResponseController(w)
	if c.SetWriteDeadline(time.Now().Add(snapshotWriteTimeout)) != nil {
		return false
	}
	return json.NewEncoder(w).Encode(line) == nil && c.Flush() == nil
}

// The function `allowed` returns an error if a request's method or origin is not permitted. Requests that take a
// snapshot, or that check or change the cluster, need a header that no foreign web page can make a browser send.
func allowed(r *http.Request) (allow string, err error) {
	switch site := r.Header.Get("Sec-Fetch-Site"); {
	case (site == "cross-site" || site == "same-site") && r.URL.Path != "/" && r.Header.Get("Sec-Fetch-Dest") != "document":
		return "", errors.New("this port does not answer cross-site requests")
	case site == "cross-site" && strings.HasPrefix(r.URL.Path, "/debug/"):
		return "", errors.New("another site's page cannot start a profile")
	case path.Clean(r.URL.Path) == status.ClusterPath+"/check" && r.Header.Get(status.SnapshotHeader) != status.ClusterValue:
		return "", fmt.Errorf("a cluster check requires the header %s: %s", status.SnapshotHeader, status.ClusterValue)
	case r.Method == http.MethodPost && strings.HasPrefix(r.URL.Path, dashboard.APIPath):
		if origin := r.Header.Get("Origin"); origin != "" && origin != "http://"+r.Host && origin != "https://"+r.Host || r.Header.Get(status.SnapshotHeader) != dashboard.HeaderValue {
			return "", fmt.Errorf("the console's API accepts only requests from its own pages, with the header %s: %s", status.SnapshotHeader, dashboard.HeaderValue)
		}
		return "", nil
	case r.Method == http.MethodPost && strings.HasPrefix(r.URL.Path, status.ClusterPath+"/"):
		if r.Header.Get(status.SnapshotHeader) != status.ClusterValue {
			return "", fmt.Errorf("a cluster change requires the header %s: %s", status.SnapshotHeader, status.ClusterValue)
		}
		return "", nil
	case r.URL.Path != status.SnapshotPath:
		if r.Method == http.MethodGet || r.Method == http.MethodHead {
			return "", nil
		}
		return "GET, HEAD", errors.New("only GET and HEAD")
	case r.Method != http.MethodPost:
		return "POST", errors.New("only POST")
	case r.Header.Get(status.SnapshotHeader) != status.SnapshotValue:
		return "", fmt.Errorf("a snapshot requires the header %s: %s", status.SnapshotHeader, status.SnapshotValue)
	}
	return "", nil
}

// persisted returns the state of persistence, or nil if persistence is off. It must be called within Server.ask.
func (s *Source) persisted() *status.Persist {
	if s.Persist == nil {
		return nil
	}
	return s.Persist()
}
