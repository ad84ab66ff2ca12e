package sql

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// HomeShard is the shard that holds the accounts and every database that is not spread.
const HomeShard = 0

// A Router connects a session on a shard's server to the rest of the cluster. Only the session's goroutine calls it.
type Router interface {
	// Spreads reports whether any database can be outside the home shard.
	Spreads() bool
	// Locate returns the shard of a database. Neither the database nor the shard has to exist. If `fresh` is set, Locate
	// first updates the topology.
	Locate(database string, fresh bool) Location

	// AnnounceWrite is called before a statement does anything that must not be repeated. An error aborts the statement.
	AnnounceWrite() error
	// StatementEnded is called between two statements of one text, with the length of the first.
	StatementEnded(length int) error

	// OtherDatabases returns the databases of all other shards.
	OtherDatabases() ([]infoschema.Database, error)
	// OtherProcesses returns the clients' connections on all other servers.
	OtherProcesses() []infoschema.Process
	// Kill passes a KILL to the node that the client is connected to.
	Kill(k Kill) error
}

// A Location identifies the shard of a database.
type Location struct {
	Shard  int
	Spread bool // the database's name matches a pattern, so it is independent of all other databases
	Exists bool // the shard exists
}

// A Move says that a statement has done nothing, and must be repeated in another shard.
type Move struct {
	Shard     int
	Bootstrap bool // the shard must be created first
}

// A Route is the part of a session that only a cluster needs: it decides in which shard each statement belongs, and
// keeps the session's Image current.
type Route struct {
	session      *Session
	router       Router
	shard        int // of this server
	defaultShard int // chosen at login; HomeShard means the shard of the current database

	names           map[ast.Statement]*statementNames // cached for the ASTs that run repeatedly
	statementUnit   unit
	transactionUnit unit
	snapshot        TransactionState // the transaction's state if it is Snapshot or Roaming; otherwise NoTransaction
	usedOthers      bool             // the Roaming transaction has used a database other than transactionUnit, so it cannot write
	placement       Placement        // the placement when the transaction took its snapshot
	move            Move
	moved           bool

	image    imageTracker
	shared   SharedChanges
	accounts *accounts.Accounts // the accounts before the statement, if it might change them
}

// A unit is a set of databases that one statement or transaction may combine. Each spread database is its own unit, and
// all other databases form one unit.
type unit struct {
	database string // the first database that was named; empty if the unit is not known yet
	Location
}

func (u unit) conflicts(other unit) bool {
	return u.database != "" && other.database != "" && (u.Spread || other.Spread) && u.database != other.database
}

func crossesShards(what string, a, b unit) error {
	return errno.New(errno.NotSupportedYet, what+" that uses both "+a.database+" and "+b.database+", since a spread database is independent of all others")
}

// Route attaches the session to a cluster. It must be called before the first statement.
func (s *Session) Route(router Router, shard, defaultShard int) *Route {
	s.server.clustered.Store(true)
	s.route = &Route{session: s, router: router, shard: shard, defaultShard: defaultShard}
	s.route.image.start(s)
	return s.route
}

// TakeMove reports whether the last command has failed only because it belongs in another shard.
func (r *Route) TakeMove() (m Move, moved bool) {
	moved, r.moved = r.moved, false
	return r.move, moved
}

// admit is called before each statement, including the statements of stored programs.
func (r *Route) admit(statement ast.Statement, parameters []values.Value) error {
	if ast.PropertiesOf(statement).Has(ast.Defines) {
		r.session.noteDefining()
	}
	if err := r.place(statement, parameters, true); err != nil {
		return err
	}
	s, unrepeatable := r.session, false
	switch q := statement.(type) {
	case *ast.SelectStatement:
		into := q.Query.Selects[len(q.Query.Selects)-1].Into
		unrepeatable = into != nil && len(into.Variables) == 0
	case *ast.Insert, *ast.Update, *ast.Delete, *ast.LoadData: // a MEMORY table is changed without a commit
		unrepeatable = s.variables.Autocommit && !s.txn.Active()
	case *ast.EndTransaction:
		if q.To == "" {
			r.snapshot = NoTransaction
		}
	case *ast.Prepare:
		r.image.notePrepared(q.Name)
	case *ast.Deallocate:
		r.image.notePrepared(q.Name)
	case *ast.SetStatement:
		unrepeatable = slices.ContainsFunc(q.Items, isServerAssignment)
		if unrepeatable && s.client.ReadOnly { // the statement would change only one replica
			return errno.New(errno.OptionPreventsStatement, "--read-only")
		}
	case *ast.Admin, *ast.Replication, *ast.Binlog, *ast.Kill, *ast.Purge:
		unrepeatable = true
	case *ast.LockTables:
	default:
		unrepeatable = ast.PropertiesOf(statement).Has(ast.CommitsImplicitly)
	}
	if !unrepeatable {
		return nil
	}
	if r.accounts == nil {
		r.accounts = s.server.accounts.Load()
	}
	return r.router.AnnounceWrite()
}

