package slab

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

const (
	// stressReaders exceeds the cores of a small machine, so that the kernel also suspends readers in the middle of Peek.
	stressReaders = 4
	// Of the watched keys, the even ones always exist. The odd ones are deleted and evicted.
	watchedCount    = 64
	watchedBytesMax = 8 * (1 + 4*12)
)

// A peekStress is one writer and several readers of the watched keys.
type peekStress struct {
	t       *testing.T
	s       *Store
	names   [watchedCount][]byte
	written [watchedCount]atomic.Uint32 // the latest version whose write has returned
	hits    atomic.Int64
}

// watchedValue appends a value that names its key and version in every word. Four versions in a row have one length.
func watchedValue(dst []byte, key int, version uint32) []byte {
	for range 1 + version/4%5*12 {
		dst = binary.LittleEndian.AppendUint64(dst, uint64(key)<<32|uint64(version))
	}
	return dst
}

// TestPeekUnderStress checks that a validated Peek returns a whole, current value of its key, and misses no key that
// exists. The writer overwrites, replaces, deletes and evicts items, grows the index, and moves memory between classes.
func TestPeekUnderStress(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(stressReaders + 1))
	random := rand.New(rand.NewPCG(testenv.Seed(t), 0))
	for round := 0; round < testenv.Scale(1, 40) && !t.Failed(); round++ { // only a new index grows
		t.Run(fmt.Sprint(round), func(t *testing.T) {
			x := &peekStress{t: t, s: newLockFreeStore(t, Config{LimitBytes: 4 << 20, Loops: stressReaders + 1, Shards: 2, Evict: true, Seed: random.Uint64()})}
			for key := range x.names {
				x.names[key] = fmt.Append(nil, "watched", key)
				x.rewrite(key)
			}
			var done atomic.Bool
			var readers sync.WaitGroup
			defer readers.Wait()
			defer done.Store(true)
			for i := range stressReaders {
				readers.Go(func() { x.read(x.s.Handle(1+i), &done) })
			}
			x.write(random)
			testenv.Await(t, "a hit without the lock", func() bool { return x.hits.Load() > 0 || t.Failed() })
		})
	}
}

func (x *peekStress) read(h *Handle, done *atomic.Bool) {
	var keys [watchedCount]Key
	for i, name := range x.names {
		keys[i] = h.Key(0, name)
	}
	var p Peeked
	var got, want []byte
	for step := 0; !done.Load(); step++ {
		key := step % watchedCount
		oldest := x.written[key].Load()
		found, ok := h.Peek(&keys[key], testStartMS+int64(step>>10&1)*1000, &p) // a new second makes Peek record the access
		if ok && found == Miss && key%2 == 0 {
			x.t.Errorf("key %d is missing", key)
			return
		}
		if !ok || found == Miss {
			continue
		}
		if len(p.Value) > watchedBytesMax {
			x.t.Errorf("key %d: Peek has used the length %d", key, len(p.Value))
			return
		}
		if got = append(got[:0], p.Value...); !p.IsValid() {
			continue
		}
		var version uint32
		if len(got) >= 8 {
			version = binary.LittleEndian.Uint32(got)
		}
		if want = watchedValue(want[:0], key, version); !bytes.Equal(got, want) || version < oldest || p.Flags != version/4 {
			x.t.Errorf("key %d, after version %d: flags %d and %d bytes: %x", key, oldest, p.Flags, len(got), got)
			return
		}
		if x.hits.Load() == 0 {
			x.hits.Add(1)
		}
	}
}

// write fills the store several times, each time with items of another class.
func (x *peekStress) write(random *rand.Rand) {
	h, before := x.s.Handle(0), x.s.Stats()
	filler := bytes.Repeat([]byte{0xff}, 2000) // a reader that takes these bytes for a header finds the largest lengths
	for phase, size := range []int{50, 2000, 200} {
		for i := range 5 << 20 / (size + 50) {
			set(x.t, h, fmt.Sprint(phase, "-", i), filler[:size], Spec{Evictable: true})
			if key := random.IntN(watchedCount); key%2 == 1 && i%4 == 0 {
				x.remove(key)
			} else {
				x.rewrite(key)
				x.scribble(key)
			}
		}
	}
	if after := x.s.Stats(); after.Evictions == 0 || after.IndexBytes <= before.IndexBytes {
		x.t.Errorf("the store did not evict, or its index did not grow: %+v", after)
	}
}

// rewrite stores a key's next version, in place if it has the same length.
func (x *peekStress) rewrite(key int) {
	h, version := x.s.Handle(0), x.written[key].Load()+1
	k, value := h.Key(0, x.names[key]), watchedValue(nil, key, version)
	l := h.Lock(&k)
	it, found := l.Find(testStartMS)
	done := found == Hit && version%4 != 0 && l.Overwrite(it, 0, value, nil)
	if l.Unlock(); !done {
		set(x.t, h, string(x.names[key]), value, Spec{Flags: version / 4, Evictable: key%2 == 1})
	}
	x.written[key].Store(version)
}

// scribble briefly gives a key's index entry and header the worst contents that reused memory can have. It holds the
// lock meanwhile, so a reader must not use them.
func (x *peekStress) scribble(key int) {
	h := x.s.Handle(0)
	k := h.Key(0, x.names[key])
	l := h.Lock(&k)
	defer l.Unlock()
	if it, found := l.Find(testStartMS); found == Hit {
		entry, lengths := *l.slot, it.lengths()
		for range 8 {
			atomic.StoreUint64(l.slot, entry|refMask)
			atomic.StoreUint32(it.u32(8), lengths|valueMask)
		}
		atomic.StoreUint64(l.slot, entry)
		atomic.StoreUint32(it.u32(8), lengths)
	}
}

func (x *peekStress) remove(key int) {
	h := x.s.Handle(0)
	k := h.Key(0, x.names[key])
	l := h.Lock(&k)
	if it, found := l.Find(testStartMS); found == Hit {
		l.Remove(it)
	}
	l.Unlock()
	x.written[key].Add(1) // the removed version is now outdated
}

// TestPeekStepsRefuseAChangedShard covers the checks whose absence the caller's IsValid would hide.
func TestPeekStepsRefuseAChangedShard(t *testing.T) {
	s := newLockFreeStore(t, Config{LimitBytes: 4 << 20, Loops: 1})
	h := s.Handle(0)
	set(t, h, "k", []byte("v"), Spec{})
	k, p := h.Key(0, []byte("k")), Peeked{}
	if found, ok := h.Peek(&k, testStartMS, &p); found != Hit || !ok {
		t.Fatal(found, ok)
	}
	l := h.Lock(&k)
	it, _ := l.Find(testStartMS)
	sh, entry, before := l.sh, l.slot, *l.slot
	l.Unlock()
	if p.Value = nil; sh.peekItem(h, &k, entry, before, testStartMS, &p) || p.Value != nil {
		t.Error("peekItem uses the header")
	}
	if !sh.mayBeFlushed(CacheDB, it.stamp(), it.bits(), &p) {
		t.Error("mayBeFlushed uses the marks")
	}
	if sh.markPeeked(h, it, entry, testStartMS+5000, &p) || *entry != before {
		t.Error("markPeeked writes to the item")
	}
}
