package appliance

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/appliance/access"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/migration"
	"github.com/pandabeardb/panda/disk/persist"
	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/internal/memlimit"
	"github.com/pandabeardb/panda/netio"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis"
	"github.com/pandabeardb/panda/wire/redis/conf"
)

// redisPart is a node's Redis server, with its listeners and its dump files.
type redisPart struct {
	node   *Node
	config *config.Config // the node's
	log    *slog.Logger

	server  *redis.Server // nil: Redis is not served
	clients *netio.Clients
	tls     *certificates // nil: no port has TLS
	saver   *rdb.Saver    // writes dump.rdb; nil if there is no such file
	source  redisSource
	percent percent // the progress of loading the files in `source`
	loaded  bool    // the files in `source` have been loaded
	saved   bool    // see saveBeforeShutdown
	bound   int     // the number of Redis's addresses, which come last in the node's list

	filesMu sync.Mutex // serializes changes to the list of known dumps, and prepareMove

	bypass        atomic.Bool // sharing the keys would get around a login
	sharingLogged atomic.Bool // logSharing has run

	listening               chan struct{} // closed when the addresses are known
	addresses               []string      // of its listeners
	plainAddrs, secureAddrs []net.Addr    // the addresses, split by whether they use TLS
	functionSync            functionSync
	loads                   loadGate
}

func (p *redisPart) isConfigured() bool { return len(p.config.Redis.Listeners) > 0 || p.config.AsRedis }

// readSettings reads redis.config and the certificates.
func (p *redisPart) readSettings() error {
	c := p.config
	if c.Redis.Settings == nil {
		c.Redis.Settings = conf.New()
		c.Redis.Settings.Beside, c.Redis.Settings.InForce = true, p.parameterInForce
		if name := c.Redis.File; name != "" {
			data, err := configfiles.Read(name, os.ReadFile)
			if err == nil {
				err = c.Redis.Settings.Read(name, data)
			}
			if err == nil {
				err = config.RefuseRedis(c.Redis.Settings)
			}
			if err != nil {
				return fmt.Errorf("redis.config: %w", err)
			}
		}
		c.Redis.Settings.Carry(config.CarriedChanges().Redis)
	}
	return p.openTLS()
}

// open creates the Redis server, if the configuration asks for one.
func (p *redisPart) open() error {
	c := p.config
	p.listening = make(chan struct{})
	if !p.isConfigured() {
		p.chooseSharing()
		p.preserveStates()
		return nil
	}
	if err := p.readSettings(); err != nil {
		return err
	}
	if err := p.checkDatabases(); err != nil {
		return err
	}
	p.clients = netio.NewClients(c.Loops, netio.Limits{Fast: true, Reject: []byte("-ERR max number of clients reached\r\n")})
	p.saver = p.newSaver()
	var err error
	p.server, err = redis.New(redis.Env{
		Shared:       p.node.loops,
		Objects:      p.node.objects,
		Saver:        p.saver,
		Settings:     c.Redis.Settings,
		Transport:    func() wire.Transport { return p.node.net.Transport(p.clients) },
		Listeners:    p.node.net.Listeners,
		Follower:     p.newFollower(),
		Logger:       p.log,
		Cluster:      p.newMembership(),
		Shutdown:     func(bool) { p.node.requestShutdown(false) },
		PID:          os.Getpid(),
		Version:      c.Version,
		Nudge:        p.node.net.Nudge,
		Effects:      p.node.effects,
		Breathe:      p.breathe,
		SetLimit:     p.setLimit,
		OutputMemory: p.newOutputMemory(),
		Logins:       p.noteLogins,
		Snapshot:     p.newSnapshot(),
		SyncLog:      p.newLogSync(),
		SyncedGroup:  p.node.keyspace.SyncedGroup,
		SetClients: func(most int, idle time.Duration) {
			p.clients.SetMaxConns(most)
			p.clients.SetIdleTimeout(idle)
		},

		MayControlNode:      p.node.guard(access.Redis, access.Node),
		Apply:               p.applyParameters,
		PrepareMove:         p.prepareMove,
		DumpsForLog:         c.AsRedis && !c.Persist.On(),
		HasPartialData:      p.restorePartial(),
		KeepPartial:         p.keepPartial,
		KeepFunctions:       p.keepFunctions,
		KeepLibraryVersions: p.keepLibraryVersions,
	})
	p.node.subscribers.Store(p.server)
	if err != nil {
		return err
	}
	if err := p.requirePassword(); err != nil {
		return err
	}
	if err := p.server.CarryUsers(config.CarriedChanges().RedisUsers); err != nil {
		return err
	}
	p.server.InheritChanges(p.inheritedChanges())
	p.warnOfConfigFile()
	if !c.AsRedis {
		p.warnOfForeignDump()
	}
	return p.restoreFunctions()
}

