package appliance

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/appliance/access"
	"github.com/pandabeardb/panda/appliance/admin"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/disk/persist"
	"github.com/pandabeardb/panda/disk/tier"
	"github.com/pandabeardb/panda/netio"
	"github.com/pandabeardb/panda/netio/numa"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache"
	"github.com/pandabeardb/panda/wire/worker"
)

const (
	// tickEvery is how often each loop does its periodic work. Expiry does not depend on the tick. A tenth of a second
	// keeps each step of the store's background work small, and makes a delayed flush_all run nearly on time.
	tickEvery = 100 * time.Millisecond

	// reject is memcached's reply to a connection over the limit.
	reject = "ERROR Too many open connections\r\n"
)

// A Node is an assembled server: a store, its protocols, and the loops.
type Node struct {
	config   config.Config
	log      *slog.Logger
	level    *slog.LevelVar
	store    *slab.Store       // nil once closed
	effects  *effects.Stream   // the store's stream of changes
	objects  *object.Shared    // state shared by Redis's data structures
	keyspace *persist.Keyspace // nil: no persistence

	stopReserve func() // releases the disk reserve of dio.WithReserve; may be nil
	passing     atomic.Pointer[passer]
	loops       *worker.Shared // state shared by the sessions of all protocols
	memcache    *memcache.Server
	redis       redisPart
	mysql       *mysqld.Service // nil: MySQL is not served
	backups     backups
	removed     removedFiles
	clusterPart
	tier      *tier.Tier // nil: none
	tierMark  string     // the tier's mark at close, for the next process
	heldMark  string     // what restoredMark returned at startup
	adopts    bool       // the data folder was unused, and gets a copy of the memory file's items
	waking    waking
	net       *netio.Server
	placement *numa.Plan
	clients   *netio.Clients // memcache's
	tls       *certificates
	addrs     []net.Addr
	reach     reach // the widest reach of any listener
	auth      authentication
	logins    logins
	cluster   func() string // lists the nodes for `config get cluster`; nil without a cluster
	shutdown  chan bool     // the shutdown command: true is graceful
	admin     *admin.Server // nil without an admin address
	started   time.Time
	clocks    clocks
	pulse     *pulse
	saves     bool           // see saveAtEnd
	next      *slab.Handover // receives the memory at shutdown; nil: it is freed
	given     inheritance    // sockets that the process was started with

	monitored   atomic.Pointer[mysqld.Service] // the same as mysql, for the admin port, which may start before MySQL
	adminSocket *givenSocket                   // the admin port, for the next process
}

// New builds a node and binds its addresses; Start makes it serve. The argument `level`, which may be nil, is the log
// level that the verbosity command changes.
func New(ctx context.Context, c config.Config, log *slog.Logger, level *slog.LevelVar) (*Node, error) {
	return newNode(ctx, c, log, level, nil)
}

// newNode is like New, but accepts sockets that are bound already.
func newNode(ctx context.Context, c config.Config, log *slog.Logger, level *slog.LevelVar, given inheritance) (*Node, error) {
	chooseLoops(&c)
	chooseMemory(&c)
	n := &Node{config: c, log: log, level: level, shutdown: make(chan bool, 1), pulse: newPulse(c.Loops), given: given}
	n.redis.node, n.redis.config, n.redis.log = n, &n.config, log
	n.placement = planPlacement(&c)
	n.clocks.loop, n.clocks.system = netio.NewSystemClock(), time.Now
	startedMS := n.clocks.loop.NowMS()
	var err error
	if n.tls, err = loadCertificates(&c); err != nil {
		return nil, err
	}
	if err := n.openStore(startedMS); err != nil {
		return nil, err
	}
	err = n.openTier()
	if err == nil && !n.store.Restart().Restored {
		err = n.redis.findFiles()
	}
	if err == nil {
		err = n.openKeyspace()
	}
	if err == nil {
		n.objects.LoadDatabases(n.store)
		err = n.assemble(ctx, startedMS)
	}
	if err != nil {
		n.putBackAtEnd()
		return nil, errors.Join(err, n.closeStore())
	}
	return n, nil
}

