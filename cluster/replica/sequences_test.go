package replica

import (
	"context"
	"encoding/binary"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/slab/effects"
)

var slotOfA = route.Slot([]byte("a"))

// The type `stepped` is node 1 of three in a cluster with one slot, the slot of the key "a". The test takes the place of
// sender.run, and so decides where a client's write falls between the sender's steps.
type stepped struct {
	*node
	t     *testing.T
	state *topology.State
}

func newStepped(t *testing.T, row ...route.NodeID) *stepped {
	r, store := newReceiver(t, func(env *Env) { env.Hints, env.HintsMaxBytes, env.HintsMaxAge = diotest.New(), 1<<20, time.Hour })
	r.Close()
	r.stop = make(chan struct{})
	r.ownership.purging = true // starts no purge in the background, which would call the tests' hooks
	n := &stepped{node: &node{Replicator: r, store: store}, t: t}
	n.state = &topology.State{Table: new(route.Table), Members: []topology.Member{{ID: 1}, {ID: 2}, {ID: 3}}}
	n.give(row...)
	n.sender.adoptLatest()
	return n
}

// next puts a changed state into effect. The sender does not adopt it yet.
func (n *stepped) next(change func(s *topology.State)) {
	n.state = n.state.Clone()
	change(n.state)
	n.state.Epoch++
	published := n.Follow(n.state)
	n.env.Router.Store(n.state.Table)
	published()
}

func (n *stepped) give(row ...route.NodeID) {
	n.next(func(s *topology.State) {
		s.Table = s.Table.With(s.Epoch+1, []uint16{slotOfA}, func(uint16) []route.NodeID { return row })
		s.Target = s.Table
	})
}

func (n *stepped) dies(id route.NodeID) { n.next(func(s *topology.State) { s.MarkDown(id) }) }

func (n *stepped) receive(frame []byte) {
	n.t.Helper()
	if got := play(n.Replicator, frame, 1<<20); got != replyApplied {
		n.t.Fatal(got)
	}
}

// positionOfA returns the payload of a frame that announces a sequence for the slot.
func positionOfA(b []byte, seq uint64) []byte {
	var slots slotSet
	slots.add(slotOfA)
	return binary.LittleEndian.AppendUint64(appendSet(b, &slots), seq)
}

func releaseOfA(epoch, seq uint64) []byte {
	return frame(frameRelease, positionOfA(binary.LittleEndian.AppendUint64(nil, epoch), seq))
}

// adoptThenWrite adopts the newest state. A client writes after the sender has sent the pending changes.
func (n *stepped) adoptThenWrite() {
	self, written := n.env.Self, false
	n.env.Self = func() route.NodeID { // the sender calls Self at each of its steps
		if !written && n.sender.state == n.state {
			written = true
			n.change(n.t, "a", "written")
		}
		return self()
	}
	n.sender.adoptLatest()
	n.env.Self = self
}

// checkReplicaGetsWrite ends a sync to node 3 before the write is sent, and applies that node's frames to a replica.
func (n *stepped) checkReplicaGetsWrite() {
	n.t.Helper()
	n.sender.verifyInherited()
	c := &syncJob{to: n.sender.follower(3), stage: stageScan, batch: n.env.Stream.NewBatch(), round: 1} // the replica ignores this round's items
	c.slots.add(slotOfA)
	for c.stage == stageScan {
		n.sender.stepSync(c)
	}
	n.sender.flush()
	to, store := newReceiver(n.t)
	for _, b := range c.to.unacked() {
		finishFrame(b, 0)
		if got := play(to, b, 1<<20); got != replyApplied {
			n.t.Fatal(got)
		}
	}
	if got, _ := value(store, "a"); got != "written" {
		n.t.Errorf("the replica has acknowledged the write, but has %q", got)
	}
}

// TestNoSequenceIsAnnouncedAheadOfItsChange makes a client write while the sender adopts a slot. No matter how the node
// got the slot, the replica must not mistake the write for a duplicate.
func TestNoSequenceIsAnnouncedAheadOfItsChange(t *testing.T) {
	check := func(name string, first []route.NodeID, acquire func(n *stepped)) {
		t.Run(name, func(t *testing.T) {
			n := newStepped(t, first...)
			acquire(n)
			n.adoptThenWrite()
			n.checkReplicaGetsWrite()
		})
	}
	check("failover", []route.NodeID{2, 1, 3}, func(n *stepped) { n.dies(2) })
	check("release", []route.NodeID{2, 1, 3}, func(n *stepped) {
		n.give(1, 2, 3)
		n.receive(frame(frameRecords, set(n.store, 5, "a", "last")))
		n.receive(releaseOfA(n.state.Epoch, 5))
	})
	check("no previous owner", nil, func(n *stepped) { n.give(1, 2, 3) })
}

