package replica

import (
	"encoding/binary"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/wire"
)

// These tests force a particular order of events for faults around restarts and changes of owner. TestRandomFaults
// produces such orders only by chance.

func onlyA() *slotSet {
	slots := new(slotSet)
	slots.add(slotOfA)
	return slots
}

// hasQueued reports whether a frame of the given kind is queued for a node.
func (n *stepped) hasQueued(id route.NodeID, kind byte) bool {
	return slices.ContainsFunc(n.sender.follower(id).unacked(), func(b []byte) bool { return b[4] == kind })
}

func TestRestartedProcessRefusesItsPredecessorsChanges(t *testing.T) {
	n := newStepped(t, 2, 1)
	n.env.Generation = 7
	for _, change := range []func(*topology.State){func(*topology.State) {}, func(s *topology.State) { s.MarkUp(1, 7, true) }} {
		n.next(change)
		flush := record.Append(nil, effects.FlushRecord([]uint64{4<<slotBits | uint64(slotOfA)}))
		if reply := play(n.Replicator, frameOf(frameRecords, 1, flush), 1<<20); reply != errGap.Error() {
			t.Errorf("in epoch %d, the reply to a flush is %q", n.state.Epoch, reply)
		}
		reply := play(n.Replicator, frameOf(frameRecords, 1, set(n.store, 5, "a", "late")), 1<<20)
		if got, _ := value(n.store, "a"); reply != errGap.Error() || got != "" {
			t.Errorf("in epoch %d, the reply is %q and the value %q", n.state.Epoch, reply, got)
		}
	}
}

func TestRestartedOwnerBeginsLaterRounds(t *testing.T) {
	n := newStepped(t, 1)
	before := n.newRound(n.state)
	n.rounds.Store(0)
	if n.next(func(s *topology.State) { s.MarkUp(1, 7, true) }); n.newRound(n.state) <= before {
		t.Error("a late reset from the previous process would end the new sync")
	}
}

func TestDeletionsOfAResetAreNotReplicated(t *testing.T) {
	n := newStepped(t, 1, 2)
	n.change(t, "a", "old")
	n.give(3)
	n.sender.adoptLatest()
	n.receive(frame(frameReset, n.appendRound(nil, 1, onlyA())))
	n.give(1, 3) // before the sender has read the queue
	if n.sender.adoptLatest(); n.hasQueued(3, frameRecords) {
		t.Error("the replica gets the deletions")
	}
}

func TestHintsDoNotCompleteAnEmptiedSlot(t *testing.T) {
	for _, kind := range []byte{framePurge, frameReset} {
		n := newStepped(t, 2, 1)
		n.give(2)
		n.receive(frame(kind, map[byte][]byte{framePurge: appendSet(nil, onlyA()), frameReset: n.appendRound(nil, 1, onlyA())}[kind]))
		n.receive(frameOf(frameRecords, 1, set(n.store, 5, "a", "late")))
		reply := n.answerQuery(nil, n.appendRound(make([]byte, 8), 2, onlyA()))
		if seq := binary.LittleEndian.Uint64(reply[8*int(slotOfA):]); seq != seqUnknown {
			t.Errorf("after frame %c, the node claims to have all changes up to %d", kind, seq)
		}
	}
}

// After an outage of all nodes, the owner's sequence may be 0 too, although its log ends elsewhere.
func TestHintsDoNotCompleteARecoveredSlot(t *testing.T) {
	n := newStepped(t, 2, 1)
	n.env.Generation = 7
	n.next(func(s *topology.State) { s.MarkDown(1, 2) })
	n.next(func(s *topology.State) { s.MarkUp(1, 7, true) })
	n.sender.adoptLatest()
	reply := n.answerQuery(nil, n.appendRound(make([]byte, 8), 2, onlyA()))
	if seq := binary.LittleEndian.Uint64(reply[8*int(slotOfA):]); seq != seqUnknown {
		t.Errorf("the node claims to have all changes up to %d", seq)
	}
}

func TestFormerOwnerConfirmsNothingThatItsSuccessorLacks(t *testing.T) {
	n, cut := newStepped(t, 1, 2), false
	n.env.Confirmed, n.env.OnConfirmed, n.env.WaitWoken, n.env.Cut = new(atomic.Uint64), func() {}, func() {}, func() { cut = true }
	n.change(t, "a", "written")
	n.give(2)
	if n.sender.adoptLatest(); cut {
		t.Fatal("an orderly handover disconnects clients")
	}
	n.dies(2)
	n.sender.adoptLatest()
	if n.sender.flush(); !cut {
		t.Error("the write is acknowledged")
	}
}

func TestReplicaThatFailsDuringAHandoverIsStale(t *testing.T) {
	n := newStepped(t, 1, 2, 3)
	n.change(t, "a", "written")
	n.give(2, 3)
	n.sender.adoptLatest()
	n.sender.follower(3).fail()
	if n.sender.endHandovers(); n.hasQueued(2, frameRelease) {
		t.Error("the slot is released while a replica that lacks a change counts as in sync")
	}
}

func TestDeposedOwnerReleasesNothing(t *testing.T) {
	for _, hasReturned := range []bool{false, true} {
		n := newStepped(t, 1, 2, 3)
		n.next(func(s *topology.State) {
			if s.MarkDown(1); hasReturned {
				s.MarkUp(1, 0, true)
			}
		})
		if n.sender.adoptLatest(); n.hasQueued(2, frameRelease) {
			t.Errorf("returned: %v; the node releases a slot that has failed over", hasReturned)
		}
	}
}

