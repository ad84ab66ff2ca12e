package slab

import (
	"math"
	"math/bits"
	"time"
)

// The sweep needs minutes to find an expired key among millions. While clients wait for expiries (ExpirePromptly), each
// shard therefore has a deadlineMap, and a tick reads only the parts of the index in which a key may have expired. A
// map's size depends on the index alone, however many keys expire or change their TTL.
//
//  1. A cell is a lower bound on the expiry times of its counted keys. shard.countKey lowers the cell, and only a scan
//     of the whole cell raises it.
//  2. All cells of a new map are due if the shard has keys with an expiry, so the first pass finds those keys.
//  3. A shard whose counts are out of date is recounted first, which lowers the cells again.

const (
	// A cell covers deadlineBuckets to twice as many buckets, so a map takes at most 1/32 of the index's memory.
	deadlineBuckets = 4
	// deadlineWork limits a tick to about 8 ms; see sweepWork for the unit. The next tick continues from there.
	deadlineWork = 16 << 10
	// deadlineCellsPerUnit cells that are not due count as one unit of work.
	deadlineCellsPerUnit = 256
	// A key that awaits its owner is due again after deadlineRecheckMS, because this node may become the owner.
	deadlineRecheckMS = 5000
)

// ExpirePromptly sets whether ticks remove each key as soon as it has expired, except in CacheDB. Otherwise the sweep
// finds expired keys. The setting has no effect with KeepEnded, or while the crawler is off.
func (s *Store) ExpirePromptly(on bool) { s.crawler.prompt.Store(on) }

// deadlineMap divides a shard's home bits into cells, and has an expiry time for each cell.
type deadlineMap struct {
	shift   uint8 // home bits >> shift is the cell
	cells   []int64
	at      int   // the cell at which the current pass continues; 0 between passes
	firstMS int64 // a lower bound on all cells; during a pass, on those before `at`
}

// deadlineCursor is a Handle's progress through the deadlineMaps of its shards.
type deadlineCursor struct {
	turn    int  // selects the next of the Handle's shards
	hasMaps bool // some of those shards may have a map
	expired []Item
}

// noteDeadline lowers the cell of an item that has been counted.
func (sh *shard) noteDeadline(it Item, endMS int64) {
	if m := sh.deadlines; it.DB() != CacheDB {
		cell := &m.cells[hash(sh.store.seed, it.DB(), it.Key())>>homeShift>>m.shift]
		*cell, m.firstMS = min(*cell, endMS), min(m.firstMS, endMS)
	}
}

// fitDeadlines creates the shard's map, or adapts it to the size of the index.
func (sh *shard) fitDeadlines() {
	if sh.deadlines == nil {
		firstMS := int64(math.MaxInt64)
		if sh.keys.expiring() > 0 {
			firstMS = 0
		}
		sh.deadlines = &deadlineMap{shift: homeBits, cells: []int64{firstMS}, firstMS: firstMS}
	}
	m := sh.deadlines
	shift := uint8(homeBits - min(bits.Len32(sh.index.cur.n/deadlineBuckets)-1, homeBits))
	if shift == m.shift || m.at > 0 {
		return
	}
	cells := make([]int64, 1<<homeBits>>shift)
	for i := range cells {
		cells[i] = math.MaxInt64
		for _, endMS := range m.cells[i<<shift>>m.shift : ((i+1)<<shift-1)>>m.shift+1] {
			cells[i] = min(cells[i], endMS)
		}
	}
	m.shift, m.cells = shift, cells
}

// ownShards returns the number of shards that the Handle sweeps.
func (h *Handle) ownShards() int {
	return (len(h.s.shards) - h.id + len(h.s.handles) - 1) / len(h.s.handles)
}

// removeDue removes the expired keys of the Handle's shards, until this tick's work is done. It skips busy shards.
func (h *Handle) removeDue(nowMS int64) {
	s, c := h.s, &h.deadlines
	if !s.crawler.prompt.Load() || s.crawler.off.Load() || s.keepsEnded.Load() {
		h.dropDeadlines()
		return
	}
	c.hasMaps = true
	for left, work := h.ownShards(), 0; left > 0 && work < deadlineWork; {
		sh, done := &s.shards[h.id+c.turn*len(s.handles)], true
		if sh.tryLockAgain() {
			from := time.Now()
			h.sweep.items = h.sweep.items[:0]
			work += h.removeDueOf(sh, nowMS)
			done = sh.deadlines.at == 0
			sh.mu.Unlock()
			h.NoteHold(time.Since(from))
			h.dropSwept()
		}
		if done {
			c.turn, left = (c.turn+1)%h.ownShards(), left-1
		}
	}
}

// dropDeadlines frees the maps of the Handle's shards. The next tick frees those of busy shards.
func (h *Handle) dropDeadlines() {
	if !h.deadlines.hasMaps {
		return
	}
	h.deadlines.hasMaps = false
	for i := h.id; i < len(h.s.shards); i += len(h.s.handles) {
		if sh := &h.s.shards[i]; sh.tryLockAgain() {
			sh.deadlines = nil
			sh.mu.Unlock()
		} else {
			h.deadlines.hasMaps = true
		}
	}
}

// removeDueOf continues the pass over a locked shard's map for about sweepLocked units, and returns the work done.
func (h *Handle) removeDueOf(sh *shard, nowMS int64) (work int) {
	sh.fitDeadlines()
	if sh.uncounted {
		sh.recount(nil, 0)
		work = int(sh.index.cur.n)
	}
	m := sh.deadlines
	if m.at == 0 {
		if m.firstMS > nowMS {
			return work
		}
		m.firstMS = math.MaxInt64
	}
	for ; m.at < len(m.cells); m.at++ {
		if m.at > 0 && work >= sweepLocked {
			return work
		}
		if m.cells[m.at] <= nowMS {
			work += h.removeDueOfCell(sh, m.at, nowMS)
		} else if m.at%deadlineCellsPerUnit == 0 {
			work++
		}
		m.firstMS = min(m.firstMS, m.cells[m.at])
	}
	m.at = 0
	return work
}

// removeDueOfCell removes a cell's expired keys, and sets the cell to the earliest expiry time of the others.
func (h *Handle) removeDueOfCell(sh *shard, cell int, nowMS int64) (work int) {
	m, expired, nextMS := sh.deadlines, h.deadlines.expired[:0], int64(math.MaxInt64)
	q := scanQuery{class: expiringKeys} // at time 0, so that the scan visits expired keys
	for at, end := uint64(cell)<<m.shift, uint64(cell+1)<<m.shift; at < end; {
		var buckets int
		at, buckets = sh.scanRange(&q, at, end, scanHomes, func(it Item) {
			switch {
			case it.DB() == CacheDB:
			case it.expired(nowMS) && h.s.isExpiryInDoubt(it, nowMS):
				nextMS = min(nextMS, nowMS+deadlineRecheckMS)
			case it.expired(nowMS):
				expired = append(expired, it)
			default:
				nextMS = min(nextMS, it.ExpiresAtMS())
			}
		})
		work += buckets
	}
	for _, it := range expired {
		sh.countDead(&h.tally, it)
		h.sweepRemove(sh, sh.index.locate(hash(h.s.seed, it.DB(), it.Key()), it.ref()), it, KindExpire)
	}
	clear(expired)
	m.cells[cell], h.deadlines.expired = nextMS, expired
	return work + len(expired)
}
