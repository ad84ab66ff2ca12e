package object

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab"
)

// TestUnderEviction runs two loops that work on strings and containers of all sizes, in a store that can hold only some
// of them. Every surviving key must be intact.
func TestUnderEviction(t *testing.T) {
	store, err := slab.New(slab.Config{LimitBytes: 12 << 20, Loops: 2, Evict: true, Seed: 1, StartMS: 1})
	must(t, err)
	defer store.Close()
	shared := NewShared()
	store.SetPolicy(slab.EveryOther, slab.UnusedFirst)
	operations := 200_000
	if !testenv.Long() || invariant.On {
		operations = 70_000
	}
	var all sync.WaitGroup
	var hits, refused [2]int
	for loop := range 2 {
		all.Go(func() {
			s, r := NewSpace(store, store.Handle(loop), shared), rand.New(rand.NewPCG(3, uint64(loop)))
			for i := range operations {
				if i%2000 == 0 {
					s.h.Tick(int64(now + i/100))
				}
				n := int(3000 * r.Float64() * r.Float64())
				name := fmt.Appendf(nil, "key:%d", n)
				s.Lock(name, int64(now+i/100))
				if s.Exists(name) {
					hits[loop]++
				}
				if err := oneEvictable(t, s, r, name, n); err == ErrMemory {
					refused[loop]++
				} else if err != nil {
					t.Error(err)
				}
				s.Unlock()
			}
		})
	}
	all.Wait()
	st := store.Stats()
	t.Logf("hits %v, refused %v; %d items, %d evictions, %d of %d bytes", hits, refused, st.Items, st.Evictions, st.UsedBytes, st.LimitBytes)
	if refused[0]+refused[1] > operations/100 {
		t.Errorf("%v of %d changes were refused", refused, operations)
	}
	if st.Evictions == 0 {
		t.Error("nothing was evicted")
	}
}

func oneEvictable(t *testing.T, s *Space, r *rand.Rand, name []byte, n int) error {
	value := binary.LittleEndian.AppendUint64(nil, uint64(n))
	check := func(b []byte) {
		if string(b) != string(value) {
			t.Errorf("%s has %x", name, b)
		}
	}
	switch n % 5 {
	case 0:
		h, err := s.EditHash(name)
		if err != nil {
			return err
		}
		for range 1 + n%40 {
			f := fmt.Appendf(nil, "field:%d", r.IntN(1+n%2000))
			if v, ok := h.Get(f); ok {
				check(v)
			}
			if _, err := h.Put(f, value); err != nil {
				return err
			}
		}
		if n%100 == 0 {
			checkContainer(t, (*container)(h))
		}
	case 1:
		l, err := s.EditList(name)
		if err != nil {
			return err
		}
		for range 1 + n%40 {
			if err := l.Push(End(r.IntN(2)), value); err != nil {
				return err
			}
		}
		for l.Len() > 1500 {
			check(l.Pop(End(r.IntN(2))))
		}
	case 2:
		z, err := s.EditSortedSet(name)
		if err != nil {
			return err
		}
		for range 1 + n%20 {
			m := fmt.Appendf(nil, "member:%d", r.IntN(1+n%1000))
			if v, ok := z.Score(m); ok && v != float64(n) {
				t.Errorf("%s has a score of %v", name, v)
			}
			if _, err := z.Put(m, float64(n)); err != nil {
				return err
			}
		}
		if n%100 == 2 {
			checkContainer(t, (*container)(z))
		}
	case 3:
		return s.SetString(name, value, 0)
	case 4:
		if n%50 == 4 {
			return s.SetString(name, make([]byte, 30_000), 0)
		}
		s.Remove(name)
	}
	return nil
}