// TestLateSequenceDoesNotPassOwnChanges delivers a deposed owner's sequence, which is ahead of an unsent change.
func TestLateSequenceDoesNotPassOwnChanges(t *testing.T) {
	for _, late := range [][]byte{releaseOfA(2, 2*sequencesAhead), frame(framePositions, positionOfA(nil, 2*sequencesAhead))} {
		n := newStepped(t, 2, 1, 3)
		n.dies(2)
		n.sender.adoptLatest()
		n.change(t, "a", "written")
		n.receive(late)
		n.checkReplicaGetsWrite()
	}
}

// TestInheritedSlotMovesOnAtOnce makes a node lose an inherited slot before the sender has adopted it. The next owner must
// skip the dead owner's sequences.
func TestInheritedSlotMovesOnAtOnce(t *testing.T) {
	n := newStepped(t, 2, 1, 3)
	n.dies(2)
	n.give(3, 1)
	n.sender.adoptLatest()
	frames := n.sender.follower(3).unacked()
	at := slices.IndexFunc(frames, func(b []byte) bool { return b[4] == frameRelease })
	if at < 0 {
		t.Fatal("the slot was not released")
	}
	if _, list := parsePositions(frames[at][frameHead+8:]); list[slotOfA] < sequencesAhead {
		t.Errorf("the slot was released at sequence %d", list[slotOfA])
	}
}

// TestDeposedOwnerAppliesNextOwnersChanges makes a node lose an inherited slot to an owner that did not wait for the
// release, and whose sequences are lower. The node must apply that owner's changes.
func TestDeposedOwnerAppliesNextOwnersChanges(t *testing.T) {
	n := newStepped(t, 2, 1, 3)
	n.receive(frame(frameRecords, set(n.store, 5, "a", "old")))
	n.dies(2)
	n.give(3, 1)
	n.sender.adoptLatest()
	n.sender.verifyInherited()
	n.receive(frame(frameRecords, set(n.store, sequencesAhead+1, "a", "new")))
	if got, _ := value(n.store, "a"); got != "new" {
		t.Errorf("the node has acknowledged the change, but has %q", got)
	}
}

// TestSequenceCoversChangesMadeAlone checks that the first replica learns the sequence of the changes that the owner
// made before it had replicas. Otherwise the replica would reuse those sequences if it became the owner.
func TestSequenceCoversChangesMadeAlone(t *testing.T) {
	n := newStepped(t, 1)
	n.change(t, "a", "written")
	n.next(func(s *topology.State) {
		s.Target = s.Table.With(s.Epoch+1, []uint16{slotOfA}, func(uint16) []route.NodeID { return []route.NodeID{1, 2} })
	})
	if got, want := n.last[slotOfA].Load(), n.store.Sequences()[slotOfA]; got != want {
		t.Errorf("the owner would announce sequence %d, but its store is at %d", got, want)
	}
}

// TestOnlySurvivorStoresHints covers a node that owned nothing and then takes over a slot with no other replica. The hints
// for the dead owner must have the node's changes, because that owner counts as in sync once it has the hints.
func TestOnlySurvivorStoresHints(t *testing.T) {
	n := newStepped(t, 2, 1)
	n.dies(2)
	n.sender.adoptLatest()
	n.change(t, "a", "written")
	n.sender.flush()
	_, store := (&away{Replicator: n.Replicator}).missed(t)
	if got, _ := value(store, "a"); !n.sender.hasHints(2, slotOfA) || got != "written" {
		t.Errorf("hints are kept: %v; they give the value %q", n.sender.hasHints(2, slotOfA), got)
	}
}

