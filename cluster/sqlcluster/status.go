package sqlcluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/sqlshard"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/binlog/replicated"
)

// The values that describe what a node serves on MySQL's port.
const (
	ServesCluster = "cluster"
	ServesOwn     = "own"     // the node serves its own data directory
	ServesNothing = "nothing" // the node refuses clients
	ServesNoMySQL = "no mysql"
)

// Status is the state of the cluster's MySQL, as the live nodes report it.
type Status struct {
	Replicas     int           `json:"replicas"`
	SpreadShards int           `json:"spread_shards"`
	Patterns     []string      `json:"patterns"`
	AtHome       []string      `json:"at_home,omitempty"`   // databases that match a pattern, but are still in the home shard
	Spreading    string        `json:"spreading,omitempty"` // what the home shard's leader is doing to move the AtHome databases
	Moving       int           `json:"moving"`              // replicas that are being added or removed
	Waiting      int           `json:"waiting"`             // replicas whose move waits for a node or a majority to return
	Shards       []ShardStatus `json:"shards"`
	Nodes        []NodeStatus  `json:"nodes"`
}

// ShardStatus is the state of one shard.
type ShardStatus struct {
	Shard    int             `json:"shard"`
	Ready    bool            `json:"ready"`
	Orphaned bool            `json:"orphaned,omitempty"` // the shard waits for a node that has a replica from the former cluster
	Leader   route.NodeID    `json:"leader"`             // 0: none
	State    string          `json:"state"`              // "ok", or a description of the problems
	Voters   []route.NodeID  `json:"voters"`
	Target   []route.NodeID  `json:"target"` // the intended leader first
	Replicas []ReplicaStatus `json:"replicas"`
}

// ReplicaStatus is a node's report about one of its replicas.
type ReplicaStatus struct {
	Shard     int          `json:"shard"`
	Group     uint64       `json:"group"`
	Node      route.NodeID `json:"node"`
	Leader    route.NodeID `json:"leader"`
	Leads     bool         `json:"leads"`
	Voter     bool         `json:"voter"`
	Usable    bool         `json:"usable"`
	Copying   bool         `json:"copying"`
	Behind    bool         `json:"behind,omitempty"` // the replica has not caught up since it was opened
	Copies    int          `json:"copies"`           // number of copies installed since the replica was opened
	Term      uint64       `json:"term"`
	LastTerm  uint64       `json:"last_term"`
	LastIndex uint64       `json:"last_index"`
	Commit    uint64       `json:"commit"`
	Applied   uint64       `json:"applied"`
	Intact    bool         `json:"intact"` // the replica has a directory that can be opened, whether or not it is usable
	Stored    uint64       `json:"stored"` // the log index that the replica's directory has reached
	Damaged   bool         `json:"damaged,omitempty"`
	Disputes  bool         `json:"disputes,omitempty"` // the replica has halted at an entry that conflicts with its rows
	// HoldsMemoryRows means that the replica leads and has rows in MEMORY tables, which a change of leader would lose.
	HoldsMemoryRows bool             `json:"holds_memory_rows,omitempty"`
	LogBytes        int64            `json:"log_bytes"`
	Error           string           `json:"error,omitempty"`
	Followers       []FollowerStatus `json:"followers,omitempty"` // set only on the leader
}

// FollowerStatus is a leader's view of another replica.
type FollowerStatus struct {
	Node        route.NodeID `json:"node"`
	Voter       bool         `json:"voter"`
	Active      bool         `json:"active"`
	LagSeconds  float64      `json:"lag_seconds"`
	HintEntries uint64       `json:"hint_entries"`
	HintBytes   int64        `json:"hint_bytes"`
}

// NodeStatus is a member's part in the cluster's MySQL.
type NodeStatus struct {
	ID       route.NodeID    `json:"id"`
	Serves   string          `json:"serves"` // empty if the node has not answered
	Replicas int             `json:"replicas"`
	Leads    int             `json:"leads"`
	TimeZone string          `json:"time_zone,omitempty"` // the time zone that new sessions get while the node is a leader; empty if the node has no open replica
	Unused   []UnusedReplica `json:"unused,omitempty"`
	Replaced []string        `json:"replaced,omitempty"` // the directories that repairs and moves have set aside
	Error    string          `json:"error,omitempty"`
}

