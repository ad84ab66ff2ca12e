package slab

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// Keys get, change and lose their TTLs while the index grows. Some TTLs are older than the maps.
func TestKeysExpireAtTheNextTick(t *testing.T) {
	r, g, ends := newSparseRig(t, 40_000), rand.New(rand.NewPCG(1, 1)), map[string]int64{}
	nowMS := int64(sparseNowMS)
	r.s.ReportEnds(func(it Item, _ Kind) {
		if endMS := ends[string(it.Key())]; endMS == 0 || endMS > nowMS {
			t.Errorf("%s ends at %d, but was removed at %d", it.Key(), endMS, nowMS)
		}
		delete(ends, string(it.Key()))
	})
	for round := range 80 {
		if round%10 == 3 {
			r.s.shards[g.IntN(4)].forgetCounts()
		}
		for i := range 700 {
			r.put(0, fmt.Sprint(round, ":", i), 0)
		}
		for range 50 {
			n, endMS := g.IntN(1000), (nowMS+1+g.Int64N(2000))*min(1, g.Int64N(8))
			db, name := uint16(n%2), fmt.Sprint("timer", n)
			if _, exists := ends[name]; exists && n%3 > 0 {
				k := r.h.Key(db, []byte(name))
				l := r.h.Lock(&k)
				it, _ := l.Find(sparseNowMS)
				l.Touch(it, endMS)
				l.Unlock()
			} else {
				r.put(db, name, endMS)
			}
			ends[name] = endMS
		}
		isPrompt := round%40 >= 10
		r.s.ExpirePromptly(isPrompt)
		nowMS += 100
		if r.h.Tick(nowMS); round%10 == 0 { // the first pass may need a second tick
			r.h.Tick(nowMS)
		}
		for name, endMS := range ends {
			if isPrompt && endMS != 0 && endMS <= nowMS {
				t.Fatalf("round %d: %s expired %d ms ago", round, name, nowMS-endMS)
			}
		}
		if hasMap := r.s.shards[0].deadlines != nil; hasMap != isPrompt {
			t.Fatalf("round %d: has a map: %v", round, hasMap)
		}
	}
}

func TestMassExpiryIsSpreadOverTicks(t *testing.T) {
	const keys = 3 * deadlineWork
	r := newSparseRig(t, 0)
	r.s.ExpirePromptly(true)
	r.h.Tick(sparseNowMS)
	for i := range keys {
		r.put(0, fmt.Sprint(i), sparseNowMS+1)
	}
	r.s.KeepEnded(true)
	if r.h.Tick(sparseNowMS + 1); r.s.Stats().Items != keys {
		t.Fatal("a replica has removed keys")
	}
	r.s.KeepEnded(false)
	if r.h.Tick(sparseNowMS + 1); r.s.Stats().Items < keys/2 {
		t.Errorf("one tick has left only %d keys", r.s.Stats().Items)
	}
	for range 3 {
		r.h.Tick(sparseNowMS + 1)
	}
	if n := r.s.Stats().Items; n != 0 {
		t.Errorf("%d keys are left", n)
	}
}

func TestPromptExpiryDoesNotAllocate(t *testing.T) {
	r, nowMS := newSparseRig(t, 0), int64(sparseNowMS)
	r.s.ExpirePromptly(true)
	k := r.h.Key(0, []byte("k"))
	if n := testing.AllocsPerRun(100, func() {
		nowMS++
		it, _ := r.h.Reserve(&k, Spec{ExpiresAtMS: nowMS})
		l := r.h.Lock(&k)
		l.Put(it, sparseNowMS)
		l.Unlock()
		r.h.removeDue(nowMS)
	}); n != 0 || r.h.Count(0) != 0 {
		t.Errorf("%v allocations, %d keys", n, r.h.Count(0))
	}
}
