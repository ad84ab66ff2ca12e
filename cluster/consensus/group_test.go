package consensus

import (
	"bytes"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/alloctest"
)

// A listMachine is a state machine that keeps the applied proposals in a list.
type listMachine struct {
	mu      sync.Mutex
	data    listData
	copied  uint64
	usable  bool
	term    uint64
	failure error         // error that Apply returns
	cost    time.Duration // time to apply one proposal
}

type listData struct {
	Index     uint64
	Proposals [][]byte
}

func (m *listMachine) with(do func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	do()
}

func (m *listMachine) Applied() (index uint64, usable bool) {
	m.with(func() { index, usable = m.data.Index, m.usable })
	return index, usable
}

func (m *listMachine) Copied() (index uint64) {
	m.with(func() { index = m.copied })
	return index
}

func (m *listMachine) Apply(entries []Entry) (err error) {
	for _, e := range entries {
		var cost time.Duration
		if m.with(func() { err, cost = m.failure, m.cost }); err != nil {
			return err
		}
		pass(cost)
		m.with(func() { m.data = listData{e.Index, append(m.data.Proposals, bytes.Clone(e.Data))} })
	}
	return nil
}

func (m *listMachine) Lead(term uint64) error {
	m.with(func() { m.term = term })
	return nil
}

func (m *listMachine) Drain()    {}
func (m *listMachine) StepDown() { m.with(func() { m.term = 0 }) }

func (m *listMachine) Sync() (uint64, error) {
	index, _ := m.Applied()
	return index, nil
}

func (m *listMachine) WriteCopy(_ context.Context, stream io.ReadWriter) error {
	return gob.NewEncoder(stream).Encode(m.snapshot())
}

func (m *listMachine) ChooseSources(_ context.Context, proposed []route.NodeID) ([]route.NodeID, error) {
	return proposed, nil
}

func (m *listMachine) InstallCopy(_ context.Context, _ route.NodeID, stream io.ReadWriter) error {
	var data listData
	err := gob.NewDecoder(stream).Decode(&data)
	m.with(func() { m.data, m.copied, m.usable = data, data.Index, err == nil })
	return err
}

func (m *listMachine) snapshot() (data listData) {
	m.with(func() { data = m.data })
	return data
}

// pass lets virtual time pass.
func pass(d time.Duration) {
	if d > 0 {
		<-time.After(d) // in a synctest bubble
	}
}

// A rig is one group on hosts that are joined by pipes.
type rig struct {
	*testing.T
	first  ID
	target []route.NodeID
	hints  HintLimits

	bytesPerSecond atomic.Int64 // the speed of each connection; 0: unlimited

	mu    sync.Mutex
	nodes map[route.NodeID]*rigNode
}

// A slowConn receives at the rig's speed.
type slowConn struct {
	net.Conn
	rig *rig
}

func (c slowConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if speed := c.rig.bytesPerSecond.Load(); speed > 0 {
		pass(time.Duration(int64(n) * int64(time.Second) / speed))
	}
	return n, err
}

type rigNode struct {
	*Group
	id      route.NodeID
	host    *Host // nil while the node is stopped
	fs      *diotest.FS
	machine *listMachine
}

// withGroup runs a test in virtual time, on a settled group of three whose leader is node 1.
func withGroup(t *testing.T, hints HintLimits, test func(r *rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{T: t, target: []route.NodeID{1, 2, 3}, hints: hints, nodes: map[route.NodeID]*rigNode{}}
		defer func() { r.stop(1, 2, 3, 4) }()
		for id := range route.NodeID(4) {
			r.nodes[id+1] = &rigNode{id: id + 1}
			r.erase(id + 1)
		}
		var err error
		if r.first, err = Identify(r.nodes[1].fs, 1); err != nil {
			t.Fatal(err)
		}
		r.nodes[1].machine = &listMachine{usable: true, data: listData{Proposals: [][]byte{[]byte("from before the bootstrap")}}}
		r.start(1, 2, 3)
		r.awaitSettled()
		test(r)
	})
}