// An UnusedReplica belongs to a group that the cluster no longer has. The operator may delete those that a Status lists.
type UnusedReplica struct {
	Group  uint64 `json:"group"`
	Folder string `json:"folder"`
	Empty  bool   `json:"empty,omitempty"` // the replica has no data directory
}

// deletable omits the replicas from which an unfinished recovery may still continue.
func deletable(unused []UnusedReplica, m *topology.MySQL) []UnusedReplica {
	return slices.DeleteFunc(slices.Clone(unused), func(u UnusedReplica) bool {
		return slices.ContainsFunc(m.Shards, func(s topology.Shard) bool { return s.Group == u.Group || !s.Ready && s.Former == u.Group })
	})
}

// A NodeReport is one node's local state.
type NodeReport struct {
	Serves    string          `json:"serves"`
	Replicas  []ReplicaStatus `json:"replicas"`
	Unused    []UnusedReplica `json:"unused"`
	Replaced  []string        `json:"replaced,omitempty"`
	Error     string          `json:"error"`
	Spreading string          `json:"spreading,omitempty"`
	TimeZone  string          `json:"time_zone,omitempty"`
}

func (n *Node) serves() string {
	switch {
	case !n.config.HasMySQL:
		return ServesNoMySQL
	case n.membership.Load() != nil:
		return ServesCluster
	case n.consent.Load().Cluster == "":
		return ServesOwn
	}
	return ServesNothing
}

// Report returns this node's part of the Status.
func (n *Node) Report() *NodeReport {
	r := &NodeReport{Serves: n.serves()}
	if err := n.failure.Load(); err != nil && *err != nil {
		r.Error = (*err).Error()
	}
	if t := n.membership.Load(); t != nil {
		if activity := t.mover.activity.Load(); activity != nil {
			r.Spreading = *activity
		}
		if r.Replicas, r.TimeZone = t.localStatus(), t.timeZone(); t.stalled.Load() { // listing the folders would hang too
			return r
		}
		folders, _ := t.disk.folders() // the replicas report a disk that fails
		for group, folder := range folders {
			if !slices.ContainsFunc(t.view.Load().state.MySQL.Shards, func(s topology.Shard) bool { return s.Group == group }) {
				r.Unused = append(r.Unused, UnusedReplica{group, folder, !sqlshard.HasDirectory(folder)})
			}
		}
		r.Replaced = t.disk.setAside()
		slices.SortFunc(r.Unused, func(a, b UnusedReplica) int { return cmp.Compare(a.Folder, b.Folder) })
	}
	return r
}

// timeZone returns the global time_zone. If that is SYSTEM, it returns this year's UTC offsets in January and July
// instead.
func (t *membership) timeZone() string {
	for _, r := range t.replicas() {
		server := r.Server()
		if server == nil {
			continue
		}
		if zone := server.Variables().Text("time_zone"); zone != "SYSTEM" {
			return zone
		}
		offset := func(m time.Month) string {
			return time.Date(time.Now().Year(), m, 1, 0, 0, 0, 0, time.Local).Format("-07:00")
		}
		return strings.Join(slices.Compact([]string{offset(time.January), offset(time.July)}), "/")
	}
	return ""
}

// localStatus describes the open replicas, and those that failed to open.
func (t *membership) localStatus() (list []ReplicaStatus) {
	for _, shard := range t.view.Load().state.MySQL.Shards {
		k := t.keepers[shard.Number%len(t.keepers)].Load()
		if k == nil {
			continue
		}
		if r := k.replica.Load(); r != nil {
			list = append(list, r.status(t.self, t.node.describe))
		} else if err := k.failure.Load(); err != nil && *err != nil {
			list = append(list, ReplicaStatus{Shard: shard.Number, Group: shard.Group, Node: t.self, Error: (*err).Error()})
		}
	}
	return list
}

// describe returns why a replica has halted. The details of a divergence quote statements and rows, so they are omitted
// if the status must not reveal data.
func (n *Node) describe(err error) string {
	if has := n.config.HasLogins; has != nil && has() && errors.Is(err, replicated.ErrDiverged) {
		return replicated.ErrDiverged.Error() + "; that node's log has the details"
	}
	return err.Error()
}

