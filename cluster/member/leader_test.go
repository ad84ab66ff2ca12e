package member

import (
	"slices"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/gossip"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

func TestVoters(t *testing.T) {
	type ids = []route.NodeID
	for name, c := range map[string]struct {
		members     int
		racks       string // the rack of each member, one letter per member
		dead        ids
		voters      ids
		add, remove ids
	}{
		"alone":                                  {1, "a", nil, ids{1}, nil, nil},
		"two nodes have one voter":               {2, "ab", nil, ids{1}, nil, nil},
		"one voter becomes three in one step":    {3, "abc", nil, ids{1}, ids{2, 3}, nil},
		"no voter is added while a node is down": {3, "abc", ids{3}, ids{1}, nil, nil},
		"spread over racks":                      {5, "aabbc", nil, ids{1}, ids{3, 5}, nil},
		"seven nodes have five voters":           {7, "aabbccd", nil, ids{1, 3, 5}, ids{7, 2}, nil},
		"a dead voter is replaced":               {4, "abcd", ids{2}, ids{1, 2, 3}, ids{4}, ids{2}},
		"a dead voter cannot be replaced":        {3, "abc", ids{2}, ids{1, 2, 3}, nil, nil},
		"a voter has left the cluster":           {3, "abc", nil, ids{1, 2, 9}, ids{3}, ids{9}},
		"three nodes shrink to two":              {2, "ab", nil, ids{1, 2, 9}, nil, ids{9, 2}},
	} {
		s := &topology.State{Table: new(route.Table), Voters: c.voters}
		for i := range c.members {
			s.Members = append(s.Members, topology.Member{ID: route.NodeID(i + 1), Rack: c.racks[i : i+1], Phase: topology.Serving})
		}
		add, remove := nextVoters(s, 1, func(id route.NodeID) time.Duration {
			if slices.Contains(c.dead, id) {
				return time.Minute
			}
			return 0
		})
		if !slices.Equal(add, c.add) || !slices.Equal(remove, c.remove) {
			t.Errorf("%s: added voters %v and removed %v; want %v and %v", name, add, remove, c.add, c.remove)
		}
	}
}

// TestLeavingNodeHasNoVote checks that a leaving node loses its vote before it loses its membership. Otherwise the cluster could
// lose its majority.
func TestLeavingNodeHasNoVote(t *testing.T) {
	living := func(route.NodeID) time.Duration { return 0 }
	s := &topology.State{Table: new(route.Table), Voters: []route.NodeID{1, 2, 3}}
	for id := range route.NodeID(3) {
		s.Members = append(s.Members, topology.Member{ID: id + 1, Phase: topology.Serving})
	}
	s.Members[0].Phase = topology.Leaving
	if heir, votes := chooseSuccessor(s, 1, living); heir != 2 || !votes {
		t.Errorf("the successor is node %d; already a voter: %v", heir, votes)
	}
	if add, remove := nextVoters(s, 2, living); len(add) > 0 || !slices.Equal(remove, []route.NodeID{1, 3}) {
		t.Errorf("added voters %v and removed %v", add, remove)
	}
	none := s.Table
	s.Table = s.Table.With(1, []uint16{7}, func(uint16) []route.NodeID { return []route.NodeID{1, 2} })
	if add, remove := nextVoters(s, 2, living); len(add)+len(remove) > 0 {
		t.Errorf("while the node still has slots: added voters %v and removed %v", add, remove)
	}
	s.Table = none
	s.Voters = s.Voters[:1]
	if heir, votes := chooseSuccessor(s, 1, living); heir == 0 || heir == 1 || votes {
		t.Errorf("the successor is node %d; already a voter: %v", heir, votes)
	}
}

func TestDrainedNodeReplacesALeavingVoter(t *testing.T) {
	const serving, draining, leaving = topology.Serving, topology.Draining, topology.Leaving
	for _, c := range []struct {
		phases      []topology.Phase
		add, remove []route.NodeID
	}{
		{[]topology.Phase{serving, serving, leaving, draining}, []route.NodeID{4}, []route.NodeID{3}},
		{[]topology.Phase{serving, serving, leaving, draining, serving}, []route.NodeID{5}, []route.NodeID{3}},
		{[]topology.Phase{serving, leaving, leaving, draining, draining, serving}, []route.NodeID{6, 4}, []route.NodeID{2, 3}},
	} {
		s := &topology.State{Table: new(route.Table), Voters: []route.NodeID{1, 2, 3}}
		for i, phase := range c.phases {
			s.Members = append(s.Members, topology.Member{ID: route.NodeID(i + 1), Phase: phase})
		}
		add, remove := nextVoters(s, 1, func(route.NodeID) time.Duration { return 0 })
		if !slices.Equal(add, c.add) || !slices.Equal(remove, c.remove) {
			t.Errorf("%v: added voters %v and removed %v", c.phases, add, remove)
		}
	}
}

func TestTokens(t *testing.T) {
	s, now := &topology.State{CA: []byte("authority")}, time.Unix(1_800_000_000, 0)
	first, second := newToken(s, now), newToken(s, now)
	secret, authority, err := readToken(first)
	if err != nil || !slices.Equal(authority, fingerprint(s.CA)) {
		t.Fatalf("%q: %v", first, err)
	}
	if _, err := takeToken(s, secret, now); err != nil {
		t.Error(err)
	}
	if _, err := takeToken(s, secret, now); err == nil {
		t.Error("a token was accepted twice")
	}
	secret, _, _ = readToken(second)
	if _, err := takeToken(s, secret, now.Add(2*tokenLife)); err == nil {
		t.Error("an expired token was accepted")
	}
	for _, bad := range []string{"", "x", first[1:], first + "AA"} {
		if _, _, err := readToken(bad); err == nil {
			t.Errorf("%q was accepted as a token", bad)
		}
	}
}

// TestLeavingNodeHandsOverFirst checks that a leaving node hands its data over before it is removed, because nodes
// discard what a non-member sends.
func TestLeavingNodeHandsOverFirst(t *testing.T) {
	s := &topology.State{Table: new(route.Table), Members: []topology.Member{{ID: 1, Phase: topology.Serving, Capacity: 1}, {ID: 2, Phase: topology.Leaving, Capacity: 1}}}
	reconcileMember(s, s.Members[1], true, 0, 0, false, nil)
	if s.Member(2) == nil {
		t.Fatal("the node was removed before it had released its slots")
	}
	reconcileMember(s, s.Members[1], true, 0, 0, true, nil)
	if s.Member(2) != nil {
		t.Error("the node is still a member")
	}
}

// TestStaleGossipRemovesNoReplicas checks that a new process keeps its replicas during the seconds in which gossip may still report
// the previous process as alive.
func TestStaleGossipRemovesNoReplicas(t *testing.T) {
	table := new(route.Table).With(1, []uint16{7}, func(uint16) []route.NodeID { return []route.NodeID{1, 2} })
	s := &topology.State{Table: table, Target: table, Members: []topology.Member{{ID: 1}, {ID: 2, Phase: topology.Serving, Generation: 7}}}
	reconcileMember(s, s.Members[1], true, 5, 0, false, nil)
	if m := s.Member(2); m.Generation != 7 || !s.Table.Has(7, 2) {
		t.Errorf("generation %d; the node still has its replica: %v", m.Generation, s.Table.Has(7, 2))
	}
	reconcileMember(s, s.Members[1], true, 9, 0, false, nil)
	if m := s.Member(2); m.Generation != 9 || s.Table.Has(7, 2) {
		t.Errorf("generation %d; the node still has the previous process's replica: %v", m.Generation, s.Table.Has(7, 2))
	}
}

// TestStoppingNodeWaitsForSoleCopies checks that a stopping node waits while it has the only copy of a slot and another target
// node can still receive that slot.
func TestStoppingNodeWaitsForSoleCopies(t *testing.T) {
	row := func(ids ...route.NodeID) *route.Table {
		return new(route.Table).With(1, []uint16{7, 8}, func(uint16) []route.NodeID { return ids })
	}
	s := &topology.State{Table: row(1), Target: row(1, 2), Members: []topology.Member{{ID: 1}, {ID: 2, Generation: 5}}}
	peers := map[int]gossip.Peer{2: {Alive: true, State: gossip.State{Generation: 5}}}
	check := func(what string, want int) {
		t.Helper()
		if got := countSoleCopies(s, 1, peers); got != want {
			t.Errorf("%s: the node waits for %d slots, want %d", what, got, want)
		}
	}
	check("the other node is receiving a copy", 2)
	s.Members[1].Down, s.Members[1].Resigned = true, true
	check("the other node is also stopping", 0)
	peers[2] = gossip.Peer{Alive: true, State: gossip.State{Generation: 6}}
	check("the other node has just restarted", 2)
	peers[2] = gossip.Peer{}
	check("the other node is dead", 0)
	s.Table, s.Members[1].Down = row(1, 2), false
	check("both nodes have all slots", 0)
	peers[2] = gossip.Peer{Alive: true, State: gossip.State{Generation: 6}}
	check("the other node has just restarted, and the voters do not know it", 2)
}

// TestLateDeathReportSparesNextProcess checks that a late report of a dead process does not affect the node's next process,
// which may already hold a lease.
func TestLateDeathReportSparesNextProcess(t *testing.T) {
	s := &topology.State{Copies: 1, Members: []topology.Member{{ID: 1, Generation: 2, Phase: topology.Serving, Capacity: 1}}}
	s.Rebalance()
	for _, generation := range []int64{1, 2} {
		if markRefusing(s, 1, generation); s.Members[0].Down != (generation == 2) || s.Members[0].Refuses != s.Members[0].Down {
			t.Errorf("after the death of process %d: %+v", generation, s.Members[0])
		}
	}
}

// TestRestartedNodeKeepsReplicasBeforeGossip makes a restarted node register with the voters. The leader's gossip knows only that
// the previous process is dead, and must not cause the new process to lose its replicas.
func TestRestartedNodeKeepsReplicasBeforeGossip(t *testing.T) {
	n := &Node{noticed: map[incarnation]time.Time{}}
	m := &topology.Member{ID: 3, Generation: 2}
	for _, c := range []struct {
		what string
		says gossip.Peer
		want bool
	}{
		{"gossip has not seen the process", gossip.Peer{}, true},
		{"the previous process is dead", gossip.Peer{State: gossip.State{Generation: 1}}, true},
		{"the new process is dead", gossip.Peer{State: gossip.State{Generation: 2}}, false},
		{"gossip has seen the process", gossip.Peer{Alive: true, State: gossip.State{Generation: 2}}, false},
	} {
		if got := n.isAwaitingGossip(m, c.says); got != c.want {
			t.Errorf("%s: isAwaitingGossip = %v", c.what, got)
		}
	}
	n.noticed[incarnation{3, 2}] = time.Now().Add(-2 * seenWithin)
	if n.isAwaitingGossip(m, gossip.Peer{State: gossip.State{Generation: 1}}) {
		t.Error("a process that gossip has never seen is still treated as new")
	}
}

// TestDowntimeCountsFromNewMajority covers a voter that has long lacked a majority. The voter must not declare other nodes dead
// as soon as a majority forms.
func TestDowntimeCountsFromNewMajority(t *testing.T) {
	n := &Node{started: time.Now().Add(-2 * lostAfter)}
	if n.downtime(3) < lostAfter {
		t.Error("a node that was never seen does not count as lost")
	}
	if n.leaderSince = time.Now(); n.downtime(3) > lostAfter/2 {
		t.Errorf("the node's downtime is %v", n.downtime(3))
	}
}

// TestNewlyRegisteredProcessIsNotMarkedDead covers a cluster-wide power failure, after which two voters may each handle a returning
// node. The second voter's earlier observations must not be applied to the process that the first voter has registered
// meanwhile.
func TestNewlyRegisteredProcessIsNotMarkedDead(t *testing.T) {
	s := &topology.State{Members: []topology.Member{{ID: 1, Generation: 1}, {ID: 2, Generation: 1}, {ID: 3, Generation: 1}}}
	dead := []incarnation{{1, 1}, {2, 1}, {4, 1}}
	s.Rebalance()
	s.MarkUp(1, 2, true)
	if got := stillRegistered(s, dead); !slices.Equal(got, []route.NodeID{2}) {
		t.Errorf("nodes %v were declared dead", got)
	}
}