func (r *rig) erase(id route.NodeID) {
	r.nodes[id].fs, r.nodes[id].machine = diotest.New(), &listMachine{}
}

func (r *rig) start(ids ...route.NodeID) {
	for _, id := range ids {
		n := r.nodes[id]
		// Each host ticks at its own instants. Hosts in lockstep can split the vote any number of times.
		pass(time.Until(time.Now().Truncate(tickInterval).Add(tickInterval + time.Duration(id)*time.Millisecond)))
		host := NewHost(HostConfig{Self: id, Log: slog.New(slog.DiscardHandler), Dial: func(_ context.Context, to route.NodeID, service string) (net.Conn, error) {
			r.mu.Lock()
			defer r.mu.Unlock()
			if r.nodes[to].host == nil {
				return nil, syscall.ECONNREFUSED
			}
			near, far := net.Pipe()
			go r.nodes[to].host.Serve(id, service, slowConn{far, r})
			return near, nil
		}})
		var err error
		if n.Group, err = host.Open(Config{Group: 7, FS: n.fs, First: r.first, Machine: n.machine, Hints: func() HintLimits { return r.hints }}); err != nil {
			r.Fatal(err)
		}
		n.SetTarget(r.target)
		r.mu.Lock()
		n.host = host
		r.mu.Unlock()
	}
}

func (r *rig) stop(ids ...route.NodeID) {
	for _, id := range ids {
		n := r.nodes[id]
		r.mu.Lock()
		host := n.host
		n.host = nil
		r.mu.Unlock()
		if host != nil {
			if err := n.Close(); err != nil {
				r.Error(err)
			}
			host.Close()
		}
	}
}

func (r *rig) await(what string, condition func() bool) {
	r.Helper()
	for start := time.Now(); !condition(); pass(20 * time.Millisecond) {
		if time.Since(start) > 2*time.Minute {
			for _, n := range r.nodes {
				if n.host != nil {
					r.Logf("%+v", n.Status())
				}
			}
			r.Fatalf("timed out waiting for %s", what)
		}
	}
}

func (r *rig) leader() (leader *rigNode) {
	r.Helper()
	r.await("a leader", func() bool {
		for _, n := range r.nodes {
			if n.host != nil && n.Status().Serving {
				leader = n
			}
		}
		return leader != nil
	})
	return leader
}

// awaitSettled waits until the target nodes are the voters and hold equal data.
func (r *rig) awaitSettled() {
	r.Helper()
	r.await("equal replicas on the target nodes", func() bool {
		leader := r.leader()
		s := leader.Status()
		if slices.ContainsFunc(s.Members, func(m Member) bool { return m.Applied < s.Commit }) {
			return false
		}
		return s.Settled && !slices.ContainsFunc(s.Members, func(m Member) bool {
			n := r.nodes[m.Node]
			return n.Status().ID != m.ID ||
				!slices.EqualFunc(n.machine.snapshot().Proposals, leader.machine.snapshot().Proposals, bytes.Equal)
		})
	})
}

func (n *rigNode) commit(data []byte) (err error) {
	n.machine.with(func() {
		var index uint64
		if index, err = n.Propose(n.machine.term, data); err == nil {
			n.machine.data = listData{index, append(n.machine.data.Proposals, data)}
			n.Published(index)
		}
	})
	return err
}

func (r *rig) commit(data []byte) {
	r.Helper()
	if err := r.leader().commit(data); err != nil {
		r.Fatal(err)
	}
}

func (r *rig) member(id route.NodeID) Member {
	members := r.leader().Status().Members
	return members[slices.IndexFunc(members, func(m Member) bool { return m.Node == id })]
}

