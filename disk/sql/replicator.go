package sql

import (
	"cmp"
	"encoding/binary"
	"io"
	"math"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/memory"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/applier"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions/cipher"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/recorder"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A replicator is the session of a slave thread or of a Replayer. It implements applier.Host.
type replicator struct {
	rowHost
	applier     *applier.Applier
	state       func() string // for SHOW PROCESSLIST
	connections *replicatedConnections
	noTables    map[string]*planner.Source // an empty map, used as the temporary tables of a connection that has none
	origin      uint32                     // the server ID of the current event
	loadFile    io.Reader
	running     *applier.Statement // nil between statements
	conflict    *errno.Error       // the lock conflict that ended the running statement on the master, or nil
	userLocks   eval.UserLocks     // GET_LOCK neither waits for clients nor blocks them
	note        *replicaNote       // note of the DDL that a follower is repeating
	ahead       bool               // the session belongs to a preparation

	forwarder atomic.Pointer[forwarder] // of a cluster's slave thread
	// servesHome is set for a session that moves databases or belongs to a Receiver. Such a session relies on the home
	// shard to locate databases.
	servesHome         bool
	beforeIrreversible func() error // replaces Applier.BeforeWrite in a Receiver
	forwardedGrants    []string

	// The values derived from the last statement's context, cached to avoid setting the same context again.
	zoneName              string
	zone                  *time.Location
	clientAsked, clientID uint16
	schemaCollations      map[string]uint16

	replaysRC1 bool // it replays a statement that followed the rules of release 1.0.0-rc1

	replay *replayHost // nil outside a restore
}

// newReplicator connects a session that has all privileges and the server's settings.
func (s *Server) newReplicator(connections *replicatedConnections, kill func(), state func() string) (*replicator, error) {
	return s.connectReplicator(&replicator{state: state, connections: connections}, false, kill)
}

func (s *Server) connectReplicator(r *replicator, follower bool, kill func()) (*replicator, error) {
	r.schemaCollations = map[string]uint16{}
	session, err := s.Connect(&Client{ID: s.NextID(), User: "system user", AllPrivileges: true, replicator: r, follower: follower}, kill)
	if err != nil {
		return nil, err
	}
	r.session, r.noTables = session, session.tempTables
	session.evalSession.UserLocks, session.dmlState.Replicates = &r.userLocks, true
	const largestPacket = 1 << 30
	v := session.variables
	v.Autocommit, v.BigSelects, v.SafeUpdates, v.Completion = true, true, false, 0
	v.SelectLimit, v.MaxJoinSize, v.Limits.MaxAllowedPacket = math.MaxUint64, math.MaxUint64, largestPacket
	v.StrictInnoDB = false                 // the origin has accepted the definition
	v.TableLockWait = 365 * 24 * time.Hour // a backup's read lock must not stop replication
	v.BinaryLog = s.variables.Number("log_slave_updates") != 0
	return r, nil
}

// Attach implements slave.Session.
func (r *replicator) Attach(a *applier.Applier) error {
	r.session.client.MultiStatements = true
	if text := r.session.server.variables.Text("init_slave"); text != "" {
		if err := r.session.Run([]byte(text), results.Discard{}); err != nil {
			return err
		}
	}
	if r.applier = a; !r.session.variables.BinaryLog {
		r.session.server.logReplayNote("the server has run as a slave without log-slave-updates, so its log lacks its master's changes")
	}
	return nil
}

// LockWaitTime implements slave.Session.
func (r *replicator) LockWaitTime() time.Duration {
	return r.session.server.locks.WaitTime(&r.session.locks.owner)
}

// InterruptSemiSync implements slave.Session.
func (r *replicator) InterruptSemiSync() {
	p := &r.session.processInfo
	p.Lock()
	defer p.Unlock()
	if p.waitState == semiSyncState {
		p.interrupt()
	}
}

func (r *replicator) RunQuery(q *applier.Statement) error { return r.runLogged(q, nil) }

// runLogged runs a logged statement. Only a restore passes bindings. A lock conflict of the master does not recur here, so
// inTransaction raises it at the statement's end, which undoes the transactional changes.
func (r *replicator) runLogged(q *applier.Statement, bound *recorder.Bindings) (err error) {
	if err := r.setContext(q); err != nil {
		return err
	}
	if listed := recorder.ListedSettings(q.UserVars); listed != nil {
		restore, err := r.overrideSettings(listed)
		defer restore()
		if err != nil {
			return err
		}
	}
	key := connectionKey{q.Header.ServerID, q.ThreadID}
	r.switchTemporaryTables(key)
	before := len(r.session.tempTables)
	if r.running = q; applier.IsLockConflict(errno.Code(q.ErrorCode)) {
		r.conflict = errno.New(errno.Code(q.ErrorCode))
	}
	if r.forwarder.Load() != nil {
		defer r.shareAccountsUnless(r.session.server.accounts.Load())
		defer r.session.endUse(false) // Commit and Rollback release the gates
	}
	defer func() {
		if r.conflict != nil && err != nil && toMySQLError(err) == r.conflict {
			err = nil
		}
		r.running, r.conflict = nil, nil
		r.keepTemporaryTables(key, before)
		r.userLocks.Release(r.session.evalSession.ConnectionID)
		r.loadFile, r.session.variables.InsertID = nil, 0
	}()
	r.session.syncEvalSession() // the parse cache reads evalSession
	text, err := q.ExecutedText(r.session.parserOptions)
	if err != nil {
		return err
	}
	var parameters []values.Value
	if bound != nil {
		text, parameters, r.session.calls.locals = bound.Text, bound.Parameters, localsOf(bound)
		defer func() { r.session.calls.locals = nil }()
		defer r.session.evalSession.KeepBoundTypes(r.session.evalSession.KeepBoundTypes(bound.KeepsBoundTypes))
	}
	if connection := recorder.ListedConnection(q.UserVars); connection != 0 { // setContext resets it for the next statement
		parsedIn := r.session.variables.Dialect()
		if err := r.setNumber("collation_connection", uint64(r.session.variables.Connection), uint64(r.knownCollation(connection))); err != nil {
			return err
		}
		defer swapDialect(r.session, swapDialect(r.session, parsedIn))
	} else if bound == nil {
		if statement, literals := r.session.lookupParseCache(text); statement != nil {
			if run, err := r.admit(q, statement); !run || err != nil {
				r.session.parseCache.releaseLiterals()
				return err
			}
			return r.session.runCached(statement, text, literals, results.Discard{})
		}
	}
	dialect := r.session.parserOptions()
	dialect.NoPlaceholders = parameters == nil
	statement, rest, err := parser.Parse(text, dialect)
	if err != nil {
		return err
	}
	if !parser.IsBlank(rest) {
		return errno.New(errno.ParseError, syntaxErrorMessage, rest, 1)
	}
	if run, err := r.admit(q, statement); !run || err != nil {
		return err
	}
	if ast.PropertiesOf(statement).Has(ast.Defines) {
		clear(r.schemaCollations)
	}
	return r.session.runStatement(statement, text, parameters, results.Discard{})
}

func localsOf(bound *recorder.Bindings) *programs.Locals {
	l := programs.NewLocals(bound.KeepsFractions)
	for _, b := range bound.Locals {
		l.Declare(b.Name, b.Value, b.Type)
	}
	return l
}

// admit reports whether this server must run a statement. It forwards a statement that belongs in another shard.
func (r *replicator) admit(q *applier.Statement, statement ast.Statement) (bool, error) {
	run, err := q.Admit(statement)
	if f := r.forwarder.Load(); f != nil && run && err == nil {
		if ast.PropertiesOf(statement).Has(ast.Defines) {
			r.session.noteDefining()
		}
		return f.forwardQuery(q, statement)
	}
	return run, err
}

// shareAccountsUnless sends the accounts to the other shards, unless the accounts equal the snapshot `before`. It does
// so at once, because the next statement may name a new account as its definer.
func (r *replicator) shareAccountsUnless(before *accounts.Accounts) {
	if r.session.server.accounts.Load() != before {
		r.session.server.cluster.ShareAccounts()
	}
}

// setContext gives the session the state that the master's connection had.
func (r *replicator) setContext(q *applier.Statement) error {
	v := r.session.variables
	r.setEventHeader(q.Header)
	r.loadFile, r.session.schema = q.LoadFile, r.session.server.foldName(q.Schema)
	v.ThreadID, v.InsertID = uint64(q.ThreadID), q.InsertID
	if r.session.client.AccountUser != q.InvokerUser || r.session.client.AccountHost != q.InvokerHost {
		r.session.client.AccountUser, r.session.client.AccountHost = q.InvokerUser, q.InvokerHost
		r.session.evalSession.Account = q.InvokerUser + "@" + q.InvokerHost
	}
	if q.HasLastInsertID {
		v.LastInsertID = q.LastInsertID
	}
	if !r.replaysRC1 { // release 1.0.0-rc1 logged the ID even after IS NULL had found its row
		r.session.generatedInsertID = q.HasLastInsertID && q.Flags2&binlog.OptionAutoIsNull != 0
	}
	if q.HasSeeds {
		r.session.evalSession.Random = cipher.NewRandom(uint32(q.Seeds[0]), uint32(q.Seeds[1]))
	}
	for i := range q.UserVars {
		value, t := r.userVariableOf(&q.UserVars[i])
		if value.IsNull() { // otherwise the variable would keep its type from another connection
			delete(r.session.evalSession.VariableTypes, strings.ToLower(q.UserVars[i].Name))
		}
		r.session.setUserVariable(q.UserVars[i].Name, &value, &t)
	}
	v.ForeignKeyChecks, v.UniqueChecks = q.Flags2&binlog.OptionNoForeignKeyChecks == 0, q.Flags2&binlog.OptionRelaxedUniqueChecks == 0
	v.AutoIsNull, v.ExplicitTimestamps = q.Flags2&binlog.OptionAutoIsNull != 0, q.ExplicitTimestamps
	return cmp.Or(
		r.setNumber("sql_mode", uint64(v.Mode), q.SQLMode&math.MaxUint32), // the applier has checked the high bits, which only newer servers set
		r.setNumber("auto_increment_increment", v.AutoIncrementStep, uint64(q.AutoIncrementStep)),
		r.setNumber("auto_increment_offset", v.AutoIncrementOffset, uint64(q.AutoIncrementOffset)),
		r.setCollations(&q.Query), r.setTimeSettings(&q.Query))
}

// overrideSettings applies the settings that the master has listed for one statement.
func (r *replicator) overrideSettings(listed map[string]string) (restore func(), err error) {
	v := r.session.variables
	own, packet := map[string]values.Value{}, v.Limits.MaxAllowedPacket
	delete(listed, "default_storage_engine") // as in MySQL, a slave uses its own
	for name, text := range listed {
		if name != "max_allowed_packet" {
			own[name], _ = v.Get(name, ast.ScopeSession)
		}
		err = cmp.Or(err, r.applySetting(name, text))
	}
	return func() {
		for name, value := range own {
			v.Set(name, ast.ScopeSession, &value) // cannot fail, because the variable had this value
		}
		v.Limits.MaxAllowedPacket = packet
	}, err
}

func (r *replicator) applySetting(name, text string) error {
	if name == recorder.StopwordsVariable && !r.session.server.Personality().HasInnoDBFulltext() {
		return nil
	}
	value := stringValue(text)
	if n, err := strconv.ParseUint(text, 10, 64); name == "max_allowed_packet" { // no session can set it
		r.session.variables.Limits.MaxAllowedPacket = int(min(n, math.MaxInt32))
		return nil
	} else if err == nil {
		value = values.OfUint(n)
	}
	_, err := r.session.variables.Set(name, ast.ScopeSession, &value)
	return err
}

func (r *replicator) setEventHeader(h binlog.Header) {
	r.origin, r.session.variables.Timestamp, r.session.variables.Microseconds = h.ServerID, uint64(h.Timestamp), 0
	r.session.setLogOrigin(h.ServerID)
}

func (r *replicator) setNumber(name string, have, want uint64) error {
	if have == want {
		return nil
	}
	value := values.OfUint(want)
	_, err := r.session.variables.Set(name, ast.ScopeSession, &value)
	return err
}

func (r *replicator) knownCollation(id uint16) uint16 {
	return collation.Nearest(r.session.evalSession.Personality, id)
}

func (r *replicator) setCollations(q *binlog.Query) (err error) {
	v := r.session.variables
	if q.ClientCharset != 0 {
		if q.ClientCharset != r.clientAsked || v.Client != r.clientID {
			if err = r.setNumber("character_set_client", 0, uint64(r.knownCollation(q.ClientCharset))); err != nil {
				return err
			}
			r.clientAsked, r.clientID = q.ClientCharset, v.Client
		}
		err = cmp.Or(r.setNumber("collation_connection", uint64(v.Connection), uint64(r.knownCollation(q.ConnectionCollation))),
			r.setNumber("collation_server", uint64(v.Server), uint64(r.knownCollation(q.ServerCollation))))
	}
	if q.SchemaCollation != 0 {
		return cmp.Or(err, r.setNumber("collation_database", uint64(v.Database), uint64(r.knownCollation(q.SchemaCollation))))
	}
	id, known := r.schemaCollations[r.session.schema]
	if !known && r.session.schema != "" {
		id, _ = r.session.server.schemaCollation(r.session.schema, 0) // the default database need not exist here
		r.schemaCollations[r.session.schema] = id
	}
	if id = cmp.Or(id, v.Server); id != v.Database {
		v.SetSchemaCollation(id)
	}
	return err
}

func (r *replicator) SetTimeZone(name string) error {
	if name == "" || name == r.zoneName && r.session.variables.Zone == r.zone {
		return nil
	}
	value := stringValue(name)
	_, err := r.session.variables.Set("time_zone", ast.ScopeSession, &value)
	if err == nil {
		r.zoneName, r.zone, r.session.evalSession.Zone = name, r.session.variables.Zone, r.session.variables.Zone
	}
	return err
}

func (r *replicator) setTimeSettings(q *binlog.Query) error {
	r.session.variables.Microseconds = q.Microseconds
	if err := r.SetTimeZone(q.TimeZone); err != nil {
		return err
	}
	if q.TimeNames == 0 && r.session.variables.TimeNames == "en_US" {
		return nil
	}
	return r.setNumber("lc_time_names", math.MaxUint64, uint64(q.TimeNames))
}

// userVariableOf returns the value and type of a logged user variable.
func (r *replicator) userVariableOf(v *binlog.UserVar) (values.Value, values.Type) {
	t := values.Type{Collation: collation.Binary, Coercibility: values.CoercibilityImplicit, Nullable: true}
	switch {
	case v.Null:
		t.Column = disk.TypeNull
		return values.Value{}, t
	case v.Type == binlog.VarInt:
		t.Column, t.Length, t.Unsigned = disk.TypeLongLong, 20, v.Unsigned
		if v.Unsigned {
			return values.OfUint(binary.LittleEndian.Uint64(v.Value)), t
		}
		return values.OfInt(int64(binary.LittleEndian.Uint64(v.Value))), t
	case v.Type == binlog.VarReal:
		t.Column, t.Length, t.Decimals = disk.TypeDouble, 23, values.NotFixedDecimals
		return values.OfDouble(math.Float64frombits(binary.LittleEndian.Uint64(v.Value))), t
	case v.Type == binlog.VarDecimal:
		d, _, _ := values.ParseDecimal(disk.SizedDecimal(v.Value).AppendText(nil))
		t.Column = disk.TypeDecimal
		t.SetPrecision(int(v.Value[0]), d.Scale)
		return values.OfDecimal(&d), t
	}
	t.Column, t.Length, t.Decimals = disk.TypeVarString, uint32(len(v.Value)), values.NotFixedDecimals
	if _, ok := collation.Lookup(r.knownCollation(uint16(v.Collation))); ok {
		t.Collation = r.knownCollation(uint16(v.Collation))
	}
	return values.OfString(v.Value), t
}

var rowEventText, commitText = []byte("BINLOG"), []byte("COMMIT")

func (r *replicator) RunRows(h binlog.Header, flags uint16, do func() error) error {
	r.setEventHeader(h)
	return r.session.runAsStatement(rowEventText, func() error { return r.rowHost.RunRows(h, flags, do) })
}

func (r *replicator) TableOfTrigger(q *ast.DropTrigger) *ast.TableName {
	found, source, _ := r.session.findTrigger(r.session.resolveSchema(q.Schema), q.Name) // the statement reports an error
	if found == nil {
		return nil
	}
	return &ast.TableName{Schema: source.Schema, Name: source.Name}
}

func (r *replicator) OpenForReading(schema, name string) (*planner.Source, error) {
	if err := r.session.acquireMDL(schema, name, name, mdl.SharedRead); err != nil {
		return nil, err
	}
	source, err := r.session.findPermanentTable(schema, name)
	r.session.plans.openedTables = r.session.plans.openedTables[:0]
	if err != nil || source.View != nil || source.Table.Transactional() {
		return source, err
	}
	return source, r.session.locks.lockOneTable(source, dataRead)
}

func (r *replicator) Commit(p *disk.SourcePosition, delayedSync bool) error {
	if f := r.forwarder.Load(); f != nil {
		f.committing.Lock()
		defer f.committing.Unlock()
		defer r.session.locks.releaseGates()
		if err := f.commit(); err != nil {
			r.Rollback()
			return err
		}
	}
	return r.session.runAsStatement(commitText, func() error {
		if p != nil {
			r.session.txn.CarrySource(*p, delayedSync)
		}
		defer r.session.binlog.releaseWaitingGTIDs()
		if err := r.session.txn.Commit(); err != nil || p == nil || delayedSync {
			return err
		}
		return r.session.server.syncCommits()
	})
}

func (r *replicator) Rollback() {
	r.session.txn.Rollback() // non-transactional changes stay
	r.session.binlog.releaseWaitingGTIDs()
	r.session.releaseTransactionMDL()
	if f := r.forwarder.Load(); f != nil {
		f.rollBack()
		r.session.locks.releaseGates()
	}
}

func (r *replicator) StorePosition(p disk.SourcePosition, delayedSync bool) error {
	return r.session.server.tables.Dir.Commits().Commit(disk.CommitOptions{Source: &p, DelayedSync: delayedSync})
}

// beforeReplicatedWrite notifies the session's applier, if any, of a change that cannot be rolled back.
func (s *Session) beforeReplicatedWrite(source *planner.Source) error {
	if s.replica != nil {
		if err := s.replica.beforeWrite(source); err != nil {
			return err
		}
	}
	r := s.client.replicator
	switch {
	case r == nil || source.Table.Transactional():
		return nil
	case r.beforeIrreversible != nil:
		return r.beforeIrreversible()
	case r.applier == nil:
		return nil
	}
	_, volatile := source.Rows.(*memory.Table)
	return r.applier.BeforeWrite(!volatile && !s.isTemporary(source.Schema, source.Name))
}

// BeforeUnloggedID notifies the applier of a slave thread, or a restore.
func (s dmlHost) BeforeUnloggedID() error {
	switch r := s.session.client.replicator; {
	case r == nil:
	case r.replay != nil:
		return r.replay.checkUnloggedID()
	case r.applier != nil:
		return r.applier.BeforeUnloggedID()
	}
	return nil
}

// mustMatchRC1 reports whether the running DDL comes from a log of release 1.0.0-rc1, or goes to a cluster's log in the
// format of that release.
func (s schemaChange) mustMatchRC1() bool {
	r := s.client.replicator
	return r != nil && (r.note != nil || r.replaysRC1) || s.notedSteps() != nil && !s.sendsSteps()
}

// markReplicatedEvent prevents a replicated event from running on this server as well as on the master.
func (s *Session) markReplicatedEvent(d *programs.EventDefinition) {
	if r := s.client.replicator; r != nil && r.state != nil {
		d.Status, d.Originator = "SLAVESIDE_DISABLED", r.origin
	}
}

// grantsAutomatically reports whether creating or dropping a routine changes privileges (automatic_sp_privileges).
func (s *Session) grantsAutomatically() bool {
	checked := s.securityContext() != nil || s.client.replicator != nil && s.server.accounts.Load() != nil
	return checked && s.server.variables.Text("automatic_sp_privileges") == "ON"
}

// grantToCreator applies automatic_sp_privileges to a logged routine. As in MySQL, a slave takes the definer for the
// creator. A restore uses the event's invoker, which is logged if the two differ.
func (r *replicator) grantToCreator(a *accounts.Accounts, by accounts.Grantor, made *programs.Routine) ([]accounts.Change, error) {
	user, host := programs.SplitDefiner(made.Definer)
	if q := r.running; r.replay != nil && q.InvokerUser+q.InvokerHost != "" {
		user, host = q.InvokerUser, q.InvokerHost
	}
	if by.Context = by.Context.ForDefiner(user, host); by.Context == nil {
		return nil, nil
	}
	return a.GrantToCreator(&by, made.Schema, made.Name, made.Function)
}

// replicatedConnections holds the temporary tables of the masters' connections. They outlast STOP SLAVE.
type replicatedConnections struct {
	tables map[connectionKey]map[string]*planner.Source
	count  atomic.Int64 // Slave_open_temp_tables
}

type connectionKey struct{ serverID, threadID uint32 }

func (r *replicator) HasTemporaryTable(q *applier.Statement, schema, name string) bool {
	return r.connections.tables[connectionKey{q.Header.ServerID, q.ThreadID}][tempKey(schema, name)] != nil
}

func (r *replicator) switchTemporaryTables(key connectionKey) {
	if tables := r.connections.tables[key]; tables != nil {
		r.session.tempTables = tables
		r.session.plans.tempTableVersion++
	}
}

// keepTemporaryTables takes a connection's temporary tables back from the session. The parameter `before` is the number
// of tables that the connection had.
func (r *replicator) keepTemporaryTables(key connectionKey, before int) {
	c, now := r.connections, len(r.session.tempTables)
	if before == 0 && now == 0 {
		return
	}
	c.count.Add(int64(now - before))
	if c.tables == nil {
		c.tables = map[connectionKey]map[string]*planner.Source{}
	}
	if c.tables[key] = r.session.tempTables; now == 0 {
		delete(c.tables, key)
	}
	if before == 0 {
		r.noTables = map[string]*planner.Source{}
	}
	r.session.tempTables = r.noTables
	r.session.plans.tempTableVersion++
}

func (r *replicator) DropTemporaryTables() {
	if r.session.binlog != nil && r.session.binlog.Enabled() { // our own slaves have these tables too
		for key, tables := range r.connections.tables {
			r.session.setLogOrigin(key.serverID)
			r.session.tempTables, r.session.variables.ThreadID = tables, uint64(key.threadID)
			r.session.binlog.logDroppedTemporaryTables()
		}
		r.session.tempTables = r.noTables
	}
	for _, tables := range r.connections.tables {
		r.session.server.tempStorage.dropAll(tables)
	}
	r.connections.clear()
}

func (c *replicatedConnections) clear() {
	clear(c.tables)
	c.count.Store(0)
}
