package member

import (
	"context"
	"net"
	"slices"

	"github.com/pandabeardb/panda/cluster/route"
)

// WouldLoseLastCopy reports whether replacing this process could lose a slot, even if the next process inherits this
// process's memory.
// Without a log, a new process keeps only the slots for which the table lists no other node. It copies the rest from
// those nodes, even if those nodes have restarted without data.
func (n *Node) WouldLoseLastCopy(ctx context.Context) bool {
	s, peers := n.State(), n.Peers()
	self := s.Member(n.Self())
	if self == nil || n.config.DataOwner.hasLog() || s.Table == nil || s.Target == nil {
		return false
	}
	hasData := map[route.NodeID]bool{}
	for _, m := range s.Members {
		p := peers[int(m.ID)]
		hasData[m.ID] = m.ID != self.ID && (m.Keeps || p.Alive && p.State.Generation == m.Generation && acceptsConnections(ctx, m.Address))
	}
	for slot := range uint16(route.Slots) {
		row := s.Table.Replicas(slot)
		needsOthers := len(row) > 1
		if !slices.Contains(row, self.ID) { // this node may have an older copy
			needsOthers = self.HadAllUntil != 0 && s.Target.Has(slot, self.ID)
		}
		if needsOthers && !slices.ContainsFunc(row, func(id route.NodeID) bool { return hasData[id] }) {
			return true
		}
	}
	return false
}

// acceptsConnections probes a node, because gossip takes seconds to notice a death.
func acceptsConnections(ctx context.Context, address string) bool {
	c, err := (&net.Dialer{Timeout: dialMax}).DialContext(ctx, "tcp", address)
	if err == nil {
		c.Close()
	}
	return err == nil
}
