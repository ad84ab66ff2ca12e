package member

import (
	"encoding/json"
	"errors"
	"net"
	"slices"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/testenv"
)

// After an outage of all nodes, the state lists replicas that may be gone. No other replica may be dropped until the
// first registration has marked the old processes as down.
func TestUnregisteredVoterDropsNoReplica(t *testing.T) {
	nodes := formCluster(t, 2, false)
	links, err := net.Listen("tcp", nodes[1].config.Address) // otherwise the member counts as dead
	if err != nil {
		t.Fatal(err)
	}
	defer links.Close()
	n := nodes[0]
	n.membership.Lock() // delays the registration
	unlock := sync.OnceFunc(n.membership.Unlock)
	defer unlock()
	_, err = n.update(t.Context(), func(s *topology.State) error {
		m := s.Member(n.Self())
		m.Generation, m.Keeps = m.Generation-1, true
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	testenv.Await(t, "the published state", n.IsUnregistered)
	for _, name := range []string{"drain", "leave", "copies"} {
		if _, err := voterHandlers[name](n.Node, t.Context(), json.RawMessage("2")); !errors.Is(err, errUnregistered) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := n.ReportStale(t.Context(), &topology.Copy{From: 1, To: 2}); !errors.Is(err, errUnregistered) {
		t.Errorf("ReportStale: %v", err)
	}
	unlock()
	if err := n.SetCopies(t.Context(), 2); err != nil {
		t.Errorf("the command did not wait for the registration: %v", err)
	}
}

func TestFindingsDoNotApplyToALaterProcess(t *testing.T) {
	before := &topology.State{Members: []topology.Member{{ID: 1, Generation: 5}, {ID: 2, Generation: 5}}}
	now := &topology.State{Members: []topology.Member{{ID: 1, Generation: 6}, {ID: 2, Generation: 5}, {ID: 3, Generation: 7}}}
	if got := notRestartedSince(before, now, []route.NodeID{1, 2, 3}); !slices.Equal(got, []route.NodeID{2, 3}) {
		t.Errorf("got %v", got)
	}
}
