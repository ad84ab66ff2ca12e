package appliance

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/appliance/access"
	"github.com/pandabeardb/panda/appliance/admin"
	"github.com/pandabeardb/panda/appliance/dashboard"
	"github.com/pandabeardb/panda/appliance/exporter"
	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/appliance/status"
)

// mysqlAdmin is the admin port of `panda mysqld`, which has no node and no keys.
type mysqlAdmin struct {
	*admin.Server
	started time.Time
	log     *slog.Logger
	removed *removedFiles
	server  atomic.Pointer[mysqld.Server] // nil while it starts
}

// listenMySQLAdmin starts serving the admin port immediately, so that /healthz can report a long crash recovery.
func listenMySQLAdmin(address, version string, removed *removedFiles, log *slog.Logger) (a *mysqlAdmin, err error) {
	a = &mysqlAdmin{started: time.Now(), log: log, removed: removed}
	a.Server, err = admin.Listen(address, admin.Source{
		Version: version, Status: a.addStatus, Health: a.health, Metrics: a.appendMetrics, Doors: a.doors, History: true,
		Servers: dashboard.Servers{MySQL: a.dial, SQL: func() dashboard.SQLServer { return a.server.Load() }},
	}, log)
	if err != nil {
		return nil, fmt.Errorf("--panda-admin: %w", err)
	}
	a.Start()
	log.Info("serving the admin port", "address", a.Addr().String())
	return a, nil
}

func (a *mysqlAdmin) health() error {
	if a.server.Load() == nil {
		return errMySQLStarts
	}
	return nil
}

// doors describes the logins of the ports. Until the accounts are loaded, it assumes that MySQL requires a login.
func (a *mysqlAdmin) doors() (d access.Doors) {
	d[access.MySQL].Login = true
	if s := a.server.Load(); s != nil {
		d[access.MySQL].Login, d[access.MySQL].Open = s.Logins()
	}
	return d
}

func (a *mysqlAdmin) dial(ctx context.Context) (net.Conn, error) {
	if s := a.server.Load(); s != nil {
		return dialNearest(ctx, s.Addrs())
	}
	return nil, errMySQLStarts
}

func (a *mysqlAdmin) addStatus(r *status.Reading) {
	r.TimeMS, r.Process = time.Now().UnixMilli(), processStatus()
	r.Server.PID, r.Server.UptimeSeconds, r.Server.Threads = int64(os.Getpid()), int64(time.Since(a.started).Seconds()), int64(runtime.GOMAXPROCS(0))
	var used syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &used) == nil {
		r.CPUSeconds = time.Duration(used.Utime.Nano() + used.Stime.Nano()).Seconds()
	}
	s := a.server.Load()
	if s == nil {
		r.Unhealthy = errMySQLStarts.Error()
		return
	}
	r.RemovedFiles = a.removed.count(a.log, time.Now(), s.DataDir())
	state := s.State()
	p := mysqlProtocol(state, addressTexts(s.Addrs()))
	r.Protocols, r.MySQL = []status.Protocol{p}, mysqlStatus(state)
	var doors doorList
	doors.addMySQL(s, "Give each root account one, with SET PASSWORD or on the console's Accounts page.", "Set ssl-cert and ssl-key, or bind-address=127.0.0.1.")
	r.OpenDoors = doors
	r.Connections = status.Connections{Current: p.Connections, Limit: p.ConnectionLimit, Total: p.ConnectionsTotal}
}

func (a *mysqlAdmin) appendMetrics(dst []byte, _ *status.Reading) []byte {
	text := exporter.Text{Bytes: dst}
	if s := a.server.Load(); s != nil {
		state := s.State()
		text.Protocols([]status.Protocol{mysqlProtocol(state, addressTexts(s.Addrs()))})
		text.MySQL(state, s.GlobalVariables())
	} else {
		text.MySQLDown()
	}
	return text.Bytes
}
