package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/replica"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/sqlcluster"
)

// If a check misses a shard, and the shard gets a leader within leaderWait, the check is retried, up to
// checkAttemptsMax attempts in total.
const (
	checkAttemptsMax   = 5
	leaderWait         = 15 * time.Second
	leaderPollInterval = 250 * time.Millisecond
)

// A nodeCheck is a node's comparison of its slots, and of the shards that it leads.
type nodeCheck struct {
	replica.Comparison
	MySQL []sqlcluster.Comparison
	node  route.NodeID
}

// A clusterCheck is one attempt of `panda cluster slots --check`.
type clusterCheck struct {
	reports  []member.NodeReport
	nodes    []nodeCheck         // the nodes that answered
	failures []error             // the errors of the other nodes
	missed   []int               // shards whose comparison did not finish because they had no leader
	absent   []member.NodeStatus // the owners that are down
}

// check is `panda cluster slots --check`.
func (o *clusterCommand) check(ctx context.Context, w io.Writer) error {
	c, err := o.compare(ctx)
	if err != nil {
		return err
	}
	for attempt := 1; attempt < checkAttemptsMax && len(c.missed) > 0 && !c.hasFindings() && o.awaitLeaders(ctx, c.missed); attempt++ {
		next, err := o.compare(ctx)
		if err != nil {
			c.failures = append(c.failures, err)
			break
		}
		c = next
	}
	done, err := o.printed(w, c.reports)
	if done {
		w = io.Discard
	}
	return errors.Join(err, c.print(w))
}

// awaitLeaders waits until all the given shards have a leader, and reports whether that happened in time.
func (o *clusterCommand) awaitLeaders(ctx context.Context, shards []int) bool {
	for deadline := time.Now().Add(leaderWait); time.Now().Before(deadline); {
		time.Sleep(leaderPollInterval)
		s, err := o.read(ctx)
		m := shardsOf(&s)
		if err != nil || m == nil {
			return false
		}
		if !slices.ContainsFunc(m.Shards, func(one sqlcluster.ShardStatus) bool { return one.Leader == 0 && slices.Contains(shards, one.Shard) }) {
			return true
		}
	}
	return false
}

func (o *clusterCommand) compare(ctx context.Context) (*clusterCheck, error) {
	c := &clusterCheck{}
	s, err := o.read(ctx)
	if err == nil {
		err = o.ask(ctx, http.MethodGet, member.PathCheck, nil, &c.reports)
	}
	if err != nil {
		return nil, err
	}
	c.absent = s.AbsentOwners()
	compared := map[int]bool{}
	for _, r := range c.reports {
		if r.Error != "" {
			c.failures = append(c.failures, fmt.Errorf("node %d: %s", r.Node, r.Error))
			continue
		}
		n := nodeCheck{node: r.Node}
		if err := json.Unmarshal(r.Reply, &n); err != nil {
			return nil, err
		}
		for _, shard := range n.MySQL {
			compared[shard.Shard] = compared[shard.Shard] || !shard.Leaderless
		}
		c.nodes = append(c.nodes, n)
	}
	if m := shardsOf(&s); m != nil {
		for _, shard := range m.Shards {
			if (shard.Ready || shard.Orphaned) && !compared[shard.Shard] {
				c.missed = append(c.missed, shard.Shard)
			}
		}
	}
	return c, nil
}

// hasFindings reports whether the check found a difference. A retry could hide the difference, because the repair has
// already begun.
func (c *clusterCheck) hasFindings() bool {
	return slices.ContainsFunc(c.nodes, func(n nodeCheck) bool { return n.Different > 0 || slices.ContainsFunc(n.MySQL, hasDifferences) })
}

// isPreventedByEvictions reports whether neither a slot nor a shard was compared, and evictions were a reason.
func (c *clusterCheck) isPreventedByEvictions() bool {
	return slices.ContainsFunc(c.nodes, func(n nodeCheck) bool { return len(n.Evicting) > 0 }) &&
		!slices.ContainsFunc(c.nodes, func(n nodeCheck) bool { return n.Equal+n.Different+len(n.MySQL) > 0 })
}

