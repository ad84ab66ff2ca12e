package mysqlcluster

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

// Patience is how long a test waits for something that must happen. Its only purpose is to catch hangs.
const Patience = 3 * time.Minute

// Options describe the nodes of a Cluster.
type Options struct {
	Nodes int                       // 0: three
	Args  func(number int) []string // further arguments of panda serve, for the nodes 1, 2, ...
	Env   func(number int) []string // further environment variables for each node

	Binary string // "": the one under test
	Disks  bool   // each node keeps the cluster's files on a Disk
	// Loopback runs the nodes on free ports of this host. That needs no root and suits `make test`, but cannot simulate
	// network faults.
	Loopback bool
}

// A Cluster is a set of nodes that serve MySQL together.
type Cluster struct {
	*Network
	Nodes   []*Node // in the order of their numbers, which start at 1
	t       testing.TB
	options Options
}

// New returns a cluster without nodes.
func New(t testing.TB, o Options) *Cluster {
	t.Helper()
	if o.Loopback {
		return &Cluster{Network: &Network{t: t, ports: map[[2]int]string{}}, t: t, options: o}
	}
	return &Cluster{Network: NewNetwork(t), t: t, options: o}
}

// Start returns a settled cluster. root may log in from any host, without a password.
func Start(t testing.TB, o Options) *Cluster {
	t.Helper()
	c := New(t, o)
	if o.Nodes == 0 {
		o.Nodes = 3
	}
	for range o.Nodes {
		c.Add().Start()
	}
	c.Nodes[0].Must("/*!80000 CREATE USER root@'%%' */")
	c.Nodes[0].Must("GRANT ALL ON *.* TO root@'%%' WITH GRANT OPTION")
	c.Nodes[0].Order("init", "--mysql")
	for _, n := range c.Nodes[1:] {
		c.Join(n)
	}
	c.AwaitSettled()
	return c
}

// Join adds a running node to the cluster, through another running node. It does not wait for replicas to move.
func (c *Cluster) Join(n *Node) {
	c.t.Helper()
	through := c.Nodes[slices.IndexFunc(c.Nodes, func(other *Node) bool { return other != n && other.Running() })]
	n.Order("join", through.Address(clusterPort), through.Order("token"))
}

// Running returns the nodes that are neither stopped nor paused.
func (c *Cluster) Running() []*Node {
	return slices.DeleteFunc(slices.Clone(c.Nodes), func(n *Node) bool { return !n.Running() })
}

// Others returns all nodes but one.
func (c *Cluster) Others(n *Node) []*Node {
	return slices.DeleteFunc(slices.Clone(c.Nodes), func(other *Node) bool { return other == n })
}

// Isolate cuts a node off from all others, until Heal.
func (c *Cluster) Isolate(n *Node) {
	c.t.Helper()
	for _, other := range c.Others(n) {
		c.Drop(n.Number, other.Number)
		c.Drop(other.Number, n.Number)
	}
}

// Status is the part of panda cluster status --json that tests read.
type Status struct {
	Nodes []struct {
		ID      int    `json:"id"`
		Address string `json:"address"`
	} `json:"nodes"`
	MySQL struct {
		Moving int     `json:"moving"`
		Shards []Shard `json:"shards"`
	} `json:"mysql"`
}

// A Shard is the status of one shard. Its nodes are given by their ids in the cluster, which Cluster.Node resolves.
type Shard struct {
	Shard    int       `json:"shard"`
	Leader   int       `json:"leader"`
	State    string    `json:"state"`
	Voters   []int     `json:"voters"`
	Target   []int     `json:"target"`
	Replicas []Replica `json:"replicas"`
}

// A Replica is one node's report about a shard.
type Replica struct {
	Node      int    `json:"node"`
	Usable    bool   `json:"usable"`
	Copies    int    `json:"copies"`
	Term      uint64 `json:"term"`
	Commit    uint64 `json:"commit"`
	Applied   uint64 `json:"applied"`
	LogBytes  int64  `json:"log_bytes"`
	Followers []struct {
		Node      int   `json:"node"`
		HintBytes int64 `json:"hint_bytes"`
	} `json:"followers"`
}

// Status queries the running nodes until one returns a status that includes MySQL.
func (c *Cluster) Status() (s Status) {
	c.t.Helper()
	testenv.Await(c.t, "the cluster's status", func() bool {
		return slices.ContainsFunc(c.Running(), func(n *Node) bool {
			s = Status{}
			text, _ := n.TryOrder("status", "--json") // the exit code also reports the cluster's health
			return json.Unmarshal([]byte(text), &s) == nil && len(s.MySQL.Shards) > 0
		})
	})
	return s
}

// Node returns the node that has the given id in a status, or nil.
func (c *Cluster) Node(s Status, id int) *Node {
	for _, m := range s.Nodes {
		if i := slices.IndexFunc(c.Nodes, func(n *Node) bool { return n.Address(clusterPort) == m.Address }); m.ID == id && i >= 0 {
			return c.Nodes[i]
		}
	}
	return nil
}

// Leader waits until a running node leads a shard. The home shard is 0.
func (c *Cluster) Leader(shard int) (leader *Node) {
	c.t.Helper()
	testenv.Await(c.t, fmt.Sprint("a leader of shard ", shard), func() bool {
		s := c.Status()
		if i := slices.IndexFunc(s.MySQL.Shards, func(sh Shard) bool { return sh.Shard == shard }); i >= 0 {
			leader = c.Node(s, s.MySQL.Shards[i].Leader)
		}
		return leader != nil && leader.Running()
	})
	return leader
}

// AwaitSettled waits until every shard has a leader, its intended voters, and data on each voter.
func (c *Cluster) AwaitSettled() (s Status) {
	c.t.Helper()
	testenv.Await(c.t, "the cluster to settle", func() bool {
		s = c.Status()
		return s.MySQL.Moving == 0 && !slices.ContainsFunc(s.MySQL.Shards, func(sh Shard) bool {
			return sh.Leader == 0 || len(sh.Voters) < min(3, len(s.Nodes)) || len(sh.Replicas) != len(sh.Voters) ||
				!slices.Equal(slices.Sorted(slices.Values(sh.Voters)), slices.Sorted(slices.Values(sh.Target))) ||
				slices.ContainsFunc(sh.Replicas, func(r Replica) bool { return !r.Usable })
		})
	})
	return s
}

// Rest sleeps, to pace a workload or to keep a fault in effect. To wait for a condition, use Await.
func Rest(d time.Duration) { time.Sleep(d) }
