package sqlcluster

import (
	"context"
	"fmt"
)

// repairShard has all other replicas of a shard copied from this node's.
func (n *Node) repairShard(ctx context.Context, o *Order) (note string, err error) {
	t := n.tenure.Load()
	if t == nil || t.readyReplica(o.Shard) == nil {
		return "", fmt.Errorf("this node has no replica of shard %d; run the command on the node whose replica is right", o.Shard)
	}
	if err := t.readyReplica(o.Shard).Prevail(ctx); err != nil {
		return "", err
	}
	return fmt.Sprintf("The other replicas of shard %d are copied from this node. Their directories are set aside; see `panda cluster status`.", o.Shard), nil
}
