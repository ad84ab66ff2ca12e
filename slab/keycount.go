package slab

import (
	"math"
	"math/bits"
	"slices"
)

// Each shard counts its keys by database, under its lock. The census (census.go) sums these counts.

// KeyCount counts the keys of a database.
type KeyCount struct {
	Keys, Expiring int64
	Timed          int64 // hashes with fields that expire

	// The sum of the expiry times, in two parts so that it cannot overflow.
	endsHigh, endsLow int64
}

// endLowBits is half the width of an expiry time.
const endLowBits = expirySize * 8 / 2

// MeanTTLMS returns the mean time to live of the keys that expire.
func (c KeyCount) MeanTTLMS(nowMS int64) int64 {
	if c.Expiring <= 0 {
		return 0
	}
	mean := c.endsHigh/c.Expiring<<endLowBits + (c.endsHigh%c.Expiring<<endLowBits+c.endsLow)/c.Expiring
	return max(0, mean-nowMS)
}

// addKey adds a key to the count or subtracts it, depending on whether `by` is 1 or -1. endMS is the key's expiry time,
// or 0 if it has none.
func (c *KeyCount) addKey(endMS, by int64) {
	if c.Keys += by; endMS != 0 {
		c.Expiring += by
		c.endsHigh += by * (endMS >> endLowBits)
		c.endsLow += by * (endMS & (1<<endLowBits - 1))
	}
}

func (c *KeyCount) addItem(it Item, endMS, by int64) {
	if c.addKey(endMS, by); it.IsObject() && it.isTimed() {
		c.Timed += by
	}
}

func (c *KeyCount) addAll(other KeyCount, by int64) {
	c.Keys += by * other.Keys
	c.Expiring += by * other.Expiring
	c.Timed += by * other.Timed
	c.endsHigh += by * other.endsHigh
	c.endsLow += by * other.endsLow
}

// dbCount is the KeyCount of one internal database.
type dbCount struct {
	db uint16
	KeyCount
}

// keyCounts has a KeyCount for each database. The count of database 0 excludes flushed items. The other counts include
// them, so that a dropped database's number is not reused while it has items.
type keyCounts struct {
	first  KeyCount
	others []dbCount // contains no empty counts
}

func (k *keyCounts) of(db uint16) KeyCount {
	if db == 0 {
		return k.first
	}
	for i := range k.others {
		if k.others[i].db == db {
			return k.others[i].KeyCount
		}
	}
	return KeyCount{}
}

func (k *keyCounts) addItem(it Item, endMS, by int64) {
	db := it.DB()
	if db == 0 {
		k.first.addItem(it, endMS, by)
		return
	}
	i := slices.IndexFunc(k.others, func(c dbCount) bool { return c.db == db })
	if i < 0 {
		i, k.others = len(k.others), append(k.others, dbCount{db: db})
	}
	if k.others[i].addItem(it, endMS, by); k.others[i].Keys == 0 {
		last := len(k.others) - 1
		k.others[i], k.others = k.others[last], k.others[:last]
	}
}

// expiring counts the keys with an expiry in all databases.
func (k *keyCounts) expiring() int64 {
	n := k.first.Expiring
	for i := range k.others {
		n += k.others[i].Expiring
	}
	return n
}

func (k *keyCounts) reset() { k.first, k.others = KeyCount{}, k.others[:0] }

// isCounted reports whether an item in the index belongs in keyCounts.
func (sh *shard) isCounted(it Item) bool { return !sh.flushed || it.has(bitDB) || !sh.isFlushed(it) }

// countKey adjusts the counts by 1 for an item that has entered the index, or by -1 for one that is about to leave it.
// The item's stamp must be set.
func (sh *shard) countKey(it Item, by int64) {
	if sh.uncounted || !sh.isCounted(it) {
		return
	}
	endMS := it.ExpiresAtMS()
	sh.keys.addItem(it, endMS, by)
	if by > 0 && endMS != 0 {
		if sh.firstEndMS = min(sh.firstEndMS, endMS); sh.deadlines != nil {
			sh.noteDeadline(it, endMS)
		}
	}
	if len(sh.sparse) > 0 && by > 0 {
		sh.markSparse(it)
	}
	sh.noteCountChange()
}

// forgetCounts makes the shard recount its keys when the counts are next needed. Only partial flushes require that.
func (sh *shard) forgetCounts() {
	sh.uncounted = true
	sh.noteCountChange()
}

// restamp sets the stamp of a restored item. The new stamp may revive an item that was flushed.
func (sh *shard) restamp(it Item, stamp uint64) {
	if !sh.isCounted(it) {
		sh.forgetCounts()
	}
	it.setStamp(stamp)
}

// recount reads all items, and sets the shard's counts. If the parameter `live` is not nil, it receives the counts
// without the keys that have expired by nowMS, and nextEndMS is the earliest expiry among the remaining keys.
func (sh *shard) recount(live *keyCounts, nowMS int64) (nextEndMS int64) {
	sh.keys.reset()
	sh.uncounted, sh.firstEndMS, nextEndMS = false, math.MaxInt64, math.MaxInt64
	x := &sh.index
	for _, t := range [...]*table{&x.cur, &x.old} {
		for at := range t.n {
			b := x.bucket(t, at)
			for m := *meta(b) & tagHighs; m != 0; m &= m - 1 {
				it := sh.store.item(refOf(slot(b, bits.TrailingZeros64(m)>>3)))
				sh.countKey(it, 1)
				if endMS := it.ExpiresAtMS(); live != nil && sh.isCounted(it) && (endMS == 0 || endMS > nowMS) {
					if live.addItem(it, endMS, 1); endMS != 0 {
						nextEndMS = min(nextEndMS, endMS)
					}
				}
			}
		}
	}
	return nextEndMS
}

// Count returns how many keys a client's database has, including expired ones that have not been removed. It locks
// each shard in turn; Store.CountKeys is faster.
func (h *Handle) Count(db uint16) int { return h.count(h.s.stored(db)) }

func (h *Handle) count(db uint16) (n int) {
	for i := range h.s.shards {
		sh := &h.s.shards[i]
		if !h.every {
			sh.lock()
		}
		if sh.uncounted {
			sh.recount(nil, 0)
		}
		n += int(sh.keys.of(db).Keys)
		if !h.every {
			sh.mu.Unlock()
		}
	}
	return n
}