// TestQueueOverflowDropsHints checks that an absent node gets a full copy if its hints lack discarded changes.
func TestQueueOverflowDropsHints(t *testing.T) {
	n := newStepped(t, 1, 2, 3)
	n.dies(2)
	if n.sender.adoptLatest(); !n.sender.hasHints(2, slotOfA) {
		t.Fatal("no hints are kept")
	}
	if n.overflow(); n.sender.hasHints(2, slotOfA) {
		t.Error("the hints are kept, although they lack a change")
	}
	if got, want := n.last[slotOfA].Load(), n.store.Sequences()[slotOfA]; got != want {
		t.Errorf("at sequence %d instead of %d, a backup of the hints seems complete", got, want)
	}
}

// TestReplayConsumesAllHints replays the hints of one of two slots. The replay discards the other slot's hints, so they
// must not be relied on if the node goes down and returns again.
func TestReplayConsumesAllHints(t *testing.T) {
	a := newAway(t, 1<<20)
	a.down()
	c := &syncJob{to: a.gone, hints: a.sender.hints[0]}
	c.slots.add(7)
	c.hints.call = &link.Call{Batch: &link.Batch{}, State: link.Answered, Reply: make([]byte, 8*route.Slots)}
	if a.sender.queryPositions(c); c.stage != stageReplayHints || c.hints.slots != c.slots {
		t.Errorf("at stage %d, the hints still cover %d slots", c.stage, c.hints.slots.count())
	}
}

// TestSlotOpensWhileSyncsArePlanned opens a slot during planSyncs. The previous owner's last changes arrived while the
// slot was closed and are not in the hints, so the hints must not cover a node that lacks those changes.
func TestSlotOpensWhileSyncsArePlanned(t *testing.T) {
	n := newStepped(t, 2, 1, 3)
	n.give(1, 2)
	n.sender.adoptLatest()
	h := n.openHints(n.state.Member(3))
	h.addSlot(slotOfA, 0)
	n.sender.hints = append(n.sender.hints, h)
	s := n.state.Clone()
	s.Target = s.Table.With(s.Epoch+1, []uint16{slotOfA}, func(uint16) []route.NodeID { return []route.NodeID{1, 2, 3} })
	self := n.env.Self
	n.env.Self = func() route.NodeID { // planSyncs calls Self before it scans the slots
		n.env.Self = self
		n.receive(frame(frameRecords, set(n.store, 5, "a", "last")))
		n.receive(releaseOfA(s.Epoch, 5))
		return self()
	}
	if n.sender.planSyncs(s); n.sender.syncs[3] == nil || h.covers(slotOfA, 0) {
		t.Errorf("%d syncs; the hints cover a node at sequence 0: %v", len(n.sender.syncs), h.covers(slotOfA, 0))
	}
}

// overflow makes the sender learn that the queue has discarded a client's write.
func (n *stepped) overflow() {
	n.env.Stream.Detach(n.queue)
	n.queue = effects.NewQueue(1, nil)
	n.env.Stream.FollowGone(n.queue)
	n.change(n.t, "a", "written")
	n.sender.flush()
}

// TestQueueOverflowsBeforeSlotIsAdopted discards a write to a slot whose recipients the sender does not know yet. The
// write must not be confirmed, the replica must be marked as stale, and the dead owner must get a full copy.
func TestQueueOverflowsBeforeSlotIsAdopted(t *testing.T) {
	for _, hadFollower := range []bool{false, true} {
		n := newStepped(t, 2, 1, 3)
		n.env.Confirmed, n.env.OnConfirmed = new(atomic.Uint64), func() {}
		n.env.ReportStale = func(context.Context, *topology.Copy) error { return errUnanswered }
		if hadFollower {
			n.sender.follower(3)
		}
		n.dies(2)
		n.overflow()
		if n.sender.flush(); n.env.Confirmed.Load() != 0 {
			t.Error("the write is confirmed before the slot is adopted")
		}
		n.sender.adoptLatest()
		n.sender.flush()
		if f := n.sender.follower(3); !f.staleSlots.has(slotOfA) || n.sender.hasHints(2, slotOfA) || n.env.Confirmed.Load() != 0 {
			t.Errorf("stale: %v; hints: %v; confirmed group: %d", f.staleSlots.has(slotOfA), n.sender.hasHints(2, slotOfA), n.env.Confirmed.Load())
		}
		if n.sender.holdsEarly() {
			t.Error("replies would wait forever")
		}
	}
}

