package backup

import (
	"context"
	"io"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
)

// A member may rightly be silent for minutes, and a hung one does not close its connection. The relay therefore probes
// it with new connections, and gives up after probesMax failures in a row.
const (
	probeEvery = 10 * time.Second
	probesMax  = 4
)

// relay forwards a request to another member, and then copies data in both directions.
func (s *Service) relay(ctx context.Context, q *request, in *frameReader, out io.Writer) error {
	conn, err := s.Cluster.Dial(ctx, q.Node)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { conn.Close() })
	go s.watchMember(ctx, q.Node, cancel)
	if err := writeMessage(conn, q); err != nil {
		return err
	}
	go func() { // ends when Serve closes the client's connection
		if _, err := io.Copy(conn, in.in); err == nil {
			conn.Close() // after a failed write, the member's error message must still be read
		}
	}()
	io.Copy(out, conn) // on failure, just close: an error frame might land inside another frame
	return nil
}

// watchMember calls the function `gone` if a member stops answering before ctx ends.
func (s *Service) watchMember(ctx context.Context, node route.NodeID, gone func()) {
	for failures := 0; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(probeEvery):
		}
		if conn, err := s.Cluster.Dial(ctx, node); err == nil {
			failures = 0
			conn.Close()
		} else if failures++; failures == probesMax {
			s.Log.Warn("[backup] a node does not answer, so its operation is abandoned", "node", node, "error", err)
			gone()
			return
		}
	}
}
