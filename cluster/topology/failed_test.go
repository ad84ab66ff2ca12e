package topology

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/pandabeardb/panda/cluster/route"
)

// TestFailedDisk checks that a failed log reports no leader and refuses calls, so that its node does not wait for it.
func TestFailedDisk(t *testing.T) {
	l, err := Open(Config{
		ID: 1, Path: filepath.Join(t.TempDir(), "log"), First: &State{Cluster: "c"}, NoSync: true, Log: slog.New(slog.DiscardHandler),
		Send: func(route.NodeID, []byte, func(bool)) {}, Changed: func(*State, route.NodeID) {},
	})
	if err != nil {
		t.Fatal(err)
	}
	if !l.IsLeader() {
		t.Fatal("the only voter does not lead")
	}
	l.store.db.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := l.Update(ctx, func(s *State) error { s.Copies = 3; return nil }); err == nil {
		t.Error("a change was committed although the disk has failed")
	}
	if l.Err() == nil || l.Leader() != 0 {
		t.Errorf("error %v, leader %d", l.Err(), l.Leader())
	}
	for range queueMax + 1 { // nothing empties the queue now
		if err := l.ReadBarrier(ctx); !errors.Is(err, ErrNotVoter) {
			t.Fatalf("ReadBarrier: %v", err)
		}
	}
	if _, err := l.Update(ctx, func(s *State) error { s.Copies = 3; return nil }); !errors.Is(err, ErrNotVoter) {
		t.Errorf("Update: %v", err)
	}
	l.Close()
}

func TestOutdatedFileEndsTheProcessWithAdvice(t *testing.T) {
	l, err := Open(Config{
		ID: 1, Path: filepath.Join(t.TempDir(), "log"), NoSync: true, Log: slog.New(slog.DiscardHandler),
		Send: func(route.NodeID, []byte, func(bool)) {}, Changed: func(*State, route.NodeID) {},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	ended := make(chan any)
	err = l.do(t.Context(), func() {
		defer func() { ended <- recover() }()
		l.step(&pb.Message{Type: pb.MsgHeartbeat.Enum(), From: new(uint64(2)), To: new(uint64(1)), Term: new(uint64(3)), Commit: new(uint64(9))})
	})
	if text, _ := (<-ended).(string); err != nil || !strings.HasPrefix(text, "FATAL: ") || !strings.Contains(text, "join the cluster again") {
		t.Errorf("got %q, %v", text, err)
	}
}
