package object

import (
	"math"

	"github.com/pandabeardb/panda/slab"
)

// MaxKeyLen is the longest key, in bytes.
const MaxKeyLen = slab.MaxKeyLen

// Info is what is known of a key.
type Info struct {
	Type        Type
	ExpiresAtMS int64 // milliseconds since the epoch; 0: never
	IdleMS      int64 // since it was last used, before this look
	Frequency   int   // as Redis's LFU counter
	Bytes       int   // of memory
	Evictable   bool
}

// Info tells about a key; false: there is none of that name. It does not count as a use.
func (s *Space) Info(name []byte) (i Info, ok bool) {
	k := s.closed(name)
	l, it := s.look(k)
	defer l.Settle()
	if it.IsNil() {
		return i, false
	}
	i = Info{
		Type: typeOf(it), ExpiresAtMS: it.ExpiresAtMS(), IdleMS: it.IdleMS(s.nowMS), Frequency: l.Frequency(it, s.nowMS),
		Bytes: it.Size(), Evictable: it.Evictable(),
	}
	return i, true
}

// EvictionRank orders a key among those that the policy covers. The lowest should be evicted first.
func (s *Space) EvictionRank(name []byte) int64 {
	l, it := s.look(s.closed(name))
	defer l.Settle()
	if it.IsNil() {
		return math.MinInt64
	}
	return l.Rank(it, s.nowMS)
}

// Type is the type of a key; false: there is none of that name.
func (s *Space) Type(name []byte) (t Type, ok bool) {
	k := s.closed(name)
	l, it := s.look(k)
	defer l.Settle()
	if it.IsNil() {
		return 0, false
	}
	return typeOf(it), true
}

// Exists reports whether there is a key of that name.
func (s *Space) Exists(name []byte) bool {
	_, ok := s.Type(name)
	return ok
}

// Use notes that a key is in use, without a look at its value: TOUCH. false: there is none.
func (s *Space) Use(name []byte) bool {
	l, it := s.look(s.closed(name))
	defer l.Settle()
	if !it.IsNil() {
		l.Accessed(it, s.nowMS)
	}
	return !it.IsNil()
}

// Version differs whenever a key changed, for WATCH; 0: there is none.
func (s *Space) Version(name []byte) uint64 {
	l, it := s.look(s.closed(name))
	defer l.Settle()
	if it.IsNil() {
		return 0
	}
	const odd = 0x9e3779b97f4a7c15
	return it.Version() ^ uint64(it.ExpiresAtMS())*odd
}

// closed is the key of a name that nothing is open for writing by.
func (s *Space) closed(name []byte) *slab.Key {
	k := s.find(name)
	if s.used > 0 {
		if c := s.opened(k); c != nil {
			c.save()
		}
	}
	return k
}

// Remove removes a key, and reports whether it was there.
func (s *Space) Remove(name []byte) bool {
	k := s.find(name)
	if c := s.opened(k); c != nil {
		c.forget()
	}
	l := s.h.Under(k)
	defer l.Settle()
	it, found := l.Find(s.nowMS)
	if found != slab.Hit {
		l.Gone()
		return false
	}
	existed := !s.isExpiredHash(it)
	s.note(k, typeOf(it), Removed)
	l.Remove(it)
	return existed
}

// EndMaxMS is the latest end that a key can have, in 8,900 years.
const EndMaxMS = 1<<48 - 1

// Expire gives a key another end, in milliseconds since the epoch; 0: none. One that is over
// removes the key. false: there is none of that name.
func (s *Space) Expire(name []byte, atMS int64) (ok bool, err error) {
	if s.Over(atMS) {
		return s.Remove(name), nil
	}
	k := s.closed(name)
	l, it := s.look(k)
	defer l.Settle()
	if it.IsNil() {
		return false, nil
	}
	for range expireTries {
		if _, ok := l.Touch(it, atMS); ok {
			s.note(k, typeOf(it), Retimed)
			return true, nil
		}
		if s.h.MakeRoom() != nil {
			break
		}
	}
	return true, ErrMemory
}

// expireTries is how often room is made for the field: other loops may take it.
const expireTries = 16
