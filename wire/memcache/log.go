package memcache

import (
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/slab"
)

// Durability persists a pending flush_all. The appliance provides it.
type Durability struct {
	// SetState writes the protocol's state to the log. If it is nil, the state is not persisted.
	SetState func(state []byte)
	// FlushAll flushes the store and sets the state atomically: after a crash, both have happened or neither.
	FlushAll func(state []byte)
}

// keepsState reports whether a pending flush_all survives a restart.
func (s *Server) keepsState() bool { return s.env.Durable != nil && s.env.Durable.SetState != nil }

// keepState persists a pending flush_all; the items themselves are already in the log. The caller holds s.flushing, or
// has exclusive access to s.
func (s *Server) keepState() {
	if s.keepsState() {
		s.env.Durable.SetState(s.flushState(s.flushSecond.Load()))
	}
}

// flushStore invalidates all items, and records a pending flush that covers the given second. The caller holds
// s.flushing.
func (s *Server) flushStore(second int64) {
	db, strays := s.env.Store.CacheDatabase()
	if strays {
		s.env.Store.FlushCache()
	}
	switch shared := db == 0; {
	case shared && s.keepsState():
		s.env.Durable.FlushAll(s.flushState(second))
	case shared:
		s.env.Store.FlushAll()
	case s.keepsState():
		s.env.Durable.SetState(s.flushState(second))
	}
	s.flushSecond.Store(second)
}

// flushState encodes the persistent state for a pending flush_all that covers the given second.
func (s *Server) flushState(second int64) []byte {
	state := appendState(appendState(nil, stateFlush, second), stateOldest, s.oldestMS.Load())
	s.keptMarks.Store(s.env.Store.CacheMarkChanges())
	if marks := s.cacheMarksText(); marks != "" {
		state = append(state, stateCacheMarks+" "+marks+"\n"...)
	}
	return state
}

func appendState(b []byte, name string, n int64) []byte {
	b = append(append(b, name...), ' ')
	return append(strconv.AppendInt(b, n, 10), '\n')
}

// KeptState takes the last state that was passed to SetState, and decodes it into fields for Env.Restored.
func KeptState(state []byte) (fields []slab.Field) {
	for line := range strings.Lines(string(state)) {
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		fields = append(fields, slab.Field{Name: name, Value: value})
	}
	return fields
}
