package sql

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/recorder"
)

// These hooks ensure that DDL produces the same table on all replicas.

// followsClusterRules reports whether the session runs in a cluster, or replays a cluster's log for a restore.
func (s schemaChange) followsClusterRules() bool {
	r := s.client.replicator
	return s.server.replica != nil || r != nil && r.replay != nil && r.replay.options.Replica
}

func isMemoryTable(t *disk.Table) bool { return t.RowEngine() == disk.Memory }

// isReplicatedTable reports whether all replicas have a table's rows. They do for MyISAM tables too, such as the system
// tables.
func isReplicatedTable(source *planner.Source) bool {
	engine := source.Table.RowEngine()
	return (engine == disk.InnoDB || engine == disk.MyISAM) && !recorder.IsLogTable(source.Schema, source.Name)
}

// checkReplicatedRows refuses to store rows that only the leader would have. Such tables can exist: the mysql database
// may have CSV tables for the query logs, and RENAME can move them to any database.
func checkReplicatedRows(source *planner.Source) error {
	if source.Table.RowEngine() == disk.CSV && !recorder.IsLogTable(source.Schema, source.Name) {
		return errno.New(errno.NotSupportedYet, "changing the rows of a CSV table in a cluster")
	}
	return nil
}

// catalogTables are the system tables that the server writes itself. Those writes bypass the replication log, so the
// tables cannot use InnoDB, which refuses unlogged writes on a replica.
var catalogTables = []string{"user", "db", "tables_priv", "columns_priv", "procs_priv", "proxies_priv", "role_edges", "default_roles", "global_grants", "proc", "event", "plugin"}

// replicaEngine returns the engine that a cluster uses for a permanent table in place of the requested engine.
func (s schemaChange) replicaEngine(engine, schema, table string) (string, error) {
	switch known := disk.EngineNamed(ddl.CanonicalEngineName(engine)); {
	case known != disk.OtherEngine && known != disk.MyISAM && schema == mysqlSchema && slices.Contains(catalogTables, table):
		s.warn("Warning", errno.New(errno.WarnUsingOtherHandler, disk.MyISAM.String(), table))
		return disk.MyISAM.String(), nil
	case known == disk.OtherEngine || known == disk.InnoDB || known == disk.Memory || schema == mysqlSchema && (known == disk.MyISAM || known == disk.CSV):
		return engine, nil
	case known == disk.Merge:
		return "", errno.New(errno.NotSupportedYet, "MERGE tables in a cluster")
	}
	s.warn("Warning", errno.New(errno.WarnUsingOtherHandler, disk.InnoDB.String(), table))
	return disk.InnoDB.String(), nil
}

// withReplicatedEngine runs DDL with InnoDB substituted for any engine that is not replicated, whether the statement
// names that engine or uses it by default.
func (s schemaChange) withReplicatedEngine(statement ast.Statement, run func(ast.Statement) error) (err error) {
	var options *ast.TableOptions
	var table *ast.TableName
	switch q := statement.(type) {
	case *ast.CreateTable:
		if c := *q; !c.Temporary {
			statement, options, table = &c, &c.Options, c.Table
		}
	case *ast.AlterTable:
		if c := *q; !s.isTemporary(s.resolveSchema(c.Table.Schema), c.Table.Name) {
			statement, options, table = &c, &c.Options, c.Table
		}
	}
	if table == nil {
		return run(statement)
	}
	schema, standard := s.resolveSchema(table.Schema), s.variables.Engine
	defer func() { s.variables.Engine = standard }()
	create, creates := statement.(*ast.CreateTable)
	switch named := ddl.CanonicalEngineName(options.Engine) != ""; {
	case named:
		options.Engine, err = s.replicaEngine(options.Engine, schema, table.Name)
	case creates && create.Like == nil || options.Engine != "" && s.evalSession.Mode&eval.ModeNoEngineSubstitution == 0:
		s.variables.Engine, err = s.replicaEngine(standard, schema, table.Name)
	}
	if err != nil {
		return err
	}
	return run(statement)
}

