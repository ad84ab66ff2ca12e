package sqlcluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/sqlproxy"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/datadir"
)

// reconcileEvery is how often the node retries failed work. A change of the topology, of gossip or of a group wakes the
// node at once.
const reconcileEvery = time.Second

// Config holds the settings and callbacks that the process provides to a Node.
type Config struct {
	Dir        string // directory of the membership files
	ReplicaDir string
	Leaders    string // the data center that should have the leaders; empty for any
	HintWindow time.Duration
	HintLimit  int64  // bytes, for all shards together
	HasMySQL   bool   // the process will call Node.Start
	Stop       func() // called when a client has sent COM_SHUTDOWN
	Log        *slog.Logger

	MayStop   func() error // called before Stop; if nil, the SHUTDOWN privilege is enough
	HasLogins func() bool  // if it returns true, the status must not quote data, because reading the status needs no login; nil counts as false
}

// A Server owns the node's MySQL listeners and options. Each of the first three methods replaces whatever was served
// before, and closes the existing client connections.
type Server interface {
	ServeOwn() error
	ServeCluster(*sqlproxy.Front) error
	Refuse(reason string) error

	// InspectOwn calls f with the node's own data directory. It fails unless the node is serving that directory.
	InspectOwn(f func(dir *datadir.Dir, hasTables bool) error) error
	// PersistedNames returns the variables that SET PERSIST has stored in that directory.
	PersistedNames() []string
	// Options returns the options that the cluster depends on.
	Options() Options
	// Assemble builds the SQL server of a replica. The caller must call the returned function before it closes that
	// server.
	Assemble(shard int, dir *datadir.Dir) (e sqlproxy.Engine, release func(), err error)
}

// Options are MySQL's options on this node.
type Options struct {
	DataDir    string // the node's own data directory
	Directory  datadir.Options
	FoldNames  bool
	BinlogName string // "": the default
	Unsuitable error  // names an option that is not allowed on a cluster node
}

// A Node is a process's part in the cluster's MySQL. It exists on every node that may join a cluster.
type Node struct {
	config Config
	member atomic.Pointer[member.Node]
	server Server // set before Node.started is closed

	consent    atomic.Pointer[consent]
	lostState  bool                       // see serveOwn; set before the start
	membership atomic.Pointer[membership] // nil: the node does not serve the cluster's tables
	failure    atomic.Pointer[error]      // why Node.membership is nil although the node should serve the cluster's tables

	commands sync.Mutex // held while an operator's command runs
	changing sync.Mutex // held while the consent or the membership changes
	refuses  bool       // the Server rejects clients; guarded by Node.changing

	comparisons atomic.Int32 // number of running Compare calls, which a change of leader would abort

	started chan struct{}
	wake    chan struct{}
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// Open creates a Node, and reads from disk whether the node has served a cluster's tables before.
func Open(c Config) (*Node, error) {
	n := &Node{config: c, started: make(chan struct{}), wake: make(chan struct{}, 1)}
	known := &consent{}
	if err := readJSON(n.consentPath(), known); err != nil {
		return nil, err
	}
	if known.Cluster != "" && !c.HasMySQL {
		return nil, fmt.Errorf("this node serves MySQL for its cluster, so it needs --mysql; once it has left the cluster, remove %s", n.consentPath())
	}
	n.consent.Store(known)
	n.ctx, n.cancel = context.WithCancel(context.Background())
	return n, nil
}

func (n *Node) consentPath() string { return filepath.Join(n.config.Dir, consentFile) }

// Attach gives the Node its member.Node. Only the member's callbacks may be called before Attach: Changed, LedShards,
// Released, Report, MayAdmit and AnswerDatabases.
func (n *Node) Attach(m *member.Node) { n.member.Store(m) }

// Start serves MySQL: the cluster's tables if the node takes part, and otherwise its own.
func (n *Node) Start(server Server) (err error) {
	n.server = server
	if err := n.recoverConsent(); err != nil {
		return err
	}
	if n.consent.Load().Cluster == "" {
		err = n.serveOwn()
	} else if err = server.Options().Unsuitable; err == nil {
		err = n.reconcile()
	}
	if err != nil {
		return err
	}
	close(n.started)
	n.running.Go(n.run)
	return nil
}

// Changed tells the Node that the topology or gossip has changed. It does not block.
func (n *Node) Changed() { signal(n.wake) }

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func (n *Node) run() {
	ticker := time.NewTicker(reconcileEvery)
	defer ticker.Stop()
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.wake:
		case <-ticker.C:
		}
		err := n.reconcile()
		if before := n.failure.Swap(&err); err != nil && (before == nil || *before == nil || (*before).Error() != err.Error()) {
			n.config.Log.Error("[mysql] this node cannot serve the cluster's tables", "error", err)
		}
	}
}