func TestFollowersReadWhatTheLeaderCommitted(t *testing.T) {
	withGroup(t, defaultHints(), func(r *rig) {
		for _, size := range []int{1, defaultPieceSize, 2*defaultPieceSize + 1} {
			data := bytes.Repeat([]byte{byte(size)}, size)
			r.commit(data)
			start := time.Now()
			for _, id := range r.target {
				n := r.nodes[id]
				if err := n.ReadIndex(r.Context()); err != nil {
					r.Fatal(err)
				}
				if got := n.machine.snapshot().Proposals; !bytes.Equal(got[len(got)-1], data) {
					r.Errorf("node %d lacks the proposal of %d bytes", id, size)
				}
			}
			if waited := time.Since(start); waited > 0 {
				r.Errorf("the reads waited %v for a timer", waited)
			}
		}
	})
}

func TestLeaseIsHeldOnlyWhileItIsUsed(t *testing.T) {
	withGroup(t, defaultHints(), func(r *rig) {
		leader := r.leader()
		_, term := leader.Leader()
		if leader.Leased(term) {
			r.Error("an idle group holds a lease")
		}
		if err := leader.Confirm(r.Context(), term); err != nil {
			r.Fatal(err)
		}
		for range 30 {
			if pass(150 * time.Millisecond); !leader.Leased(term) || leader.Leased(term-1) {
				r.Fatal("the lease was not renewed for its term")
			}
		}
		r.stop(2, 3)
		pass(leaseDuration)
		if err := leader.Confirm(r.Context(), term); !errors.Is(err, ErrNotLeader) {
			r.Errorf("without a majority: %v", err)
		}
	})
}

func TestLeasedDoesNotAllocate(t *testing.T) {
	g := &Group{host: &Host{started: time.Now()}, core: &core{}}
	g.core.lease.Store(&lease{1, time.Hour})
	alloctest.Zero(t, "Leased", func() { g.Leased(1) })
}

func TestProposalWithoutMajorityHasUnknownOutcome(t *testing.T) {
	withGroup(t, defaultHints(), func(r *rig) {
		r.stop(2, 3)
		_, term := r.nodes[1].Leader()
		if _, err := r.nodes[1].Propose(term, []byte("late")); !errors.Is(err, ErrUnknown) {
			r.Fatal(err)
		}
		r.start(2)
		r.commit([]byte("next"))
		if got := fmt.Sprintf("%s", r.nodes[1].machine.snapshot().Proposals); got != "[from before the bootstrap late next]" {
			r.Errorf("the data is %s", got)
		}
		if _, err := r.nodes[1].Propose(term, []byte("stale")); !errors.Is(err, ErrNotLeader) {
			r.Errorf("a proposal of the former term: %v", err)
		}
	})
}

func TestFailoverAndTransferTimes(t *testing.T) {
	withGroup(t, defaultHints(), func(r *rig) {
		start := time.Now()
		if err := r.nodes[1].Transfer(r.Context(), 3); err != nil || r.leader().id != 3 || time.Since(start) > time.Second {
			r.Fatalf("transfer: %v after %v", err, time.Since(start))
		}
		if err := r.nodes[3].Transfer(r.Context(), 4); !errors.Is(err, errNoSuccessor) {
			r.Errorf("transfer to a non-member: %v", err)
		}
		r.awaitSettled()
		r.stop(3)
		start = time.Now()
		if r.commit([]byte("x")); time.Since(start) > 2*electionTimeout+2*tickInterval {
			r.Errorf("failover took %v", time.Since(start))
		}
	})
}

func TestHintsSurviveRestartsAndArePaced(t *testing.T) {
	const size, pace = 16 << 20, 2 << 20
	withGroup(t, HintLimits{Window: time.Hour, Bytes: 1 << 30, BytesPerSecond: pace}, func(r *rig) {
		r.stop(3)
		r.commit(make([]byte, size))
		r.commit([]byte("in the next segment"))
		r.stop(1, 2)
		r.start(1, 2)
		pass(time.Minute)
		if m := r.member(3); m.HintBytes < size/2 || m.HintEntries == 0 {
			r.Errorf("hints: %+v", m)
		}
		r.stop(1, 2) // so that the leader starts without saved tokens
		r.start(1, 2)
		r.commit([]byte("node 3 is throttled, because the majority does not need it"))
		r.start(3)
		start := time.Now()
		r.awaitSettled()
		if took, copies := time.Since(start), r.nodes[3].Status().Copies; copies > 0 || took < size/pace*time.Second*8/10 {
			r.Errorf("caught up in %v with %d copies", took, copies)
		}
		r.await("the hints to be trimmed", func() bool { return r.nodes[1].Status().LogBytes+r.nodes[2].Status().LogBytes < size })
	})
}

