package member

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/gossip"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

const (
	leadEvery = 500 * time.Millisecond

	// voterTimeout is how long a voter may be dead before another member replaces it.
	voterTimeout = 30 * time.Second
)

// voterCount returns the number of voters for a cluster size: twice the tolerated failures plus one.
func voterCount(members int) int {
	switch {
	case members < 3:
		return 1
	case members < 7:
		return 3
	}
	return 5
}

// runLeader performs the Raft leader's periodic duties, and triggers an election when the leader is dead.
func (n *Node) runLeader() {
	ticker := time.NewTicker(leadEvery)
	defer ticker.Stop()
	for {
		select {
		case <-n.stop:
			return
		case <-ticker.C:
		case <-n.deaths:
		}
		l := n.log.Load()
		if l == nil {
			continue
		}
		if leader := l.Leader(); n.died(leader) {
			n.replaceLeader(context.Background(), leader)
		}
		if !l.IsLeader() {
			n.leaderSince = time.Time{}
			continue
		}
		if n.leaderSince.IsZero() {
			n.leaderSince = time.Now()
		}
		n.reconcileVoters(l)
		n.reconcileMembers()
	}
}

// reportSuspects asks the voters to probe nodes that refuse connections.
func (n *Node) reportSuspects() {
	for {
		select {
		case <-n.stop:
			return
		case id := <-n.suspects:
			if m := n.State().Member(id); m == nil || m.Refuses {
				continue
			}
			if err := n.callVoter(context.Background(), "suspect", id, nil); err != nil {
				n.config.Log.Debug("could not report to the voters that a node refuses connections", "node", id, "error", err)
			}
		}
	}
}

// lostAfter is how long a node may be dead before its replicas are reassigned.
const lostAfter = 10 * time.Minute

// reconcileMembers records the members that have died, returned or finished leaving. Marking an owner as down starts
// the failover of its slots.
func (n *Node) reconcileMembers() {
	g := n.gossip.Load()
	if g == nil || n.age() < startupGrace {
		return
	}
	peers := g.Peers()
	ctx, cancel := context.WithTimeout(context.Background(), rpcTimeout)
	defer cancel()
	var vanished []route.NodeID
	before := n.State()
	refuses, released := map[route.NodeID]int64{}, map[route.NodeID]bool{} // `refuses` maps each node that refuses connections to the generation of its dead process
	for _, m := range n.State().Members {
		if hasDrained(n.State(), &m) {
			released[m.ID] = n.hasReleased(ctx, &m)
		}
		p, seen := peers[int(m.ID)]
		if p.Alive && p.State.Generation > m.Generation && vanished == nil {
			vanished = n.vanished(ctx)
		}
		lost := seen && !p.Alive && !m.Refuses && time.Since(p.Since) < voterTimeout // its process may be gone, or only unreachable
		if (lost || m.Down && p.Alive && p.State.Generation == m.Generation) && n.refusesConnections(ctx, &m) {
			refuses[m.ID] = m.Generation
		}
	}
	dead, _ := n.deadIncarnations(nil)
	_, err := n.update(ctx, func(s *topology.State) error {
		vanished := notRestartedSince(before, s, vanished)
		noteEvictions(s, peers)
		s.MarkDown(stillRegistered(s, dead)...)
		for _, m := range slices.Clone(s.Members) {
			generation, refused := refuses[m.ID]
			if refused && !m.Refuses {
				markRefusing(s, m.ID, generation)
			}
			if p := peers[int(m.ID)]; !refused && !n.isAwaitingGossip(&m, p) {
				if p.Alive && p.State.Generation > m.Generation && p.State.Address != m.Address {
					continue // the process has moved, and registers itself together with its address
				}
				reconcileMember(s, m, p.Alive || m.ID == n.Self(), p.State.Generation, n.downtime(m.ID), released[m.ID], vanished)
			}
		}
		s.PlanShards()
		return nil
	})
	if err != nil {
		n.config.Log.Warn("the members could not be changed yet", "error", err)
	}
}

