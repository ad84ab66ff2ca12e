package member

import (
	"github.com/pandabeardb/panda/cluster/gossip"
	"github.com/pandabeardb/panda/cluster/topology"
)

// noteEvictions uses gossip to record which of the single owner's replicas may lack keys, so that any voter can choose
// the next owner.
func noteEvictions(s *topology.State, peers map[int]gossip.Peer) {
	if !s.OneOwner {
		return
	}
	for i := range s.Members {
		m := &s.Members[i]
		if p := peers[int(m.ID)]; p.Alive && p.State.Generation == m.Generation {
			m.MayLackKeys = p.State.Evicted || p.State.Limit == 0
		}
	}
}

// isTooSmall reports whether a replica has evicted keys because it has less memory than the single owner. `owner` may
// be nil. Evictions alone do not indicate a problem: the replicas of a full cache evict, too.
func isTooSmall(m, owner *topology.Member, peers map[int]gossip.Peer) bool {
	p := peers[int(m.ID)]
	if owner == nil || !p.Alive || !p.State.Evicted {
		return false
	}
	if limit := peers[int(owner.ID)].State.Limit; limit != 0 { // the gossiped limit reflects run-time changes
		return p.State.Limit < limit
	}
	return m.Capacity < owner.Capacity
}
