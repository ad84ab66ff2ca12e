package member

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/gossip"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/durable"
)

const (
	pollEvery         = 250 * time.Millisecond // poll interval; an event wakes the node sooner
	isolatedPollEvery = 2 * time.Second        // poll interval for a newer state while gossip sees no other node
	identityPollEvery = 10 * time.Millisecond  // poll interval of a handshake that waits for a join
	loadEvery         = 5 * time.Second        // interval between load reports
	rpcTimeout        = 10 * time.Second
)

// Config holds the settings and callbacks that the process provides to a Node.
type Config struct {
	Dir         string        // directory of the membership files
	Address     string        // host:port for links from other nodes
	Clients     func() string // host:port for memcache clients
	Redis       func() string // host:port for Redis clients
	Sentinel    func() string // host:port for clients of Redis Sentinel; may be nil
	Host        string        // location labels
	Rack        string
	DataCenter  string
	Capacity    int64 // bytes of memory
	Secure      bool  // TLS between nodes
	Lease       bool  // the node must maintain a lease, because Leased will be called
	Release     string
	Load        func() Load
	Backup      func(net.Conn)                                   // serves another member's DialBackup; may be nil
	Reports     map[string]func(context.Context) (any, error)    // the reports that operators may request from each node
	Queries     map[string]func(request []byte) ([]byte, error)  // handlers for queries from other members; see Node.Query
	Databases   func() []uint16                                  // for topology.State.Databases
	CheckKeys   func(oneOwner bool) error                        // returns an error if a new cluster would hide some of this node's keys; may be nil
	Pause       func() time.Duration                             // the longest time that a slot's requests waited during a handover
	Copied      func() int64                                     // bytes that this node has copied to others
	Empty       bool                                             // the process started with no keys
	Writes      func() (stalled time.Duration, lacksCopies bool) // reports the reasons why this node is not acknowledging writes
	Serves      func() bool                                      // reports whether this node executes the requests of a single-owner cluster; may be nil
	Lost        func() int64                                     // counts the changes received from nodes that no longer owned their slots
	Evicted     func() bool                                      // reports whether this node has evicted keys on its own, as a replica of a single owner; may be nil
	DataOwner   *DataOwner                                       // nil if the node does not persist its keys
	Left        func(id route.NodeID)                            // called when a node has left, died or changed its address, which means that its pending replies will never arrive
	LedShards   func() string                                    // the MySQL shards that this node leads, for gossip; may be nil
	MySQLStatus func(context.Context) any                        // the state of the shards, for operators; may be nil
	OnGossip    func()                                           // called when another node has died, returned or changed its gossip; may be nil, and must not block

	// Opened is called before the node knows any state. It returns a callback, which receives each new state before
	// anything else acts on that state. That callback returns a second function, which is called once the router has the
	// state's table. Neither function may block.
	Opened func(*Node) func(*topology.State) (published func())

	Peering *Peering // nil: only an operator forms the cluster
	Log     *slog.Logger

	Removed func()          // called just before a node that was removed from its cluster becomes standalone; may be nil
	Exit    func(why error) // ends the process at once, because its directory is outdated; if nil, the node panics
}

// Load describes a node's data and traffic.
type Load struct {
	Items, Bytes int64
	Limit        int64 // the upper limit for Bytes
	Requests     int64 // since the start
}

// Node is a node's membership.
type Node struct {
	Router route.Router

	config  Config
	control *control
	state   atomic.Pointer[topology.State]
	self    atomic.Pointer[identity]
	initial atomic.Pointer[initialState]
	log     atomic.Pointer[topology.Log]
	gossip  atomic.Pointer[gossip.Gossip]
	wake    chan struct{}
	stop    chan struct{}
	running sync.WaitGroup
	started time.Time

	generation  int64
	changed     func(*topology.State) func()
	suspects    chan route.NodeID
	serves      atomic.Bool
	joining     atomic.Bool // see IsJoining
	services    atomic.Pointer[ServiceHandler]
	hasResults  atomic.Pointer[func() bool] // see WatchResults
	oldPeers    oldPeersWatch               // see WatchOldPeers
	formerLast  route.NodeID                // the highest node ID of the cluster that this process last left; guarded by membership
	describedAt time.Time                   // when updateDescription last checked for changes; owned by Node.run
	lease       atomic.Int64                // lease expiry, as a time.Duration since Node.started
	leaseEnded  atomic.Bool                 // EndLease was called
	leaderSince time.Time                   // owned by runLeader
	noticed     map[incarnation]time.Time   // for each process that gossip has not seen, when the leader first noticed it
	deaths      chan struct{}               // gossip reports a dead node

	membership     sync.Mutex      // serializes joining and leaving
	stateMu        sync.Mutex      // guards state and Router
	stateChanged   chan struct{}   // closed when the state changes; guarded by stateMu
	publishedEpoch atomic.Uint64   // epoch of the latest state whose table the loops use
	previous       *topology.State // the state before the current one; guarded by stateMu
	last           Load            // the load at the last report
	askedAt        time.Time       // when this node last polled for a state that gossip had not announced
	lastAt         time.Time
	perS           int64
}

