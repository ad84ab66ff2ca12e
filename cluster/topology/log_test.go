package topology_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/testenv"
)

const tick = 50 * time.Millisecond

// A network connects a set of logs. A node can be cut off.
type network struct {
	t    *testing.T
	dir  string
	mu   sync.Mutex
	logs map[route.NodeID]*topology.Log
	cut  map[route.NodeID]bool
	held map[route.NodeID][]func() // messages in flight to and from paused nodes
	sent int                       // bytes
}

func newNetwork(t *testing.T) *network {
	return &network{t: t, dir: t.TempDir(), logs: map[route.NodeID]*topology.Log{}, cut: map[route.NodeID]bool{}, held: map[route.NodeID][]func(){}}
}

func (n *network) open(id route.NodeID, first *topology.State) *topology.Log {
	n.t.Helper()
	l, err := topology.Open(topology.Config{
		ID: id, Path: filepath.Join(n.dir, fmt.Sprint(id)), First: first, NoSync: true, Tick: tick, Log: slog.New(slog.DiscardHandler),
		Changed: func(*topology.State, route.NodeID) {},
		Send: func(to route.NodeID, m []byte, sent func(bool)) {
			n.mu.Lock()
			l, ok := n.logs[to], !n.cut[id] && !n.cut[to]
			n.sent += len(m)
			deliver := func() { sent(ok && l != nil && l.Step(m) == nil) }
			for _, still := range []route.NodeID{id, to} {
				if n.held[still] != nil {
					n.held[still] = append(n.held[still], deliver)
					deliver = func() {}
					break
				}
			}
			n.mu.Unlock()
			deliver()
		},
	})
	if err != nil {
		n.t.Fatal(err)
	}
	n.mu.Lock()
	n.logs[id] = l
	n.mu.Unlock()
	return l
}

func (n *network) close(id route.NodeID) {
	n.mu.Lock()
	l := n.logs[id]
	delete(n.logs, id)
	n.mu.Unlock()
	if err := l.Close(); err != nil {
		n.t.Error(err)
	}
}

func (n *network) setCut(id route.NodeID, cut bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cut[id] = cut
}

// standStill delays all messages to and from a node for the given time.
func (n *network) standStill(id route.NodeID, d time.Duration) {
	n.mu.Lock()
	n.held[id] = []func(){}
	n.mu.Unlock()
	<-time.After(d) // virtual time
	n.mu.Lock()
	kept := n.held[id]
	delete(n.held, id)
	n.mu.Unlock()
	for _, deliver := range kept {
		deliver()
	}
}

// add adds the next member, and labels it with the given rack name.
func add(l *topology.Log, rack string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	_, err := l.Update(ctx, func(s *topology.State) error {
		s.Last++
		s.Members = append(s.Members, topology.Member{ID: s.Last, Rack: rack, Host: rack, Capacity: 1, Phase: topology.Serving})
		s.Table = route.Place(s.Table, s.PlacementMembers(), 2)
		return nil
	})
	return err
}

func (n *network) leader() *topology.Log {
	for range 100 {
		n.mu.Lock()
		for id, l := range n.logs {
			if l.IsLeader() && !n.cut[id] {
				n.mu.Unlock()
				return l
			}
		}
		n.mu.Unlock()
		<-time.After(50 * time.Millisecond) // virtual time
	}
	n.t.Fatal("no leader")
	return nil
}

func TestAgreement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t)
		first := n.open(1, &topology.State{Cluster: "c", Copies: 2})
		n.leader()
		for id := route.NodeID(2); id <= 3; id++ {
			n.open(id, nil)
			if err := first.SetVoters(t.Context(), []route.NodeID{id}, nil); err != nil {
				t.Fatal(err)
			}
		}
		<-time.After(time.Second) // virtual time
		rounds := testenv.Scale(6, 20)
		for i := range rounds { // from all nodes at once
			var all sync.WaitGroup
			for id := route.NodeID(1); id <= 3; id++ {
				all.Go(func() {
					if err := add(n.logs[id], fmt.Sprint(i, id)); err != nil {
						t.Error(err)
					}
				})
			}
			all.Wait()
		}
		<-time.After(time.Second) // virtual time
		want, _ := first.State().MarshalBinary()
		if s := first.State(); len(s.Members) != 3*rounds || int(s.Last) != 3*rounds || !slices.Equal(s.Voters, []route.NodeID{1, 2, 3}) {
			t.Errorf("%d members, last %d, voters %v", len(s.Members), s.Last, s.Voters)
		}
		for id, l := range n.logs {
			if got, _ := l.State().MarshalBinary(); string(got) != string(want) {
				t.Errorf("node %d has a different state", id)
			}
		}
		for id := range n.logs {
			n.close(id)
		}
	})
}

