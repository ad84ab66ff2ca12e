package sqlcluster

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/gossip"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

type nodes = []route.NodeID

// fourNodes returns a cluster whose home shard is on nodes 1 to 3.
func fourNodes() *topology.State {
	s := &topology.State{MySQL: &topology.MySQL{Shards: []topology.Shard{{Group: 9, Ready: true, Target: nodes{1, 2, 3}, Voters: nodes{1, 2, 3}}}}}
	for id := range route.NodeID(4) {
		s.Members = append(s.Members, topology.Member{ID: id + 1, Host: fmt.Sprint(id), Rack: fmt.Sprint(id % 2)})
		s.MySQL.Nodes = append(s.MySQL.Nodes, topology.MySQLNode{ID: id + 1})
	}
	return s
}

// A second bootstrap would start an empty shard that accepts writes beside the real one.
func TestGroupIsBootstrappedOnce(t *testing.T) {
	path := t.TempDir()
	open := func(path string) *disk {
		d, err := openDisk(path)
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	d := open(path)
	shard := &topology.Shard{Number: 1, Group: 9, Bootstrap: topology.Bootstrap{Node: 2, Disk: d.ID, Origin: topology.Empty}}
	if !open(path).mayBootstrap(shard, 2) {
		t.Fatal("after a restart, the disk named by the bootstrap is not allowed to bootstrap")
	}
	if d.mayBootstrap(shard, 3) {
		t.Error("another node is allowed to bootstrap")
	}
	if open(t.TempDir()).mayBootstrap(shard, 2) {
		t.Error("the node is allowed to bootstrap again after losing its disk")
	}
	if err := d.recordBootstrap(shard.Group, 77); err != nil {
		t.Fatal(err)
	}
	if open(path).mayBootstrap(shard, 2) {
		t.Error("the node is allowed to bootstrap again after its replica has moved away")
	}
}

func TestTopologyAloneDeletesNoReplica(t *testing.T) {
	if mayDelete(&consensus.Status{Usable: true}, false) || mayDelete(&consensus.Status{}, false) {
		t.Error("a replica that is still a group member would be deleted because it is not a target")
	}
	if mayDelete(&consensus.Status{Empty: true}, true) || !mayDelete(&consensus.Status{Removed: true}, true) {
		t.Error("a target's replica must be kept while it waits to be added, and deleted once it was removed")
	}
}

func TestGroupDoesNotShrinkForADeadTarget(t *testing.T) {
	s := fourNodes()
	shard := &s.MySQL.Shards[0]
	shard.Target = nodes{4, 2, 3}
	for _, c := range []struct {
		down route.NodeID
		want nodes
	}{{1, nodes{2, 3, 4}}, {2, nodes{2, 3, 4}}, {4, nodes{1, 2, 3}}} {
		s.Member(c.down).Down = true
		if got := reachableTarget(&view{state: s}, shard, shard.Voters); !slices.Equal(got, c.want) {
			t.Errorf("with node %d down: %v, want %v", c.down, got, c.want)
		}
		s.Member(c.down).Down = false
	}
}

func TestViewOfGossip(t *testing.T) {
	claims := func(alive bool, shards ...int) gossip.Peer {
		return gossip.Peer{Alive: alive, State: gossip.State{Shards: encodeShards(shards)}}
	}
	v := newView(fourNodes(), 1, map[int]gossip.Peer{2: claims(true, 0, 8), 3: claims(true, 8, 255), 4: claims(false, 0, 5)})
	if want := (map[int]route.NodeID{0: 2, 8: 0, 255: 3}); !reflect.DeepEqual(v.leaders, want) || !slices.Equal(v.live, nodes{1, 3, 2}) {
		t.Errorf("leaders %v, nearest nodes %v", v.leaders, v.live)
	}
}

func TestRecoveryNeedsALostMajority(t *testing.T) {
	has := func(node route.NodeID, term, index uint64, voter, usable bool) *NodeReport {
		return &NodeReport{Replicas: []ReplicaStatus{{Group: 9, Node: node, LastTerm: term, LastIndex: index, Voter: voter, Usable: usable}}}
	}
	halted := func(node route.NodeID, stored uint64) *NodeReport {
		return &NodeReport{Replicas: []ReplicaStatus{{Group: 9, Node: node, Term: 2, LastTerm: 2, LastIndex: 9, Voter: true, Intact: true, Stored: stored, Error: "halted"}}}
	}
	type reports = map[route.NodeID]*NodeReport
	for name, c := range map[string]struct {
		reports reports
		gone    nodes
		from    nodes // the survivor, if the shard is recovered
	}{
		"two voters are down, and one of them may return": {reports{3: has(3, 1, 5, true, true)}, nodes{1}, nil},
		"two voters are permanently lost":                 {reports{3: has(3, 2, 5, true, true), 4: has(4, 1, 9, false, true)}, nodes{1, 2}, nodes{3}},
		"a learner is ahead of the last voter":            {reports{3: has(3, 2, 5, true, true), 4: has(4, 2, 6, false, true)}, nodes{1, 2}, nodes{4}},
		"two voters have lost their disks":                {reports{1: has(1, 0, 0, false, false), 2: {}, 3: has(3, 1, 5, true, true)}, nil, nodes{3}},
		"the survivor has no directory":                   {reports{3: has(3, 1, 5, true, false)}, nodes{1, 2}, nodes{0}},

		"all remaining replicas have halted":   {reports{2: halted(2, 7), 3: halted(3, 6)}, nodes{1}, nodes{2}},
		"the usable replica has lost its disk": {reports{1: has(1, 0, 0, false, false), 2: halted(2, 6), 3: halted(3, 7)}, nil, nodes{3}},
		"the usable replica may return":        {reports{2: halted(2, 7), 3: halted(3, 6)}, nil, nil},
		"one replica is still usable":          {reports{2: halted(2, 7), 3: has(3, 2, 9, true, true)}, nodes{1}, nil},
		"the only survivor has halted":         {reports{3: halted(3, 6)}, nodes{1, 2}, nodes{3}},
	} {
		var from nodes
		for _, s := range planRecovery(fourNodes(), c.reports, c.gone) {
			from = append(from, s.Node)
		}
		if !slices.Equal(from, c.from) {
			t.Errorf("%s: recovered from %v, want %v", name, from, c.from)
		}
	}
}

func TestReplicaVotesOnlyOnceItHasReplacedItsPredecessor(t *testing.T) {
	const own, former = 7, 8
	for name, c := range map[string]struct {
		members []consensus.Member
		want    bool
	}{
		"not added":           {[]consensus.Member{{ID: former, Node: 3, Voter: true}}, false},
		"a learner":           {[]consensus.Member{{ID: own, Node: 3}}, false},
		"joint configuration": {[]consensus.Member{{ID: own, Node: 3, Voter: true}, {ID: former, Node: 3, Voter: true}}, false},
		"a voter":             {[]consensus.Member{{ID: own, Node: 3, Voter: true}, {ID: former, Node: 3}, {Node: 1, Voter: true}}, true},
	} {
		if got := votesForItsNode(&consensus.Status{ID: own, Members: c.members}, 3); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
