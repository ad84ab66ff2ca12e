package planner

import (
	"math"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Probe is a second plan for the subquery of an IN predicate. It uses an index to find the rows that may equal the
// left operand.
type Probe struct {
	Select *Select
	Slots  []int // where in eval.Context.Aggregates the values of the left operand go
	Limit  int   // the number of probes after which reading the whole subquery once is cheaper
}

// A probeValue is a value of the left operand. It does not change while the subquery runs.
type probeValue struct {
	slot int
	typ  *values.Type
}

func (v *probeValue) Type() *values.Type                  { return v.typ }
func (v *probeValue) Volatility() eval.Volatility         { return eval.Stable }
func (v *probeValue) Print(b *strings.Builder)            { b.WriteString("<left operand>") }
func (v *probeValue) Eval(ctx *eval.Context) values.Value { return ctx.Aggregates[v.slot] }

// PlanProbe sets q.Probe if an index can find the rows that equal values of the given types.
func (q *Query) PlanProbe(left []*values.Type) {
	s := q.Selects[0]
	if q.Union != nil || q.Dependents != nil || q.HasOuterAggregates || s.join == nil || s.Grouped || s.Windows != nil || s.Limit != nil || len(s.Having) > 0 {
		return
	}
	p, nest, probe := s.Tables[0].planner, *s.nest, &Probe{Limit: math.MaxInt}
	nest.elements, nest.predicates = slices.Clone(nest.elements), slices.Clone(nest.predicates)
	for i, t := range left {
		probe.Slots = append(probe.Slots, p.groups)
		p.groups++
		if c, ok := s.Items[i].Expr.(*eval.Column); ok && slices.ContainsFunc(nest.elements, func(e joinElement) bool { return e.table != nil && e.table.Number == c.Row }) {
			equal := &expressions.Comparison{Op: ast.OpEqual, X: c, Y: &probeValue{probe.Slots[i], t}}
			if c.Definition.Nullable() {
				equal.Op = ast.OpNullSafeEqual
			}
			one := &predicate{conjunct: conjunct{expr: equal}, keyOnly: true}
			one.reads.Add(c.Row)
			nest.predicates = append(nest.predicates, one)
		}
	}
	for i := range nest.elements {
		if e := &nest.elements[i]; e.table != nil {
			e.relation = newRelation(e.table, nest.predicates)
		}
	}
	outside := nest.tables().Complement()
	plan := nest.newSearch(outside, 1, s.straight).run(nil)
	usesKey := slices.ContainsFunc(plan.steps, func(step joinStep) bool { return step.table != nil && step.access.changesBetweenRuns() })
	if !usesKey || plan.cost > s.join.cost {
		return
	}
	if !slices.ContainsFunc(s.Tables, func(t *Table) bool { return t.Lock != disk.LockNone }) { // in a locking read, probes take fewer locks
		if q.OuterTables.Empty() {
			probe.Limit = int(min(s.join.cost, math.MaxInt32))
		}
	}
	copied := *s
	copied.Distinct, copied.Order, copied.SortsDrivingTable, copied.OrderedByIndex = false, nil, false, false
	b := treeBuilder{s: &copied, repeated: true}
	rows := b.build(plan, &nest, outside)
	copied.Root = &Project{over(rows, rows.EstimatedRows())}
	probe.Select, q.Probe = &copied, probe
}

var _ eval.Varying = (*probeValue)(nil)
