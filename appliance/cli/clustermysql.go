package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/console"
	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/sqlcluster"
	"github.com/pandabeardb/panda/cluster/topology"
)

// enableTimeout leaves enough time to copy a large data directory.
const enableTimeout = 24 * time.Hour

const enableLong = `Make this node serve the cluster's MySQL tables. Run it on each node, as root or as the
node's user. Start with the node that has the tables: a copy of its data
directory becomes the home shard, which holds the accounts and, by default, all
databases. The nodes' own data directories are not changed.
A node that joins later serves the cluster's tables automatically, unless it has tables
of its own.`

const spreadLong = `Declare that the databases whose names match a LIKE pattern are independent of each
other, such as one database per tenant. Each is hashed to one of the shards. A statement or
transaction that uses such a database together with another fails with error 1235.

Existing databases are moved online, one at a time, and the command waits for the moves. They
continue if the command is interrupted; --cancel stops them.`

const recoverLong = `Remove nodes that are permanently lost. Each shard that has lost its majority, or has no
usable replica, restarts from the most up-to-date copy of its data that remains. Commits may be
lost, so without --force the command only prints what it would do.`

const repairLong = `Declare that this node's replica of a shard is correct, after "panda cluster slots --check" has
found that the replicas disagree. All other replicas are copied from it, and their old directories
are set aside. Without --force, the command only prints what it would do.`

// mysqlCommands are the subcommands for MySQL in the cluster.
func (o *clusterCommand) mysqlCommands() []*cobra.Command {
	var order sqlcluster.Order
	var trusted []string
	var cancel bool
	command := func(name, use, short, long string, args cobra.PositionalArgs, read func([]string) error) *cobra.Command {
		return &cobra.Command{
			Use: use, Short: short, Long: long, Args: args, ValidArgsFunction: noFiles,
			PreRunE: func(_ *cobra.Command, args []string) error { order.Name = name; return read(args) },
			Run:     func(c *cobra.Command, _ []string) { o.orderMySQL(c, order); o.waitIfAsked(c, 0) },
		}
	}
	enable := command(sqlcluster.OrderEnable, "enable-mysql", "Make this node serve the cluster's MySQL tables, which start as a copy of the first node's tables", enableLong, cobra.NoArgs,
		func([]string) (err error) {
			order.Trust, err = parseNodes(trusted)
			return errors.Join(err, checkReplicas(order.Replicas))
		})
	enable.Flags().StringSliceVar(&trusted, "trust", nil, "IDs of all other nodes that have ever joined; listing them confirms that they may read all tables")
	enable.Flags().IntVar(&order.Replicas, "replicas", 0, "number of nodes that store each shard: 1, 3 or 5 (initially 3)")
	enable.Flags().BoolVar(&o.wait, "wait", false, "wait until all data has moved")
	spread := command(sqlcluster.OrderSpread, "spread PATTERN", "Spread the databases whose names match PATTERN over the shards", spreadLong, cobra.ExactArgs(1),
		func(args []string) error {
			if order.Pattern = args[0]; cancel {
				order.Name = sqlcluster.OrderCancel
			}
			return topology.CheckPattern(args[0])
		})
	spread.Flags().BoolVar(&cancel, "cancel", false, "stop the moves; matching databases that have not moved stay in the home shard")
	spread.Flags().BoolVar(&order.Force, "force", false, "proceed even though moved databases will no longer replicate to the home shard's slaves")
	spread.Flags().IntVar(&order.Shards, "shards", 0, "number of shards (initially 32); it cannot change once a database is spread")
	recovery := command(sqlcluster.OrderRecover, "recover-mysql [NODE...]", "Recover the shards whose majority is permanently lost", recoverLong, cobra.ArbitraryArgs,
		func(args []string) (err error) { order.Remove, err = parseNodes(args); return err })
	recovery.Flags().BoolVar(&order.Force, "force", false, "accept that commits may be lost")
	repair := command(sqlcluster.OrderRepair, "repair-mysql SHARD", "Copy this node's replica of a shard to all others", repairLong, cobra.ExactArgs(1),
		func(args []string) (err error) { order.Shard, err = strconv.Atoi(args[0]); return err })
	repair.Flags().BoolVar(&order.Force, "force", false, "accept that the other replicas are replaced")
	root := command(sqlcluster.OrderRoot, "reset-mysql-root", "Give MySQL's local root account a new password, and print it", "", cobra.NoArgs,
		func([]string) error { return nil })
	locate := &cobra.Command{
		Use: "locate DATABASE", Short: "Print the number of the shard that holds a database", Args: cobra.ExactArgs(1), ValidArgsFunction: noFiles,
		Run: func(c *cobra.Command, args []string) {
			o.run(c, clusterTimeout, func(ctx context.Context, w io.Writer) error {
				var at sqlcluster.Location
				err := o.ask(ctx, http.MethodGet, sqlcluster.PathLocate+"?database="+url.QueryEscape(args[0]), nil, &at)
				if err == nil {
					fmt.Fprintln(w, at.Shard)
				}
				return err
			})
		},
	}
	return []*cobra.Command{enable, spread, locate, recovery, repair, root}
}

