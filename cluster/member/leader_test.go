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
		racks       string // a letter for each member
		dead        ids
		voters      ids
		add, remove ids
	}{
		"alone":                              {1, "a", nil, ids{1}, nil, nil},
		"two have one":                       {2, "ab", nil, ids{1}, nil, nil},
		"three at once, never two":           {3, "abc", nil, ids{1}, ids{2, 3}, nil},
		"not while one is away":              {3, "abc", ids{3}, ids{1}, nil, nil},
		"spread over racks":                  {5, "aabbc", nil, ids{1}, ids{3, 5}, nil},
		"five of seven":                      {7, "aabbccd", nil, ids{1, 3, 5}, ids{7, 2}, nil},
		"a dead one is replaced":             {4, "abcd", ids{2}, ids{1, 2, 3}, ids{4}, ids{2}},
		"a dead one that cannot be replaced": {3, "abc", ids{2}, ids{1, 2, 3}, nil, nil},
		"who has left":                       {3, "abc", nil, ids{1, 2, 9}, ids{3}, ids{9}},
		"two are left of three":              {2, "ab", nil, ids{1, 2, 9}, nil, ids{9, 2}},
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
			t.Errorf("%s: %v get a vote, and %v lose it; want %v and %v", name, add, remove, c.add, c.remove)
		}
	}
}

// TestLeavingNodeHasNoVote checks that a leaving node loses its vote before its membership. Otherwise no majority
// could remain.
func TestLeavingNodeHasNoVote(t *testing.T) {
	living := func(route.NodeID) time.Duration { return 0 }
	s := &topology.State{Table: new(route.Table), Voters: []route.NodeID{1, 2, 3}}
	for id := range route.NodeID(3) {
		s.Members = append(s.Members, topology.Member{ID: id + 1, Phase: topology.Serving})
	}
	s.Members[0].Phase = topology.Leaving
	if heir, votes := chooseSuccessor(s, 1, living); heir != 2 || !votes {
		t.Errorf("node %d leads then, a voter: %v", heir, votes)
	}
	if add, remove := nextVoters(s, 2, living); len(add) > 0 || !slices.Equal(remove, []route.NodeID{1, 3}) {
		t.Errorf("%v get a vote, and %v lose it", add, remove)
	}
	none := s.Table
	s.Table = s.Table.With(1, []uint16{7}, func(uint16) []route.NodeID { return []route.NodeID{1, 2} })
	if add, remove := nextVoters(s, 2, living); len(add)+len(remove) > 0 {
		t.Errorf("while it has slots %v get a vote, and %v lose it", add, remove)
	}
	s.Table = none
	s.Voters = s.Voters[:1]
	if heir, votes := chooseSuccessor(s, 1, living); heir == 0 || heir == 1 || votes {
		t.Errorf("node %d is to be a voter, or is one: %v", heir, votes)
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
		t.Error("a token serves twice")
	}
	secret, _, _ = readToken(second)
	if _, err := takeToken(s, secret, now.Add(2*tokenLife)); err == nil {
		t.Error("a token serves too late")
	}
	for _, bad := range []string{"", "x", first[1:], first + "AA"} {
		if _, _, err := readToken(bad); err == nil {
			t.Errorf("%q was taken for a token", bad)
		}
	}
}

// TestLeavingNodeHandsOverFirst checks the order, because nodes discard what a non-member sends.
func TestLeavingNodeHandsOverFirst(t *testing.T) {
	s := &topology.State{Table: new(route.Table), Members: []topology.Member{{ID: 1, Phase: topology.Serving, Capacity: 1}, {ID: 2, Phase: topology.Leaving, Capacity: 1}}}
	reconcileMember(s, s.Members[1], true, 0, 0, false, nil)
	if s.Member(2) == nil {
		t.Fatal("it is no member, and has not released its slots")
	}
	reconcileMember(s, s.Members[1], true, 0, 0, true, nil)
	if s.Member(2) != nil {
		t.Error("it is a member yet")
	}
}

// TestOldGossipTakesNothing: a process that gossip has yet to see has its copies. That of the process before it may say for
// seconds that the node lives.
func TestOldGossipTakesNothing(t *testing.T) {
	table := new(route.Table).With(1, []uint16{7}, func(uint16) []route.NodeID { return []route.NodeID{1, 2} })
	s := &topology.State{Table: table, Target: table, Members: []topology.Member{{ID: 1}, {ID: 2, Phase: topology.Serving, Generation: 7}}}
	reconcileMember(s, s.Members[1], true, 5, 0, false, nil)
	if m := s.Member(2); m.Generation != 7 || !s.Table.Has(7, 2) {
		t.Errorf("the process %d has its copy: %v", m.Generation, s.Table.Has(7, 2))
	}
	reconcileMember(s, s.Members[1], true, 9, 0, false, nil)
	if m := s.Member(2); m.Generation != 9 || s.Table.Has(7, 2) {
		t.Errorf("the process %d has the copy of the one before: %v", m.Generation, s.Table.Has(7, 2))
	}
}