func (r *replica) status(self route.NodeID, describe func(error) string) ReplicaStatus {
	s := r.Group().Status()
	out := ReplicaStatus{
		Shard: r.number, Group: r.group, Node: self, Leader: s.Leader, Leads: s.Serving, Usable: s.Usable, Copying: s.Copying, Copies: s.Copies,
		Term: s.Term, LastTerm: s.LastTerm, LastIndex: s.LastIndex, Commit: s.Commit, Applied: s.Applied, LogBytes: s.LogBytes, Behind: !r.caughtUp.Load(),
	}
	out.Stored, out.Intact = r.Stored()
	if server := r.Server(); server != nil && s.Serving {
		out.HoldsMemoryRows, _ = server.HasMemoryRows()
	}
	out.Disputes = !s.Usable && r.Disputes()
	if out.Damaged = r.Damaged(); s.Err != nil {
		if out.Error = describe(s.Err); out.Intact && r.Server() == nil {
			out.Error = "its directory is unusable (that node's log has the reason); " + out.Error
		}
	}
	for _, m := range s.Members {
		if m.ID == s.ID {
			out.Voter = m.Voter
		} else if s.Leader == self {
			out.Followers = append(out.Followers, FollowerStatus{m.Node, m.Voter, m.Active, m.Lag.Seconds(), m.HintEntries, m.HintBytes})
		}
	}
	return out
}

// collect asks the live members for their reports. The second result lists the members that did not answer.
func (n *Node) collect(ctx context.Context) (reports map[route.NodeID]*NodeReport, silent []route.NodeID) {
	reports = map[route.NodeID]*NodeReport{}
	for _, answer := range n.member.Load().CollectReports(ctx, member.ReportMySQL) {
		if r := new(NodeReport); answer.Error == "" && json.Unmarshal(answer.Reply, r) == nil {
			reports[answer.Node] = r
		} else {
			silent = append(silent, answer.Node)
		}
	}
	return reports, silent
}

// replicasOf returns what the nodes report about a shard, by node.
func replicasOf(shard *topology.Shard, reports map[route.NodeID]*NodeReport) []ReplicaStatus {
	list := []ReplicaStatus{}
	for _, report := range reports {
		for _, r := range report.Replicas {
			if r.Group == shard.Group {
				list = append(list, r)
			}
		}
	}
	slices.SortFunc(list, func(a, b ReplicaStatus) int { return cmp.Compare(a.Node, b.Node) })
	return list
}

// Status collects the status from all live members. It returns nil unless MySQL is enabled in the cluster.
func (n *Node) Status(ctx context.Context) *Status {
	if n.member.Load().State().MySQL == nil {
		return nil
	}
	reports, _ := n.collect(ctx)
	s := n.member.Load().State()
	if s.MySQL == nil {
		return nil
	}
	out := &Status{Replicas: s.MySQL.Replicas, SpreadShards: s.MySQL.SpreadShards, Patterns: append([]string{}, s.MySQL.Patterns...)}
	out.AtHome = slices.DeleteFunc(slices.Clone(s.MySQL.AtHome), func(name string) bool { return s.MySQL.Destination(name) == topology.HomeShard })
	for _, shard := range s.MySQL.Shards {
		one := describeShard(&shard, reports)
		one.State = one.describe(s.MySQL.Replicas)
		moves := one.countMoves()
		if one.Orphaned || shard.Ready && one.Leader == 0 && !one.hasLiveMajority(s) || slices.ContainsFunc(shard.Target, func(id route.NodeID) bool {
			m := s.Member(id)
			return (m == nil || m.Down) && !slices.Contains(shard.Voters, id)
		}) {
			out.Waiting += moves
		}
		out.Moving += moves
		out.Shards = append(out.Shards, one)
	}
	for _, m := range s.Members {
		node := NodeStatus{ID: m.ID}
		if r := reports[m.ID]; r != nil {
			node.Serves, node.Unused, node.Replaced, node.Error = r.Serves, deletable(r.Unused, s.MySQL), r.Replaced, r.Error
			node.TimeZone = r.TimeZone
			out.Spreading = cmp.Or(out.Spreading, r.Spreading)
		}
		for _, shard := range out.Shards {
			if slices.Contains(shard.Voters, m.ID) {
				node.Replicas++
			}
			if shard.Leader == m.ID {
				node.Leads++
			}
		}
		out.Nodes = append(out.Nodes, node)
	}
	return out
}

