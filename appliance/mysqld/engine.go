package mysqld

import (
	"cmp"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/appliance/querylog"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
	"github.com/pandabeardb/panda/wire/mysql"
)

// An Engine adapts the SQL engine to the wire protocol, so that neither imports the other.
type Engine struct {
	*sql.Server
	logs querylog.Log
	most atomic.Uint64 // Max_used_connections
	open atomic.Int64  // sessions
	stop func()        // COM_SHUTDOWN
	log  *slog.Logger

	*common
	ignoresHandshake bool // --skip-character-set-client-handshake
	awaitsCluster    bool // see Config.OnlyCluster
	hasRecoveredXA   bool // the start has found prepared branches
}

func newEngine(c *Config, tables *sql.Server, log *slog.Logger, stop func()) *Engine {
	e := &Engine{Server: tables, stop: stop, log: log, common: c.common, ignoresHandshake: c.isUnset("character_set_client_handshake")}
	e.awaitsCluster = c.awaitsCluster
	if c.MayStop != nil { // writing a file could change the node's configuration or its keys
		tables.MayWriteAnywhere = func() error { return Refusal(c.MayStop()) }
	}
	if e.common == nil {
		e.common = newCommon(c)
	}
	return e
}

// SQL returns the SQL server.
func (e *Engine) SQL() *sql.Server { return e.Server }

// Greet implements mysql.Engine.
func (e *Engine) Greet(host, ip string, open int) (mysql.Greeting, error) {
	if e.awaitsCluster {
		return refusal("this node has not joined its cluster yet").Greet(host, ip, open)
	}
	if err := cmp.Or(e.refuseBlocked(host, ip), e.Admits(host, ip)); err != nil {
		return mysql.Greeting{}, err
	}
	v := e.Variables()
	for most := e.most.Load(); uint64(open) > most && !e.most.CompareAndSwap(most, uint64(open)); {
		most = e.most.Load()
	}
	if uint64(open) > v.Number("max_connections")+1 { // allow one extra connection for an administrator
		return mysql.Greeting{}, errno.New(errno.ConCountError)
	}
	return mysql.Greeting{
		ID: e.NextID(), Version: v.Version(), Collation: uint16(v.Number("character_set_server")),
		Timeout: seconds(v.Number("connect_timeout")), Secure: v.Number("secure_auth") != 0,
		ClosesOnFailedChange: v.Personality().ClosesOnFailedChangeUser(),
		SHA2:                 v.Personality().DefaultsToSHA2(), SelfSigned: v.Personality().GeneratesCertificate() && v.Number("auto_generate_certs") != 0,
		RequiresTLS: v.Number("require_secure_transport") != 0,
	}, nil
}

// count adds the connection counters to SHOW STATUS.
func (e *Engine) count() {
	started := time.Now()
	uptime := func() uint64 { return uint64(time.Since(started) / time.Second) }
	for c, number := range map[variables.Counter]func() uint64{
		variables.Connections:        e.LastID,
		variables.ThreadsCreated:     e.LastID, // there is no thread cache
		variables.MaxUsedConnections: e.most.Load,
		variables.ThreadsConnected:   func() uint64 { return uint64(e.open.Load()) },
		variables.Uptime:             uptime, variables.UptimeSinceFlushStatus: uptime,
	} {
		e.Status().SetFunc(c, number)
	}
}

// Connect implements mysql.Engine.
func (e *Engine) Connect(c *sql.Client, hangUp func()) (mysql.Session, error) {
	if e.ignoresHandshake {
		c.Collation = 0
	}
	s, err := e.Server.Connect(c, hangUp)
	if err != nil {
		return nil, err
	}
	e.open.Add(1)
	if c.Interactive {
		s.Variables().SetInteractive()
	}
	if c.IgnoreSpace && !c.IsReset { // MySQL applies the flag only in a login
		s.Variables().SetIgnoreSpace()
	}
	return e.logged(s, c), nil
}

type session struct {
	*sql.Session
	engine *Engine
	client *sql.Client
	known  querylog.Client // how the query logs name the client

	excluded bool // from the statistics by fingerprint
}

var _ mysql.LoginKeeper = (*session)(nil)

func (s *session) Settings() mysql.Settings {
	v := s.Variables()
	return mysql.Settings{Packet: v.Limits.MaxAllowedPacket, Wait: v.WaitTimeout, Read: v.NetReadTimeout, Write: v.NetWriteTimeout, Results: v.Results, Status: s.Flags(), Released: s.Released()}
}

func (s *session) Shutdown() error {
	err := s.MayShutDown()
	if err == nil && s.engine.mayStop != nil {
		err = Refusal(s.engine.mayStop())
	}
	if err == nil {
		s.engine.stop()
	}
	return err
}

func (s *session) Close() {
	if !s.client.Aborted {
		s.log("Quit", "")
	} else if s.engine.Variables().Number("log_warnings") > 1 {
		s.engine.log.Warn("[mysql] Aborted connection", "id", s.client.ID, "user", s.client.User, "host", s.client.Host)
	}
	s.Session.Close()
	s.engine.open.Add(-1)
}

// branchWaitMax limits the lock waits of a start that has found prepared XA branches, since no client can end them yet.
const branchWaitMax = 2 * time.Second

// runAlone runs statements on behalf of the server itself, before it accepts clients.
func (e *Engine) runAlone(text []byte) error {
	s, err := e.Server.Connect(&sql.Client{User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost", MultiStatements: true, AllPrivileges: true}, nil)
	if err != nil {
		return err
	}
	defer s.Close()
	if v := s.Variables(); e.hasRecoveredXA {
		v.TableLockWait, v.RowLockWait = min(v.TableLockWait, branchWaitMax), min(v.RowLockWait, branchWaitMax)
	}
	if err = s.Run(text, nowhere{}); e.hasRecoveredXA && hasCode(err, errno.LockWaitTimeout) {
		return fmt.Errorf("%w: prepared XA transactions hold locks; start without the init file, and end those that XA RECOVER lists", err)
	}
	return err
}

// nowhere is an Output that discards results.
type nowhere struct{}

func (nowhere) Columns([]results.Column) error { return nil }
func (nowhere) Row([]values.Value) error       { return nil }
func (nowhere) End(*results.Status) error      { return nil }

func (nowhere) File(string, func([]byte) error) error { return errno.New(errno.NotAllowedCommand) }
