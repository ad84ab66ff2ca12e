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

// An operator restarts the next node as soon as no replicas are missing. The stored table still lists those of the
// previous process, and without a majority it stays that way.
func TestReplicasOfAnUnregisteredProcessAreMissing(t *testing.T) {
	nodes := formCluster(t, 3, false)
	for _, n := range nodes {
		n.close(t)
	}
	first := openNode(t, nodes[0].config)
	s := first.State()
	_, held := s.Table.Count(first.Self())
	if got, want := first.Status().Missing, s.Target.Moved(s.Table)+held; held == 0 || got != want {
		t.Errorf("%d replicas are missing, want %d, of which %d are the restarted node's", got, want, held)
	}
}
