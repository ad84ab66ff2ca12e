package sql

import (
	"errors"
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/dml"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// execUpdate executes a single-table or multi-table UPDATE.
func (s *Session) execUpdate(q *ast.Update, parameters []values.Value, out Output) error {
	k, err := s.planUpdateOrDelete(q, parameters, func(p *planner.Planner) (*planner.ModifyPlan, error) {
		plan, err := p.PlanModify(q.From, q.Where, q.Set, q.Order, q.Limit)
		return plan, strictDateError(s, err, q.Ignore)
	})
	if err != nil {
		return err
	}
	plan, p, x := k.change, k.planner, dml.NewExecution()
	defer x.End(k.isCached)
	defer p.Close()
	if err := s.dmlState.CheckSafeUpdates(s.Find, s.schema, plan, q.From, "UPDATE", q.Limit, q.Limit != nil); err != nil {
		return err
	}
	ctx := bindContext(s, &x.Context, p, parameters)
	changed, lock := make([]*planner.Table, 0, 1), plan.UpdateLock()
	for _, set := range plan.Assignments {
		set.Table.Lock = lock
		if !slices.Contains(changed, set.Table) {
			changed = append(changed, set.Table)
		}
	}
	writers := make([]*dml.Writer, 0, 1)
	for _, t := range changed {
		w, err := openWriterIn(s, x.NewWriter(), ctx, t.Source, t.Alias, mdl.SharedWrite, q.Ignore)
		if err != nil {
			return err
		}
		w.MultiRow, w.NamedParts = true, t.NamedParts
		writers = append(writers, w)
	}
	u := x.NewUpdate(plan, k.key, changed, writers)
	if err := s.inTransaction(u.Run); err != nil {
		return err
	}
	s.stmt.status = s.newStatus()
	st := &s.stmt.status
	st.Affected = u.Changed
	if s.client.FoundRows {
		st.Affected = u.Matched
	}
	if s.evalSession.LastInsertSet { // LAST_INSERT_ID(expr) implements sequences
		st.InsertID = s.evalSession.LastInsertID
	}
	s.evalSession.RowCount = int64(st.Affected)
	if u.Searched {
		warned := s.dmlState.WarningCount
		if len(plan.Select.Tables) > 1 { // MySQL 5.5 counts only truncations here
			warned = s.dmlState.TruncationCount
		}
		if st.Info = "Rows matched: 1  Changed: 1  Warnings: 0"; u.Matched != 1 || u.Changed != 1 || warned != 0 {
			st.Info = fmt.Sprintf("Rows matched: %d  Changed: %d  Warnings: %d", u.Matched, u.Changed, warned)
		}
	}
	return out.End(st)
}

// materializeDerived runs the derived tables of a statement before it is planned, as MySQL 5.5 does.
func (s *Session) materializeDerived(p *planner.Planner, tree ast.Statement, parameters []values.Value) error {
	parts := ast.AsQuery(tree)
	if create, ok := tree.(*ast.CreateTable); ok {
		parts = create.Query
	}
	p.DeclareExpressions(parts)
	if !ast.HasDerivedTables(parts) {
		return nil
	}
	if s.plans.markUncacheable(); !s.calls.inSubStatement() && !s.stmt.atomic {
		s.txn.BeginEarly()
	}
	if err := s.lockData(); err != nil { // otherwise the statement would hold row locks while it waits for a table
		return err
	}
	if s.withMaterialization(p, parameters); s.evalSession.Personality.RejectsInvalidValues() && obeysStrictMode(tree) {
		materializeStrictly(p)
	}
	return p.MaterializeDerived(parts)
}

// obeysStrictMode reports whether a statement is a write without IGNORE.
func obeysStrictMode(tree ast.Statement) bool {
	switch q := tree.(type) {
	case *ast.Insert:
		return !q.Ignore
	case *ast.Update:
		return !q.Ignore
	case *ast.Delete:
		return !q.Ignore
	case *ast.CreateTable:
		return !q.Ignore
	}
	return false
}

// materializeStrictly applies strict mode to the derived tables that run before the statement has a dml.Writer.
func materializeStrictly(p *planner.Planner) {
	materialize := p.Materialize
	p.Materialize = func(q *planner.Query, t *disk.Table) (rows disk.OpenTable, err error) {
		if q.ComputesSurplus() {
			return materialize(q, t)
		}
		err = p.Session.Strictly(func() (err error) {
			rows, err = materialize(q, t)
			return err
		})
		return rows, err
	}
}

// deletesFrom returns the tables that a DELETE reads.
func deletesFrom(q *ast.Delete) ast.TableRef {
	if q.From == nil {
		return q.Tables[0]
	}
	return q.From
}

// execDelete executes a single-table or multi-table DELETE.
func (s *Session) execDelete(q *ast.Delete, parameters []values.Value, out Output) error {
	if q.MultiTable && s.schema == "" && slices.ContainsFunc(q.Tables, func(n *ast.TableName) bool { return n.Schema == "" }) {
		return errno.New(errno.NoDbError)
	}
	from := deletesFrom(q)
	k, err := s.planUpdateOrDelete(q, parameters, func(p *planner.Planner) (*planner.ModifyPlan, error) {
		plan, err := p.PlanDelete(q, from)
		return plan, strictDateError(s, err, q.Ignore)
	})
	if err != nil {
		return err
	}
	plan, p, x := k.change, k.planner, dml.NewExecution()
	defer x.End(k.isCached)
	defer p.Close()
	few := q.Limit != nil && (q.Where != nil || s.server.Personality().LimitMakesDeleteSafe())
	if err := s.dmlState.CheckSafeUpdates(s.Find, s.schema, plan, from, "DELETE", q.Limit, few); err != nil {
		return err
	}
	d := x.NewDelete()
	tables, err := plan.DeleteTargets(q, d.Tables)
	if err != nil {
		return err
	}
	for _, t := range tables {
		if err := p.CheckTargetNotInSubquery(t, "DELETE"); err != nil {
			return err
		}
	}
	ctx := bindContext(s, &x.Context, p, parameters)
	ctx.ZeroOnOverflow = q.Ignore
	writers := slices.Grow(d.Writers, len(tables))[:len(tables)]
	for i, t := range tables {
		if writers[i], err = openWriterIn(s, x.NewWriter(), ctx, t.Source, t.Alias, mdl.SharedWrite, q.Ignore); err != nil {
			return err
		}
	}
	*d = dml.Delete{Context: ctx, Plan: plan, Key: k.key, Tables: tables, Writers: writers, Unconditional: q.Where == nil && q.Limit == nil && tables[0].NamedParts == nil}
	if q.Ignore {
		d.Ignored = func(err error) { s.warn("Error", toMySQLError(err)) }
	}
	if err := s.inTransaction(d.Run); err != nil {
		return err
	}
	s.stmt.status = s.newStatus()
	st := &s.stmt.status
	st.Affected = d.Deleted
	s.evalSession.RowCount = int64(d.Deleted)
	return out.End(st)
}

// CallsFunction reports whether the statement calls a stored function.
func (s dmlHost) CallsFunction() bool { return s.session.stmt.callsFunction }

// TriggerUses reports whether a table's UPDATE triggers name a column, and whether a BEFORE trigger names it in NEW.
func (s dmlHost) TriggerUses(source *planner.Source, column string) (named, assignable bool) {
	triggers, _ := s.session.loadTriggers(source) // openWriter has loaded them
	for _, t := range triggers {
		if t.event == "UPDATE" {
			inNew := t.program.NamesColumn("new", column)
			named, assignable = named || inNew || t.program.NamesColumn("old", column), assignable || inNew && t.timing == "BEFORE"
		}
	}
	return named, assignable
}

// HasDeleteTrigger reports whether a table has a trigger for DELETE.
func (s dmlHost) HasDeleteTrigger(source *planner.Source) bool {
	triggers, _ := s.session.loadTriggers(source) // openWriter has loaded them
	for _, t := range triggers {
		if t.event == "DELETE" {
			return true
		}
	}
	return false
}

// strictDateError gives the refusal of an invalid date constant the code that a strict UPDATE or DELETE has in MySQL 8.
func strictDateError(s *Session, err error, ignore bool) error {
	e, ok := errors.AsType[*errno.Error](err)
	if !ok || e.Code != errno.WrongValue || ignore || !s.isStrict() || !s.evalSession.Personality.RejectsInvalidValues() {
		return err
	}
	strict := errno.New(errno.TruncatedWrongValue, "", "")
	strict.Text = e.Text
	return strict
}
