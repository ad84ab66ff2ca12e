package member

// A node that joins with a member's address replaces that member, whose data directory is useless from then on. An empty
// directory may only be a volume that is not mounted, so a node does this by itself only if the cluster needs nothing
// from that member.

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

// runningBeside returns the running processes of the members that have another address than the given one. It returns
// nil if no member has that address.
func (n *Node) runningBeside(ctx context.Context, address string) []incarnation {
	members, peers := n.State().Members, n.Peers()
	if !slices.ContainsFunc(members, func(m topology.Member) bool { return m.Address == address }) {
		return nil
	}
	running := make([]incarnation, len(members))
	var asked sync.WaitGroup
	for i, m := range members {
		if p := peers[int(m.ID)]; m.ID == n.Self() {
			running[i] = incarnation{m.ID, n.Generation()}
		} else if p.Alive && m.Address != address {
			asked.Go(func() {
				if acceptsConnections(ctx, m.Address) {
					running[i] = incarnation{m.ID, p.State.Generation}
				}
			})
		}
	}
	asked.Wait()
	return slices.DeleteFunc(running, func(p incarnation) bool { return p.id == 0 })
}

// checkReplaceable returns an error unless the running processes have all the data of the member with the given address:
// a replica of each of its slots, and a majority of each of its shards.
func checkReplaceable(s *topology.State, address string, running []incarnation) error {
	i := slices.IndexFunc(s.Members, func(m topology.Member) bool { return m.Address == address })
	if i < 0 {
		return nil
	}
	former := s.Members[i].ID
	others := slices.DeleteFunc(stillRegistered(s, running), func(id route.NodeID) bool { return id == former || s.Member(id).Down })
	isUp := func(id route.NodeID) bool { return slices.Contains(others, id) }
	refuse := func(reason, command string) error {
		return fmt.Errorf("node %d had this address, and %s; restart this node with that node's volume, or start the nodes that are down. "+
			"If the volume is gone for good, `panda cluster %s %[1]d` on another node gives up its data", former, reason, command)
	}
	if shard := s.ShardWithoutMajority(former, isUp); shard != nil {
		return refuse(fmt.Sprintf("MySQL's shard %d has no majority without it", shard.Number), "recover-mysql")
	}
	for slot := range uint16(route.Slots) {
		if s.Table.Has(slot, former) && !slices.ContainsFunc(s.Table.Replicas(slot), isUp) {
			return refuse("no running node has a current copy of some of its slots", "leave")
		}
	}
	return nil
}
