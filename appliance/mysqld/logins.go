package mysqld

import (
	"cmp"
	"errors"
	"net"
	"sync"

	"github.com/pandabeardb/panda/appliance/querylog"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/variables"
	"github.com/pandabeardb/panda/wire/mysql"
)

// countedHostsMax bounds the addresses whose failed handshakes are remembered.
const countedHostsMax = 1 << 16

// hostErrors counts each address's aborted handshakes since its last login (max_connect_errors). A nil *hostErrors
// counts nothing; as in MySQL, counting is off without the host cache.
type hostErrors struct {
	mu     sync.Mutex
	counts map[string]uint64
}

func (h *hostErrors) add(ip string) {
	if address := net.ParseIP(ip); h == nil || address == nil || address.IsLoopback() {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.counts == nil {
		h.counts = map[string]uint64{}
	}
	if _, known := h.counts[ip]; known || len(h.counts) < countedHostsMax {
		h.counts[ip]++
	}
}

func (h *hostErrors) count(ip string) uint64 {
	if h == nil {
		return 0
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.counts[ip]
}

// forget resets the count of an address.
func (h *hostErrors) forget(ip string) {
	if h != nil {
		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.counts, ip)
	}
}

func (h *hostErrors) flush() {
	if h != nil {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.counts = nil
	}
}

// limitsHostErrors reports whether max_connect_errors is enforced. It is enforced only if it was set explicitly.
// MySQL's default of 10 would lock out every load balancer that checks the port without a login.
func (e *Engine) limitsHostErrors() bool { return e.Variables().IsSet("max_connect_errors") }

// refuseBlocked refuses a host that has aborted too many handshakes.
func (e *Engine) refuseBlocked(host, ip string) error {
	if e.hostErrors.count(ip) > e.Variables().Number("max_connect_errors") {
		return errno.New(errno.HostIsBlocked, host)
	}
	return nil
}

// flushHosts is FLUSH HOSTS.
func (e *Engine) flushHosts() {
	e.hostErrors.flush()
	e.resolver.flush()
}

// Aborted counts a client that left without a login. A refused login goes to the general log, and to the error log if
// log_warnings is above 1.
func (e *Engine) Aborted(host, ip string, why error) {
	e.Status().Add(variables.AbortedConnects, 1)
	var refused *errno.Error
	if !errors.As(why, &refused) || refused.Code == errno.HandshakeError {
		if e.limitsHostErrors() {
			e.hostErrors.add(ip)
		}
		return
	}
	e.logs.Command(&querylog.Client{Host: host, IP: ip}, "Connect", refused.Text, "utf8")
	if e.Variables().Number("log_warnings") > 1 {
		e.log.Warn("[mysql] "+refused.Text, "host", host)
	}
}

// LoggedIn admits a client whose password was right, and runs init_connect for it.
func (e *Engine) LoggedIn(opened mysql.Session) error {
	s := opened.(*session)
	e.hostErrors.forget(s.client.IP)
	if uint64(e.open.Load()) > e.Variables().Number("max_connections") && !s.HasSuper() { // the last connection is reserved for an administrator
		return errno.New(errno.ConCountError)
	}
	if err := s.RunInitConnect(); err != nil {
		e.log.Warn("[mysql] init_connect failed", "user", s.client.User, "host", s.client.Host, "error", err)
		return errno.New(errno.NewAbortingConnection, s.client.ID, cmp.Or(s.client.Schema, "unconnected"), s.client.User, s.client.Host, "init_connect command failed")
	}
	return nil
}
