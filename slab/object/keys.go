package object

import (
	"math"

	"github.com/pandabeardb/panda/slab"
)

// MaxKeyLen is the longest key, in bytes.
const MaxKeyLen = slab.MaxKeyLen

// Info describes a key.
type Info struct {
	Type        Type
	ExpiresAtMS int64 // milliseconds since the epoch; 0: never
	IdleMS      int64 // time since the last access before this call
	Frequency   int   // an estimate of Redis's LFU counter
	Bytes       int   // memory used
	Evictable   bool
}

// Info describes a key, or returns false if it does not exist. The call does not count as an access.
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

// EvictionRank returns a key's rank among the keys that the eviction policy covers. The key with the lowest rank should
// be evicted first.
func (s *Space) EvictionRank(name []byte) int64 {
	l, it := s.look(s.closed(name))
	defer l.Settle()
	if it.IsNil() {
		return math.MinInt64
	}
	return l.Rank(it, s.nowMS)
}

// Type returns the type of a key, or false if it does not exist.
func (s *Space) Type(name []byte) (t Type, ok bool) {
	k := s.closed(name)
	l, it := s.look(k)
	defer l.Settle()
	if it.IsNil() {
		return 0, false
	}
	return typeOf(it), true
}

// Exists reports whether a key exists.
func (s *Space) Exists(name []byte) bool {
	_, ok := s.Type(name)
	return ok
}

// Use records an access to a key without reading its value, for TOUCH. It reports whether the key exists.
func (s *Space) Use(name []byte) bool {
	l, it := s.look(s.closed(name))
	defer l.Settle()
	if !it.IsNil() {
		l.Accessed(it, s.nowMS)
	}
	return !it.IsNil()
}

// Version returns a number that changes whenever the key does, for WATCH. It is 0 for a missing key.
func (s *Space) Version(name []byte) uint64 {
	l, it := s.look(s.closed(name))
	defer l.Settle()
	if it.IsNil() {
		return 0
	}
	const odd = 0x9e3779b97f4a7c15
	return it.Version() ^ uint64(it.ExpiresAtMS())*odd
}

// The method `closed` returns the key for a name, after saving any container that is open for writing under that name.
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

// EndMaxMS is the latest expiry time that a key can have, in about 8,900 years.
const EndMaxMS = 1<<48 - 1

// Expire sets a key's expiry time in milliseconds since the epoch, or removes it if atMS is 0. A time in the past
// removes the key. Expire returns false if the key does not exist.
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

// expireTries is the number of attempts to make room for the expiry field, since other loops may take the freed memory.
const expireTries = 16
