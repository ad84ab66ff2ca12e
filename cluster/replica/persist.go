package replica

import (
	"context"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// The data directory's log holds replicated changes as well as this node's own, so each node recovers its replicas
// after a cluster-wide power failure. If replies are configured to wait for the disk at level quorum, they wait for the
// disks of all replicas, so every possible next owner has every acknowledged change.

// logApplied appends applied records to the data directory's log, in the order of application.
func (r *Replicator) logApplied(lists ...[]byte) {
	for _, records := range lists {
		if r.env.HasLog && len(records) > 0 {
			r.env.Stream.Keep(records)
		}
	}
}

// logRefused logs what a loop has changed before it failed to apply the records. This node may become the owner before
// it gets a full copy. Its own changes then build on the keys in memory, and recovery must arrive at the same keys.
func (r *Replicator) logRefused(loop int, records []byte, failed *record.Record) {
	if !r.env.HasLog {
		return
	}
	applied := r.loops[loop].players.Applied(records)
	r.logApplied(r.appendRefusedKey(applied, loop, failed)) // one call, so that a crash leaves all parts of a container or none
}

// appendRefusedKey appends the records that describe what a failed change has done to its key.
func (r *Replicator) appendRefusedKey(records []byte, loop int, failed *record.Record) []byte {
	h := r.env.Store.Handle(loop)
	key := h.Key(uint16(failed.DB), failed.Key)
	if failed.Kind != record.KindChange || uint64(key.Slot) != failed.Stamp&slotMask { // recovery would refuse a key of another slot too
		return records
	}
	batch, exists := r.env.Stream.NewBatch(), false
	defer batch.Clear()
	h.Look(&key, 0, func(it slab.Item) { // at time 0, because the store may keep expired items
		if exists = true; it.IsObject() && it.Stamp() == failed.Stamp { // the container has a part of the change
			addContainer(batch, it)
		}
	})
	if !exists { // a string is removed if it cannot be read from flash
		batch.Put(&record.Record{Kind: record.KindEvict, Stamp: failed.Stamp, DB: failed.DB, Key: failed.Key})
	}
	for _, chunk := range batch.AppendChunks(nil) {
		for e := range chunk.All() {
			records = append(records, e.Bytes(nil)...)
		}
	}
	return records
}

// logClosesGroups reports whether the log's writer closes the groups. It does so if there is a log and replies wait for
// other nodes.
func (r *Replicator) logClosesGroups() bool { return r.env.HasLog && r.env.Confirmed != nil }

// batchWaitMax limits the time for which changes are batched. A follower that takes longer to acknowledge may be
// partitioned.
const batchWaitMax = 100 * time.Millisecond

// isBatching reports whether new changes are held until those in flight are acknowledged, and then sent together. Each
// frame waits for the follower's disk. If the owner's disk is faster, sending one frame per group would build up a
// queue on the follower.
func (snd *sender) isBatching() bool {
	return snd.env.Logged != nil && len(snd.commitPoints) > 0 && len(snd.syncs) == 0 && time.Since(snd.commitPoints[0].at) < batchWaitMax
}

// Passed must be called when the log has written another group.
func (r *Replicator) Passed() {
	for i := range r.loops {
		if r.loops[i].waits.Swap(false) {
			r.env.WakeLoop(i)
		}
	}
	r.nudge()
}

// waitLogged waits until all changes applied so far are on disk, because clients will see them next.
func (r *Replicator) waitLogged(ctx context.Context) error {
	if r.env.Logged == nil {
		return nil
	}
	for given, _ := r.env.Stream.Kept(); ; {
		if _, logged := r.env.Stream.Kept(); logged >= given {
			return nil
		}
		r.env.Stream.Flush()
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Millisecond):
		}
	}
}

// logFlush logs that slots are empty up to the given sequences.
func (r *Replicator) logFlush(slots *slotSet, upTo *[route.Slots]uint64) {
	var marks []uint64
	for slot := range slots.all {
		marks = append(marks, upTo[slot]<<slotBits|uint64(slot))
	}
	r.logApplied(record.Append(nil, effects.FlushRecord(marks)))
}

// logDiscard logs that a reset has emptied slots. The reset's deletions do not suffice, because the log may also
// contain keys that were flushed or had expired, and so were no longer in memory. The record must follow the last
// deletion: a snapshot that begins after the record must not see the old items. applyMu is held, so the record precedes
// the items of any later round.
func (r *Replicator) logDiscard(emptied slotFilter) {
	var marks []byte
	for slot := range uint16(route.Slots) {
		if emptied(slot) {
			marks = record.AppendMark(marks, uint64(slot))
		}
	}
	r.logApplied(record.Append(nil, &record.Record{Kind: record.KindDiscard, Value: marks}))
}
