package slab

// queue identifies an eviction queue of runs. New items are stored in runs of the small queue. When such a run is the
// victim, the items that were read move to runs of the main queue, and the others are evicted and remembered for a
// while (ghost.go). This is S3-FIFO (Yang et al., SOSP 2023) applied to runs instead of objects, so items need no links
// and eviction scans memory sequentially.
type queue uint8

const (
	queueSmall queue = iota // new items; a non-evicting store uses queueMain instead
	queueMain
	queueFixed // non-evictable items, and the heads of large items
	queueCount

	queueNone = queueCount // runs of the index and the ghost table
)

// runQueue is a queue of runs in order of age.
type runQueue struct {
	oldest uint32
	newest uint32
	runs   int
	// classes is the number of size classes with runs in the queue, and runsOf counts the runs of each.
	classes int
	runsOf  [256]int32
}

// enqueue appends a run to q as its newest. The arena is locked.
func (a *arena) enqueue(id uint32, q queue) {
	r := &a.runs[id]
	r.queue = q
	if q == queueNone {
		return
	}
	l := &a.queues[q]
	r.older, r.newer = l.newest, 0
	if l.newest != 0 {
		a.runs[l.newest].newer = id
	} else {
		l.oldest = id
	}
	l.newest = id
	l.runs++
	if l.runsOf[r.class]++; l.runsOf[r.class] == 1 {
		l.classes++
	}
}

// dequeue takes a run out of its queue. The arena is locked.
func (a *arena) dequeue(id uint32) {
	r := &a.runs[id]
	if r.queue == queueNone {
		return
	}
	l := &a.queues[r.queue]
	if r.older != 0 {
		a.runs[r.older].newer = r.newer
	} else {
		l.oldest = r.newer
	}
	if r.newer != 0 {
		a.runs[r.newer].older = r.older
	} else {
		l.newest = r.older
	}
	r.older, r.newer, r.queue = 0, 0, queueNone
	l.runs--
	if l.runsOf[r.class]--; l.runsOf[r.class] == 0 {
		l.classes--
	}
}

// requeue makes the victim the newest run of q, unless it has been freed meanwhile.
func (s *Store) requeue(v *victim, q queue) {
	a := &s.arena
	a.mu.Lock()
	if r := &a.runs[v.run]; r.class == v.class && r.queue == v.queue {
		a.dequeue(v.run)
		a.enqueue(v.run, q)
	}
	a.mu.Unlock()
}
