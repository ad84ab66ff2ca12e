package object

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/slab"
)

// oneValueTier is a slab.Tier that holds a single value.
type oneValueTier struct {
	value    []byte
	err      error // the result of reading it
	glitches int   // the reads that fail first
}

func (o *oneValueTier) Append(_ slab.TierKind, _, _ []byte, pieces [][]byte) (slab.TierRef, bool) {
	if o.value != nil {
		return slab.TierRef{}, false
	}
	o.value = slices.Concat(pieces...)
	return slab.TierRef{}, true
}

func (o *oneValueTier) Delete(slab.TierRef, int, int, int) { o.value = nil }
func (o *oneValueTier) IsNearlyFull() bool                 { return false }
func (o *oneValueTier) Live(slab.TierRef) bool             { return o.value != nil }

func (o *oneValueTier) Read(_ slab.TierRef, _, _, _ int, use func([]byte)) error {
	if o.glitches--; o.glitches >= 0 {
		return errors.New("a transient error")
	}
	if o.err == nil {
		use(o.value)
	}
	return o.err
}

// writeRig is a replica that holds a cache item, and has yet to apply its owner's SetRange.
type writeRig struct {
	*Space
	t     *testing.T
	tier  oneValueTier
	set   slab.Change
	write slab.Change
}

func newWriteRig(t *testing.T, size int) *writeRig {
	store, err := slab.New(slab.Config{LimitBytes: 16 << 20, StartMS: now, Seed: 1, Shards: 4, Evict: true})
	must(t, err)
	t.Cleanup(func() { store.Close() })
	r, name := &writeRig{Space: NewSpace(store, store.Handle(0), NewShared()), t: t}, []byte("k")
	store.UseObjects(NewKeeper(store, r.shared, 1))
	store.UseTier(&r.tier, slab.TierRules{})

	owner, log := recorded(t)
	owner.Lock(name, now)
	must(t, owner.SetString(name, bytes.Repeat([]byte("x"), size), now+60_000))
	_, err = owner.SetRange(name, 1, []byte("new"))
	owner.Unlock()
	must(t, err)
	r.set, r.write = log.changes[0], log.changes[1]
	want(t, "kind", r.write.Kind, slab.KindChange)
	r.set.Spec.CAS, r.set.Spec.Flags, r.set.Marks = 77, 5, slab.MarkEvictable|slab.MarkStale
	r.write.Key, r.write.Spec = r.h.Key(r.write.Key.DB, name), slab.Spec{} // the record of a change has no metadata
	r.replay(t, []slab.Change{r.set})
	return r
}

func (r *writeRig) spill() {
	r.h.Tick(now + 1000)
	_, isSpilled := r.h.OnTier(&r.write.Key, now)
	want(r.t, "in the tier", isSpilled, true)
}

func (r *writeRig) applyAndCheck() {
	t := r.t
	r.replay(t, []slab.Change{r.write})
	r.h.Look(&r.write.Key, now, func(it slab.Item) {
		want(t, "CAS", it.CAS(), r.write.Stamp)
		want(t, "edited", it.Edited(), true)
		want(t, "marks", it.Marks(), r.set.Marks)
		want(t, "flags", it.Flags(), r.set.Spec.Flags)
		want(t, "expiry", it.ExpiresAtMS(), r.set.Spec.ExpiresAtMS)
	})
	wantSame(t, "value", dump(t, r.Space, r.write.Key.Bytes), "xnew"+string(r.set.Value[4:]))
}

func TestRestoreWriteInPlace(t *testing.T) { newWriteRig(t, 2000).applyAndCheck() }

func TestRestoreWriteKeepsPinnedValue(t *testing.T) {
	r := newWriteRig(t, 100_000)
	var pinned slab.Pinned
	r.h.Look(&r.write.Key, now, func(it slab.Item) { pinned = it.Pin() })
	defer r.store.Release(pinned.Token())
	r.replay(t, []slab.Change{r.write})
	want(t, "pinned bytes", string(pinned.Segment(0)[:4]), "xxxx")
	r.applyAndCheck()
}

func TestRestoreWriteReadsTier(t *testing.T) {
	for _, size := range []int{2000, 100_000} {
		r := newWriteRig(t, size)
		r.spill()
		r.applyAndCheck()
		want(t, "bytes left in the tier", len(r.tier.value), 0)
	}
}

func TestRestoreWriteRemovesUnreadableValue(t *testing.T) {
	for _, isDropped := range []bool{false, true} {
		r := newWriteRig(t, 2000)
		r.spill()
		r.tier.err = errors.New("unreadable")
		wanted := r.tier.err
		if isDropped {
			r.tier.value, wanted = nil, nil
		}
		if err := r.h.Restore([]slab.Change{r.write}, now); !errors.Is(err, wanted) {
			t.Errorf("Restore = %v, want %v", err, wanted)
		}
		r.h.Look(&r.write.Key, now, func(slab.Item) { t.Error("the outdated item remains") })
	}
}

func TestRestoreWriteReadsAgain(t *testing.T) {
	r := newWriteRig(t, 2000)
	r.spill()
	r.tier.glitches = 2
	r.applyAndCheck()
}

// Only the items of the value's own shard can make room for the copy.
func TestRestoreWriteEvictsFromItsShard(t *testing.T) {
	r := newWriteRig(t, 4<<20)
	r.spill()
	for i := range 140 {
		filler := r.set
		filler.Key.Bytes, filler.Value = fmt.Append(nil, "{k}", i), filler.Value[:100_000]
		r.replay(t, []slab.Change{filler})
	}
	want(t, "evictions by the fillers", r.store.Stats().Evictions, 0)
	r.applyAndCheck()
	want(t, "items were evicted", r.store.Stats().Evictions > 0, true)
}
