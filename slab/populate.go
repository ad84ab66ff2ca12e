package slab

import (
	"sync/atomic"

	"github.com/pandabeardb/panda/slab/pages"
)

const (
	hugeRuns = pages.HugePage / runSize
	// populateAhead is the number of runs that are populated before they are needed. These runs are used up in 30 ms at
	// the fastest fill rate, and the kernel needs 0.2 to 4 ms to populate a huge page.
	populateAhead = 4 << 20 >> runShift
	// populateShare caps the runs that are populated ahead at 1/populateShare of a small limit.
	populateShare = 16
)

// populator is a goroutine that prefaults the arena's next runs, so that event loops do not wait for page faults. The
// first touch of a huge page was measured at up to 31 ms. The populator also releases surplus memory (release.go). It
// holds no lock during system calls.
type populator struct {
	wake            chan struct{} // capacity 1; signals possible work
	ended           chan struct{}
	stop            atomic.Bool
	refusalReported bool // Config.Refused has been called
	plain           bool // huge pages are disabled
	trimmed         bool // unused runs were released, and none was needed since
}

// The type `backing` tracks the physical memory behind the arena's runs.
type backing struct {
	open      int // runs below this index are accessible
	reach     int // maximum number of runs in use; equals backing.open once the kernel has refused more memory
	refusal   error
	spare     pages.Mapping // see spareBytes
	spareHeld bool
	to        int    // runs below this index have been populated
	freeRuns  int    // free runs that are backed by memory
	bare      uint32 // head of the list of free runs that are not backed
	bareRuns  int
	unused    unusedRuns
}

// startPopulator starts the populator. Close stops it.
func (s *Store) startPopulator() {
	p := &s.populator
	p.wake, p.ended = make(chan struct{}, 1), make(chan struct{})
	p.wake <- struct{}{}
	go s.populate()
}

func (s *Store) populate() {
	defer close(s.populator.ended)
	for range s.populator.wake {
		s.openAhead()
		for s.populateNext() {
			if p := &s.populator; p.trimmed {
				p.trimmed = false
				s.adviseHuge()
			}
		}
		s.releaseOver()
		s.reportRefusal()
	}
}

// The method `ahead` returns the number of runs that the populator keeps ready.
func (a *arena) ahead() int { return max(hugeRuns, min(populateAhead, a.limit/populateShare)) }

// ready returns the number of unallocated runs that are backed by memory.
func (a *arena) ready() int { return a.freeRuns + max(0, a.to-int(a.fresh)) }

// The method `backed` returns the number of runs that are backed by memory, or will be once they are filled.
func (a *arena) backed() int { return max(int(a.fresh), a.to) - a.bareRuns }

// The method `wants` reports whether fewer than n runs are ready and more can be populated.
func (a *arena) wants(n int) bool {
	return a.ready() < n && a.backed() < a.limit && (a.bare != 0 || a.to < a.open)
}

// populateNext prefaults the next huge page or the next bare run, and reports whether it did.
func (s *Store) populateNext() bool {
	a := &s.arena
	a.mu.Lock()
	if s.populator.stop.Load() || !a.wants(a.ahead()) {
		a.mu.Unlock()
		return false
	}
	if a.bare != 0 {
		id := a.popBare()
		a.mu.Unlock()
		return s.populateBare(id)
	}
	from := max(a.to, int(a.fresh)&^(hugeRuns-1)) // a loop may have allocated runs beyond the populated range
	to := min((from/hugeRuns+1)*hugeRuns, a.open)
	a.mu.Unlock()
	if s.system.populate(s.memory.Bytes[from<<runShift:to<<runShift]) != nil {
		return false // the loops will fault the memory in themselves
	}
	a.mu.Lock()
	a.to = to
	a.mu.Unlock()
	return true
}

// populateBare prefaults the run `id`, which is in no list, and adds it to the free list.
func (s *Store) populateBare(id uint32) bool {
	a := &s.arena
	err := s.system.populate(s.runBytes(id))
	a.mu.Lock()
	defer a.mu.Unlock()
	if err != nil {
		a.pushBare(id)
		return false
	}
	a.pushFree(id)
	return true
}

// nextRun takes a free run, preferably one that is backed by memory, or returns 0. The arena is locked.
func (s *Store) nextRun() uint32 {
	a := &s.arena
	id := a.free
	switch {
	case id != 0:
		a.takeFree(id)
	case a.bare != 0:
		id = s.reopenBare()
	case int(a.fresh) < a.open || s.openMore():
		id = a.fresh
		a.fresh++
	}
	if id == 0 || a.wants(a.ahead()/2) || a.wantsOpen() && a.reach == reachAll && a.open-int(a.fresh) < openStep/2 {
		s.wakePopulator()
	}
	return id
}

func (a *arena) pushFree(id uint32) {
	r := &a.runs[id]
	r.class, r.prev, r.next = classFree, 0, a.free
	if a.free != 0 {
		a.runs[a.free].prev = id
	}
	a.free = id
	a.freeRuns++
}

func (a *arena) takeFree(id uint32) {
	r := &a.runs[id]
	if r.prev != 0 {
		a.runs[r.prev].next = r.next
	} else {
		a.free = r.next
	}
	if r.next != 0 {
		a.runs[r.next].prev = r.prev
	}
	a.freeRuns--
	a.unused.least = min(a.unused.least, a.freeRuns)
}

func (a *arena) pushBare(id uint32) {
	r := &a.runs[id]
	r.class, r.next, a.bare = classBare, a.bare, id
	a.bareRuns++
}

func (a *arena) popBare() uint32 {
	id := a.bare
	a.bare = a.runs[id].next
	a.bareRuns--
	return id
}

// reopenBare takes a bare run, or returns 0 if it cannot be backed by memory. The arena is locked.
func (s *Store) reopenBare() uint32 {
	id := s.arena.popBare()
	if s.system.reopen != nil && s.system.reopen(s.runBytes(id)) != nil {
		s.arena.pushBare(id)
		return 0
	}
	return id
}

// runBytes returns the memory of a run.
func (s *Store) runBytes(id uint32) []byte {
	return s.memory.Bytes[int(id)<<runShift : int(id+1)<<runShift]
}

// tickMemory wakes the populator if the populator should retry an allocation that the kernel refused, or release free
// runs.
func (s *Store) tickMemory(nowMS int64) {
	a := &s.arena
	a.mu.Lock()
	if s.file == nil && a.locked == 0 {
		a.findUnused(nowMS)
	}
	need := a.reach != reachAll || a.over() > 0
	a.mu.Unlock()
	if need {
		s.wakePopulator()
	}
}

func (s *Store) wakePopulator() {
	if p := &s.populator; p.wake != nil {
		select {
		case p.wake <- struct{}{}:
		default: // a wake-up is already pending
		}
	}
}

func (s *Store) stopPopulator() {
	if p := &s.populator; p.wake != nil {
		p.stop.Store(true)
		close(p.wake)
		<-p.ended
		p.wake = nil
	}
}
