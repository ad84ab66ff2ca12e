package mysqlfaults

import (
	"math/rand/v2"
	"time"

	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
)

const (
	// faultDuration is enough for an election.
	faultDuration = 5 * time.Second
	// hangDuration is enough for a node to notice its hung disk, and for the election after that.
	hangDuration = 18 * time.Second
)

type (
	cluster = mysqlcluster.Cluster
	node    = mysqlcluster.Node
)

// A fault is applied to a victim. The caller heals the network afterwards.
type fault struct {
	name  string
	cause func(c *cluster, victim *node)
}

var faults = []fault{
	{"kill", func(_ *cluster, victim *node) { restart(faultDuration, false, victim) }},
	{"kill of two nodes", func(c *cluster, victim *node) { restart(time.Second, false, victim, c.Others(victim)[0]) }},
	{"kill of all nodes", func(c *cluster, _ *node) { restart(0, false, c.Nodes...) }},
	{"power failure", func(_ *cluster, victim *node) { restart(time.Second, true, victim) }},
	{"power failure of all nodes", func(c *cluster, _ *node) { restart(0, true, c.Nodes...) }},
	{"stop", func(_ *cluster, victim *node) {
		victim.Stop()
		victim.Start()
	}},
	{"pause", func(_ *cluster, victim *node) { pause(victim, faultDuration) }},
	{"long pause", func(_ *cluster, victim *node) { pause(victim, 13*time.Second) }}, // long enough for the leaders to close the node's sessions
	{"isolation", func(c *cluster, victim *node) {
		c.Isolate(victim)
		mysqlcluster.Rest(faultDuration)
	}},
	{"partition between two nodes", func(c *cluster, victim *node) {
		c.Drop(victim.Number, c.Others(victim)[0].Number)
		mysqlcluster.Rest(faultDuration)
	}},
	{"partition of all nodes", func(c *cluster, victim *node) {
		c.Isolate(victim)
		c.Isolate(c.Others(victim)[0])
		mysqlcluster.Rest(12 * time.Second) // long enough for sessions to time out while they wait for a leader
	}},
	{"firewall", func(c *cluster, victim *node) {
		for _, other := range c.Others(victim) {
			c.Block(other.Number, victim.Number)
		}
		mysqlcluster.Rest(faultDuration)
	}},
	{"slow disk", func(_ *cluster, victim *node) { victim.Disk.Hang(func() { mysqlcluster.Rest(faultDuration) }) }},
	{"hung disk", func(_ *cluster, victim *node) { victim.Disk.Hang(func() { mysqlcluster.Rest(hangDuration) }) }},
}

func restart(after time.Duration, losePower bool, nodes ...*node) {
	mysqlcluster.Kill(nodes...)
	for _, n := range nodes {
		if losePower {
			n.Disk.LosePower()
		}
	}
	mysqlcluster.Rest(after)
	for _, n := range nodes {
		n.Start()
	}
}

func pause(n *node, d time.Duration) {
	n.Pause()
	mysqlcluster.Rest(d)
	n.Resume()
}

// A deck yields all faults in a random order, and then starts again.
type deck []int

func (d *deck) draw(random *rand.Rand) fault {
	if len(*d) == 0 {
		*d = random.Perm(len(faults))
	}
	f := faults[(*d)[0]]
	*d = (*d)[1:]
	return f
}
