package sqlcluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/route"
)

const (
	// catchUpRetry is how often a replica that has no usable data is asked again whether it has caught up.
	catchUpRetry = 100 * time.Millisecond

	// electionWait is how long CheckCaughtUp waits for a shard to have a leader.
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

// CheckCaughtUp returns an error until each of this node's replicas votes, and has applied the commits that it missed
// while the node was down. Until then, stopping another replica can stop the shard's writes. Replicas that wait for an
// operator do not count, because the node can serve everything else: those that have halted or cannot be opened, and
// those whose shard remains without a leader.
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
	s := r.Group().Status()
	if r.caughtUp.Load() && votesForItsNode(&s, t.self) {
		return false
	}
	leader, _ := directory{t}.Leader(shard)
	sinceChange := time.Since(r.opened) - time.Duration(r.leaderChanged.Load())
	return s.Copying || s.Err == nil && (leader != 0 || sinceChange < electionWait)
}

// votesForItsNode reports whether a replica is a voter, and has fully replaced any earlier replica of its node.
func votesForItsNode(s *consensus.Status, node route.NodeID) (votes bool) {
	for _, m := range s.Members {
		if m.Voter && m.Node == node {
			if m.ID != s.ID {
				return false
			}
			votes = true
		}
	}
	return votes
}