// replicaLike is withReplicatedEngine for the definition that CREATE TABLE … LIKE has copied.
func (s schemaChange) replicaLike(t *disk.Table, temporary bool) (err error) {
	if s.followsClusterRules() && !temporary {
		t.Engine, err = s.replicaEngine(t.Engine, t.Schema, t.Name)
	}
	return err
}

// lockMissing locks the names of the nonexistent tables in a DROP statement. Otherwise such a table could be created
// and logged before the DROP is logged, and followers would drop it.
func (rs *replicaSession) lockMissing(tables []*ast.TableName) error {
	s := rs.session
	for _, t := range tables {
		schema := s.resolveSchema(t.Schema)
		if _, err := s.server.tables.ResolveName(schema, t.Name); len(tables) == 1 || !errno.IsNoSuchTable(err) || s.isTemporary(schema, t.Name) || s.locks.lockedTables != nil {
			continue
		}
		if err := firstError(s.locks.beginWrite(), s.locks.acquire(schema+"."+t.Name, mdl.Exclusive)); err != nil {
			return err
		}
	}
	return nil
}

// prepareDefinition takes the additional locks that a leader needs for DDL, and adds them to the list `held`.
func (rs *replicaSession) prepareDefinition(statement ast.Statement, held *[]string) error {
	switch q := statement.(type) {
	case *ast.DropTable:
		if q.Temporary {
			return nil
		}
		if err := rs.lockParents(q.Tables, nil, held); err != nil {
			return err
		}
		return rs.lockMissing(q.Tables)
	case *ast.DropView:
		return rs.lockMissing(q.Views)
	case *ast.Truncate:
		return rs.lockParents([]*ast.TableName{q.Table}, nil, held)
	case *ast.RenameTable:
		var tables []*ast.TableName
		for _, pair := range q.Pairs {
			tables = append(tables, pair[0])
		}
		if err := rs.lockChildren(tables, held); err != nil {
			return err
		}
		return rs.lockParents(tables, nil, held)
	case *ast.DropSchema:
		var tables []*ast.TableName
		names, _ := rs.server.tables.Names(q.Name) // on an error, the statement itself reports it
		for _, name := range names {
			tables = append(tables, &ast.TableName{Schema: q.Name, Name: name})
		}
		return rs.lockParents(tables, nil, held)
	case *ast.AlterTable:
		if slices.ContainsFunc(q.Specs, func(c ast.AlterSpec) bool { return c.Kind == ast.RenameTo }) {
			if err := rs.lockChildren([]*ast.TableName{q.Table}, held); err != nil {
				return err
			}
		}
		var added []*ast.TableName
		for _, c := range q.Specs {
			if c.Kind == ast.AddForeignKey {
				added = append(added, &ast.TableName{Schema: cmp.Or(c.Foreign.Table.Schema, q.Table.Schema), Name: c.Foreign.Table.Name})
			}
		}
		if added != nil || q.Ignore || slices.ContainsFunc(q.Specs, func(c ast.AlterSpec) bool {
			return c.Kind == ast.DropForeignKey || c.Kind == ast.DropConstraint || c.Kind == ast.RenameTo || c.Column.AutoIncrement // a cascaded delete would leave a gap in the AUTO_INCREMENT values
		}) {
			return rs.lockParents([]*ast.TableName{q.Table}, added, held)
		}
	}
	return nil
}

