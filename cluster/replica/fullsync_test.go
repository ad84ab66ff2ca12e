package replica

import (
	"bytes"
	"context"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/wire"
)

// TestCopyIsRefused checks that a refusal by a node of another version is logged, and that the copy is retried later.
func TestCopyIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		r := newReplicator(Env{Log: slog.New(slog.NewTextHandler(&log, nil))})
		c := &syncJob{to: &follower{id: 2}}
		for _, err := range []error{errUnanswered, errUnanswered, refusedError("another version")} {
			c.reset = make(chan error, 1)
			c.reset <- err
			if r.sender.resetReplica(c) || c.stage != stageReset {
				t.Errorf("%v: the sync continued after the refusal", err)
			}
		}
		if got := strings.Count(log.String(), `error="another version"`); got != 1 || strings.Contains(log.String(), "answer") || time.Until(c.resetAt) != incompatibleBackoff {
			t.Errorf("%d warnings, next attempt in %s", got, time.Until(c.resetAt))
		}
		<-time.After(incompatibleBackoff) // virtual time
		c.reset = make(chan error, 1)
		c.reset <- errUnanswered
		if r.sender.resetReplica(c); strings.Count(log.String(), "does not accept") != 2 {
			t.Errorf("a node that never answers is not reported: %s", &log)
		}
	})
}

// TestClosedSlotsAreCopiedLater checks that a closed slot is not copied yet, because its previous owner's last changes
// have not arrived.
func TestClosedSlotsAreCopiedLater(t *testing.T) {
	a := newAway(t, 1<<20)
	s := a.state.Clone()
	s.Epoch, s.Table = 2, s.Table.With(2, []uint16{7}, func(uint16) []route.NodeID { return []route.NodeID{1} })
	a.ownership.closed[0].Store(1 << 7)
	a.ownership.closedCount.Store(1)
	if a.sender.planSyncs(s); len(a.sender.syncs) != 0 || a.sender.unplanned <= 0 {
		t.Errorf("%d copies of a closed slot", len(a.sender.syncs))
	}
	a.ownership.openSlot(7)
	if a.sender.unplanned <= a.ownership.closedCount.Load() {
		t.Error("the sender cannot tell that the slot has opened")
	}
	if a.sender.planSyncs(s); len(a.sender.syncs) != 1 {
		t.Error("the slot was not copied after it opened")
	}
}

// TestCopyIsSentAgain breaks the connection during a copy. All frames in flight are resent, and some arrive again later
// over the old connection. Items that were deleted during the copy must stay deleted.
func TestCopyIsSentAgain(t *testing.T) {
	r, store := newReceiver(t)
	var slots slotSet
	slots.add(route.Slot([]byte("a")))
	if got := play(r, frame(frameReset, r.appendRound(nil, 1, &slots)), 1<<20); got != replyApplied {
		t.Fatal(got)
	}
	f := &follower{sender: &r.sender, id: 2}
	item := set(store, 1, "a", "deleted")
	_, stamp, _ := record.Peek(item)
	f.addSyncRecord(frameItems, 1, item)
	f.add(record.Append(nil, &record.Record{Kind: record.KindDelete, Stamp: stamp + 1<<slotBits, Key: []byte("a")}))
	f.seal()
	for _, i := range []int{0, 1, 0, 1, 0} {
		if got := play(r, append([]byte(nil), f.waiting[i]...), 1<<20); got != replyApplied {
			t.Fatal(got)
		}
		if got, _ := value(store, "a"); i == 1 && got != "" {
			t.Errorf("the deleted item has reappeared with value %q", got)
		}
	}
	if got, _ := value(store, "a"); got != "" {
		t.Errorf("a late frame restored the deleted item with value %q", got)
	}
}

// TestLateResetRemovesNothing checks that a reset from an abandoned connection, running on a slow loop, removes nothing
// from a later copy.
func TestLateResetRemovesNothing(t *testing.T) {
	r, store := newReceiver(t)
	var slots slotSet
	slots.add(route.Slot([]byte("a")))
	in, out := frame(frameReset, r.appendRound(nil, 1, &slots)), &wire.Out{NowMS: nowMS}
	late := r.Open(0, wire.Peer{})
	defer late.Close(wire.ByPeer)
	used, next := late.Feed(in, out)
	if in = in[used:]; next != wire.Yield {
		t.Fatal("the reset did not start")
	}
	if got := play(r, frame(frameReset, r.appendRound(nil, 2, &slots)), 1<<20); got != replyApplied {
		t.Fatal(got)
	}
	f := &follower{sender: &r.sender, id: 2}
	f.addSyncRecord(frameItems, 2, set(store, 1, "a", "copied"))
	f.seal()
	if got := play(r, f.waiting[0], 1<<20); got != replyApplied {
		t.Fatal(got)
	}
	for next == wire.Yield {
		_, next = late.Feed(in, out)
	}
	if got, _ := value(store, "a"); got != "copied" {
		t.Errorf("the copied item has the value %q", got)
	}
}