// TestLeaderLost checks that the other voters continue, and that a returning voter catches up. If one voter knows that
// the leader is dead, the remaining voters must continue immediately.
func TestLeaderLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t)
		n.open(1, &topology.State{Cluster: "c"})
		n.leader()
		for id := route.NodeID(2); id <= 3; id++ {
			n.open(id, nil)
			if err := n.logs[1].SetVoters(t.Context(), []route.NodeID{id}, nil); err != nil {
				t.Fatal(err)
			}
		}
		<-time.After(time.Second) // virtual time
		n.setCut(1, true)
		start := time.Now()
		if err := n.logs[2].Campaign(t.Context(), 1); err != nil {
			t.Fatal(err)
		}
		if err := add(n.logs[2], "a"); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(start); took > time.Second {
			t.Errorf("electing a new leader took %v", took)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		_, err := n.logs[1].Update(ctx, func(s *topology.State) error { s.Copies = 9; return nil })
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a partitioned node was able to change the state: %v", err)
		}
		n.setCut(1, false)
		<-time.After(3 * time.Second) // virtual time
		n.setCut(2, true)             // the other voters are not told
		if err := add(n.logs[3], "b"); err != nil {
			t.Error(err)
		}
		n.setCut(2, false)
		<-time.After(3 * time.Second) // virtual time
		if s := n.logs[1].State(); len(s.Members) != 2 || s.Copies == 9 {
			t.Errorf("the returned voter has %d members and %d copies", len(s.Members), s.Copies)
		}
		for id := range n.logs { // stop all nodes; two of them start again
			n.close(id)
		}
		n.open(2, nil)
		n.open(3, nil)
		if err := add(n.leader(), "c"); err != nil {
			t.Fatal(err)
		}
		if s := n.leader().State(); len(s.Members) != 3 {
			t.Errorf("%d members after the restart", len(s.Members))
		}
		for id := range n.logs {
			n.close(id)
		}
	})
}

// TestBusyVoters removes one of three voters, and repeatedly pauses another for a second. The leader must not change,
// so changes commit immediately between the pauses.
func TestBusyVoters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t)
		l := n.open(1, &topology.State{Cluster: "c"})
		n.leader()
		n.open(2, nil)
		n.open(3, nil)
		if err := l.SetVoters(t.Context(), []route.NodeID{2, 3}, nil); err != nil {
			t.Fatal(err)
		}
		<-time.After(time.Second) // virtual time
		n.close(3)
		for i := range 8 {
			n.standStill(route.NodeID(1+i%2), 24*tick)
			start := time.Now()
			if _, err := n.logs[2].Update(t.Context(), func(s *topology.State) error { s.Copies = i + 1; return nil }); err != nil {
				t.Fatal(err)
			}
			if took := time.Since(start); took > 2*tick || !l.IsLeader() {
				t.Errorf("%d: the change committed after %v; first node still leads: %v", i, took, l.IsLeader())
			}
			<-time.After(4 * tick) // virtual time
		}
		n.close(1)
		n.close(2)
	})
}

// TestLateVoter checks that a new voter gets exactly one snapshot, because the start of the log has been compacted.
func TestLateVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t)
		l := n.open(1, &topology.State{Cluster: "c"})
		n.leader()
		for i := range 1500 {
			if _, err := l.Update(t.Context(), func(s *topology.State) error { s.Copies = i + 10; return nil }); err != nil {
				t.Fatal(err)
			}
		}
		if err := add(l, "a"); err != nil {
			t.Fatal(err)
		}
		n.open(2, nil)
		if err := l.SetVoters(t.Context(), []route.NodeID{2}, nil); err != nil {
			t.Fatal(err)
		}
		<-time.After(5 * time.Second) // virtual time
		if s := n.logs[2].State(); s.Copies != 1509 || s.Table == nil || len(s.Voters) != 2 {
			t.Errorf("the new voter's state has Copies = %d and voters %v", s.Copies, s.Voters)
		}
		n.mu.Lock()
		sent := n.sent
		n.mu.Unlock()
		if sent > 1<<20 {
			t.Errorf("%d bytes were sent", sent)
		}
		n.close(1)
		n.close(2)
		if l = n.open(1, nil); l.State().Copies != 1509 {
			t.Errorf("after a restart, the state has Copies = %d", l.State().Copies)
		}
		n.close(1)
	})
}

