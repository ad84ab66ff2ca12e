package object

import "github.com/pandabeardb/panda/slab"

// Walk shows f the keys of the selected database from a cursor on, of about so many buckets of some
// keys each, and returns the next cursor, 0 at the end. What is there from the first call to the last
// is shown once. f must not call the Space. Either all keys are locked, or none.
func (s *Space) Walk(cursor uint64, buckets int, f func(name []byte, t Type)) (next uint64) {
	locked := s.held.Any()
	if locked && !s.held.Every() {
		panic("BUG: object: Walk with some keys locked")
	}
	if locked {
		s.End()
	}
	return s.h.Scan(s.db, cursor, s.nowMS, buckets, locked, func(it slab.Item) {
		if !s.isExpiredHash(it) {
			f(it.Key(), typeOf(it))
		}
	})
}

// SetTime is the time for a Walk that nothing is locked for: milliseconds since the epoch.
func (s *Space) SetTime(nowMS int64) {
	if s.nowMS = nowMS; s.late { // before all ends, and for the clock of accesses the same
		s.nowMS = nowMS%slab.AccessRoundMS - slab.AccessRoundMS
	}
}

// SetLate has keys be found, however long ago they ended, from the next lock on.
func (s *Space) SetLate(on bool) { s.late = on }

// Over reports whether a key with this end, in milliseconds since the epoch, is not found any more; 0: none.
func (s *Space) Over(atMS int64) bool { return atMS != 0 && atMS <= s.nowMS }

// SetNoTouch says whether reading a key leaves its idle time and its frequency as they are.
func (s *Space) SetNoTouch(on bool) { s.noTouch = on }
