package replica

import (
	"slices"

	"github.com/pandabeardb/panda/slab"
)

// If one node owns all slots, a command may change any of them, and a failover must keep either all of the command's
// changes or none. A command's changes are in one group, so:
//
//   - a frame holds whole groups, no matter how long the frame gets, and is applied or rejected as a whole;
//   - a new owner serves no slot until all slots are open and no frame is being applied;
//   - if another replica is ahead, a new owner takes either all of that replica's additional changes or none;
//   - a replica that fails to apply a frame does not serve as the owner if another replica can (torn.go).

// OneOwner reports whether the cluster has one owner for all slots.
func (r *Replicator) OneOwner() bool { return r.ownership.whole.Load() }

// servesWhole reports whether this node, as the owner of all slots, may begin to execute requests.
func (r *Replicator) servesWhole() bool {
	return r.ownership.closedCount.Load() == 0 && !r.applying.Load() && r.torn.Load() == nil
}

// beginWhole reports whether a frame may be applied, and blocks requests until endWhole. applyMu is held.
func (r *Replicator) beginWhole() bool {
	executes := func() bool {
		t := r.env.Router.Load()
		return t != nil && t.Owner(0) == r.env.Self() && r.ownership.closedCount.Load() == 0
	}
	if executes() {
		return false
	}
	r.applying.Store(true)
	return !executes()
}

func (r *Replicator) endWhole() {
	if r.applying.Swap(false) && r.ownership.executes(0) {
		r.env.Wake()
	}
}

// adoptDatabases makes this node use the owner's mapping of Redis databases to storage. It is called before the node
// receives a copy.
func (r *Replicator) adoptDatabases(loop int, nowMS int64) error {
	s := r.ownership.latestState()
	if s == nil || !s.OneOwner || slices.Equal(s.Databases, r.env.Store.Databases()) {
		return nil
	}
	var held slab.Held
	r.env.Store.Handle(loop).LockEvery(&held)
	defer held.Unlock()
	defer r.env.DatabasesChanged()
	return held.SetDatabases(s.Databases, nowMS)
}