func checkReplicas(n int) error {
	if !slices.Contains([]int{0, 1, 3, 5}, n) {
		return errors.New("a shard must have 1, 3 or 5 replicas")
	}
	return nil
}

func parseNodes(texts []string) (ids []route.NodeID, err error) {
	for i := range texts {
		one, err := orderOfNode(texts[i:])
		if err != nil {
			return nil, err
		}
		ids = append(ids, one.Node)
	}
	return ids, nil
}

// orderMySQL sends a change request to the node and prints the note in its reply. It does nothing if an earlier step of
// the command has failed.
func (o *clusterCommand) orderMySQL(c *cobra.Command, order sqlcluster.Order) {
	if *o.code != 0 {
		return
	}
	o.run(c, enableTimeout, func(ctx context.Context, _ io.Writer) error {
		body, err := json.Marshal(order)
		if err != nil {
			return err
		}
		var reply sqlcluster.Reply
		if err := o.ask(ctx, http.MethodPost, sqlcluster.PathOrder, body, &reply); err != nil {
			if order.Name == sqlcluster.OrderEnable && c.Name() != "enable-mysql" {
				return fmt.Errorf("the node is a member now, but you still need to run `panda cluster enable-mysql`: %w", err)
			}
			return err
		}
		if reply.Note != "" {
			fmt.Fprintln(o.stderr, reply.Note)
		}
		return nil
	})
}

// beforeOrder and afterOrder do MySQL's part of init, join, replace and leave.
func (o *clusterCommand) beforeOrder(c *cobra.Command, order member.Order) {
	if order.Name == "init" && o.mysql {
		o.orderMySQL(c, sqlcluster.Order{Name: sqlcluster.OrderCheck})
	}
}

func (o *clusterCommand) afterOrder(c *cobra.Command, order member.Order, reply member.OrderReply) {
	switch {
	case order.Name == "init" && o.mysql:
		o.orderMySQL(c, sqlcluster.Order{Name: sqlcluster.OrderEnable})
	case !reply.MySQL:
	case order.Name == "join" || order.Name == "replace":
		o.orderMySQL(c, sqlcluster.Order{Name: sqlcluster.OrderEnable, Joined: true})
	case order.Name == "leave" && reply.Alone:
		fmt.Fprintln(o.stderr, "This node keeps its replicas of MySQL's shards, and refuses MySQL's clients. `panda cluster init --mysql` starts\n"+
			"a new cluster from these replicas. Commits that had not reached this node are then lost.")
	}
}

// shardsOf returns nil unless MySQL is enabled in the cluster.
func shardsOf(s *member.Status) (m *sqlcluster.Status) {
	if json.Unmarshal(s.MySQL, &m) != nil {
		return nil
	}
	return m
}

func joinNodes(ids []route.NodeID) string { return strings.Trim(fmt.Sprint(ids), "[]") }

// stateCellMax is the maximum length of a state in the table of shards. The limit is needed because a table drops a
// column that does not fit.
const stateCellMax = 30