// An initialState is the state that this process knew when it entered its cluster.
type initialState struct {
	*topology.State
	at time.Time
}

// age returns how long this process has been in its current cluster, which is how long it has observed the other
// members.
func (n *Node) age() time.Duration {
	if f := n.initial.Load(); f != nil {
		return time.Since(f.at)
	}
	return time.Since(n.started)
}

// Open reads the node's identity and, if the node is a member of a cluster, starts taking part in that cluster.
func Open(c Config) (*Node, error) {
	n := &Node{config: c, wake: make(chan struct{}, 1), stop: make(chan struct{}), suspects: make(chan route.NodeID, 16), noticed: map[incarnation]time.Time{}, deaths: make(chan struct{}, 1), started: time.Now(), stateChanged: make(chan struct{})}
	n.state.Store(&topology.State{})
	n.generation = n.started.UnixMilli()
	if err := durable.MkdirAll(c.Dir, 0o700); err != nil {
		return nil, err
	}
	self, err := readIdentity(c.Dir)
	var known *topology.State
	if err == nil && self != nil {
		known, err = n.resume(self)
	}
	if err != nil {
		return nil, err
	}
	if c.Opened != nil {
		n.changed = c.Opened(n)
	}
	if self != nil && self.Secure != c.Secure {
		return nil, fmt.Errorf("cluster.tls does not match the cluster (TLS between nodes: %v)", self.Secure)
	}
	n.membership.Lock() // a peer must not be told that a starting member is in no cluster
	defer n.membership.Unlock()
	if n.control, err = listenControl(n); err != nil {
		return nil, err
	}
	if self != nil {
		if err := n.start(self, nil, known); err != nil {
			return nil, errors.Join(err, n.Close())
		}
	}
	n.running.Go(n.run)
	n.running.Go(n.runLeader)
	n.running.Go(n.reportSuspects)
	n.running.Go(n.watchState)
	if c.Lease {
		n.running.Go(func() { n.renewLease(n.confirmCurrent) })
	}
	return n, nil
}

// start begins this node's participation in a cluster. The caller passes either the initial state of a new cluster
// (first), or the last known state of an existing cluster (known). After an error, the caller stops what has started.
func (n *Node) start(self *identity, first, known *topology.State) error {
	n.self.Store(self)
	if known != nil {
		n.publish(known)
	}
	l, err := topology.Open(topology.Config{
		ID: self.ID, Path: filepath.Join(n.config.Dir, logFile), First: first, Log: n.config.Log,
		Send:    n.control.send,
		Changed: func(s *topology.State, _ route.NodeID) { n.publish(s) },
	})
	if err != nil {
		return err
	}
	n.log.Store(l)
	n.publish(l.State())
	s := n.State()
	if len(s.Keys) == 0 {
		return whyNoState(n.config.Dir)
	}
	n.initial.Store(&initialState{s, time.Now()})
	g, err := gossip.Open(gossip.Config{
		ID: int(self.ID), Cluster: s.Cluster, Keys: s.Keys, State: n.gossipState(),
		Address: n.control.packets.LocalAddr().String(), // a name would need another lookup, which may fail
		Packets: n.control.packets, Streams: n.control.streams, Dial: n.control.dialGossip,
		Known: n.addresses, OnChange: n.onGossip, Log: n.config.Log,
	})
	if err != nil {
		return err
	}
	n.gossip.Store(g)
	n.reportOldPeers()
	return nil
}

// whyNoLog returns the error for a request that needs the Raft log while the log is not open. A member that is still
// starting cannot vote yet, so the sender asks the next voter.
func (n *Node) whyNoLog() error {
	if n.Self() == 0 {
		return ErrAlone
	}
	return topology.ErrNotVoter
}