// assemble creates the event loops and the protocol servers, and binds their addresses.
func (n *Node) assemble(ctx context.Context, startedMS int64) error {
	c := &n.config
	var err error
	n.net, err = netio.New(netio.Config{
		Loops:       c.Loops,
		TickEvery:   tickEvery,
		Tick:        n.tick,
		Clock:       n.clocks.loop,
		Log:         n.log,
		Mode:        netio.Mode(c.IO.Mode),
		Gather:      c.IO.Gather,
		Placement:   n.placement,
		Barrier:     n.barrier(),
		BeganToWait: n.beganToWait, // called only if there is a barrier
	})
	if err != nil {
		return err
	}
	n.clients = netio.NewClients(c.Loops, netio.Limits{
		MaxConns:    c.Clients,
		Fast:        c.Memcache.Settings.MaxConnsFast,
		Reject:      []byte(reject),
		IdleTimeout: c.IdleAfter,
	})
	server := passer(n.net)
	n.passing.Store(&server)
	n.loops, err = worker.New(n.sharedEnv(startedMS))
	if err != nil {
		return err
	}
	if err = n.openCluster(); err != nil {
		n.net.Stop(ctx)
		return errors.Join(err, n.closeCluster())
	}
	env := memcache.Env{
		Shared:       n.loops,
		Effects:      n.effects,
		Transport:    n.transport,
		Listeners:    n.net.Listeners,
		Shutdown:     n.requestShutdown,
		ClusterNodes: n.cluster,
		SetVerbosity: n.setVerbosity,
		Certificates: n.refresher(),
		Restored:     n.keptState(),
		Durable:      n.durability(),
		PID:          os.Getpid(),

		MayControlNode: n.guard(access.Memcache, access.Node),
		IsMisdirected:  n.isMisdirected,
	}
	if err = n.openCredentials(&env); err == nil {
		n.memcache, err = memcache.New(c.Memcache, env)
	}
	if err == nil {
		err = n.redis.open()
	}
	if err == nil {
		err = n.watchTier()
	}
	if err == nil {
		err = n.listen(ctx)
	}
	if err == nil {
		err = n.redis.listen(ctx)
	}
	if err == nil {
		err = n.listenSentinel()
	}
	if err == nil {
		err = n.listenAdmin()
	}
	if err == nil {
		err = n.openMySQL(&c.MySQL)
	}
	if err != nil {
		n.net.Stop(ctx)
		return errors.Join(err, n.closeCluster())
	}
	n.redis.startFunctionSync()
	return nil
}

// sharedEnv returns the environment shared by the sessions of all protocols.
func (n *Node) sharedEnv(startedMS int64) worker.Env {
	c := &n.config
	env := worker.Env{
		Store:       n.store,
		Loops:       c.Loops,
		Tier:        n.tier,
		Wake:        n.wake,
		SampleKeys:  c.Admin != "" && !c.Memcache.DumpDisabled,
		StartedAtMS: startedMS,
	}
	if n.needsCluster() || c.Cluster.Listen != "" {
		env.LacksCopies = &n.lacksCopies
	}
	if k := n.keyspace; k != nil && k.Logs() {
		env.Log = func(loop int) worker.Log { return k.Loop(loop) }
		env.Observes = c.Persist.Fsync == "always"
	}
	if c.Cluster.Confirms() {
		n.effects.TrackSlots()
		env.Observes = true
		env.Log = func(loop int) worker.Log { return n.replica.Log(loop) }
	}
	return env
}

// tick does a loop's periodic work.
func (n *Node) tick(loop int, nowMS int64) {
	n.pulse.tick(loop)
	n.followSystemClock()
	n.loops.Tick(loop, nowMS)
	n.store.Handle(loop).Tick(n.memcache.Tick(loop, nowMS))
	n.redis.tick(loop, nowMS)
	if loop == 0 && n.tier != nil {
		n.tier.Tick()
	}
}

