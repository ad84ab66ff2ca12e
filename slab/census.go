package slab

import (
	"math"
	"math/bits"
	"math/rand/v2"
	"sync"
	"sync/atomic"
)

// The census is the sum of the shards' key counts. CountKeys visits only the shards whose counts have changed since it
// last visited them. A shard flags only its first change after a visit, so loops do not keep writing to shared memory
// between calls of CountKeys.
//
// As in Redis, an expired key is counted until it is removed. If only a few keys have an expiry, Redis removes expired
// keys sooner than panda's sweep does. To report the same count, CountKeys reads the shards that may hold expired keys,
// and excludes those keys from the count.
const (
	fewExpiring = 10_000
	// censusReadsMax limits the number of items that one call of CountKeys reads to find expired keys. Reading them
	// takes about half a millisecond.
	censusReadsMax = 16 << 10
)

type census struct {
	changed  []atomic.Uint64 // a bit for each shard that needs a visit
	complete atomic.Uint64   // 1 + Store.flushes as of the last visit to all shards; 0 before the first such visit

	mu         sync.Mutex // taken after a shard's lock; guards the rest
	shards     []censusEntry
	totals     map[uint16]KeyCount // by internal database
	expiring   int64               // keys with an expiry, in all databases
	firstDueMS int64               // a lower bound on the dueMS of all entries
}

// censusEntry is what a shard has contributed to the totals.
type censusEntry struct {
	counts keyCounts
	dueMS  int64 // the time from which the entry's counts may include an expired key
}

func (c *census) open(shards int) {
	c.changed = make([]atomic.Uint64, (shards+63)/64)
	c.shards, c.totals = make([]censusEntry, shards), map[uint16]KeyCount{}
}

// noteCountChange marks the shard for a visit by the next CountKeys.
func (sh *shard) noteCountChange() {
	if sh.inCensus {
		sh.inCensus = false
		sh.store.census.changed[sh.first/64].Or(1 << (sh.first % 64))
	}
}

// CountKeys fills `counts` for consecutive client databases, starting with the database number `first`. `held` is the
// set of locks that the caller holds, or nil. Any goroutine may call CountKeys. The result `exact` reports that no
// command changed a count during the call, so the counts are a consistent snapshot.
func (s *Store) CountKeys(counts []KeyCount, first uint16, nowMS int64, held *Held) (exact bool) {
	c := &s.census
	v := censusVisit{store: s, held: held, nowMS: nowMS, flushes: s.flushes.Load()}
	if c.markDue(nowMS) {
		v.reads = censusReadsMax
	}
	if complete := uint64(v.flushes) + 1; c.complete.Load() != complete { // a shard applies a flush only when it is next locked
		for id := range s.shards {
			v.visit(id)
		}
		if !v.missed {
			c.complete.Store(complete)
		}
	} else {
		for word := range c.changed {
			for rest := c.changed[word].Load(); rest != 0; rest &= rest - 1 {
				v.visit(word*64 + bits.TrailingZeros64(rest))
			}
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range counts {
		counts[i] = c.totals[s.stored(first+uint16(i))]
	}
	for word := range c.changed {
		if c.changed[word].Load() != 0 {
			return false
		}
	}
	return true
}

// DrawCursors picks a shard at random and returns its range of Scan cursors. Each shard is weighted by its number of
// keys in the client database db, as of the last CountKeys.
func (s *Store) DrawCursors(db uint16) (from, end uint64) {
	c, stored := &s.census, s.stored(db)
	c.mu.Lock()
	defer c.mu.Unlock()
	id := 0
	for at := rand.Int64N(max(1, c.totals[stored].Keys)); id < len(c.shards)-1; id++ {
		if at -= c.shards[id].counts.of(stored).Keys; at < 0 {
			break
		}
	}
	return s.SlotCursors(uint16(id))
}

// markDue reports whether only a few keys have an expiry. If so, it marks as changed every shard in which a key may
// have expired.
func (c *census) markDue(nowMS int64) (few bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if few = c.expiring < fewExpiring; !few || nowMS < c.firstDueMS {
		return few
	}
	c.firstDueMS = math.MaxInt64
	for id := range c.shards {
		dueMS := c.shards[id].dueMS
		if c.firstDueMS = min(c.firstDueMS, dueMS); dueMS <= nowMS {
			c.changed[id/64].Or(1 << (id % 64))
		}
	}
	return true
}

// censusVisit is the state of one CountKeys.
type censusVisit struct {
	store   *Store
	held    *Held
	nowMS   int64
	flushes uint32
	reads   int  // items that may still be read to find expired keys
	missed  bool // a shard's entry may be from before the last flush
}

// visit brings a shard's entry up to date.
func (v *censusVisit) visit(id int) {
	sh, x := &v.store.shards[id], v.held
	switch {
	case x != nil && x.Any() && x.has(sh):
	case x == nil || !x.Any() || x.widens:
		sh.lock()
		defer sh.mu.Unlock()
	case sh.tryLockAgain(): // waiting could deadlock
		defer sh.mu.Unlock()
	default:
		v.missed = true
		return
	}
	v.missed = v.missed || sh.flushes != v.flushes
	if sh.uncounted {
		sh.recount(nil, 0)
	}
	switch items := sh.index.items; {
	case sh.firstEndMS > v.nowMS:
		v.store.census.enter(sh, &sh.keys, sh.firstEndMS)
	case items <= v.reads:
		var live keyCounts
		v.reads -= items
		v.store.census.enter(sh, &live, sh.recount(&live, v.nowMS))
	case items <= censusReadsMax: // a later call may read this shard
		v.store.census.enter(sh, &sh.keys, sh.firstEndMS)
	default:
		v.store.census.enter(sh, &sh.keys, math.MaxInt64)
	}
}

// enter replaces a shard's census entry. The shard is locked.
func (c *census) enter(sh *shard, counts *keyCounts, dueMS int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := &c.shards[sh.first]
	c.addAll(&e.counts, -1)
	e.counts.first, e.counts.others = counts.first, append(e.counts.others[:0], counts.others...)
	c.addAll(&e.counts, 1)
	e.dueMS, c.firstDueMS = dueMS, min(c.firstDueMS, dueMS)
	sh.inCensus = true
	c.changed[sh.first/64].And(^uint64(1 << (sh.first % 64)))
}

func (c *census) addAll(counts *keyCounts, by int64) {
	c.add(0, counts.first, by)
	for _, other := range counts.others {
		c.add(other.db, other.KeyCount, by)
	}
}

func (c *census) add(db uint16, count KeyCount, by int64) {
	total := c.totals[db]
	total.addAll(count, by)
	c.expiring += by * count.Expiring
	if c.totals[db] = total; total.Keys == 0 {
		delete(c.totals, db)
	}
}