// Close stops this process's participation in the cluster. The node remains a member.
func (n *Node) Close() error {
	close(n.stop)
	n.running.Wait()
	var err error
	if g := n.gossip.Load(); g != nil {
		err = g.Close(true)
	}
	if l := n.log.Load(); l != nil {
		err = errors.Join(err, l.Close())
	}
	n.control.close()
	return err
}

// State returns the newest state that this node knows.
func (n *Node) State() *topology.State { return n.state.Load() }

// Self returns the node's ID, or 0 if it is in no cluster.
func (n *Node) Self() route.NodeID {
	if self := n.self.Load(); self != nil {
		return self.ID
	}
	return 0
}

// IsJoining reports whether this node is asking to be admitted. The members may learn of its admission before it does.
func (n *Node) IsJoining() bool { return n.joining.Load() }

// Others returns the other members.
func (n *Node) Others() (list []route.NodeID) {
	self := n.Self()
	for _, m := range n.State().Members {
		if m.ID != self {
			list = append(list, m.ID)
		}
	}
	return list
}

// Serving returns the other members that execute requests. A dead member is included only if it has the only copy of a
// slot.
func (n *Node) Serving() []route.NodeID {
	s := n.State()
	return slices.DeleteFunc(n.Others(), func(id route.NodeID) bool {
		if m := s.Member(id); m == nil || !m.Down || s.Table == nil {
			return false
		}
		owned, _ := s.Table.Count(id)
		return owned == 0
	})
}

// Living returns the members believed to be alive, or just this node if it is in no cluster.
func (n *Node) Living() (list []topology.Member) {
	if n.Self() == 0 {
		return []topology.Member{n.describe()}
	}
	for _, m := range n.State().Members {
		if n.alive(m.ID) {
			list = append(list, m)
		}
	}
	return list
}

// addresses returns the control addresses of all members.
func (n *Node) addresses() map[int]string {
	list := map[int]string{}
	for _, m := range n.State().Members {
		list[int(m.ID)] = controlAddress(m.Address)
	}
	return list
}

// publish installs a state if it is newer than the current one.
func (n *Node) publish(s *topology.State) {
	n.stateMu.Lock()
	defer n.stateMu.Unlock()
	n.publishLocked(s)
}

// publishLocked is like publish, but the caller holds stateMu.
func (n *Node) publishLocked(s *topology.State) {
	old := n.State()
	if s.Epoch <= old.Epoch {
		return
	}
	if self := n.self.Load(); self != nil && self.starts.lacks(s.Member(self.ID)) {
		n.stopOutdated()
	}
	n.previous = old
	n.state.Store(s)
	n.claimData(old, s)
	n.reportOldPeers()
	close(n.stateChanged)
	n.stateChanged = make(chan struct{})
	published := func() {}
	if n.changed != nil {
		published = n.changed(s)
	}
	if s.Table != nil {
		n.Router.Store(s.Table)
	}
	n.publishedEpoch.Store(s.Epoch)
	published()
	for _, m := range old.Members {
		now := s.Member(m.ID) // a resigning node answers the requests in flight and closes the connections itself
		switch {
		case n.config.Left == nil:
		case now == nil && m.Phase == topology.Leaving && !m.Down: // it still answers requests for all nodes, such as PUBLISH
			time.AfterFunc(answerMax, func() {
				if n.State().Member(m.ID) == nil { // otherwise this node has entered another cluster
					n.config.Left(m.ID)
				}
			})
		case now == nil || now.Address != m.Address || now.Down && !now.Resigned && (!m.Down || m.Resigned):
			go n.config.Left(m.ID) // Left waits for connections to close
		}
	}
	n.nudge()
}

// onGossip handles a gossip update about a node.
func (n *Node) onGossip(p gossip.Peer) {
	n.reportOldPeers()
	n.nudge()
	if n.config.OnGossip != nil {
		n.config.OnGossip()
	}
	if !p.Alive {
		select {
		case n.deaths <- struct{}{}:
		default:
		}
	}
}

func (n *Node) nudge() {
	select {
	case n.wake <- struct{}{}:
	default:
	}
}

// run keeps this node's state up to date.
func (n *Node) run() {
	ticker := time.NewTicker(pollEvery)
	defer ticker.Stop()
	saved := n.State()
	for {
		select {
		case <-n.stop:
			return
		case <-n.wake:
		case <-ticker.C:
		}
		n.membership.Lock()
		saved = n.syncState(saved)
		n.membership.Unlock()
	}
}

