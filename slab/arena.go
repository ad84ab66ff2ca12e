package slab

import (
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/pandabeardb/panda/slab/pages"
)

// ref names memory in the arena: its offset in units of 8 bytes. 0 is none.
type ref uint64

const refShift = 3

func (s *Store) at(r ref) unsafe.Pointer { return unsafe.Add(s.base, r<<refShift) }

func (r ref) run() uint32   { return uint32(r >> (runShift - refShift)) }
func runRef(run uint32) ref { return ref(run) << (runShift - refShift) }

func (it Item) ref() ref {
	return ref(uintptr(it.p)-uintptr(it.s.base)) >> refShift
}

func (s *Store) item(r ref) Item { return Item{s.at(r), s} }

// run is what the store knows of one run. class, domain, queue and the queue's
// links change under the arena's lock, and the first three only while no chunk of
// the run is out; scanned changes under the list's lock; the rest belongs to the
// list of the run's class, and next of a free run to the arena.
type run struct {
	class  uint8
	domain uint8
	queue  queue
	was    uint8 // 1 + its class before it was free; 0: it was never used
	// scanned: eviction walks over the run, so it must keep its class, and no
	// chunk of it is handed out.
	scanned bool
	claimed bool   // a loop has chosen it as its victim; under the arena's lock
	listed  bool   // in the class's list of runs with free chunks
	idle    bool   // wholly free, but kept for the class
	free    uint16 // free chunks, the fresh ones included
	fresh   uint16 // chunks from here on were never handed out
	head    uint16 // first free chunk + 1; the others hang on it
	next    uint32 // in the class's list, or the free list
	prev    uint32
	older   uint32 // in its queue
	newer   uint32
	owner   uint64 // atomic: of a piece, its item
}

// newRuns makes the table of runs, which is as long as the machine's memory allows and touched
// only as far as runs are used. It is not on the Go heap, whose collections would be as rare as if
// all of it lived there. It holds no pointers.
func newRuns(n int) ([]run, pages.Mapping, error) {
	m, err := pages.Zeroed(n*int(unsafe.Sizeof(run{})), false)
	if err != nil {
		return nil, m, err
	}
	return unsafe.Slice((*run)(unsafe.Pointer(unsafe.SliceData(m.Bytes))), n), m, nil
}

// arena hands out runs.
type arena struct {
	mu     sync.Mutex
	runs   []run  // not on the Go heap: no pointers
	free   uint32 // head of the list of free runs that have memory
	fresh  uint32 // runs from here on were never handed out
	inUse  int    // runs handed out, run 0 included
	index  int    // of these, cut into index segments
	limit  int    // runs that may be in use
	locked int    // runs below are not swapped out
	// ceiling is the limit, or what was in use when the limit shrank: until ticks
	// have evicted the difference, or clients removed it, memory may be exchanged but
	// not added.
	ceiling int
	// shrunkFrom is the ceiling as of the last SetLimit, until the limit holds: see borrowRun.
	shrunkFrom   int
	overdraft    int // runs above the ceiling that may be in use, see admit.go
	capacityMax  int // Config.CapacityBytes in runs
	loops        int
	shieldsCache bool // see shield.go
	cacheExcess  int  // runs of the keys' part that a shielded cache may still use
	queues       [queueCount]runQueue
	victims      uint32   // how many runs eviction has asked for
	_            [64]byte // every write reads the next three
	// fixedFull: what may not be evicted has its part of the memory, see notePressure.
	fixedFull atomic.Bool
	fixedNear atomic.Bool // it soon will, or takes all where no cache is
	tight     atomic.Bool // Admit has work to do
	noCache   bool        // Config.NoCache
	_         [64]byte
	backing   // the memory behind the runs
}

// available reports whether a run can be handed out to a queue. Some are kept, which
// only the next growth of the index and eviction itself may take.
func (a *arena) available(q queue, kept bool) bool {
	n := min(a.ceiling+a.overdraft, a.reach) - a.inUse
	if !kept {
		n -= a.kept() + a.withheld(q)
	}
	return n > 0 && (a.free != 0 || a.bare != 0 || int(a.fresh) < len(a.runs))
}

// keptForEviction is what eviction keeps to copy what it keeps of a run into:
// one, and it is back when the run is free.
const keptForEviction = 1

// kept is the number of runs that items do not get.
func (a *arena) kept() int { return a.index/growLeast + 1 + keptForEviction }

