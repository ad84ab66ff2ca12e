package sql

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/privilege"
)

// checkWritable fails if read_only is on and the session lacks SUPER, or if super_read_only is on.
func (s *Session) checkWritable() error {
	switch g := s.server.variables; {
	case s.onlyReads():
	case g.Number("read_only") == 0:
		return nil
	case g.Text("super_read_only") == "ON" && !s.client.worksForServer():
		return errno.New(errno.OptionPreventsStatement, "--super-read-only")
	case s.HasSuper():
		return nil
	}
	return errno.New(errno.OptionPreventsStatement, "--read-only")
}

// checkMayChange is like checkWritable, but also fails in a READ ONLY transaction.
func (s *Session) checkMayChange() error {
	if s.txn.IsReadOnly() && s.client.replicator == nil {
		return errno.New(errno.CantExecuteInReadOnlyTransaction)
	}
	return s.checkWritable()
}

// checkReadOnly refuses a statement that read_only forbids.
func (s *Session) checkReadOnly(statement ast.Statement) error {
	if _, reads := statement.(*ast.SelectStatement); reads {
		return nil
	}
	if err := s.checkMayChange(); err != nil && (s.writesPermanentData(statement) || s.onlyReads() && ast.PropertiesOf(statement).Has(ast.ChangesReplication)) {
		return err
	}
	return nil
}

// checkLockingReads refuses SELECT … FOR UPDATE of a permanent table if read_only forbids changing that table.
func (s *Session) checkLockingReads(p *planner.Planner) error {
	for _, t := range p.TablesForUpdate() {
		if err := s.checkMayChange(); err == nil || !s.isTemporary(t.Schema, t.Name) && !sameName(t.Schema, "information_schema") {
			return err
		}
	}
	return nil
}

// writesPermanentData reports whether a statement changes anything other than temporary tables, or locks a table for
// such a change.
func (s *Session) writesPermanentData(statement ast.Statement) bool {
	permanent := func(t *ast.TableName) bool { return !s.isTemporary(s.resolveSchema(t.Schema), t.Name) }
	switch q := statement.(type) {
	case *ast.Insert, *ast.LoadData, *ast.AlterTable, *ast.Truncate:
		_, tables := privilege.Targets(statement)
		return slices.ContainsFunc(tables, permanent)
	case *ast.Update, *ast.Delete:
		return false // checked in openWriter, when the plan has resolved aliases and columns
	case *ast.CreateTable:
		return !q.Temporary
	case *ast.DropTable:
		return !q.Temporary && slices.ContainsFunc(q.Tables, permanent)
	case *ast.LockTables:
		return slices.ContainsFunc(q.Tables, func(t ast.LockedTable) bool { return t.Write && permanent(t.Table) })
	case *ast.Admin:
		storesStatistics := q.Action == ast.AdminAnalyze && s.evalSession.Personality.HasDictionaryCatalog() && !s.onlyReads() && !s.txn.IsReadOnly()
		return (q.Action == ast.AdminOptimize || q.Action == ast.AdminRepair || storesStatistics) && slices.ContainsFunc(q.Tables, permanent)
	case *ast.SetStatement:
		return slices.ContainsFunc(q.Items, func(a ast.Assignment) bool { return a.Kind == ast.AssignPassword })
	}
	return ast.PropertiesOf(statement).Has(ast.ChangesData)
}

// awaitWriters is called before read_only or super_read_only is turned on. It waits until other sessions have unlocked
// their tables and finished their write statements.
func (s setStatement) awaitWriters(variable string) error {
	if s.server.variables.Text(variable) == "ON" {
		return nil
	}
	return s.locks.acquireGlobalRead(&s.locks.owner.StatementLocks)
}
