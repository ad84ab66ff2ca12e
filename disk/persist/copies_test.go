package persist

import (
	"fmt"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// changesOf returns the effects that the callback `change` produces, as another node would receive them.
func changesOf(t *testing.T, from *rig, change func()) (all []byte) {
	t.Helper()
	queue := effects.NewQueue(1<<30, nil)
	from.k.stream.Follow(queue)
	defer from.k.stream.Detach(queue)
	change()
	if !from.k.stream.Settle(time.Minute) {
		t.Fatal("the log did not close a group")
	}
	for _, records, _ := queue.Next(); records != nil; _, records, _ = queue.Next() {
		all = append(all, records...)
	}
	return all
}

// The log records the effects that a replica applied. Their sequence numbers are not comparable with those of the
// replica's own removals, or of copies that the replica held earlier.
func TestReplicatedEffectsAreRecovered(t *testing.T) {
	const keys = 50
	key := func(i int) string { return fmt.Sprintf("{slot}%d", i) }
	disk := diotest.New()
	r := open(t, testConfig(disk, ModeLog, FsyncEverySecond))
	r.k.stream.Own(func(uint16) bool { return false })
	play := func(records []byte) {
		t.Helper()
		if err := effects.NewPlayers(r.store, testNowMS, r.store.Handle(0)).Play(records, true); err != nil {
			t.Fatal(err)
		}
		r.k.stream.Keep(records)
	}

	first := open(t, testConfig(diotest.New(), ModeLog, FsyncEverySecond))
	play(changesOf(t, first, func() {
		for i := range keys {
			first.set(0, key(i), []byte("mortal"), slab.Spec{ExpiresAtMS: testNowMS + 10})
		}
	}))
	h := r.store.Handle(0)
	for i := range keys {
		k := h.Key(0, []byte(key(i)))
		l := h.Lock(&k)
		l.Find(testNowMS + 20) // expires the key on the replica
		l.Unlock()
	}
	play(changesOf(t, first, func() { first.set(0, key(1), []byte("new"), slab.Spec{}) }))
	if r.contents()[key(1)] == "" {
		t.Fatal("the change was not applied")
	}
	first.close()
	same := func(what string, want int) {
		t.Helper()
		had := r.contents()
		r.close()
		r = open(t, testConfig(disk, ModeLog, FsyncEverySecond))
		r.k.stream.Own(func(uint16) bool { return false })
		got := r.contents()
		for key, value := range had {
			if got[key] != value {
				t.Errorf("%s: %s is %s, and was %s", what, key, got[key], value)
			}
		}
		if len(had) != want {
			t.Errorf("%s: there were %d keys", what, len(had))
		}
	}
	same("changes", 1)

	second := open(t, testConfig(diotest.New(), ModeLog, FsyncEverySecond)) // its sequence numbers are lower
	defer second.close()
	copied := changesOf(t, second, func() {
		for i := range keys {
			second.set(0, key(i), []byte("copy"), slab.Spec{})
		}
	})
	r.remove(0, key(1))
	_, stamp, _ := record.Peek(copied)
	r.store.RestoreFlush(stamp & slotMask)
	r.k.stream.Keep(record.Append(nil, effects.FlushRecord([]uint64{stamp & slotMask})))
	play(copied)
	same("copies", keys)
	r.close()
}
