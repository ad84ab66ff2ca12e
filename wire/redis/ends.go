package redis

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// Keys end without a command: their time is over, or memory is needed. The store reports that under the key's lock,
// while somebody wants to know: subscribers of such events, clients that track keys, and readers of a stream's group.
// The events of ended keys are published before any later event, so those of one key keep their order.

// ends is what the store has reported since the last tick.
type ends struct {
	wanted      atomic.Bool // the store reports
	unpublished atomic.Bool // list has keys whose events have not been published

	mu        sync.Mutex // nothing is taken under it
	list      []ended
	published int
	lost      bool // there were too many
}

type ended struct {
	db      uint16 // the client's
	name    []byte
	evicted bool
}

// endsMost bounds what waits for a tick: some 100 MB of memory could end in that time.
const endsMost = 1 << 20

// watchEnds has the store report ended keys while somebody wants to know.
func (srv *Server) watchEnds() {
	x := &srv.ends
	x.mu.Lock()
	defer x.mu.Unlock()
	wanted := command.Class(srv.knobs.events.Load())&(command.ClassExpired|command.ClassEvicted) != 0 || srv.tracking.Any() || srv.waiters.Any()
	switch {
	case x.wanted.Swap(wanted) == wanted:
	case wanted:
		srv.env.Store.ReportEnds(srv.noteEnd)
	default:
		srv.env.Store.ReportEnds(nil)
	}
}

func (srv *Server) noteEnd(it slab.Item, kind slab.Kind) {
	if it.DB() == slab.CacheDB {
		return
	}
	x := &srv.ends
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(x.list) == endsMost {
		x.lost = true
		return
	}
	x.list = append(x.list, ended{srv.clientDB(it.DB()), slices.Clone(it.Key()), kind == slab.KindEvict})
	x.unpublished.Store(true)
}

// publishEnds publishes the events of the keys that have ended so far.
func (w *worker) publishEnds() {
	x := &w.server.ends
	if !x.unpublished.Load() {
		return
	}
	defer w.unlockMessages(w.lockMessages())
	x.mu.Lock()
	list := slices.Clip(x.list[x.published:])
	x.mu.Unlock()
	for _, e := range list {
		event := command.Event{Class: command.ClassExpired, Name: "expired", Key: e.name}
		if e.evicted {
			event.Class, event.Name = command.ClassEvicted, "evicted"
		}
		w.publishEvent(e.db, event)
	}
	x.mu.Lock()
	x.published += len(list)
	x.unpublished.Store(x.published < len(x.list))
	x.mu.Unlock()
}

// takePublished returns the ended keys whose events have been published.
func (x *ends) takePublished() (list []ended, lost bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	list, lost = x.list[:x.published], x.lost
	x.list, x.published, x.lost = slices.Clone(x.list[x.published:]), 0, false
	return list, lost
}

// tellEnds publishes the events of keys that have ended since the last tick.
func (w *worker) tellEnds() {
	srv := w.server
	if srv.watchEnds(); srv.oldestScript() != nil { // a script's events are published after it
		return
	}
	w.publishEnds()
	list, lost := srv.ends.takePublished()
	for _, e := range list {
		if srv.waiters.Any() {
			w.endWaits(e.db, e.name)
		}
		if srv.tracking.Any() {
			w.noteChanges([]object.Change{{DB: e.db, Name: e.name, What: object.Removed}})
		}
	}
	w.emptied = lost && srv.tracking.Any()
	if len(w.stale) > 0 || w.emptied {
		w.tellChanges()
	}
}

// endWaits ends the commands that cannot go on without a key.
func (w *worker) endWaits(db uint16, name []byte) {
	for _, t := range w.server.waiters.Of(db, name) {
		if t.row.Name != "xreadgroup" {
			continue
		}
		w.call.NowMS = w.SeenMS
		w.space.Lock(name, w.SeenMS)
		w.serve(t, name)
		w.replyToServed()
		w.space.Unlock()
	}
}
