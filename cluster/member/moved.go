package member

// Nodes may return with each other's addresses, as containers do. Until the voters have recorded the new addresses, only
// gossip knows them.

import (
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

// currentAddress returns the address of a member's running process. Voters that have moved could otherwise never form
// the majority that records their addresses.
func (n *Node) currentAddress(m *topology.Member) string {
	if p := n.Peers()[int(m.ID)]; p.Alive && p.State.Generation >= m.Generation && p.State.Address != "" {
		return p.State.Address
	}
	return m.Address
}

// isAddressTaken reports whether another member runs at a member's recorded address. Without TLS, a link would not notice.
func (n *Node) isAddressTaken(m *topology.Member) bool {
	s := n.State()
	for id, p := range n.Peers() {
		other := s.Member(route.NodeID(id))
		if other != nil && other.ID != m.ID && p.Alive && p.State.Generation >= other.Generation && p.State.Address == m.Address {
			return true
		}
	}
	return false
}
