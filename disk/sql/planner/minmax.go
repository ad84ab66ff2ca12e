package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner/keyrange"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An extreme is an access path whose first row holds the MIN or MAX of a column.
type extreme struct {
	column   *eval.Column
	relation *relation
	access   *AccessPath
}

// SelectsConstantsOnly reports whether the SELECT returns only constants, without conditions, from tables with exact
// row counts.
func (s *Select) SelectsConstantsOnly() bool {
	return s.join != nil && !s.Grouped && !s.nest.hasConditions() && s.allItemsConst() && !slices.ContainsFunc(s.Tables, func(t *Table) bool { return t.exactRows() < 0 })
}

// isPlainCount reports whether the SELECT needs only COUNT(*) of tables with exact row counts.
func (s *Select) isPlainCount() bool {
	return s.join != nil && len(s.Group) == 0 && len(s.Aggregates) > 0 && len(s.nest.conditions) == 0 && !s.hasOuterJoin() &&
		!slices.ContainsFunc(s.Aggregates, func(a Aggregate) bool {
			c, ok := a.Aggregate.(expressions.SimpleAggregate)
			return !ok || !c.CountsAll() || expressions.IgnoresDuplicates(a.Aggregate)
		}) && !slices.ContainsFunc(s.Tables, func(t *Table) bool { return t.exactRows() < 0 })
}

// countsTables reports whether the engines' row counts give the result.
func (s *Select) countsTables() bool {
	return s.isPlainCount() && !s.Tables[0].planner.Session.Limits.Unoptimized && !s.readsFirstRow() && !s.anyExpression(volatileOrAssigns) &&
		!slices.ContainsFunc(s.Tables, func(t *Table) bool {
			return t.Materialized == nil && (t.isVirtual() || t.Table.Kind() != disk.MyISAM && t.Table.Kind() != disk.Memory)
		})
}

// readsFirstRow reports whether a SELECT without GROUP BY reads columns outside its aggregates.
func (s *Select) readsFirstRow() bool {
	return s.selectsColumns() || slices.ContainsFunc(s.Having, func(e eval.Expression) bool { reads, _ := tablesRead(e); return !reads.Empty() })
}

// exactRows returns the table's exact row count, or -1 if the engine only estimates it.
func (t *Table) exactRows() int64 {
	if t.Materialized != nil {
		return t.materializedRows()
	}
	if t.Source == nil || t.Source.Rows == nil || t.Derived != nil || t.NamedParts != nil {
		return -1
	}
	if _, guesses := t.Source.Rows.(disk.RowEstimator); guesses {
		return -1
	}
	return t.Source.Rows.Count()
}

// planExtremes checks whether the SELECT needs only MIN and MAX of indexed columns, and whether finding one row for
// each is cheaper than running the join.
func (s *Select) planExtremes(search *joinSearch) bool {
	if len(s.Tables) != 1 || len(search.candidates) != 1 || s.readsFirstRow() || s.anyExpression(volatileOrAssigns) {
		return false
	}
	r, cost := search.candidates[0].relation, 0.0
	if !r.isStored() || r.isVirtual() {
		return false
	}
	o, found, unfiltered := orderSearch{joinSearch: search, sel: s}, []extreme(nil), true
	for _, one := range s.Aggregates {
		of, highest := minMaxArgument(one)
		c, ok := of.(*eval.Column)
		if !ok || c.Row != r.Number {
			return false
		}
		var best *AccessPath
		for i := range r.Table.Table.Indexes {
			a, ok := o.indexOrderPath(r, i, s.join.steps[0].access)
			if !ok || !search.providesOrder(r.Table, &a, []int{c.Column}, highest) {
				continue
			}
			matching := min(r.filteredRows(), a.Rows)
			a.Reverse, a.cost = highest, seekCost+(a.Rows/matching+skewShare*(a.Rows-matching))*r.rowCost(i)
			if best == nil || a.cost < best.cost {
				best = &a
			}
		}
		if best == nil {
			return false
		}
		if parts := r.keyParts(&r.Table.Table.Indexes[best.Index]); best.Range == nil && len(best.Equal) < len(parts) && parts[len(best.Equal)].Column == c.Column && c.Definition.Nullable() {
			best.Parts, best.Range = parts, &keyrange.Condition{Op: keyrange.NotNull, Column: c.Column}
		}
		unfiltered = unfiltered && len(r.predicates) <= best.UsedParts
		found, cost = append(found, extreme{c, r, best}), cost+search.runs*best.cost
	}
	if !unfiltered {
		r.planner.dependOnValues()
	}
	if !unfiltered && cost >= s.join.cost {
		return false
	}
	s.extremes, s.OptimizedAway, s.join.cost = found, unfiltered, cost
	return true
}

