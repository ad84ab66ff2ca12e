package redis

import (
	"sync"

	"github.com/pandabeardb/panda/slab"
)

// foreignWrites sends the invalidations for writes that no Redis command makes: those of memcache clients, of a restore
// into a running node, and of other nodes. It is the store's slab.Observer while any client has tracking on. A command's
// own changes go through worker.noteChanges instead, which knows the writer and can order and combine the messages.
type foreignWrites struct {
	server *Server
	mu     sync.Mutex // orders the calls of SetObserver
}

// observe must follow each change to the number of tracking clients.
func (x *foreignWrites) observe() {
	x.mu.Lock()
	defer x.mu.Unlock()
	if srv := x.server; srv.tracking.Any() {
		srv.env.Store.SetObserver(x)
	} else {
		srv.env.Store.SetObserver(nil)
	}
}

// Written implements slab.Observer. It queues the messages at once, so no client can have read the new value yet.
func (x *foreignWrites) Written(loop int, slot uint16, name []byte) {
	srv := x.server
	// Whether the loop runs a command is not enough to know: a busy script lets the loop serve other clients.
	if loop != slab.NoLoop && srv.workers[loop].space.Holds(slot) {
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
