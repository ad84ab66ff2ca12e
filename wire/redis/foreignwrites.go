package redis

import (
	"sync"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
)

// foreignWrites handles the writes that no Redis command makes: those of memcache clients, of a restore into a running
// node, and of other nodes. It is the store's slab.Observer while any client has tracking on or watches a missing key. A
// command's own changes go through worker.noteChanges instead, which knows the writer and can order and combine the
// messages.
type foreignWrites struct {
	server   *Server
	mu       sync.Mutex // orders the calls of SetObserver
	observes bool       // guarded by mu
}

// observe must follow each change to the number of tracking clients or of watched missing keys.
func (x *foreignWrites) observe() {
	x.mu.Lock()
	defer x.mu.Unlock()
	srv := x.server
	if x.observes == (srv.tracking.Any() || srv.absences.Any()) {
		return
	}
	if x.observes = !x.observes; x.observes {
		srv.env.Store.SetObserver(x)
	} else {
		srv.env.Store.SetObserver(nil)
	}
}

// Written implements slab.Observer. It queues the messages at once, so no client can have read the new value yet.
func (x *foreignWrites) Written(loop int, slot, db uint16, name []byte) {
	srv := x.server
	// Whether the loop runs a command is not enough to know: a busy script lets the loop serve other clients.
	if loop != slab.NoLoop && srv.workers[loop].space.Holds(slot) {
		return
	}
	if srv.markKey(srv.absences, db, name); !srv.tracking.Any() {
		return
	}
	readers, watches := srv.tracking.Changed(string(name))
	for _, id := range readers {
		if srv.wantsInvalidation(nil, id, false) {
			srv.invalidate(nil, id, [][]byte{name})
		}
	}
	for _, watch := range watches {
		if srv.wantsInvalidation(nil, watch.Client, true) {
			srv.invalidate(nil, watch.Client, [][]byte{name})
		}
	}
}

// Flushed implements slab.Observer.
func (x *foreignWrites) Flushed() { x.server.invalidateAll(nil) }

// ServeBlocked serves the clients that are blocked on keys that a restore has stored. It must run on loop 0, between
// turns, with no key locked.
func (srv *Server) ServeBlocked() {
	w := srv.workers[0]
	w.current = &session{worker: w, peer: wire.Peer{FD: -1}} // takes the place of the client that wrote
	defer func() { w.current = nil }()
	w.call.NowMS = w.SeenUnixMS()
	w.call.StepMS = w.call.NowMS - w.SeenMS
	for _, k := range srv.waiters.All() {
		name := []byte(k.Name)
		w.current.db = k.DB
		w.space.Select(k.DB)
		w.names = append(w.names[:0], name)
		w.lockNames()
		w.serveKey(k.DB, name, true)
		w.unlock(nil)
		w.sendInvalidations()
	}
}
