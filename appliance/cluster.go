package appliance

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/keytables"
	"github.com/pandabeardb/panda/cluster/forward"
	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/replica"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/sqlcluster"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/netio"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache"
	"github.com/pandabeardb/panda/wire/redis"
)

// clusterPart holds a node's cluster components. It is empty without cluster.listen.
type clusterPart struct {
	lacksCopies atomic.Bool                     // see cluster.min_copies
	member      *member.Node                    // nil: no cluster.listen
	forward     atomic.Pointer[forward.Cluster] // routes clients' requests to the keys' owners; the member's goroutines start before it is set
	replica     *replica.Replicator
	shards      *sqlcluster.Node // manages the MySQL shards
	turns       *turns
	formation   formation
	redisEnv    forward.RedisEnv
	links       link.Server

	confirmed       atomic.Uint64 // the barrier for replies that wait for all replicas
	sentinelAddress atomic.Pointer[string]
	counting        atomic.Pointer[memcache.Server] // supplies the request counts and a pending flush_all; nil: not serving yet
	startEnded      chan struct{}                   // closed when the node serves or is abandoned; the replicator is already running before that
	endStart        func()                          // closes startEnded; may be called twice
	subscribers     atomic.Pointer[redis.Server]    // its SlotsChanged is called for each new slot table; nil: not serving Redis yet
}

// bodySlack is the room for a request's overhead around the largest item.
const bodySlack = 4 << 10

var errStillStarting = errors.New("the node is still starting")

var errClusterDir = errors.New("cluster.listen needs --data or cluster.dir, the folder in which the node stores its cluster state")

// openCluster starts the cluster components and listens for other nodes, before the client listeners are bound.
func (n *Node) openCluster() error {
	c := &n.config.Cluster
	if c.Listen == "" && c.SentinelListen != "" {
		return errors.New("cluster.sentinel_listen needs cluster.listen")
	}
	if c.Listen == "" && c.MySQLHealthListen != "" {
		return errors.New("cluster.mysql_health_listen needs cluster.listen")
	}
	if c.Listen == "" {
		return nil
	}
	if c.Dir == "" {
		return errClusterDir
	}
	p := &n.clusterPart
	n.cluster, p.startEnded = n.clusterNodes, make(chan struct{})
	p.endStart = sync.OnceFunc(func() { close(p.startEnded) })
	n.redis.functionSync.wake = make(chan struct{}, 1)
	var err error
	if p.turns, err = watchTurns(n.net, n.config.Loops); err != nil {
		return err
	}
	if err = n.openShards(); err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	peering, err := n.peering(c)
	if err != nil {
		return err
	}
	m, err := member.Open(member.Config{
		Dir: c.Dir, Address: c.Listen, Clients: n.clientsAddress, Redis: n.redis.address, Sentinel: n.sentinelAt, Host: member.HostLabel(c.Host), Rack: c.Rack, DataCenter: c.DataCenter,
		Capacity: n.config.Memcache.Settings.MaxBytes, Secure: c.Secure(), Lease: c.Confirms(), Release: n.config.Version, Load: n.clusterLoad,
		Reports: map[string]func(context.Context) (any, error){
			member.ReportHints:     func(context.Context) (any, error) { return p.replica.Hints(), nil },
			member.ReportLag:       func(context.Context) (any, error) { return p.replica.Lags(), nil },
			member.ReportCheck:     n.compareReplicas,
			member.ReportMySQL:     func(context.Context) (any, error) { return p.shards.Report(), nil },
			member.ReportReleased:  func(context.Context) (any, error) { return p.replica.Released() && p.shards.Released(), nil },
			member.ReportFunctions: n.redis.reportFunctions,
		},
		Queries: map[string]func([]byte) ([]byte, error){
			keytables.QueryName: n.answerKeyScan, queryDefinitions: n.redis.answerDefinitions, queryConfirm: n.answerConfirm, querySyncLog: n.answerSyncLog,
			sqlcluster.QueryDatabases: p.shards.AnswerDatabases, queryLogins: n.answerLogins, queryDelayedFlush: n.answerDelayedFlush,
		},
		LedShards: p.shards.LedShards, OnGossip: p.shards.Changed, MySQLStatus: func(ctx context.Context) any { return p.shards.Status(ctx) },
		Pause: func() time.Duration { return p.replica.LongestPause() }, Copied: func() int64 { return p.replica.Copied() }, Lost: func() int64 { return p.replica.Lost() },
		Empty: n.store.Stats().Items == 0, Writes: func() (time.Duration, bool) { return p.replica.Stalled(), p.replica.LacksCopies() },
		Evicted:   func() bool { return p.replica.HasEvicted() },
		Serves:    func() bool { return p.replica.Owns(0, 0) },
		DataOwner: n.dataOwner(), Left: func(id route.NodeID) {
			if f := p.forward.Load(); f != nil {
				f.Forget(id)
			}
		}, Opened: n.openReplica, Removed: func() { p.replica.Removed(); n.noteRemoval() }, Databases: n.store.Databases, CheckKeys: n.checkClusterKeys, Backup: n.backups.serveMember, Peering: peering, Log: n.log,
		Exit: n.exitOutdated,
	})
	if err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	p.member = m
	p.shards.Attach(m)
	n.store.FlushOwn(func(slot uint16) bool {
		t := m.Router.Load()
		return t == nil || t.Owner(slot) == m.Self()
	}, p.replica.FlushTo)
	if err = n.openForward(); err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	p.redisEnv = forward.RedisEnv{
		Proxy: func() bool { return !n.config.Redis.Settings.On("cluster-enabled") },
		Count: replica.CountRequest, CountProtocol: replica.Protocol, Nodes: n.redis.clusterNodes, Open: func(loop int, peer wire.Peer) forward.LocalRedisSession {
			return n.redis.server.Open(loop, peer).(forward.LocalRedisSession)
		}}
	if p.redisEnv.OneOwner = p.replica.OneOwner; c.Confirms() {
		p.redisEnv.Deliveries = p.replica
	}
	if c.SentinelListen != "" {
		p.redisEnv.SentinelMaster = n.redis.address
	}
	p.links.Tunnel = n.redis.openTunnel
	p.links.ServesAll, p.links.IsJoining, p.links.Log = p.replica.ServesAll, m.IsJoining, n.log
	p.links.Secrets, p.links.Owns, p.links.Open = m.Secrets, p.replica.Owns, []func(int, wire.Peer) wire.Session{
		forward.Text:     n.openTrusted(memcache.ProtocolASCII),
		forward.Packets:  n.openTrusted(memcache.ProtocolBinary),
		replica.Protocol: p.replica.Open,
		forward.Redis2:   n.redis.openTrusted(false),
		forward.Redis3:   n.redis.openTrusted(true),
	}
	if err := n.listenMySQLHealth(); err != nil {
		return err
	}
	return n.listenNodes()
}

