package sqlcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

// recoveryWaitMax is how long a recovery waits for its shards to become ready before it looks for lost moves.
const recoveryWaitMax = 2 * time.Minute

// recoverShards removes nodes that are permanently lost. Each shard that thereby loses its majority restarts from its
// most up-to-date replica. Without Order.Force, recoverShards only describes what it would do.
func (n *Node) recoverShards(ctx context.Context, o *Order) (note string, err error) {
	m := n.member.Load()
	if err := m.Refresh(ctx); err != nil {
		return "", fmt.Errorf("%w; if that majority is gone for good, use `panda cluster leave --force`", err)
	}
	s := m.State()
	if s.MySQL == nil {
		return "", topology.ErrNoMySQL
	}
	reports, silent := n.collect(ctx)
	for _, id := range o.Remove {
		if _, answers := reports[id]; s.Member(id) == nil {
			return "", fmt.Errorf("there is no node %d", id)
		} else if answers {
			return "", fmt.Errorf("node %d is alive; `panda cluster leave %[1]d` removes it without losing data", id)
		}
	}
	if silent = slices.DeleteFunc(silent, func(id route.NodeID) bool { return slices.Contains(o.Remove, id) }); len(silent) > 0 {
		return "", fmt.Errorf("node %d does not answer, and may have the newest replica; try again", silent[0])
	}
	plan := &topology.Recovering{Remove: o.Remove, Shards: planRecovery(s, reports, o.Remove)}
	if len(plan.Shards) == 0 {
		return "", errors.New("no shard has lost its majority or its last usable replica for good; name the nodes that will not return, or remove them with `panda cluster leave`")
	}
	var text strings.Builder
	for _, survivor := range plan.Shards {
		replicas := replicasOf(s.MySQL.Shard(survivor.Shard), reports)
		fmt.Fprintln(&text, describeRecovery(survivor, replicas))
		if i := slices.IndexFunc(replicas, func(r ReplicaStatus) bool { return r.Disputes }); i >= 0 && !o.Force {
			fmt.Fprintf(&text, "If a majority of the shard's nodes is up, run `panda cluster repair-mysql %d` on node %d instead, which keeps those commits\n", survivor.Shard, replicas[i].Node)
		}
	}
	if !o.Force {
		return "", fmt.Errorf("nothing has been changed; with --force:\n%s", strings.TrimSpace(text.String()))
	}
	if err = m.ChangeMySQL(ctx, &topology.MySQLChange{Recover: plan}); err == nil && len(s.MySQL.Patterns) > 0 {
		text.WriteString(n.undoLostMoves(ctx))
	}
	return strings.TrimSpace(text.String()), err
}

// undoLostMoves makes databases reachable again if a recovery has rolled back their moves. Such a database is back in
// the home shard, while the topology still names its target shard. The result is a note for the operator.
func (n *Node) undoLostMoves(ctx context.Context) (note string) {
	const advice = "When all shards are ok, repeat `panda cluster spread` for each pattern, and only then let clients return. Until you do, databases whose moves were lost are missing"
	t := n.membership.Load()
	if t == nil || !t.awaitRecoveredShards(ctx) {
		return advice
	}
	before := t.member.State().MySQL
	var doubled []string
	for _, pattern := range before.Patterns {
		hidden, err := t.keepLatecomers(ctx, pattern)
		if err != nil {
			return fmt.Sprintf("%s: %v", advice, err)
		}
		doubled = append(doubled, hidden...)
	}
	if back := slices.DeleteFunc(slices.Clone(t.member.State().MySQL.AtHome), before.IsAtHome); len(back) > 0 {
		t.member.AwaitPropagation(ctx)
		note = fmt.Sprintf("The moves of %s were lost. The home shard serves these databases again, until you repeat `panda cluster spread`\n", listNames(back))
	}
	slices.Sort(doubled)
	return note + t.describePartialCopies(ctx) + describeHidden(slices.Compact(doubled))
}

// describePartialCopies lists the databases that are incomplete because a recovery rolled their shard back to the
// middle of a move.
func (t *membership) describePartialCopies(ctx context.Context) (note string) {
	m := t.member.State().MySQL
	for _, shard := range m.Shards {
		if !shard.Ready || shard.Number == topology.HomeShard || !t.member.AllReadResults() { // older releases make no moves
			continue
		}
		var names []string
		t.askLeader(ctx, member.QueryTimeout, databasesRequest{Shard: shard.Number, Partial: true}, &names) // without an answer, clients still get errors that name these databases
		if names = slices.DeleteFunc(names, m.IsAtHome); len(names) > 0 {
			note += fmt.Sprintf("Shard %d has ONLY A PART of %s, and refuses to serve these databases. Run DROP DATABASE, and restore them from a backup\n", shard.Number, listNames(names))
		}
	}
	return note
}

