package buffer

import "slices"

// coldPrefetches is how many prefetches in a row must find their page in the pool before a file stops being cold.
// Together they cost about as much as one read from a fast disk.
const coldPrefetches = 256

// prefetchesMax limits the reads that Prefetch has under way in one shard, because each one occupies a thread.
const prefetchesMax = 32

// IsCold reports whether a page of the file was read or evicted recently. If not, a prefetch is probably a waste of time.
func (f *File) IsCold() bool { return f.cold.Load() > 0 }

// Prefetches are the reads that one goroutine has started. They pin no pages, so they may be abandoned.
type Prefetches struct{ frames []*Page }

// Len returns the number of reads since the last Wait. A page that was requested again counts once.
func (s *Prefetches) Len() int { return len(s.frames) }

// Wait waits until the reads have ended. The first Get of a page reports any error.
func (s *Prefetches) Wait() {
	for _, p := range s.frames {
		p.awaitRead()
	}
	s.frames = s.frames[:0]
}

// Prefetch reads a page into the pool, unless the pool has it or has no room. It usually adds the read to `started` and
// returns at once; if `started` is nil, it waits. A prefetch does not count as an access to the page.
func (f *File) Prefetch(no uint32, started *Prefetches) {
	t := f.pool.shardOf(f.id, no)
	t.mu.Lock()
	p, r := t.pages[keyOf(f.id, no)], (*readRun)(nil)
	if p == nil && no < f.Pages() && t.loading < t.max/3 { // leave room for other readers
		if r = runs.Get().(*readRun); r.reserve(f, t, no, 1) == nil {
			p = r.pages[0]
			p.prefetched.Store(true)
			t.misses++
		}
	}
	busy := t.loading > prefetchesMax
	t.mu.Unlock()
	switch {
	case p == nil:
	case p.valid.Load():
		if f.IsCold() {
			f.cold.Add(-1)
		}
	case r == nil && started == nil:
		p.awaitRead()
	case r == nil:
		if !slices.Contains(started.frames, p) {
			started.frames = append(started.frames, p)
		}
	case started == nil || busy:
		r.read(f, t)
		runs.Put(r)
	default:
		started.frames = append(started.frames, p)
		r.readInBackground(f, t)
	}
}

// Has reports whether the pool has a page at the moment.
func (f *File) Has(no uint32) bool {
	p := f.pinCached(no)
	if p != nil {
		p.Release()
	}
	return p != nil
}

// GetCached is like Get, but returns nil where Get would wait for the disk or fail.
func (f *File) GetCached(no uint32) *Page {
	p := f.pinCached(no)
	if p != nil {
		f.pool.requests[(no+f.id)%hazardCount].Add(1)
		p.markAccessed(1)
	}
	return p
}

func (f *File) pinCached(no uint32) *Page {
	if no >= f.Pages() {
		return nil
	}
	key, found := keyOf(f.id, no), f.pool.lookasideSlot(f.id, no)
	if p := found.Load(); p != nil && p.pinIfValid(key) {
		return p
	}
	t := f.pool.shardOf(f.id, no)
	t.mu.Lock()
	defer t.mu.Unlock()
	if p := t.pages[key]; p != nil && p.pinIfValid(key) {
		found.Store(p)
		return p
	}
	return nil
}
