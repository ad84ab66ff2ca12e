package appliance

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/probe"
	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/internal/memlimit"
)

// stopTimeout is how long a shutdown waits for clients to read their replies. Init scripts wait longer than that before
// they kill the process.
const stopTimeout = 3 * time.Second

// Run serves until a signal or the shutdown command ends it, and returns the
// exit code.
func Run(c config.Config, stderr io.Writer) int {
	l, err := readLaunch(c.Redis.StartDir)
	if err != nil {
		fmt.Fprintf(stderr, "panda: %v\n", err)
		return config.ExitOSError
	}
	if c.Daemon && l.parent == nil && !l.restarted {
		return l.daemonize(stderr)
	}
	p := &process{config: c, launch: l, stderr: stderr, signals: make(chan os.Signal, 4)}
	if l.waiting != 0 {
		p.signals <- l.waiting
	}
	signal.Ignore(syscall.SIGPIPE) // the reader of the log may have exited
	signal.Notify(p.signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGHUP)
	defer signal.Stop(p.signals)
	defer func() { p.probes.Close() }()
	if code, err := p.start(); err == errStopRequested {
		return config.ExitOK
	} else if err != nil {
		l.parent.failed(err)
		return p.sayFailure(code, err)
	}
	return p.serve()
}

// sayFailure reports why the start failed, and returns the exit code.
func (p *process) sayFailure(code int, err error) int {
	if !p.config.AsRedis {
		fmt.Fprintln(p.stderr, err)
		return code
	}
	log, _ := newLog(p.stderr, p.config.LogFormat, slog.LevelWarn)
	for line := range strings.SplitSeq(err.Error(), "\n") {
		log.Warn(line)
	}
	return config.ExitFailure // Redis uses this code for every failure
}

// process holds a node and the process-wide state around it.
type process struct {
	config  config.Config
	launch  *launch
	node    *Node
	log     *slog.Logger
	stderr  io.Writer
	signals chan os.Signal
	probes  *probe.Server // nil: none
	control *control      // nil: none
	failed  error         // the error that stops the node; nil if the shutdown was requested
}

// start makes the process serve. On failure it returns the exit code and an error for the user.
func (p *process) start() (code int, err error) {
	c := &p.config
	if err := FindDataFolder(c); err != nil {
		return config.ExitOSError, err
	}
	if exit := prepareProcess(c); exit != nil {
		return exit.Code, errors.New(strings.TrimSuffix(exit.Stderr, "\n"))
	}
	if err := leaveFolder(c); err != nil {
		return config.ExitFailure, err
	}
	var level *slog.LevelVar
	p.log, level = newLog(p.stderr, c.LogFormat, c.LogLevel)
	for _, text := range c.Warnings {
		p.complain(text, text)
	}
	if p.probes, err = probe.Listen(c.Admin != "", p.launch.parent.inUpgrade(), p.log); err != nil {
		return config.ExitOSError, err
	}
	if err := p.awaitOwnAddress(); err != nil {
		return config.ExitFailure, err
	}
	if err := p.awaitMemory(); err != nil {
		return config.ExitFailure, err
	}
	if err := p.takeMemory(); err != nil {
		return startCode(err), err
	}
	if p.launch.parent.inUpgrade() || p.launch.restarted {
		c.MySQL.InitFileFailed = p.warnOfInitFile
	}
	if p.launch.parent.inUpgrade() {
		c.Loading = p.launch.parent.newLoadingReporter()
	}
	p.node, err = startNode(*c, p.log, level, p.launch)
	if err != nil {
		return startCode(err), err
	}
	p.writePortFile()
	p.writePIDFile()
	p.followPIDFiles()
	configfiles.Started()
	p.served()
	return 0, nil
}

// served notifies the parent and the service manager that clients are being served.
func (p *process) served() {
	l := p.launch
	p.control = listenControl(p.log)
	p.node.listenBackups()
	p.probes.Attach(p.node.probeChecks())
	l.parent.say(sayServing)
	if l.parent.inUpgrade() {
		l.parent.await(sayMain)
	}
	status := "serving memcache"
	if p.config.AsRedis {
		status = "Ready to accept connections"
	}
	memlimit.ReleaseProgramPages() // a tracer may change the program once the server is ready
	l.manager.ready(status, p.node.pulse)
	l.parent.close()
	closeMemory(l.memory)
	l.memory, p.config.Inherited, p.node.config.Inherited = nil, [2]*os.File{}, [2]*os.File{}
	detach(&p.config)
}

