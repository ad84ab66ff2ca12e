package mysqld

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/appliance/fingerprint"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/virtual"
	"github.com/pandabeardb/panda/internal/durable"
	"github.com/pandabeardb/panda/wire/mysql"
)

// A Service is MySQL within `panda serve`. It serves either the node's own data directory or a cluster's tables, and
// keeps its listening sockets when it switches from one to the other. A nil Service may be drained and closed.
type Service struct {
	config *Config
	others *virtual.Schema // the tables of other protocols
	log    *slog.Logger
	stop   func()
	common *common
	budget func() *datadir.Budget // of all replicas

	accounts atomic.Pointer[Engine] // a server that has the accounts; nil if there is none

	switching sync.Mutex // held while switching between the node's own directory and the cluster

	mu        sync.RWMutex // held for reading while one of the servers is used
	own       *Server      // nil: the node's own directory is not served
	ports     *ports       // the listeners of the node's own server or of the cluster; nil if nothing is served yet
	readPorts *ports
	proxy     Proxy           // nil unless clients go to the proxy
	replicas  map[int]*Server // by shard; they have no ports
}

// A Proxy serves the clients of a cluster's node.
type Proxy interface {
	Protocol(readOnly bool) mysql.Config
	Interrupt()                // interrupts running statements
	InterruptDumps()           // ends the streams of the binary log
	Exclude(connection uint64) // as Server.Exclude, until the connection ends
}

// common is the state that the servers of one process share.
type common struct {
	statements *fingerprint.Table // nil: statements are not counted
	exclusions exclusions
	resolver   *resolver
	hostErrors *hostErrors
	mayStop    func() error // Config.MayStop
}

func newCommon(c *Config) *common {
	cached := c.Resolves && !c.isSet("skip_host_cache")
	shared := &common{resolver: newResolver(cached), mayStop: c.MayStop}
	if cached {
		shared.hostErrors = &hostErrors{}
	}
	if c.Monitored {
		shared.statements = fingerprint.NewTable()
	}
	return shared
}

// NewService returns a Service that serves nothing yet. The callback `stop` is called when a client shuts the server
// down.
func NewService(c *Config, others *virtual.Schema, log *slog.Logger, stop func()) *Service {
	return &Service{
		config: c, others: others, log: log, stop: stop, common: newCommon(c), replicas: map[int]*Server{},
		budget: sync.OnceValue(func() *datadir.Budget { return datadir.NewBudget(c.directoryOptions().PoolBytes) }),
	}
}

// ServeOwn serves the node's own data directory, and creates it if it is missing. The Service must not have served
// anything yet.
func (s *Service) ServeOwn() error {
	c := s.config.clone()
	c.common, c.awaitsCluster = s.common, c.OnlyCluster
	if err := errors.Join(c.CheckComplete(), durable.MkdirAll(c.DataDir, 0o750)); err != nil {
		return err
	}
	own, err := open(c, s.others, s.log, s.stop)
	if err != nil {
		return err
	}
	s.accounts.Store(own.engine)
	own.logStartup(c, s.log, "mysql.listen = ['127.0.0.1']")
	if c.Socket == "" {
		s.log.Info("[mysql] no Unix socket: clients must connect to 127.0.0.1, not to localhost; set mysql.socket to open a socket")
	}
	if len(c.ReadAddresses) > 0 {
		s.log.Info("[mysql] mysql.read_listen takes effect only when this node serves a cluster's tables")
	}
	own.runEvents(s.log)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.own, s.ports = own, &own.ports
	return nil
}

// ServeProxy closes the current server or proxy, and passes new clients to the given proxy.
func (s *Service) ServeProxy(proxy Proxy) error {
	s.switching.Lock()
	defer s.switching.Unlock()
	c := s.config.clone()
	encryption, err := c.loadTLS()
	if err != nil {
		return err
	}
	read := &Config{Addresses: append([]string{}, c.ReadAddresses...), Inherited: c.Inherited}
	kept, err := s.keepSockets(read)
	defer kept.close()
	if err != nil {
		return err
	}
	if err := s.closePorts(true); err != nil {
		s.log.Warn("[mysql] the server did not stop cleanly", "error", err)
	}
	c.Inherited, read.Inherited = kept.before(c.Inherited), kept.before(c.Inherited)
	next, nextRead := &ports{}, &ports{}
	next.server = mysql.NewServer(c.protocol(proxy.Protocol(false), s.common.resolver, encryption, s.log))
	nextRead.server = mysql.NewServer(c.protocol(proxy.Protocol(true), s.common.resolver, encryption, s.log))
	err = errors.Join(next.listen(c), nextRead.listen(read))
	s.mu.Lock()
	s.ports, s.readPorts, s.proxy = next, nextRead, proxy
	s.mu.Unlock()
	if err != nil {
		return errors.Join(err, s.closePorts(false))
	}
	for _, text := range c.Warnings {
		s.log.Warn("[mysql] " + text)
	}
	for _, a := range next.addrs {
		s.log.Info("serving mysql", "network", a.Network(), "address", a.String())
	}
	for _, a := range nextRead.addrs {
		s.log.Info("serving mysql, read-only", "network", a.Network(), "address", a.String())
	}
	return nil
}

