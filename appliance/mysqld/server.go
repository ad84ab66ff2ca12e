package mysqld

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/staging"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/slave"
	"github.com/pandabeardb/panda/disk/sql/virtual"
	"github.com/pandabeardb/panda/wire/mysql"
)

// Version is the server version that clients see.
const Version = sql.Version

// A Server serves a data directory to MySQL's clients. The Server of a replica has no ports.
type Server struct {
	ports
	config *Config
	dir    *datadir.Dir
	engine *Engine
	slave  *slave.Slave // nil if InnoDB cannot be written

	logLock     io.Closer // see lockLog
	relayLock   io.Closer
	stopReserve func() // releases the disk reserve of dio.WithReserve; may be nil
	monitor     monitor
	changed     sync.Map      // the names of the variables that were set after the start
	initialized sync.Map      // the names of the variables that the init file has set
	binlogBase  string        // the binary log's path without its number, if there is one
	sharers     atomic.Uint64 // the number of replicas that share the process's descriptors; 0 if this is not a replica
	closed      atomic.Bool

	damageFoundMS atomic.Int64 // see State
}

// Open opens the data directory, initializing it if it is empty, and starts listening. The callback `stop` is called
// when a client shuts the server down.
func Open(c *Config, stop func()) (*Server, error) { return open(c, nil, slog.Default(), stop) }

// SQL returns the SQL server, for tests.
func (m *Server) SQL() *sql.Server { return m.engine.Server }

// CheckNotRestoring refuses a data directory that a restore has not finished, also as a part of a node's data folder.
// Call it before creating any file there, because a restore needs an empty directory.
func (c *Config) CheckNotRestoring() error {
	if c.DataDir == "" {
		return nil
	}
	return cmp.Or(staging.Check(c.DataDir), staging.Check(filepath.Join(c.DataDir, "..")))
}

// open is like Open, but also takes a log and the tables of other protocols. The tables may be nil.
func open(c *Config, others *virtual.Schema, log *slog.Logger, stop func()) (m *Server, err error) {
	if c.DataDir == "" {
		return nil, errors.New("no data directory was named: --datadir=DIR")
	}
	if err := c.CheckNotRestoring(); err != nil {
		return nil, err
	}
	encryption, err := c.loadTLS()
	if err != nil {
		return nil, err
	}
	m = &Server{config: c, binlogBase: c.binaryLogFiles().Base}
	defer func() {
		if err != nil {
			err = errors.Join(err, m.Close())
		}
	}()
	c.warnOfRemovedLog()
	directory := c.directoryOptions()
	directory.Failed, directory.Inventory = exitOnFailure(log), c.binlog.enabled
	directory.Warn = func(text string) { log.Warn("[mysql] " + text) }
	if m.dir, err = datadir.Open(c.DataDir, directory); err != nil {
		return m, err
	}
	if directory.RollBackPrepared {
		log.Warn("[mysql] tc-heuristic-recover=ROLLBACK rolls back all prepared XA transactions, at every start and upgrade; remove the option now")
	}
	m.dir.Audit(directory.Warn)
	m.dir.ResumeAutoIncrements(c.Counters)
	clear(c.Counters)
	if c.binlog.enabled {
		if m.logLock, err = c.lockLog(binaryLogKind, c.binaryLogFiles()); err != nil {
			return m, err
		}
	}
	if err := m.assemble(c, others, log, stop); err != nil {
		return m, err
	}
	e, v := m.engine, m.engine.Variables()
	m.assignCarried(c.Carried, sql.AffectsLogStart, &m.changed)
	if err := m.openBinaryLog(c, log); err != nil {
		return m, err
	}
	if count, err := e.RecoverXA(); err != nil {
		return m, err
	} else if e.hasRecoveredXA = count > 0; e.hasRecoveredXA {
		log.Warn("[mysql] prepared XA transactions keep their rows locked until XA COMMIT or XA ROLLBACK; XA RECOVER lists them", "count", count)
	}
	if m.dir.Inventory().IsActive() {
		e.NoteNextUnloggedChange()
	}
	m.dir.Inventory().Report(e)
	if err := errors.Join(m.openLogs(c.DataDir), c.applyPersisted(v, e.Persisted, true)); err != nil {
		return m, err
	}
	if err := m.openSlave(c, log); err != nil {
		return m, err
	}
	if err := m.runInitFile(c); err != nil {
		return m, err
	}
	if err := e.LoadMemoryImages(c.MemoryImages, c.InitFile != ""); err != nil {
		log.Error("[mysql] the rows of MEMORY tables were not taken over", "error", err)
	}
	if err := c.root.storePassword(e); err != nil {
		return m, err
	}
	if encryption != nil {
		if err := errors.Join(v.Configure("have_ssl", "YES"), v.Configure("have_openssl", "YES")); err != nil {
			return m, err
		}
	}
	m.carryVariables(c.Carried)
	m.server = mysql.NewServer(c.protocol(mysql.Config{Engine: e, Recovered: e.Recovered, LoggedIn: e.LoggedIn, Aborted: e.Aborted}, e.resolver, encryption, log))
	if err := m.listen(c); err != nil {
		return m, err
	}
	if port := portOf(m.addrs); port != 0 {
		err = v.Configure("port", strconv.Itoa(port))
	}
	err = errors.Join(err, v.Configure("socket", m.socket))
	if err == nil && m.slave != nil {
		m.startSlave(c.Carried, log)
	}
	return m, err
}

