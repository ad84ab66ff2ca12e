package sql

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/dml"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions/cipher"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/partitions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/slave"
	"github.com/pandabeardb/panda/disk/sql/tablecache"
	"github.com/pandabeardb/panda/disk/sql/txn"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
	"github.com/pandabeardb/panda/disk/sql/virtual"
	"github.com/pandabeardb/panda/internal/varbin"
)

// A Server holds a data directory and the state that its sessions share.
type Server struct {
	OnSetGlobal func(variable string) // called for each variable that SET GLOBAL changes; may be nil
	// MayWriteAnywhere is called before INTO OUTFILE writes outside the data directory, unless secure_file_priv is set.
	// It may be nil.
	MayWriteAnywhere func() error
	// CheckLogFile is called before SET GLOBAL changes the file of a query log; may be nil.
	CheckLogFile func(variable, file string) error
	// Persisted stores the values of SET PERSIST. It is nil in a cluster, which stores those of SET GLOBAL.
	Persisted *variables.Persisted

	tables      *tablecache.Cache
	infoSchema  *infoschema.Tables
	started     time.Time
	variables   *variables.Global
	locks       *mdl.Manager
	routines    programs.Routines
	userLocks   eval.UserLocks // of GET_LOCK
	xaRegistry  txn.XARegistry
	status      *variables.Status
	options     Options
	viewDialect *parser.Options // how the text of views is parsed
	accountState
	tempStorage      tempStorage
	shared           sharedPart
	cluster          Cluster // nil outside a cluster
	shard            int
	node             uint32
	moves            serverMoves
	clustered        atomic.Bool // a session has had a Route
	events           eventScheduler
	master           masterState
	serverIDChanged  atomic.Bool
	slave            *slave.Slave    // nil before OpenSlave
	replica          *Replica        // nil outside a cluster
	replicaOpen      atomic.Bool     // see ReplicaIsOpen
	virtualSchema    *virtual.Schema // may be nil
	damage           damageLog
	repeatedShapes   repeatedShapes
	panicLog         atomic.Pointer[func(cause, stack string)]
	leakReport       atomic.Pointer[func(args ...any)]
	lastConnectionID atomic.Uint64 // the most recently assigned
	preparedCount    atomic.Int64  // prepared statements of all sessions
	shuttingDown     atomic.Bool

	mu       sync.Mutex
	sessions map[uint64]*Session
	detached map[txn.XID]*Session // closed sessions that still hold a prepared branch
}

// Open returns a Server for a data directory that was opened for writing.
func Open(dir tablecache.Directory) (*Server, error) {
	views := &parser.Options{Charset: utf8ID, Personality: personalityOf(dir), StoredView: true}
	s := &Server{tables: tablecache.New(dir, views), viewDialect: views, started: time.Now(), sessions: map[uint64]*Session{}, status: variables.NewStatus(), locks: mdl.New()}
	s.detached = map[txn.XID]*Session{}
	s.events.Holds = s.holdsEvents
	s.tables.OnOpen = func(opened *planner.Source) {
		partitions.AttachRouter(opened)
		s.status.Add(variables.OpenedTables, 1)
		s.status.Add(variables.OpenedTableDefinitions, 1)
	}
	s.status.SetFunc(variables.QcacheFreeBlocks, func() uint64 { return min(s.queryCacheSize(), 1) })
	s.status.SetFunc(variables.QcacheTotalBlocks, func() uint64 { return min(s.queryCacheSize(), 1) })
	s.status.SetFunc(variables.QcacheFreeMemory, func() uint64 { return s.queryCacheSize() - min(s.queryCacheSize(), queryCacheOverhead) })
	s.status.SetFunc(variables.QcacheNotCached, func() uint64 { return s.status.Count(variables.ComSelect) * min(s.queryCacheSize(), 1) })
	for _, c := range []variables.Counter{variables.OpenTables, variables.OpenTableDefinitions} {
		s.status.SetFunc(c, func() uint64 { return uint64(len(s.tables.OpenTables())) })
	}
	s.status.SetFunc(variables.PreparedStmtCount, func() uint64 { return uint64(s.preparedCount.Load()) })
	s.status.SetFunc(variables.ThreadsRunning, s.threadsRunning)
	s.variables = variables.NewGlobalFor(views.Personality, func(name string) {
		if name == "event_scheduler" || name == "read_only" {
			s.applyEventScheduler()
		}
		if name == mandatoryRoles {
			s.applyMandatoryRoles()
		}
		s.applyMasterVariable(name)
		s.noteReplayVariable(name)
		if s.OnSetGlobal != nil {
			s.OnSetGlobal(name)
		}
	})
	if err := s.openGTIDs(); err != nil {
		return nil, err
	}
	s.infoSchema = infoschema.New(s.Personality(), false)
	s.programsErr = s.loadCatalogs()
	return s, nil
}

