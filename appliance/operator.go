package appliance

import (
	"errors"
	"fmt"
	"net"

	"github.com/pandabeardb/panda/appliance/admin"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/credentials"
	"github.com/pandabeardb/panda/netio"
	"github.com/pandabeardb/panda/wire/memcache"
)

// errAtLimit is the reply of /healthz at the connection limit.
var errAtLimit = errors.New("the connection limit is reached: new clients are not served")

var errMySQLStarts = errors.New("MySQL is starting")

// listenAdmin binds the admin port, if one is configured.
func (n *Node) listenAdmin() (err error) {
	address := n.config.Admin
	given := n.given.claimNamed(nameAdmin)
	if given != nil {
		address = given.address
	}
	if address == "" {
		return nil
	}
	if err := n.readAdminPassword(); err != nil {
		return err
	}
	source := admin.Source{
		Version:  n.config.Version,
		Snapshot: func() memcache.Snapshot { return n.memcache.Snapshot(n.clocks.loop.NowMS()) },
		Memory:   n.store.Stats,
		Status:   n.addStatus,
		Health:   n.health,
		Metrics:  n.appendMetrics,
		Servers:  n.consoleServers(),
		History:  true,
		TLS:      n.tls.base(config.ServerTLS),
		Doors:    n.doors,
		Commands: n.config.AdminCommands,
		Password: n.logins.adminPassword.Load,

		Transport: n.transport,
		Histograms: func() []admin.Histogram {
			return []admin.Histogram{turnTimes(n.net.Latency())}
		},
	}
	if n.member != nil {
		source.Cluster = n.clusterHandler()
	}
	n.addPersist(&source)
	n.addFlash(&source)
	n.admin, err = admin.ListenBy(func(network, address string) (net.Listener, error) {
		return n.bindAdmin(given, network, address)
	}, address, source, n.log)
	if err != nil {
		return fmt.Errorf("%w: %w (choose another with %s)", ErrAdmin, err, n.adminOption())
	}
	return nil
}

// adminOption returns the option that sets the admin port's address. A second node on the same host needs this option.
func (n *Node) adminOption() string {
	if n.config.AsMemcached {
		return "-o panda_admin=HOST:PORT"
	}
	if n.config.AsRedis {
		return "panda-admin HOST:PORT"
	}
	return `--admin HOST:PORT or admin.address; "" turns it off`
}

// AdminAddr returns the address of the admin port, or nil if there is none.
func (n *Node) AdminAddr() net.Addr {
	if n.admin == nil {
		return nil
	}
	return n.admin.Addr()
}

// health returns an error if the node cannot serve clients: an event loop hangs, or the connection limit is reached, so
// that new connections wait or are rejected. It is no longer called after a stopping node has been detached from the
// admin port.
func (n *Node) health() error {
	if hung := n.pulse.hung(n.pulse.limit); hung != nil {
		return hung
	}
	if t := n.transport(); t.AcceptingPaused || t.CurrentConnections >= int64(n.config.Clients) {
		return errAtLimit
	}
	if n.config.MySQL.Enabled && n.monitored.Load() == nil {
		return errMySQLStarts
	}
	return nil
}

// turnTimes converts the event loops' latency samples to a histogram.
func turnTimes(l netio.Latency) admin.Histogram {
	h := admin.Histogram{
		Name: "panda_turn_duration_seconds",
		Help: "Time from receiving a connection's input to writing its replies; one batch of events in 64 is measured.",
		Sum:  float64(l.SumNS) / 1e9,
	}
	for _, b := range l.Buckets {
		if b.BoundNS > 0 {
			h.Bounds = append(h.Bounds, float64(b.BoundNS)/1e9)
		}
		h.Counts = append(h.Counts, uint64(b.Count))
	}
	return h
}

// readAdminPassword reads admin.password_file, if there is one.
func (n *Node) readAdminPassword() error {
	name := n.config.AdminPasswordFile
	if name == "" {
		return nil
	}
	password, err := credentials.ReadPassword(name)
	if err != nil {
		return fmt.Errorf("admin.password_file: %w", err)
	}
	warnReadable(n.log, name)
	n.logins.adminPassword.Store(&password)
	return nil
}

// warnOfOpenAdminPort logs a warning if the settings let the admin port bypass the other ports' logins.
func (n *Node) warnOfOpenAdminPort() {
	if n.config.AdminCommands == admin.Anyone && n.doors().HasLogin() {
		n.log.Warn("admin.cluster_commands is anyone: every user of this host sees key names, and can get a join token and read all keys through a node of their own")
	}
}
