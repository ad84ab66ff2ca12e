package memcache

import (
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/binary"
)

// The reasons for which a write is refused.
const (
	textFewReplicas = "not enough replicas"
	textPartial     = "the data is incomplete until a full synchronization with the Redis master ends"
	textMisdirected = "UDP changes only the keys that this node owns: use TCP"
)

// SetPartial says whether Redis's keys are only a part of a master's dump. Clients that share those keys then see an
// empty cache that refuses writes. A miss is harmless, but add, incr and cas would act on a key's false absence, and the
// rest of the dump would undo a set or delete. Any goroutine may call SetPartial.
func (s *Server) SetPartial(isPartial bool) { s.partial.Store(isPartial) }

// hasPartialKeys is true from the start of a load to the end of the last turn that hides the keys.
func (w *worker) hasPartialKeys() bool { return w.hiding || w.server.partial.Load() && !w.separate() }

// cannotWrite reports whether a write must be passed to deferRequest.
func (w *worker) cannotWrite() bool { return w.CannotWrite() || w.hasPartialKeys() }

// deferRequest refuses a write request of n bytes, or leaves it unconsumed, to be retried when the log has room. A
// datagram cannot wait, and is dropped.
func (w *worker) deferRequest(s *session, n int) wire.Next {
	switch {
	case w.hasPartialKeys():
		return w.refuseWrite(s, textPartial)
	case w.server.env.RefusesWrites():
		return w.refuseWrite(s, textFewReplicas)
	case s.conn.datagrams != nil:
		return wire.Close
	}
	w.unread = n
	return wire.Full
}

// refuseWrite replies with an error, even to a quiet request. It closes the connection, because the request's body has
// not been read.
func (w *worker) refuseWrite(s *session, why string) wire.Next {
	if s.between == statePacket {
		w.explain(binary.TemporaryFailure, why)
	} else {
		w.replyAlways("SERVER_ERROR " + why + "\r\n")
	}
	return wire.Close
}