// died reports whether gossip has seen a node and now considers it dead.
func (n *Node) died(id route.NodeID) bool {
	g := n.gossip.Load()
	if g == nil || id == n.Self() {
		return false
	}
	p, seen := g.Peers()[int(id)]
	return seen && !p.Alive
}

// startupGrace is the period after startup in which a node does not declare other nodes dead, because it has not
// received their gossip yet.
const startupGrace = 3 * time.Second

// An incarnation is one process of a node.
type incarnation struct {
	id         route.NodeID
	generation int64
}

// isAwaitingGossip reports whether a member's recently registered process has not appeared in gossip yet. A process
// registers directly with the voters, possibly while gossip still reports the previous process as dead. Only runLeader
// calls this method.
func (n *Node) isAwaitingGossip(m *topology.Member, p gossip.Peer) bool {
	if p.Alive || p.State.Generation == m.Generation {
		return false
	}
	key := incarnation{m.ID, m.Generation}
	since, known := n.noticed[key]
	if !known {
		since = time.Now()
		n.noticed[key] = since
	}
	return time.Since(since) < seenWithin
}

// seenWithin is how long gossip may take to see a new process.
const seenWithin = 10 * time.Second

func reconcileMember(s *topology.State, m topology.Member, alive bool, generation int64, silence time.Duration, released bool, vanished []route.NodeID) {
	switch {
	case alive && m.Resigned && generation == m.Generation: // the node is stopping
	case !alive && !m.Down:
		s.MarkDown(m.ID)
	case !alive && silence > lostAfter && m.Phase == topology.Serving:
		s.MarkLost(m.ID)
	case alive && generation != 0 && generation < m.Generation: // the registered process has not appeared in gossip yet
	case alive && generation > m.Generation && (m.Keeps || m.Snapshots || s.HasSurvivor(m.ID, vanished)): // the node registers itself and reports what data it has
	case alive && (m.Down || generation > m.Generation):
		rejoin(s, m.ID, generation, generation == m.Generation, vanished)
	case hasDrained(s, &m) && !slices.Contains(s.Voters, m.ID) && (released || m.Down):
		s.Remove(m.ID)
	}
}

// hasDrained reports whether a leaving node has no slots and no shards left. Until then the node remains a voter,
// because voters learn of new slot owners first, and requests for a moving slot wait until the leaving node has handed
// the slot over.
func hasDrained(s *topology.State, m *topology.Member) bool {
	if m.Phase != topology.Leaving {
		return false
	}
	_, left := s.Table.Count(m.ID)
	return left == 0 && !s.MySQL.NeedsNode(m.ID)
}

// hasReleased asks a node whether it has delivered all its data. The node must deliver its data before it is removed,
// because other nodes ignore what a non-member sends.
func (n *Node) hasReleased(ctx context.Context, m *topology.Member) (all bool) {
	ctx, cancel := context.WithTimeout(ctx, dialMax)
	defer cancel()
	b, err := n.fetchReport(ctx, m, ReportReleased)
	return err == nil && json.Unmarshal(b, &all) == nil && all
}

// reconcileVoters changes the set of voters when needed.
func (n *Node) reconcileVoters(l *topology.Log) {
	// SetVoters returns before the node's state shows the change. Raft would drop a repeated proposal, and the leader
	// would handle no failures while it waits for that proposal.
	if !slices.Equal(n.State().Voters, l.State().Voters) {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), rpcTimeout)
	defer cancel()
	add, remove := nextVoters(n.State(), n.Self(), n.downtime)
	if heir, votes := chooseSuccessor(n.State(), n.Self(), n.downtime); votes {
		if err := l.TransferLeadership(ctx, heir); err != nil {
			n.config.Log.Warn("could not transfer Raft leadership yet", "error", err)
		}
		return
	} else if heir != 0 {
		add, remove = []route.NodeID{heir}, nil
	}
	if len(add)+len(remove) == 0 {
		return
	}
	if err := l.SetVoters(ctx, add, remove); err != nil {
		n.config.Log.Warn("the voters could not be changed yet", "add", add, "remove", remove, "error", err)
		return
	}
	n.config.Log.Info("the voters have changed", "added", add, "removed", remove)
}