// TestWhoeverStopsIsNotAlone: it waits as long as another node is to have what only it has, and can.
func TestWhoeverStopsIsNotAlone(t *testing.T) {
	row := func(ids ...route.NodeID) *route.Table {
		return new(route.Table).With(1, []uint16{7, 8}, func(uint16) []route.NodeID { return ids })
	}
	s := &topology.State{Table: row(1), Target: row(1, 2), Members: []topology.Member{{ID: 1}, {ID: 2, Generation: 5}}}
	peers := map[int]gossip.Peer{2: {Alive: true, State: gossip.State{Generation: 5}}}
	check := func(what string, want int) {
		t.Helper()
		if got := countSoleCopies(s, 1, peers); got != want {
			t.Errorf("%s: it waits for %d slots, not %d", what, got, want)
		}
	}
	check("the other one gets a copy", 2)
	s.Members[1].Down, s.Members[1].Resigned = true, true
	check("the other one stops, too", 0)
	peers[2] = gossip.Peer{Alive: true, State: gossip.State{Generation: 6}}
	check("the other one was just started again", 2)
	peers[2] = gossip.Peer{}
	check("the other one is dead", 0)
	s.Table, s.Members[1].Down = row(1, 2), false
	check("both have all", 0)
	peers[2] = gossip.Peer{Alive: true, State: gossip.State{Generation: 6}}
	check("the other one was just started again, which the voters do not know", 2)
}

// TestDeadProcessIsNotTheNextOne: who found a node's process gone may say so when the next one is there, and has a lease.
func TestDeadProcessIsNotTheNextOne(t *testing.T) {
	s := &topology.State{Copies: 1, Members: []topology.Member{{ID: 1, Generation: 2, Phase: topology.Serving, Capacity: 1}}}
	s.Rebalance()
	for _, generation := range []int64{1, 2} {
		if markRefusing(s, 1, generation); s.Members[0].Down != (generation == 2) || s.Members[0].Refuses != s.Members[0].Down {
			t.Errorf("after the death of process %d: %+v", generation, s.Members[0])
		}
	}
}

// TestRestartedNodeIsThere: it tells the voters itself that it has begun. The leader's gossip, which knows only that the
// process before is dead, does not take from it again what it gets.
func TestRestartedNodeIsThere(t *testing.T) {
	n := &Node{noticed: map[incarnation]time.Time{}}
	m := &topology.Member{ID: 3, Generation: 2}
	for _, c := range []struct {
		what string
		says gossip.Peer
		want bool
	}{
		{"gossip has not seen it", gossip.Peer{}, true},
		{"the process before is dead", gossip.Peer{State: gossip.State{Generation: 1}}, true},
		{"it is dead itself", gossip.Peer{State: gossip.State{Generation: 2}}, false},
		{"gossip has seen it", gossip.Peer{Alive: true, State: gossip.State{Generation: 2}}, false},
	} {
		if got := n.isAwaitingGossip(m, c.says); got != c.want {
			t.Errorf("%s: it is new: %v", c.what, got)
		}
	}
	n.noticed[incarnation{3, 2}] = time.Now().Add(-2 * seenWithin)
	if n.isAwaitingGossip(m, gossip.Peer{State: gossip.State{Generation: 1}}) {
		t.Error("gossip has never seen it, and it is still taken for new")
	}
}

// TestWhoReturnsLastIsWaitedFor checks that a voter that was long without a majority does not declare other nodes dead
// as soon as it has one.
func TestWhoReturnsLastIsWaitedFor(t *testing.T) {
	n := &Node{started: time.Now().Add(-2 * lostAfter)}
	if n.downtime(3) < lostAfter {
		t.Error("it has never been there")
	}
	if n.leaderSince = time.Now(); n.downtime(3) > lostAfter/2 {
		t.Errorf("it is said to be dead for %v", n.downtime(3))
	}
}

// TestWhoReturnsMeanwhileLives: after a power failure of all two voters may each hear of a node that returns. What the second one
// found out before the first has agreed says nothing of the new process.
func TestWhoReturnsMeanwhileLives(t *testing.T) {
	s := &topology.State{Members: []topology.Member{{ID: 1, Generation: 1}, {ID: 2, Generation: 1}, {ID: 3, Generation: 1}}}
	dead := []incarnation{{1, 1}, {2, 1}, {4, 1}}
	s.Rebalance()
	s.MarkUp(1, 2, true)
	if got := stillRegistered(s, dead); !slices.Equal(got, []route.NodeID{2}) {
		t.Errorf("%v are dead", got)
	}
}