// reconcile begins or ends the node's MySQL membership, according to its consent and its cluster membership. It also
// passes changes on to the MySQL membership.
func (n *Node) reconcile() error {
	n.changing.Lock()
	defer n.changing.Unlock()
	m, c, t := n.member.Load(), n.consent.Load(), n.membership.Load()
	s, self := m.State(), m.Self()
	if c.Cluster == "" || n.ctx.Err() != nil {
		return nil
	}
	takesPart := c.covers(s, self)
	if !n.refuses && !takesPart || t != nil && (t.cluster != s.Cluster || t.self != self) {
		if err := n.refuseClients(); err != nil {
			return err
		}
		t = nil
	}
	if !takesPart {
		return nil
	}
	if t == nil {
		var err error
		if t, err = n.beginMembership(s, self); err != nil {
			return err
		}
		n.refuses = false
		n.markSuperseded(stillMember)
	}
	t.follow(s)
	return n.remember(s.MySQL)
}

// refuseClients ends the membership of a node that has left its cluster. Its replicas, if any, stay on disk.
func (n *Node) refuseClients() error {
	n.config.Log.Warn("[mysql] this node has left its cluster and refuses MySQL's clients; "+
		"to serve its own data directory again, remove the file and restart", "file", n.consentPath())
	n.markSuperseded(hasLeft)
	err := n.server.Refuse("this node has left its cluster")
	n.refuses = err == nil
	return errors.Join(err, n.membership.Swap(nil).close())
}

// remember stores the information that a later cluster needs in order to take over this cluster's shards. The caller
// holds n.changing.
func (n *Node) remember(m *topology.MySQL) error {
	known := &topology.MySQL{SpreadShards: m.SpreadShards, FoldNames: m.FoldNames, Patterns: m.Patterns, AtHome: m.AtHome, Version: m.Version}
	for _, s := range m.Shards {
		known.Shards = append(known.Shards, topology.Shard{Number: s.Number, Group: s.Group, Former: s.Former, Ready: s.Ready, Bootstrap: s.Bootstrap})
	}
	next := *n.consent.Load()
	if reflect.DeepEqual(next.Known, known) {
		return nil
	}
	next.Known = known
	return n.storeConsent(&next)
}

// storeConsent stores the consent. The caller holds n.changing.
func (n *Node) storeConsent(c *consent) error {
	if err := writeJSON(n.consentPath(), c); err != nil {
		return err
	}
	n.consent.Store(c)
	return nil
}

// NeedsOwner reports whether only root and the node's user may change the cluster, since a member can read all tables.
func (n *Node) NeedsOwner() bool {
	return n.consent.Load().Cluster != "" || n.member.Load().State().MySQL != nil
}

// LedShards returns the shards that this node leads, for gossip.
func (n *Node) LedShards() string {
	if t := n.membership.Load(); t != nil {
		return t.ledShards()
	}
	return ""
}

// Released reports whether no shard's group depends on this node.
func (n *Node) Released() bool {
	t := n.membership.Load()
	if t == nil {
		return n.consent.Load().Cluster == "" || n.isStarted()
	}
	return t.isEmpty()
}

func (n *Node) isStarted() bool {
	select {
	case <-n.started:
		return true
	default:
		return false
	}
}

// Resign hands over the shards that this node leads. It is called before the node stops.
func (n *Node) Resign(ctx context.Context) {
	if t := n.membership.Load(); t != nil {
		t.resign(ctx)
	}
}

// Halt stops the Node from using its Server, so that the caller can close the Server.
func (n *Node) Halt() {
	n.cancel()
	n.running.Wait()
	n.changing.Lock() // a command may be switching the Server
	defer n.changing.Unlock()
	n.refuses = true
	if m, c := n.member.Load(), n.consent.Load(); n.isStarted() && c.Cluster != "" && !c.covers(m.State(), m.Self()) { // the node has just left its cluster
		n.markSuperseded(hasLeft)
	}
}

// Close closes the replicas. The caller must close the Server's listeners first.
func (n *Node) Close() error {
	n.Halt()
	return n.membership.Swap(nil).close()
}
