package sql

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"syscall"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/memory"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/admin"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/dml"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/partitions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/tablecache"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// execDDL executes DDL and the administrative statements.
func (s schemaChange) execDDL(statement ast.Statement, parameters []values.Value, out Output) error {
	switch q := statement.(type) {
	case *ast.LockTables:
		return s.sendOK(s.tableLocking().execLockTables(q), out)
	case *ast.Admin:
		return s.execAdmin(q, out)
	case *ast.Flush:
		return s.sendOK(s.tableLocking().execFlush(q), out)
	case *ast.Reset:
		if err := s.slaveCommands().resetSlave(q); err != nil {
			return err
		}
		return s.sendOK(admin.Reset(q), out)
	case *ast.Purge: // there is no binary log
		return s.sendOK(nil, out)
	case *ast.Plugin:
		return s.sendOK(s.execPlugin(q), out)
	case *ast.AlterSchema:
		return s.alterSchema(q, out)
	case *ast.CreateRoutine:
		return s.sendOK(changePrograms(s.Session, q, s.createRoutine), out)
	case *ast.AlterRoutine:
		return s.sendOK(changePrograms(s.Session, q, s.alterRoutine), out)
	case *ast.DropRoutine:
		return s.sendOK(changePrograms(s.Session, q, s.dropRoutine), out)
	case *ast.CreateEvent:
		return s.sendOK(changePrograms(s.Session, q, s.defineEvent), out)
	case *ast.DropEvent:
		return s.sendOK(changePrograms(s.Session, q, s.dropEvent), out)
	case *ast.CreateTrigger:
		return s.sendOK(s.createTrigger(q), out)
	case *ast.DropTrigger:
		return s.sendOK(s.dropTrigger(q), out)
	case *ast.Grant:
		return s.sendOK(s.accountChange().execGrant(q), out)
	case *ast.CreateUser:
		return s.sendOK(s.accountChange().execCreateUser(q), out)
	case *ast.DropUser:
		return s.sendOK(changeAccounts(s.Session, q, accounts.Delete, (*accounts.Accounts).Drop), out)
	case *ast.RenameUser:
		return s.sendOK(changeAccounts(s.Session, q, accounts.Update, (*accounts.Accounts).Rename), out)
	case *ast.CreateView:
		return s.sendOK(s.createView(q), out)
	case *ast.DropView:
		return s.sendOK(s.dropViews(q), out)
	case *ast.CreateSchema:
		return s.createSchema(q, out)
	case *ast.DropSchema:
		return s.dropSchema(q, out)
	case *ast.CreateTable:
		return s.createTable(q, parameters, out)
	case *ast.DropTable:
		return s.sendOK(s.dropTables(q), out)
	case *ast.RenameTable:
		return s.sendOK(s.renameTables(q), out)
	case *ast.Truncate:
		return s.sendOK(s.truncateTable(q.Table), out)
	case *ast.AlterTable:
		return s.execAlterTable(q, out)
	}
	return errno.New(errno.NotSupportedYet, ast.PropertiesOf(statement).Name)
}

// changePrograms runs the DDL of a routine or an event while it holds the lock on the catalog of stored programs.
func changePrograms[T ast.Statement](s *Session, q T, change func(T) error) error {
	return s.locks.changeCatalog(programsLock, func() error { return change(q) })
}

func (s schemaChange) createSchema(q *ast.CreateSchema, out Output) error {
	id, err := ddl.ResolveCollation(s.evalSession.Personality, q.Charset, q.Collation, s.serverCollation())
	if err != nil {
		return err
	}
	if !parser.IsValidName(q.Name) || datadir.IsReservedSchemaName(q.Name) {
		return errno.New(errno.WrongDbName, q.Name)
	}
	if err := s.checkOwnDatabase(q.Name); err != nil {
		return err
	}
	if err := s.locks.lockSchema(q.Name, mdl.SharedNoWrite); err != nil {
		return err
	}
	switch exists, err := s.server.hasSchema(q.Name); {
	case err != nil:
		return err
	case exists && q.IfNotExists:
		s.warn("Note", errno.New(errno.DbCreateExists, q.Name))
		return s.sendAffected(1, out)
	case exists:
		return errno.New(errno.DbCreateExists, q.Name)
	}
	if err := s.putSchema(q.Name, id); err != nil {
		return err
	}
	return s.sendAffected(1, out)
}

// alterSchema changes the default collation of a database.
func (s schemaChange) alterSchema(q *ast.AlterSchema, out Output) error {
	name := s.resolveSchema(q.Name)
	if name == "" {
		return errno.New(errno.NoDbError)
	}
	old, prefixed := strings.CutPrefix(name, "#mysql50#")
	switch {
	case q.UpgradeName && !prefixed:
		return errno.New(errno.WrongUsage, "ALTER DATABASE UPGRADE DATA DIRECTORY NAME", "name")
	case !parser.IsValidName(name) || prefixed && old == "":
		return errno.New(errno.WrongDbName, name)
	}
	if err := s.locks.lockSchema(name, mdl.SharedNoWrite); err != nil {
		return err
	}
	if exists, err := s.server.hasSchema(name); err != nil || !exists {
		return firstError(err, errno.New(errno.BadDbError, name))
	}
	id, err := ddl.ResolveCollation(s.evalSession.Personality, q.Charset, q.Collation, s.serverCollation())
	if q.KeepsCollation {
		id, err = s.server.schemaCollation(name, id)
	}
	if err == nil {
		err = s.putSchema(name, id)
	}
	if err == nil && name == s.schema {
		s.variables.SetSchemaCollation(id)
	}
	if err != nil {
		return err
	}
	return s.sendAffected(1, out)
}

