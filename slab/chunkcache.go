package slab

import "math/bits"

// Each Handle caches free chunks of the small size classes, for its own domain and for the fixed one. A loop then
// locks a free list once per batch of chunks, and its new items share no cache line with another loop's. A cached chunk
// keeps its run in use, so every tick and every search for memory empties the cache.
const (
	cachedClasses = 40      // chunks of up to about 2 KiB
	cachedChunks  = 32      // maximum chunks per class
	cachedBytes   = 8 << 10 // maximum bytes per class
	// cacheLimitMin is the smallest memory limit per loop at which Handles cache chunks. A full cache takes 5 % of that
	// amount.
	cacheLimitMin = 8 << 20
)

// chunkStack holds the cached chunks of one class and domain.
type chunkStack struct {
	count, capacity int32
	chunks          [cachedChunks]ref
}

// chunkCache has the stacks for the Handle's domain, then those for the fixed domain.
type chunkCache struct {
	stacks [2][cachedClasses]chunkStack
	used   [2]uint64 // a bit for each stack that may hold chunks
}

func newChunkCache(classes *sizeClasses) *chunkCache {
	c := new(chunkCache)
	for i := range c.stacks {
		for class := range c.stacks[i] {
			c.stacks[i][class].capacity = int32(max(2, min(cachedChunks, cachedBytes/classes.Size[class])))
		}
	}
	return c
}

// stackFor returns the cache for a class of a domain, or nil. Fixed chunks are not cached when they are about to run
// out, because another loop could then be refused memory.
func (h *Handle) stackFor(class, domain uint8) *chunkStack {
	i := 0
	switch {
	case h.cache == nil || class >= cachedClasses:
		return nil
	case domain == domainFixed && !h.s.arena.fixedNear.Load():
		i = 1
	case domain != h.domain.id:
		return nil
	}
	h.cache.used[i] |= 1 << class
	return &h.cache.stacks[i][class]
}

// takeCached pops a chunk, and refills an empty stack from one run. It returns 0 if the refill would require eviction.
func (s *Store) takeCached(stack *chunkStack, class uint8, d *domain) ref {
	if stack.count == 0 {
		l := &d.classes[class]
		l.mu.Lock()
		if l.head != 0 || s.addRun(d, class, false) {
			stack.count = min(stack.capacity, int32(s.arena.runs[l.head].free))
			for i := stack.count - 1; i >= 0; i-- { // chunks are popped in list order
				stack.chunks[i] = s.pop(l, class)
			}
		}
		l.mu.Unlock()
		if stack.count == 0 {
			return 0
		}
	}
	stack.count--
	return stack.chunks[stack.count]
}

// putCached pushes a chunk. If the stack is full, half of its chunks first go back to their free list.
func (s *Store) putCached(stack *chunkStack, c ref) {
	if stack.count == stack.capacity {
		s.shrinkStack(stack, stack.count/2)
	}
	stack.chunks[stack.count] = c
	stack.count++
}

// shrinkStack returns a stack's chunks to their free list, until only `keep` of them remain.
func (s *Store) shrinkStack(stack *chunkStack, keep int32) {
	if stack.count <= keep {
		return
	}
	l := s.listOf(stack.chunks[0])
	l.mu.Lock()
	for _, c := range stack.chunks[keep:stack.count] {
		s.push(l, c)
	}
	l.mu.Unlock()
	stack.count = keep
}

// flushCache gives all cached chunks back to their free lists.
func (h *Handle) flushCache() {
	if h.cache == nil {
		return
	}
	for i, used := range h.cache.used {
		for ; used != 0; used &= used - 1 {
			h.s.shrinkStack(&h.cache.stacks[i][bits.TrailingZeros64(used)], 0)
		}
		h.cache.used[i] = 0
	}
}
