package topology

import (
	"slices"

	"github.com/pandabeardb/panda/cluster/route"
)

// PlanShards recomputes the Target of every shard for the current members, and chooses where new shards are
// bootstrapped. It changes nothing if the members are as they were at the last call.
func (s *State) PlanShards() {
	m := s.MySQL
	if m == nil {
		return
	}
	m.Nodes = slices.DeleteFunc(m.Nodes, func(n MySQLNode) bool { return s.Member(n.ID) == nil })
	rows := make([][]route.NodeID, len(m.Shards))
	for i := range m.Shards {
		shard := &m.Shards[i]
		if rows[i] = shard.Target; len(rows[i]) == 0 && shard.Bootstrap.Node != 0 {
			rows[i] = []route.NodeID{shard.Bootstrap.Node}
		}
	}
	votes := func(i int, id route.NodeID) bool { return slices.Contains(m.Shards[i].Voters, id) }
	for i, row := range route.PlaceGroups(rows, s.shardCandidates(), m.Replicas, votes) {
		if len(row) > 0 {
			m.Shards[i].Target = row
		}
		s.planBootstrap(&m.Shards[i])
	}
}

// shardCandidates lists the nodes that may have replicas. A draining or lost node keeps any replicas that no other host
// can take, because a shard with fewer voters would be less safe.
func (s *State) shardCandidates() (list []route.Candidate) {
	center := ""
	for _, n := range s.MySQL.Nodes {
		if center == "" {
			center = n.Leaders
		}
	}
	for _, n := range s.MySQL.Nodes {
		m := s.Member(n.ID)
		if m.Phase == Leaving {
			continue
		}
		c := route.Candidate{ID: m.ID, Host: m.Host, Rack: m.Rack, DataCenter: m.DataCenter, Reserve: m.Phase != Serving}
		switch {
		case m.Down:
			c.LeaderRank = 3
		case c.Reserve:
			c.LeaderRank = 2
		case center != "" && m.DataCenter != center:
			c.LeaderRank = 1
		}
		list = append(list, c)
	}
	return list
}

// planBootstrap chooses the first voter of an empty shard. If that node fails before the shard is ready, no client has
// used the shard, and it is created again under another group ID.
func (s *State) planBootstrap(shard *Shard) {
	if shard.Ready || shard.Bootstrap.Origin != Empty || len(shard.Target) == 0 || !s.isUp(shard.Target[0]) {
		return
	}
	if first := s.MySQL.Node(shard.Bootstrap.Node); first != nil && first.Disk == shard.Bootstrap.Disk && s.isUp(first.ID) {
		return
	}
	node := s.MySQL.Node(shard.Target[0])
	if node == nil {
		return
	}
	if shard.Bootstrap.Node != 0 {
		shard.Abandoned, shard.Group, shard.Voters = append(slices.Clip(shard.Abandoned), shard.Group), newGroup(), nil
	}
	shard.Bootstrap = Bootstrap{node.ID, node.Disk, Empty}
}
