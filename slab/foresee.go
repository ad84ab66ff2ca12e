package slab

import (
	"math/bits"
	"unsafe"

	"github.com/pandabeardb/panda/slab/pages"
)

// Foresee prefetches the buckets and then the items of keys that will be looked up soon, so that their cache misses
// overlap. Prefetching a key that is never looked up is harmless. The caller must hold no shard.
//
// The bucket and the item's first cache line are the two cache misses of a request. On 2 cores, prefetching them
// reduces the cost of a pipelined request by a third to a half.
func (h *Handle) Foresee(keys []Key) {
	for ; len(keys) > foreseeMax; keys = keys[foreseeMax:] {
		h.Foresee(keys[:foreseeMax])
	}
	s := h.s
	var buckets, items [foreseeMax]unsafe.Pointer
	for i := range keys {
		k := &keys[i]
		buckets[i] = s.shards[k.Slot&s.shardMask].index.foresee(k.Hash)
	}
	pages.PrefetchEach(buckets[:len(keys)])
	n := 0
	for i := range keys {
		if s.lockFree {
			items[n] = s.guessItem(buckets[i], keys[i].Hash)
		} else {
			items[n] = h.foreseeItem(&keys[i])
		}
		if items[n] != nil {
			n++
		}
	}
	pages.PrefetchEach(items[:n])
}

// foreseeMax is how many keys are prefetched together.
const foreseeMax = 16

// guessItem looks up a hash without the shard's lock. It searches from the home bucket to the end of that bucket's
// segment. The result may be any address, so it must only be prefetched.
func (s *Store) guessItem(b bucket, hash uint64) unsafe.Pointer {
	for tag := tagOf(hash); ; {
		word := *meta(b)
		for m := matchTag(word, tag); m != 0; m &= m - 1 {
			if v := *slot(b, bits.TrailingZeros64(m)>>3); v>>homeShift == hash>>homeShift {
				return s.at(ref(min(v&refMask, uint64(len(s.memory.Bytes)>>refShift-1))))
			}
		}
		if word < overOne || (uintptr(b)+1<<bucketShift)%segSize == 0 {
			return nil
		}
		b = unsafe.Add(b, 1<<bucketShift)
	}
}

// ForeseeBytes prefetches the first cache lines of p.
func ForeseeBytes(p []byte) {
	const line, most = 64, 192
	p = p[:min(len(p), most)]
	for len(p) > 0 {
		pages.Prefetch(unsafe.Pointer(unsafe.SliceData(p)))
		p = p[min(len(p), line):]
	}
}

// foreseeBucket prefetches a bucket and the next one. Most probes that leave the first bucket end in the second.
func foreseeBucket(b bucket) {
	pages.Prefetch(b)
	pages.Prefetch(unsafe.Add(b, 1<<bucketShift))
}

// foresee returns the likely bucket of a hash, without the shard lock. In a growing index the item may still be in the
// old table.
func (x *index) foresee(hash uint64) bucket {
	t := x.hint.Load()
	return x.store.bucketAt(t, home(hash, t.n))
}

// foreseeItem returns the likely address of k's item, or nil.
func (h *Handle) foreseeItem(k *Key) unsafe.Pointer {
	sh := &h.s.shards[k.Slot&h.s.shardMask]
	if !sh.mu.TryLock() {
		return nil
	}
	p := sh.index.foreseeItem(k.Hash)
	sh.mu.Unlock()
	return p
}

// foreseeItem returns the address of the item with this hash or a similar one, or nil. In a full index a fifth of the
// items are outside their home bucket, and nearly all of those are in the next two buckets.
func (x *index) foreseeItem(hash uint64) unsafe.Pointer {
	t, at := x.tableOf(hash)
	for range 3 {
		b := x.bucket(t, at)
		word := *meta(b)
		for m := matchTag(word, tagOf(hash)); m != 0; m &= m - 1 {
			v := *slot(b, bits.TrailingZeros64(m)>>3)
			if v != 0 && v>>homeShift == hash>>homeShift {
				return x.store.at(ref(v & refMask))
			}
		}
		if word < overOne {
			break
		}
		at = t.next(at)
	}
	return nil
}
