package sql

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"math"
)

// execSelect executes a SELECT and delivers its rows to the client, to variables or to a file.
func (s *Session) execSelect(q *ast.Query, parameters []values.Value, out Output) error {
	if done, err := s.execPointSelect(q, parameters, out); done {
		return err
	}
	into := q.Selects[len(q.Selects)-1].Into
	held := &deferredEnd{Output: out}
	run := func(plan *planner.Query, p *planner.Planner) error {
		if err := s.checkLockingReads(p); err != nil {
			return err
		}
		if limit := s.applySelectLimit(plan); limit != nil {
			defer func() { *limit = nil }()
		}
		if into != nil {
			return s.selectInto(into, plan, p, parameters, held)
		}
		return s.sendResultSet(plan, p, parameters, held)
	}
	var err error
	if s.plans.entries[q] == nil && ast.HasDerivedTables(q) { // derived tables run during planning; such a plan is never cached
		err = s.inTransaction(func() error {
			p := s.withMaterialization(s.newPlanner(parameters), parameters)
			defer p.Close()
			plan, err := p.PlanQuery(q)
			if err != nil {
				return err
			}
			return run(plan, p)
		})
	} else {
		plan, p, failed := s.planSelect(q, parameters)
		if failed != nil {
			return failed
		}
		err = s.inTransaction(func() error { return run(plan, p) })
	}
	if err != nil {
		return err
	}
	return out.End(held.status)
}

// withMaterialization lets a planner run derived tables while it plans.
func (s *Session) withMaterialization(p *planner.Planner, parameters []values.Value) *planner.Planner {
	p.Materialize = func(q *planner.Query, t *disk.Table) (disk.OpenTable, error) {
		return executor.Materialize(s.newEvalContext(p, parameters), q, t)
	}
	return p
}

// deferredEnd holds back the end of a result until the changes made by stored functions are durable.
type deferredEnd struct {
	Output
	status *Status
}

func (e *deferredEnd) End(s *Status) error {
	e.status = s
	return nil
}

// applySelectLimit makes sql_select_limit the LIMIT of a client's query that has none. It returns the field that it has
// set, or nil. The caller must clear that field after the run, because the plan may be cached.
func (s *Session) applySelectLimit(plan *planner.Query) (field **planner.Limit) {
	n := s.variables.SelectLimit
	if n >= math.MaxInt64 || s.calls.locals != nil || len(s.calls.routines) > 0 {
		return nil
	}
	if field = &plan.Limit; plan.Union == nil {
		field = &plan.Selects[0].Limit
	}
	if *field != nil {
		return nil
	}
	*field = &planner.Limit{Count: &eval.Literal{Value: values.OfInt(int64(n))}}
	return field
}

// sendResultSet runs a plan and sends its columns and rows.
func (s *Session) sendResultSet(plan *planner.Query, p *planner.Planner, parameters []values.Value, out Output) error {
	ctx := s.newEvalContext(p, parameters)
	defer executor.ReleaseDerivedTables(ctx)
	var rows int64
	send := func(row []values.Value) bool {
		var err error
		if rows == 0 { // an error before the first row is sent without a result set
			err = out.Columns(results.ColumnsAfterRows(plan.ForMetadata(ctx.ImpossibleWhere, true), ctx.ConvertedBase))
		}
		if err == nil {
			err = out.Row(row)
		}
		if err != nil {
			ctx.Fail(err)
			return false
		}
		rows++
		return true
	}
	executor.Send(ctx, plan, results.ConvertedColumns(plan), send)
	if ctx.Err != nil {
		return ctx.Err
	}
	if rows == 0 {
		if err := out.Columns(results.ColumnsOfEmpty(plan.ForMetadata(ctx.ImpossibleWhere, false))); err != nil {
			return err
		}
	}
	if !plan.Selects[0].CalcFoundRows {
		s.evalSession.FoundRows = ctx.SkippedRows + rows
	}
	s.evalSession.RowCount = -1
	st := s.okStatus()
	st.EndsResultSet = true
	return out.End(st)
}

// selectInto executes SELECT … INTO. Variables accept at most one row.
func (s *Session) selectInto(into *ast.Into, plan *planner.Query, p *planner.Planner, parameters []values.Value, out Output) error {
	ctx := s.newEvalContext(p, parameters)
	defer executor.ReleaseDerivedTables(ctx)
	if len(into.Variables) == 0 {
		return s.fileTransfer().selectIntoFile(into, plan, ctx, out)
	}
	if len(into.Variables) != len(plan.Columns) {
		return errno.New(errno.WrongNumberOfColumnsInSelect)
	}
	rows := 0
	early := func(item int, v values.Value, t *values.Type) {
		if u, ok := into.Variables[item].(*ast.UserVariable); ok {
			s.setUserVariable(u.Name, &v, t)
		}
	}
	executor.RunAssigning(ctx, plan, early, func(row []values.Value) bool {
		if rows++; rows > 1 {
			ctx.Fail(errno.New(errno.TooManyRows))
			return false
		}
		for i, v := range into.Variables {
			u, ok := v.(*ast.UserVariable)
			if !ok {
				ctx.Fail(errno.New(errno.SpUndeclaredVar, v.(*ast.Column).Name))
				return false
			}
			s.setUserVariable(u.Name, &row[i], plan.Columns[i].Type)
		}
		return true
	})
	if ctx.Err != nil {
		return ctx.Err
	}
	if rows == 0 {
		s.warn("Warning", errno.New(errno.SpFetchNoData))
	}
	st := s.okStatus()
	st.Affected = uint64(rows)
	s.evalSession.RowCount = int64(rows)
	if !plan.Selects[0].CalcFoundRows {
		s.evalSession.FoundRows = ctx.SkippedRows + int64(rows)
	}
	return out.End(st)
}