// noteBegin is called when BEGIN has committed the previous transaction. r may be nil.
func (r *Route) noteBegin(q *ast.Begin) {
	if r == nil {
		return
	}
	if r.snapshot, r.transactionUnit = NoTransaction, (unit{}); q.Snapshot && r.router.Spreads() {
		r.snapshot, r.placement = Snapshot, r.session.server.placement()
	}
}

// noteImplicitCommit is called when a statement has committed the previous transaction. Without autocommit, a statement
// such as LOCK TABLES opens the next one at once. r may be nil.
func (r *Route) noteImplicitCommit() {
	if r != nil {
		r.snapshot, r.transactionUnit = NoTransaction, r.statementUnit
	}
}

func isServerAssignment(a ast.Assignment) bool {
	return a.Scope == ast.ScopeGlobal || a.Kind == ast.AssignPassword
}

// place returns nil if a statement belongs in this shard. Otherwise it records a move, or refuses the statement. The
// parameter `runs` is false if the statement is only being prepared.
func (r *Route) place(statement ast.Statement, parameters []values.Value, runs bool) error {
	s := r.session
	created, creates := statement.(*ast.CreateSchema)
	if creates = creates && runs; creates {
		r.router.Locate(created.Name, true) // refresh the topology, because a pattern may be new
	}
	if r.shard == HomeShard && !r.router.Spreads() {
		return nil
	}
	if !r.inProgram() {
		r.statementUnit = unit{}
	}
	if !s.txn.Active() {
		r.snapshot = NoTransaction
	}
	if s.txn.Pristine() {
		r.transactionUnit = unit{}
	}
	names := r.namesOf(statement)
	if err := s.passGate(names); err != nil {
		return err
	}
	u, err := r.unitOf(names, parameters)
	if u.database == "" && r.hasWildcard(names.conditions, parameters) {
		u = r.locate(mysqlSchema)
	}
	commits := runs && ast.PropertiesOf(statement).Has(ast.CommitsImplicitly)
	if err == nil && runs && !commits {
		err = r.checkStayed(u)
	}
	if err != nil {
		return err
	}
	if len(names.databases) > 0 && runs {
		if err := r.bind(u, names.writes, commits); err != nil {
			return err
		}
	}
	switch {
	case u.database == "":
		u.Shard = r.shardWithoutNames(names, parameters)
	case creates && !u.Exists:
		if err := s.authorize(statement); err != nil {
			return err
		}
	case !u.Exists: // the shard does not exist, so neither does the database; this shard can report that
		return nil
	case u.Shard != r.shard && r.dropsOnlyTemporary(statement):
		return nil
	}
	if u.Shard != r.shard {
		if err := s.checkReadOnly(statement); commits && err != nil { // the commit would end a READ ONLY transaction
			return err
		}
		return r.moveTo(Move{Shard: u.Shard, Bootstrap: creates && !u.Exists}, commits)
	}
	if err := s.server.checkWhole(u.database, statement); err != nil {
		return err
	}
	if r.transactionUnit.database == "" && len(names.databases) > 0 && runs {
		r.transactionUnit = u
	}
	return nil
}

// dropsOnlyTemporary reports whether a statement drops nothing but existing temporary tables. Those stay in this shard
// even if their database has moved, and pin the session until they are dropped.
func (r *Route) dropsOnlyTemporary(statement ast.Statement) bool {
	s := r.session
	q, ok := statement.(*ast.DropTable)
	return ok && !slices.ContainsFunc(q.Tables, func(t *ast.TableName) bool { return !s.isTemporary(s.resolveSchema(t.Schema), t.Name) })
}

// checkStayed refuses a database that has moved since the transaction first used it or took its snapshot. The snapshot
// in the target shard may contain only a part of the copy.
func (r *Route) checkStayed(u unit) error {
	switch {
	case u.database == "":
	case r.snapshot != NoTransaction && r.placement != nil && r.placement.ShardOf(u.database) != u.Shard:
		return clusterError(errno.TableDefChanged, "The database "+u.database+" has moved to another shard since the snapshot was taken, please retry transaction")
	case r.transactionUnit.database == u.database && r.transactionUnit.Shard != u.Shard && !r.inProgram():
		r.session.txn.Rollback()
		return errDatabaseMoved
	}
	return nil
}

