package executor

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An Assigner receives the values of SELECT … INTO one by one, so that a later item can read an earlier target.
type Assigner func(item int, v values.Value, t *values.Type)

// RunAssigning is Run for SELECT … INTO. It passes each value of the first row to the callback `assign` before it evaluates
// the next value. If the rows are grouped or buffered, most items have already been evaluated; see lateItems.
func RunAssigning(ctx *eval.Context, q *planner.Query, assign Assigner, each func([]values.Value) bool) {
	if q.Union != nil {
		Run(ctx, q, each)
		return
	}
	s, first := q.Selects[0], true
	store := func(item int, v values.Value) {
		if first {
			assign(item, v, q.Columns[item].Type)
			first = item < len(q.Columns)-1
		}
	}
	r := beginRun(ctx, s)
	defer r.finish()
	if StreamsRows(q) && !s.ItemsFirst {
		r.execute(false, store, each)
		return
	}
	r.late = r.lateItems()
	r.execute(false, nil, func(row []values.Value) bool {
		for i := 0; i < len(q.Columns) && ctx.Err == nil; i++ {
			if v, plain := s.Items[i].Expr.(*eval.Variable); plain {
				row[i] = v.Eval(ctx)
			} else if slices.Contains(r.late, i) {
				row[i] = r.evalItem(i)
			}
			store(i, row[i])
		}
		return ctx.Err == nil && each(row)
	})
}

// lateItems returns the items that are evaluated only after the earlier ones have been assigned. As in MySQL, the late
// items are those that combine a variable with the aggregates of the current group. A plain local variable is read at that
// time, too.
func (r *selectRun) lateItems() (late []int) {
	if r.sortOp != nil || r.distinctOp != nil || r.s.Rollup || len(r.s.HavingItems) > 0 {
		return nil
	}
	for i := 1; i < len(r.s.Items); i++ {
		var reads, aggregates, assigns bool
		eval.Walk(r.s.Items[i].Expr, func(e eval.Expression) bool {
			switch e.(type) {
			case *eval.Variable, *expressions.UserVariable:
				reads = true
			case *eval.AggregateRef:
				aggregates = true
			case *expressions.Assignment:
				assigns = true
			}
			return true
		})
		if reads && aggregates && !assigns {
			late = append(late, i)
		}
	}
	return late
}

// MakeItemsStrict applies strict mode to the chosen items of SELECT … INTO, if they are computed only for the rows of the result.
func MakeItemsStrict(q *planner.Query, chosen func(item int) bool) {
	s := q.Selects[0]
	if q.Union != nil || (!StreamsRows(q) || s.ItemsFirst) && (!s.Grouped || len(s.Group) > 0) {
		return
	}
	for i := range q.Columns {
		if e := s.Items[i].Expr; chosen(i) && !slices.Contains(s.Reassigns, i) && len(eval.Operands(e)) > 0 {
			s.Items[i].Expr = eval.Strict(e)
		}
	}
}
