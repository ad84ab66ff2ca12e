package worker

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/internal/alloctest"
	"github.com/pandabeardb/panda/slab"
)

const startMS = 1_800_000_000_000

// newShared returns a Shared for two loops on a small store.
func newShared(t testing.TB, change func(*Env)) *Shared {
	t.Helper()
	store, err := slab.New(slab.Config{LimitBytes: 64 << 20, Loops: 2, Evict: true, StartMS: startMS, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { store.Close() })
	env := Env{Store: store, Loops: 2, StartedAtMS: startMS}
	change(&env)
	s, err := New(env)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func sampling(e *Env) { e.SampleKeys = true }

func TestNewRefuses(t *testing.T) {
	if _, err := New(Env{Loops: 1}); err != ErrNoStore {
		t.Error(err)
	}
	if _, err := New(Env{Store: newShared(t, sampling).Store}); err != ErrNoLoops {
		t.Error(err)
	}
}

// zipf draws ranks 0 … n-1 from a Zipf distribution, by inverting its cumulative weights.
func zipf(n int, skew float64, random *rand.Rand) func() int {
	sums := make([]float64, n)
	total := 0.0
	for i := range sums {
		total += math.Pow(float64(i+1), -skew)
		sums[i] = total
	}
	return func() int {
		u := random.Float64() * total
		low, high := 0, n-1
		for low < high {
			if mid := (low + high) / 2; sums[mid] < u {
				low = mid + 1
			} else {
				high = mid
			}
		}
		return low
	}
}

// TestHotKeysZipf checks that after a million pipelined gets on two loops, the top ten reported keys are among the 15
// hottest of 100,000.
func TestHotKeysZipf(t *testing.T) {
	requests := 1_000_000
	if testing.Short() {
		requests = 500_000
	}
	for _, skew := range []float64{0.9, 1.0, 1.2} {
		t.Run(fmt.Sprint(skew), func(t *testing.T) {
			s := newShared(t, sampling)
			draw := zipf(100_000, skew, rand.New(rand.NewPCG(7, 7)))
			seen := map[int]int{}
			loops := []Loop{s.Loop(0), s.Loop(1)}
			for i := range requests {
				rank := draw()
				seen[rank]++
				loops[i/64%2].Key(fmt.Appendf(nil, "key-%d", rank))
			}
			hot, ok := s.HotKeys(20)
			if !ok || len(hot.Keys) != 20 || hot.Samples < uint64(requests/hotEvery*9/10) || hot.Samples > uint64(requests/hotEvery*11/10) {
				t.Fatalf("%v, %d keys, %d samples of %d requests", ok, len(hot.Keys), hot.Samples, requests)
			}
			for i, k := range hot.Keys[:10] {
				var rank int
				fmt.Sscanf(k.Key, "key-%d", &rank)
				if rank >= 15 {
					t.Errorf("entry %d is %s, whose true rank is %d", i, k.Key, rank)
				}
				got, true := float64(k.Samples)/float64(hot.Samples), float64(seen[rank])/float64(requests)
				if i < 3 && math.Abs(got-true) > 0.2*true {
					t.Errorf("%s has %.4f of the samples, and %.4f of the requests", k.Key, got, true)
				}
			}
		})
	}
}

// TestHotKeysRoundRobin checks that all keys are sampled when they cycle with the same period as the sampling.
func TestHotKeysRoundRobin(t *testing.T) {
	s := newShared(t, sampling)
	l := s.Loop(0)
	for i := range 200_000 {
		l.Key(fmt.Appendf(nil, "key-%d", i%hotEvery))
	}
	hot, _ := s.HotKeys(hotEvery)
	if len(hot.Keys) < hotNames {
		t.Fatalf("%d keys", len(hot.Keys))
	}
	if most := hot.Keys[0].Samples; most > hot.Samples/hotEvery*4 {
		t.Errorf("%s has %d of %d samples, but one in %d requests", hot.Keys[0].Key, most, hot.Samples, hotEvery)
	}
}

// TestHotKeysEscaped checks that arbitrary bytes in a key are escaped.
func TestHotKeysEscaped(t *testing.T) {
	s := newShared(t, sampling)
	l := s.Loop(0)
	k := l.Handle.Key(0, []byte("a:b\x1b[2J é\\\n"))
	l.hot.note(k.Hash, k.Bytes)
	if hot, _ := s.HotKeys(1); hot.Keys[0].Key != `a:b\x1b[2J \xc3\xa9\x5c\x0a` {
		t.Errorf("%q", hot.Keys[0].Key)
	}
}

// TestHotKeysForget checks that old counts decay.
func TestHotKeysForget(t *testing.T) {
	h := newSketch(0)
	note := func(n int, key string) {
		for range n {
			h.note(uint64(len(key))*mixForTest, []byte(key))
		}
	}
	note(5000, "old")
	now := int64(startMS)
	for range 4 {
		now += hotHalfMS
		h.tick(now)
		note(1000, "news")
	}
	old, news := h.lowerBound(3*mixForTest), h.lowerBound(4*mixForTest)
	if old > 5000/16+1 || news < 1500 {
		t.Errorf("the old key has %d samples, and the new key %d", old, news)
	}
	samples := h.samples
	h.tick(now)
	if h.samples != samples {
		t.Error("halved twice in ten seconds")
	}
}

// mixForTest is a variable, so that multiplications by it may overflow.
var mixForTest uint64 = 0x9e3779b97f4a7c15

// TestHotKeysOff checks that nothing is sampled unless sampling is enabled.
func TestHotKeysOff(t *testing.T) {
	s := newShared(t, func(*Env) {})
	l := s.Loop(0)
	for range 1000 {
		l.Key([]byte("a"))
	}
	if hot, ok := s.HotKeys(10); ok || len(hot.Keys) > 0 {
		t.Errorf("%v %v", ok, hot)
	}
}

// TestHotKeysNames checks that name entries and counters always point to each other.
func TestHotKeysNames(t *testing.T) {
	h := newSketch(0)
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 200_000 {
		hash := random.Uint64()
		if i%3 == 0 {
			hash = uint64(random.IntN(200)) * mixForTest
		}
		h.note(hash, binary.LittleEndian.AppendUint64(nil, hash))
		if i%50_000 == 0 {
			h.tick(startMS + int64(i)*hotHalfMS)
		}
	}
	kept := 0
	for i := range h.names {
		n := &h.names[i]
		if n.len == 0 {
			continue
		}
		kept++
		set := h.set(n.hash)
		if int(set.named[n.way]) != i+1 || set.tags[n.way] != uint32(n.hash) || binary.LittleEndian.Uint64(n.key[:]) != n.hash {
			t.Fatalf("entry %d: its counter points to %d", i, set.named[n.way])
		}
		if lowerBound := set.lowerBound(int(n.way)); lowerBound < h.floor {
			t.Errorf("entry %d: %d, below the floor of %d", i, lowerBound, h.floor)
		}
	}
	if kept != hotNames {
		t.Errorf("%d entries are in use", kept)
	}
	back := 0
	for i := range h.sets {
		for _, at := range h.sets[i].named {
			if at != 0 {
				back++
			}
		}
	}
	if back != kept {
		t.Errorf("%d counters have an entry, of %d", back, kept)
	}
}

// TestHotKeysRace lets loops sample while other goroutines read the results.
func TestHotKeysRace(t *testing.T) {
	s := newShared(t, sampling)
	var loops sync.WaitGroup
	for loop := range 2 {
		loops.Go(func() {
			l := s.Loop(loop)
			for i := range 20_000 {
				k := l.Handle.Key(0, fmt.Appendf(nil, "key-%d", i%100))
				l.hot.note(k.Hash, k.Bytes)
				if i%1000 == 0 {
					l.hot.tick(int64(i) * 100)
				}
			}
		})
	}
	for range 100 {
		if hot, _ := s.HotKeys(10); len(hot.Keys) > 10 {
			t.Errorf("%d keys", len(hot.Keys))
		}
	}
	loops.Wait()
}

func TestHotKeysAllocateNothing(t *testing.T) {
	l := newShared(t, sampling)
	w := l.Loop(0)
	key := []byte("key:0000000000001234")
	n := uint64(0)
	alloctest.Zero(t, "keys, some of which are sampled", func() {
		for range 1000 {
			n += mixForTest
			binary.LittleEndian.PutUint64(key, n)
			w.Key(key)
		}
	})
	alloctest.Zero(t, "a tick", func() { w.hot.tick(int64(n)) })
}

func BenchmarkSample(b *testing.B) {
	h := newSketch(0)
	key := []byte("key:0000000000001234")
	b.ReportAllocs()
	for i := range b.N {
		h.note(uint64(i%4096)*mixForTest, key)
	}
}
