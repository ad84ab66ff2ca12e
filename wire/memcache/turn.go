package memcache

import "github.com/pandabeardb/panda/wire"

// The option -R limits the number of requests in a turn. Reaching that limit counts in conn_yields, as in memcached.
// Without -R there is no such limit, because memcached's default of 20 would cost one write per 20 requests, or three
// extra writes for a pipeline of 64. The other limits of a turn are in wire/worker.

const settingsWork = 64 // work units charged for a reply of 100 lines

func (w *worker) beginTurn(s *session, out *wire.Out) {
	w.Begin(out, &s.fetches)
	w.traceTurn(s.fd)
	server := w.server
	w.DB, w.Strays = server.env.Store.CacheDatabase()
	if server.debugging.Load() {
		w.NowMS = server.now(out.NowMS)
	}
	w.hiding = server.partial.Load() && !w.separate()
	w.flushing = server.flushSecond.Load() != noFlush && server.flushDue(w.NowMS) || w.hiding
	w.requests = server.turnRequests
	w.sentAt = w.requests
}

func (w *worker) endTurn() {
	w.publish()
	w.End()
	if w.trace.streams != 0 {
		w.traceEnd()
	}
}

// turnOver reports whether the turn is over after a request.
func (w *worker) turnOver() bool {
	w.requests--
	return w.Done() || w.requests <= 0
}

// yield ends a turn that is used up. As in memcached, reaching the -R limit counts as a yield even if no input is left.
func (w *worker) yield(inputLeft bool) wire.Next {
	if inputLeft || w.requests <= 0 {
		w.count(connYields)
	}
	if inputLeft {
		return wire.Yield
	}
	return wire.More
}
