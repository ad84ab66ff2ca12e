package replica

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// A flashNode is the owner or a replica of slotOfA. Its tier is a map.
type flashNode struct {
	*stepped
	values   map[slab.TierRef][]byte
	appended uint32
	failures int           // reads that fail before one succeeds
	passing  bool          // those failures are transient
	release  chan struct{} // each call of ReadFlash waits for a value
}

func newFlashNode(t *testing.T, row ...route.NodeID) *flashNode {
	n := &flashNode{stepped: newStepped(t, row...), values: map[slab.TierRef][]byte{}, release: make(chan struct{})}
	n.store.UseTier(n, slab.TierRules{})
	n.env.ReadFlash = func(reads []FlashRead) {
		<-n.release
		for i := range reads {
			r := &reads[i]
			if r.Value, r.Gone = n.values[r.Ref], !n.Live(r.Ref); r.Gone || n.failures > 0 {
				r.Value, r.Err, r.Passing = nil, errors.New("the read failed"), n.passing
				n.failures--
			}
		}
	}
	return n
}

func (n *flashNode) Append(_ slab.TierKind, _, _ []byte, pieces [][]byte) (slab.TierRef, bool) {
	n.appended++
	ref := slab.TierRef{Page: n.appended}
	n.values[ref] = slices.Concat(pieces...)
	return ref, true
}

func (n *flashNode) Delete(ref slab.TierRef, _, _, _ int) { delete(n.values, ref) }
func (n *flashNode) IsNearlyFull() bool                   { return false }
func (n *flashNode) Live(ref slab.TierRef) bool           { return n.values[ref] != nil }

func (n *flashNode) Read(slab.TierRef, int, int, int, func([]byte)) error {
	panic("BUG: flash is read under a shard lock")
}

// restore applies a change of a cache item, which expires at expiryMS.
func (n *flashNode) restore(kind slab.Kind, seq uint64, key, value string, expiryMS int64) {
	h := n.store.Handle(0)
	past := slab.Past{Stamp: seq<<slotBits | uint64(slotOfA), Spec: slab.Spec{ExpiresAtMS: expiryMS}, Marks: slab.MarkEvictable, Value: []byte(value)}
	if err := h.Restore([]slab.Change{{Key: h.Key(0, []byte(key)), Kind: kind, Past: past}}, nowMS); err != nil {
		n.t.Fatal(err)
	}
}

// spill moves the values to flash, which must then have the given number of them.
func (n *flashNode) spill(count int) {
	if n.store.Handle(0).Tick(nowMS); len(n.values) != count {
		n.t.Fatalf("%d values are on flash, want %d", len(n.values), count)
	}
}

func onlySlotOfA() *slotSet {
	slots := new(slotSet)
	slots.add(slotOfA)
	return slots
}

// fullCopy returns the records of a full copy by key. It calls afterRead when the first reads have ended.
func (n *flashNode) fullCopy(afterRead func()) map[string]record.Record {
	c := &syncJob{to: n.sender.follower(2), slots: *onlySlotOfA(), stage: stageScan, batch: n.env.Stream.NewBatch()}
	for c.stage == stageScan {
		c.throttle = syncThrottle{}
		if n.sender.stepSync(c); c.flash.ended == nil {
			continue
		}
		select {
		case n.release <- struct{}{}:
			<-c.flash.ended
			afterRead()
			afterRead = func() {}
		case <-c.flash.ended: // the step ran out of time before it took the values
		}
	}
	sent := map[string]record.Record{}
	for _, b := range c.to.unacked() {
		for at := frameHead + 16; b[4] == frameItems && at < len(b); {
			r, size := record.ParseChecked(b[at:])
			sent[string(r.Key)], at = r, at+size
		}
	}
	return sent
}

