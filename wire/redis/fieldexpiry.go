package redis

import (
	"slices"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire/redis/hashes"
)

// Commands hide expired hash fields, and the store's sweep reports the hashes that have such fields. Each tick removes
// some of these fields in the same way as a command would, so that the removal reaches the log, replicas and
// subscribers. A replica leaves this work to the key's master or owner.
const (
	expiredFieldsPerLock = 256  // about 0.2 ms
	expiredFieldsSteps   = 1024 // per tick, for hashes with a few fields each
	expiredFieldsBatches = 16   // per tick, for large hashes
)

// removeExpiredFields removes one tick's share of the expired fields.
func (w *worker) removeExpiredFields() {
	srv := w.server
	if srv.replica.Active() || srv.debug.passive.Load() || srv.debug.paused.Load() || srv.pause.active(w.SeenMS) || w.current != nil || w.LogIsFull() {
		return
	}
	for _, k := range w.Handle.DueKeys() {
		if len(w.due) < expiredFieldsSteps {
			w.due = append(w.due, k)
		}
	}
	done := 0
	for batches := 0; done < len(w.due) && batches < expiredFieldsBatches; {
		if w.removeExpiredOf(&w.due[done]) {
			batches++
		} else {
			done++
		}
	}
	w.due = slices.Delete(w.due, 0, done)
}

// removeExpiredOf removes some expired fields of a hash, and reports whether more remain. A key whose shard is busy is
// left to the next round of the sweep.
func (w *worker) removeExpiredOf(k *slab.DueKey) (more bool) {
	srv, c, db := w.server, &w.call, w.server.clientDB(k.DB)
	if cluster := srv.env.Cluster; cluster != nil && cluster.Member() && !cluster.Owns(k.Slot) {
		return false
	}
	w.space.Select(db)
	defer w.space.Forget()
	if !w.space.TryLock(w.space.Expect(k.Name), w.SeenUnixMS()) {
		return false
	}
	c.Events = c.Events[:0]
	w.space.SetNoTouch(true)
	more = hashes.RemoveExpired(c, k.Name, expiredFieldsPerLock)
	w.space.SetNoTouch(false)
	w.space.End()
	if w.made.Add(int64(len(w.space.Changes()))); srv.tracking.Any() {
		w.noteChanges(w.space.Changes())
	}
	w.notifyIn(db, c.Events)
	if w.space.Unlock(); len(w.stale) > 0 {
		w.sendInvalidations()
	}
	return more
}
