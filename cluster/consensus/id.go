package consensus

import (
	"fmt"

	"github.com/pandabeardb/panda/cluster/route"
)

// A GroupID names a group. All replicas of the group use the same GroupID.
type GroupID uint64

// An ID is a replica's Raft ID. The top 16 bits are the node's ID, and the rest is a random number that is chosen when
// the replica's log is created. A node that has lost its log therefore rejoins as a new member, and cannot vote twice
// or forget a commit.
type ID uint64

const nodeShift = 48

func newID(node route.NodeID, random uint64) ID {
	return ID(uint64(node)<<nodeShift | random>>(64-nodeShift+1))
}

// Node returns the node that the replica is on.
func (id ID) Node() route.NodeID { return route.NodeID(id >> nodeShift) }

func (id ID) String() string { return fmt.Sprintf("%d/%x", id.Node(), uint64(id)&(1<<nodeShift-1)) }
