package replica

import (
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
)

type purged struct {
	db  uint16
	key []byte
}

type slotFilter func(slot uint16) bool

// newPurge returns a function that removes the items of the selected slots, a few buckets per call. The predicate
// selects the slots. The function collects the keys first, because the walk holds the shard lock. It checks the
// predicate again under each key's lock, because a newer sync may have stored the item meanwhile. It skips any slot
// that this node now owns. At the end, it calls `finish` with the slots that it has emptied, while applyMu is held.
func (r *Replicator) newPurge(loop int, selects slotFilter, finish func(emptied slotFilter)) func(*wire.Out) (done bool) {
	goes := func(slot uint16) bool { return selects(slot) && !r.ownership.mine.has(slot) }
	var cursor slab.Cursor
	var keys []purged
	return func(out *wire.Out) (done bool) {
		h := r.env.Store.Handle(loop)
		keys = keys[:0]
		done = h.Walk(&cursor, 0, purgeBuckets, func(it slab.Item) bool {
			if goes(uint16(it.Stamp() & slotMask)) {
				keys = append(keys, purged{it.DB(), append([]byte(nil), it.Key()...)})
			}
			return true
		})
		for _, k := range keys {
			key := h.Key(k.db, k.key)
			l := h.Lock(&key)
			if it, found := l.Find(0); found == slab.Hit && goes(key.Slot) { // at time 0, because the store may keep expired items
				l.Remove(it)
			}
			l.Unlock()
		}
		if !done || !r.applyMu.TryLock() {
			return false
		}
		defer r.applyMu.Unlock()
		finish(goes)
		out.Buf = append(out.Buf, replyApplied...)
		return true
	}
}