func (s schemaChange) dropSchema(q *ast.DropSchema, out Output) error {
	if !parser.IsValidName(q.Name) {
		return errno.New(errno.WrongDbName, q.Name)
	}
	if err := s.locks.lockSchema(q.Name, mdl.Exclusive); err != nil {
		return err
	}
	exists, err := s.server.hasSchema(q.Name)
	switch {
	case err != nil:
		return err
	case !exists:
		return s.sendOK(s.noteOrError(q.IfExists, errno.New(errno.DbDropExists, q.Name)), out)
	}
	listed, err := s.server.tables.Names(q.Name)
	if err != nil {
		return err
	}
	orphans, err := s.server.tables.OrphanNames(q.Name)
	if err != nil {
		return err
	}
	names := append(listed, orphans...)
	for _, name := range names {
		source, err := s.lockForRemoval(q.Name, name)
		if err != nil {
			return err
		}
		if by, err := s.referencingKey(source, q.Name); err != nil || by != nil {
			return firstError(err, errno.New(errno.RowIsReferenced))
		}
	}
	if err := s.lockProgramsOf(q.Name); err != nil {
		return err
	}
	for _, name := range names {
		drop := s.dropTable
		switch source, err := s.lockForRemoval(q.Name, name); {
		case err != nil:
			return err
		case source.View != nil:
			drop = s.dropView
		}
		if err := drop(q.Name, name); err != nil {
			return err
		}
	}
	notEmpty := errno.New(errno.DbDropRmdir, "./"+collation.FileName(q.Name)+"/", int(syscall.EEXIST))
	if dir, ok := s.server.tables.Dir.(*datadir.Dir); ok && len(dir.StrayFiles(q.Name)) > 0 { // no logged statement could describe the loss of only the programs
		return notEmpty
	}
	err = s.withProgramsOf(q.Name, func() error {
		all := s.server.programsOf(q.Name)
		if err := s.noteStep(definitionStep{Action: stepDropPrograms, Schema: q.Name, Programs: all}, s.dropPrograms(all)); err != nil {
			return err
		}
		err := s.noteStep(definitionStep{Action: stepDropSchema, Schema: q.Name}, s.server.tables.Dir.DropSchema(q.Name))
		if errors.Is(err, syscall.ENOTEMPTY) || errors.Is(err, syscall.EEXIST) { // the directory has files that are not tables
			return notEmpty
		}
		return err
	})
	if err != nil {
		return err
	}
	s.calls.droppedSchema = q.Name
	if s.schema == q.Name {
		s.schema = ""
		s.variables.SetSchemaCollation(s.serverCollation())
	}
	return s.sendAffected(uint64(len(listed)), out)
}

// checkTableName checks that a table name is valid and that its database exists.
func (s schemaChange) checkTableName(schema, name string) error {
	if !parser.IsValidName(name) {
		return errno.New(errno.WrongTableName, name)
	}
	if err := s.locks.acquireSchema(schema, mdl.SharedRead); err != nil {
		return err
	}
	exists, err := s.server.hasSchema(schema)
	if err == nil && !exists {
		err = errno.New(errno.BadDbError, schema)
	}
	return err
}

// sendAffected ends a statement with a count of affected rows.
func (s *Session) sendAffected(n uint64, out Output) error {
	st := s.okStatus()
	st.Affected = n
	s.evalSession.RowCount = int64(n)
	return out.End(st)
}

// tableDefaults returns the settings that apply where CREATE TABLE specifies none.
func (s schemaChange) tableDefaults(schema string) (*ddl.Defaults, error) {
	id, err := s.server.schemaCollation(schema, s.serverCollation())
	likeRC1 := s.mustMatchRC1()
	if s.notedSteps() != nil {
		s.binlog.ddl.NewRules = !likeRC1
	}
	return &ddl.Defaults{
		Personality: s.evalSession.Personality,
		Schema:      s.schema, Engine: s.variables.Engine, Collation: id, ConvertString: s.evalSession.FromClientCharset, Strict: s.isStrict(), EvalDefault: s.evalDefault,
		NoEngineSubstitution: s.evalSession.Mode&eval.ModeNoEngineSubstitution != 0,
		LargePrefix:          s.server.variables.Number("innodb_large_prefix") != 0,
		ExplicitTimestamps:   s.variables.ExplicitTimestamps,
		WordRules:            s.wordRules(),
		Session:              &s.evalSession,
		RequiresPrimaryKey:   s.variables.Text("sql_require_primary_key") == "ON" && !s.client.worksForServer(),
		Replicated:           s.client.replicator != nil,
		LikeRC1:              likeRC1,
		Warn:                 s.warn,
	}, err
}