func hasDifferences(c sqlcluster.Comparison) bool { return len(c.Different)+len(c.Unreadable) > 0 }

// print prints the results, and returns an error if the check did not pass.
func (c *clusterCheck) print(w io.Writer) error {
	failed := errors.Join(c.failures...)
	for _, n := range c.nodes {
		fmt.Fprintf(w, "node %d: %d replicas of its slots are equal, %d are different", n.node, n.Equal, n.Different)
		if n.Different > 0 {
			fmt.Fprint(w, " and are copied again")
		}
		if n.Changing > 0 {
			fmt.Fprintf(w, ", %d changed meanwhile and were not compared", n.Changing)
		}
		if n.Changing > 0 && n.Equal+n.Different == 0 {
			failed = errors.Join(failed, fmt.Errorf("node %d: none of its slots was compared; repeat the command when there are fewer writes", n.node))
		}
		for _, id := range n.Evicting {
			fmt.Fprintf(w, "; node %d is evicting keys and cannot be compared", id)
		}
		fmt.Fprintln(w)
		for _, shard := range n.MySQL {
			if problem := printComparison(w, &shard, n.node); problem != "" {
				failed = errors.Join(failed, fmt.Errorf("MySQL shard %d: %s", shard.Shard, problem))
			}
		}
	}
	for _, n := range c.absent {
		fmt.Fprintf(w, "node %d is down, so its %d slots were not compared\n", n.ID, n.Owned)
	}
	if c.isPreventedByEvictions() { // the normal state of a full cache, and so not an error
		fmt.Fprintln(w, "no keys were compared, because the replicas have evicted keys independently")
	}
	for _, shard := range c.missed {
		failed = errors.Join(failed, fmt.Errorf("MySQL shard %d: it was not compared, because it has no stable leader; see `panda cluster status`", shard))
	}
	return failed
}

// printComparison prints a node's comparison of a shard, and returns the problem found, or "".
func printComparison(w io.Writer, c *sqlcluster.Comparison, leader route.NodeID) (problem string) {
	if c.Leaderless && !hasDifferences(*c) { // either another node has compared the shard, or the shard counts as missed
		return ""
	} else if c.Error != "" && hasDifferences(*c) {
		return fmt.Sprintf("%s; the log of node %d names the tables that were found to differ before this error", c.Error, leader)
	} else if c.Error != "" {
		return c.Error
	}
	fmt.Fprintf(w, "MySQL shard %d: %d tables compared, %d differences", c.Shard, c.Tables, len(c.Different))
	printNodes := func(format string, ids []route.NodeID) {
		if ids = slices.Compact(slices.Sorted(slices.Values(ids))); len(ids) == 1 {
			fmt.Fprintf(w, format, "node "+joinNodes(ids))
		} else if len(ids) > 1 {
			fmt.Fprintf(w, format, "nodes "+joinNodes(ids))
		}
	}
	printNodes(" from the leader on %s", c.Different)
	printNodes("; damaged tables on %s", c.Unreadable)
	printNodes("; no answer from %s", c.Silent)
	printNodes("; new copies go to %s", c.Repaired)
	fmt.Fprintln(w)
	return describeProblem(c, leader)
}

// describeProblem returns "" if all replicas of a shard have been found equal.
func describeProblem(c *sqlcluster.Comparison, leader route.NodeID) string {
	tables := fmt.Sprintf("the log of node %d names the tables", leader)
	switch {
	case c.Disputed:
		return fmt.Sprintf("no majority agrees with its leader, so nothing was changed; %s. Compare those tables on the read ports, "+
			"and run `panda cluster repair-mysql %d` on the node that has the correct rows", tables, c.Shard)
	case len(c.Repaired) > 0:
		return "replicas are being repaired; " + tables + ". Repeat the command when the status is ok"
	case hasDifferences(*c):
		return "no replica was repaired; " + tables
	case len(c.Silent)+c.Skipped > 0:
		return "not all replicas were compared; repeat the command"
	}
	return ""
}
