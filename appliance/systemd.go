package appliance

import (
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"
)

// manager sends notifications to systemd with the sd_notify protocol. A nil manager sends nothing.
type manager struct {
	conn     *net.UnixConn
	address  string        // NOTIFY_SOCKET
	watchdog time.Duration // the watchdog's timeout; 0: none
	ended    chan struct{}
	watching sync.WaitGroup
}

// newManager connects to NOTIFY_SOCKET. It returns nil if that is not set, or the connection fails.
func newManager(address string) *manager {
	if !strings.HasPrefix(address, "/") && !strings.HasPrefix(address, "@") {
		return nil // unset, or a vsock address
	}
	conn, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: address, Net: "unixgram"})
	if err != nil {
		return nil
	}
	return &manager{conn: conn, address: address, ended: make(chan struct{})}
}

// watch reads WATCHDOG_USEC and WATCHDOG_PID.
func (m *manager) watch(microseconds, pid string, self int) {
	n, err := strconv.ParseInt(microseconds, 10, 64)
	if m == nil || err != nil || n <= 0 || pid != "" && pid != strconv.Itoa(self) {
		return
	}
	m.watchdog = time.Duration(n) * time.Microsecond
}

// notify sends variables to the manager, and ignores errors.
func (m *manager) notify(variables ...string) {
	if m != nil {
		m.conn.Write([]byte(strings.Join(variables, "\n")))
	}
}

// ready reports that clients are being served, and starts the watchdog notifications. The notifications are sent at
// intervals of half the watchdog's timeout, as long as every loop runs.
func (m *manager) ready(status string, p *pulse) {
	m.notify("READY=1", "STATUS="+status)
	if m == nil || m.watchdog == 0 {
		return
	}
	m.watching.Go(func() { m.signs(p) })
}

func (m *manager) signs(p *pulse) {
	every := m.watchdog / 2
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		if p.hung(max(every, hungMin)) == nil {
			m.notify("WATCHDOG=1")
		}
		select {
		case <-tick.C:
		case <-m.ended:
			return
		}
	}
}

// reloading notifies systemd before and after a reload, for Type=notify-reload.
func (m *manager) reloading(reload func()) {
	if m == nil {
		reload()
		return
	}
	m.notify("RELOADING=1", fmt.Sprintf("MONOTONIC_USEC=%d", monotonicMicroseconds()))
	reload()
	m.notify("READY=1")
}

// close stops the watchdog notifications.
func (m *manager) close() {
	if m != nil {
		close(m.ended)
		m.watching.Wait()
		m.conn.Close()
	}
}
