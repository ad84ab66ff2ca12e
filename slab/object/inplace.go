package object

import (
	"math"
	"strconv"

	"github.com/pandabeardb/panda/slab"
)

// These methods work on one key that was passed to Expect and is not locked, and record no Change. Each reports whether
// it could complete at once. If not, nothing has happened, and the caller locks the key and uses the other methods.

// Peeked is a string that Peek has found.
type Peeked = slab.Peeked

// Peek is String without a lock, for a small string: see slab.Handle.Peek.
func (s *Space) Peek(key int, nowMS int64, p *Peeked) (found, ok bool) {
	k := s.foreseen(key)
	if k == nil {
		return false, false
	}
	lookup, ok := s.h.Peek(k, nowMS, p)
	return lookup == slab.Hit, ok
}

// foreseen returns the key that Expect registered under this number, or nil if its database has changed since.
func (s *Space) foreseen(key int) *slab.Key {
	if k := &s.ahead[key]; k.DB == s.db && s.shared.databases.Load() == s.mapping {
		s.next = key
		return k
	}
	return nil
}

// Rewrite is SetString without an expiry, for a key that holds a bare string (slab.Item.Bare) of the same length.
func (s *Space) Rewrite(key int, value []byte, nowMS int64) bool {
	k, e := s.foreseen(key), &s.inPlace
	if k == nil || !s.h.TryInPlace(k, nowMS, e) {
		return false
	}
	if !e.Bare || len(e.Value) != len(value) {
		e.Cancel()
		return false
	}
	copy(e.Value, value)
	s.h.Commit(e, nowMS, false)
	return true
}

// Increment adds 1 to a key's integer if its text keeps its length, and returns that text. It is borrowed until the
// next call.
func (s *Space) Increment(key int, nowMS int64) (text []byte, ok bool) {
	k, e := s.foreseen(key), &s.inPlace
	if k == nil || !s.h.TryInPlace(k, nowMS, e) {
		return nil, false
	}
	n, ok := ParseInt(e.Value)
	if ok && n < math.MaxInt64 {
		s.number = strconv.AppendInt(s.number[:0], n+1, 10)
		if len(s.number) == len(e.Value) {
			copy(e.Value, s.number)
			s.h.Commit(e, nowMS, true)
			return s.number, true
		}
	}
	e.Cancel()
	return nil, false
}