// evalDefault evaluates a column's default value.
func (s schemaChange) evalDefault(e ast.Expr, c *disk.Column) ([]byte, error) {
	v, t, err := s.evalExpr(e, nil)
	if err != nil {
		return nil, err
	}
	options := s.storeOptions()
	if !s.isStrict() && s.evalSession.Personality.ZeroDatesNeedStrictMode() {
		options.DateMode &^= values.NoZeroDate | values.NoZeroParts
	}
	value, problem, err := values.Store(nil, &v, t, c, disk.FormRow, options)
	if err == nil && problem.Code == errno.WarnDataOutOfRange && c.Type == disk.TypeDecimal && v.Kind == values.String { // MySQL 5.5.9 clamps the value
		s.warn("Warning", problem.Error(c.Name, 1, false))
		return value, nil
	}
	if err == nil && problem.Code != 0 && !problem.Note {
		return nil, errno.New(errno.InvalidDefault, c.Name)
	}
	if err == nil && problem.Code != 0 {
		s.warn("Note", problem.Error(c.Name, 1, false))
	}
	return value, err
}

func (s schemaChange) createTable(q *ast.CreateTable, parameters []values.Value, out Output) error {
	schema := s.resolveSchema(q.Table.Schema)
	if schema == "" {
		return errno.New(errno.NoDbError)
	}
	if err := firstError(s.checkTableName(schema, q.Table.Name), s.checkReservedName(q.Table.Name)); err != nil {
		return err
	}
	s.closeHandlers(schema, q.Table.Name)
	model, err := s.findLike(q) // errors about the LIKE table take precedence
	if err != nil {
		return err
	}
	exists, err := s.tableExists(schema, q)
	if err != nil {
		return err
	}
	if exists {
		return s.sendOK(s.reportTableExists(schema, q), out)
	}
	if !q.Temporary {
		err := s.reserveTableName(schema, q.Table.Name)
		if e, ok := err.(*errno.Error); ok && e.Code == errno.TableExistsError && q.IfNotExists {
			s.warn("Note", e)
			return s.sendOK(nil, out)
		}
		if err != nil {
			return err
		}
	}
	if q.Query != nil && q.Options.Union != nil {
		return errno.New(errno.WrongObject, schema, q.Table.Name, "BASE TABLE")
	}
	d, query, p, err := s.buildDefinition(schema, q, model, parameters)
	if err != nil {
		return err
	}
	if p != nil {
		defer p.Close()
	}
	if !q.Temporary {
		if err := s.checkNewTable(d); err != nil {
			return err
		}
	}
	if warning := ddl.LaterFeatureWarning(&d.Table); warning != nil && !q.Temporary && s.evalSession.Personality.WarnsOfLaterFeatures() {
		s.warn("Warning", warning)
	}
	if q.StartsTransaction && !s.client.follower { // a follower applies the rows by itself
		if s.client.replicator == nil && !s.variables.ReplaysLog() { // ROLLBACK would not remove the table
			return errno.New(errno.NotSupportedYet, "CREATE TABLE with START TRANSACTION outside a binary log")
		}
		return s.sendOK(s.createWithRows(d), out)
	}
	if query == nil && !q.Temporary && isInnoDB(&d.Table) { // the table is opened on first use
		return s.sendOK(s.createInDirectory(d), out)
	}
	source, err := s.createFromDefinition(d, q.Temporary)
	if err != nil || query == nil {
		return s.sendOK(err, out)
	}
	i, err := s.insertSelected(q, source, query, p, parameters)
	if err == nil && !q.Temporary {
		err = s.txn.Commit() // also without autocommit
	}
	if err != nil {
		if !q.Temporary { // the implicit commit has ended any earlier transaction
			s.txn.Abort()
		}
		return errors.Join(err, s.dropUnfinishedTable(source, q.Temporary))
	}
	if !q.Temporary {
		if err := s.server.syncCommits(); err != nil { // the table is durable already
			return err
		}
	}
	return s.sendInsertResult(i, out)
}

// syncCommits makes all commits durable, whatever innodb_flush_log_at_trx_commit says.
func (s *Server) syncCommits() error {
	if commits := s.tables.Dir.Commits(); commits != nil && s.replica == nil { // a cluster's log has them
		return commits.Sync()
	}
	return nil
}

// checkNewTable checks that creating a permanent table would overwrite no data, and that the table's incoming and
// outgoing foreign keys are valid.
func (s schemaChange) checkNewTable(d *ddl.Builder) error {
	t := &d.Table
	err := firstError(s.server.tables.CheckNoOrphan(t.Schema, t.Name, t, &d.Details), firstError(checkGeneratedNames(t, t.Name), s.checkConstraintNames(d)))
	if r := s.foreignKeyCatalog(t); r != nil && err == nil {
		err = firstError(r.ValidateNew(d, t.Name), r.ValidateAsParent(t, ddl.CannotAddForeignKey(t.Schema, t.Name)))
	}
	return err
}

