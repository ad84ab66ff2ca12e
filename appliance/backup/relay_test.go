package backup

import (
	"context"
	"io"
	"log/slog"
	"net"
	"os"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
)

func TestRelayAbandonsHungMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hangs atomic.Bool
		var dials atomic.Int64
		s := &Service{Log: slog.New(slog.DiscardHandler), Cluster: &Cluster{
			Self: func() route.NodeID { return 1 },
			Dial: func(context.Context, route.NodeID) (net.Conn, error) {
				if dials.Add(1)%2 == 0 || hangs.Load() { // single failures do not count
					return nil, os.ErrDeadlineExceeded
				}
				near, far := net.Pipe()
				go io.Copy(io.Discard, far)
				return near, nil
			},
		}}
		defer s.Close()
		ended := make(chan error, 1)
		go func() {
			_, err := Dialer(func() (net.Conn, error) {
				client, server := net.Pipe()
				go s.Serve(server, true)
				return client, nil
			}).describe(t.Context(), 2)
			ended <- err
		}()
		select {
		case err := <-ended:
			t.Fatal("a member that is only busy was abandoned:", err)
		case <-time.After(time.Hour):
		}
		hangs.Store(true)
		select {
		case err := <-ended:
			if err == nil {
				t.Error("the operation succeeded")
			}
		case <-time.After(time.Hour):
			t.Error("the client still waits")
		}
	})
}