// takeRun hands out a run for class, domain and queue, or 0. A piece says its
// owner. kept: it may be one of those that are kept.
func (s *Store) takeRun(class, domain uint8, q queue, owner ref, kept bool) uint32 {
	a := &s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.available(q, kept) {
		return 0
	}
	id := s.nextRun()
	if id == 0 {
		return 0
	}
	a.inUse++
	if class == classIndex {
		a.index++
	}
	r := &a.runs[id]
	r.class, r.domain, r.next, r.prev = class, domain, 0, 0
	if class < maxClasses && domain == domainMain { // another loop's mainIsIdle may read it as soon as the arena is unlocked
		s.cleanRun(id, class)
	}
	a.enqueue(id, q)
	if q == queueSmall {
		s.turnover.take(a.limit, s.seconds(s.nowMS.Load()))
		a.cacheExcess = max(0, a.cacheExcess-1)
	}
	atomic.StoreUint64(&r.owner, uint64(owner))
	a.notePressure()
	return id
}

const (
	// fixedRest is the part of the memory that only what may be evicted gets, so that eviction
	// has something to work with: an eighth.
	fixedRest = 8
	// fixedNear: from this part before the end on, free chunks are not cached and compaction comes first.
	fixedNear = 32
)

// notePressure is called where a number changes on which fixedFull, fixedNear and tight depend.
func (a *arena) notePressure() {
	runs, most := a.queues[queueFixed].runs, a.limit-a.limit/fixedRest-a.index
	if a.noCache {
		most = a.limit - a.kept() - a.index
	}
	if full := !a.noCache && runs >= most; full != a.fixedFull.Load() {
		a.fixedFull.Store(full)
	}
	if near := runs >= most-a.limit/fixedNear; near != a.fixedNear.Load() {
		a.fixedNear.Store(near)
	}
	if tight := a.room() < a.headroom() || a.ceiling > a.limit || a.fixedFull.Load(); tight != a.tight.Load() {
		a.tight.Store(tight)
	}
}

// giveRun takes a run back.
func (s *Store) giveRun(id uint32) {
	s.arena.mu.Lock()
	s.arena.give(id)
	s.arena.mu.Unlock()
}

func (a *arena) give(id uint32) {
	r := &a.runs[id]
	if r.class == classIndex {
		a.index--
	}
	repays := !a.shieldsCache || r.queue != queueSmall && r.queue != queueMain
	a.dequeue(id)
	r.was, r.listed = r.class+1, false
	a.pushFree(id)
	a.inUse--
	if repays {
		a.overdraft = max(0, min(a.overdraft, a.inUse+a.kept()-a.ceiling))
	}
	a.notePressure()
}

// allocRun allocates a whole run for a piece of owner, evicting if it must.
func (h *Handle) allocRun(owner ref, q queue) (ref, error) {
	for q == queueFixed && h.s.arena.fixedFull.Load() && !h.runsAdmitted() {
		if h.s.refusesWithoutSearching(q) || !h.reclaim(true) {
			if h.restoring {
				break
			}
			return 0, h.s.refuse(q)
		}
	}
	if id := h.s.takeRun(classPiece, 0, q, owner, false); id != 0 {
		return runRef(id), nil
	}
	h.freeSpare()
	if h.s.idle.Load() > 0 {
		h.s.collect()
	}
	for range h.s.attempts() {
		if id := h.s.takeRun(classPiece, 0, q, owner, false); id != 0 {
			return runRef(id), nil
		}
		if !h.findMemory(q) {
			break
		}
	}
	return 0, h.s.refuse(q)
}

// borrowRun raises the ceiling by one run for something that may be evicted, and reports whether it could. After the
// limit has shrunk, what is over may be memory that only ticks can free, such as the index of keys that were flushed.
func (s *Store) borrowRun(q queue) bool {
	a := &s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	need := a.inUse + a.kept() + 1
	if !s.evicts || q == queueFixed || a.shrunkFrom <= a.limit || need > a.shrunkFrom+a.limit/fixedRest || need <= a.ceiling {
		return false
	}
	a.ceiling = need
	return true
}

// freeRun gives back a run that allocRun returned.
func (s *Store) freeRun(r ref) {
	s.arena.mu.Lock()
	s.arena.givePiece(r.run())
	s.arena.mu.Unlock()
}

func (a *arena) givePiece(id uint32) {
	atomic.StoreUint64(&a.runs[id].owner, 0)
	a.give(id)
}

// limitRuns is the limit in runs.
func (s *Store) limitRuns() int {
	s.arena.mu.Lock()
	defer s.arena.mu.Unlock()
	return s.arena.limit
}
