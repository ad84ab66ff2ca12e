package topology

import (
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
)

func TestSuccessorHasEvictedLeast(t *testing.T) {
	type replica struct {
		capacity int64
		evicted  bool
	}
	departures := map[string]func(*State){
		"death":   func(s *State) { s.MarkDown(1) },
		"stop":    func(s *State) { s.Resign(1) },
		"restart": func(s *State) { s.MarkUp(1, 1, false) },
		"drain":   func(s *State) { s.Member(1).Phase = Draining; s.Rebalance() },
	}
	check := func(name string, second, third replica, want route.NodeID) {
		for how, depart := range departures {
			s := threeCopies()
			for i, r := range []replica{second, third} {
				s.Members[i+1].Capacity, s.Members[i+1].MayLackKeys = r.capacity, r.evicted
			}
			if depart(s); s.Table.Owner(0) != want || len(completeReplicas(s.Table)) != 2 {
				t.Errorf("%s, %s: the replicas are %v, want node %d and the other one", name, how, completeReplicas(s.Table), want)
			}
		}
	}
	check("no evictions", replica{64, false}, replica{64, false}, 2)
	check("one replica has evicted keys", replica{64, true}, replica{64, false}, 3)
	check("the larger replica has evicted keys", replica{64, true}, replica{16, false}, 3)
	check("an eviction is not known yet", replica{16, false}, replica{64, false}, 3)
	check("both replicas have evicted keys", replica{16, true}, replica{64, true}, 3)
	check("both replicas are full and of equal size", replica{64, true}, replica{64, true}, 2)
}

func TestReplicaThatHasEvictedSucceedsIfAlone(t *testing.T) {
	s := threeCopies()
	s.Member(2).MayLackKeys = true
	s.RemoveStaleReplicas(&Copy{From: 1, To: 3, Slots: []uint16{7}})
	if s.MarkDown(1); s.Table.Owner(0) != 2 {
		t.Errorf("node %d became the owner, but only node 2 was in sync", s.Table.Owner(0))
	}
}

func TestLiveOwnerStaysBesideBetterReplica(t *testing.T) {
	s := threeCopies()
	s.Member(1).MayLackKeys, s.Member(3).Capacity = true, 128
	s.Rebalance()
	if s.MarkDown(2); s.Table.Owner(0) != 1 {
		t.Errorf("node %d replaced a live owner", s.Table.Owner(0))
	}
}

// threeCopies returns a cluster in which node 1 owns all slots, and nodes 2 and 3 are in sync.
func threeCopies() *State {
	s := &State{OneOwner: true, Copies: 3}
	for id := range route.NodeID(3) {
		s.Members = append(s.Members, Member{ID: id + 1, Host: fmt.Sprint("host", id), Capacity: 64, Phase: Serving})
	}
	s.Rebalance()
	return s
}