// transport returns the statistics of memcache's connections.
func (n *Node) transport() wire.Transport { return n.net.Transport(n.clients) }

// Start makes the node serve.
func (n *Node) Start() error {
	if err := n.commitEvictions(); err != nil {
		return err
	}
	if err := n.redis.loadFiles(); err != nil {
		return err
	}
	n.redis.loaded = true
	n.followSystemClock()
	if n.member != nil {
		n.member.WatchOldPeers(n.store.SetOldPeers)
	}
	n.logins.serving.Store(true)
	n.started = time.Now()
	n.pulse.begin()
	if err := n.net.Start(); err != nil {
		return err
	}
	n.removed.watch(n.log, n.dataFolders()...)
	if n.admin != nil {
		n.admin.Start()
	}
	if n.member != nil {
		n.counting.Store(n.memcache)
		n.endStart()
		n.member.Serve()
	}
	return nil
}

// Stop shuts the node down cleanly. Until ctx ends, it answers the requests already read, flushes output and closes
// connections. It then frees the memory. Meanwhile the admin port reports the shutdown. That port is closed last.
func (n *Node) Stop(ctx context.Context) error { return n.end(ctx, n.net.Stop) }

// delayed returns a context with a later deadline.
func delayed(ctx context.Context, by time.Duration) (context.Context, context.CancelFunc) {
	until, some := ctx.Deadline()
	if !some {
		return ctx, func() {}
	}
	late, cancel := context.WithDeadline(context.WithoutCancel(ctx), until.Add(by))
	context.AfterFunc(ctx, func() {
		if ctx.Err() == context.Canceled {
			cancel()
		}
	})
	return late, cancel
}

// end implements Stop and Leave, which differ in what happens to the listeners.
func (n *Node) end(ctx context.Context, endLoops func(context.Context) error) error {
	from := time.Now()
	if stop := n.formation.stop; stop != nil {
		stop()
	}
	n.backups.close()
	n.resign()
	if n.shards != nil {
		n.shards.Resign(context.WithoutCancel(ctx))
	}
	ctx, cancel := delayed(ctx, time.Since(from)) // clients get as much time as they would without a cluster
	defer cancel()
	n.pulse.rest()
	n.stopWaking()
	n.redis.loads.close()
	if n.redis.server != nil {
		n.redis.server.EndScripts() // do this first, because an admin request may be waiting for a script's locks
	}
	if n.admin != nil {
		n.admin.Detach()
	}
	err := endLoops(ctx)
	if err != nil {
		err = fmt.Errorf("connections were closed forcibly: %w", err)
	}
	err = errors.Join(err, n.closeMySQL(), n.closeCluster(), n.closeStore())
	if n.admin != nil {
		err = errors.Join(err, n.admin.Close())
	}
	return err
}

// Addrs returns the addresses of the listeners.
func (n *Node) Addrs() []net.Addr { return n.addrs }

// ShutdownRequested receives a value when a client sends the shutdown command; true means graceful.
func (n *Node) ShutdownRequested() <-chan bool { return n.shutdown }

// requestShutdown runs on a loop, so it must not block.
func (n *Node) requestShutdown(graceful bool) {
	select {
	case n.shutdown <- graceful:
	default: // one request is enough
	}
}

// openAs returns the function that creates the sessions of a memcache listener.
func (n *Node) openAs(p memcache.Protocol) func(loop int, peer wire.Peer) wire.Session {
	if c := n.forward.Load(); c != nil {
		return func(loop int, peer wire.Peer) wire.Session { return c.Open(forwardProtocols[p], loop, peer) }
	}
	return func(loop int, peer wire.Peer) wire.Session { return n.memcache.OpenAs(p, loop, peer) }
}

// setVerbosity applies the verbosity command and -v.
func (n *Node) setVerbosity(v int) {
	if n.level != nil {
		n.level.Set(config.LogLevel(v))
	}
}
