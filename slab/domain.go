package slab

import (
	"sync"
	"sync/atomic"
	"unsafe"
)

// domain is a set of runs with free chunks, one list per size class. With a limit below sharedBelow, all loops share
// one domain, so that half-filled runs waste little. Otherwise each loop has its own domain, or shares one with a few
// other loops to keep the waste within idleShare. A loop then accesses other domains only to return chunks to them, or
// when its own domain has no free chunk.
type domain struct {
	id      uint8
	queue   queue
	classes [maxClasses]freeList
}

const (
	// The first two domains are shared by all loops. One holds the main runs, which receive items only from eviction. The
	// other holds the fixed runs.
	domainMain  = 0
	domainFixed = 1
	domainLoops = 2 // the first per-loop domain

	sharedBelow = 1 << 30
	maxDomains  = 64
	idleShare   = 50 // half-filled runs of the loops' domains may cost 1/50 of the limit
)

// freeList lists the runs of one class in one domain that have free chunks.
type freeList struct {
	mu   sync.Mutex
	head uint32
	_    [52]byte // pads to a cache line, because other loops use the neighbouring lists
}

// alloc allocates a chunk of the given class in domain d, evicting if necessary. It refuses a non-evictable item if
// such items have used up their share of memory and none of them is dead.
func (h *Handle) alloc(class uint8, d *domain) (ref, error) {
	for d.id == domainFixed && h.s.arena.fixedFull.Load() && !h.runsAdmitted() {
		if r := h.s.takeListed(class, d); r != 0 {
			return r, nil
		}
		if h.s.refusesWithoutSearching(d.queue) || !h.reclaim(true) {
			if h.restoring {
				break
			}
			return h.s.takeLarger(class, d, d.queue)
		}
	}
	return h.allocFor(class, d, d.queue)
}

// allocFor is like alloc, but for an item of queue q, which may differ from d's queue. For example, the head of a large
// item is in a fixed run even if the item is evictable.
func (h *Handle) allocFor(class uint8, d *domain, q queue) (ref, error) {
	if r := h.tryAlloc(class, d); r != 0 {
		return r, nil
	}
	return h.allocSlow(class, d, q)
}

// domainFor returns the domain from which an item is allocated.
func (h *Handle) domainFor(spec *Spec) *domain {
	if h.s.evicts && !spec.Evictable && !h.s.queues(spec.ExpiresAtMS != 0) {
		return &h.s.domains[domainFixed]
	}
	return h.domain
}

// free frees a chunk, or caches it for the next allocation.
func (h *Handle) free(c ref) {
	r := &h.s.arena.runs[c.run()]
	if stack := h.stackFor(r.class, r.domain); stack != nil {
		h.s.putCached(stack, c)
		return
	}
	if h.spare != 0 || r.domain < domainLoops {
		h.s.freeChunk(c)
		return
	}
	h.spare, h.spareClass = c, r.class
}

// freeSpare returns the Handle's cached chunks to their free lists.
func (h *Handle) freeSpare() {
	h.flushCache()
	if h.spare != 0 {
		h.s.freeChunk(h.spare)
		h.spare = 0
	}
}

// tryAlloc allocates a chunk without evicting, or returns 0.
func (h *Handle) tryAlloc(class uint8, d *domain) ref {
	if h.spare != 0 && h.spareClass == class && d.id >= domainLoops {
		r := h.spare
		h.spare = 0
		return r
	}
	if stack := h.stackFor(class, d.id); stack != nil {
		return h.s.takeCached(stack, class, d)
	}
	return h.s.take(class, d, false)
}

// take allocates a free chunk of the given class in d, adding a run if necessary. It returns 0 if there is no memory.
func (s *Store) take(class uint8, d *domain, kept bool) ref {
	l := &d.classes[class]
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.head == 0 && !s.addRun(d, class, kept) {
		return 0
	}
	return s.pop(l, class)
}

func (h *Handle) allocSlow(class uint8, d *domain, q queue) (ref, error) {
	if h.s.refusesWithoutSearching(q) && !h.runsAdmitted() && !h.restoring {
		return h.s.takeLarger(class, d, q)
	}
	h.freeSpare() // this may free a run for this class
	if h.s.idle.Load() > 0 {
		h.s.collect()
	}
	for range h.s.attempts() {
		if r := h.tryAlloc(class, d); r != 0 {
			return r, nil
		}
		if d.id >= domainLoops {
			if r := h.s.allocForeign(class, domainLoops); r != 0 {
				return r, nil
			}
		}
		if !h.findMemory(q) {
			break
		}
	}
	if r := h.s.allocForeign(class, 0); r != 0 {
		return r, nil
	}
	return h.s.takeLarger(class, d, q)
}

// takeLarger allocates a chunk of a larger class than requested, or returns ErrNoMemory. It does so only in fixed runs,
// because eviction does not move their items.
func (s *Store) takeLarger(class uint8, d *domain, q queue) (ref, error) {
	for class++; d.queue == queueFixed && int(class) < s.classes.Count; class++ {
		if r := s.takeListed(class, d); r != 0 {
			return r, nil
		}
	}
	return 0, s.refuse(q)
}

// allocForeign allocates a free chunk of the given class from any domain whose number is at least `first`.
func (s *Store) allocForeign(class uint8, first int) (r ref) {
	for i := first; i < len(s.domains); i++ {
		l := &s.domains[i].classes[class]
		l.mu.Lock()
		if l.head != 0 {
			r = s.pop(l, class)
		}
		l.mu.Unlock()
		if r != 0 {
			return r
		}
	}
	return 0
}

