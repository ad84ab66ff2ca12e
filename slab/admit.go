package slab

import (
	"runtime"
	"time"
)

// A Redis command, transaction or script cannot be undone, so it must not run out of memory halfway. The caller
// therefore calls Admit before taking any lock, and Admit evicts keys if necessary. The command then allocates without
// evicting, and any memory above the limit is an overdraft. The next Admit or tick repays the overdraft by evicting.
//
//   1. Eviction for a command runs while the command holds no shard, so eviction can reach every key.
//   2. Admit refuses commands while there is an overdraft that it cannot repay.
//  3. Admit refuses a command whose arguments exceed arena.reserve. The amount that a script will store is unknown, so
//     the overdraft itself is bounded only by arena.capacity. A command that exceeds this capacity makes one search
//     for memory, and then fails.

const (
	// reserveMin is the smallest reserve, in runs. In a larger store the reserve equals the limit.
	reserveMin = 64 << 20 >> runShift
	// If Config.CapacityBytes leaves no room for a reserve, Admit keeps 1/marginShare of the capacity free, up to marginMax
	// runs.
	marginShare = 32
	marginMax   = 16 << 20 >> runShift
	// Admit keeps up to 1/headroomShare of the runs free, so that small commands need no overdraft.
	headroomShare = 64
	// shardPatience is how long Admit's eviction retries a busy shard's lock. After that time, eviction releases its
	// own locks and blocks on that shard.
	shardPatience = 500 * time.Microsecond
)

// capacity is the number of runs that may be in use, the overdraft included.
func (a *arena) capacity() int { return min(max(a.capacityMax, a.ceiling), len(a.runs), a.reach) }

// reserve is the largest overdraft that Admit plans for.
func (a *arena) reserve() int { return min(max(a.limit, reserveMin), a.capacity()-a.ceiling) }

// hasReserve reports whether the reserve is at least as large as the margin that Admit would otherwise keep free.
func (s *Store) hasReserve() bool {
	a := &s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.reserve() >= marginMax
}

// room returns the number of runs that are available to newly admitted commands. It is negative while there is an
// overdraft.
func (a *arena) room() int {
	most := a.capacity()
	return min(a.ceiling, most-min(most/marginShare, marginMax)) - a.inUse - a.kept()
}

// IsNearCapacity reports whether overdrafts have used half of the margin that Admit keeps free below the capacity.
func (s *Store) IsNearCapacity() bool {
	a := &s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	most := a.capacity()
	return most-a.inUse-a.kept() <= min(most/marginShare, marginMax)/2
}

func (a *arena) headroom() int { return max(1, min(2+2*a.loops, a.limit/headroomShare)) }

// overdraw makes one more run available, and reports whether the capacity allows that.
func (s *Store) overdraw() bool {
	a := &s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	need := a.inUse + a.kept() + 1 - a.ceiling
	if a.inUse+a.kept() >= a.capacity() {
		return false
	}
	a.overdraft = max(a.overdraft, need)
	return true
}

// AllowOverdraft declares that all commands that run under x have passed Admit. It is called once.
func (x *Held) AllowOverdraft(h *Handle) { h.admitted = x }

func (h *Handle) runsAdmitted() bool { return h.admitted != nil && h.admitted.h != nil }

// largestValueRuns returns the maximum size of one value, in runs. The maximum depends on the kind of request. A
// transaction or script may grow a value beyond the memory limit, since it must not fail halfway. A single-key command
// such as SETRANGE does fail, because it would otherwise evict all keys for a value that is too large to keep.
func (h *Handle) largestValueRuns() int {
	a := &h.s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	if h.runsAdmitted() && h.admitted.one == nil || h.restoring {
		return a.capacity()
	}
	return a.limit
}

// findMemory makes one attempt to find a free run for a queue, and reports whether another attempt to allocate is
// worthwhile.
func (h *Handle) findMemory(q queue) bool {
	s := h.s
	if x := h.admitted; h.runsAdmitted() {
		if s.overdraw() || (x.one != nil || !x.exhausted) && h.reclaimForKeys(false) {
			return true
		}
		x.exhausted = true
		return false
	}
	reclaim, recovering := h.reclaim, s.recovers.Load()
	if h.restoring && q == queueFixed {
		reclaim = h.reclaimForKeys
	}
	// Restored data was admitted before, possibly with an overdraft.
	return !s.refusesWithoutSearching(q) && (reclaim(false) || s.borrowRun(q)) || h.makeRoomToRestore(recovering)
}

