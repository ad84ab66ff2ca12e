package memcache

import (
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

// traceStreams lists the arguments of watch, in the order in which the new dialect matches prefixes.
var traceStreams = [...]struct {
	name    string
	streams stream
	new     bool // not in the old dialect
}{
	{"rawcmds", streamSilent, false},
	{"evictions", streamEvictions, false},
	{"fetchers", streamFetchers, false},
	{"mutations", streamMutations, false},
	{"sysevents", streamSilent, false},
	{"connevents", streamConnections, false},
	{"proxyreqs", streamSilent, false},
	{"proxyevents", streamSilent, false},
	{"proxyuser", streamSilent, false},
	{"deletions", streamDeletions, true},
}

// watch turns the session into a watcher. From then on, the session sends only trace lines, and discards its input.
func watch(w *worker, s *session) wire.Next {
	if w.dialect == ascii.Old {
		w.noteNoreply()
	}
	if w.server.config.WatchDisabled || s.conn.datagrams != nil {
		return w.reply("CLIENT_ERROR watch commands not allowed\r\n")
	}
	if w.pipelined() {
		return w.reply("ERROR cannot pipeline other commands before watch\r\n")
	}
	r := &w.request
	streams := streamFetchers
	if r.Len() > 1 {
		streams = 0
	}
	for i := 1; i < r.Len(); i++ {
		one := w.streamNamed(r.Token(i))
		if one == 0 {
			return w.reply(replyError)
		}
		streams |= one
	}
	t := &w.server.trace
	if s.watcher = t.add(w.server, w.Index, streams); s.watcher == nil {
		return w.reply("WATCHER_TOO_MANY log watcher limit reached\r\n")
	}
	s.state = stateWatch
	w.replyAlways(replyOK)
	return wire.Park
}

func (w *worker) streamNamed(token []byte) stream {
	for i := range traceStreams {
		if k := &traceStreams[i]; w.is(token, k.name) && (!k.new || w.dialect == ascii.New) {
			return k.streams
		}
	}
	return 0
}

// The method `pipelined` reports whether an earlier request's reply, even an empty one, is still unsent. After an mn
// command, all earlier replies count as sent.
func (w *worker) pipelined() bool {
	return w.requests != w.server.turnRequests && w.requests != w.sentAt || w.Start > 0
}

// Resume implements wire.Parked.
func (s *session) Resume(out *wire.Out) wire.Next {
	if s.state != stateWatch {
		if s.fetches.Awaits() {
			return wire.Wait
		}
		return wire.More
	}
	s.worker.server.trace.drain(s.watcher, out)
	return wire.Park
}

// traceClosed traces the end of the connection, and removes the session's watcher, if any.
func (s *session) traceClosed(why wire.Reason) {
	w, reason := s.worker, traceReasons[why]
	switch {
	case s.watcher != nil:
		w.server.trace.remove(w.server, s.watcher)
		s.watcher = nil
		reason = traceReasons[wire.ByError] // as in memcached
	case why == wire.BySession:
		reason = traceReasons[s.ending]
	}
	w.traceClose(&s.conn.peer, reason)
}