func (r *Route) inProgram() bool {
	return len(r.session.calls.routines) > 0 || r.session.calls.inSubStatement()
}

// unitOf returns the unit of the databases that a statement names.
func (r *Route) unitOf(names *statementNames, parameters []values.Value) (u unit, err error) {
	add := func(database string) {
		next := r.locate(database)
		if u.conflicts(next) {
			err = crossesShards("a statement", u, next)
		} else if u.database == "" {
			u = next
		}
	}
	for _, database := range names.databases {
		add(r.session.resolveSchema(database))
	}
	for _, condition := range names.conditions {
		add(r.databaseIn(condition, parameters))
	}
	if names.needsHome {
		add(mysqlSchema)
	}
	return u, err
}

// hasWildcard reports whether a condition is a LIKE that can match more than one database.
func (r *Route) hasWildcard(conditions []ast.Expr, parameters []values.Value) bool {
	return slices.ContainsFunc(conditions, func(e ast.Expr) bool {
		like, ok := e.(*ast.Like)
		return ok && strings.Contains(r.databaseIn(like.Pattern, parameters), "%")
	})
}

// locate returns the unit of a database. The unit is unknown for databases that exist on every server.
func (r *Route) locate(database string) unit {
	if database == "" || r.session.server.isVirtual(database) {
		return unit{}
	}
	l := r.router.Locate(database, false)
	if !l.Exists {
		l = r.router.Locate(database, true)
	}
	switch server := r.session.server; server.moves.state(database) {
	case MoveWaiting: // so that no new dependency on the database can be created
		l.Spread = true
	case MoveSwitched, MoveDone: // the topology may be behind
		l = Location{Shard: server.placement().Destination(database), Spread: true, Exists: true}
	}
	return unit{database, l}
}

// databaseIn returns the database name that a condition on a catalog table compares against.
func (r *Route) databaseIn(e ast.Expr, parameters []values.Value) string {
	s := r.session
	switch e := e.(type) {
	case *ast.Literal:
		name, _ := values.ConvertCharset(nil, e.Text, s.variables.Dialect().Client, utf8ID)
		return s.server.foldName(string(name))
	case *ast.Parameter:
		if e.Index < len(parameters) && parameters[e.Index].Kind == values.String {
			name, _ := values.ConvertCharset(nil, parameters[e.Index].Bytes(), s.variables.Connection, utf8ID)
			return s.server.foldName(string(name))
		}
	case *ast.UserVariable:
		v := s.evalSession.Variables[strings.ToLower(e.Name)]
		return s.server.foldName(string(v.Bytes()))
	case *ast.Like:
		if pattern := r.databaseIn(e.Pattern, parameters); !strings.Contains(pattern, "%") {
			return strings.ReplaceAll(pattern, `\_`, "_")
		}
	case *ast.Call: // DATABASE()
		return s.schema
	}
	return ""
}

// bind refuses a unit that conflicts with that of the calling statement or of the transaction.
func (r *Route) bind(u unit, writes, commits bool) error {
	if r.statementUnit.conflicts(u) {
		return crossesShards("a statement", r.statementUnit, u)
	}
	if r.statementUnit.database == "" {
		r.statementUnit = u
	}
	if commits {
		return nil
	}
	conflicts := r.transactionUnit.conflicts(u)
	switch {
	case r.snapshot == Roaming && writes && (r.usedOthers || conflicts):
		return errno.New(errno.NotSupportedYet, "writing in a transaction that has read several spread databases")
	case r.snapshot != NoTransaction && r.transactionUnit.database == "" && u.Exists && u.Shard != r.shard: // the other shard decides
	case writes && conflicts:
		return crossesShards("a transaction", r.transactionUnit, u)
	case writes:
		r.snapshot = NoTransaction
	case conflicts && r.snapshot != NoTransaction:
		r.snapshot, r.usedOthers = Roaming, true
	case conflicts:
		return crossesShards("a transaction", r.transactionUnit, u)
	}
	return nil
}

// shardWithoutNames returns the shard for a statement that names no database.
func (r *Route) shardWithoutNames(names *statementNames, parameters []values.Value) int {
	s := r.session
	if len(names.hints) > 0 && !r.inProgram() && r.pinnedBy() == "" && r.transactionState() != InTransaction {
		if u, err := r.unitOf(&statementNames{conditions: names.hints}, parameters); err == nil && u.Exists { // the hinted shard has the rows
			return u.Shard
		}
	}
	switch {
	case names.affinity == anyShard, r.inProgram():
		return r.shard
	case names.affinity == prefersDefault && (r.pinnedBy() != "" || !s.txn.Pristine()):
		return r.shard
	case s.holdsNamedLock(): // so that the lock can be released after DROP DATABASE
		return r.shard
	case r.defaultShard != HomeShard:
		return r.defaultShard
	}
	if u := r.locate(s.schema); u.Exists {
		return u.Shard
	}
	return HomeShard
}

