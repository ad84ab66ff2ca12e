package slab

import (
	"bytes"
	"fmt"
	"sync"
	"testing"
)

func TestLoopEvictsWhileAnotherIsEvicting(t *testing.T) {
	s := newStore(t, Config{LimitBytes: 16 << 20, Loops: 2, Evict: true})
	h, v := s.Handle(0), make([]byte, 1000)
	for i := 0; s.evictions() == 0; i++ {
		set(t, h, fmt.Sprint(i), v, Spec{Evictable: true})
	}
	other := &s.Handle(1).victim
	s.reclaiming.RLock()
	defer s.reclaiming.RUnlock()
	if !s.nextVictim(other) {
		t.Fatal("no victim")
	}
	before := s.evictions()
	if err := h.MakeRoom(); err != nil || s.evictions() == before || h.victim.run == other.run {
		t.Errorf("%v: evicted %d items of run %d while another loop had run %d", err, s.evictions()-before, h.victim.run, other.run)
	}
}

func (s *Store) evictions() int64 { return s.Stats().Evictions }

// Loops fill a store several times over with items of all kinds, and read some of the items, so that eviction moves
// those items.
func TestLoopsEvictInParallel(t *testing.T) {
	const loops = 3
	s := newStore(t, Config{LimitBytes: loops * cacheLimitMin, Loops: loops, Evict: true})
	sizes := []int{100, 900, 100, 2000, 300, 9000, 100, 30_000}
	var all sync.WaitGroup
	for loop := range loops {
		all.Go(func() {
			h, pattern := s.Handle(loop), value(uint64(loop), 40_000)
			valueOf := func(i int) []byte { return pattern[i%1000:][:sizes[i%len(sizes)]] }
			for i := range 6000 {
				set(t, h, fmt.Sprint(loop, ":", i), valueOf(i), Spec{Evictable: true})
				if got := get(h, fmt.Sprint(loop, ":", i*2/3), testStartMS); got != nil && !bytes.Equal(got, valueOf(i*2/3)) {
					t.Errorf("loop %d: item %d has changed", loop, i*2/3)
					return
				}
			}
			h.PublishStats()
		})
	}
	all.Wait()
	if total, group := s.Stats(), s.GroupStats(nil)[0]; total.Evictions == 0 || total.Items+total.Evictions != total.TotalItems ||
		group.Items() != total.Items || group.Evicted != total.Evictions {
		t.Errorf("the counts disagree: %+v, %+v", total, group)
	}
}

// The only main run looks idle, but cannot be freed: one of its items is in the shard that the caller has locked.
func TestEvictionPassesStuckMainRun(t *testing.T) {
	s := newStore(t, Config{LimitBytes: 16 << 20, Loops: 1, Evict: true})
	h, spec := s.Handle(0), Spec{ValueLen: 10, Evictable: true}
	set(t, h, "first", make([]byte, 10), spec)
	set(t, h, "stuck", make([]byte, 10), spec)
	for _, name := range []string{"first", "stuck"} {
		k := h.Key(0, []byte(name))
		l := h.Lock(&k)
		it, _ := l.Find(testStartMS)
		s.move(&victim{class: s.arena.runs[it.ref().run()].class}, l.lookupSlot(), it, domainMain)
		s.freeChunk(it.ref())
		l.Unlock()
	}
	k := h.Key(0, []byte("stuck"))
	for i := range 2000 {
		set(t, h, fmt.Sprint(i), make([]byte, 5000), spec)
	}
	l := h.Lock(&k)
	defer l.Unlock()
	spec.ValueLen = 8 << 20
	if _, err := h.Reserve(&k, spec); err != nil {
		t.Errorf("%v after %d evictions", err, h.evictTally.totals[0][countEvicted])
	}
}