// compareWith compares the slot with a replica, which is asked with the given kind of frame.
func (n *flashNode) compareWith(replica *flashNode, kind byte, hasOldPeer bool) Comparison {
	slots := onlySlotOfA()
	n.last[slotOfA].Store(n.store.Sequences()[slotOfA])
	replica.last[slotOfA].Store(n.last[slotOfA].Load())
	own := n.newChecksummer(slots, 0)
	for own.hasOldPeer = hasOldPeer; !own.walk(n.store.Handle(0)); {
	}
	c := compared{differ: map[route.NodeID]*slotSet{}}
	c.addReply(2, slots, own, n.store.Sequences(), []byte(play(replica.Replicator, frame(kind, appendSet(make([]byte, 8), slots)), 1<<20)))
	return c.Comparison
}

var longValue = strings.Repeat("v", 100)

func TestFullCopyHasValuesOnFlash(t *testing.T) {
	const count = 2*flashReadsMax + 1
	n := newFlashNode(t, 1)
	for i := range count {
		n.restore(slab.KindSet, uint64(i+1), fmt.Sprint("{a}", i), fmt.Sprint(longValue, i), 0)
	}
	n.spill(count)
	sent := n.fullCopy(func() {})
	for i := range count {
		if r := sent[fmt.Sprint("{a}", i)]; string(r.Value) != fmt.Sprint(longValue, i) || r.Stamp>>slotBits != uint64(i+1) {
			t.Fatalf("item %d was sent as %+v", i, r)
		}
	}
}

// A key's changes are sent while its value is being read, so the copy must have the key's state after the read.
func TestKeyChangesWhileFlashIsRead(t *testing.T) {
	const laterMS = 1 << 42
	for name, c := range map[string]struct {
		change   func(n *flashNode)
		value    string
		expiryMS int64
	}{
		"deleted":  {func(n *flashNode) { n.restore(slab.KindDelete, 2, "a", "", 0) }, "", 0},
		"touched":  {func(n *flashNode) { n.restore(slab.KindTouch, 2, "a", "", laterMS+1000) }, longValue, laterMS + 1000},
		"replaced": {func(n *flashNode) { n.restore(slab.KindSet, 2, "a", "new", 0) }, "new", 0},
		"on flash again": {func(n *flashNode) {
			n.restore(slab.KindSet, 2, "a", longValue+"new", 0)
			n.spill(1)
		}, longValue + "new", 0},
	} {
		n := newFlashNode(t, 1)
		n.restore(slab.KindSet, 1, "a", longValue, laterMS)
		n.spill(1)
		if r := n.fullCopy(func() { c.change(n) })["a"]; string(r.Value) != c.value || r.ExpiryMS != c.expiryMS {
			t.Errorf("%s: the copy has %+v", name, r)
		}
	}
}

// No copy can deliver a value that flash does not return, so its absence must not cause one copy after another.
func TestUnreadableValueIsOmitted(t *testing.T) { synctest.Test(t, testUnreadableValueIsOmitted) }

func testUnreadableValueIsOmitted(t *testing.T) {
	for name, c := range map[string]struct {
		damage func(n *flashNode)
		copied bool
	}{
		"dropped":          {func(n *flashNode) { clear(n.values) }, false},
		"unreadable":       {func(n *flashNode) { n.failures, n.passing = flashTries, true }, false},
		"damaged":          {func(n *flashNode) { n.failures = 1 }, false},
		"transient errors": {func(n *flashNode) { n.failures, n.passing = flashTries-1, true }, true},
	} {
		n, empty := newFlashNode(t, 1), newFlashNode(t, 2, 1)
		n.restore(slab.KindSet, 1, "a", longValue, 0)
		n.spill(1)
		c.damage(n)
		began := time.Now()
		if _, copied := n.fullCopy(func() {})["a"]; copied != c.copied {
			t.Errorf("%s: copied is %v", name, copied)
		}
		if took := time.Since(began); n.passing != (took >= (flashTries-1)*flashRetryPause) {
			t.Errorf("%s: the copy took %v", name, took)
		}
		if got := n.compareWith(empty, frameChecksum, false); (got.Different == 1) != c.copied {
			t.Errorf("%s: with a replica that lacks the item: %+v", name, got)
		}
	}
}

