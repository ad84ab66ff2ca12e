package slab

import "time"

// NoteHold records an upper bound on the time for which a command held shard locks. It is called only by code that
// measures the time anyway. Time during which the process was descheduled counts too, because other loops were waiting.
func (h *Handle) NoteHold(d time.Duration) {
	if int64(d) > h.longestHold.Load() {
		h.longestHold.Store(int64(d))
	}
}

// LongestHold returns the longest lock hold that NoteHold has recorded, including those of the sweep.
func (s *Store) LongestHold() time.Duration {
	longest := int64(0)
	for i := range s.handles {
		longest = max(longest, s.handles[i].longestHold.Load())
	}
	return time.Duration(longest)
}

// ForgetHolds resets LongestHold.
func (s *Store) ForgetHolds() {
	for i := range s.handles {
		s.handles[i].longestHold.Store(0)
	}
}