// exitOutdated implements member.Config.Exit. A regular shutdown would hand outdated keys over to other nodes.
func (n *Node) exitOutdated(why error) {
	n.log.Error("exiting, because this process must take no part in its cluster", "error", why)
	os.Exit(config.ExitConfig)
}

// openForward creates the request router.
func (n *Node) openForward() error {
	p, m := &n.clusterPart, n.member
	f, err := forward.New(forward.Env{
		Loops: n.config.Loops, Router: &m.Router, Self: m.Self, Others: m.Serving, Dial: n.dialNode, Resume: n.net.ResumeOne,
		Ready: p.replica.Ready, IsIncomplete: func() bool { return m.IsUnregistered() && m.StartedIncomplete() }, Nudge: n.net.Nudge, HasQuorum: m.HasQuorum, RedisName: n.redis.commandName,
		Open: func(p forward.Protocol, loop int, peer wire.Peer) wire.Session {
			return n.memcache.OpenAs(memcacheProtocols[p], loop, peer)
		},
		Watch: func(loop, fd int, ready, after func()) error {
			return n.net.Watch(loop, netio.Watched{FD: fd, Ready: ready, Names: true, AfterBatch: after})
		},
		ReadsByLink:  n.tier != nil,
		WritesByLink: n.tier != nil || n.keyspace != nil,
		OldDialect:   n.config.Memcache.Compat == memcache.Compat1618,
		BodyMax:      n.config.Memcache.ItemSizeMax + bodySlack,
	})
	p.forward.Store(f)
	return err
}

// isMisdirected implements memcache.Env.IsMisdirected.
func (n *Node) isMisdirected(loop int, in []byte, isBinary bool) bool {
	f := n.forward.Load()
	return f != nil && f.IsMisdirected(loop, in, isBinary)
}

// linkKeepAliveSeconds is when an idle link from another node is probed. If that node closed the link during a network
// partition, nothing else reveals it, and the system's default is two hours.
const linkKeepAliveSeconds = 30

// listenNodes binds the listener for links from other nodes.
func (n *Node) listenNodes() error {
	c, p := &n.config.Cluster, &n.clusterPart
	given := n.given.claim("tcp4", c.Listen)
	if given == nil {
		given = n.given.claim("tcp6", c.Listen)
	}
	address, err := n.listenOrAdopt(given, netio.Listener{
		Network: "tcp", Address: c.Listen, TLS: p.member.ServerTLS(), Open: p.links.Session, Clients: netio.NewClients(n.config.Loops, netio.Limits{}),
	})
	if err != nil {
		return fmt.Errorf("cluster.listen: %w", err)
	}
	for _, l := range n.net.Listeners() {
		if l.Network != "tcp" || l.Local != address.String() {
			continue
		}
		if err := setKeepAlive(l.FD, linkKeepAliveSeconds); err != nil {
			n.log.Warn("links from other nodes use the system's keepalive time", "error", err)
		}
	}
	return nil
}