// moveTo records a move, if the session is free to leave this shard. It always returns an error.
func (r *Route) moveTo(m Move, commits bool) error {
	s := r.session
	if r.inProgram() {
		return errno.New(errno.NotSupportedYet, "a stored program that uses another shard")
	}
	if reason := r.pinnedBy(); reason != "" {
		return errno.New(errno.NotSupportedYet, "using another shard while the session has "+reason)
	}
	if commits {
		if err := s.txn.Commit(); err != nil {
			return err
		}
		s.releaseTransactionMDL()
	}
	if r.transactionState() == InTransaction {
		return errno.New(errno.NotSupportedYet, "a transaction that uses two shards")
	}
	r.move, r.moved = m, true
	return errno.New(errno.NotSupportedYet, "a statement for another shard")
}

// The method `use` is called before a database becomes the current one.
func (r *Route) use(database string) error {
	return r.place(&ast.Use{Schema: database}, nil, true)
}

// checkRoutine refuses a routine of another unit or shard. A statement can reach a routine without naming the routine's
// database.
func (r *Route) checkRoutine(database string) error {
	if r.session.noteUse(database); !r.router.Spreads() {
		return nil
	}
	u := r.locate(database)
	if r.statementUnit.conflicts(u) {
		return crossesShards("a statement", r.statementUnit, u)
	}
	if u.Exists && u.Shard != r.shard {
		return errno.New(errno.NotSupportedYet, "calling a function of another shard")
	}
	return nil
}

// pinnedBy returns the reason why the session cannot leave this server, or "".
func (r *Route) pinnedBy() string {
	switch s := r.session; {
	case len(s.tempTables) > 0 || len(s.parkedTempTables) > 0:
		return "temporary tables"
	case s.locks.lockedTables != nil || s.locks.holdsGlobalReadLock():
		return "locked tables"
	case len(s.handlers) > 0:
		return "an open HANDLER"
	case s.binlog.ownsGTID() || s.binlog != nil && s.binlog.skipsGTID:
		return "a GTID in gtid_next"
	case s.txn.InXA():
		return "an XA transaction"
	case s.holdsNamedLock():
		return "a lock of GET_LOCK"
	}
	return ""
}

// InternalIDMax bounds the connection IDs that a server in a cluster gives its own sessions. Clients get higher ones.
const InternalIDMax = 1<<21 - 1

// Processes returns the connections of the cluster's clients on this server.
func (s *Server) Processes() (all []infoschema.Process) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, session := range s.sessions {
		if id > InternalIDMax {
			all = append(all, session.processListEntry())
		}
	}
	return all
}

// addProcesses adds the visible connections of other servers to those of this one.
func (r *Route) addProcesses(all []infoschema.Process) []infoschema.Process {
	rights := r.session.securityContext()
	listed := map[uint64]bool{}
	for _, p := range all {
		listed[p.ID] = true
	}
	for _, p := range r.router.OtherProcesses() {
		if !listed[p.ID] && (rights == nil || rights.Global&accounts.Process != 0 || p.User == currentAccount(r.session).User) {
			all, listed[p.ID] = append(all, p), true
		}
	}
	slices.SortFunc(all, func(a, b infoschema.Process) int { return int(a.ID) - int(b.ID) })
	return all
}

// Databases returns the databases in the server's directory.
func (s *Server) Databases() (all []infoschema.Database, err error) {
	schemas, err := s.tables.Dir.Schemas()
	if err != nil {
		return nil, err
	}
	for _, schema := range schemas {
		id, _ := s.schemaCollation(schema.Name, uint16(s.variables.Number("collation_server"))) // a database with an unreadable db.opt still exists
		all = append(all, infoschema.Database{Name: schema.Name, Collation: id})
	}
	return all, nil
}

// The method `owns` reports whether a database in the directory is visible to clients. Some databases are not. Every
// shard has a mysql database, but only the home shard's is visible; and a moving database exists in two shards.
func (r *Route) owns(database string) bool {
	return r.router.Locate(database, false).Shard == r.shard
}

// OtherDatabases returns the visible databases of the other shards.
func (s infoSchemaHost) OtherDatabases() ([]infoschema.Database, error) {
	if s.route == nil {
		return nil, nil
	}
	all, err := s.route.router.OtherDatabases()
	rights := s.securityContext()
	return slices.DeleteFunc(all, func(d infoschema.Database) bool { return rights != nil && !rights.CanSeeSchema(d.Name) }), err
}