// preserveStates is for a node that does not serve Redis. After a warm restart, its next snapshot would lack Redis's states.
func (p *redisPart) preserveStates() {
	k := p.node.keyspace
	if k == nil || !p.node.store.Restart().Restored {
		return
	}
	if functions, versions := p.keptFunctions(); len(functions) > 0 {
		k.SetState(functionsName, functions)
		k.SetState(libraryVersionsName, versions)
	}
	if p.wasPartial() {
		k.SetState(partialName, []byte("1"))
	}
}

// newLogSync returns the function that WAITAOF calls, or nil without a log.
func (p *redisPart) newLogSync() func() error {
	if p.node.keyspace == nil || !p.node.keyspace.Logs() {
		return nil
	}
	return p.node.keyspace.Sync
}

// newSnapshot returns the function that runs BGREWRITEAOF, or nil without a data directory.
func (p *redisPart) newSnapshot() func() (<-chan error, error) {
	if p.node.keyspace == nil {
		return nil
	}
	return func() (<-chan error, error) {
		result, err := p.node.keyspace.StartSnapshot()
		if errors.Is(err, persist.ErrBusy) {
			err = redis.ErrRewriting
		}
		return result, err
	}
}

// newFollower returns the follower for REPLICAOF. It applies the master's changes as a client of this server.
func (p *redisPart) newFollower() *migration.Follower {
	c := &p.config.Redis
	text := c.Settings.Text
	f := &migration.Follower{SyncLog: p.newLogSync(), Spool: ".", Note: func(text string) { p.log.Warn("[replication] " + text) }}
	f.BeginLoad, f.EndLoad = p.beginLoad, p.endLoad
	for _, l := range c.Listeners {
		f.Port = l.Port
	}
	f.Source = func(host string, port int) migration.Endpoint {
		return migration.Endpoint{Network: "tcp", Address: net.JoinHostPort(host, strconv.Itoa(port)), User: text("masteruser"), Password: text("masterauth"),
			TLS: text("tls-replication") == "yes", Quiet: time.Duration(c.Settings.Int("repl-timeout")) * time.Second,
			Encryption: func() (*tls.Config, error) { return replicaTLS(c.Settings, host) },
			LocalIP:    net.ParseIP(text("bind-source-addr")), AnnouncedIP: text("replica-announce-ip"), AnnouncedPort: int(c.Settings.Int("replica-announce-port"))}
	}
	f.Target = func() (e migration.Endpoint, err error) {
		<-p.listening // replicaof in the configuration starts the follower before the listeners are bound
		if m := p.node.member; m != nil && (m.Self() != 0 || m.State().OneOwner) {
			return e, errInCluster
		}
		e.User, e.Password = p.server.FollowerToken(), p.server.FollowerToken()
		if c.Unix != nil {
			e.Network, e.Address = "unix", c.Unix.Path
			return e, nil
		}
		if e.Network, e.Address = "tcp", nearestAddress(p.plainAddrs); e.Address != "" {
			return e, nil
		}
		if e.Address = nearestAddress(p.secureAddrs); e.Address == "" || p.needsCertificates() {
			return e, errNoWayIn
		}
		e.TLS, e.Encryption = true, func() (*tls.Config, error) { return &tls.Config{InsecureSkipVerify: true}, nil } // this process holds the listener
		return e, nil
	}
	return f
}

// errInCluster rejects replicaof in a cluster. Sentinel leaves such lines in its servers' configuration files, and
// obeying such a line would empty the cluster.
var errInCluster = errors.New("this node is in a cluster; run REPLICAOF NO ONE, and remove replicaof from its redis.conf")

// errNoWayIn means that the follower has no listener to connect to.
var errNoWayIn = errors.New("to be a replica, this server must itself listen on a Unix socket, or on a port that asks for no client certificate")

// breathe serves a loop's other clients during a long script, and keeps the watchdog from reporting a hang.
func (p *redisPart) breathe(loop, fd int) {
	p.node.pulse.tick(loop)
	p.node.net.Breathe(loop, fd)
}

// chooseMemory reserves all of the machine's or cgroup's memory for redis-server, because maxmemory may change while
// the server runs. The memory is not touched until it is used.
func chooseMemory(c *config.Config) {
	if !c.AsRedis {
		return
	}
	c.Memcache.Settings.MaxBytes = max(storeCapacity(), memoryOutside, c.Memcache.Settings.MaxBytes)
}

// storeCapacity returns the memory that the machine or cgroup has for keys, at most slab.MaxCapacity.
func storeCapacity() int64 {
	limit := int64(memoryUnknown)
	for i, b := range memoryBounds() {
		if have := b.bytes - b.bytes/100*memoryShare - memoryOutside; i == 0 || have < limit {
			limit = have
		}
	}
	return min(limit, slab.MaxCapacity)
}