// openReplica is called by the membership layer before that layer applies any cluster state.
func (n *Node) openReplica(m *member.Node) func(*topology.State) func() {
	p := &n.clusterPart
	env := replica.Env{
		Store: n.store, Stream: n.effects, Loops: n.config.Loops, Router: &m.Router, Self: m.Self, Generation: m.Generation(), HasLog: n.keyspace != nil && n.keyspace.Logs(),
		Dial: func(ctx context.Context, id route.NodeID) (net.Conn, error) { return dialMember(ctx, m, id) }, WaitTurns: p.turns.ended, WaitWoken: p.turns.woken, Wake: n.wakeWaiting, WakeLoop: n.net.Wake, ReportSynced: n.reportSynced, ReportStale: m.ReportStale, Yield: m.Yield, Log: n.log,
	}
	env.Redeliver, env.MinCopies, env.RefuseWrites = n.redeliver, n.config.Cluster.MinCopies, n.refuseWrites
	env.NeedsCluster, env.IsIncomplete = n.needsCluster(), sync.OnceValue(m.StartedIncomplete)
	env.Receipt, env.AllKeepMembers = n.receipt, m.AllKeepMembers
	env.DatabasesChanged = func() { n.objects.SetDatabases(n.store.Databases()) }
	if t := n.tier; t != nil {
		env.ReadFlash, env.FlashEvictions = n.readFlash, func() int64 { return t.Stats().ObjectsEvicted }
	}
	if n.config.Cluster.Confirms() {
		env.Confirmed, env.OnConfirmed, env.Cut, env.Leased = &p.confirmed, n.net.Passed, n.cutWaiting, m.Leased
		if env.HasLog {
			env.Full = func(loop int) (uint64, bool) { return n.keyspace.Loop(loop).Full() }
		}
		if env.HasLog && n.config.Persist.Fsync == "always" {
			env.Logged = n.keyspace.Released()
		}
	}
	if c := &n.config.Cluster; c.HintWindow > 0 {
		disk, err := dio.Folder(filepath.Join(c.Dir, "hints"))
		if err != nil {
			n.log.Warn("cannot store hints for unreachable nodes", "error", err)
		} else {
			env.Hints, env.HintsMaxBytes, env.HintsMaxAge = disk, c.HintLimit, c.HintWindow
		}
	}
	if p.replica = replica.New(env); env.HasLog {
		n.keyspace.SetJournal(p.replica)
	}
	if env.Confirmed != nil { // the replicator releases the replies
		server := passer(p.replica)
		n.passing.Store(&server)
	}
	return func(s *topology.State) func() {
		then := p.replica.Follow(s)
		return func() {
			then()
			n.noteClusterState(s.Table != nil)
			if server := p.subscribers.Load(); server != nil {
				server.SlotsChanged()
				if m.Self() > 1 && server.HasPartialData() { // all nodes but the first have discarded their keys
					_ = n.redis.loads.pass(server.EndLoad) // fails only if the node is stopping
				}
			}
			n.redis.requestFunctionSync()
			p.shards.Changed()
		}
	}
}

// needsCluster reports whether the node refuses writes while it is in no cluster. Its data then has only one copy, and
// joining a cluster discards that copy. Also, if the node was the owner before it lost its disk, Sentinel's clients may
// still treat it as the owner.
func (n *Node) needsCluster() bool {
	return n.config.Cluster.MinCopies > 1 || n.config.Cluster.SentinelListen != "" || len(n.config.Cluster.Peers) > 0
}

// cutWaiting closes the connections whose replies wait for replicas that no longer accept this node's changes.
func (n *Node) cutWaiting() {
	n.links.Connections.Cut(n.net.Nudge, n.turns.woken)
	if f := n.forward.Load(); f != nil {
		f.Connections.Cut(n.net.Nudge, n.turns.woken)
	}
}

// wakeWaiting resumes the sessions that wait for a slot.
func (n *Node) wakeWaiting() {
	if f := n.forward.Load(); f != nil {
		f.Changed()
	}
	n.links.Waiting.Each(n.net.ResumeOne)
	for i := range n.config.Loops {
		n.net.Wake(i)
	}
}

// dialNode connects to another node's link port. A node that refuses the connection is reported as a suspect.
func (n *Node) dialNode(ctx context.Context, id route.NodeID) (net.Conn, error) {
	return dialMember(ctx, n.member, id)
}

