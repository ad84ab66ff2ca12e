package sql

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/dml"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// planInsert returns the cached plan of an INSERT, or builds a new plan. The target table is already locked.
func (s insertStatement) planInsert(q *ast.Insert, parameters []values.Value) (*cachedPlan, error) {
	if k, _ := s.session.lookupPlan(q, parameters); k != nil {
		return k, nil
	}
	start, p := s.session.startPlan(q), s.session.newPlanner(parameters)
	if err := s.session.materializeDerived(p, q, parameters); err != nil {
		p.Close()
		return nil, err
	}
	i, source, err := s.buildInsertPlan(p, q)
	if err != nil {
		p.Close()
		return nil, err
	}
	k := &cachedPlan{planDependencies: start.planDependencies, insertion: i, planner: p, sources: []*planner.Source{source}}
	if s.session.mayCache(start) && len(s.session.plans.openedTables) <= 1 && i.Cacheable() && s.session.isPlainTable(source) {
		s.session.plans.add(q, k, parameters)
	}
	return k, nil
}

func (s insertStatement) buildInsertPlan(p *planner.Planner, q *ast.Insert) (i *dml.Insert, source *planner.Source, err error) {
	if source, err = s.session.Find(s.session.resolveSchema(q.Table.Schema), q.Table.Name); err != nil {
		return nil, nil, err
	}
	target, q, checks, err := s.insertTarget(p, source, q)
	if err != nil {
		return nil, nil, err
	}
	source = target.Table.Source
	if q.Delayed && q.Query == nil && isInnoDB(source.Table) && !s.ignoresDelayed() {
		return nil, nil, errno.New(errno.DelayedNotSupported, source.Name)
	}
	i, err = dml.NewInsert(p, target, q, checks)
	return i, source, err
}

// ignoresDelayed reports whether INSERT DELAYED is treated as a plain INSERT for every engine. MySQL 5.5 does so in
// functions and triggers, on a slave, and while statements are logged as text.
func (s insertStatement) ignoresDelayed() bool {
	s.session.plans.markUncacheable()
	return s.session.evalSession.Personality.IgnoresDelayed() || s.session.calls.inSubStatement() ||
		s.session.client.replicator != nil || s.session.binlog != nil && s.session.variables.BinaryLog && s.session.variables.BinlogFormat == variables.FormatStatement
}

// insertTarget checks the privileges for an INSERT. If the target is a view, it rewrites the statement to use the base
// table.
func (s insertStatement) insertTarget(p *planner.Planner, source *planner.Source, q *ast.Insert) (target *planner.InsertTarget, _ *ast.Insert, checks []dml.ViewCondition, err error) {
	defer func(client planner.PrivilegeChecker) { p.Privileges = client }(p.Privileges)
	if source.View != nil {
		find := func(schema, name string) (*planner.Source, error) { return s.session.OpenTable(schema, name, "") }
		if source, q, checks, err = dml.ResolveViewInsert(find, p, source, q); err != nil {
			return nil, nil, nil, err
		}
		s.session.plans.markUncacheable() // a cached plan would not lock the base table
	}
	if err = p.CheckInsertPrivileges(source, source.Table.Columns, q); err == nil {
		target, err = p.NewInsertTarget(source, q.Table)
	}
	return target, q, checks, err
}

// execInsert executes INSERT and REPLACE.
func (s insertStatement) execInsert(q *ast.Insert, parameters []values.Value, out Output) error {
	k, err := s.planInsert(q, parameters)
	if err != nil {
		return err
	}
	source, p, x := k.sources[0], k.planner, dml.NewExecution()
	defer x.End(k.isCached)
	defer p.Close()
	i, ctx := x.NewInsert(k.insertion), bindContext(s.session, &x.Context, p, parameters)
	defer executor.ReleaseDerivedTables(ctx)
	w, err := openWriterIn(s.session, x.NewWriter(), ctx, source, source.Name, writeLockMode(q), q.Ignore)
	if err == nil {
		w.NamedParts, err = source.PartsNamed(q.Table.Partitions)
	}
	if err != nil {
		return err
	}
	if i.Begin(w); q.Query != nil && s.session.txn.CommitsAfterStatement() {
		s.session.allowBulkLoad(i)
	}
	if err := s.session.inTransaction(i.Run); err != nil {
		return err
	}
	if q.Query != nil && !q.Query.Selects[0].CalcFoundRows {
		s.session.evalSession.FoundRows = int64(i.Records)
	}
	return s.session.sendInsertResult(i, out)
}

// allowBulkLoad lets a statement fill an empty table bottom up. The statement must commit at its end, and it must be
// impossible for a stored program to read the table meanwhile.
func (s *Session) allowBulkLoad(i *dml.Insert) {
	if !s.stmt.callsFunction && !s.calls.inSubStatement() {
		i.AllowBulkLoad()
	}
}

// sendInsertResult sends the row count and the insert ID.
func (s *Session) sendInsertResult(i *dml.Insert, out Output) error {
	s.stmt.status = s.newStatus()
	st := &s.stmt.status
	n, made := i.InsertID()
	if s.client.FoundRows {
		i.CountFoundRows()
	}
	st.Affected, st.Info = i.Copied, i.Info(s.variables.SQLWarnings)
	switch st.InsertID = n; {
	case made && i.HidesAutoIncrement:
	case made:
		s.variables.LastInsertID, s.evalSession.LastInsertID, s.generatedInsertID = n, n, true
	case s.evalSession.LastInsertSet:
		st.InsertID = s.evalSession.LastInsertID
	}
	s.evalSession.RowCount = int64(st.Affected)
	return out.End(st)
}
