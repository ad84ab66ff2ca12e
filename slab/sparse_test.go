package slab

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
)

// sparseRig is a store with many plain keys in database 0.
type sparseRig struct {
	t *testing.T
	s *Store
	h *Handle
}

const sparseNowMS = 1_000_000

func newSparseRig(t *testing.T, plainKeys int) sparseRig {
	s, err := New(Config{LimitBytes: 32 << 20, Shards: 4, Evict: true, NoCache: true, Seed: 1, StartMS: sparseNowMS})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	r := sparseRig{t, s, s.Handle(0)}
	for i := range plainKeys {
		r.put(0, fmt.Sprint("plain", i), 0)
	}
	return r
}

func (r sparseRig) put(db uint16, name string, endMS int64) {
	k := r.h.Key(db, []byte(name))
	it, err := r.h.Reserve(&k, Spec{ExpiresAtMS: endMS})
	if err != nil {
		r.t.Fatal(err)
	}
	l := r.h.Lock(&k)
	l.Put(it, sparseNowMS)
	l.Unlock()
}

func (r sparseRig) remove(db uint16, name string) {
	k := r.h.Key(db, []byte(name))
	l := r.h.Lock(&k)
	if it, found := l.Find(sparseNowMS); found == Hit {
		l.Remove(it)
	}
	l.Unlock()
}

// scan returns a database's keys, and the number of one-bucket Scan calls that it took to find them.
func (r sparseRig) scan(db uint16) (names map[string]bool, calls int) {
	names = map[string]bool{}
	for cursor := uint64(0); calls == 0 || cursor != 0; calls++ {
		cursor = r.h.Scan(db, cursor, sparseNowMS, 1, false, func(it Item) {
			if names[string(it.Key())] {
				r.t.Fatalf("%s was visited twice", it.Key())
			}
			names[string(it.Key())] = true
		})
	}
	return names, calls
}

// The small database changes between scans while the index grows, and for some rounds it is too large for a map.
func TestScanOfSmallDatabase(t *testing.T) {
	r, g, want := newSparseRig(t, 3000), rand.New(rand.NewPCG(1, 1)), map[string]bool{}
	for round := range 60 {
		for i := range 1000 {
			r.put(0, fmt.Sprint(round, ":", i), 0)
		}
		names := 300
		if round/10 == 1 {
			names = 20_000
		}
		for range names / 4 {
			name := fmt.Sprint("small", g.IntN(names))
			r.put(1, name, 0)
			want[name] = true
		}
		for name := range want {
			if round == 20 || len(name)%2 == round%2 {
				r.remove(1, name)
				delete(want, name)
			}
		}
		if round%7 == 0 {
			r.s.shards[round%4].forgetCounts()
			r.put(1, fmt.Sprint("uncounted", round), 0)
			want[fmt.Sprint("uncounted", round)] = true
			r.h.Count(1)
		}
		if have, _ := r.scan(1); !maps.Equal(have, want) {
			t.Fatalf("round %d: %d keys instead of %d", round, len(have), len(want))
		}
	}
	if _, calls := r.scan(1); calls > len(want)+len(r.s.shards) {
		t.Errorf("%d calls for %d keys", calls, len(want))
	}
}

func TestFewExpiringKeysAreFoundDirectly(t *testing.T) {
	const expiring = 40
	r := newSparseRig(t, 60_000)
	r.s.SetPolicy(OtherExpiring, EndingFirst)
	ends, v := map[int64]bool{}, &victim{nowMS: sparseNowMS}
	for i := range int64(expiring) {
		r.put(0, fmt.Sprint("expiring", i), 2*sparseNowMS+i)
		for range 200 {
			c, ok := r.s.pickCandidate(v)
			c.rank += idleWeights[0] * ttlIdleMS // the rank penalty of an unread new key
			if ends[c.rank] = true; !ok || c.rank < 2*sparseNowMS || c.rank > 2*sparseNowMS+i {
				t.Fatalf("with %d keys: %+v, %v", i+1, c, ok)
			}
		}
	}
	set := 0
	for i := range r.s.shards {
		m := r.s.shards[i].sparseMapOf(expiringKeys)
		for cell := m.next(0); cell < uint64(len(m.cells))*64; cell = m.next(cell + 1) {
			set++
		}
	}
	if len(ends) < expiring*3/4 || set > 10*expiring {
		t.Errorf("%d of %d keys were picked, and searches still read %d cells", len(ends), expiring, set)
	}
}