// lockParents blocks other sessions' updates and deletes in every table from which a foreign key can cascade, directly
// or indirectly, to the tables that the DDL changes (`children`). The parameter `more` lists the tables that the DDL
// adds as parents.
//
// The locks are needed because a cascade takes no metadata lock on the child. A cascade could therefore run after the
// DDL but be logged before the DDL, and would then not match the followers' table definitions.
func (rs *replicaSession) lockParents(children, more []*ast.TableName, held *[]string) error {
	s, seen := rs.session, map[string]bool{}
	for i, tables := 0, slices.Concat(children, more); i < len(tables); i++ {
		schema, name := s.resolveSchema(tables[i].Schema), tables[i].Name
		key, isChild := schema+"."+name, i < len(children)
		if seen[key] || isChild && s.isTemporary(schema, name) {
			continue
		}
		seen[key] = true
		var brief []string
		err := s.locks.beginWrite()
		if err == nil && isChild {
			err = s.locks.manager.Acquire(&s.locks.owner, key, mdl.SharedRead, &brief)
		} else if err == nil {
			err = s.locks.manager.Acquire(&s.locks.owner, key, mdl.ReadLocal, held)
		}
		if err != nil {
			return err
		}
		tables = append(tables, s.server.parentsOf(schema, name)...)
		s.locks.manager.Release(&s.locks.owner, &brief)
	}
	return nil
}

// lockChildren locks the tables whose foreign keys refer to the given parents, so that no parent is renamed during an
// ALTER TABLE of its child. Otherwise the steps that ALTER TABLE logs would have the parent's old name in their foreign
// keys.
func (rs *replicaSession) lockChildren(parents []*ast.TableName, held *[]string) error {
	s := rs.session
	for _, t := range parents {
		schema := s.resolveSchema(t.Schema)
		keys, _ := rs.dir.ReferencedBy(&disk.Table{Schema: schema, Name: t.Name, Path: datadir.PathOf(schema, t.Name)}) // on an error, the statement itself reports it
		for _, by := range keys {
			if disk.IsAlterCopy(by.Table) || by.Schema == schema && by.Table == t.Name || s.isTemporary(schema, t.Name) {
				continue
			}
			key, mode, list := by.Schema+"."+by.Table, mdl.Upgradable, held
			if s.locks.lockedTables.Needs(key) { // an owner has one lock for each key, and this one must block writers until UNLOCK TABLES; it also blocks other READ locks
				mode, list = mdl.SharedNoWrite, &s.locks.owner.TransactionLocks
			}
			if err := firstError(s.locks.beginWrite(), s.locks.manager.Acquire(&s.locks.owner, key, mode, list)); err != nil {
				return err
			}
		}
	}
	return nil
}

// cascadesLock names a lock that ALTER TABLE takes when it replaces a table, and holds until the statement's entry is
// committed. Unlike lockParents, it lets the parents be changed during the long part of the work.
func cascadesLock(t *disk.Table) string { return "cascades to " + t.Path }

// holdCascades is called before ALTER TABLE replaces a definition. At that point no open transaction has cascaded to
// the table.
func (s schemaChange) holdCascades(t *disk.Table) error {
	if s.notedSteps() == nil {
		return nil
	}
	return s.locks.manager.Acquire(&s.locks.owner, cascadesLock(t), mdl.Exclusive, &s.binlog.ddl.held)
}

// TakeCascades implements recorder.Host. If ALTER TABLE has just replaced a table that a cascade changed, TakeCascades
// waits until the new definition is in the log. It omits changes to the temporary copy of a running ALTER TABLE,
// because followers build their own copy later.
func (l *sessionLog) TakeCascades() ([]disk.CascadedChange, error) {
	s := l.session
	all := s.txn.TakeCascades()
	changes := slices.DeleteFunc(all, func(c disk.CascadedChange) bool { return disk.IsAlterCopy(c.Table.Name) })
	if r := s.server.replica; len(changes) < len(all) && r != nil {
		r.copyCascades.Add(1)
	}
	var seen []*disk.Table
	for _, c := range changes {
		if slices.Contains(seen, c.Table) {
			continue
		}
		var held []string
		if err := s.locks.manager.Acquire(&s.locks.owner, cascadesLock(c.Table), mdl.SharedRead, &held); err != nil {
			return nil, err
		}
		s.locks.manager.Release(&s.locks.owner, &held)
		seen = append(seen, c.Table)
	}
	return changes, nil
}