func TestReplicaBeyondTheHintLimitFetchesACopy(t *testing.T) {
	withGroup(t, HintLimits{Window: time.Hour, Bytes: 1 << 20}, func(r *rig) {
		r.stop(3)
		r.commit(make([]byte, 16<<20))
		r.commit([]byte("in the next segment"))
		r.await("the log to be trimmed", func() bool { return r.nodes[1].Status().LogBytes < 1<<20 })
		r.start(3)
		if r.awaitSettled(); r.nodes[3].Status().Copies != 1 {
			r.Errorf("%+v", r.nodes[3].Status())
		}
	})
}

func TestWipedReplicaCannotVote(t *testing.T) {
	withGroup(t, defaultHints(), func(r *rig) {
		r.stop(3)
		r.commit([]byte("only on nodes 1 and 2"))
		r.stop(1, 2)
		r.erase(1) // node 1 bootstrapped the group, and must not bootstrap it again
		r.start(1, 3)
		pass(time.Minute)
		if r.nodes[1].Status().Leader != 0 || r.nodes[3].Status().Leader != 0 {
			r.Fatal("a leader was elected that lacks a commit")
		}
		r.start(2)
		if r.awaitSettled(); len(r.nodes[1].machine.snapshot().Proposals) != 2 {
			r.Error("a commit was lost")
		}
	})
}

func TestReplicaThatCannotApplyVotesAndHandsOver(t *testing.T) {
	withGroup(t, defaultHints(), func(r *rig) {
		r.stop(3)
		broken := r.nodes[2].machine
		broken.with(func() { broken.failure = syscall.ENOSPC })
		r.commit([]byte("only on nodes 1 and 2"))
		r.await("the failure", func() bool { return errors.Is(r.nodes[2].Status().Err, syscall.ENOSPC) })
		r.stop(1)
		r.start(3)
		if leader := r.leader(); leader.id != 3 || len(leader.machine.snapshot().Proposals) != 2 {
			r.Fatalf("%+v", leader.Status())
		}
		broken.with(func() { broken.failure = nil })
		r.start(1)
		r.awaitSettled()
	})
}

func TestNewLeaderWithABacklogHandsOver(t *testing.T) {
	withGroup(t, defaultHints(), func(r *rig) {
		slow := r.nodes[2].machine
		slow.with(func() { slow.cost = time.Second })
		for range 60 {
			r.commit([]byte("x"))
		}
		pass(time.Second)
		r.stop(3)
		r.commit([]byte("only node 2 can win now"))
		r.stop(1)
		r.start(3)
		if leader := r.leader(); leader.id != 3 {
			r.Errorf("the group waited for node %d", leader.id)
		}
	})
}

func TestGroupMovesAwayFromItsLeader(t *testing.T) {
	withGroup(t, defaultHints(), func(r *rig) {
		r.target = []route.NodeID{2, 3, 4}
		for id := range route.NodeID(3) {
			r.nodes[id+1].SetTarget(r.target)
		}
		if pass(time.Minute); r.nodes[1].Status().Removed || !r.member(1).Voter {
			r.Fatal("node 1 was removed before its replacement existed")
		}
		r.start(4)
		r.awaitSettled()
		r.await("the removal", func() bool { return r.nodes[1].Status().Removed })
	})
}

