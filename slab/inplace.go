package slab

// InPlace is a small string whose shard is locked, so that its value can be changed without changing its length. It is
// the short way to do Lock, Find, Accessed and Overwrite.
type InPlace struct {
	Value []byte
	Bare  bool // as Item.Bare

	sh    *shard
	entry *uint64
	it    Item
}

// TryInPlace locks a key's shard for Commit or Cancel. It returns false, with nothing locked, if the shard is busy, a
// Snapshot has yet to scan it, or the key has no live, small, plain string.
func (h *Handle) TryInPlace(k *Key, nowMS int64, e *InPlace) bool {
	sh := &h.s.shards[k.Slot&h.s.shardMask]
	if !sh.mu.TryLock() {
		return false
	}
	sh.begin()
	if entry := sh.index.find(k); entry != nil && sh.snapshots == nil {
		it := h.s.item(ref(*entry & refMask))
		endMS := it.ExpiresAtMS()
		if !it.has(bitLarge|bitObject|bitTier|bitPadded|bitCAS) && (endMS == 0 || endMS > nowMS) && !(sh.flushed && sh.isFlushed(it)) {
			e.Value, e.Bare = it.bytes(it.valueOffset(), int(it.lengths()&valueMask)), endMS == 0 && !it.has(marked)
			e.sh, e.entry, e.it = sh, entry, it
			return true
		}
	}
	sh.mu.Unlock()
	return false
}

// Cancel unlocks the shard. The value is unchanged.
func (e *InPlace) Cancel() { e.sh.mu.Unlock() }

// Commit makes the changed value one effect, and unlocks the shard. fetched says whether the old value was read.
func (h *Handle) Commit(e *InPlace, nowMS int64, fetched bool) {
	sh, it := e.sh, e.it
	*it.u32(12) = it.bits()&(1<<accessShift-1)&^(bitFetched|bitEdited) | bitIf(bitFetched, fetched) | h.s.seconds(nowMS)<<accessShift
	sh.warm(e.entry)
	sh.commit(&h.tally, KindSet, uint16(it.stamp()&(Slots-1)), it)
	sh.mu.Unlock()
}
