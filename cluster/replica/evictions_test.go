package replica

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

func TestOwnEvictionsCountUntilFullSync(t *testing.T) {
	r, store := newReceiver(t)
	r.ownership.whole.Store(true)
	expect := func(when string, want bool) {
		t.Helper()
		if got := r.HasEvicted(); got != want {
			t.Fatalf("%s: HasEvicted is %v", when, got)
		}
	}
	apply := func(kind byte, b []byte) {
		t.Helper()
		if got := play(r, frame(kind, b), 1<<20); got != replyApplied {
			t.Fatal(got)
		}
	}
	seq, value := uint64(0), []byte(strings.Repeat("v", 10000))
	change := func(kind record.Kind, key string, value []byte) {
		t.Helper()
		seq++
		stamp := seq<<slotBits | uint64(route.Slot([]byte(key)))
		apply(frameRecords, record.Append(nil, &record.Record{Kind: kind, Stamp: stamp, Bits: uint32(slab.MarkEvictable), Key: []byte(key), Value: value}))
	}
	change(record.KindSet, "a", value)
	change(record.KindEvict, "a", nil)
	expect("after the owner's eviction", false)
	for i := range 2 * int(slab.MinLimit) / len(value) {
		change(record.KindSet, fmt.Sprint("key", i), value)
	}
	expect("with full memory", true)
	store.ResetStats()
	expect("after a reset of the statistics", true)
	var halves [2]slotSet
	for slot := range uint16(route.Slots) {
		halves[slot%2].add(slot)
	}
	apply(frameReset, r.appendRound(nil, 1, &halves[0]))
	expect("after a sync of some slots", true)
	apply(frameReset, r.appendRound(nil, 2, &halves[1]))
	expect("after a sync of all slots", false)
}
