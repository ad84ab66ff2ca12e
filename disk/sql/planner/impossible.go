package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Impossible reports whether it is known, without reading a row, that no row satisfies the conditions. MySQL 5.5
// then reads nothing and describes the result columns by their expression types.
func (s *Select) Impossible() bool {
	if s.knownEmpty {
		return true
	}
	if s.join == nil || len(s.Tables) == 0 {
		return false
	}
	return slices.ContainsFunc(s.Tables, func(t *Table) bool { return t.materializedRows() == 0 && !t.MaybeNull && !t.notConst }) || s.ImpossibleWhere || !s.finalized && s.detectImpossibleWhere()
}

// detectImpossibleWhere reports whether the conditions can never be satisfied.
func (s *Select) detectImpossibleWhere() bool {
	if s.join == nil || len(s.Tables) == 0 {
		return false
	}
	session := s.Tables[0].planner.Session
	return slices.ContainsFunc(s.nest.conditions, func(c conjunct) bool { return isNeverTrue(session, c.expr) })
}

// isNeverTrue reports whether a condition can never be true: a false constant, IS NULL on a NOT NULL column, x < x,
// or an empty index range.
func isNeverTrue(s *eval.Session, e eval.Expression) bool {
	if v, ok := eval.ConstantValue(s, e); ok {
		return !eval.IsTrue(&v)
	}
	return rejectsAllRows(s, e)
}

// HasContradiction reports whether the conditions reject every row by themselves, without range analysis.
func (s *Select) HasContradiction() bool {
	session := s.Tables[0].planner.Session
	is := func(e eval.Expression) bool {
		v, settled := eval.ConstantValue(session, e)
		return settled && !eval.IsTrue(&v) || isContradiction(e)
	}
	return slices.ContainsFunc(s.nest.conditions, func(c conjunct) bool { return is(c.expr) })
}

// isContradiction recognizes IS NULL on a NOT NULL column, and x < x.
func isContradiction(e eval.Expression) bool {
	switch e := e.(type) {
	case *expressions.Is:
		return e.What == ast.LiteralNull && !e.Not && !e.X.Type().Nullable && eval.ColumnCount(e.X) == 1
	case *expressions.Comparison:
		c, ok := e.X.(*eval.Column)
		return ok && (e.Op == ast.OpNotEqual || e.Op == ast.OpLess || e.Op == ast.OpGreater) && !c.Type().Nullable && sameColumn(e.Y, c)
	}
	return false
}

// rejectsAllRows is isNeverTrue for a condition that is not constant.
func rejectsAllRows(s *eval.Session, e eval.Expression) bool {
	if isContradiction(e) {
		return true
	}
	switch e := e.(type) {
	case *expressions.Comparison:
		return e.Op != ast.OpNullSafeEqual && (isNullKeyBound(s, e.X, e.Y) || isNullKeyBound(s, e.Y, e.X)) || e.Op == ast.OpEqual && (isInvalidDateKey(s, e.X, e.Y) || isInvalidDateKey(s, e.Y, e.X))
	case *expressions.Between:
		return !e.Not && (isNullKeyBound(s, e.X, e.Low) || isNullKeyBound(s, e.X, e.High) || isEmptyBetween(s, e))
	case *expressions.In:
		return !e.Not && !slices.ContainsFunc(e.List, func(x eval.Expression) bool { return !isNullKeyBound(s, e.X, x) })
	case *expressions.And:
		return slices.ContainsFunc(e.Items, func(e eval.Expression) bool { return isNeverTrue(s, e) })
	case *expressions.Or:
		return !slices.ContainsFunc(e.Items, func(e eval.Expression) bool { return !isNeverTrue(s, e) })
	}
	return false
}

// isNullKeyBound reports whether the first column of an index is compared with a constant NULL, which gives an empty
// range.
func isNullKeyBound(s *eval.Session, column, constant eval.Expression) bool {
	c, ok := column.(*eval.Column)
	if !ok || !c.IsRangeKey {
		return false
	}
	v, known := eval.ConstantValue(s, constant)
	return known && v.IsNull()
}

// isInvalidDateKey reports whether an indexed date column is compared with a string that is not a date.
func isInvalidDateKey(s *eval.Session, column, constant eval.Expression) bool {
	c, ok := column.(*eval.Column)
	if d, dated := constant.(*eval.CachedDate); dated {
		constant = d.X
	}
	if t := constant.Type(); !ok || !c.IsRangeKey || !c.Type().HasDate() || t.Class() != values.ClassString || t.IsTemporal() {
		return false
	}
	v, known := eval.ConstantValue(s, constant)
	return known && !v.IsNull() && !v.IsDate() && !s.Personality.RejectsInvalidValues() // there it counts as the zero date
}

// isEmptyBetween reports whether the bounds of a BETWEEN on an indexed column are in the wrong order.
func isEmptyBetween(s *eval.Session, b *expressions.Between) bool {
	c, ok := b.X.(*eval.Column)
	if !ok || !c.IsRangeKey {
		return false
	}
	low, known := constantAsColumn(s, c, b.Low)
	high, too := constantAsColumn(s, c, b.High)
	isTrimmed := c.Definition.Type == disk.TypeString && collation.IsNoPad(c.Definition.Collation) // that can reverse the bounds
	return known && too && !isTrimmed && values.Compare(&low, &high, collation.Comparer(c.Definition.Collation)) > 0
}

// constantAsColumn converts a constant to a column's type, if an index on the column can be searched for that constant.
func constantAsColumn(s *eval.Session, c *eval.Column, constant eval.Expression) (v values.Value, ok bool) {
	if v, ok = eval.ConstantValue(s, constant); !ok || v.IsNull() || !comparesInIndexOrder(c.Definition, constant.Type(), false) {
		return v, false
	}
	stored, problem, err := values.Store(nil, &v, constant.Type(), c.Definition, disk.FormIndex, s.StoreOptions())
	if err != nil || stored == nil || problem.Code != 0 && !problem.Note { // February 31 would become the zero date
		return v, false
	}
	return values.FromColumn(c.Definition, disk.FormIndex, stored, s.Zone), true
}

// isZero reports whether the clause is LIMIT 0.
func (l *Limit) isZero() bool {
	if l == nil {
		return false
	}
	count, ok := l.Count.(*eval.Literal)
	return ok && count.Value.Uint() == 0
}

// ForMetadata returns the plan from which result metadata is derived. The parameter `nothing` is true if evaluating the
// constants showed that no row matches. The parameter `rows` is true if the query still returns a row in that case.
func (q *Query) ForMetadata(nothing, rows bool) *Query {
	s := q.Selects[0]
	if !nothing || q.Union != nil || rows && (!s.Grouped || len(s.Group) > 0) {
		return q
	}
	emptyQuery, one := *q, *s
	one.knownEmpty = true
	emptyQuery.Selects = []*Select{&one}
	return &emptyQuery
}
