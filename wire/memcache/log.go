package memcache

import (
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
)

// Durability is what keeps a flush_all that is yet to come, given by the appliance.
type Durability struct {
	// SetState keeps what State made, in the log's order; nil: nothing is kept.
	SetState func(state []byte)
	// FlushAll is the store's and SetState together: a crash takes back both or neither.
	FlushAll func(state []byte)
}

// comeAgain leaves the whole request of n bytes unread. A datagram, for which nobody
// waits, is lost. A write that the cluster refuses ends its connection, because its body is unread.
func (w *worker) comeAgain(s *session, n int) wire.Next {
	if s.conn.datagrams != nil {
		return wire.Close
	}
	if w.server.env.RefusesWrites() {
		w.Out.Buf = append(w.Out.Buf, "SERVER_ERROR not enough replicas\r\n"...)
		return wire.Close
	}
	w.unread = n
	return wire.Full
}

// keepsState reports whether a flush_all that is yet to come outlives the process.
func (s *Server) keepsState() bool { return s.env.Durable != nil && s.env.Durable.SetState != nil }

// keepState keeps what a flush_all that is yet to come needs: the items' own state is
// in the log. flushing is held, or nobody else is there.
func (s *Server) keepState() {
	if s.keepsState() {
		s.env.Durable.SetState(s.flushState(s.flushSecond.Load()))
	}
}

// flushStore makes all that is there absent, and leaves second as what is yet to come.
// flushing is held.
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

// flushState is what is kept of a flush_all that covers second.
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

// KeptState are the fields for Env.Restored of what SetState was given last.
func KeptState(state []byte) (fields []slab.Field) {
	for line := range strings.Lines(string(state)) {
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		fields = append(fields, slab.Field{Name: name, Value: value})
	}
	return fields
}
