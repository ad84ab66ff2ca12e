package slab

import (
	"encoding/binary"
	"math/bits"
	"sync/atomic"
	"unsafe"
)

// Peek reads a small string without its shard's lock, so that the readers of a hot key write no shared cache line.
// Another loop may change or free the memory meanwhile. The arena stays mapped, so at worst Peek reads wrong bytes. It
// checks the shard's version before it uses any bytes as an address or a length.

// Peeked is a string that Peek has found. The caller copies what it needs and then calls IsValid.
type Peeked struct {
	Value []byte
	Flags uint32
	CAS   uint64
	Group int // same as Item.Group
	Heat  Heat

	lock    *seqLock
	version uint64
}

// IsValid reports whether the item is unchanged since Peek. If not, the copy must be discarded.
func (p *Peeked) IsValid() bool { return p.lock.isUnchanged(p.version) }

// Peek does the work of Find and Accessed without a lock. If ok is true, `found` is Hit or Miss. Otherwise the caller
// must lock the key, because its shard is busy, or the item is dead or not a small, plain string.
func (h *Handle) Peek(k *Key, nowMS int64, p *Peeked) (found Lookup, ok bool) {
	s := h.s
	if !s.lockFree {
		return Miss, false
	}
	sh := &s.shards[k.Slot&s.shardMask]
	p.lock = &sh.mu
	if p.version, ok = sh.mu.beginRead(); !ok || sh.flushes != s.flushes.Load() {
		return Miss, false
	}
	t := sh.index.hint.Load()
	at, tag := home(k.Hash, t.n), tagOf(k.Hash)
	for range t.n {
		b := s.bucketAt(t, at)
		word := *meta(b)
		for m := matchTag(word, tag); m != 0; m &= m - 1 {
			entry := slot(b, bits.TrailingZeros64(m)>>3)
			if v := *entry; v != 0 && v>>homeShift == k.Hash>>homeShift {
				return Hit, p.IsValid() && sh.peekItem(h, k, entry, v, nowMS, p)
			}
		}
		if word < overOne {
			return Miss, sh.index.old.n == 0 && p.IsValid()
		}
		at = t.next(at)
	}
	return Miss, false
}

// bucketAt is like index.bucket, but does not need the shard's lock.
func (s *Store) bucketAt(t *table, i uint32) bucket {
	seg := atomic.LoadUint32(&t.segs[i/segBuckets])
	return unsafe.Add(s.base, uintptr(seg)<<segShift+uintptr(i%segBuckets)<<bucketShift)
}

// peekItem fills p from the item that an index entry refers to. v is the value that was read from the entry. peekItem
// reports whether the item is a live string with key k.
func (sh *shard) peekItem(h *Handle, k *Key, entry *uint64, v uint64, nowMS int64, p *Peeked) bool {
	s := sh.store
	it := s.item(ref(v & refMask))
	stamp, lengths, flags := it.stamp(), it.lengths(), it.bits()
	keyLen := int(lengths >> keyShift)
	if !p.IsValid() || flags&(bitLarge|bitObject|bitTier|bitPadded) != 0 || keyLen == longKey {
		return false
	}
	keyAt := int(keyOffsets[flags&presence])
	if string(it.bytes(keyAt, keyLen)) != string(k.Bytes) {
		return false
	}
	p.Value, p.Flags, p.CAS = it.bytes(keyAt+keyLen, int(lengths&valueMask)), 0, stamp
	p.Group, p.Heat = int(lengths>>groupShift&groupMask)+1, Heat(lengths>>heatShift&heatMask)
	if (flags&presence != 0 || k.DB != 0) && !p.readOptional(it, flags, k.DB, nowMS) {
		return false
	}
	if sh.flushed && sh.mayBeFlushed(k.DB, stamp, flags, p) {
		return false
	}
	if flags&bitFetched != 0 && flags>>accessShift == s.seconds(nowMS) && v&freqMask == freqMask {
		return true
	}
	return sh.markPeeked(h, it, entry, nowMS, p)
}

// readOptional reads the optional fields that the flags select, and reports whether the item is in db and has not
// expired.
func (p *Peeked) readOptional(it Item, flags uint32, db uint16, nowMS int64) bool {
	at, itemDB := headerSize, uint16(0)
	if flags&bitCAS != 0 {
		if cas := *it.u64(at); cas != 0 {
			p.CAS = cas
		}
		at += casSize
	}
	if flags&bitExpiry != 0 {
		if end := expiryOf(it.bytes(at, expirySize)); end != 0 && end <= nowMS {
			return false
		}
		at += expirySize
	}
	if flags&bitFlags != 0 {
		p.Flags = binary.LittleEndian.Uint32(it.bytes(at, flagsSize))
		at += flagsSize
	}
	if flags&bitDB != 0 {
		itemDB = binary.LittleEndian.Uint16(it.bytes(at, dbSize))
	}
	return itemDB == db
}

// mayBeFlushed is like isFlushed, but does not need the lock.
func (sh *shard) mayBeFlushed(db uint16, stamp uint64, flags uint32, p *Peeked) bool {
	if db != 0 && db != CacheDB {
		return sh.store.isDropped(db)
	}
	seq, i, cacheMarks := stamp>>slotBits, stamp&(Slots-1)>>sh.bits, sh.cacheMarks
	if !p.IsValid() || db == 0 && seq <= sh.marks[i] {
		return true
	}
	return cacheMarks != nil && (db == CacheDB || flags&bitEvictable != 0) && seq <= cacheMarks[i]
}

// markPeeked records the access under the lock. For a hot key this is necessary only once a second.
func (sh *shard) markPeeked(h *Handle, it Item, entry *uint64, nowMS int64, p *Peeked) bool {
	accessed := sh.store.seconds(nowMS)
	if sh.store.countsUses() {
		if accessed = h.creditedAccess(it, *entry, accessed); accessed == it.accessed() && it.Fetched() && *entry&freqMask == freqMask {
			return true
		}
	}
	if !sh.mu.TryLock() {
		return false
	}
	unchanged := sh.mu.version == p.version+1
	if unchanged {
		it.markAccessed(accessed)
		sh.warm(entry)
		p.version += 2
	}
	sh.mu.Unlock()
	return unchanged
}