// findLike returns the source table of CREATE TABLE … LIKE, or nil for other forms of CREATE TABLE.
func (s schemaChange) findLike(q *ast.CreateTable) (*planner.Source, error) {
	if q.Like == nil {
		return nil, nil
	}
	model, err := s.findModel(s.resolveSchema(q.Like.Schema), q.Like.Name)
	switch {
	case err != nil:
		return nil, err
	case model.View != nil:
		return nil, errno.New(errno.WrongObject, model.Schema, model.Name, "BASE TABLE")
	case model.Rows == nil && s.binlog != nil && s.binlog.ddl != nil: // this shard's slaves do not have the LIKE table
		s.binlog.ddl.SetGenerated(s.binlog.likeText(q, model.Table))
	}
	return model, nil
}

// reportTableExists returns the result of CREATE TABLE for an existing table. The definition must still be valid,
// apart from its defaults.
func (s schemaChange) reportTableExists(schema string, q *ast.CreateTable) error {
	if q.Like == nil && q.Query == nil {
		_, _, _, err := s.buildDefinition(schema, q, nil, nil)
		if e, ok := err.(*errno.Error); err != nil && !(ok && e.Code == errno.InvalidDefault) {
			return err
		}
	}
	hasRows := q.StartsTransaction && s.client.replicator != nil && !s.client.follower // the error makes the applier insert them
	return s.noteOrError(q.IfNotExists && !hasRows, errno.New(errno.TableExistsError, q.Table.Name))
}

// tableExists reports whether the table that CREATE TABLE names already exists.
func (s schemaChange) tableExists(schema string, q *ast.CreateTable) (exists bool, err error) {
	if q.Temporary {
		return s.tempTables[tempKey(schema, q.Table.Name)] != nil, nil
	}
	if _, err := s.findPermanentTable(schema, q.Table.Name); err != nil {
		return false, nil
	}
	if s.locks.lockedTables != nil {
		_, err = s.locks.lockedTables.CheckAccess(schema, q.Table.Name, q.Table.Name, mdl.Exclusive, false)
	}
	return true, err
}

// findPermanentTable finds a permanent table, even if a temporary table hides it.
func (s *Session) findPermanentTable(schema, name string) (*planner.Source, error) {
	if s.isTemporary(schema, name) {
		defer s.schemaChange().ignoreTemporary(schema, name)()
	}
	return s.Find(schema, name)
}

// ignoreTemporary hides a temporary table until the returned function is called, so that its name refers to the
// permanent table.
func (s schemaChange) ignoreTemporary(schema, name string) (reveal func()) {
	key := tempKey(schema, name)
	hidden := s.tempTables[key]
	delete(s.tempTables, key)
	return func() {
		if hidden != nil {
			s.tempTables[key] = hidden
		}
	}
}

// reserveTableName locks an unused name so that no other session can create that table.
func (s schemaChange) reserveTableName(schema, name string) error {
	if err := s.acquireMDL(schema, name, name, mdl.Exclusive); err != nil {
		return err
	}
	return s.checkNameUnused(schema, name) // another session may have created it first
}

// checkNameUnused fails if a permanent table or a view has a name.
func (s schemaChange) checkNameUnused(schema, name string) error {
	if exists, err := s.server.tables.Exists(schema, name); !exists {
		return err
	}
	return errno.New(errno.TableExistsError, name)
}

// buildDefinition builds the definition for CREATE TABLE from its column list, from LIKE, or from a query's result.
func (s schemaChange) buildDefinition(schema string, q *ast.CreateTable, model *planner.Source, parameters []values.Value) (d *ddl.Builder, query *planner.Query, p *planner.Planner, err error) {
	given, err := s.tableDefaults(schema)
	if err != nil {
		return nil, nil, nil, err
	}
	if q.Temporary && given.Personality.HasDefaultTmpEngine() {
		given.Engine = disk.InnoDB.String()
	}
	if model != nil {
		d = ddl.BuilderFrom(model.Table, nil, given)
		d.Table.Schema, d.Table.Name, d.Table.Checks = schema, q.Table.Name, ddl.RenumberChecks(d.Table.Checks)
		if model.Schema == infoschema.Schema && len(d.Table.Indexes) > 1 {
			d.Table.Indexes = d.Table.Indexes[:1] // as in the releases that may repeat this statement
		}
		for i := 0; i < len(d.Table.Columns) && model.Schema == infoschema.Schema && !q.Temporary; i++ {
			d.Table.Columns[i].Hidden = false
		}
		if err := s.copyMergeMembers(d, model); err != nil {
			return nil, nil, nil, err
		}
		parts, err := partitions.Detach(d)
		if err == nil {
			err = s.replicaLike(&d.Table, q.Temporary)
		}
		if err == nil {
			err = d.Finish()
		}
		if err == nil && parts != nil && q.Temporary {
			err = errno.New(errno.PartitionNoTemporary)
		}
		if err == nil && parts != nil {
			err = partitions.Attach(d, parts, &s.evalSession)
		}
		return d, nil, nil, err
	}
	if q.Partition != nil {
		engine, err := partitions.ChooseEngine(q.Partition, q.Options.Engine)
		if err != nil {
			return nil, nil, nil, err
		}
		given.Engine = cmp.Or(engine, given.Engine)
	}
	d = ddl.NewBuilder(schema, q.Table.Name, given)
	if err := d.CreateColumns(q); err != nil {
		return nil, nil, nil, err
	}
	if q.Query != nil {
		p = s.newPlanner(parameters)
		defer func(p *planner.Planner) {
			if err != nil {
				p.Close()
			}
		}(p)
		if err = s.materializeDerived(p, q, parameters); err == nil {
			query, err = p.PlanQuery(q.Query)
		}
		if err != nil {
			return nil, nil, nil, err
		}
		for i := range query.Columns {
			from, column, plain := query.OriginColumn(i)
			c, path := query.CreateTableColumn(&s.evalSession, i), columnPath(&query.Columns[i], plain)
			getsZero := from == nil || path == ddl.ThroughView && from.Columns[column].Generation != disk.GeneratedDefault
			if getsZero && query.Columns[i].Type.HasDate() && !c.Nullable() && s.evalSession.Personality.ValidatesDefinitionsStrictly() &&
				s.isStrict() && s.evalSession.Mode&eval.ModeNoZeroDate != 0 { // the zero date would be an invalid default
				c.Flags |= disk.FlagNoDefault
			}
			if err := d.AddQueryColumn(c, i, from, column, path); err != nil {
				return nil, nil, nil, err
			}
		}
	}
	if err := d.CreateKeys(q); err != nil {
		return nil, nil, nil, err
	}
	if err = d.Finish(); err == nil && q.Partition != nil {
		if q.Temporary {
			return nil, nil, nil, errno.New(errno.PartitionNoTemporary)
		}
		err = partitions.Attach(d, partitions.New(q.Partition, d.Table.Engine), &s.evalSession)
	}
	return d, query, p, err
}

