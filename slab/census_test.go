package slab

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
)

// TestCountKeysEqualsScan changes keys in every way that affects their counts, and compares the census with a scan.
func TestCountKeysEqualsScan(t *testing.T) {
	const databases = 3
	s := newStore(t, Config{LimitBytes: 16 << 20, Shards: 8, Loops: 1, Evict: true})
	h, r, nowMS := s.Handle(0), rand.New(rand.NewPCG(1, 2)), int64(testStartMS)
	c := clients{t, h}
	for step := range 30_000 {
		db := uint16(r.IntN(databases))
		k := h.Key(s.stored(db), fmt.Append(nil, r.IntN(100)))
		spec := Spec{ValueLen: r.IntN(30), Evictable: r.IntN(2) == 0}
		if r.IntN(2) == 0 {
			spec.ExpiresAtMS = nowMS + 1 + r.Int64N(10<<r.IntN(40))
		}
		switch op := r.IntN(1000); {
		case op < 400:
			it, err := h.Reserve(&k, spec)
			if err != nil {
				t.Fatal(err)
			}
			l := h.Lock(&k)
			l.Put(it, nowMS)
			l.Unlock()
		case op < 650:
			l := h.Lock(&k)
			if it, found := l.Find(nowMS); found == Hit && op < 580 {
				l.Touch(it, spec.ExpiresAtMS)
			} else if found == Hit {
				l.Remove(it)
			}
			l.Unlock()
		case op < 850:
			sh := &s.shards[k.Slot&s.shardMask]
			stamp := (sh.seqs[k.Slot>>sh.bits]+1)<<slotBits | uint64(k.Slot)
			kind := []Kind{KindSet, KindSet, KindTouch, KindMark, KindDelete}[r.IntN(5)]
			if err := h.Restore([]Change{{Key: k, Kind: kind, Past: Past{Stamp: stamp, Spec: spec, Value: []byte("v")}}}, nowMS); err != nil {
				t.Fatal(err)
			}
		case op < 980:
			nowMS += r.Int64N(20)
		case op < 990:
			h.Tick(nowMS)
		case op < 992:
			s.FlushAll()
		case op < 994:
			s.FlushCache()
		case op < 997:
			c.change(func(x *Held) error { return x.FlushDatabases(nowMS, db) })
		default:
			c.change(func(x *Held) error { return x.SwapDatabases(0, db, nowMS) })
		}
		if r.IntN(20) != 0 {
			continue
		}
		var have, want [databases]KeyCount
		s.CountKeys(have[:], 0, nowMS, nil)
		for db := range want {
			ttlMS := int64(0)
			h.Scan(s.stored(uint16(db)), 0, nowMS, math.MaxInt, false, func(it Item) {
				if endMS := it.ExpiresAtMS(); it.DB() == s.stored(uint16(db)) {
					want[db].addKey(endMS, 1)
					ttlMS += max(0, endMS-nowMS)
				}
			})
			if have[db] != want[db] || have[db].MeanTTLMS(nowMS) != ttlMS/max(1, want[db].Expiring) {
				t.Fatalf("step %d, database %d: counted %+v, found %+v with %d ms to live", step, db, have[db], want[db], ttlMS)
			}
		}
	}
}

// TestCountKeysSkipsUnchangedShards counts keys while another loop holds all shard locks.
func TestCountKeysSkipsUnchangedShards(t *testing.T) {
	s := newStore(t, Config{LimitBytes: 16 << 20, Shards: 8, Loops: 1})
	c := clients{t, s.Handle(0)}
	var counts [2]KeyCount
	c.set(0, 0, 100)
	c.set(1, 0, 50)
	s.CountKeys(counts[:], 0, testStartMS, nil)
	c.set(0, 0, 100) // replacing a key changes no count
	c.change(func(*Held) error {
		s.CountKeys(counts[:], 0, testStartMS, nil)
		return nil
	})
	if counts[0].Keys != 100 || counts[1].Keys != 50 {
		t.Errorf("counted %+v", counts)
	}
}
