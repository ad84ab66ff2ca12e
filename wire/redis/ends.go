package redis

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/slab/slots"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// A key "ends" when it expires or is evicted, without a command removing it. The store reports this under the key's
// lock, but only while some client needs the report: a subscriber of such events, a client that tracks keys, or a
// client blocked in a command such as XREADGROUP. The events of ended keys are published before any later event, so the
// events of one key keep their order.

// The type `ends` holds the ended keys that the store has reported since the last tick.
type ends struct {
	wanted      atomic.Bool // the store is reporting ended keys
	unpublished atomic.Bool // the list has keys whose events have not been published

	mu        sync.Mutex // no other lock is taken while it is held
	list      []ended
	published int
	lost      bool // list has overflowed
}

type ended struct {
	db      uint16 // the client database number
	name    []byte
	evicted bool
}

// endedKeysMax limits the ended keys that wait for a tick. About 100 MB of keys can end between two ticks.
const endedKeysMax = 1 << 20

// watchEnds turns the store's reports of ended keys on or off, depending on whether any client needs them. Subscribers
// and tracking clients also need keys to expire on time.
func (srv *Server) watchEnds() {
	x := &srv.ends
	x.mu.Lock()
	defer x.mu.Unlock()
	events := command.Class(srv.knobs.events.Load())
	srv.env.Store.ExpirePromptly(events&command.ClassExpired != 0 || srv.tracking.Any())
	wanted := events&(command.ClassExpired|command.ClassEvicted) != 0 || srv.tracking.Any() || srv.waiters.Any()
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
	if len(x.list) == endedKeysMax {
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

// processEndedKeys publishes the events of keys that have ended since the last tick.
func (w *worker) processEndedKeys() {
	srv := w.server
	if srv.watchEnds(); srv.hasSlowScript() {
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
	w.emptied = (srv.haveSlotsMoved() || lost) && srv.tracking.Any()
	if len(w.stale) > 0 || w.emptied {
		w.sendInvalidations()
	}
}

// endWaits unblocks the XREADGROUP commands that are waiting on a stream that no longer exists.
func (w *worker) endWaits(db uint16, name []byte) {
	for _, t := range w.server.waiters.Of(db, name) {
		if t.row.Name != "xreadgroup" {
			continue
		}
		w.call.NowMS = w.SeenUnixMS()
		w.call.StepMS = w.call.NowMS - w.SeenMS
		w.space.Lock(name, w.call.NowMS)
		w.serve(t, name)
		w.replyToServed()
		w.space.Unlock()
	}
}

// checkedStreamsMax is how many of the keys with blocked clients one tick checks, in about 0.1 ms.
const checkedStreamsMax = 256

// checkAwaitedStreams unblocks the XREADGROUP commands whose stream was removed or replaced by something other than a
// Redis command, such as a memcache client. Observing all writes instead would slow them down.
func (w *worker) checkAwaitedStreams() {
	srv := w.server
	if !srv.waiters.Any() || srv.hasSlowScript() || srv.pause.active(w.SeenMS) || w.current != nil {
		return
	}
	for _, k := range srv.waiters.Sample(checkedStreamsMax, func(t *waiter) bool { return t.row.Name == "xreadgroup" }) {
		if name := []byte(k.Name); w.lacksStream(k.DB, name) {
			w.endWaits(k.DB, name)
		}
	}
}

// lacksStream reports whether a key of this node is missing or not a stream. It reports false if the key is busy.
func (w *worker) lacksStream(db uint16, name []byte) bool {
	if w.server.isMember() && !w.server.env.Cluster.Owns(slots.Of(name)) {
		return false
	}
	w.space.Select(db)
	defer w.space.Forget()
	if !w.space.TryLock(w.space.Expect(name), w.SeenUnixMS()) {
		return false
	}
	defer w.space.Unlock()
	kind, exists := w.space.Type(name)
	return !exists || kind != object.TypeStream
}
