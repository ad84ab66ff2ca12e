package member

import (
	"testing"

	"github.com/pandabeardb/panda/cluster/gossip"
	"github.com/pandabeardb/panda/cluster/topology"
)

func TestEvictionsOfReplica(t *testing.T) {
	check := func(name string, owner, replica gossip.State, capacity int64, lacks, warns bool) {
		s := &topology.State{OneOwner: true, Members: []topology.Member{{ID: 1, Capacity: 64}, {ID: 2, Capacity: capacity, MayLackKeys: !lacks}}}
		peers := map[int]gossip.Peer{1: {Alive: true, State: owner}, 2: {Alive: true, State: replica}}
		noteEvictions(s, peers)
		if got := s.Member(2).MayLackKeys; got != lacks {
			t.Errorf("%s: MayLackKeys is %v", name, got)
		}
		if got := isTooSmall(s.Member(2), s.Member(1), peers); got != warns {
			t.Errorf("%s: isTooSmall is %v", name, got)
		}
	}
	owner, oldRelease := gossip.State{Limit: 64}, gossip.State{}
	check("smaller replica with free memory", owner, gossip.State{Limit: 16}, 16, false, false)
	check("smaller replica that is full", owner, gossip.State{Limit: 16, Evicted: true}, 16, true, true)
	check("full replica of the owner's size", owner, gossip.State{Limit: 64, Evicted: true}, 64, true, false)
	check("the owner's limit was raised", gossip.State{Limit: 128}, gossip.State{Limit: 64, Evicted: true}, 64, true, true)
	check("smaller replica, and an owner of an old release", oldRelease, gossip.State{Limit: 16, Evicted: true}, 16, true, true)
	check("replica of equal size, and an owner of an old release", oldRelease, gossip.State{Limit: 64, Evicted: true}, 64, true, false)
	check("replica of an old release", owner, oldRelease, 64, true, false)
}
