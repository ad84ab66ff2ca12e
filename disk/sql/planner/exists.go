package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
)

// subqueryKeys is the condition implied by "EXISTS (… WHERE inner = outer …)": the outer column's value is among the
// values of the inner column. It is never evaluated, but lets a small subquery drive the search of the outer table.
type subqueryKeys struct {
	*eval.Column
	values eval.Subquery
}

// deriveSubqueryKeys adds a subqueryKeys predicate if a condition is a suitable EXISTS.
func (n *joinNest) deriveSubqueryKeys(p *Planner, e eval.Expression) {
	exists, ok := e.(*expressions.SubqueryExpr)
	if !ok || exists.JoinKind() != "EXISTS" {
		return
	}
	q := planOf(exists.Subquery)
	if q == nil || q.Union != nil || q.Volatile || q.HasOuterAggregates {
		return
	}
	s := q.Selects[0]
	if s.join == nil || s.Grouped || s.hasOuterJoin() || slices.ContainsFunc(s.Tables, func(t *Table) bool { return t.Lock != disk.LockNone || t.Refill != RefillNever }) {
		return
	}
	own := s.nest.tables()
	for _, c := range s.nest.conditions {
		inner, outer := equalColumns(c.expr)
		if inner != nil && own.Has(outer.Row) {
			inner, outer = outer, inner
		}
		if inner == nil || !own.Has(inner.Row) || !p.byNumber[outer.Row].isIndexed(outer.Column) ||
			!slices.ContainsFunc(n.elements, func(e joinElement) bool { return e.table != nil && e.table.Number == outer.Row }) {
			continue
		}
		keys := &predicate{conjunct: conjunct{expr: &subqueryKeys{outer, p.planColumnValues(s, inner)}}, keyOnly: true}
		keys.reads.Add(outer.Row)
		n.predicates = append(n.predicates, keys)
		return
	}
}

// planColumnValues plans a subquery that returns the values of one column of a SELECT, ignoring the SELECT's correlated
// conditions.
func (p *Planner) planColumnValues(of *Select, column *eval.Column) eval.Subquery {
	own := of.nest.tables()
	nest := &joinNest{elements: slices.Clone(of.nest.elements)}
	for _, c := range of.nest.conditions {
		if c.reads.SubsetOf(own) {
			nest.conditions = append(nest.conditions, c)
		}
	}
	nest.analyze(p)
	search := nest.newSearch(own.Complement(), 1, of.straight)
	search.detailed = true
	s := &Select{Number: of.Number, Tables: of.Tables, Items: []Item{{Expr: column}}, nest: nest, nested: true}
	s.join = search.run(nil)
	b := treeBuilder{s: s, repeated: true}
	rows := b.build(s.join, nest, own.Complement())
	s.Root = &Project{over(rows, rows.EstimatedRows())}
	q := &Query{Selects: []*Select{s}, Columns: resultColumns(s), IsSubquery: true, SubqueryIndex: p.subqueries, onlyForKeys: true}
	p.subqueries++
	return p.NewSubquery(q)
}

// keysCost returns the cost of running a subquery to obtain its values. It returns 0 if the statement needs all those
// values anyway.
func (q *Query) keysCost() float64 {
	if q.Probe == nil && !q.onlyForKeys {
		return 0
	}
	return q.cost() + q.estimatedRows()*sortRowCost
}
