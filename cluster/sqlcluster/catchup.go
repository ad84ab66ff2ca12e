package sqlcluster

import (
	"fmt"
	"slices"
	"time"
)

const (
	// catchUpRetry is how often a replica that has no usable data is asked again whether it has caught up.
	catchUpRetry = 100 * time.Millisecond

	// electionWait is how long after opening a replica CheckCaughtUp waits for its shard to have a leader.
	electionWait = 10 * time.Second
)

// awaitCatchUp waits until a replica has caught up, and records that. It ends early if the replica is closed.
func (k *keeper) awaitCatchUp(r *replica) {
	for k.replica.Load() == r {
		if r.Group().ReadIndex(k.ctx) == nil {
			r.caughtUp.Store(true)
			return
		}
		select {
		case <-k.ctx.Done():
			return
		case <-time.After(catchUpRetry):
		}
	}
}

// CheckCaughtUp returns an error until each of this node's replicas has applied the commits that it missed while the node
// was down. Until then, stopping another replica can stop the shard's writes. Replicas that wait for an operator do not
// count, because the node can serve everything else: those that have halted or cannot be opened, and those whose shard
// remains without a leader.
func (n *Node) CheckCaughtUp() error {
	t := n.membership.Load()
	if t == nil {
		return nil
	}
	for _, shard := range t.view.Load().state.MySQL.Shards {
		if shard.Ready && slices.Contains(shard.Target, t.self) && t.isCatchingUp(shard.Number) {
			return fmt.Errorf("this node's replica of MySQL shard %d is catching up", shard.Number)
		}
	}
	return nil
}

func (t *membership) isCatchingUp(shard int) bool {
	k := t.keepers[shard%len(t.keepers)].Load()
	if k == nil {
		return true
	}
	r := k.replica.Load()
	if r == nil {
		failure := k.failure.Load()
		return failure == nil || *failure == nil
	}
	if r.caughtUp.Load() {
		return false
	}
	s := r.Group().Status()
	leader, _ := directory{t}.Leader(shard)
	return s.Copying || s.Err == nil && (leader != 0 || time.Since(r.opened) < electionWait)
}