// syncState is one iteration of Node.run. It returns the state that is saved on disk.
func (n *Node) syncState(saved *topology.State) *topology.State {
	g := n.gossip.Load()
	if g == nil {
		return saved
	}
	n.fetchState(g)
	if n.Self() != 0 && n.State().Member(n.Self()) == nil {
		n.exitRemoved()
	}
	if n.Self() == 0 {
		return nil
	}
	if s := n.State(); s != saved {
		if err := n.saveState(g, s); err != nil {
			n.config.Log.Error("cannot store the cluster's state", "error", err)
		} else {
			saved = s
		}
	}
	g.Set(n.gossipState())
	n.announceRestart()
	n.updateDescription()
	return saved
}

// exitRemoved is like exit, for a node whose cluster continues without it.
func (n *Node) exitRemoved() {
	if n.IsUnregistered() && !n.config.Empty {
		n.config.Log.Warn("this node was removed from its cluster while it was down; it still has the keys of that time, and they may be outdated")
	}
	if n.config.Removed != nil {
		n.config.Removed()
	}
	n.exit()
}

// exit ends a membership. The node becomes standalone and may join again. The caller holds n.membership.
func (n *Node) exit() {
	n.config.Log.Warn("this node is no longer in a cluster")
	if err := errors.Join(n.recordLeaving(), n.resetMembership()); err != nil {
		n.config.Log.Error("could not remove the remaining membership files", "error", err)
	}
}

// resetMembership stops gossip and the Raft log if they run, and forgets the cluster in memory and on disk.
func (n *Node) resetMembership() (err error) {
	n.self.Store(nil)
	n.reportOldPeers()
	if n.config.DataOwner != nil {
		n.config.DataOwner.Set("")
	}
	g, l := n.gossip.Swap(nil), n.log.Swap(nil)
	if g != nil {
		err = g.Close(true)
	}
	if l != nil {
		err = errors.Join(err, l.Close())
	}
	n.stateMu.Lock()
	n.formerLast = n.state.Swap(&topology.State{}).Last
	n.publishedEpoch.Store(0)
	n.Router.Clear()
	if n.changed != nil {
		n.changed(n.State())()
	}
	n.stateMu.Unlock()
	return errors.Join(err, removeMembership(n.config.Dir))
}

// readState returns the state that saveState has stored in a directory, or nil if the file cannot be read.
func readState(dir string) (*topology.State, error) {
	name := filepath.Join(dir, stateFile)
	b, err := os.ReadFile(name)
	if err != nil {
		return nil, nil
	}
	s := &topology.State{}
	if err := s.UnmarshalBinary(b); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return s, nil
}

// whyNoState returns the error for a member that has neither a stored state nor one in its Raft log.
func whyNoState(dir string) error {
	name := filepath.Join(dir, stateFile)
	if _, err := os.ReadFile(name); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return Refusal{fmt.Errorf("%s is missing, so this node cannot find its cluster. Put that file back, or empty %s and join again", name, dir)}
}

// saveState writes a new state to disk and installs its gossip keys.
func (n *Node) saveState(g *gossip.Gossip, s *topology.State) error {
	return errors.Join(writeState(n.config.Dir, s), g.SetKeys(s.Keys))
}

func writeState(dir string, s *topology.State) error {
	b, err := s.MarshalBinary()
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(dir, stateFile), b, 0o600)
}

// fetchState fetches the state from a node that knows a newer epoch, unless the Raft log will deliver that state.
func (n *Node) fetchState(g *gossip.Gossip) {
	s, l := n.State(), n.log.Load()
	if slices.Contains(s.Voters, n.Self()) && l.Leader() != 0 {
		return
	}
	peers, most, alone := g.Peers(), answerMax, len(n.Living()) == 1
	if alone { // the gossip key may have been rotated
		if time.Since(n.askedAt) < isolatedPollEvery {
			return
		}
		n.askedAt, most = time.Now(), pollEvery
	}
	for _, id := range n.Others() {
		m, p := s.Member(id), peers[int(id)]
		if !alone && (!p.Alive || p.State.Epoch <= s.Epoch) || m == nil {
			continue
		}
		b, err := n.control.callWithTimeout(context.Background(), most, http.MethodGet, m.Address, fmt.Sprint("/state?epoch=", s.Epoch), nil)
		if alone && (err != nil && !errors.Is(err, errRemoved) || len(b) == 0) {
			continue // the node is dead or unreachable
		}
		next := &topology.State{}
		if err == nil && len(b) > 0 {
			err = next.UnmarshalBinary(b)
		}
		if errors.Is(err, errRemoved) {
			n.exitRemoved()
			return
		}
		if err != nil {
			n.config.Log.Warn("could not fetch a newer state of the cluster", "from", id, "error", err)
			continue
		}
		n.publish(next)
		return
	}
}