// TestCopyBeforeRestartIsRegistered makes a restarted node receive a copy before it learns that the voters have registered
// it. The copied data must still be there when the node becomes a replica.
func TestCopyBeforeRestartIsRegistered(t *testing.T) {
	r, store := newReceiver(t)
	self, slot := r.env.Self(), route.Slot([]byte("a"))
	state := func(generation int64, row ...route.NodeID) *topology.State {
		table := new(route.Table).With(1, []uint16{slot}, func(uint16) []route.NodeID { return row })
		return &topology.State{Epoch: 2, Table: table, Members: []topology.Member{{ID: self, Generation: generation}}}
	}
	other := self + 1
	before, back, counts := state(r.env.Generation-1, other), state(r.env.Generation, other), state(r.env.Generation, other, self)
	r.markStale(nil, before)
	var slots slotSet
	slots.add(slot)
	if got := play(r, frame(frameReset, r.appendRound(nil, 1, &slots)), 1<<20); got != replyApplied {
		t.Fatal(got)
	}
	f := &follower{sender: &r.sender, id: other}
	f.addSyncRecord(frameItems, 1, set(store, 1, "a", "copied"))
	f.seal()
	if got := play(r, f.waiting[0], 1<<20); got != replyApplied {
		t.Fatal(got)
	}
	r.markStale(before, back)
	r.markStale(back, counts)
	if got, _ := value(store, "a"); got != "copied" {
		t.Errorf("the copied item has the value %q", got)
	}
}

// TestStaleSlotPurgeWaitsForAdoptedState checks that a slot lost in a newer state is not emptied while this node still sends
// the slot's changes. Otherwise the replicas would delete every key too.
func TestStaleSlotPurgeWaitsForAdoptedState(t *testing.T) {
	r, _ := newReceiver(t)
	self, slot := r.env.Self(), route.Slot([]byte("a"))
	state := func(epoch uint64, row ...route.NodeID) *topology.State {
		table := new(route.Table).With(epoch, []uint16{slot}, func(uint16) []route.NodeID { return row })
		target := new(route.Table).With(epoch, []uint16{slot}, func(uint16) []route.NodeID { return []route.NodeID{self + 1} })
		return &topology.State{Epoch: epoch, Table: table, Target: target, Members: []topology.Member{{ID: self, Generation: r.env.Generation}}}
	}
	adopted, newer := state(2, self, self+1), state(3, self+1)
	r.ownership.purging = true // prevents a concurrent sweep
	r.markStale(adopted, newer)
	if r.schedulePurge(adopted); r.ownership.unwanted != (slotSet{}) {
		t.Error("the slot was emptied too early")
	}
	if r.schedulePurge(newer); !r.ownership.unwanted.has(slot) {
		t.Error("the stale slot was not scheduled for purging")
	}
}

// TestCopyIsAcknowledgedOnceLogged checks that a copy is acknowledged only once it is logged. A moment later, the source
// may have deleted its data and all hosts may lose power.
func TestCopyIsAcknowledgedOnceLogged(t *testing.T) {
	r, store := newReceiver(t, func(env *Env) { env.HasLog = true })
	if got := play(r, frame(frameRecords, set(store, 1, "a", "x")), 1<<20); got != replyApplied {
		t.Fatal(got)
	}
	var slots slotSet
	slots.add(route.Slot([]byte("a")))
	end, out := frame(framePositions, r.appendPositions(nil, &slots)), &wire.Out{NowMS: nowMS}
	s := r.Open(0, wire.Peer{})
	defer s.Close(wire.ByPeer)
	used, next := s.Feed(end, out)
	if next != wire.Wait || len(out.Buf) > 0 {
		t.Fatalf("got the reply %q before the copy was logged", out.Buf)
	}
	r.env.Stream.Cut()
	r.env.Stream.Done()
	if next = s.(wire.Parked).Resume(out); next == wire.More {
		s.Feed(end[used:], out)
	}
	if string(out.Buf) != replyApplied {
		t.Errorf("got the reply %q after the copy was logged", out.Buf)
	}
}