// keepSockets duplicates the listening sockets, and binds the read port if it is new. It runs before anything is
// closed, so that a port conflict does not interrupt the service.
func (s *Service) keepSockets(read *Config) (sockets, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	kept := sockets{}
	err := errors.Join(s.ports.duplicate(kept), s.readPorts.duplicate(kept))
	for i := 0; err == nil && s.readPorts == nil && i < len(read.Addresses); i++ {
		var l net.Listener
		if l, err = read.bindOrInherit("tcp", read.Addresses[i]); err != nil {
			return kept, fmt.Errorf("mysql.read_listen: %w", err)
		}
		var file *os.File
		if file, err = l.(*net.TCPListener).File(); err == nil {
			kept.add("tcp", read.Addresses[i], file)
		}
		l.Close()
	}
	return kept, err
}

// Refuse closes the current server or proxy, and rejects new clients.
func (s *Service) Refuse(reason string) error { return s.ServeProxy(refusal(reason)) }

// A refusal is a Proxy and an engine that greets every client with an error.
type refusal string

func (r refusal) err() error { return errno.New(errno.GetTemporaryErrmsg, 0, string(r), "panda") }

func (r refusal) Protocol(bool) mysql.Config                         { return mysql.Config{Engine: r} }
func (r refusal) Interrupt()                                         {}
func (r refusal) InterruptDumps()                                    {}
func (r refusal) Exclude(uint64)                                     {}
func (r refusal) Greet(string, string, int) (mysql.Greeting, error)  { return mysql.Greeting{}, r.err() }
func (r refusal) Login(string, string, string) *accounts.Login       { return nil }
func (r refusal) Connect(*sql.Client, func()) (mysql.Session, error) { return nil, r.err() }

// closePorts ends all connections, and closes the node's own directory.
func (s *Service) closePorts(keepName bool) error {
	s.mu.Lock()
	own, p, read, proxy := s.own, s.ports, s.readPorts, s.proxy
	s.own, s.ports, s.readPorts, s.proxy = nil, nil, nil, nil
	s.mu.Unlock()
	if p != nil && keepName {
		p.socket = ""
	}
	if own != nil {
		s.accounts.CompareAndSwap(own.engine, nil)
		return own.Close()
	}
	if proxy != nil {
		p.close(proxy.Interrupt)
		read.close(proxy.Interrupt)
	}
	return nil
}

// Close closes all connections and the node's own directory. Replicas are closed by the code that opened them.
func (s *Service) Close() error {
	if s == nil {
		return nil
	}
	s.switching.Lock()
	defer s.switching.Unlock()
	return s.closePorts(false)
}

// Drain is called before Close in an upgrade. New connections wait for the next process, running statements may finish
// until ctx ends, and the Unix socket keeps its name.
func (s *Service) Drain(ctx context.Context) {
	if s == nil {
		return
	}
	s.switching.Lock()
	defer s.switching.Unlock()
	if proxy := s.currentProxy(); proxy != nil {
		proxy.InterruptDumps()
	} else {
		s.eachServer(func(_ int, m *Server) {
			m.engine.BeginShutdown()
			m.engine.InterruptDumps()
		})
	}
	var draining sync.WaitGroup
	for _, p := range s.allPorts() {
		p.socket = ""
		draining.Go(func() { p.server.Drain(ctx) })
	}
	draining.Wait()
}

func (s *Service) currentProxy() Proxy {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.proxy
}

func (s *Service) allPorts() (list []*ports) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, p := range []*ports{s.ports, s.readPorts} {
		if p != nil {
			list = append(list, p)
		}
	}
	return list
}

// Descriptors returns the listening sockets, for the process that takes over in an upgrade. s may be nil.
func (s *Service) Descriptors() (list []int) {
	if s == nil {
		return nil
	}
	for _, p := range s.allPorts() {
		list = append(list, p.server.Descriptors()...)
	}
	return list
}

// Addrs returns the addresses of the listeners, without those of the read port.
func (s *Service) Addrs() []net.Addr {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.ports == nil {
		return nil
	}
	return s.ports.addrs
}

// InspectOwn calls f with the node's own data directory, if that is served.
func (s *Service) InspectOwn(f func(dir *datadir.Dir, hasTables bool) error) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.own == nil {
		return errors.New("the node does not serve its own data directory")
	}
	return f(s.own.dir, s.own.HasUserTables())
}