// TestReleaseOfDeposedOwnerIsIgnored makes a dead owner return while its successor hands the slot over. The slot must stay
// closed until the successor's last changes have arrived.
func TestReleaseOfDeposedOwnerIsIgnored(t *testing.T) {
	n := newStepped(t, 2, 3, 1)
	n.dies(2)
	n.receive(frame(framePositions, positionOfA(nil, 5+sequencesAhead)))
	n.give(1, 3)
	if n.receive(releaseOfA(n.state.Epoch, 9)); n.Ready(slotOfA) {
		t.Error("the deposed owner has opened the slot")
	}
	n.receive(frame(frameRecords, set(n.store, 6+sequencesAhead, "a", "last")))
	if n.receive(releaseOfA(n.state.Epoch, 6+sequencesAhead)); !n.Ready(slotOfA) {
		t.Error("the successor has not opened the slot")
	}
}

// TestUnreleasedSlotIsNeverServed makes a node lose a slot that was not released to it. The loops use the old table for a
// moment longer, and must not execute the slot's requests.
func TestUnreleasedSlotIsNeverServed(t *testing.T) {
	n := newStepped(t, 2, 1, 3)
	n.give(1, 2, 3)
	s := n.state.Clone()
	s.Epoch++
	s.Table = s.Table.With(s.Epoch, []uint16{slotOfA}, func(uint16) []route.NodeID { return []route.NodeID{3, 2, 1} })
	published := n.Follow(s)
	if n.Owns(0, slotOfA) {
		t.Error("the node serves the slot without its owner's last changes")
	}
	n.env.Router.Store(s.Table)
	if published(); !n.ServesAll(uint32(s.Epoch)) {
		t.Error("the lost slot is still closed")
	}
}

// TestReplicaAheadOfOwnerDiffers makes two owners inherit a slot in turn. Only the replica hears from the first owner. The
// replica discards the second owner's first changes, so the comparison must not leave the slot for later.
func TestReplicaAheadOfOwnerDiffers(t *testing.T) {
	n := newStepped(t, 2, 1, 3)
	n.dies(2)
	n.sender.adoptLatest()
	n.sender.verifyInherited()
	var slots slotSet
	slots.add(slotOfA)
	own, now := n.newChecksummer(&slots, 0), n.store.Sequences()
	n.change(t, "a", "written") // during the comparison
	n.sender.flush()
	for ahead, want := range []int{0, 0, 1} {
		replica, _ := newReceiver(t)
		replica.last[slotOfA].Store(sequencesAhead + uint64(ahead))
		c := compared{differ: map[route.NodeID]*slotSet{}}
		if c.addReply(3, &slots, own, now, replica.newChecksummer(&slots, 0).append(nil)); c.Different != want {
			t.Errorf("with a replica that is %d changes ahead: %+v", ahead, c.Comparison)
		}
	}
}

// TestIdleSlotIsComparedAfterRestart gives a node a slot whose sequence in the store has jumped, as it does at a restart.
func TestIdleSlotIsComparedAfterRestart(t *testing.T) {
	n := newStepped(t, 2, 1, 3)
	n.store.RestoreSequences(nil, sequencesAhead)
	n.give(1, 2, 3)
	var slots slotSet
	slots.add(slotOfA)
	compare := func(replicaSum uint64) Comparison {
		replica, _ := newReceiver(t)
		theirs := replica.newChecksummer(&slots, 0)
		theirs.sums[slotOfA][0] = replicaSum
		c := compared{differ: map[route.NodeID]*slotSet{}}
		c.addReply(3, &slots, n.newChecksummer(&slots, 0), n.store.Sequences(), theirs.append(nil))
		return c.Comparison
	}
	if c := compare(0); c.Equal != 1 {
		t.Errorf("with an equal replica: %+v", c)
	}
	if c := compare(1); c.Different != 1 {
		t.Errorf("with a different replica: %+v", c)
	}
	n.change(t, "a", "not sent yet")
	if c := compare(1); c.Changing != 1 {
		t.Errorf("with a change that is not sent yet: %+v", c)
	}
}

func TestResetWaitsUntilAFormerOwnerHasAdoptedTheTable(t *testing.T) {
	n := newStepped(t, 1, 2)
	n.give(2)
	s := &session{r: n.Replicator, frame: newFrame(frameReset)}
	finishFrame(s.frame, n.state.Table.Epoch)
	if s.canApply() {
		t.Error("the reset may begin while the sender still replicates the slot")
	}
	if n.sender.adoptLatest(); !s.canApply() {
		t.Error("the reset still waits")
	}
}
