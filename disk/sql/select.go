package sql

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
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

// selectLimit returns how many rows sql_select_limit allows. It applies to a client's queries without LIMIT.
func (s *Session) selectLimit(plan *planner.Query) int64 {
	if n := s.variables.SelectLimit; n < math.MaxInt64 && s.calls.locals == nil && len(s.calls.routines) == 0 && plan.Limit == nil && (plan.Union != nil || plan.Selects[0].Limit == nil) {
		return int64(n)
	}
	return math.MaxInt64
}

// A rowConsumer takes a row, and reports whether it wants more.
type rowConsumer = func(row []values.Value) bool

// runLimited passes the first `most` rows of a run to a consumer. Only SQL_CALC_FOUND_ROWS reads further rows.
func runLimited(plan *planner.Query, most int64, run func(rowConsumer), each rowConsumer) {
	if countsAll := plan.Selects[0].CalcFoundRows; most > 0 || countsAll {
		run(func(row []values.Value) bool {
			most--
			return (most < 0 || each(row)) && (most > 0 || countsAll)
		})
	}
}

// sendResultSet runs a plan and sends its columns and rows.
func (s *Session) sendResultSet(plan *planner.Query, p *planner.Planner, parameters []values.Value, out Output) error {
	ctx := s.newEvalContext(p, parameters)
	defer executor.ReleaseDerivedTables(ctx)
	var rows int64
	most, countsAll := s.selectLimit(plan), plan.Selects[0].CalcFoundRows
	send := func(row []values.Value) bool {
		var err error
		if rows == most {
			return countsAll
		}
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
		return rows < most || countsAll
	}
	if most > 0 || countsAll {
		executor.Send(ctx, plan, results.ConvertedColumns(plan), most < math.MaxInt64, send)
	}
	if ctx.Err != nil {
		return ctx.Err
	}
	if rows == 0 {
		if err := out.Columns(results.ColumnsOfEmpty(plan.ForMetadata(ctx.ImpossibleWhere, false))); err != nil {
			return err
		}
	}
	if !countsAll {
		s.evalSession.FoundRows = ctx.SkippedRows + rows
	}
	s.evalSession.RowCount = -1
	st := s.okStatus()
	st.EndsResultSet = true
	return out.End(st)
}

// selectInto executes SELECT … INTO. Variables accept at most one row.
func (s *Session) selectInto(into *ast.Into, plan *planner.Query, p *planner.Planner, parameters []values.Value, out Output) error {
	if len(into.Variables) == 0 {
		return s.fileTransfer().selectIntoFile(into, plan, s.selectLimit(plan), s.newEvalContext(p, parameters), out)
	}
	if len(into.Variables) != len(plan.Columns) {
		return errno.New(errno.WrongNumberOfColumnsInSelect)
	}
	ctx := s.newEvalContext(p, parameters)
	defer executor.ReleaseDerivedTables(ctx)
	rows, most := 0, s.selectLimit(plan)
	early := func(item int, v values.Value, t *values.Type) {
		if u, ok := into.Variables[item].(*ast.UserVariable); ok && most > 0 {
			s.setUserVariable(u.Name, &v, t)
		}
	}
	run := func(each rowConsumer) { executor.RunAssigning(ctx, plan, early, each) }
	runLimited(plan, most, run, func(row []values.Value) bool {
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
