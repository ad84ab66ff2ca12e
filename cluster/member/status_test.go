package member

import (
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

func TestReplicasOfDeadOwnerAreWaiting(t *testing.T) {
	s := &topology.State{Copies: 2}
	for i, host := range []string{"a", "b", "c"} {
		s.Members = append(s.Members, topology.Member{ID: route.NodeID(i + 1), Host: host, Capacity: 1, Phase: topology.Serving})
	}
	s.Rebalance()
	for id := range route.NodeID(3) {
		s.Resign(id + 1)
	}
	s.MarkUp(1, 1, true)
	s.MarkUp(2, 1, true)
	copying := 0
	for id := range route.NodeID(2) {
		s.EachMissing(id+1, func(uint16, route.NodeID) { copying++ })
	}
	if missing, waiting := s.Target.Moved(s.Table), countWaitingReplicas(s); waiting == 0 || missing-waiting != copying {
		t.Errorf("%d replicas are missing and %d wait, but the live owners copy %d", missing, waiting, copying)
	}
}
