package memcache

import "strconv"

// A request can span several turns: its value arrives in pieces, or it waits for the client, for flash or for the log.
// In a cluster, its key may move to another node meanwhile. cluster/forward and cluster/link then take the request back
// between two turns, with the methods in this file.

// IsIdle reports whether the session is between requests. A request whose input was left unconsumed has not begun.
func (s *session) IsIdle() bool { return s.state == s.between }

// AwaitsKeys reports whether the unconsumed input begins with the remaining keys of a get.
func (s *session) AwaitsKeys() bool { return s.state == stateKeys }

// Retract cancels the unfinished request, if any, without a reply. For a store command it appends the data received so
// far to dst; for a get, the command to put before the remaining keys. It returns false, and changes nothing, if the
// request is of another kind or has already failed.
func (s *session) Retract(dst []byte) (_ []byte, ok bool) {
	switch s.state {
	case s.between:
	case stateBody:
		dst = s.store.appendReceived(dst)
		s.worker.Handle.Discard(s.store.item)
		s.store = store{}
	case stateKeys:
		dst = s.appendVerb(dst)
	default:
		return dst, false
	}
	s.worker.Drop(&s.fetches)
	s.state, s.scanned = s.between, 0
	return dst, true
}

// appendReceived appends the part of the data block that has arrived.
func (st *store) appendReceived(dst []byte) []byte {
	n := min(st.got, st.len)
	for off := 0; off < n; {
		segment := st.item.Segment(off)
		dst = append(dst, segment[:min(len(segment), n-off)]...)
		off += len(segment)
	}
	return append(dst, st.end[:st.got-n]...)
}

// appendVerb appends the current get's command line up to the first key.
func (s *session) appendVerb(dst []byte) []byte {
	name := "get"
	if s.keys.touch {
		name = "gat"
	}
	if dst = append(dst, name...); s.keys.cas {
		dst = append(dst, 's')
	}
	if s.keys.touch {
		dst = strconv.AppendInt(append(dst, ' '), int64(s.exptime), 10)
	}
	return append(dst, ' ')
}

// Abandon implements link.Abandoner. A gat that has expired its earlier keys cannot run again, because it would miss
// them. Its reply ends with an error instead, and its remaining keys are left alone.
func (s *session) Abandon() bool {
	if k := &s.keys; s.state == stateKeys && k.touch && k.expiresAtMS != 0 && k.expiresAtMS <= s.worker.NowMS {
		s.worker.Drop(&s.fetches)
		s.state, s.verdict = stateDiscard, replyMoved
	}
	return s.IsIdle() || s.state == stateBody || s.state == stateKeys
}
