package sql

import (
	"maps"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/admin"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/recorder"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An adminHost adapts a Session for package admin, which reads tables without a query.
type adminHost struct{ session *Session }

func (r adminHost) Warn(level string, e *errno.Error) { r.session.warn(level, e) }
func (r adminHost) SaveStatistics() error             { return r.session.server.tables.SaveStatistics() }
func (r adminHost) NullsEqual() bool {
	return r.session.variables.Text("myisam_stats_method") == "nulls_equal"
}

func (r adminHost) Find(schema, name string) (*planner.Source, error) {
	return r.session.Find(schema, name)
}

func (r adminHost) CheckView(view *planner.Source) (warnings []string, err error) {
	defer func(warn func(string, *errno.Error)) { r.session.evalSession.Warn = warn }(r.session.evalSession.Warn)
	r.session.evalSession.Warn = func(_ string, e *errno.Error) { warnings = append(warnings, e.Text) }
	_, err = r.session.planView(view)
	return warnings, err
}

func (r adminHost) Rebuild(schema, name string) (warnings []string, err error) {
	if r.session.isTemporary(schema, name) {
		return nil, admin.ErrTemporaryTable
	}
	source, err := r.session.schemaChange().lockForDrop(schema, name)
	if err != nil {
		return nil, err
	}
	if source.View == nil && source.Table.Kind() == disk.MyISAM {
		r.noteRepair(schema, name)
	}
	if warnings, err = r.session.server.tables.Rebuild(schema, name); len(warnings) > 0 && source.Table.Kind() != disk.MyISAM { // partitions
		r.noteRepair(schema, name)
	}
	return warnings, err
}

// noteRepair records, for a later restore, that a repair may drop rows or accept damaged ones. Replaying REPAIR TABLE
// would not repeat that change, because it would find no damage.
func (r adminHost) noteRepair(schema, name string) {
	if !recorder.IsLogTable(schema, name) {
		r.session.server.NoteUnloggedChange("REPAIR TABLE has rebuilt " + schema + "." + name + " from the readable contents of its files")
	}
}

// Mend repairs a damaged MyISAM, CSV or ARCHIVE table. It holds an exclusive lock only during the repair.
func (r adminHost) Mend(schema, name string) (warnings []string, err error) {
	dir, ok := r.session.server.tables.Dir.(*datadir.Dir)
	source, err := r.session.Find(schema, name)
	if errno.IsTableFileError(err) {
		source, err = r.session.server.tables.OpenDefinition(schema, name)
	}
	if err != nil || !ok || source.View != nil || r.session.isTemporary(schema, name) || !dir.IsSuspect(source.Table) {
		return nil, err
	}
	if r.session.replica != nil && source.Table.Kind() != disk.CSV { // a repair would keep wrong values or lose rows on this replica only; CSV tables are exempt, as they are local logs
		if !dir.HasMismatch(source.Table) {
			return nil, nil
		}
		refusal := errno.New(errno.CrashedOnUsage, name).Of(source.Table.Path)
		refusal.Text += "; in a cluster, `panda cluster slots --check` replaces this replica with a copy of a good one"
		return nil, refusal
	}
	if err = r.session.txn.Commit(); err != nil {
		return nil, err
	}
	r.session.releaseTransactionMDL() // two sessions that upgrade their locks would deadlock
	defer r.session.releaseTransactionMDL()
	if source, err = r.session.schemaChange().lockForDrop(schema, name); err != nil || source.View != nil {
		return nil, err
	}
	err = r.session.server.tables.Rewrite(source, func() (err error) {
		if warnings, err = dir.Mend(source.Table); len(warnings) > 0 {
			r.noteRepair(schema, name)
		}
		return err
	})
	return warnings, err
}

func (r adminHost) Protect(source *planner.Source) error {
	dir, ok := r.session.server.tables.Dir.(*datadir.Dir)
	if !ok || r.session.isTemporary(source.Schema, source.Name) || r.session.server.isVirtual(source.Schema) {
		return nil
	}
	return dir.Protect(source.Table, source.Rows)
}

// ReclaimSpace rewrites a MyISAM table that has deleted or fragmented rows. It holds an exclusive lock only during the
// rewrite.
func (r adminHost) ReclaimSpace(schema, name string) (rewritten bool, err error) {
	source, err := r.session.Find(schema, name)
	if err != nil || r.session.replica != nil || r.session.isTemporary(schema, name) || !mayBeScattered(source) {
		return false, err
	}
	if err = r.session.txn.Commit(); err != nil { // reading the statement's earlier tables may have begun a transaction
		return false, err
	}
	r.session.releaseTransactionMDL() // two sessions that upgrade their locks would deadlock
	defer r.session.releaseTransactionMDL()
	if source, err = r.session.lockExclusive(schema, name); err != nil || !mayBeScattered(source) {
		return false, err
	}
	return true, r.session.server.tables.Optimize(source, r.session.evalSession.Killed)
}

// mayBeScattered reports whether a MyISAM table has deleted or fragmented rows. It is always true for a
// partitioned table.
func mayBeScattered(source *planner.Source) bool {
	d, ok := source.Rows.(disk.Describer)
	if !ok || source.View != nil || source.Table.RowEngine() != disk.MyISAM {
		return false
	}
	details, err := d.Details()
	return err == nil && (details.Scattered || len(source.Table.Partitions) > 0)
}

func (r adminHost) ClientError(err error) *errno.Error { return toMySQLError(err) }

func (r adminHost) Planner(parameters []values.Value) *planner.Planner {
	return newCheckingPlanner(r.session, parameters)
}

func (r adminHost) Frame(p *planner.Planner, parameters []values.Value) *eval.Context {
	return r.session.newEvalContext(p, parameters)
}

func (r adminHost) ScanTable(source *planner.Source, scan *disk.Scan, each func(*disk.Row) error) error {
	return r.withDataLock(source, func() error { return r.scan(source, scan, each) })
}

func (r adminHost) ScanIndexes(source *planner.Source, indexes []int, each func(index int, row *disk.Row) error) error {
	scanAll := func() error {
		for _, i := range indexes {
			if err := r.scan(source, &disk.Scan{Index: i}, func(row *disk.Row) error { return each(i, row) }); err != nil {
				return err
			}
		}
		return nil
	}
	if source.Table.Transactional() {
		return r.session.txn.WithSnapshot(scanAll)
	}
	return r.withDataLock(source, scanAll)
}

// withDataLock keeps writers out of a non-transactional table while the callback reads it.
func (r adminHost) withDataLock(source *planner.Source, read func() error) error {
	if !source.Table.Transactional() && r.session.locks.lockedTables == nil && !r.session.isTemporary(source.Schema, source.Name) {
		defer r.session.locks.releaseData()
		if err := r.session.locks.lockOneTable(source, dataRead); err != nil {
			return err
		}
	}
	return read()
}

func (r adminHost) scan(source *planner.Source, scan *disk.Scan, each func(*disk.Row) error) error {
	c, err := r.session.txn.Scan(source.Rows, scan, disk.LockNone)
	if err != nil {
		return err
	}
	defer c.Close()
	for !isClosed(r.session.evalSession.Killed) {
		row, err := c.Next()
		if err == nil && row != nil {
			err = each(row)
		}
		if err != nil || row == nil {
			return err
		}
	}
	return disk.ErrKilled
}

// execHandler executes HANDLER … OPEN, READ and CLOSE.
func (s *Session) execHandler(q *ast.Handler, parameters []values.Value, out Output) error {
	name := q.Table.Alias
	if name == "" {
		name = q.Table.Name
	}
	h := s.handlers[name]
	switch {
	case q.Open && h != nil:
		return errno.New(errno.NonuniqTable, name)
	case q.Open:
		opened, err := admin.OpenHandler(adminHost{s}, s.resolveSchema(q.Table.Schema), q.Table.Name)
		if err != nil {
			return err
		}
		if s.handlers == nil {
			s.handlers = map[string]*admin.Handler{}
		}
		s.handlers[name] = opened
		return s.sendOK(nil, out)
	case h == nil:
		return errno.New(errno.UnknownTable, name, "HANDLER")
	case q.Close:
		delete(s.handlers, name)
		return s.sendOK(nil, out)
	}
	return s.inTransaction(func() error {
		if err := h.Read(adminHost{s}, q, parameters, out); err != nil {
			return err
		}
		return out.End(s.okStatus())
	})
}

// closeHandlers closes the session's HANDLERs of a table, as DDL and table maintenance do.
func (s *Session) closeHandlers(schema, name string) {
	maps.DeleteFunc(s.handlers, func(_ string, h *admin.Handler) bool { return h.IsOnTable(schema, name) })
}

// execAdmin executes a table maintenance statement.
func (s *Session) execAdmin(q *ast.Admin, out Output) error {
	if err := s.client.requireSchemas(s.schema, q.Tables); err != nil {
		return err
	}
	var columns []Column
	var rows [][]values.Value
	var err error
	if q.Action == ast.AdminChecksum { // it is part of the open transaction, and locks rows under SERIALIZABLE
		err = s.inTransaction(func() (err error) {
			columns, rows, err = admin.ChecksumTables(adminHost{s}, q, s.schema)
			return err
		})
	} else {
		for _, t := range q.Tables {
			s.closeHandlers(s.resolveSchema(t.Schema), t.Name)
		}
		columns, rows, err = admin.MaintainTables(adminHost{s}, q, s.schema)
	}
	if ast.PropertiesOf(q).Has(ast.CommitsImplicitly) || s.txn.CommitsAfterStatement() { // reading the tables may have begun a transaction
		err = firstError(err, s.txn.Commit())
	}
	if s.txn.ActivateIfUsed(); err != nil {
		return err
	}
	return s.sendRows(out, columns, rows...)
}

// needsSchema reports whether the client's statements must select or name a database. Release 1.0.0-rc1 logged statements
// that did neither, so a replayed one need not.
func (c *Client) needsSchema() bool { return c.replicator == nil }

// requireSchemas refuses a table name without a database if none is selected.
func (c *Client) requireSchemas(selected string, tables []*ast.TableName) error {
	for _, t := range tables {
		if t.Schema == "" && selected == "" && c.needsSchema() {
			return errno.New(errno.NoDbError)
		}
	}
	return nil
}

// execHelp executes HELP.
func (s *Session) execHelp(q *ast.Help, out Output) error {
	s.stmt.inShow = true // LOCK TABLES need not name the help tables
	defer func() { s.stmt.inShow = false }()
	var columns []Column
	var rows [][]values.Value
	wasIdle := !s.txn.Active()
	err := s.inTransaction(func() (err error) {
		columns, rows, err = admin.Help(adminHost{s}, q)
		return err
	})
	if wasIdle && s.txn.Active() { // without autocommit, HELP must not open a transaction
		err = firstError(err, s.txn.EndNonTransactional())
	}
	if err != nil {
		return err
	}
	return s.sendRows(out, columns, rows...)
}