// columnPath classifies a result column. `plain` is the last result of planner.Query.OriginColumn.
func columnPath(c *planner.Column, plain bool) ddl.ColumnPath {
	switch {
	case !plain:
		return ddl.ThroughAggregate
	case c.FromMergedView():
		return ddl.ThroughView
	case c.Table.Derived != nil:
		return ddl.ThroughDerivedTable
	}
	return ddl.Direct
}

// createInDirectory creates a permanent table.
func (s schemaChange) createInDirectory(d *ddl.Builder) error {
	t := d.Table
	if err := ddl.CheckEngineSupport(&t); err != nil {
		return err
	}
	d.Details.MayCompress = s.server.variables.Text("innodb_file_format") == "Barracuda" || t.DynamicByDefault
	for _, n := range ddl.RowFormatWarnings(&t, d.Details.MayCompress) {
		if s.warn("Warning", n); s.variables.StrictInnoDB && s.evalSession.Personality.ValidatesDefinitionsStrictly() {
			return errno.New(errno.IllegalHa, t.Name)
		}
	}
	defer s.server.tables.EvictMergeTablesOf(t.Schema, t.Name) // cached MERGE tables were opened without the new table
	return s.noteDefinition(stepCreate, &t, &d.Details, s.server.tables.Dir.Create(&t, &d.Details))
}

// createFromDefinition creates and opens a permanent or a temporary table.
func (s schemaChange) createFromDefinition(d *ddl.Builder, temporary bool) (*planner.Source, error) {
	if t := d.Table; temporary {
		if err := ddl.CheckEngineSupport(&t); err != nil {
			return nil, err
		}
		if len(d.Details.ForeignKeys) > 0 {
			return nil, ddl.CannotAddForeignKey(t.Schema, t.Name)
		}
		if len(d.Details.Union) > 0 && t.Kind() == disk.Merge {
			return nil, errno.New(errno.NotSupportedYet, "temporary MERGE tables")
		}
		return s.createTempTable(&t, d.Details.AutoIncrement)
	}
	if err := s.createInDirectory(d); err != nil {
		return nil, err
	}
	source, err := s.findPermanentTable(d.Table.Schema, d.Table.Name)
	if datadir.ReadFailure(err) != nil {
		err = errors.Join(err, s.dropUnfinishedTable(&planner.Source{Schema: d.Table.Schema, Name: d.Table.Name}, false))
	}
	if err != nil {
		return nil, err
	}
	s.limitHeap(source)
	if m, ok := source.Rows.(*memory.Table); ok && d.Details.AutoIncrement > 0 {
		m.AdvancePast(d.Details.AutoIncrement - 1)
	}
	return source, nil
}

// insertSelected inserts the query's rows into the new table of CREATE TABLE … SELECT.
func (s schemaChange) insertSelected(q *ast.CreateTable, source *planner.Source, query *planner.Query, p *planner.Planner, parameters []values.Value) (*dml.Insert, error) {
	ctx := s.newEvalContext(p, parameters)
	defer executor.ReleaseDerivedTables(ctx)
	w, err := s.openWriter(ctx, source, source.Name, mdl.SharedWrite, q.Ignore)
	if err != nil {
		return nil, err
	}
	s.stmt.tables.add(source, s.calls.subStatementDepth)
	i := dml.NewCreateSelect(w, query, q.Replace)
	if !q.Temporary {
		s.allowBulkLoad(i)
	}
	return i, s.inTransaction(func() error {
		if err := i.Run(); err != nil || q.Temporary {
			return err
		}
		return s.txn.Flush() // once the statement is logged, it is too late to drop the table
	})
}

