package persist

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/slab"
)

// tierRig is a rig whose store has little memory, and a tier for the rest.
type tierRig struct {
	*rig
	tier  *memoryTier
	notes []Note
}

func openTierRig(t *testing.T, disk *diotest.FS, mode Mode) *tierRig {
	t.Helper()
	return openTierRigOf(t, testConfig(disk, mode, FsyncNo))
}

func openTierRigOf(t *testing.T, c Config) *tierRig {
	t.Helper()
	store, err := slab.New(slab.Config{LimitBytes: 2 << 20, Shards: 4, Loops: 2, Evict: true, Seed: 1, StartMS: testNowMS})
	if err != nil {
		t.Fatal(err)
	}
	r := &tierRig{rig: &rig{t: t, store: store}}
	r.tier = &memoryTier{values: map[slab.TierRef][]byte{}, broken: map[slab.TierRef]bool{}, store: store}
	store.UseTier(r.tier, slab.TierRules{LeastBytes: 512, AgeS: 0})
	c.FetchTier, c.Note = r.tier.fetch, func(n Note) { r.notes = append(r.notes, n) }
	if r.k, err = Open(c, store); err != nil {
		t.Fatal(err)
	}
	return r
}

// fill sets keys, and moves all their values to the tier.
func (r *tierRig) fill(from, to, size int) {
	for i := from; i < to; i++ {
		r.set(0, fmt.Sprint(i), bytes.Repeat([]byte{byte(i)}, size+i%7), slab.Spec{Evictable: true})
		r.wait(0)
	}
	for n := -1; n != len(r.tier.values); {
		n = len(r.tier.values)
		r.store.Handle(0).Tick(testNowMS + 1000)
	}
}

// breaks makes the values of these keys unreadable in the tier.
func (r *tierRig) breaks(keys ...string) {
	h := r.store.Handle(0)
	for _, key := range keys {
		k := h.Key(0, []byte(key))
		v, ok := h.OnTier(&k, testNowMS)
		if !ok {
			r.t.Fatalf("the value of %s is not in the tier", key)
		}
		r.tier.broken[v.Ref] = true
	}
}

// whole returns the store's content, including the values in the tier.
func (r *tierRig) whole() map[string]string {
	all := map[string]string{}
	var c slab.Cursor
	for !r.store.Handle(0).Walk(&c, testNowMS, 1<<20, func(it slab.Item) bool {
		value := []byte(nil)
		if it.OnTier() {
			value = r.tier.values[it.TierRef()]
		} else {
			value = it.AppendValue(nil)
		}
		all[string(it.Key())] = fmt.Sprintf("%x %d %d %d %q", it.CAS(), it.Flags(), it.ExpiresAtMS(), it.Marks()&^slab.MarkFetched, value)
		return true
	}) {
	}
	return all
}

// mark changes a key's metadata but not its value.
func (r *tierRig) mark(key string) {
	h := r.store.Handle(1)
	k := h.Key(0, []byte(key))
	l := h.Lock(&k)
	it, _ := l.Find(testNowMS)
	if _, ok := l.MarkStale(it, 0); !ok {
		r.t.Error("MarkStale failed")
	}
	l.Unlock()
	r.wait(1)
}

func (r *tierRig) reported(text string) bool {
	for _, n := range r.notes {
		if errors.Is(n.Err, errRead) && strings.Contains(n.Text, text) {
			return true
		}
	}
	return false
}

// A snapshot that cannot read a value fails, and the files that it would have replaced still hold everything.
func TestSnapshotOfUnreadable(t *testing.T) {
	disk := diotest.New()
	r := openTierRig(t, disk, ModeLog)
	r.fill(0, 40, 2000)
	if err := r.k.Snapshot(); err != nil { // keys 0 to 19 are in the snapshot, and the others in the log
		t.Fatal(err)
	}
	r.fill(20, 60, 2000)
	r.mark("3")
	r.breaks("3", "33")
	want := r.whole()
	for range 2 {
		if err := r.k.Snapshot(); !errors.Is(err, errUnread) || !errors.Is(err, errRead) {
			t.Errorf("a snapshot with unreadable values: %v", err)
		}
	}
	r.close()
	again := openRoomy(t, disk)
	defer again.close()
	sameContents(t, again.contents(), want)
}

// Without a log, the snapshot skips the unreadable values.
func TestSnapshotModeOfUnreadable(t *testing.T) {
	disk := diotest.New()
	r := openTierRig(t, disk, ModeSnapshot)
	r.fill(0, 20, 2000)
	r.breaks("1", "11")
	want := r.whole()
	delete(want, "1")
	delete(want, "11")
	if err := r.k.Snapshot(); err != nil {
		t.Fatal(err)
	}
	if !r.reported("2 values could not be read") {
		t.Errorf("notes %v", r.notes)
	}
	r.close()
	again := openRoomy(t, disk)
	defer again.close()
	sameContents(t, again.contents(), want)
}

// A value that the tier has dropped counts as evicted.
func TestSnapshotOfDropped(t *testing.T) {
	disk := diotest.New()
	r := openTierRig(t, disk, ModeLog)
	r.fill(0, 20, 2000)
	h := r.store.Handle(0)
	k := h.Key(0, []byte("7"))
	v, _ := h.OnTier(&k, testNowMS)
	delete(r.tier.values, v.Ref)
	want := r.whole()
	delete(want, "7")
	if err := r.k.Snapshot(); err != nil || len(r.notes) > 0 {
		t.Errorf("%v, notes %v", err, r.notes)
	}
	r.close()
	again := openRoomy(t, disk)
	defer again.close()
	if got := again.contents(); !maps.Equal(got, want) {
		t.Errorf("%d items, want %d", len(got), len(want))
	}
}