// exitOnFailure returns a callback that exits the process after a failed sync. Clients then lose their connections, so
// they know that the outcome is unknown. An error reply would make them retry a commit that recovery may keep.
func exitOnFailure(log *slog.Logger) func(error) {
	return func(err error) {
		log.Error("[mysql] exiting, because the disk did not store a change; check the disk, then start the server, which will run crash recovery", "error", err)
		os.Exit(config.ExitFailure)
	}
}

// assemble opens the SQL engine on the open directory, and applies the options.
func (m *Server) assemble(c *Config, others *virtual.Schema, log *slog.Logger, stop func()) error {
	tables, err := sql.Open(m.dir)
	if err != nil {
		return err
	}
	m.engine = newEngine(c, tables, log, stop)
	v := tables.Variables()
	if tables.Persisted, err = c.readPersisted(m.dir); err != nil {
		return err
	}
	if err := errors.Join(c.configure(v), c.applyPersisted(v, tables.Persisted, false), c.describeDirectory(m.dir, v)); err != nil {
		return err
	}
	tables.Configure(sql.Options{
		FoldNames: v.Number("lower_case_table_names") == 1, SafeUserCreate: c.isSet("safe_user_create"), FlushEnablesAccounts: !c.StaysOpen,
		Fulltext: c.fulltextSettings(v), FlushHosts: m.engine.flushHosts, SysdateIsNow: c.isSet("sysdate_is_now"),
	})
	if others != nil {
		if err := tables.Attach(others); err != nil {
			return err
		}
	}
	m.engine.count()
	if err := m.openMonitor(c); err != nil {
		return err
	}
	if !c.OpenToAll {
		if err := openAccounts(m.dir, tables); err != nil {
			return err
		}
	}
	for _, name := range c.binlog.plugins {
		v.SetInstalled(name, true)
	}
	m.limitOpenFiles()
	return nil
}

// openAccounts loads the grant tables, and creates them only in a new directory.
func openAccounts(dir *datadir.Dir, tables *sql.Server) error {
	isNew, err := dir.NeedsAccounts()
	if err != nil {
		return err
	}
	if err := tables.OpenAccounts(isNew); err != nil && dir.IsReplica() {
		return fmt.Errorf("the mysql database cannot be read: %w", err)
	} else if err != nil {
		return fmt.Errorf("the mysql database cannot be read: %w. Check its files and their owner, or restore them. skip-grant-tables starts the server for a repair. "+
			"If mysql.user is lost, create the empty file %s in the data directory, and the next start creates root without a password", err, datadir.InitializeFile)
	}
	if isNew {
		return dir.AccountsCreated()
	}
	return nil
}

// openLogs opens the query logs in a folder, and applies later changes that SET GLOBAL makes to their variables.
func (m *Server) openLogs(dir string) error {
	if err := m.engine.openLogs(dir); err != nil {
		return err
	}
	changed := m.engine.OnSetGlobal
	m.engine.OnSetGlobal = func(name string) {
		if changed(name); name == "table_open_cache" {
			m.limitOpenFiles()
		}
	}
	return nil
}

// protocol adds TLS and host name lookup to a listener's settings.
func (c *Config) protocol(settings mysql.Config, names *resolver, encryption *tls.Config, log *slog.Logger) mysql.Config {
	settings.SelfSigned = c.selfSignedTLS(log)
	if settings.Host = hostOf; c.Resolves {
		settings.Host = names.host
	}
	if encryption != nil {
		settings.TLS = func() *tls.Config { return encryption }
	}
	settings.Account = c.root.account
	settings.TempDir, _ = c.text("tmpdir")
	mysql.OnSocketWarning(func(message string) { log.Warn("[mysql] " + message) })
	return settings
}

// limitOpenFiles applies the variables that say how many table files stay open.
func (m *Server) limitOpenFiles() {
	const most = 1 << 20
	v := m.engine.Variables()
	innodbFiles, tables := min(v.Number("innodb_open_files"), most), min(v.Number("table_open_cache"), most)
	if all := v.Number("open_files_limit") / max(1, m.sharers.Load()); all > 0 { // half of the descriptors are for connections; a MyISAM table has two files
		innodbFiles, tables = min(innodbFiles, all/4), min(tables, all/8)
	}
	m.dir.LimitOpenFiles(int(innodbFiles), int(tables))
}

// Close closes the connections, the engine and the data directory. A nil Server may be closed.
func (m *Server) Close() (err error) {
	if m == nil {
		return nil
	}
	if m.closed.Store(true); m.stopReserve != nil {
		m.stopReserve()
	}
	if m.server != nil {
		m.engine.BeginShutdown()
		m.ports.close(m.engine.Interrupt)
	}
	if m.slave != nil {
		err = m.slave.Close()
	}
	if m.engine != nil {
		m.dir.Inventory().Check()
		m.dir.Inventory().Report(nil) // the binary log is about to close
		m.engine.logs.Close()
		err = errors.Join(err, m.engine.Close())
	}
	if m.dir != nil {
		err = errors.Join(err, m.dir.Close())
	}
	for _, lock := range []io.Closer{m.logLock, m.relayLock} {
		if lock != nil {
			lock.Close()
		}
	}
	return err
}
