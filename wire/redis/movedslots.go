package redis

import (
	"sync"

	"github.com/pandabeardb/panda/slab/slots"
)

// SlotsChanged must be called after each new slot table has taken effect. It ends what depends on the slots that the
// node owned before. Any goroutine may call it.
func (srv *Server) SlotsChanged() {
	srv.noteMovedChannels()
	srv.checkReplicatedSlots()
	if !srv.tracking.Any() || !srv.env.Cluster.Partial() {
		return
	}
	for _, s := range srv.clients.all() {
		if t := s.shown.tracking.Load(); t != nil && t.broadcast { // it would miss the changes on other nodes
			s.kill(nil)
		}
	}
}

// replicatedSlots are the slots whose changes this server's Redis replicas receive.
type replicatedSlots struct {
	mu    sync.Mutex
	owned [slots.Count / 8]byte // a bit for each slot
}

// checkReplicatedSlots makes the replicas start over if the node has gained or lost a slot since the last call. Their
// stream has neither the keys that come with a slot, nor the changes that another owner makes.
func (srv *Server) checkReplicatedSlots() {
	x := &srv.replicatedSlots
	x.mu.Lock()
	defer x.mu.Unlock()
	before := x.owned
	owns := func(uint16) bool { return true }
	if srv.isMember() {
		owns, _ = srv.env.Cluster.OwnSlots()
	}
	clear(x.owned[:])
	for slot := range uint16(slots.Count) {
		if owns(slot) {
			x.owned[slot/8] |= 1 << (slot % 8)
		}
	}
	if x.owned != before {
		srv.resyncReplicas()
	}
}