func (s schemaChange) dropTables(q *ast.DropTable) error {
	if err := s.checkTemporaryUnused(q.Tables); err != nil {
		return err
	}
	for i, t := range q.Tables { // lock all tables before dropping any
		if slices.ContainsFunc(q.Tables[:i], func(o *ast.TableName) bool {
			return o.Name == t.Name && s.resolveSchema(o.Schema) == s.resolveSchema(t.Schema)
		}) {
			return errno.New(errno.NonuniqTable, t.Name)
		}
		if q.Temporary {
			break
		}
		if _, err := s.lockForRemoval(s.resolveSchema(t.Schema), t.Name); err != nil && !errno.IsNoSuchTable(err) {
			return err
		}
	}
	together := s.evalSession.Personality.DropsTablesTogether() && !q.Temporary
	if together {
		if err := s.checkDropAll(q); err != nil {
			return err
		}
	}
	var missing []string
	var referenced error
	for _, t := range q.Tables {
		schema := s.resolveSchema(t.Schema)
		if key := tempKey(schema, t.Name); s.tempTables[key] != nil {
			s.closeHandlers(schema, t.Name)
			s.dropTempTable(key)
			continue
		}
		shown := s.evalSession.Personality.ShownTable(schema, t.Name)
		if q.Temporary {
			missing = append(missing, shown)
			continue
		}
		source, err := s.lockForRemoval(schema, t.Name)
		if err == nil && source.View == nil && !together {
			var by *disk.ForeignKeyError
			if by, err = s.referencingKey(source, ""); err == nil && by != nil {
				referenced = errno.New(errno.RowIsReferenced) // the other tables are still dropped
				continue
			}
		}
		switch {
		case err != nil && errno.IsNoSuchTable(err) || err == nil && source.View != nil:
			missing = append(missing, shown)
			continue
		case err != nil:
			return err
		}
		if isOrphan, _ := s.server.tables.IsOrphan(schema, t.Name); isOrphan { // dropTable reports an error
			s.warn("Warning", toMySQLError(errors.New(source.Table.Path+".frm was missing; DROP TABLE deletes the other files of that name")))
		}
		if err := s.dropTable(schema, t.Name); err != nil {
			return err
		}
	}
	if referenced != nil || len(missing) == 0 {
		return referenced
	}
	if !q.IfExists {
		return errno.New(errno.BadTableError, strings.Join(missing, ","))
	}
	for _, name := range missing {
		s.warn("Note", errno.New(errno.BadTableError, name))
	}
	return nil
}

// referencingKey returns another table's foreign key that prevents dropping the given table, or nil. Keys of tables in
// the database that is being dropped do not count.
func (s schemaChange) referencingKey(source *planner.Source, going string) (*disk.ForeignKeyError, error) {
	if !s.variables.ForeignKeyChecks {
		return nil, nil
	}
	all, err := s.referencingKeys(source)
	for _, by := range all {
		if by.Schema != going {
			return by, err
		}
	}
	return nil, err
}

// referencingKeys returns other tables' foreign keys that refer to the given table.
func (s schemaChange) referencingKeys(source *planner.Source) ([]*disk.ForeignKeyError, error) {
	r, ok := s.server.tables.Dir.(ddl.ForeignKeyCatalog)
	if !ok || source.Table == nil || !isInnoDB(source.Table) || s.tempTables[tempKey(source.Schema, source.Name)] == source {
		return nil, nil
	}
	return r.ReferencedBy(source.Table)
}

// foreignKeyCatalog returns a validator for a table's foreign keys, or nil if the table's engine does not support
// foreign keys.
func (s schemaChange) foreignKeyCatalog(t *disk.Table) *ddl.ForeignKeyValidator {
	r, ok := s.server.tables.Dir.(ddl.ForeignKeyCatalog)
	if !ok || !isInnoDB(t) {
		return nil
	}
	v := &ddl.ForeignKeyValidator{ForeignKeyCatalog: r, ChecksEnabled: s.variables.ForeignKeyChecks,
		Find: innodbFinder(s.findPermanentTable), Peek: innodbFinder(s.peekTable)}
	if s.locks.lockedTables != nil { // LOCK TABLES need not name the related tables, whose rows are not read
		v.Find = v.Peek
	}
	// If ALTER TABLE of a parent locks the children, it can deadlock with ALTER TABLE of a child. Under 8.4,
	// lockRelationships prevents that. A cluster keeps the locks, so that no DDL of a child enters the log while followers
	// copy the parent.
	tracks := s.evalSession.Personality.TracksForeignKeys()
	v.LocksChildren = tracks || s.server.replica != nil
	// Dumps, imports and masters may have older keys, which must still load.
	v.NeedsUniqueKey = tracks && v.ChecksEnabled && s.client.replicator == nil && s.variables.Text("restrict_fk_on_non_standard_key") == "ON"
	return v
}