// gossipState returns what this node gossips about itself. The load is refreshed every loadEvery.
func (n *Node) gossipState() gossip.State {
	if now := time.Now(); n.config.Load != nil && now.Sub(n.lastAt) >= loadEvery {
		load := n.config.Load()
		if !n.lastAt.IsZero() {
			n.perS = int64(float64(load.Requests-n.last.Requests) / now.Sub(n.lastAt).Seconds())
		}
		n.last, n.lastAt = load, now
	}
	c, l := &n.config, n.log.Load()
	shards := ""
	if c.LedShards != nil {
		shards = c.LedShards()
	}
	return gossip.State{
		Format: format, Shards: shards, Entries: entryFormat,
		Leads:      l != nil && l.IsLeader(),
		Generation: n.Generation(), Status: "up", Epoch: n.State().Epoch, Release: c.Release, Keyspace: keyspaceFormat, Address: c.Address,
		Limit: n.last.Limit, Evicted: c.Evicted != nil && c.Evicted(),
		Items: n.last.Items, Bytes: n.last.Bytes, LoadPerS: n.perS, Host: c.Host, Rack: c.Rack, DataCenter: c.DataCenter,
	}
}

// Generation distinguishes this process from the node's earlier ones.
func (n *Node) Generation() int64 { return n.generation }

// Peers returns gossip's view of the nodes, by ID.
func (n *Node) Peers() map[int]gossip.Peer {
	if g := n.gossip.Load(); g != nil {
		return g.Peers()
	}
	return nil
}

// Announce gossips the result of Config.LedShards without waiting for the next periodic update.
func (n *Node) Announce() { n.nudge() }

// alive reports whether gossip considers a node alive.
func (n *Node) alive(id route.NodeID) bool {
	if id == n.Self() {
		return true
	}
	g := n.gossip.Load()
	return g != nil && g.Peers()[int(id)].Alive
}

// serverTLS returns the configuration for incoming connections. The parameter selects whether a client certificate is
// required.
func (n *Node) serverTLS(must bool) (*tls.Config, error) {
	self := n.self.Load()
	if self == nil {
		return nil, errors.New("this node is in no cluster yet")
	}
	return self.tlsConfig(must)
}

// ServerTLS returns the configuration for the link listener, or nil for plain text.
func (n *Node) ServerTLS() *tls.Config {
	if !n.config.Secure {
		return nil
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13, ClientAuth: tls.RequireAndVerifyClientCert,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			n.awaitIdentity()
			return n.serverTLS(true)
		},
	}
}

// awaitIdentity waits for the certificate of a joining node, but no longer than the member that dials it waits for the
// handshake.
func (n *Node) awaitIdentity() {
	for from := time.Now(); n.IsJoining() && n.Self() == 0 && time.Since(from) < dialMax; {
		time.Sleep(identityPollEvery)
	}
}

// dial connects to an address of another node.
func (n *Node) dial(ctx context.Context, address string) (net.Conn, error) {
	dialer := &net.Dialer{Timeout: dialMax}
	if !n.config.Secure {
		return dialer.DialContext(ctx, "tcp", address)
	}
	c, err := n.serverTLS(true)
	if err != nil {
		return nil, err
	}
	return (&tls.Dialer{NetDialer: dialer, Config: c}).DialContext(ctx, "tcp", address)
}

// Dial connects to a node's link port.
func (n *Node) Dial(ctx context.Context, id route.NodeID) (net.Conn, error) {
	m := n.State().Member(id)
	if m == nil {
		return nil, fmt.Errorf("node %d is not a member", id)
	}
	c, err := n.dial(ctx, m.Address)
	if err != nil {
		return nil, err
	}
	if secure, ok := c.(*tls.Conn); ok && nodeOf(new(secure.ConnectionState())) != id || !ok && n.isAddressTaken(m) { // an outdated address or DNS record
		err = fmt.Errorf("another node than %d answers at %s", id, m.Address)
	} else if secrets := n.Secrets(); len(secrets) > 0 {
		_, err = c.Write(secrets[0])
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Secrets returns the secrets accepted on a link. This node's own links use the first secret.
func (n *Node) Secrets() (list [][]byte) {
	for _, key := range n.State().Keys {
		list = append(list, deriveSecret(key, "panda link"))
	}
	return list
}