// minMaxArgument returns the argument of a MIN or MAX, or nil for any other aggregate.
func minMaxArgument(a Aggregate) (of eval.Expression, highest bool) {
	if e, ok := a.Aggregate.(expressions.SimpleAggregate); ok {
		return e.MinMaxArgument()
	}
	return nil, false
}

// prepareUngroupedAggregates applies the rules for MIN and MAX in a SELECT without GROUP BY.
func (s *scope) prepareUngroupedAggregates() {
	if len(s.sel.Group) > 0 {
		return
	}
	for _, a := range s.sel.Aggregates {
		expressions.MarkUngrouped(a.Aggregate)
	}
	if !s.Session().Personality.HasRevisedAggregates() {
		s.roundFloatBounds()
	}
}

// roundFloatBounds imitates MySQL 5.5's index search for the MIN or MAX of a FLOAT column. The bound is
// rounded to a FLOAT, so that MAX(f) … WHERE f <= 0.6158 finds the row that was stored as 0.6158.
func (s *scope) roundFloatBounds() {
	sel := s.sel
	if len(sel.Aggregates) != len(sel.Tables) {
		return
	}
	var searched TableSet
	for _, a := range sel.Aggregates {
		of, _ := minMaxArgument(a)
		column, ok := of.(*eval.Column)
		if !ok || searched.Has(column.Row) || !slices.ContainsFunc(s.planner.byNumber[column.Row].Table.Indexes, func(x disk.Index) bool { return sel.boundsEndOfIndex(&x, column) }) {
			return
		}
		searched.Add(column.Row)
	}
	for _, a := range sel.Aggregates {
		if of, highest := minMaxArgument(a); of.Type().Column == disk.TypeFloat {
			s.roundBoundsOf(of.(*eval.Column), highest)
		}
	}
}

func (s *scope) roundBoundsOf(column *eval.Column, highest bool) {
	sel := s.sel
	for i, c := range sel.nest.conditions {
		of, op, bound := columnFirst(c.expr.(*expressions.Comparison))
		if upper := op == ast.OpLess || op == ast.OpLessOrEqual; !sameColumn(of, column) || op != ast.OpEqual && upper != highest {
			continue
		}
		if v := bound.Eval(s.planner.contextFor(bound)); !v.IsNull() {
			x, _ := v.ToDouble()
			rounded := eval.NewLiteral(values.OfDouble(float64(float32(x))), *column.Type())
			if made, err := expressions.NewComparison(s.Session(), op, column, rounded); err == nil {
				sel.nest.conditions[i].expr = made
			}
		}
	}
}

// boundsEndOfIndex reports whether the conditions on a table consist only of bounds on a column and equalities on the
// index parts before it.
func (s *Select) boundsEndOfIndex(x *disk.Index, column *eval.Column) bool {
	at := slices.IndexFunc(x.Parts, func(p disk.KeyPart) bool { return p.Column == column.Column })
	fixed := map[int]bool{}
	for _, c := range s.nest.conditions {
		e, ok := c.expr.(*expressions.Comparison)
		if !ok || e.Op == ast.OpNotEqual || e.Op == ast.OpNullSafeEqual {
			return false
		}
		x, _, bound := columnFirst(e)
		of, ok := x.(*eval.Column)
		if !ok || !s.Tables[0].planner.isKnown(bound) {
			return false
		}
		if of.Row == column.Row && of.Column != column.Column {
			if e.Op != ast.OpEqual {
				return false
			}
			fixed[of.Column] = true
		}
	}
	return at == len(fixed) && !slices.ContainsFunc(x.Parts[:at], func(p disk.KeyPart) bool { return !fixed[p.Column] })
}

var mirroredOps = map[ast.Op]ast.Op{
	ast.OpEqual: ast.OpEqual, ast.OpLess: ast.OpGreater, ast.OpLessOrEqual: ast.OpGreaterOrEqual, ast.OpGreater: ast.OpLess, ast.OpGreaterOrEqual: ast.OpLessOrEqual,
}

// columnFirst returns the parts of an equality or inequality, mirrored if only its right operand is a column.
func columnFirst(e *expressions.Comparison) (x eval.Expression, op ast.Op, y eval.Expression) {
	if _, ok := e.X.(*eval.Column); ok {
		return e.X, e.Op, e.Y
	}
	return e.Y, mirroredOps[e.Op], e.X
}