func TestLateReleaseIsNotPassedOn(t *testing.T) {
	n := newStepped(t, 2, 1, 3)
	n.give(1, 3)
	epoch := n.state.Epoch
	n.receive(releaseOfA(epoch, 0))
	n.give(3, 2)
	n.sender.adoptLatest()
	n.give(2, 3)
	n.receive(releaseOfA(epoch, 0))
	if n.sender.adoptLatest(); n.hasQueued(2, frameRelease) {
		t.Error("the node releases a slot that another node holds")
	}
}

func TestReleaseWithoutItsChangesFailsOver(t *testing.T) {
	n := newStepped(t, 2, 1, 3)
	n.env.Leased, n.ownership.startReconcile = func() bool { return true }, func() {}
	n.give(1, 3)
	if n.receive(releaseOfA(n.state.Epoch, 5)); n.Ready(slotOfA) || !n.ownership.reconcileSlots.has(slotOfA) {
		t.Error("the replicas are not reconciled before the slot opens")
	}
}

func TestFailoverOutlastsTheLeaseOfAnEarlierOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newStepped(t, 3, 2, 1)
		n.env.Leased, n.ownership.startReconcile = func() bool { return true }, func() {}
		n.give(2, 1)
		n.next(func(s *topology.State) { s.MarkUp(2, 7, false) })
		for _, want := range []bool{false, true} {
			if n.ownership.failOverOverdue(); n.ownership.reconcileSlots.has(slotOfA) != want {
				t.Errorf("the slot fails over: %v", !want)
			}
			<-time.After(silentMax + 1) // virtual time
		}
	})
}

func TestNoChangeIsAppliedAfterARefusedFrame(t *testing.T) {
	n := newStepped(t, 2, 1)
	s, out := n.Open(0, wire.Peer{}), &wire.Out{NowMS: nowMS}
	send := func(seq uint64, want string) {
		t.Helper()
		in := frameOf(frameRecords, 2, set(n.store, seq, "a", "x"))
		if used, next := s.Feed(in, out); next == wire.Wait {
			out.NowMS += tableWaitMS
			s.(wire.Parked).Resume(out)
			s.Feed(in[used:], out)
		}
		if string(out.Buf) != want {
			t.Errorf("the reply to change %d is %q", seq, out.Buf)
		}
		out.Buf = nil
	}
	send(1, replyLagging)
	n.give(2)
	send(2, errGap.Error())
	n.receive(frame(frameReset, n.appendRound(nil, 1, onlyA())))
	send(3, replyApplied) // senders that run an older version keep their connection
}

func TestReplicaThatIsDownWithItsOwnerMissesNothing(t *testing.T) {
	n := newStepped(t, 1, 2)
	n.change(t, "a", "written")
	n.next(func(s *topology.State) { s.MarkDown(1, 2) })
	if n.sender.adoptLatest(); !n.hasQueued(2, frameRecords) {
		t.Error("the replica is still listed, but will not get the change")
	}
}

// The former replica may lack the previous process's last changes, so it could not apply the next ones.
func TestRestartedOwnerSendsNothingToFormerReplicas(t *testing.T) {
	n := newStepped(t)
	n.env.Generation, n.env.Leased = 7, func() bool { return true }
	n.give(1, 2)
	n.next(func(s *topology.State) { s.MarkDown(1, 2) })
	n.next(func(s *topology.State) { s.MarkUp(2, 0, true) })
	n.sender.adoptLatest()
	n.next(func(s *topology.State) { s.MarkUp(1, 7, true) })
	n.change(t, "a", "written")
	if n.sender.adoptLatest(); n.hasQueued(2, frameRecords) {
		t.Error("the former replica gets the change before its copy")
	}
}

// A new owner may die right after it replicates the dead owner's last pops, so the replica needs their deliveries too.
func TestReconciledReplicaGetsTheDeliveries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := newNodes(t)
		all.give(2, 3)
		next, s := all.list[2], all.state.Clone()
		s.OneOwner = true
		next.deliveries.keep(1, appendDelivery(nil, 1, Delivery{Source: 1, Key: []byte("a"), Element: []byte("job")}))
		if err := next.reconcile(t.Context(), s, onlyA()); err != nil {
			t.Fatal(err)
		}
		if got, want := all.list[3].deliveries.appendKept(nil), next.deliveries.appendKept(nil); !slices.Equal(got, want) {
			t.Errorf("the replica keeps %q; want %q", got, want)
		}
	})
}

func TestOneOwnerFailsOverAllSlotsOrNone(t *testing.T) {
	n, slots := newStepped(t, 2, 1), onlyA()
	n.stale.remove(0)
	n.env.Leased, n.ownership.startReconcile = func() bool { return true }, func() {}
	slots.add(0)
	for _, row := range [][]route.NodeID{{2, 1}, {1, 2}} {
		n.next(func(s *topology.State) {
			s.OneOwner, s.Table = true, s.Table.With(s.Epoch+1, slices.Collect(slots.all), func(uint16) []route.NodeID { return row })
		})
	}
	upTo := make([]uint64, route.Slots)
	upTo[slotOfA] = 5
	if n.ownership.acceptRelease(slots, upTo, n.state.Epoch, &n.minEpoch); n.ownership.reconcileSlots != *slots {
		t.Error("a slot opens before the deliveries are collected")
	}
}

func TestNewStateOpensNoSlotThatIsBeingReconciled(t *testing.T) {
	n := newStepped(t)
	n.env.Generation, n.env.Leased, n.ownership.startReconcile = 7, func() bool { return true }, func() {}
	n.give(1)
	n.ownership.failOver([]uint16{slotOfA})
	if n.next(func(s *topology.State) { s.MarkUp(1, 7, true) }); n.Ready(slotOfA) {
		t.Error("the slot is open, so its round can never begin")
	}
}
