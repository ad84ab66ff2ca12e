package effects

import (
	"bytes"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/slab/object/objecttest"
)

const testNowMS = 1_700_000_000_000

func newStore(t testing.TB, loops int) *slab.Store {
	t.Helper()
	s, err := slab.New(slab.Config{LimitBytes: 32 << 20, Shards: 16, Loops: loops, Seed: 1, StartMS: testNowMS, Evict: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func set(t testing.TB, h *slab.Handle, key string, value []byte, spec slab.Spec) {
	k := h.Key(0, []byte(key))
	spec.ValueLen = len(value)
	it, err := h.Reserve(&k, spec)
	if err != nil {
		t.Fatal(err)
	}
	it.WriteAt(value, 0)
	l := h.Lock(&k)
	l.Put(it, testNowMS)
	l.Unlock()
}

// TestTurnHandsOver checks that a loop holds back a turn's effects, and that a waiting Cut receives them when the turn
// ends, even if the next turn begins at once.
func TestTurnHandsOver(t *testing.T) {
	store := newStore(t, 2)
	s := New(store, Config{Loops: 2})
	hurried := 0
	s.Log(func() { hurried++ })
	b := s.Source(0)
	b.BeginTurn(false)
	set(t, store.Handle(0), "free", []byte("value"), slab.Spec{})
	if b.kept || b.EndTurn() != s.Open() {
		t.Error("a turn that should not hold back effects has kept the lock")
	}
	if s.Settle(0) || hurried == 0 {
		t.Error("Flush did not wake the log's writer, or waited for it")
	}
	s.Cut()
	s.Done()
	b.BeginTurn(true)
	set(t, store.Handle(0), "key", []byte("value"), slab.Spec{})
	if !b.kept || s.Idle() {
		t.Error("the turn did not hold back its effects")
	}
	taken := make(chan []record.Chunk)
	go func() {
		_, chunks := s.Cut()
		taken <- chunks
	}()
	for b.wanted.Load() == 0 {
		runtime.Gosched()
	}
	b.EndTurn()
	if b.wanted.Load() != 0 {
		t.Error("the turn ended, and nothing was handed over")
	}
	b.BeginTurn(true)
	set(t, store.Handle(0), "other", []byte("value"), slab.Spec{})
	if c := <-taken; len(c) != 1 || c[0].Records != 1 {
		t.Errorf("taken: %v", c)
	}
	b.EndTurn()
	s.Done()
}

// Each user of a source's lock runs beside a Cut. In virtual time, a Cut that is never woken is reported as a deadlock.
func TestCutIsWokenByEveryHolderOfTheLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := newStore(t, 1)
		s := New(store, Config{Loops: 1})
		s.Log(func() {})
		put := &record.Record{Kind: record.KindDelete, Key: []byte("key")}
		kept := record.Append(nil, put)
		write := func() { set(t, store.Handle(0), "key", []byte("value"), slab.Spec{}) }
		for name, use := range map[string]func(){
			"Append":  write,
			"Keep":    func() { s.Keep(kept) },
			"Kept":    func() { s.Kept() },
			"Put":     func() { s.Put(put) },
			"Pending": func() { s.Pending() },
			"a turn": func() {
				s.Source(0).BeginTurn(true)
				write()
				s.Source(0).EndTurn()
			},
		} {
			from := time.Now()
			for range 300 {
				var user sync.WaitGroup
				var began atomic.Bool
				user.Go(func() {
					for range 100 {
						began.Store(true)
						use()
					}
				})
				for !began.Load() {
					runtime.Gosched()
				}
				s.Cut()
				s.Done()
				user.Wait()
			}
			if waited := time.Since(from); waited > 0 {
				t.Errorf("beside %s, Cut has slept for %v", name, waited)
			}
		}
	})
}

// TestWholeObject checks that a container's effect is logged as the whole container, in parts, if its change is missing
// or too large.
func TestWholeObject(t *testing.T) {
	large := make([]byte, 500*changePartsMax+1)
	t.Run("missing change", func(t *testing.T) { expectWholeObjects(t, slab.KindSet, nil) })
	t.Run("large container", func(t *testing.T) { expectWholeObjects(t, slab.KindSet, large) })
	t.Run("large change", func(t *testing.T) { expectWholeObjects(t, slab.KindChange, large) })
}

func expectWholeObjects(t *testing.T, kind slab.Kind, change []byte) {
	first, second := objecttest.Open(t, 1, 64<<20), objecttest.Open(t, 1, 64<<20)
	first.Load(0, 2000, nil, nil)
	s := New(first.Store, Config{Loops: 1})
	s.packedMost = 500
	s.Log(func() {})
	records, whole := 0, 0
	for _, name := range objecttest.Keys() {
		k := first.Store.Handle(0).Key(0, []byte(name))
		first.Store.Handle(0).Look(&k, objecttest.NowMS, func(it slab.Item) {
			e := slab.Effect{Kind: slab.KindSet, Slot: k.Slot, Seq: it.Stamp() >> slotBits, Item: it}
			if it.IsObject() {
				e.Kind, e.Change = kind, change
			}
			s.Append(e)
			whole++
		})
	}
	_, chunks := s.Cut()
	players := NewPlayers(second.Store, objecttest.NowMS, second.Store.Handle(0))
	for i := range chunks {
		records += chunks[i].Records
		if err := players.Play(bytes.Join(chunks[i].Pieces, nil), true); err != nil {
			t.Fatal(err)
		}
	}
	s.Done()
	for _, name := range objecttest.Keys() {
		if got, want := second.Text([]byte(name)), first.Text([]byte(name)); got != want {
			t.Fatalf("%s: %.300s, want %.300s", name, got, want)
		}
	}
	if records < whole+10 {
		t.Errorf("%d records of %d keys", records, whole)
	}
}

// lastEffect is a log that keeps only the last effect.
type lastEffect struct{ effect slab.Effect }

func (l *lastEffect) Append(e slab.Effect)   { l.effect = e }
func (*lastEffect) BeginAtomic(uint16, bool) {}
func (*lastEffect) EndAtomic(uint16)         {}
func (*lastEffect) AppendFlush([]uint64)     {}

// BenchmarkAppend measures the time that a loop spends recording one effect.
func BenchmarkAppend(b *testing.B) {
	store := newStore(b, 2)
	s := New(store, Config{Loops: 2})
	s.Log(func() {})
	seen := &lastEffect{}
	store.LogEffects(seen)
	set(b, store.Handle(0), fmt.Sprintf("key-%012d", 1), make([]byte, 64), slab.Spec{Evictable: true})
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		s.Append(seen.effect)
		if i%1024 == 0 {
			s.Cut()
			s.Done()
		}
	}
}