// peekTable opens a table without keeping a lock. A table that cannot be opened may be in the middle of a RENAME or
// DROP, so peekTable then waits for its lock and tries again. After a deadlock, it tries again without the lock.
func (s schemaChange) peekTable(schema, name string) (*planner.Source, error) {
	if source, err := s.server.tables.Open(schema, name); err == nil {
		return source, nil
	}
	var brief []string
	if err := s.locks.manager.Acquire(&s.locks.owner, schema+"."+name, mdl.SharedRead, &brief); err != nil && !mdl.IsDeadlock(err) {
		return nil, err
	}
	defer s.locks.manager.Release(&s.locks.owner, &brief)
	return s.server.tables.Open(schema, name)
}

// innodbFinder restricts a function that opens tables and views to InnoDB's tables.
func innodbFinder(open func(schema, name string) (*planner.Source, error)) ddl.TableFinder {
	return func(schema, name string) (*disk.Table, error) {
		source, err := open(schema, name)
		if err != nil && errno.IsNoSuchTable(err) || err == nil && (source.View != nil || !isInnoDB(source.Table)) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		return source.Table, nil
	}
}

// lockForDrop is like lockExclusive, but also accepts a table whose data files cannot be read.
func (s schemaChange) lockForDrop(schema, name string) (*planner.Source, error) {
	source, err := s.lockExclusive(schema, name)
	if errno.IsTableFileError(err) {
		return s.server.tables.OpenDefinition(schema, name)
	}
	return source, err
}

// lockForRemoval is like lockForDrop, but accepts any damage, including a damaged or missing .frm file.
func (s schemaChange) lockForRemoval(schema, name string) (*planner.Source, error) {
	if isOrphan, err := s.server.tables.IsOrphan(schema, name); err != nil && !s.isTemporary(schema, name) {
		return nil, err
	} else if isOrphan && !s.isTemporary(schema, name) {
		if err := s.locks.acquireSchema(schema, mdl.SharedRead); err != nil {
			return nil, err
		}
		if err := s.acquireMDL(schema, name, name, mdl.Exclusive); err != nil {
			return nil, err
		}
		return s.server.tables.OpenForDrop(schema, name)
	}
	source, err := s.lockExclusive(schema, name)
	if tablecache.IsDamage(err) {
		return s.server.tables.OpenForDrop(schema, name)
	}
	if e, ok := err.(*errno.Error); ok && e.Code == errno.ParseError { // the error comes from a view's stored query
		return &planner.Source{Schema: schema, Name: name, View: &planner.View{Schema: schema}}, nil
	}
	return source, err
}

func (s schemaChange) dropTable(schema, name string) error {
	source, err := s.server.tables.OpenForDrop(schema, name)
	if err == nil {
		err = s.saveIntent()
	}
	if err != nil {
		return err
	}
	err = s.server.tables.Dir.MoveTriggers(fileNameOf(source), datadir.Name{}, nil, func() error {
		err := s.server.tables.Drop(source)
		if err == nil {
			s.server.tables.DropMemoryTable(source.Table.Path)
		}
		return err
	})
	return s.noteStep(definitionStep{Action: stepDrop, Schema: source.Schema, Name: source.Name}, err)
}

func fileNameOf(source *planner.Source) datadir.Name {
	return datadir.Name{Schema: source.Schema, Table: source.Name, Path: source.Table.Path}
}

// renameTable renames a permanent table or a view. It ignores temporary tables. The journal may be nil.
func (s schemaChange) renameTable(from, to *ast.TableName, restores bool, journal *datadir.RenameJournal) error {
	defer s.ignoreTemporary(s.resolveSchema(from.Schema), from.Name)()
	source, err := s.lockExclusive(s.resolveSchema(from.Schema), from.Name)
	if err != nil {
		return err
	}
	if err := s.checkReservedName(to.Name); err != nil && !datadir.IsReservedTableName(from.Name) { // ALTER TABLE's copy may always take the original table's name
		return err
	}
	if source.View != nil {
		if err := s.checkTableName(s.resolveSchema(to.Schema), to.Name); err != nil {
			return err
		}
		if restores {
			defer s.ignoreTemporary(s.resolveSchema(to.Schema), to.Name)()
		}
		return s.renameView(source, s.resolveSchema(to.Schema), to.Name, journal)
	}
	if err := s.reserveRenameTarget(to, false); err != nil {
		return err
	}
	if !restores {
		if err := s.server.tables.CheckNoOrphan(s.resolveSchema(to.Schema), to.Name, source.Table, nil); err != nil {
			return err
		}
	}
	triggers, err := s.server.tables.Dir.Triggers(fileNameOf(source))
	if err != nil {
		return err
	}
	renamed := *source.Table
	renamed.Schema, renamed.Name, renamed.Path = s.resolveSchema(to.Schema), to.Name, ""
	if len(triggers) > 0 && renamed.Schema != source.Schema {
		return errno.New(errno.TrgInWrongSchema)
	}
	if err := firstError(s.checkMergeMove(source, renamed.Schema), s.checkMovedConstraints(source.Table, renamed.Schema, to.Name)); err != nil && !restores {
		return err
	}
	if err := s.checkAsParent(source, source.Table, to); err != nil {
		return err
	}
	if err := journal.Add(source.Schema, source.Name, renamed.Schema, renamed.Name); err != nil {
		return err
	}
	if err = s.renameFiles(source, renamed.Schema, renamed.Name); err == nil && s.evalSession.Personality.RenamesLockedTables() {
		s.locks.lockedTables.Rename(source.Schema, source.Name, renamed.Schema, renamed.Name)
	}
	return err
}

