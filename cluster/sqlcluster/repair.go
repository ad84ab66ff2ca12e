package sqlcluster

import (
	"context"
	"fmt"
)

// repairShard replaces all other replicas of a shard with copies of this node's replica. Without Order.Force it only
// describes what it would do.
func (n *Node) repairShard(ctx context.Context, o *Order) (note string, err error) {
	var r *replica
	t := n.membership.Load()
	if t != nil {
		r = t.readyReplica(o.Shard)
	}
	if r == nil {
		return "", fmt.Errorf("this node has no replica of shard %d; run the command on the node whose replica is right", o.Shard)
	}
	if !t.member.AllReadResults() { // 1.0.0-rc1 empties its directory before it has a copy
		return "", errOlderNode
	}
	if r.Disputes() {
		note = fmt.Sprintf("\nThis replica has halted. It first applies the later commits to its own rows, and writes any conflicts to %s: CHECK THESE ROWS.\n"+
			"A node that is down gets its copy when it returns.", r.ConflictsPath())
	}
	if !o.Force {
		return "", fmt.Errorf("nothing has been changed; with --force:\nall other replicas of shard %d are replaced by copies from node %d, and ROWS THAT ONLY THEY HAVE ARE LOST, "+
			"except in the directories that are set aside.\nThe shard has no majority until enough copies have arrived%s", o.Shard, t.self, note)
	}
	if err := r.ReplaceOthers(ctx); err != nil {
		return "", err
	}
	return fmt.Sprintf("The other replicas of shard %d are copied from this node. Their directories are set aside; see `panda cluster status`.", o.Shard) + note, nil
}