// awaitRecoveredShards waits for the shards that restart from a directory, and reports whether all became ready in
// time.
func (t *membership) awaitRecoveredShards(ctx context.Context) bool {
	isComing := func(s topology.Shard) bool { return !s.Ready && s.Bootstrap.Origin != topology.Empty }
	for deadline := time.Now().Add(recoveryWaitMax); time.Now().Before(deadline) && ctx.Err() == nil; time.Sleep(homeRetryEvery) {
		if t.member.Refresh(ctx) == nil && !slices.ContainsFunc(t.member.State().MySQL.Shards, isComing) {
			return true
		}
	}
	return false
}

// describeRecovery describes the replica from which a shard restarts, and the data that is lost.
func describeRecovery(survivor topology.Survivor, replicas []ReplicaStatus) string {
	if survivor.Node == 0 {
		return fmt.Sprintf("shard %d has no directory on a live node: it starts empty, and ALL ITS DATA IS LOST", survivor.Shard)
	}
	i := slices.IndexFunc(replicas, func(r ReplicaStatus) bool { return r.Node == survivor.Node })
	if i < 0 || replicas[i].Usable {
		return fmt.Sprintf("shard %d continues from node %d: commits that had not reached that node are lost", survivor.Shard, survivor.Node)
	}
	stored, last := replicas[i].Stored, replicas[i].Stored
	for _, r := range replicas {
		last = max(last, r.LastIndex)
	}
	return fmt.Sprintf("shard %d has no usable replica, and continues from the directory of node %d, which is at log entry %d: "+
		"THE COMMITS AFTER THAT ARE LOST, up to entry %d at least.\nIf node %[2]d has received any of the lost commits, it saves them in the file %[5]s in its cluster.mysql_dir; mysqlbinlog can read that file",
		survivor.Shard, survivor.Node, stored, last, folderName(survivor.Shard, survivor.Group)+lostSuffix)
}

// planRecovery finds the shards that can never elect a leader again. It assumes that a voter that is down will return,
// unless the voter is listed in `gone`.
func planRecovery(s *topology.State, reports map[route.NodeID]*NodeReport, gone []route.NodeID) (plan []topology.Survivor) {
	stays := func(id route.NodeID) bool { return s.Member(id) != nil && !slices.Contains(gone, id) }
	for _, shard := range s.MySQL.Shards {
		survivor := topology.Survivor{Shard: shard.Number, Group: shard.Group}
		if !shard.Ready {
			if first := s.MySQL.Node(shard.Bootstrap.Node); shard.Bootstrap.Origin == topology.Empty || first != nil && stays(first.ID) && first.Disk == shard.Bootstrap.Disk {
				continue
			}
			for id, r := range reports {
				if slices.ContainsFunc(r.Unused, func(u UnusedReplica) bool { return u.Group == shard.Former && !u.Empty }) {
					survivor.Node = max(survivor.Node, id)
				}
			}
			plan = append(plan, survivor)
			continue
		}
		replicas, votes, mayReturn := replicasOf(&shard, reports), 0, false
		for _, id := range shard.Voters {
			i := slices.IndexFunc(replicas, func(r ReplicaStatus) bool { return r.Node == id })
			if stays(id) && (reports[id] == nil || i >= 0 && (replicas[i].Voter || replicas[i].Error != "")) {
				votes++
				mayReturn = mayReturn || i < 0 || replicas[i].Term == 0 && !replicas[i].Voter // the voter is down, or its replica is not open
			}
		}
		survivor.Node = mostAdvanced(replicas)
		stranded := survivor.Node != 0 && !mayReturn && !slices.ContainsFunc(replicas, func(r ReplicaStatus) bool { return r.Usable })
		if (2*votes <= len(shard.Voters) || stranded) && !slices.ContainsFunc(replicas, func(r ReplicaStatus) bool { return r.Leads }) {
			plan = append(plan, survivor)
		}
	}
	return plan
}

// mostAdvanced returns the node whose replica is the most up to date, or 0. A usable replica is ranked by the end of
// its log, and an unusable one by the index that its directory has reached.
func mostAdvanced(replicas []ReplicaStatus) route.NodeID {
	byLog := func(a, b ReplicaStatus) int {
		return cmp.Or(cmp.Compare(a.LastTerm, b.LastTerm), cmp.Compare(a.LastIndex, b.LastIndex))
	}
	var best ReplicaStatus
	for _, r := range replicas {
		if r.Usable && (best.Node == 0 || byLog(r, best) > 0) {
			best = r
		}
	}
	reached := best.LastIndex
	for _, r := range replicas {
		further := cmp.Compare(r.Stored, reached)
		if !r.Usable && r.Intact && (best.Node == 0 || further > 0 || further == 0 && !best.Usable && byLog(r, best) > 0) {
			best, reached = r, r.Stored
		}
	}
	return best.Node
}
