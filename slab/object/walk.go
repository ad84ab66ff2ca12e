package object

import "github.com/pandabeardb/panda/slab"

// Walk calls f with the selected database's keys in about the given number of index buckets, starting at `cursor`. It
// returns the next cursor, or 0 at the end. A key that exists throughout the walk is visited once. f must not call the
// Space.
// Either all keys or none must be locked.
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

// SetTime sets the current time, in milliseconds since the epoch, for a Walk without locks.
func (s *Space) SetTime(nowMS int64) {
	if s.nowMS = nowMS; s.late { // use a time that precedes every expiry, but maps to the same value on the access clock
		s.nowMS = nowMS%slab.AccessRoundMS - slab.AccessRoundMS
	}
}

// SetLate sets whether lookups find expired keys, starting with the next lock.
func (s *Space) SetLate(on bool) { s.late = on }

// Over reports whether an expiry time, in milliseconds since the epoch, has passed. 0 means no expiry.
func (s *Space) Over(atMS int64) bool { return atMS != 0 && atMS <= s.nowMS }

// SetNoTouch sets whether reads leave a key's idle time and frequency unchanged.
func (s *Space) SetNoTouch(on bool) { s.noTouch = on }