// collect returns all completely free runs to the arena. Each class may have kept one such run.
func (s *Store) collect() {
	for d := range s.domains {
		for class := range uint8(s.classes.Count) {
			l := &s.domains[d].classes[class]
			l.mu.Lock()
			for id := l.head; id != 0; {
				r := &s.arena.runs[id]
				next := r.next
				if r.free == s.classes.Cap[class] {
					s.dropRun(l, id)
				}
				id = next
			}
			l.mu.Unlock()
		}
	}
}

// addRun puts a fresh run into the list of the given class. The list is locked.
func (s *Store) addRun(d *domain, class uint8, kept bool) bool {
	id := s.takeRun(class, d.id, d.queue, 0, kept)
	if id == 0 {
		return false
	}
	r := &s.arena.runs[id]
	r.free, r.fresh, r.head = s.classes.Cap[class], 0, 0
	if d.id != domainMain { // takeRun has already cleaned the runs of domainMain
		s.cleanRun(id, class)
	}
	l := &d.classes[class]
	s.link(l, id)
	return true
}

// cleanRun zeroes the first word of each chunk in a run, if another class used the run before. This is needed because
// eviction treats a nonzero word as an item's stamp.
func (s *Store) cleanRun(id uint32, class uint8) {
	if was := s.arena.runs[id].was; was == class+1 || was == 0 && !s.dirty {
		return
	}
	for at := range s.classes.Cap[class] { // never point past the last chunk, which may end the arena
		atomic.StoreUint64((*uint64)(s.at(s.chunk(id, at, class))), 0)
	}
}

// pop allocates a chunk from the first run of the list. The list must be locked and not empty.
func (s *Store) pop(l *freeList, class uint8) ref {
	id := l.head
	r := &s.arena.runs[id]
	at := r.head
	if at != 0 {
		at--
		r.head = *s.chunkNext(id, at, class)
	} else {
		at = r.fresh
		r.fresh++
	}
	if r.idle {
		r.idle = false
		s.idle.Add(-1)
	}
	r.free--
	if r.free == 0 {
		s.unlink(l, id)
	}
	return s.chunk(id, at, class)
}

func (s *Store) chunk(id uint32, at uint16, class uint8) ref {
	return runRef(id) + ref(uint32(at)*s.classes.Size[class]>>refShift)
}

// chunkNext returns a free chunk's link to the next one. The link is in the chunk's second word, because eviction reads
// the first.
func (s *Store) chunkNext(id uint32, at uint16, class uint8) *uint16 {
	return (*uint16)(unsafe.Add(s.at(s.chunk(id, at, class)), 8))
}

// freeChunk returns a chunk to the free list of its run. The chunk's first word must be zero.
func (s *Store) freeChunk(c ref) {
	l := s.listOf(c)
	l.mu.Lock()
	s.push(l, c)
	l.mu.Unlock()
}

// listOf returns the free list of an allocated chunk. A run keeps its class and domain while any chunk is allocated.
func (s *Store) listOf(c ref) *freeList {
	r := &s.arena.runs[c.run()]
	return &s.domains[r.domain].classes[r.class]
}

// push puts a chunk into its free list, which is locked.
func (s *Store) push(l *freeList, c ref) {
	id := c.run()
	r := &s.arena.runs[id]
	class := r.class
	offset := uint32(c-runRef(id)) << refShift
	at := uint16(offset / s.classes.Size[class])
	*s.chunkNext(id, at, class) = r.head
	r.head = at + 1
	if r.free++; r.free == s.classes.Cap[class]/2+1 {
		s.noteSparseRun(s.domains[r.domain].queue)
	}
	switch {
	case r.scanned:
	case r.free == s.classes.Cap[class] && (l.head != id || r.next != 0):
		// The run is completely free and the class has another run with room, so release this run.
		s.dropRun(l, id)
	case r.free == s.classes.Cap[class]:
		r.idle = true
		s.idle.Add(1)
	case !r.listed:
		s.linkBehind(l, id)
	}
}

// dropRun returns a completely free run to the arena. The list is locked.
func (s *Store) dropRun(l *freeList, id uint32) {
	r := &s.arena.runs[id]
	if r.idle {
		r.idle = false
		s.idle.Add(-1)
	}
	if r.listed {
		s.unlink(l, id)
	}
	s.giveRun(id)
}

func (s *Store) link(l *freeList, id uint32) {
	r := &s.arena.runs[id]
	r.listed, r.prev, r.next = true, 0, l.head
	if l.head != 0 {
		s.arena.runs[l.head].prev = id
	}
	l.head = id
}

// linkBehind inserts a run after the first run of the list, so that new items keep filling the newest run while it has
// room.
func (s *Store) linkBehind(l *freeList, id uint32) {
	if l.head == 0 {
		s.link(l, id)
		return
	}
	r, first := &s.arena.runs[id], &s.arena.runs[l.head]
	r.listed, r.prev, r.next = true, l.head, first.next
	if r.next != 0 {
		s.arena.runs[r.next].prev = id
	}
	first.next = id
}

func (s *Store) unlink(l *freeList, id uint32) {
	r := &s.arena.runs[id]
	if r.prev != 0 {
		s.arena.runs[r.prev].next = r.next
	} else {
		l.head = r.next
	}
	if r.next != 0 {
		s.arena.runs[r.next].prev = r.prev
	}
	r.listed, r.next, r.prev = false, 0, 0
}