// checkAsParent checks a table against the foreign keys that already refer to its new name. t is the definition that it will
// have then.
func (s schemaChange) checkAsParent(source *planner.Source, t *disk.Table, to *ast.TableName) error {
	r := s.foreignKeyCatalog(t)
	if r == nil {
		return nil
	}
	renamed := *t
	renamed.Schema, renamed.Name, renamed.Path = s.resolveSchema(to.Schema), to.Name, ""
	return r.ValidateAsParent(&renamed, errno.New(errno.ErrorOnRename, "./"+source.Table.Path, "./"+datadir.PathOf(renamed.Schema, renamed.Name), ddl.CannotAddConstraint))
}

// restoresName is an argument of renameTable. It means that the table gets back the name that it had before the
// statement, so the rename requires no privileges on the members of a MERGE table.
const restoresName = true

// renameFiles renames a base table and its triggers. Both names are locked.
func (s schemaChange) renameFiles(source *planner.Source, schema, name string) error {
	triggers, err := s.server.tables.Dir.Triggers(fileNameOf(source))
	if err != nil {
		return err
	}
	for i := range triggers { // a trigger's text names its table
		if t, err := s.compileTrigger(triggers[i], &planner.Source{Schema: schema, Name: name, Table: source.Table}); err == nil {
			triggers[i] = t.Trigger
		}
	}
	err = s.withoutCascades(func() error { return s.server.tables.Rename(source, schema, name, triggers) }, source)
	if errors.Is(err, disk.ErrDuplicateForeignKey) { // MySQL reports this as an existing table
		return errno.New(errno.TableExistsError, "./"+datadir.PathOf(schema, name))
	}
	return s.noteStep(definitionStep{Action: stepRename, Schema: source.Schema, Name: source.Name, ToSchema: schema, ToName: name}, err)
}

// reserveRenameTarget locks the new name of a table, and fails if the name is taken.
func (s schemaChange) reserveRenameTarget(to *ast.TableName, temporary bool) error {
	schema := s.resolveSchema(to.Schema)
	if temporary && s.tempTables[tempKey(schema, to.Name)] == nil {
		return nil
	}
	if err := s.checkTableName(schema, to.Name); err != nil {
		return err
	}
	if err := s.locks.acquire(schema+"."+to.Name, mdl.Exclusive); err != nil {
		return err
	}
	if err := s.checkNameUnused(schema, to.Name); err != nil || temporary {
		return firstError(err, errno.New(errno.TableExistsError, to.Name))
	}
	return s.noteExclusiveLock(schema, to.Name)
}

func (s schemaChange) truncateTable(name *ast.TableName) error {
	source, err := s.lockForDrop(s.resolveSchema(name.Schema), name.Name)
	if err != nil {
		return err
	}
	switch {
	case source.View != nil && s.locks.lockedTables != nil: // a view is not one of the locked base tables
		return errno.New(errno.TableNotLocked, source.Name)
	case source.View != nil:
		return errno.New(errno.NoSuchTable, source.Schema, source.Name)
	}
	if m, ok := source.Rows.(*memory.Table); ok {
		m.Truncate()
		return nil
	}
	if s.isTemporary(source.Schema, source.Name) {
		empty := *source.Table
		_, err = s.createTempTable(&empty, 0)
		return err
	}
	if isMergeTable(source.Table) {
		return s.truncateMergeChildren(source)
	}
	if by, err := s.referencingKey(source, ""); err != nil {
		return err
	} else if by != nil {
		return errno.New(errno.TruncateIllegalFk, frm.ConstraintText(by, true))
	}
	return s.truncateFiles(source)
}

// truncateFiles empties a locked permanent table.
func (s schemaChange) truncateFiles(source *planner.Source) error {
	err := s.server.tables.Discard(source, func() error { return s.server.tables.Dir.Truncate(source.Table) })
	return s.noteStep(definitionStep{Action: stepTruncate, Schema: source.Schema, Name: source.Name}, err)
}

// truncateMergeChildren empties the underlying tables of a MERGE table, if they all match its definition.
func (s schemaChange) truncateMergeChildren(source *planner.Source) error {
	rows, err := source.Rows.Scan(&disk.Scan{Index: -1})
	if err != nil {
		return err
	}
	rows.Close()
	children := tablecache.MergeChildren(source)
	for _, child := range children {
		if s.isTemporary(child.Schema, child.Table) { // truncateTable would empty the temporary table instead
			return errno.New(errno.NotSupportedYet, "TRUNCATE of a MERGE table while a temporary table hides one of its tables")
		}
		if _, err := s.lockForDrop(child.Schema, child.Table); err != nil { // all are locked before the first is emptied
			return err
		}
	}
	for i, child := range children {
		if err := s.truncateTable(&ast.TableName{Schema: child.Schema, Name: child.Table}); err != nil && i > 0 {
			return datadir.PartlyEmptiedError{Err: err}
		} else if err != nil {
			return err
		}
	}
	return nil
}
