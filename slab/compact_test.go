package slab

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// TestCompactionKeepsValues runs loops that change the size of their values in waves, so that runs are compacted while
// other loops read and write.
func TestCompactionKeepsValues(t *testing.T) {
	for _, evicts := range []bool{true, false} {
		const loops = 3
		s := newStore(t, Config{LimitBytes: 3 << 20, Loops: loops, Evict: evicts})
		var done sync.WaitGroup
		for loop := range loops {
			done.Go(func() { compactInWaves(t, s.Handle(loop), testenv.Scale(6, 60)) })
		}
		done.Wait()
		checkRuns(t, s)
		checkEmpty(t, s)
	}
}

func compactInWaves(t *testing.T, h *Handle, waves int) {
	rng, live := rand.New(rand.NewPCG(1, uint64(h.id))), map[string][]byte{}
	for wave := range waves + 1 {
		size := []int{150, 900, 17_000, 3000, 400, 20_000}[(wave+h.id)%6]
		for i := 0; wave < waves && i*size < 1<<20; i++ {
			key, v := fmt.Sprint(h.id, ":", wave, ":", i), value(uint64(i), size)
			k := h.Key(0, []byte(key))
			it, err := h.Reserve(&k, Spec{ValueLen: size})
			if err != nil {
				continue
			}
			it.WriteAt(v, 0)
			l := h.Lock(&k)
			if l.Put(it, testStartMS) != 0 {
				live[key] = v
			}
			l.Unlock()
		}
		for key, want := range live {
			if got := get(h, key, testStartMS); !bytes.Equal(got, want) {
				t.Errorf("%s has changed", key)
				return
			}
			if wave == waves || rng.IntN(5) > 0 {
				k := h.Key(0, []byte(key))
				l := h.Lock(&k)
				it, _ := l.Find(testStartMS)
				l.Remove(it)
				l.Unlock()
				delete(live, key)
			}
		}
	}
}

func TestAdoptionPrefersTheNewerItem(t *testing.T) {
	s := newStore(t, Config{LimitBytes: 4 << 20, Loops: 1, Evict: true})
	h := s.Handle(0)
	k := h.Key(CacheDB, []byte("k"))
	for _, want := range []string{"older", "newer"} {
		set(t, h, "k", []byte(want), Spec{Evictable: true})
		h.AdoptItem(&k, testStartMS)
		got := ""
		h.Look(&k, testStartMS, func(it Item) { got = string(it.Value()) })
		if got != want || get(h, "k", testStartMS) != nil {
			t.Errorf("the item is %q, want %q and none in database 0", got, want)
		}
	}
}