// TestDroppedReplicaIsSyncedAgain makes the voters accept a sync and drop the replica before the sender notices either
// event.
// The dropped replica discards its data, so the old sync must not count a second time.
func TestDroppedReplicaIsSyncedAgain(t *testing.T) {
	n := newStepped(t, 1)
	reports := make(chan *topology.Copy, 2)
	n.env.ReportSynced = func(_ context.Context, c *topology.Copy) error {
		reports <- c
		return nil
	}
	n.next(func(s *topology.State) {
		s.Target = s.Table.With(s.Epoch+1, []uint16{slotOfA}, func(uint16) []route.NodeID { return []route.NodeID{1, 2} })
	})
	n.sender.adoptLatest()
	first := n.sender.syncs[2]
	first.stage = stageReport
	n.sender.stepSync(first)
	report := <-reports
	n.next(func(s *topology.State) { s.AddReplicas(report) })
	n.next(func(s *topology.State) { s.RemoveStaleReplicas(report) })
	n.sender.adoptLatest()
	if n.sender.stepSync(n.sender.syncs[2]); n.sender.replan {
		n.sender.planSyncs(n.state)
	}
	if c := n.sender.syncs[2]; c == nil || c.stage != stageReset {
		t.Error("no new copy has begun")
	}
}

// A voter or owner that runs an older release may put a dropped replica back into the table. In that case, the replica
// empties the slot.
func TestReplicaWithoutSyncReportsItself(t *testing.T) {
	n := newStepped(t, 2, 1)
	reports := make(chan *topology.Copy, 1)
	n.env.ReportStale = func(_ context.Context, c *topology.Copy) error {
		reports <- c
		return nil
	}
	n.receive(frame(frameRecords, set(n.store, 1, "a", "written")))
	n.give(2)
	n.give(2, 1)
	select {
	case c := <-reports:
		if c.To != 1 || !slices.Equal(c.Slots, []uint16{slotOfA}) {
			t.Errorf("got the report %+v", c)
		}
	case <-time.After(10 * time.Second):
		t.Error("the empty replica counts as in sync")
	}
	var slots slotSet
	slots.add(slotOfA)
	sums := n.newChecksummer(&slots, 0)
	for !sums.walk(n.store.Handle(0)) {
	}
	if sums.sums[slotOfA] != [2]uint64{} {
		t.Error("a comparison would not notice that the slot is empty")
	}
}

func TestSlotWithoutAnyCopyIsLogged(t *testing.T) {
	for name, c := range map[string]struct {
		row    []route.NodeID
		events func(n *stepped)
		lost   bool
	}{
		"a failover":           {[]route.NodeID{2, 1}, func(n *stepped) { n.dies(2) }, false},
		"a stale slot":         {[]route.NodeID{2, 1}, func(n *stepped) { n.give(2); n.give(1) }, true},
		"an unknown slot":      {[]route.NodeID{2}, func(n *stepped) { n.give(1) }, true},
		"an owner restarts":    {[]route.NodeID{1}, (*stepped).restart, true},
		"the replica restarts": {[]route.NodeID{2, 1}, (*stepped).restart, false},
	} {
		var log bytes.Buffer
		n := newStepped(t, c.row...)
		n.env.Log = slog.New(slog.NewTextHandler(&log, nil))
		if c.events(n); strings.Contains(log.String(), "continue empty") != c.lost {
			t.Errorf("%s: the log has %q", name, &log)
		}
	}
}

func (n *stepped) restart() {
	n.env.Generation++
	n.next(func(s *topology.State) { s.MarkUp(1, n.env.Generation, false) })
}

// With one owner, two replicas that each lack a slot do not count as a copy, because neither can take over.
func TestIncompleteReplicasDoNotCount(t *testing.T) {
	n := newStepped(t, 1)
	n.env.MinCopies, n.env.RefuseWrites = 2, func(bool) {}
	all := make([]uint16, route.Slots)
	for slot := range all {
		all[slot] = uint16(slot)
	}
	n.next(func(s *topology.State) {
		s.OneOwner = true
		s.Table = s.Table.With(s.Epoch+1, all, func(slot uint16) []route.NodeID { return []route.NodeID{1, route.NodeID(2 + slot%2)} })
	})
	n.sender.adoptLatest()
	if copies := Confirmed(n.sender.replicaSets()).Count(); !n.LacksCopies() || copies != 0 {
		t.Errorf("writes are refused: %v; WAIT counts up to %d replicas", n.LacksCopies(), copies)
	}
}