func TestForcedRecoveryFencesTheFormerMajority(t *testing.T) {
	withGroup(t, defaultHints(), func(r *rig) {
		r.commit([]byte("kept"))
		r.awaitSettled()
		r.stop(3)
		for range 20 { // advances the former majority's term and index beyond the minority's
			r.commit([]byte("lost"))
			r.leader().Resign()
		}
		r.stop(1, 2)
		r.target = []route.NodeID{3, 4}
		r.start(3, 4)
		if pass(time.Minute); r.nodes[3].Status().Leader != 0 {
			r.Fatal("a minority elected a leader")
		}
		if err := r.nodes[4].Recover(); !errors.Is(err, ErrUnusable) {
			r.Errorf("recovery on a replica without data: %v", err)
		}
		if err := r.nodes[3].Recover(); err != nil {
			r.Fatal(err)
		}
		r.commit([]byte("new"))
		r.awaitSettled()
		r.stop(3, 4)
		r.start(1, 2)
		r.leader()
		r.start(3, 4)
		r.await("the removal of the former members", func() bool { return r.nodes[1].Status().Removed && r.nodes[2].Status().Removed })
		if got := fmt.Sprintf("%s", r.nodes[4].machine.snapshot().Proposals); got != "[from before the bootstrap kept new]" {
			r.Errorf("the data is %s", got)
		}
	})
}

func TestWritersSlowDownOnlyWhenEveryFollowerLags(t *testing.T) {
	for slow := range route.NodeID(2) {
		withGroup(t, defaultHints(), func(r *rig) {
			for id := range slow + 1 {
				m := r.nodes[id+2].machine
				m.with(func() { m.cost = 100 * time.Millisecond })
			}
			var delayed time.Duration
			for range 400 {
				pass(40 * time.Millisecond)
				start := time.Now()
				r.commit([]byte("x"))
				delayed += time.Since(start)
			}
			if everyFollower := slow == 1; delayed > 0 != everyFollower {
				r.Errorf("with %d slow followers, the writer was delayed by %v", slow+1, delayed)
			}
		})
	}
}

func TestProposalOfAnEarlierTermIsRefused(t *testing.T) {
	withGroup(t, defaultHints(), func(r *rig) {
		leader := r.leader()
		if _, err := leader.Propose(leader.Status().Term-1, []byte("late")); err != ErrNotLeader {
			r.Fatalf("got %v", err)
		}
	})
}

// The replica's data is ahead of its log, which still ends with an entry that was never committed.
func TestCopyAheadOfAnUncommittedEntryIsNoFork(t *testing.T) {
	withGroup(t, defaultHints(), func(r *rig) {
		r.commit([]byte("first"))
		r.stop(2, 3)
		if err := r.nodes[1].commit([]byte("never committed")); err != ErrUnknown {
			r.Fatalf("got %v", err)
		}
		r.stop(1)
		r.start(2, 3)
		r.commit([]byte("second"))
		data := r.leader().machine.snapshot()
		data.Proposals = slices.Clone(data.Proposals)
		r.nodes[1].machine = &listMachine{usable: true, data: data, copied: data.Index}
		r.start(1)
		r.awaitSettled()
	})
}

// TestLeaseIsRenewedDuringALargeProposal gives each follower its share of 100 Mbit/s in a group of five. The heartbeats
// wait behind the proposal's pieces.
func TestLeaseIsRenewedDuringALargeProposal(t *testing.T) {
	withGroup(t, defaultHints(), func(r *rig) {
		const speed, size = 100e6 / 8 / 4, 20 << 20
		r.bytesPerSecond.Store(speed)
		leader := r.leader()
		term, committed := leader.Status().Term, make(chan error, 1)
		go func() {
			_, err := leader.Propose(term, make([]byte, size))
			committed <- err
		}()
		for ; len(committed) == 0; pass(tickInterval) {
			began := time.Now()
			if err := leader.Confirm(r.Context(), term); err != nil || time.Since(began) > 2*leaseDuration {
				r.Errorf("a reader has waited for %v: %v", time.Since(began), err)
			}
		}
		if err := <-committed; err != nil {
			r.Error(err)
		}
		r.bytesPerSecond.Store(0)
	})
}