func describeShard(shard *topology.Shard, reports map[route.NodeID]*NodeReport) ShardStatus {
	s := ShardStatus{
		Shard: shard.Number, Ready: shard.Ready, Orphaned: shard.Bootstrap.Node == 0 && shard.Bootstrap.Origin == topology.FormerGroup,
		Voters: append([]route.NodeID{}, shard.Voters...), Target: shard.Target, Replicas: replicasOf(shard, reports),
	}
	term := uint64(0)
	for _, r := range s.Replicas {
		if r.Leads && r.Term > term {
			s.Leader, term = r.Node, r.Term
		}
	}
	return s
}

// LeaderReplica returns the leader's report, or nil.
func (s *ShardStatus) LeaderReplica() *ReplicaStatus {
	for i := range s.Replicas {
		if s.Replicas[i].Node == s.Leader {
			return &s.Replicas[i]
		}
	}
	return nil
}

// describe lists the shard's problems.
func (s *ShardStatus) describe(replicas int) string {
	var list []string
	add := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	switch {
	case s.Orphaned:
		return "waits for a node with a replica to join; to stop waiting, run `panda cluster recover-mysql`"
	case !s.Ready:
		add("being created")
	case s.Leader == 0:
		add("no leader")
	}
	for _, id := range s.Voters {
		if !slices.ContainsFunc(s.Replicas, func(r ReplicaStatus) bool { return r.Node == id }) {
			add("node %d is away", id)
		}
	}
	for _, r := range s.Replicas {
		if r.Error != "" {
			add("halted on node %d: %s", r.Node, r.Error)
		} else if r.Copying {
			add("copying to node %d", r.Node)
		} else if r.Behind && r.Usable && r.Voter && s.Leader != 0 {
			add("node %d is catching up", r.Node)
		}
		if r.Damaged {
			add("a file is damaged or missing on node %d: run `panda cluster slots --check`", r.Node)
		}
	}
	switch target := slices.Sorted(slices.Values(s.Target)); {
	case !s.Ready || s.countMoves() == 0:
	case !slices.Equal(target, slices.Sorted(slices.Values(s.Voters))):
		add("moving to %s", strings.Trim(fmt.Sprint(target), "[]"))
	case len(list) == 0:
		add("a replica is not ready yet")
	}
	if len(s.Target) < replicas {
		add("there are only enough hosts for %d of %d replicas", len(s.Target), replicas)
	}
	return cmp.Or(strings.Join(list, "; "), "ok")
}

// countMoves counts the targets that have no usable, voting replica yet, and the voters that are not targets.
func (s *ShardStatus) countMoves() (n int) {
	for _, id := range s.Target {
		if !slices.Contains(s.Voters, id) || slices.ContainsFunc(s.Replicas, func(r ReplicaStatus) bool { return r.Node == id && (!r.Usable || !r.Voter) }) {
			n++
		}
	}
	for _, id := range s.Voters {
		if !slices.Contains(s.Target, id) {
			n++
		}
	}
	return n
}

func (s *ShardStatus) hasLiveMajority(state *topology.State) bool {
	live := 0
	for _, id := range s.Voters {
		if m := state.Member(id); m != nil && !m.Down {
			live++
		}
	}
	return 2*live > len(s.Voters)
}

// A Summary is what one node knows of the cluster's MySQL without asking others.
type Summary struct {
	Shards     int
	Leaderless []int // the shards for which this node knows no leader
	Incomplete []int // the shards that have fewer voters than they should
	Stalled    bool  // the disk that holds the node's replicas is hung
	Replicas   []ReplicaStatus
}

// Summary returns nil unless the node serves the cluster's tables.
func (n *Node) Summary() *Summary {
	t := n.membership.Load()
	if t == nil {
		return nil
	}
	s := &Summary{Replicas: t.localStatus(), Stalled: t.stalled.Load()}
	for _, shard := range t.view.Load().state.MySQL.Shards {
		if !shard.Ready && shard.Bootstrap.Origin == topology.Empty {
			continue
		}
		if s.Shards++; len(shard.Voters) < len(shard.Target) {
			s.Incomplete = append(s.Incomplete, shard.Number)
		}
		if leader, _ := (directory{t}).Leader(shard.Number); leader == 0 {
			s.Leaderless = append(s.Leaderless, shard.Number)
		}
	}
	return s
}

// IsOutside reports whether MySQL is enabled both on the node and in its cluster, but the node does not serve the
// cluster's tables. An interrupted join leaves a node in that state.
func (n *Node) IsOutside() bool {
	return n.config.HasMySQL && n.isStarted() && n.member.Load().State().MySQL != nil && n.membership.Load() == nil
}
