package persist

import (
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/slab"
)

// Keys that were evicted, or that expired before or after the shutdown, do not return from the log or a snapshot.
func TestRemovedKeysDoNotReturn(t *testing.T) {
	for _, snapshot := range []bool{false, true} {
		disk := diotest.New()
		c := testConfig(disk, ModeLog, FsyncEverySecond)
		nowMS := int64(testNowMS)
		c.NowMS = func() int64 { return nowMS }
		store := func() *slab.Store {
			s, err := slab.New(slab.Config{LimitBytes: 8 << 20, Shards: 16, Loops: 2, Evict: true, Seed: 1, StartMS: nowMS})
			if err != nil {
				t.Fatal(err)
			}
			return s
		}
		r := &rig{t: t, store: store()}
		var err error
		if r.k, err = Open(c, r.store); err != nil {
			t.Fatal(err)
		}
		r.set(0, "mortal", []byte("x"), slab.Spec{ExpiresAtMS: nowMS + 1000})
		r.set(0, "short", []byte("x"), slab.Spec{ExpiresAtMS: nowMS + 10})
		for i := range 3000 { // 15 MB
			r.set(i&1, fmt.Sprintf("key-%d", i), make([]byte, 5000), slab.Spec{Evictable: true})
		}
		if snapshot {
			if err := r.k.Snapshot(); err != nil {
				t.Fatal(err)
			}
		}
		want := r.contents()
		if r.store.Stats().Evictions == 0 || want["mortal"] == "" {
			t.Fatalf("%d evictions, %d keys", r.store.Stats().Evictions, len(want))
		}
		r.close()
		nowMS += 500
		delete(want, "short")
		r = &rig{t: t, store: store()}
		if r.k, err = Open(c, r.store); err != nil {
			t.Fatal(err)
		}
		got := r.contents()
		for key := range want { // replay may temporarily need more memory
			if got[key] == "" && r.k.Recovery().Evicted > 0 {
				delete(want, key)
			}
		}
		sameContents(t, got, want)
		if len(got) < 1000 || got["mortal"] == "" {
			t.Errorf("%d keys came back", len(got))
		}
		r.close()
	}
}

// Recovery may remove a key whose first TTL has ended before the log extends it. That is an eviction: a client that finds
// the key missing must not get it back after the next start.
func TestKeyRemovedBeforeItsTouchDoesNotReturn(t *testing.T) {
	c := testConfig(diotest.New(), ModeLog, FsyncEverySecond)
	nowMS := int64(testNowMS)
	c.NowMS = func() int64 { return nowMS }
	start := func(limit int64) *rig {
		return openWithStore(t, c, slab.Config{LimitBytes: limit, Shards: 16, Loops: 2, Evict: true, Seed: 1, StartMS: nowMS})
	}
	r := start(96 << 20)
	for i := range 10_000 { // 50 MB, twice as much as the next recovery may use
		r.set(0, fmt.Sprint("key-", i), make([]byte, 5000), slab.Spec{Evictable: true, ExpiresAtMS: nowMS + 1000})
	}
	const touched = 40
	for i := range touched {
		r.touch(0, fmt.Sprint("key-", i*100), 0)
	}
	r.close()
	nowMS += 2000
	r = start(8 << 20)
	want := r.contents()
	if evicted := int(r.k.Recovery().Evicted); evicted == 0 || len(want)+evicted != touched {
		t.Errorf("with little memory, %d keys are left and %d count as evicted", len(want), evicted)
	}
	r.close()
	r = start(96 << 20)
	sameContents(t, r.contents(), want)
	r.close()
}
