package member

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/ports"
)

// A report reads the store, which the node unmaps after Close.
func TestCloseEndsRunningReports(t *testing.T) {
	t.Run("for another node", func(t *testing.T) { testCloseEndsReport(t, false) })
	t.Run("for the node itself", func(t *testing.T) { testCloseEndsReport(t, true) })
}

func testCloseEndsReport(t *testing.T, asksItself bool) {
	began := make(chan struct{})
	var ended atomic.Bool
	n, err := Open(Config{
		Dir: t.TempDir(), Address: ports.Address(t), Capacity: 1 << 20, Clients: noAddress, Redis: noAddress, Log: slog.New(slog.DiscardHandler),
		Opened: func(*Node) func(*topology.State) func() { return func(*topology.State) func() { return func() {} } },
		Reports: map[string]func(context.Context) (any, error){ReportCheck: func(ctx context.Context) (any, error) {
			close(began)
			<-ctx.Done()
			<-time.After(100 * time.Millisecond) // stands for the last step of a scan
			ended.Store(true)
			return nil, ctx.Err()
		}},
	})
	if err != nil {
		t.Fatal(err)
	}
	asker, err := joinNewCluster(t, n)
	if err != nil {
		t.Fatal(err)
	}
	if asksItself {
		asker = n
	}
	failed := make(chan error, 1)
	go func() {
		_, err := asker.fetchReport(t.Context(), n.State().Member(n.Self()), ReportCheck)
		failed <- err
	}()
	select {
	case <-began:
	case err := <-failed:
		t.Fatalf("the report has not begun: %v", err)
	}
	n.Close()
	if !ended.Load() {
		t.Fatal("Close returned while the report was running")
	}
	if err := <-failed; err == nil {
		t.Error("the canceled report has succeeded")
	}
}
