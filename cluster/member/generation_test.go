package member

import (
	"log/slog"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/ports"
)

func configOf(t *testing.T) Config {
	return Config{
		Dir: t.TempDir(), Address: ports.Address(t), Clients: func() string { return "" }, Redis: func() string { return "" },
		Host: "a", Capacity: 1, Log: slog.New(slog.DiscardHandler),
	}
}

// TestRejoinedNodeDeclaresNoMemberDead makes a long-running node leave its cluster and join another. It must not
// declare the new members dead before gossip has seen them.
func TestRejoinedNodeDeclaresNoMemberDead(t *testing.T) {
	n, err := Open(configOf(t))
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	n.started = n.started.Add(-time.Hour)
	if err := n.Init(1); err != nil {
		t.Fatal(err)
	}
	joined := n.State().Clone()
	joined.Epoch++
	joined.Members = append(joined.Members, topology.Member{ID: 2, Address: "127.0.0.1:1", Phase: topology.Serving, Generation: 5})
	n.initial.Store(&initialState{joined, n.initial.Load().at})
	n.state.Store(joined)
	if dead, known := n.deadIncarnations(nil); known {
		t.Errorf("nodes %v were declared dead", dead)
	}
}

// TestGenerationsRise checks that each process has a higher generation than its predecessor, even after the clock was
// set back. Otherwise the other nodes would treat its messages as stale, and give it no replicas.
func TestGenerationsRise(t *testing.T) {
	c := configOf(t)
	open := func() *Node {
		t.Helper()
		n, err := Open(c)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	n := open()
	if err := n.Init(1); err != nil {
		t.Fatal(err)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	self, err := readIdentity(c.Dir)
	if err != nil || self.Generation != n.Generation() {
		t.Fatalf("the folder has generation %+v, %v", self, err)
	}
	self.Generation = time.Now().Add(time.Hour).UnixMilli()
	if err := self.write(c.Dir); err != nil {
		t.Fatal(err)
	}
	for last := self.Generation; last < self.Generation+2; last++ {
		n := open()
		if n.Generation() != last+1 {
			t.Errorf("the generation after %d is %d", last, n.Generation())
		}
		deadline, tick := time.After(20*time.Second), time.NewTicker(time.Millisecond)
		for n.State().Member(1).Generation != n.Generation() {
			select {
			case <-tick.C:
			case <-deadline:
				t.Fatal("the voters did not learn of the new generation")
			}
		}
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	}
}
