package object

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/slab"
)

func (s *Space) mustAppend(t testing.TB, name string, n int) {
	s.Lock([]byte(name), now)
	defer s.Unlock()
	_, err := s.Append([]byte(name), bytes.Repeat([]byte("x"), n))
	must(t, err)
}

// The store has no room for a second copy of the value.
func TestAppendDoesNotCopyTheValue(t *testing.T) {
	s := newSpace(t, 16<<20)
	for range 100 {
		s.mustAppend(t, "k", 100_000)
	}
	wantSame(t, "value", dump(t, s, []byte("k")), strings.Repeat("x", 100*100_000))
}

func TestSnapshotHasValueBeforeAppend(t *testing.T) {
	s, seen := newSpace(t, 16<<20), ""
	s.mustAppend(t, "k", 200_000)
	s.LockEvery(now)
	x := BeginSnapshot(s.store, s.shared, now, func(v *View) { seen = string(v.AppendString(nil)) }, func() bool { return true })
	s.Unlock()
	defer x.Close()
	s.mustAppend(t, "k", 1)
	wantSame(t, "value", seen, strings.Repeat("x", 200_000))
}

func TestRestoreRefusesAppendToOtherLength(t *testing.T) {
	s, log := recorded(t)
	for _, n := range []int{2000, 1, 1} {
		s.mustAppend(t, "k", n)
	}
	copied, _ := recorded(t)
	copied.replay(t, log.changes[:1])
	last := log.changes[2]
	last.Key = copied.h.Key(0, last.Key.Bytes)
	want(t, "error", copied.h.Restore([]slab.Change{last}, now), ErrDamaged)
}

func TestAppendIsLoggedWholeForOldPeers(t *testing.T) {
	s, log := recorded(t)
	s.store.SetOldPeers(false, true)
	s.mustAppend(t, "k", 2000)
	s.mustAppend(t, "k", 1)
	want(t, "logged bytes", len(log.changes[1].Value), 2001)
}

// Eviction finds a large value through its runs, whose owner changes with each append.
func TestAppendsUnderEviction(t *testing.T) {
	store, err := slab.New(slab.Config{LimitBytes: 12 << 20, Loops: 2, Evict: true, Seed: 1, StartMS: 1})
	must(t, err)
	defer store.Close()
	shared := NewShared()
	store.SetPolicy(slab.EveryOther, slab.UnusedFirst)
	var all sync.WaitGroup
	for loop := range 2 {
		all.Go(func() {
			s, r := NewSpace(store, store.Handle(loop), shared), rand.New(rand.NewPCG(3, uint64(loop)))
			for range 4000 {
				n := r.IntN(200)
				name := fmt.Append(nil, "key:", n)
				s.Lock(name, now)
				if _, err := s.Append(name, bytes.Repeat([]byte{byte(n)}, r.IntN(40_000))); err != nil && err != ErrMemory {
					t.Error(err)
				}
				if v, _, _ := s.String(name); bytes.Count(v.Bytes(), []byte{byte(n)}) != v.Len() {
					t.Errorf("%s has bytes of another key", name)
				}
				s.Unlock()
			}
		})
	}
	all.Wait()
	if st := store.Stats(); st.Evictions < 200 {
		t.Errorf("only %d keys were evicted", st.Evictions)
	}
}

// FuzzStringChange checks that a change either leaves a string alone, or has the effect that ChangeReader describes.
func FuzzStringChange(f *testing.F) {
	s, name, start := newSpace(f, 4<<20), []byte("k"), bytes.Repeat([]byte("x"), 70_000)
	s.store.UseObjects(NewKeeper(s.store, s.shared, 1))
	log := new(recorder)
	s.store.LogEffects(log)
	for _, patches := range [][]Patch{{{Offset: 5, Bytes: name}}, {{Offset: 140_000, Bytes: name}}, {{Offset: 69_999, Bytes: start[:9]}, {Bytes: name}}} {
		f.Add(bytes.Clone(s.writeChange(len(start), patches)[changeHead:]))
	}
	f.Fuzz(func(t *testing.T, steps []byte) {
		s.Lock(name, now)
		s.Remove(name) // the previous value may fill the store
		must(t, s.SetString(name, start, 0))
		c := slab.Change{Kind: slab.KindChange, Key: s.h.Key(0, name)}
		c.Stamp, c.Value, c.Packed = s.View(name).Stamp()+slab.Slots, append([]byte{byte(TypeString), 0}, steps...), true
		s.Unlock()
		log.changes = nil
		want := bytes.Clone(start)
		if s.h.Restore([]slab.Change{c}, now) == nil {
			in, _ := ReadChange(c.Value)
			for step := new(Step); in.Next(step); copy(want[step.Index:], step.Value) {
				want = append(want, make([]byte, max(0, step.Index+len(step.Value)-len(want)))...)
			}
		}
		if dump(t, s, name) != string(want) {
			t.Fatalf("%q gives another value", steps)
		}
	})
}