// parentsOf returns the tables that a table's foreign keys refer to. A table that cannot be opened has none.
func (s *Server) parentsOf(schema, name string) (parents []*ast.TableName) {
	source, err := s.tables.Open(schema, name)
	if err != nil || source.Table == nil || !isInnoDB(source.Table) {
		return nil
	}
	if d, ok := source.Rows.(disk.Describer); ok {
		if details, err := d.Details(); err == nil {
			for _, key := range details.ForeignKeys {
				parents = append(parents, &ast.TableName{Schema: cmp.Or(key.Schema, schema), Name: key.Table})
			}
		}
	}
	return parents
}

// pinAlter makes ALTER TABLE deterministic across replicas: followers use the leader's time, insert_id, max_sort_length
// and AUTO_INCREMENT counter. details may be nil.
func (s schemaChange) pinAlter(details *disk.Details) {
	switch f := s.client.replicator; {
	case s.replica != nil:
		note := &s.replica.note
		if note.InsertID, note.SortLength = s.variables.InsertID, s.variables.SortLength; details != nil {
			note.Counter = details.AutoIncrement
		}
	case f != nil && f.note != nil:
		s.variables.InsertID, s.variables.SortLength = f.note.InsertID, cmp.Or(f.note.SortLength, s.variables.SortLength)
		if s.evalSession.Now = time.Unix(0, f.note.Now).In(s.evalSession.Zone); details != nil {
			details.AutoIncrement = f.note.Counter
		}
	}
}

// replicaCopyOrder returns the order in which ALTER TABLE must copy rows. If a table has no key, each replica stores
// its rows in a different order. Without a fixed order the replicas would assign different AUTO_INCREMENT values, or
// keep different duplicates. With likeRC1 the order is that of release 1.0.0-rc1, which does not always prevent this.
func (s schemaChange) replicaCopyOrder(source *planner.Source, d *ddl.Builder, ordered []ast.OrderItem, ignore, likeRC1 bool) ([]ast.OrderItem, error) {
	if !s.followsClusterRules() || s.isTemporary(source.Schema, source.Name) {
		return ordered, nil
	}
	if s.server.replica != nil && !isReplicatedTable(source) && isReplicatedTable(&planner.Source{Schema: source.Schema, Name: source.Name, Table: &d.Table}) && source.Rows.Count() > 0 {
		return nil, errno.New(errno.NotSupportedYet, "converting a table whose rows only the leader has; use CREATE TABLE ... SELECT")
	}
	numbers := slices.ContainsFunc(d.Table.Columns, func(c disk.Column) bool { return c.Check == disk.CheckAutoIncrement })
	isOrdered, digest := isClusteredByKey(source.Table), "UNHEX(MD5(%s))" // binary, so that collation_connection does not matter
	if likeRC1 {                                                          // that release takes a key on a prefix for a clustered key
		isOrdered, digest = source.Table.RowEngine() == disk.InnoDB && ddl.HasNotNullUniqueKey(source.Table), "MD5(%s)"
	}
	if !numbers && !ignore || isOrdered {
		return ordered, nil
	}
	var byValue, byBytes []string // values can be equal in a collation and still differ in their bytes
	for i := range source.Table.Columns {
		if source.Table.Columns[i].Functional {
			continue
		}
		name := frm.QuoteIdentifier(source.Table.Columns[i].Name)
		byValue, byBytes = append(byValue, name), append(byBytes, fmt.Sprintf(digest, name))
	}
	q, _, err := parser.Parse([]byte("DELETE FROM t ORDER BY "+strings.Join(append(byValue, byBytes...), ",")), s.server.viewDialect)
	if err != nil {
		return nil, err
	}
	return append(slices.Clip(ordered), q.(*ast.Delete).Order...), nil
}