// queryCacheOverhead is roughly the memory that an empty query cache uses in MySQL.
const queryCacheOverhead = 17 << 10

// queryCacheSize returns the nominal size of the query cache. The cache never holds a result; plans are cached instead.
func (s *Server) queryCacheSize() uint64 { return s.variables.Number("query_cache_size") }

// threadsRunning returns the number of sessions that are executing a statement.
func (s *Server) threadsRunning() (n uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, session := range s.sessions {
		session.processInfo.Lock()
		if len(session.processInfo.query) > 0 {
			n++
		}
		session.processInfo.Unlock()
	}
	return n
}

// BeginShutdown announces that the server is about to close its sessions. Their prepared XA branches then stay prepared
// under every personality.
func (s *Server) BeginShutdown() { s.shuttingDown.Store(true) }

// Close stops the event scheduler and closes all tables. The sessions must be closed first.
func (s *Server) Close() error {
	s.events.Close()
	s.leaveDetached() // releases metadata locks, so no statement may be running
	s.tempStorage.close()
	var err error
	if log := s.BinaryLog(); log != nil {
		err = log.Close()
	}
	return errors.Join(err, s.tables.Close())
}

// NextID allocates a connection ID. The IDs wrap around, and those of live sessions are skipped.
func (s *Server) NextID() uint64 {
	highest := uint64(1<<31 - 1) // the handshake and the binary log have 32 bits, which some clients read as signed
	if s.clustered.Load() {
		highest = InternalIDMax
	}
	for {
		id := s.lastConnectionID.Add(1)
		if id <= highest {
			return id
		}
		id = (id-1)%highest + 1
		s.mu.Lock()
		_, inUse := s.sessions[id]
		s.mu.Unlock()
		if !inUse {
			return id
		}
	}
}

// LastID returns the most recently allocated connection ID, as if the IDs did not wrap.
func (s *Server) LastID() uint64 { return s.lastConnectionID.Load() }

// Connect starts a session for a client. hangUp closes its connection.
func (s *Server) Connect(c *Client, hangUp func()) (*Session, error) {
	session := &Session{server: s, client: c, schema: c.InheritedSchema, disconnect: hangUp, command: "Query", tempTables: map[string]*planner.Source{}, prepared: map[string]*Prepared{}}
	session.locks.manager = s.locks
	settings := s.variables
	if c.internal {
		settings = defaultSettings()
	}
	session.variables, session.counters = settings.NewSession(c.ID), s.status.NewSession(c.Compressed)
	if c.Collation != 0 {
		session.variables.SetHandshakeCollation(c.Collation)
	}
	session.evalSession = eval.Session{
		Personality:         s.Personality(),
		ReportsLaterVersion: s.variables.ReportsLaterVersion(),
		ConnectionID:        c.ID,
		Node:                s.node,
		Random:              cipher.NewConnectionRandom(),
		User:                c.User + "@" + c.Host, Account: c.AccountUser + "@" + c.AccountHost, Version: s.variables.Version(),
		Variables: map[string]values.Value{}, VariableTypes: map[string]values.Type{}, Warn: session.warn,
		UserLocks: &s.userLocks, LoadFile: session.fileTransfer().loadFile, TempDir: s.variables.Text("tmpdir"),
		OnWait: session.setWaitState, ClientHasLeft: c.HasLeft, MasterWait: session.slaveCommands().waitForMaster, GTIDWait: session.masterCommands().waitForGTIDs,
		Fulltext: s.options.Fulltext, FoldNames: s.options.FoldNames, SysdateIsNow: s.options.SysdateIsNow, ServerID: uint8(s.variables.Number("server_id")),
		BooleanSyntax: func() string { return s.variables.Text("ft_boolean_syntax") },
	}
	session.calls.warn = session.evalSession.Warn
	session.evalSession.CurrentRole = func() string { return session.securityContext().CurrentRole() }
	session.syncEvalSession()
	session.locks.counters, session.locks.owner.IsClient = session.counters, !c.worksForServer()
	if s.Personality().FavorsDDL() && !c.worksForServer() {
		session.locks.favorsDDL, session.locks.owner.IsInRowLockCycle = true, func() bool { return s.isInRowLockCycle(c.ID) }
	}
	session.locks.owner.WaitLimit = func() (time.Duration, <-chan struct{}) {
		return session.variables.TableLockWait, session.evalSession.Killed
	}
	session.txn = txn.New(txnHost{session}, session.variables, session.counters, &s.xaRegistry)
	session.dmlState = dml.Statement{Host: dmlHost{session}, EvalSession: &session.evalSession, Variables: session.variables, Transaction: session.txn, Counts: session.counters}
	err := session.joinReplica()
	if err != nil {
		return nil, err
	}
	session.startLogging()
	if session.usage, err = s.countConnection(c, session.variables); err != nil {
		session.leaveReplica()
		return nil, err
	}
	if c.Inherited != "" {
		session.accountChange().restoreLoginState(new(varbin.NewReader([]byte(c.Inherited))))
	}
	if c.Schema != "" {
		if err := session.Use(c.Schema); err != nil {
			session.uncountConnection()
			session.leaveReplica()
			return nil, err
		}
	}
	session.setProcessInfo(nil)
	s.locks.Register(&session.locks.owner)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sessions[c.ID] = session
	return session, nil
}

