package slab

import "math"

// RunUsage is the memory of the runs of one size class, by queue.
type RunUsage struct {
	ChunkBytes         int   // the chunk size; a whole run for pieces of large values
	Small, Main, Fixed int64 // bytes of runs, free chunks included
}

// RunUsage returns the memory of each size class that is in use, smallest first.
func (s *Store) RunUsage() (list []RunUsage) {
	a := &s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	add := func(class, chunk int) {
		bytes := func(q queue) int64 { return int64(a.queues[q].runsOf[class]) << runShift }
		u := RunUsage{chunk, bytes(queueSmall), bytes(queueMain), bytes(queueFixed)}
		if u.Small+u.Main+u.Fixed > 0 {
			list = append(list, u)
		}
	}
	for class := range s.classes.Count {
		add(class, int(s.classes.Size[class]))
	}
	add(classPiece, runSize)
	return list
}

// AllocatedChunks counts the chunks that are neither free nor cached, so that a test can detect a leak or a double
// free. It first frees the nodes of removed containers. No Handle may be in use.
func (s *Store) AllocatedChunks() (n int) {
	s.freeDead(math.MaxInt)
	for i := range s.handles {
		s.handles[i].freeSpare()
	}
	s.arena.mu.Lock()
	defer s.arena.mu.Unlock()
	for id := range s.arena.runs[:s.arena.fresh] {
		if r := &s.arena.runs[id]; r.class < maxClasses {
			n += int(s.classes.Cap[r.class]) - int(r.free)
		}
	}
	return n
}