// serve waits for the shutdown, and returns the exit code.
func (p *process) serve() int {
	defer p.control.close()
	defer p.launch.manager.close()
	if server := p.node.redis.server; server != nil {
		served := make(chan struct{})
		defer close(served)
		go p.exitIfAbandoned(server.Abandoned(), served)
	}
	if handedOver := p.wait(); handedOver {
		return config.ExitOK
	}
	p.probes.Detach()
	p.launch.manager.notify("STOPPING=1")
	code := p.stop()
	p.removePIDFile()
	return code
}

// exitIfAbandoned ends the process if SHUTDOWN NOSAVE abandons a script, which blocks any save, shutdown or upgrade. The
// keyspace is left as after a crash.
func (p *process) exitIfAbandoned(abandoned, served <-chan struct{}) {
	select {
	case <-served:
		return
	case <-abandoned:
	}
	p.log.Warn("[redis] stopping in the middle of a script: its changes are lost, and so are all others that were not yet persisted")
	closed := make(chan error, 1)
	go func() { closed <- p.node.closeMySQL() }()
	var err error
	select {
	case err = <-closed:
	case <-time.After(time.Minute): // a query of the keyspace may wait for the script
		err = context.DeadlineExceeded
	}
	if err != nil {
		p.log.Warn("the node did not stop cleanly", "error", err)
	}
	p.removePIDFile()
	if errors.Is(err, errTables) {
		os.Exit(config.ExitFailure)
	}
	os.Exit(config.ExitOK)
}

// complain logs a problem that does not stop the node. When run as memcached, it prints memcached's sentence instead.
func (p *process) complain(sentence, message string, args ...any) {
	if p.config.AsMemcached {
		fmt.Fprintln(p.stderr, sentence)
		return
	}
	p.log.Warn(message, args...)
}

// newLog returns the node's logger with the given format and level.
func newLog(w io.Writer, format string, at slog.Level) (*slog.Logger, *slog.LevelVar) {
	level := new(slog.LevelVar)
	level.Set(at)
	options := &slog.HandlerOptions{Level: level}
	if format == "redis" {
		return slog.New(&redisLog{out: w, level: level}), level
	}
	if format == "json" {
		return slog.New(slog.NewJSONHandler(w, options)), level
	}
	return slog.New(slog.NewTextHandler(w, options)), level
}

// abandon stops a node that will not serve.
func (n *Node) abandon() error {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	n.putBackAtEnd()
	if n.member != nil {
		n.endStart() // before it stops, the node waits until its replicas count as in sync
	}
	return n.Stop(ctx)
}

// startNode builds the node, and makes it serve.
func startNode(c config.Config, log *slog.Logger, level *slog.LevelVar, l *launch) (*Node, error) {
	if !l.parent.inUpgrade() { // in an upgrade, clients are waiting, and the old process has just used the files
		if err := checkFiles(&c); err != nil {
			return nil, err
		}
	}
	membership, err := checkUnusedMembership(&c)
	if err != nil {
		return nil, err
	}
	newMySQL := takeNewMySQL(&c, l)
	node, err := newNode(context.Background(), c, log, level, l.sockets)
	if err != nil {
		return nil, err
	}
	l.sockets.closeRest(log)
	node.memcache.Carry(config.CarriedChanges().Memcache)
	if l.parent.inUpgrade() {
		l.parent.say(sayReady)
		if !l.parent.await(sayGo) {
			return nil, errors.Join(errAbandoned, node.abandon())
		}
	}
	if err = node.recordUnusedMembership(membership); err == nil {
		err = node.Start()
	}
	if err == nil && newMySQL.DataDir != "" {
		l.manager.notify("STATUS=serving memcache, creating MySQL's data directory")
		err = node.openMySQL(&newMySQL)
	}
	if err != nil {
		return nil, errors.Join(err, node.abandon())
	}
	node.logStart()
	node.formCluster()
	return node, nil
}

