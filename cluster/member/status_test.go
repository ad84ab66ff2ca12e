package member

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/testenv"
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

// An operator may ask any node. Without a majority, the voters cannot record that the other nodes' replicas are gone.
func TestStatusNoticesExitedAndRestartedProcessesAtOnce(t *testing.T) {
	nodes := formCluster(t, 2, false)
	asked, other := nodes[1], nodes[0] // the other node is the only voter
	testenv.Await(t, "gossip", func() bool { return asked.alive(other.Self()) })
	s := asked.State()
	_, held := s.Table.Count(other.Self())
	moving := s.Target.Moved(s.Table)
	check := func(when string, missing, waiting int) {
		t.Helper()
		reply := httptest.NewRecorder()
		asked.Handler().ServeHTTP(reply, httptest.NewRequest(http.MethodGet, PathStatus, nil))
		var got Status
		if err := json.Unmarshal(reply.Body.Bytes(), &got); err != nil || held == 0 || got.Missing != missing || got.Waiting != waiting {
			t.Errorf("%s: %d replicas are missing and %d wait, want %d and %d (%v)", when, got.Missing, got.Waiting, missing, waiting, err)
		}
	}
	check("while the node runs", moving, 0)
	var probed map[route.NodeID]probedProcess
	testenv.Await(t, "the node to report its generation", func() bool {
		probed = asked.probeProcesses(t.Context())
		return probed[other.Self()] == probedProcess{generation: other.Generation()}
	})
	probed[other.Self()] = probedProcess{generation: other.Generation() + 1}
	if got := asked.status(probed); got.Missing != moving+held || got.Waiting != 0 {
		t.Errorf("after a restart: %d replicas are missing and %d wait, want %d and 0", got.Missing, got.Waiting, moving+held)
	}
	if err := other.gossip.Swap(nil).Close(false); err != nil { // a process that crashes does not notify the others
		t.Fatal(err)
	}
	other.close(t)
	check("after its exit", moving+held, held)
	if testenv.Long() {
		testenv.Await(t, "gossip to report the exit", func() bool { return !asked.alive(other.Self()) })
		check("once gossip has reported it", moving+held, held)
	}
}
