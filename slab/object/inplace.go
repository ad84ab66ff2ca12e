package object

import (
	"math"
	"strconv"

	"github.com/pandabeardb/panda/slab"
)

// The methods in this file work on one unlocked key that was passed to Expect. They record no Change. Each method
// reports whether it could complete at once. If not, it has changed nothing, and the caller locks the key and uses the
// regular methods.

// Peeked is a string that Peek has found.
type Peeked = slab.Peeked

// Peek is like String, but reads a small string without a lock; see slab.Handle.Peek.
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

// Rewrite is a fast path for SetString without an expiry. The key must hold a bare string (slab.Item.Bare) of the same
// length.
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

// Increment adds 1 to a key's integer if that does not change the length of its text. It returns the new text, which is
// borrowed until the next call.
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
