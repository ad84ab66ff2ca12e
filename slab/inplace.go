package slab

// InPlace is a small string whose shard is locked, so that its value can be changed without changing its length.
// InPlace is a faster alternative to calling Lock, Find, Accessed and Overwrite.
type InPlace struct {
	Value []byte
	Bare  bool // same as Item.Bare

	sh    *shard
	entry *uint64
	it    Item
}

// TryInPlace locks a key's shard until Commit or Cancel. It returns false, with nothing locked, if the shard is busy, a
// Snapshot has yet to scan the shard, the key is long, or the value is not a live, small, plain string.
func (h *Handle) TryInPlace(k *Key, nowMS int64, e *InPlace) bool {
	sh := &h.s.shards[k.Slot&h.s.shardMask]
	if !sh.mu.TryLock() {
		return false
	}
	sh.begin()
	if entry := sh.index.find(k); entry != nil && sh.snapshots == nil && len(k.Bytes) < longKey {
		it := h.s.item(ref(*entry & refMask))
		flags, endMS := it.bits(), int64(0)
		if flags&(bitLarge|bitCAS|bitExpiry) == bitExpiry {
			endMS = expiryOf(it.bytes(headerSize, expirySize))
		}
		if flags&(bitLarge|bitObject|bitTier|bitPadded|bitCAS) == 0 && (endMS == 0 || endMS > nowMS) && !(sh.flushed && sh.isFlushed(it)) {
			e.Value = it.bytes(int(keyOffsets[flags&presence])+len(k.Bytes), int(it.lengths()&valueMask))
			e.Bare = endMS == 0 && flags&marked == 0
			e.sh, e.entry, e.it = sh, entry, it
			return true
		}
	}
	sh.mu.Unlock()
	return false
}

// Cancel unlocks the shard. The value is unchanged.
func (e *InPlace) Cancel() { e.sh.mu.Unlock() }

// Commit records the changed value as one effect, and unlocks the shard. The parameter `fetched` says whether the old
// value was read.
func (h *Handle) Commit(e *InPlace, nowMS int64, fetched bool) {
	sh, it, accessed := e.sh, e.it, h.s.seconds(nowMS)
	if h.s.countsUses() {
		accessed = h.creditedAccess(it, *e.entry, accessed)
	}
	*it.u32(12) = it.bits()&(1<<accessShift-1)&^(bitFetched|bitEdited) | bitIf(bitFetched, fetched) | accessed<<accessShift
	sh.warm(e.entry)
	sh.commit(&h.tally, KindSet, uint16(it.stamp()&(Slots-1)), it)
	sh.mu.Unlock()
}
