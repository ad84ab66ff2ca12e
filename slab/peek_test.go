package slab

import (
	"bytes"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
)

func newLockFreeStore(t *testing.T, c Config) *Store {
	s := newStore(t, c)
	if !s.lockFree {
		t.Skip("this build has no lock-free reads")
	}
	return s
}

// peek returns a copy of a key's value, or nil. ok is false if the key must be locked.
func peek(h *Handle, db uint16, key string, nowMS int64) (value []byte, ok bool) {
	k := h.Key(db, []byte(key))
	var p Peeked
	if found, ok := h.Peek(&k, nowMS, &p); !ok || found != Hit {
		return nil, ok
	}
	value = append([]byte{}, p.Value...)
	return value, p.IsValid()
}

func TestPeekLeavesUnusualItemsToTheLock(t *testing.T) {
	s := newLockFreeStore(t, Config{LimitBytes: 16 << 20, Loops: 1})
	h := s.Handle(0)
	check := func(db uint16, key string, nowMS int64, want string, wantOK bool) {
		t.Helper()
		if got, ok := peek(h, db, key, nowMS); string(got) != want || ok != wantOK {
			t.Errorf("%s: %q, %v; want %q, %v", key, got, ok, want, wantOK)
		}
	}
	set(t, h, "fields", []byte("v"), Spec{Flags: 7, CAS: 9, ExpiresAtMS: testStartMS + 10, Evictable: true})
	set(t, h, "large", make([]byte, largeMin), Spec{})
	set(t, h, "object", []byte{1, 0}, Spec{Object: true})
	set(t, h, "plain", []byte("p"), Spec{})
	k, p := h.Key(0, []byte("fields")), Peeked{}
	if found, ok := h.Peek(&k, testStartMS, &p); found != Hit || !ok || p.Flags != 7 || p.CAS != 9 {
		t.Errorf("%v, %v: flags %d, token %d", found, ok, p.Flags, p.CAS)
	}
	check(0, "fields", testStartMS+9, "v", true)
	check(0, "fields", testStartMS+10, "", false)
	check(1, "fields", testStartMS, "", true)
	check(0, "large", testStartMS, "", false)
	check(0, "object", testStartMS, "", false)
	s.FlushCache()
	check(0, "fields", testStartMS, "", false)
	check(0, "plain", testStartMS, "p", true)
	s.FlushAll()
	check(0, "plain", testStartMS, "", false)
	s.Stats() // locks every shard, which applies the flush
	check(0, "plain", testStartMS, "", false)
	set(t, h, "plain", []byte("q"), Spec{})
	check(0, "plain", testStartMS, "q", true)
}

func TestPeekOfAHotKeyLocksOnceASecond(t *testing.T) {
	s := newLockFreeStore(t, Config{LimitBytes: 16 << 20, Loops: 1})
	h := s.Handle(0)
	set(t, h, "hot", []byte("v"), Spec{})
	lock := &s.shards[h.Key(0, []byte("hot")).Slot&s.shardMask].mu
	for second, want := range []uint64{3, 1, 1} { // the first three reads raise the frequency
		before := lock.version
		for ms := range 1000 {
			peek(h, 0, "hot", testStartMS+int64(1000*second+ms))
		}
		if got := (lock.version - before) / 2; got != want {
			t.Errorf("second %d: locked %d times, want %d", second, got, want)
		}
	}
}

// A writer rewrites, resizes and evicts keys, and grows the index. Each value repeats one byte, which determines its
// length.
func TestPeekNeverReturnsATornValue(t *testing.T) {
	s := newLockFreeStore(t, Config{LimitBytes: 16 << 20, Loops: 2, Shards: 4, Evict: true})
	valueOf := func(b byte) []byte { return bytes.Repeat([]byte{b}, 1+int(b%4)*500) }
	set(t, s.Handle(0), "stays", valueOf(0), Spec{})
	var done atomic.Bool
	var reader sync.WaitGroup
	reader.Go(func() {
		for !done.Load() {
			if v, ok := peek(s.Handle(1), 0, "stays", testStartMS); ok && (v == nil || !bytes.Equal(v, valueOf(v[0]))) {
				t.Errorf("read %d bytes: %.40x", len(v), v)
				return
			}
		}
	})
	h := s.Handle(0)
	k := h.Key(0, []byte("stays"))
	for i := range 30_000 {
		set(t, h, "stays", valueOf(byte(i)), Spec{})
		l := h.Lock(&k)
		it, _ := l.Find(testStartMS)
		l.Overwrite(it, 0, valueOf(byte(i+4)), nil)
		l.Unlock()
		set(t, h, strconv.Itoa(i), valueOf(byte(i+1)), Spec{Evictable: true})
	}
	done.Store(true)
	reader.Wait()
}

func TestScanShowsEachItemOnceWhileTheIndexGrows(t *testing.T) {
	for _, buckets := range []int{1, 5, 100} {
		h := newStore(t, Config{LimitBytes: 16 << 20, Loops: 1, Shards: 4}).Handle(0)
		const stays = 3000
		for i := range stays {
			set(t, h, fmt.Sprint("stays", i), nil, Spec{})
		}
		seen, added := map[string]int{}, 0
		for cursor, first := uint64(0), true; cursor != 0 || first; first = false {
			cursor = h.Scan(0, cursor, testStartMS, buckets, false, func(it Item) { seen[string(it.Key())]++ })
			for range 3 * buckets {
				set(t, h, fmt.Sprint("new", added), nil, Spec{})
				added++
			}
		}
		for i := range stays {
			if n := seen[fmt.Sprint("stays", i)]; n != 1 {
				t.Fatalf("%d buckets at a time: item %d was visited %d times", buckets, i, n)
			}
		}
	}
}

func TestReadItemWithRoomForAnExpiryIsBare(t *testing.T) {
	h := newStore(t, Config{LimitBytes: 16 << 20, Loops: 1, Evict: true}).Handle(0)
	set(t, h, "k", []byte("v"), Spec{})
	get(h, "k", testStartMS)
	k, e := h.Key(0, []byte("k")), InPlace{}
	if !h.TryInPlace(&k, testStartMS, &e) || !e.Bare {
		t.Fatal("a SET of the same length would allocate")
	}
	e.Cancel()
}