// Close ends the session and rolls back its open transaction, unless that is a prepared XA branch that may outlive it.
func (s *Session) Close() {
	if s.detached {
		return
	}
	defer s.leaveReplica()
	if s.client.Aborted {
		s.server.status.Add(variables.AbortedClients, 1)
	}
	s.uncountConnection()
	s.server.preparedCount.Add(-int64(s.preparedCount))
	s.preparedCount = 0
	if s.registeredSlave {
		s.server.master.Unregister(s.client.ID)
	}
	detaches := s.xaStatement().outlivesConnection()
	if s.detached = detaches; detaches {
		s.locks.releaseGlobalRead()
	} else {
		s.releaseResources()
	}
	s.server.userLocks.Release(s.client.ID)
	s.server.mu.Lock()
	defer s.server.mu.Unlock()
	if delete(s.server.sessions, s.client.ID); detaches {
		s.server.detached[s.txn.XID()] = s
	}
}

// releaseResources rolls back a closed session's transaction, drops its temporary tables and releases its metadata locks.
func (s *Session) releaseResources() {
	if s.txn.IsPrepared() {
		s.txn.EndPrepared(false)
	}
	if s.binlog != nil {
		s.binlog.close()
	}
	s.txn.Close()
	s.dropAllTempTables()
	s.locks.releaseStatement()
	s.locks.releaseTransaction()
	s.locks.releaseGlobalRead()
	s.locks.releaseGates()
	s.locks.lockedTables = nil
	s.reloadEditedPrograms()
	s.server.locks.Unregister(&s.locks.owner)
}

// Use makes a database the current one.
func (s *Session) Use(schema string) error {
	if schema == "" {
		return errno.New(errno.NoDbError)
	}
	if err := s.replica.catchUpForUse(); err != nil {
		return err
	}
	schema = s.server.foldName(schema)
	if s.route != nil {
		if err := s.route.use(schema); err != nil {
			return err
		}
	}
	if err := s.authorizeUse(schema); err != nil {
		return err
	}
	exists, err := s.server.hasSchema(schema)
	if !exists && s.replica != nil {
		exists, err = s.replica.recheckSchema(schema)
	}
	if err != nil {
		return err
	}
	if !exists {
		return errno.New(errno.BadDbError, schema)
	}
	id, err := s.server.schemaCollation(schema, s.serverCollation())
	if err != nil {
		return err
	}
	s.schema = schema
	s.counters.Add(variables.ComChangeDb, 1)
	s.variables.SetSchemaCollation(id)
	return nil
}

func (s *Server) hasSchema(name string) (bool, error) {
	if s.isVirtual(name) {
		return true, nil
	}
	if d, ok := s.tables.Dir.(*datadir.Dir); ok {
		return d.HasSchema(name)
	}
	all, err := s.tables.Dir.Schemas()
	return slices.ContainsFunc(all, func(have datadir.Schema) bool { return have.Name == name }), err
}

// schemaCollation returns the default collation of a database.
func (s *Server) schemaCollation(schema string, otherwise uint16) (uint16, error) {
	if s.isVirtual(schema) {
		return utf8ID, nil
	}
	id, err := s.tables.Dir.SchemaCollation(datadir.Name{Schema: schema, Path: collation.FileName(schema) + "/db"})
	if id == 0 {
		id = otherwise
	}
	if err != nil {
		return id, toMySQLError(err)
	}
	return id, nil
}

// resolveSchema returns the named database, or the current one if the name is empty.
func (s *Session) resolveSchema(named string) string {
	if named != "" {
		return named
	}
	return s.schema
}