// Bounds of the memory for replies that Redis's clients have not read.
const (
	outputMemoryMin   = 16 << 20 // lets a full node still serve ordinary pipelines
	outputMemoryUsual = 1 << 30  // the maximum, unless the store's limit is higher
	outputMemoryShare = 3        // divisor of the free memory, because the Go heap may be twice its live size
)

// newOutputMemory returns a function that computes the memory available for unread replies.
func (p *redisPart) newOutputMemory() func() int64 {
	total := int64(math.MaxInt64)
	for _, b := range memoryBounds() {
		total = min(total, b.bytes)
	}
	if total == math.MaxInt64 {
		total = memoryUnknown
	}
	return func() int64 {
		used, limit := p.node.store.MemoryBytes()
		return max(min((total-memoryNeed(used))/outputMemoryShare, max(limit, outputMemoryUsual)), outputMemoryMin)
	}
}

// setLimit applies maxmemory; 0 means no limit. Under panda serve, memory.limit applies instead.
func (p *redisPart) setLimit(bytes int64) error {
	reserved := p.config.Memcache.Settings.MaxBytes
	if bytes == 0 || !p.config.AsRedis {
		bytes = reserved
	}
	if p.config.AsRedis || p.config.MySQL.DataDir == "" {
		memlimit.SetKeyspaceLimit(bytes)
	}
	if !p.config.AsRedis {
		return nil
	}
	return p.node.store.SetLimit(min(max(bytes, redis.SmallestLimit), reserved))
}

// memoryUnknown is assumed on systems that do not report their memory.
const memoryUnknown = 1 << 30

// listen binds Redis's addresses, after memcache's.
func (p *redisPart) listen(ctx context.Context) error {
	if p.server == nil {
		return nil
	}
	before := len(p.node.addrs)
	defer func() {
		p.bound = len(p.node.addrs) - before
		for _, addr := range p.node.addrs[before:] {
			p.addresses = append(p.addresses, addr.String())
		}
		p.applyKeepAlive()
		close(p.listening)
	}()
	c := p.config
	if u := c.Redis.Unix; u != nil {
		if err := p.bind("unix", u.Path, u.Mode, config.RedisListener{}); err != nil {
			return &listenError{"on UNIX socket: " + u.Path, err}
		}
	}
	for _, l := range c.Redis.Listeners {
		hosts, err := resolve(ctx, l.Host)
		if err != nil {
			return &listenError{"for Redis", err}
		}
		for _, host := range hosts {
			err := p.bind("tcp", net.JoinHostPort(host, strconv.Itoa(l.Port)), 0, l)
			switch {
			case err == nil:
			case noIPv6(err) && (l.Optional || len(hosts) > 1):
			case l.Optional && errors.Is(err, syscall.EADDRINUSE) && !c.AsRedis:
				p.log.Warn("another server has Redis's port, so Redis is not served there; set redis.listen to use another address", "error", err)
			case c.AsRedis:
				return &redisListenError{host, l.Port, err}
			default:
				return &listenError{"for Redis", err}
			}
		}
	}
	return nil
}

func (p *redisPart) bind(network, address string, mode os.FileMode, l config.RedisListener) error {
	if network == "tcp" {
		network = "tcp4"
		if host, _, _ := net.SplitHostPort(address); net.ParseIP(host).To4() == nil {
			network = "tcp6"
		}
	}
	security := config.PlainText
	if l.TLS {
		security = config.PolicyTLS
	}
	addr, err := p.node.listenOrAdopt(p.node.given.claim(network, address), netio.Listener{
		Network: network, Address: address, Mode: mode, Backlog: p.config.Backlog, Open: p.openSession, Clients: p.clients,
		TLS: p.tls.base(security),
	})
	if err == nil && l.TLS {
		p.secureAddrs = append(p.secureAddrs, addr)
	} else if err == nil {
		p.plainAddrs = append(p.plainAddrs, addr)
	}
	switch {
	case err != nil:
	case l.Optional || !p.isUnprotected(): // a default loopback listener, or other hosts are refused
		p.node.addrs = append(p.node.addrs, addr)
	default:
		p.node.bound(addr, security, false)
	}
	return err
}

// tick does Redis's periodic work on a loop.
func (p *redisPart) tick(loop int, nowMS int64) {
	if p.server != nil {
		p.server.Tick(loop, nowMS)
	}
}

// logReady logs redis-server's startup lines, which start scripts and tests wait for.
func (p *redisPart) logReady() {
	port := 0
	for _, l := range p.config.Redis.Listeners {
		port = l.Port
	}
	p.log.Info(fmt.Sprintf("Running mode=standalone, port=%d. PID: %d", port, os.Getpid()))
	p.log.Info("Server initialized")
	p.warnIfUnwritable()
	p.log.Info("Ready to accept connections")
}

// isUnprotected reports whether clients on other hosts are admitted without a password.
func (p *redisPart) isUnprotected() bool {
	set := p.config.Redis.Settings
	return !set.On("protected-mode") && set.Text("requirepass") == "" && len(set.Directives) == 0
}
