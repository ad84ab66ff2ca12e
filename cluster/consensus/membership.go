package consensus

import (
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/pandabeardb/panda/cluster/route"
)

// A sighting records which replica last sent a message from a node.
type sighting struct {
	id ID
	at time.Duration
}

// settled reports whether the group consists of exactly one voter on each target node.
func (c *core) settled() bool {
	if len(c.members) != len(c.target) || len(c.state.config.Voters) != len(c.target) || len(c.state.config.VotersOutgoing) > 0 {
		return false
	}
	for i, id := range c.members {
		if id.Node() != c.target[i] || !c.isWanted(id) {
			return false
		}
	}
	return len(c.target) > 0
}

// isWanted reports whether a replica is on a target node, and no newer replica on that node is known to have replaced
// it.
func (c *core) isWanted(id ID) bool {
	if !slices.Contains(c.target, id.Node()) {
		return false
	}
	if id.Node() == c.node {
		return id == c.id
	}
	if c.leading == nil {
		return true
	}
	s, seen := c.leading.sightings[id.Node()]
	return !seen || s.id == id
}

// reconcile takes the leader's next step towards the target: it adds a learner, drops one, or changes the voters
// through joint consensus.
func (c *core) reconcile() {
	l, config := c.leading, c.state.config
	// A follower that stores a configuration change must also learn that the previous change is committed.
	if !l.established || l.successor != 0 || l.pendingConfig > c.state.applied || c.publishedLimit() < c.state.configIndex {
		return
	}
	if len(config.VotersOutgoing) > 0 {
		c.proposeConfig(&pb.ConfChangeV2{})
		return
	}
	if len(c.target) == 0 || c.settled() {
		return
	}
	for _, id := range config.Learners {
		if !c.isWanted(ID(id)) {
			c.proposeConfig(&pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{configChange(pb.ConfChangeRemoveNode, id)}})
			return
		}
	}
	for _, node := range c.target {
		if s, seen := l.sightings[node]; seen && c.awake-s.at < activeTimeout && !slices.Contains(c.members, s.id) {
			c.proposeConfig(&pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{configChange(pb.ConfChangeAddLearnerNode, uint64(s.id))}})
			return
		}
	}
	c.changeVoters()
}

// changeVoters promotes the learners that have caught up, and removes the voters that are then no longer needed.
func (c *core) changeVoters() {
	l, config := c.leading, c.state.config
	var changes []*pb.ConfChangeSingle
	voters := slices.Clone(config.Voters)
	remove := func(test func(ID) bool) {
		if i := slices.IndexFunc(voters, func(id uint64) bool { return ID(id) != c.id && test(ID(id)) }); i >= 0 {
			changes = append(changes, configChange(pb.ConfChangeRemoveNode, voters[i]))
			voters = slices.Delete(voters, i, i+1)
		}
	}
	for _, id := range config.Learners {
		if p := l.peer(ID(id)); c.isCaughtUp(p) && p.configIndex >= c.state.configIndex {
			remove(func(old ID) bool { return old.Node() == p.id.Node() })
			changes, voters = append(changes, configChange(pb.ConfChangeAddNode, id)), append(voters, id)
		}
	}
	remove(func(id ID) bool { return id.Node() == c.node && len(voters) > len(c.target) })
	for _, evenActive := range [...]bool{false, true} {
		for range len(voters) - len(c.target) {
			remove(func(id ID) bool {
				return !slices.Contains(c.target, id.Node()) && (evenActive || !c.isActive(l.peer(id)))
			})
		}
	}
	switch {
	case len(changes) > 0 && c.isMajority(voters, c.isCaughtUp):
		c.proposeConfig(&pb.ConfChangeV2{Transition: pb.ConfChangeTransitionJointExplicit.Enum(), Changes: changes})
	case len(changes) == 0 && len(voters) > len(c.target) && !c.isWanted(c.id):
		_ = c.transfer(0) // the next leader removes this replica; without a successor, the next tick tries again
	}
}

func configChange(kind pb.ConfChangeType, id uint64) *pb.ConfChangeSingle {
	return &pb.ConfChangeSingle{Type: &kind, NodeId: &id}
}

func (c *core) proposeConfig(change *pb.ConfChangeV2) {
	if c.raft.ProposeConfChange(change) == nil {
		c.leading.pendingConfig = c.last + 1
	}
}

// invite sends an invitation to each silent target node, because a new replica there may not know which node leads.
func (c *core) invite() {
	for _, node := range c.target {
		if s, seen := c.leading.sightings[node]; !seen || c.awake-s.at >= activeTimeout {
			c.sendTo(node, message{kind: kindInvite})
		}
	}
}

// answerHello tells a former member that it may delete its data. The answer is sent only after a majority has stored
// the configuration without that member, because until then an election might need the member's vote.
func (c *core) answerHello(m *message) {
	l, index := c.leading, c.state.configIndex
	if l == nil || slices.Contains(c.members, m.from) {
		return
	}
	l.reconciled = false
	if l.established && m.configIndex > 0 && c.durable.configIndex == index &&
		c.isQuorum(func(p *peer) bool { return p.configIndex >= index }) {
		c.sendTo(m.from.Node(), message{kind: kindRemoved, to: m.from, index: index})
	}
}

// copySources returns the nodes to ask for a copy. The leader comes last, to spare its clients.
func (c *core) copySources() (nodes []route.NodeID) {
	for _, id := range c.members {
		if id.Node() != c.node && id.Node() != c.leader.Node() && c.state.isVoter(id) {
			nodes = append(nodes, id.Node())
		}
	}
	if len(nodes) > 1 {
		first := int(c.random() % uint64(len(nodes)))
		nodes[0], nodes[first] = nodes[first], nodes[0]
	}
	if c.leader != 0 && c.leader != c.id {
		nodes = append(nodes, c.leader.Node())
	}
	return nodes
}