func dialMember(ctx context.Context, m *member.Node, id route.NodeID) (net.Conn, error) {
	c, err := m.Dial(ctx, id)
	if errors.Is(err, syscall.ECONNREFUSED) {
		m.Suspect(id)
	}
	return c, err
}

// openTrusted returns the function that creates sessions for memcache requests forwarded by other nodes.
func (n *Node) openTrusted(p memcache.Protocol) func(int, wire.Peer) wire.Session {
	return func(loop int, peer wire.Peer) wire.Session { return n.memcache.OpenTrusted(p, loop, peer) }
}

// closeCluster stops the cluster components. The loops must have stopped.
func (n *Node) closeCluster() error {
	p := &n.clusterPart
	n.redis.stopFunctionSync()
	if f := p.forward.Load(); f != nil {
		f.Close()
	}
	var err error
	if p.member != nil {
		err = p.member.Close()
	}
	if p.replica != nil {
		err = errors.Join(err, n.endTierLoops()) // a full sync's reads may be queued behind those of the loops
		p.replica.Close()
	}
	if p.turns != nil {
		err = errors.Join(err, p.turns.close())
	}
	return err
}

// resignMax is how long a stopping node waits for others to take over its slots.
const resignMax = 30 * time.Second

// resign hands the node's slots over before its loops end, so that no client notices. An unregistered process does not
// resign: after an outage of all nodes the others still count as up, and they may have lost the keys that it has.
func (n *Node) resign() {
	m := n.member
	if m == nil || len(m.Others()) == 0 {
		return
	}
	defer m.EndLease()
	if m.IsUnregistered() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), resignMax)
	defer cancel()
	if err := m.Resign(ctx); err != nil {
		n.log.Warn("the other nodes did not take over this node's slots in time", "error", err)
		return
	}
	for tick := time.NewTicker(time.Millisecond); !n.replica.Resigned(); {
		select {
		case <-ctx.Done():
			n.log.Warn("not all slots were handed over")
			return
		case <-tick.C:
		}
	}
	m.AwaitPropagation(ctx)
}

// dataOwner returns member.Config.DataOwner, or nil if the node does not persist its keys.
func (n *Node) dataOwner() *member.DataOwner {
	k := n.keyspace
	if k == nil {
		return nil
	}
	return &member.DataOwner{HasLog: k.Logs(), AtStart: string(k.State(memberState)), Set: func(name string) { k.SetState(memberState, []byte(name)) }}
}

// memberState is the persisted state that names the membership to which the data directory belongs.
const memberState = "cluster"

var memcacheProtocols = [...]memcache.Protocol{
	forward.Text: memcache.ProtocolASCII, forward.Packets: memcache.ProtocolBinary, forward.Either: memcache.ProtocolAuto,
}

var forwardProtocols = [...]forward.Protocol{
	memcache.ProtocolASCII: forward.Text, memcache.ProtocolBinary: forward.Packets, memcache.ProtocolAuto: forward.Either,
}

// clusterLoad returns the load that this node gossips.
func (n *Node) clusterLoad() member.Load {
	s := n.store.Stats()
	load := member.Load{Items: s.Items, Bytes: s.Bytes, Limit: s.LimitBytes}
	server := n.counting.Load()
	if server == nil {
		return load
	}
	if n.redis.server != nil {
		load.Requests = n.redis.server.CommandsDone()
	}
	if mysql := n.monitored.Load(); mysql != nil {
		load.Requests += int64(mysql.Statements().Totals().Count)
	}
	for _, row := range server.Snapshot(n.clocks.loop.NowMS()).General {
		switch row.Name {
		case "cmd_get", "cmd_set", "cmd_touch", "cmd_meta":
			count, _ := strconv.ParseInt(row.Value, 10, 64)
			load.Requests += count
		}
	}
	return load
}

// clientsAddress returns the address at which other hosts reach the memcache server.
func (n *Node) clientsAddress() string { return n.addressAmong(n.addrs[:len(n.addrs)-n.redis.bound]) }

func (n *Node) addressAmong(addrs []net.Addr) string {
	host, _, _ := net.SplitHostPort(n.config.Cluster.Listen)
	return announcedAddress(addrs, host)
}

// clusterNodes answers `config get cluster`: the epoch, and "host|ip|port host|ip|port ..." for the live members.
func (n *Node) clusterNodes() string {
	var list []string
	for _, m := range n.clusterPart.member.Living() {
		host, port, err := net.SplitHostPort(m.Clients)
		if err != nil {
			continue
		}
		ip := host
		if net.ParseIP(host) == nil {
			ip = ""
		}
		list = append(list, host+"|"+ip+"|"+port)
	}
	return fmt.Sprintf("%d\n%s", max(n.member.State().Epoch, 1), strings.Join(list, " "))
}