// logStart logs what was started, and on which addresses.
func (n *Node) logStart() {
	c := &n.config
	warnMemory(n.log, c.Memcache.Settings.MaxBytes, memoryBounds())
	n.warnUnusedFolder()
	carried, _ := config.FinalCarried() // ReadCarried or openMySQL has already reported any error
	if names := carried.Names(); names != nil {
		n.log.Info("changes that were made at run time override the configuration until a restart", "changes", strings.Join(names, ", "))
	}
	if !c.Authenticated() { // otherwise openCredentials logs the logins
		n.logReach()
	}
	for _, addr := range n.addrs[:len(n.addrs)-n.redis.bound] {
		n.log.Info("serving memcache", "network", addr.Network(), "address", addr.String())
	}
	for _, addr := range n.addrs[len(n.addrs)-n.redis.bound:] {
		if !c.AsRedis {
			n.log.Info("serving redis", "network", addr.Network(), "address", addr.String())
		}
	}
	if c.AsRedis {
		n.redis.logReady()
		return
	}
	if n.redis.server != nil {
		n.redis.logSharing()
	}
	if n.admin != nil {
		n.log.Info("serving the admin port", "address", n.AdminAddr().String(), "console", "http://"+n.AdminAddr().String(), "paths", "/metrics /status /snapshot /healthz /debug/pprof/")
		n.warnOfOpenAdminPort()
	}
	set := &c.Memcache.Settings
	n.log.Info("started", "version", c.Version, "pid", os.Getpid(), "config", c.File, "loops", c.Loops,
		"memory_bytes", set.MaxBytes, "evictions", set.Evictions, "connections", c.Clients, "compat", c.Memcache.Compat.Version())
}

// startCode returns memcached's exit code for a failed start.
func startCode(err error) int {
	switch {
	case errors.Is(err, ErrListen), errors.Is(err, ErrAdmin):
		return config.ExitOSError
	case errors.Is(err, ErrTLS):
		return config.ExitUsage
	case errors.As(err, new(member.Refusal)): // systemd does not try again
		return config.ExitConfig
	}
	return config.ExitFailure
}

// wait returns when the node must stop, or has handed over to another process.
func (p *process) wait() (handedOver bool) {
	for {
		graceful, reason := false, "the shutdown command"
		select {
		case graceful = <-p.node.shutdown:
		case <-p.node.persistFailed():
			p.failed = p.node.keyspace.Err()
			p.log.Error("[persist] the keyspace can no longer be persisted, so the node is stopping; replies that wait for the disk are not sent", "error", p.failed)
			return false
		case r := <-p.control.requested():
			s, over := p.upgrade(r)
			if s == nil {
				if over {
					return true
				}
				continue
			}
			graceful, reason = s == syscall.SIGUSR1, signalName(s)
		case s := <-p.signals:
			switch s {
			case syscall.SIGHUP:
				p.launch.manager.reloading(p.node.reload)
				continue
			case syscall.SIGUSR2:
				p.control.request(upgradeRequest{})
				continue
			}
			p.node.redis.handleSignal(s)
			graceful, reason = s == syscall.SIGUSR1, signalName(s)
		}
		if !p.node.redis.saveBeforeShutdown() {
			continue
		}
		if graceful {
			p.node.saveAtEnd()
		}
		p.sayStop(graceful, reason)
		return false
	}
}

// sayStop logs why the node stops, in memcached's wording when run as memcached.
func (p *process) sayStop(graceful bool, reason string) {
	switch {
	case !p.config.AsMemcached:
		p.log.Info("stopping", "reason", reason)
	case graceful:
		io.WriteString(p.stderr, "Gracefully stopping\n")
	case p.config.Memcache.Verbosity > 0:
		io.WriteString(p.stderr, "Exiting normally\n")
	}
}

// signalName returns a signal's usual name, such as SIGTERM.
func signalName(s os.Signal) string {
	if number, ok := s.(syscall.Signal); ok {
		return unix.SignalName(number)
	}
	return s.String()
}

// stop shuts the node down; a second signal stops it at once.
func (p *process) stop() int {
	n := p.node
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	if server := n.redis.server; server != nil {
		server.EndScripts() // counting the items waits for their locks
	}
	var items int64
	transport, done := n.net.Transport(), make(chan error, 1)
	go func() {
		items = n.store.Stats().Items
		done <- n.Stop(ctx)
	}()
	for {
		select {
		case err := <-done:
			switch {
			case err != nil && n.config.AsMemcached: // memcached does not report this
				n.log.Info("stopped", "error", err)
			case err != nil:
				n.log.Warn("the node did not stop cleanly", "error", err)
			}
			if !n.config.AsMemcached {
				n.log.Info("stopped", "uptime", time.Since(n.started).Round(time.Millisecond).String(), "items", items,
					"connections", transport.CurrentConnections, "connections_total", transport.TotalConnections)
			}
			if errors.Is(err, ErrSave) || errors.Is(err, ErrPersist) || errors.Is(err, errTables) || p.failed != nil {
				return config.ExitFailure
			}
			return config.ExitOK
		case s := <-p.signals:
			if s == syscall.SIGINT || s == syscall.SIGTERM {
				cancel()
			}
		}
	}
}
