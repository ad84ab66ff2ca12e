package replica

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// A replica of a single owner that fails to apply a frame may have a part of a command's changes, and cannot undo them.
// The owner reports the replica as stale, but may die first. The replica then executes no request, and passes the slots
// on to another replica. It serves them only if it has the last copy.

// tornPollEvery is how often a node with a torn frame checks who the owner is.
const tornPollEvery = 20 * time.Millisecond

// errTorn postpones a failover. Reconciling could drop the replica that has the whole frame, because it is ahead.
var errTorn = errors.New("this node has only a part of some changes, and passes the slots on")

// A tornFrame describes changes of which this node may have applied only some.
type tornFrame struct {
	owner route.NodeID      // the owner at that time
	last  map[uint16]uint64 // the stamp of each slot's last change, until the slot is repaired; guarded by applyMu
}

// noteTorn records that records could not be applied, because one of them has failed. applyMu is held.
func (r *Replicator) noteTorn(records []byte, failed *record.Record) {
	table := r.env.Router.Load()
	if !r.OneOwner() || table == nil {
		return
	}
	t := r.torn.Load()
	if t == nil {
		t = &tornFrame{owner: table.Owner(0), last: map[uint16]uint64{}}
		r.torn.Store(t)
		r.running.Go(func() { r.watchTorn(t) })
	}
	for len(records) > 0 {
		_, stamp, n := record.Peek(records)
		slot := uint16(stamp & slotMask)
		t.last[slot], records = max(t.last[slot], stamp), records[n:]
	}
	if failed.Kind == record.KindChange { // a repetition cannot repair it; see ownership.halfApplied
		t.last[uint16(failed.Stamp&slotMask)] = math.MaxUint64
	}
}

// isTorn reports whether a slot has changes of a torn frame. applyMu is held.
func (r *Replicator) isTorn(slot uint16) bool {
	t := r.torn.Load()
	return t != nil && t.last[slot] != 0
}

// isHalfApplied reports whether a container in a slot has only a part of a change. The torn frame also records this,
// because a node that inherits a slot may still yield it. applyMu is held.
func (r *Replicator) isHalfApplied(slot uint16) bool {
	t := r.torn.Load()
	return r.ownership.halfApplied.has(slot) || t != nil && t.last[slot] == math.MaxUint64
}

// repairTorn records that a slot has all of a torn frame's changes, or none. applyMu is held.
func (r *Replicator) repairTorn(slot uint16) {
	if t := r.torn.Load(); t != nil {
		if delete(t.last, slot); len(t.last) == 0 {
			r.torn.Store(nil)
		}
	}
}

// repairTornBy is called with applied records, which may repeat those of a torn frame. applyMu is held.
func (r *Replicator) repairTornBy(records []byte) {
	for t := r.torn.Load(); t != nil && len(records) > 0; {
		_, stamp, n := record.Peek(records)
		if slot := uint16(stamp & slotMask); t.last[slot] == stamp {
			r.repairTorn(slot)
		}
		records = records[n:]
	}
}

// watchTorn runs until a torn frame is repaired or accepted.
func (r *Replicator) watchTorn(t *tornFrame) {
	stopped, stop := r.stopContext()
	defer stop()
	defer r.env.Wake()
	for r.torn.Load() == t {
		ctx, cancel := context.WithTimeout(stopped, voterTimeout)
		err := r.resolveTorn(ctx, t)
		cancel()
		wait := tornPollEvery
		if err != nil {
			r.env.Log.Warn("could not yet report that this node has only a part of some changes", "error", err)
			wait = reportRetry
		}
		select {
		case <-stopped.Done():
			return
		case <-time.After(wait):
		}
	}
}

// resolveTorn acts if the owner that sent a torn frame has been replaced.
func (r *Replicator) resolveTorn(ctx context.Context, t *tornFrame) error {
	s, self := r.ownership.latestState(), r.env.Self()
	switch {
	case s == nil || s.Table == nil:
	case s.Table.Owner(0) == self:
		if s.HasSuccessor() {
			if err := r.env.Yield(ctx); !errors.Is(err, errors.ErrUnsupported) {
				return err
			}
		}
		if r.torn.CompareAndSwap(t, nil) {
			r.env.Log.Error("this node takes over although it could not apply all of the last changes, because no other replica can: a command or transaction may be incomplete")
			r.env.Wake()
		}
	case s.Table.Owner(0) != t.owner:
		r.applyMu.Lock()
		slots := slices.Sorted(maps.Keys(t.last))
		r.applyMu.Unlock()
		if slices.ContainsFunc(slots, func(slot uint16) bool { return s.Table.Has(slot, self) }) {
			return r.env.ReportStale(ctx, &topology.Copy{To: self, Slots: slots})
		}
	}
	return nil
}
