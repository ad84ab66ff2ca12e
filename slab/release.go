package slab

import "github.com/pandabeardb/panda/slab/pages"

// The populator returns the memory of free runs to the system in two cases: when the limit has shrunk, and when many
// runs have stayed free for some seconds. It first releases completely free huge pages. It then releases single runs,
// for which the kernel has to split huge pages. The kernel must not merge the split pages again, because that would
// reallocate the released memory.

const (
	// unusedMS is how long runs must stay free before they are released.
	unusedMS = 2000
	// The store keeps 1/unusedShare of the memory in use as free runs, so that a changing load does not fault pages in
	// all the time.
	unusedShare = 16
)

// unusedRuns finds the free runs that no allocation needs.
type unusedRuns struct {
	sinceMS int64 // the start of the period
	least   int   // the fewest free runs in this period
	surplus int   // number of runs that are still to be released
}

// findUnused ends the current period once it has elapsed, and schedules the release of the runs that stayed free
// throughout the period.
func (a *arena) findUnused(nowMS int64) {
	u := &a.unused
	if passed := nowMS - u.sinceMS; passed < unusedMS && passed > -unusedMS {
		return
	}
	u.surplus = max(0, u.least-a.ahead()-a.inUse/unusedShare)
	u.sinceMS, u.least = nowMS, a.freeRuns
}

// The method `over` returns the number of backed free runs that exceed the limit or have stayed unused.
func (a *arena) over() int {
	return max(a.overLimit(), min(a.unused.surplus, a.freeRuns-a.ahead()))
}

func (a *arena) overLimit() int { return min(a.backed()-a.hugeLimit(), a.ready()) }

// hugeLimit is the limit in whole huge pages.
func (a *arena) hugeLimit() int { return (a.limit + hugeRuns - 1) &^ (hugeRuns - 1) }

// releaseOver returns the memory of surplus free runs to the system.
func (s *Store) releaseOver() {
	s.arena.mu.Lock()
	s.populator.trimmed = s.populator.trimmed || s.arena.unused.surplus > 0
	s.arena.mu.Unlock()
	s.adviseHuge()
	for _, least := range [...]int{hugeRuns, 1} {
		for block := len(s.arena.runs) / hugeRuns; block >= 0; block-- {
			if block = s.highestBlock(block); block < 0 || !s.releaseBlock(block, least) {
				break
			}
		}
	}
}

// adviseHuge enables huge pages, unless the kernel would use them to refill released memory.
func (s *Store) adviseHuge() {
	if huge := s.adoptPopulated() && !s.populator.trimmed; huge == s.populator.plain {
		s.populator.plain = !huge
		pages.AdviseHuge(s.memory.Bytes, huge)
	}
}

// adoptPopulated moves populated but never allocated runs to the free list if they exceed the limit. It reports whether
// huge pages may be enabled, which requires that all runs ever used fit within the limit.
func (s *Store) adoptPopulated() (huge bool) {
	a := &s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	for a.overLimit() > 0 && int(a.fresh) < a.to {
		a.pushFree(a.fresh)
		a.fresh++
	}
	return max(int(a.fresh), a.to) <= a.hugeLimit()
}

// highestBlock returns the highest-numbered huge page that has ever been used, but at most the given number.
func (s *Store) highestBlock(block int) int {
	s.arena.mu.Lock()
	defer s.arena.mu.Unlock()
	return min(block, (int(s.arena.fresh)-1)/hugeRuns)
}

// releaseBlock releases the free runs of one huge page, if the page has at least `least` free runs. It reports whether
// more memory may need releasing.
func (s *Store) releaseBlock(block, least int) bool {
	a := &s.arena
	var ids [hugeRuns]uint32
	a.mu.Lock()
	over := a.over()
	if s.populator.stop.Load() || over <= 0 {
		a.mu.Unlock()
		return false
	}
	n := 0
	for id := block * hugeRuns; id < min((block+1)*hugeRuns, int(a.fresh)); id++ {
		if a.runs[id].class == classFree {
			ids[n] = uint32(id)
			n++
		}
	}
	if n < least {
		n = 0
	}
	if least < hugeRuns {
		n = min(n, over)
	}
	a.unused.surplus = max(0, a.unused.surplus-n)
	for _, id := range ids[:n] {
		a.takeFree(id)
		a.runs[id].class = classReserve // the run stays in no list until its memory has been released
	}
	a.mu.Unlock()
	s.discardRuns(ids[:n])
	return true
}

// discardRuns returns the memory of runs to the system. The runs must be in no list.
func (s *Store) discardRuns(ids []uint32) {
	a := &s.arena
	for len(ids) > 0 {
		n := 1
		for n < len(ids) && ids[n] == ids[0]+uint32(n) {
			n++
		}
		from := int(ids[0])
		err := s.system.discard(s.memory.Bytes[from<<runShift : (from+n)<<runShift])
		a.mu.Lock()
		for _, id := range ids[:n] {
			if err != nil {
				a.pushFree(id)
				continue
			}
			a.runs[id].was = 0
			a.pushBare(id)
		}
		a.mu.Unlock()
		ids = ids[n:]
	}
}