// TestCrash checks that a copy of the file, taken at any time, has all committed changes once its node leads again.
func TestCrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t)
		l := n.open(1, &topology.State{Cluster: "c"})
		for copies := 1; copies < 1400; copies++ { // more changes than the log keeps without a snapshot
			if _, err := l.Update(t.Context(), func(s *topology.State) error { s.Copies = copies; return nil }); err != nil {
				t.Fatal(err)
			}
			if copies%100 != 1 && (copies < 1270 || copies > 1290) {
				continue
			}
			file, err := os.ReadFile(filepath.Join(n.dir, "1"))
			if err == nil {
				err = os.WriteFile(filepath.Join(n.dir, "7"), file, 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
			after, err := topology.Open(topology.Config{
				ID: 1, Path: filepath.Join(n.dir, "7"), NoSync: true, Log: slog.New(slog.DiscardHandler), Changed: func(*topology.State, route.NodeID) {},
			})
			if err != nil {
				t.Fatalf("after %d changes: %v", copies, err)
			}
			if got := after.State().Copies; got != copies || !after.IsLeader() {
				t.Errorf("after change %d, the restored state has Copies = %d", copies, got)
			}
			after.Close()
		}
		n.close(1)
	})
}

// TestChange checks that applying a delta to a state yields the next state.
func TestChange(t *testing.T) {
	s := &topology.State{Epoch: 3, Cluster: "c", Members: []topology.Member{{ID: 1, Capacity: 1}}, Tokens: []topology.Token{{UntilS: 1}}}
	s.Table = route.Place(nil, []route.Member{{ID: 1, Capacity: 1}}, 1)
	next := s.Clone()
	next.Epoch++
	next.Tokens, next.Members = nil, append(next.Members, topology.Member{ID: 2, Capacity: 1, Address: "x"})
	next.Table = s.Table.With(next.Epoch, []uint16{7, 9}, func(slot uint16) []route.NodeID { return []route.NodeID{2, 1} })
	b, err := s.EncodeDelta(next)
	if err != nil {
		t.Fatal(err)
	}
	got, err := s.ApplyDelta(b)
	if err != nil {
		t.Fatal(err)
	}
	want, _ := next.MarshalBinary()
	if is, _ := got.MarshalBinary(); !bytes.Equal(is, want) || len(b) > 1000 {
		t.Errorf("a delta of %d bytes produced %+v", len(b), got)
	}
	if _, err := got.ApplyDelta(b); !errors.Is(err, topology.ErrConflict) {
		t.Errorf("the same change again: %v", err)
	}
	if _, err := s.ApplyDelta(b[:len(b)-1]); err == nil {
		t.Error("a truncated change was accepted")
	}
}

func TestStateBinary(t *testing.T) {
	s := &topology.State{Epoch: 3, Cluster: "c", Members: []topology.Member{{ID: 1, Capacity: 1}}}
	for range 2 {
		b, err := s.MarshalBinary()
		if err != nil {
			t.Fatal(err)
		}
		var got topology.State
		if err := got.UnmarshalBinary(b); err != nil || got.Cluster != "c" || (got.Table == nil) != (s.Table == nil) {
			t.Errorf("%+v %v", got, err)
		}
		for _, bad := range [][]byte{nil, b[:3], b[:10], b[:len(b)-1]} {
			if got.UnmarshalBinary(bad) == nil {
				t.Errorf("%d bytes of %d were accepted as a state", len(bad), len(b))
			}
		}
		s.Table = route.Place(nil, []route.Member{{ID: 1, Capacity: 1}}, 1)
	}
}

// Busy voters answer late. If such answers did not count, all nodes would lose their leases.
func TestReadBarrierAcceptsALateAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t)
		first := n.open(1, &topology.State{Cluster: "c", Copies: 2})
		defer n.close(1)
		n.leader()
		follower := n.open(2, nil)
		defer n.close(2)
		if err := first.SetVoters(t.Context(), []route.NodeID{2}, nil); err != nil {
			t.Fatal(err)
		}
		<-time.After(time.Second) // virtual time
		for _, l := range []*topology.Log{first, follower} {
			go n.standStill(2, 600*time.Millisecond)
			synctest.Wait()
			if err := l.ReadBarrier(t.Context()); err != nil {
				t.Error(err)
			}
			<-time.After(time.Second) // virtual time
		}
		n.setCut(2, true)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if first.ReadBarrier(ctx) == nil {
			t.Error("a read succeeded without a majority")
		}
	})
}