// printShards adds MySQL's part of `panda cluster status` to a page.
func printShards(p *console.Page, m *sqlcluster.Status) {
	p.Line("")
	spread := "all databases are in the home shard, 0"
	if len(m.Patterns) > 0 {
		spread = fmt.Sprintf("databases like %s are spread over %d shards", strings.Join(m.Patterns, " or "), m.SpreadShards)
	}
	p.Line("MySQL: replicas of each shard: %d; %s", m.Replicas, spread)
	if len(m.AtHome) > 0 {
		p.Line("%d of them, such as %s, are still in the home shard; %s", len(m.AtHome), m.AtHome[0], cmp.Or(m.Spreading, "`panda cluster spread` moves them"))
	}
	t := console.NewTable(
		console.Column{Name: "shard"}, console.Column{Name: "leader"}, console.Column{Name: "voters", Left: true}, console.Column{Name: "commit"},
		console.Column{Name: "lag"}, console.Column{Name: "hints"}, console.Column{Name: "state", Left: true},
	)
	for _, s := range m.Shards {
		leader, commit, lag, hints := "none", "", "", ""
		if r := s.LeaderReplica(); r != nil {
			seconds, bytes := 0.0, int64(0)
			for _, f := range r.Followers {
				if f.Active {
					seconds = max(seconds, f.LagSeconds)
				} else {
					bytes = max(bytes, f.HintBytes)
				}
			}
			leader, commit, lag, hints = fmt.Sprint(r.Node), fmt.Sprint(r.Commit), fmt.Sprintf("%.1f s", seconds), console.Bytes(float64(bytes))
		}
		state := s.State
		if len(state) > stateCellMax {
			state = "see below"
		}
		t.Row(fmt.Sprint(s.Shard), leader, joinNodes(s.Voters), commit, lag, hints, state)
	}
	p.Table(t)
	for _, s := range m.Shards {
		if len(s.State) > stateCellMax {
			for part := range strings.SplitSeq(s.State, "; ") {
				p.Line("Shard %d: %s", s.Shard, part)
			}
		}
	}
	printDelayedLeaders(p, m.Shards)
	printTimeZones(p, m.Nodes)
	for _, n := range m.Nodes {
		switch {
		case n.Error != "":
			p.Line("Node %d cannot serve the cluster's tables: %s", n.ID, n.Error)
		case n.Serves == sqlcluster.ServesOwn:
			p.Line("Node %d serves its own MySQL tables; run `panda cluster enable-mysql` on it to serve the cluster's tables.", n.ID)
		case n.Serves == sqlcluster.ServesNothing:
			p.Line("Node %d refuses MySQL's clients until `panda cluster enable-mysql` is run there.", n.ID)
		case n.Serves == sqlcluster.ServesCluster && len(m.Shards) > 1:
			p.Line("Node %d has %d replicas and leads %d.", n.ID, n.Replicas, n.Leads)
		}
		for _, u := range n.Unused {
			p.Line("Node %d has a replica from before a recovery; you may delete that replica: %s", n.ID, u.Folder)
		}
		for _, folder := range n.Replaced {
			p.Line("Node %d keeps a directory that a repair or a move has set aside. Delete it once you are sure that you need none of its rows:", n.ID)
			p.Line("  %s", folder)
		}
	}
}

// printDelayedLeaders lists the shards whose MEMORY tables prevent the balancing of leaders.
func printDelayedLeaders(p *console.Page, shards []sqlcluster.ShardStatus) {
	for _, s := range shards {
		if r := s.LeaderReplica(); r != nil && r.HoldsMemoryRows && slices.Index(s.Target, r.Node) > 0 {
			p.Line("Shard %d: node %d does not hand over to node %d, because a change of leader would empty the shard's MEMORY tables.", s.Shard, r.Node, s.Target[0])
		}
	}
}

// printTimeZones warns if the nodes have different time zones.
func printTimeZones(p *console.Page, nodes []sqlcluster.NodeStatus) {
	var each []string
	zones := map[string]bool{}
	for _, n := range nodes {
		if n.TimeZone != "" {
			each, zones[n.TimeZone] = append(each, fmt.Sprintf("%s on node %d", n.TimeZone, n.ID)), true
		}
	}
	if len(zones) > 1 {
		p.Line("NOW() and TIMESTAMP values change with the leader, because the time zones differ. Choose one with SET GLOBAL time_zone.")
		p.Line("  %s", strings.Join(each, ", "))
	}
}

// shardHints returns a table that shows how much log the leaders retain for absent replicas, or nil if they retain
// none.
func shardHints(m *sqlcluster.Status) (t *console.Table) {
	for i := 0; m != nil && i < len(m.Shards); i++ {
		r := m.Shards[i].LeaderReplica()
		if r == nil {
			continue
		}
		for _, f := range r.Followers {
			if f.HintEntries == 0 || f.Active && f.LagSeconds < 1 {
				continue
			}
			if t == nil {
				t = console.NewTable(
					console.Column{Name: "MySQL shard"}, console.Column{Name: "leader"}, console.Column{Name: "for"}, console.Column{Name: "entries"},
					console.Column{Name: "bytes"}, console.Column{Name: "state", Left: true},
				)
			}
			t.Row(fmt.Sprint(r.Shard), fmt.Sprint(r.Node), fmt.Sprint(f.Node), fmt.Sprint(f.HintEntries), console.Bytes(float64(f.HintBytes)),
				map[bool]string{true: "being sent", false: "waits"}[f.Active])
		}
	}
	return t
}