// findRun is like findMemory, but for the index and for optional item fields. It always searches, even after failed
// searches.
func (h *Handle) findRun() bool {
	if h.runsAdmitted() {
		return h.findMemory(queueFixed)
	}
	recovering := h.s.recovers.Load()
	return h.reclaim(false) || h.makeRoomToRestore(recovering)
}

// HasRoom reports whether Admit would accept a small command without any work.
func (h *Handle) HasRoom() bool { return !h.s.arena.tight.Load() }

// Admit evicts to make room for a command that stores about the given number of bytes, and reports whether the command
// may run. It evicts nothing for a command that can never fit. The caller holds no shard.
func (h *Handle) Admit(bytes int) bool {
	s, need := h.s, bytes>>runShift
	if need == 0 && h.HasRoom() {
		return true
	}
	q := queueFixed
	if s.queues(false) {
		q = queueSmall
	}
	h.spent = 0
	h.freeSpare()
	b, freed := s.balance(need), false
	for tries := s.attempts(); tries > 0 && b.fitsEmpty && b.wantsSearch(freed); tries-- {
		if s.refusesWithoutSearching(q) {
			break
		}
		if h.searchUnlocked(b.fixedFull) {
			freed = true
		} else if !s.borrowRun(q) {
			s.failedSearches[q].Add(1)
			tries = 0
		}
		if b = s.balance(need); freed && s.shield() == ShieldKeys && s.covers(false) {
			b.fixedFull = false // if the keys exceeded their share when the shield was enabled, they are evicted gradually
		}
	}
	if b.room < 0 || !b.fits || b.fixedFull && q == queueFixed || b.overLimit && !freed {
		s.outOfMemory.Add(1)
		return false
	}
	return true
}

// balance summarizes the arena's memory for the admission of one command.
type balance struct {
	room, wanted int  // counted in runs
	fits         bool // the command fits into the room and the reserve
	fitsEmpty    bool // the command would fit if all keys were evicted
	overLimit    bool // the limit was lowered, and the items still exceed it
	fixedFull    bool
	evictable    bool // some run holds items that may be evicted
}

func (s *Store) balance(need int) balance {
	if s.idle.Load() > 0 {
		s.collect()
	}
	a := &s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	a.notePressure()
	wanted := a.headroom() + min(need, a.limit/2)
	b := balance{
		room:      a.room(),
		wanted:    wanted,
		fits:      need+need/4 <= a.ceiling+a.reserve()-a.inUse-a.kept(),
		fitsEmpty: need == 0 || need+need/4 <= a.ceiling+a.reserve()-a.index-a.kept(),
		overLimit: a.ceiling > a.limit && a.inUse-a.index > a.limit,
		fixedFull: a.fixedFull.Load() && !s.queues(false),
		evictable: s.evicts && (s.covers(true) || a.queues[queueSmall].runs+a.queues[queueMain].runs > 0),
	}
	if s.shield() == ShieldCache && b.room < wanted { // only evicting keys can make room
		b.fixedFull, b.fitsEmpty = true, b.fitsEmpty && (need == 0 || wanted <= b.room+a.queues[queueFixed].runs)
	}
	return b
}

// wantsSearch reports whether Admit should look for memory. While usage exceeds a lowered limit, each command frees one
// run, and the ticks free the rest.
func (b *balance) wantsSearch(freed bool) bool {
	return b.room < 0 || !b.fits || b.fixedFull || b.overLimit && !freed || b.evictable && b.room < b.wanted
}

// searchUnlocked is like reclaim, for a caller that holds no shard and can therefore wait for any shard's lock. It
// reports whether it made progress.
func (h *Handle) searchUnlocked(fixed bool) bool {
	v := &h.victim
	v.waits, v.busy = true, nil
	defer func() { v.waits, v.busy = false, nil }()
	found := h.reclaimForKeys(fixed)
	if v.busy != nil {
		h.lockShard(&Key{Slot: v.busy.first}).mu.Unlock()
	}
	return found || v.busy != nil
}

// lock locks a shard for eviction, and reports whether it did. It never blocks, because the shard's holder may be waiting
// for Store.reclaiming.
func (v *victim) lock(sh *shard) bool { return sh.tryLock() || v.waits && v.lockPatiently(sh) }

func (v *victim) lockPatiently(sh *shard) bool {
	for since := time.Now(); v.busy == nil; runtime.Gosched() {
		if sh.tryLockAgain() {
			return true
		}
		if time.Since(since) > shardPatience {
			v.busy = sh
		}
	}
	return false
}
