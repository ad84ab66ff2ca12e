package slab

import (
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/pandabeardb/panda/slab/pages"
)

// ref is an offset into the arena, in units of 8 bytes. 0 is the null reference.
type ref uint64

const refShift = 3

func (s *Store) at(r ref) unsafe.Pointer { return unsafe.Add(s.base, r<<refShift) }

func (r ref) run() uint32   { return uint32(r >> (runShift - refShift)) }
func runRef(run uint32) ref { return ref(run) << (runShift - refShift) }

func (it Item) ref() ref {
	return ref(uintptr(it.p)-uintptr(it.s.base)) >> refShift
}

func (s *Store) item(r ref) Item { return Item{s.at(r), s} }

// run describes one run. The arena lock guards class, domain, queue and the queue links. The first three change only
// while no chunk of the run is allocated. The lock of the class's free list guards the other fields, except that the
// arena lock guards the field `next` while the run is free.
type run struct {
	class  uint8
	domain uint8
	queue  queue
	was    uint8 // 1 + the class that the run had before it was freed; 0 if it was never used
	// scanned is set while eviction scans the run. The run then keeps its class, and none of its chunks is allocated.
	scanned bool
	claimed bool   // a loop has chosen the run as its victim; guarded by the arena lock
	listed  bool   // in the class's list of runs with free chunks
	idle    bool   // wholly free, but kept for the class
	free    uint16 // number of free chunks, including the fresh ones
	fresh   uint16 // chunks from this index on have never been allocated
	head    uint16 // 1 + the index of the first chunk in the free chain
	next    uint32 // next run in the class's list or in the free list
	prev    uint32
	older   uint32 // links to the adjacent runs in the eviction queue
	newer   uint32
	owner   uint64 // atomic; the item that owns the run, if it is a piece of a large value
}

// newRuns allocates the run table, which has an entry for every run of the address space and is touched only as runs
// are used. The table holds no pointers. It is kept off the Go heap, where its size would make garbage collections too
// rare.
func newRuns(n int) ([]run, pages.Mapping, error) {
	m, err := pages.Zeroed(n*int(unsafe.Sizeof(run{})), false)
	if err != nil {
		return nil, m, err
	}
	return unsafe.Slice((*run)(unsafe.Pointer(unsafe.SliceData(m.Bytes))), n), m, nil
}

// arena allocates runs.
type arena struct {
	mu     sync.Mutex
	runs   []run  // not on the Go heap: no pointers
	free   uint32 // head of the list of free runs that are backed by memory
	fresh  uint32 // runs from this index on have never been allocated
	inUse  int    // allocated runs, including run 0
	index  int    // allocated runs that hold index segments
	limit  int    // runs that may be in use
	locked int    // runs below this index are locked in RAM
	// ceiling normally equals the limit. After the limit has been lowered, the ceiling is the number of runs that were in
	// use at that time. The store may reuse memory, but may not grow, until eviction or deletions have removed the excess.
	ceiling int
	// shrunkFrom is the ceiling at the time of the last SetLimit. It applies until usage is within the limit. See
	// borrowRun.
	shrunkFrom   int
	overdraft    int // runs above the ceiling that may be in use, see admit.go
	capacityMax  int // Config.CapacityBytes in runs
	loops        int
	shieldsCache bool // see shield.go
	cacheExcess  int  // runs that a shielded cache may still use beyond its own share
	queues       [queueCount]runQueue
	victims      uint32   // number of victims that eviction has requested
	_            [64]byte // padding, because every write reads the next three fields
	// fixedFull is set when non-evictable items have used up their share of memory. See notePressure.
	fixedFull atomic.Bool
	fixedNear atomic.Bool // non-evictable items have nearly used up their share, or the whole limit if there is no cache
	tight     atomic.Bool // Admit has work to do
	noCache   bool        // Config.NoCache
	_         [64]byte
	backing   // the memory behind the runs
}

// available reports whether a run can be allocated for a queue. A few runs are held back for index growth and for
// eviction itself. They count as available only if the parameter `kept` is true.
func (a *arena) available(q queue, kept bool) bool {
	n := min(a.ceiling+a.overdraft, a.reach) - a.inUse
	if !kept {
		n -= a.kept() + a.withheld(q)
	}
	return n > 0 && (a.free != 0 || a.bare != 0 || int(a.fresh) < len(a.runs))
}

// keptForEviction is the number of runs held back so that eviction can copy the surviving items of a victim run. One
// run is enough, because the freed victim becomes the next spare run.
const keptForEviction = 1

// The method `kept` returns the number of runs that are held back from items.
func (a *arena) kept() int { return a.index/growLeast + 1 + keptForEviction }

// takeRun allocates a run for a class, domain and queue, or returns 0. owner is the item, if the run is a piece of a
// large value. If `kept` is true, takeRun may use the runs that are held back.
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
	if class < maxClasses && domain == domainMain { // another loop's mainIsIdle may read the run as soon as the arena is unlocked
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
	// 1/fixedRest of memory is reserved for evictable items, so that eviction always has something to free.
	fixedRest = 8
	// When the fixed runs are within limit/fixedNear of their maximum, free fixed chunks are not cached, and compaction is
	// tried first.
	fixedNear = 32
)

// notePressure recomputes fixedFull, fixedNear and tight. It must be called when a count that they depend on changes.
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

// giveRun returns a run to the arena.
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

// allocRun allocates a whole run for a piece of the given item, evicting if necessary.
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

// borrowRun raises the ceiling by one run for an evictable item, and reports whether it could. After the limit was
// lowered, the excess may be memory that only ticks can free, such as the index of flushed keys.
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

// freeRun frees a run that allocRun returned.
func (s *Store) freeRun(r ref) {
	s.arena.mu.Lock()
	s.arena.givePiece(r.run())
	s.arena.mu.Unlock()
}

func (a *arena) givePiece(id uint32) {
	atomic.StoreUint64(&a.runs[id].owner, 0)
	a.give(id)
}

// limitRuns returns the memory limit in runs.
func (s *Store) limitRuns() int {
	s.arena.mu.Lock()
	defer s.arena.mu.Unlock()
	return s.arena.limit
}
