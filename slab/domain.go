package slab

import (
	"sync"
	"sync/atomic"
	"unsafe"
)

// domain is a set of runs with free chunks, one list per size class. Below
// sharedBelow of limit all loops share one, so that half-filled runs cost little;
// above, a loop has its own, or shares one with few others as idleShare allows, and
// meets the rest only to free, or when its own has nothing.
type domain struct {
	id      uint8
	queue   queue
	classes [maxClasses]freeList
}

const (
	// The first two domains are everybody's: of main runs, to which only eviction
	// moves items, and of fixed ones.
	domainMain  = 0
	domainFixed = 1
	domainLoops = 2 // from here on, the loops'

	sharedBelow = 1 << 30
	maxDomains  = 64
	idleShare   = 50 // half-filled runs of the loops' domains may cost 1/50 of the limit
)

// freeList is the runs of one class in one domain that have free chunks.
type freeList struct {
	mu   sync.Mutex
	head uint32
	_    [52]byte // a cache line each: neighbours are other loops' hot classes
}

// alloc allocates a chunk of class in d, evicting if it must. What may not be evicted is
// refused when it has its part of the memory, and nothing of that is dead.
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

// allocFor is alloc for an item of queue q: the heads of large ones are in fixed runs, and can be
// evicted.
func (h *Handle) allocFor(class uint8, d *domain, q queue) (ref, error) {
	if r := h.tryAlloc(class, d); r != 0 {
		return r, nil
	}
	return h.allocSlow(class, d, q)
}

// domainFor is where an item's memory comes from.
func (h *Handle) domainFor(spec *Spec) *domain {
	if h.s.evicts && !spec.Evictable && !h.s.queues(spec.ExpiresAtMS != 0) {
		return &h.s.domains[domainFixed]
	}
	return h.domain
}

// free gives a chunk back, or keeps it for the next allocation.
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

// freeSpare gives back the free chunks that the Handle has kept.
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

// take takes a free chunk of class in d, from a fresh run if need be, or returns 0.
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
	h.freeSpare() // its run may be free for this class then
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

// takeLarger takes a chunk of a larger class than asked for, where that can be had and nothing is moved
// to make room: among fixed runs. Else it refuses.
func (s *Store) takeLarger(class uint8, d *domain, q queue) (ref, error) {
	for class++; d.queue == queueFixed && int(class) < s.classes.Count; class++ {
		if r := s.takeListed(class, d); r != 0 {
			return r, nil
		}
	}
	return 0, s.refuse(q)
}

// allocForeign takes a free chunk of class from whichever domain has one, from
// domain first on.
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

// collect gives every run that is wholly free back to the arena: each class may
// have kept one.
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

// addRun puts a fresh run into the list of class. The list is locked.
func (s *Store) addRun(d *domain, class uint8, kept bool) bool {
	id := s.takeRun(class, d.id, d.queue, 0, kept)
	if id == 0 {
		return false
	}
	r := &s.arena.runs[id]
	r.free, r.fresh, r.head = s.classes.Cap[class], 0, 0
	if d.id != domainMain { // takeRun has cleaned those
		s.cleanRun(id, class)
	}
	l := &d.classes[class]
	s.link(l, id)
	return true
}

// cleanRun zeroes the first words of the chunks of a run that was used by another
// class: eviction takes a word that is not zero for an item's stamp.
func (s *Store) cleanRun(id uint32, class uint8) {
	if was := s.arena.runs[id].was; was == class+1 || was == 0 && !s.dirty {
		return
	}
	for at := range s.classes.Cap[class] { // no pointer beyond the last: it may be the arena's end
		atomic.StoreUint64((*uint64)(s.at(s.chunk(id, at, class))), 0)
	}
}

// pop takes a chunk of the first run of the list, which has one. The list is locked.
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

// chunkNext is the link of a free chunk: its second word, since the first is
// looked at by eviction.
func (s *Store) chunkNext(id uint32, at uint16, class uint8) *uint16 {
	return (*uint16)(unsafe.Add(s.at(s.chunk(id, at, class)), 8))
}

// freeChunk gives a chunk back to the class and domain its run belongs to. Its
// first word is zero.
func (s *Store) freeChunk(c ref) {
	l := s.listOf(c)
	l.mu.Lock()
	s.push(l, c)
	l.mu.Unlock()
}

// listOf returns the free list of a chunk that is in use. Its run keeps its class and domain that long.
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
		// Wholly free, and not the class's only run with room: others may have it.
		s.dropRun(l, id)
	case r.free == s.classes.Cap[class]:
		r.idle = true
		s.idle.Add(1)
	case !r.listed:
		s.linkBehind(l, id)
	}
}

// dropRun gives a wholly free run of a locked list back to the arena.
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

// linkBehind puts a run behind the first of the list: what is new shall lie in
// new runs as long as these have room.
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
