package slab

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