func TestOmissionEnds(t *testing.T) {
	for name, end := range map[string]func(n *flashNode){
		"copied":  func(n *flashNode) { n.fullCopy(func() {}) },
		"expired": func(n *flashNode) { n.uncopied[slotOfA].Load().expires = time.Now().Add(-time.Second) },
	} {
		n, empty := newFlashNode(t, 1), newFlashNode(t, 2, 1)
		n.restore(slab.KindSet, 1, "a", longValue, 0)
		n.spill(1)
		n.failures = 1
		n.fullCopy(func() {})
		end(n)
		if got := n.compareWith(empty, frameChecksum, false); got.Different != 1 {
			t.Errorf("%s: with a replica that lacks the item: %+v", name, got)
		}
	}
}

// After a failover, an owner of 1.0.0-rc1 must see that a replica has later changes of the previous owner.
func TestOldOwnerSeesReplicaAhead(t *testing.T) {
	n, slots := newFlashNode(t, 2, 1), onlySlotOfA()
	n.restore(slab.KindSet, 5, "a", longValue, 0)
	n.last[slotOfA].Store(5)
	for _, c := range []struct{ announced, want uint64 }{{5, seqChanged}, {4, 5}, {6, seqChanged}} {
		n.applyPositions(n.state.Epoch, binary.LittleEndian.AppendUint64(appendSet(nil, slots), c.announced))
		reply := play(n.Replicator, frame(frameMemorySum, appendSet(make([]byte, 8), slots)), 1<<20)
		if got := binary.LittleEndian.Uint64([]byte(reply[8:])); got != c.want {
			t.Errorf("with the owner at %d, the replica reports %d, want %d", c.announced, got, c.want)
		}
	}
}

func TestChecksumCountsValuesOnFlash(t *testing.T) {
	inMemory, onFlash, empty, short := newFlashNode(t, 1), newFlashNode(t, 1), newFlashNode(t, 1), newFlashNode(t, 1)
	inMemory.restore(slab.KindSet, 1, "a", longValue, 0)
	onFlash.restore(slab.KindSet, 1, "a", longValue, 0)
	onFlash.spill(1)
	short.restore(slab.KindSet, 1, "a", "short", 0)
	// A node of 1.0.0-rc1 with its values on flash has the checksum of an empty node.
	for name, c := range map[string]struct {
		got  Comparison
		want [3]int // equal, changing, different
	}{
		"on the owner's flash":      {onFlash.compareWith(inMemory, frameChecksum, false), [3]int{1, 0, 0}},
		"on the replica's flash":    {inMemory.compareWith(onFlash, frameChecksum, false), [3]int{1, 0, 0}},
		"missing on the replica":    {onFlash.compareWith(empty, frameChecksum, false), [3]int{0, 0, 1}},
		"on an old owner's flash":   {empty.compareWith(inMemory, frameMemorySum, false), [3]int{0, 1, 0}},
		"on an old replica's flash": {inMemory.compareWith(empty, frameMemorySum, true), [3]int{0, 1, 0}},
		"missing on an old owner":   {empty.compareWith(short, frameMemorySum, false), [3]int{0, 0, 1}},
		"missing on an old replica": {short.compareWith(empty, frameMemorySum, true), [3]int{0, 0, 1}},
	} {
		if got := [3]int{c.got.Equal, c.got.Changing, c.got.Different}; got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
	empty.env.FlashEvictions = func() int64 { return 1 }
	if got := inMemory.compareWith(empty, frameChecksum, false); len(got.Evicting) != 1 {
		t.Errorf("with a replica whose flash has dropped values: %+v", got)
	}
}