// chooseSuccessor returns the node that should replace a leaving leader, or 0. The successor is either a voter, or a
// member that must first become a voter.
func chooseSuccessor(s *topology.State, self route.NodeID, silence func(route.NodeID) time.Duration) (heir route.NodeID, votes bool) {
	if m := s.Member(self); m == nil || m.Phase != topology.Leaving {
		return 0, false
	}
	for _, m := range s.Members {
		if m.Phase == topology.Leaving || m.Down || silence(m.ID) > 0 {
			continue
		}
		if slices.Contains(s.Voters, m.ID) {
			return m.ID, true
		}
		heir = m.ID
	}
	return heir, false
}

// downtime returns how long a node has been dead, or 0 if it is alive. If this process has never seen the node, the
// time counts from when a majority formed, because after a cluster-wide power failure that node may be about to return
// with the newest data. Only runLeader calls this method.
func (n *Node) downtime(id route.NodeID) time.Duration {
	if n.alive(id) {
		return 0
	}
	since := time.Now().Add(-n.age())
	if n.leaderSince.After(since) {
		since = n.leaderSince
	}
	if g := n.gossip.Load(); g != nil {
		if p, ok := g.Peers()[int(id)]; ok {
			since = p.Since
		}
	}
	return max(time.Since(since), 1)
}

// nextVoters chooses the voters to add and remove, keeping the total number of voters odd. It removes non-members, and
// long-dead voters that can be replaced.
func nextVoters(s *topology.State, self route.NodeID, silence func(route.NodeID) time.Duration) (add, remove []route.NodeID) {
	var kept []route.NodeID
	for _, v := range s.Voters {
		if m := s.Member(v); v == self || m != nil && silence(v) < voterTimeout && !hasDrained(s, m) {
			kept = append(kept, v)
		} else {
			remove = append(remove, v)
		}
	}
	var candidates, draining []topology.Member
	staying, voterLeaves := 0, false
	for _, m := range s.Members {
		votes := slices.Contains(s.Voters, m.ID)
		if hasDrained(s, &m) {
			voterLeaves = voterLeaves || votes
			continue
		}
		switch staying++; {
		case votes || silence(m.ID) > 0 || m.Down:
		case m.Phase == topology.Serving:
			candidates = append(candidates, m)
		case m.Phase == topology.Draining:
			draining = append(draining, m)
		}
	}
	want := voterCount(staying)
	for len(kept) > want { // remove the newest first
		i := len(kept) - 1
		if kept[i] == self {
			i--
		}
		remove, kept = append(remove, kept[i]), slices.Delete(kept, i, i+1)
	}
	if voterLeaves && len(kept)+len(candidates) < want { // a draining node may be stopped soon, but the voter could not leave otherwise
		candidates = append(candidates, draining[:min(len(draining), want-len(kept)-len(candidates))]...)
	}
	for len(kept) < want && len(candidates) > 0 {
		id := leastCrowded(s, kept, candidates)
		candidates = slices.DeleteFunc(candidates, func(m topology.Member) bool { return m.ID == id })
		kept, add = append(kept, id), append(add, id)
	}
	if len(kept)%2 == 0 || len(kept) < want && len(add) == 0 { // postpone the change: keeping a dead voter is safer than an even number of voters
		return nil, nil
	}
	return add, remove
}

// leastCrowded chooses the candidate whose data center and rack have the fewest voters.
func leastCrowded(s *topology.State, voters []route.NodeID, candidates []topology.Member) route.NodeID {
	crowd := func(c topology.Member) (n int) {
		for _, v := range voters {
			if m := s.Member(v); m != nil && m.DataCenter == c.DataCenter {
				n += 100
				if m.Rack == c.Rack {
					n++
				}
			}
		}
		return n
	}
	return slices.MinFunc(candidates, func(a, b topology.Member) int { return crowd(a) - crowd(b) }).ID
}
