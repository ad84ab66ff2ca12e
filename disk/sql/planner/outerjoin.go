package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
)

// An outer join becomes an inner join if a condition is assumed to reject its NULL-complemented rows. MySQL 5.5 and 5.7
// make that assumption for most functions, although it is wrong for IS NOT TRUE, FIELD() and stored functions.
// Applications must get the same rows here, so the conversion is part of a query's meaning, and happens even with
// panda_optimizer=OFF. The outer joins of a derived table are exempt, because the table must have the same rows whether
// or not it is merged.

// nullRejectedTables returns the tables whose NULL-complemented row is assumed to make a condition false or unknown.
func nullRejectedTables(e eval.Expression) (tables TableSet) {
	switch e := e.(type) {
	case *expressions.TruthTest:
		return nullPropagatingTables(e.X)
	case *expressions.Comparison:
		if e.Op == ast.OpEqual { // including row comparisons
			return nullPropagatingTables(e.X).Union(nullPropagatingTables(e.Y))
		}
	case *expressions.Between:
		if !e.Not {
			return nullPropagatingTables(e.X).Union(nullPropagatingTables(e.Low)).Union(nullPropagatingTables(e.High))
		}
	case *expressions.SubqueryExpr:
		if e.JoinKind() == "semi-join" {
			return nullPropagatingTables(e.Operands()[0])
		}
	case *expressions.In:
		if e.Not {
			for _, x := range e.Operands() {
				tables = tables.Union(nullPropagatingTables(x))
			}
			return tables
		}
	case *expressions.Is:
		if e.What == ast.LiteralNull && e.Not {
			return nullPropagatingTables(e.X)
		}
	case *expressions.And:
		for _, x := range e.Items {
			tables = tables.Union(nullRejectedTables(x))
		}
		return tables
	case *expressions.Or:
		return intersectTables(e.Items, nullRejectedTables)
	}
	return nullPropagatingTables(e)
}

// nullPropagatingTables returns the tables whose NULL-complemented row is assumed to make a value NULL.
func nullPropagatingTables(e eval.Expression) (tables TableSet) {
	all := eval.Operands(e)
	switch e := e.(type) {
	case *eval.Column:
		tables.Add(e.Row)
	case *expressions.Comparison:
		if e.Op == ast.OpNullSafeEqual || eval.ColumnCount(e.X) > 1 { // one unequal pair decides a row comparison, even if another pair has a NULL
			return tables
		}
	case *nullExtended:
		tables.Add(e.table)
		return tables
	case *expressions.Is:
		if e.What == ast.LiteralNull {
			return tables
		}
	case *expressions.And, *expressions.Or:
		return intersectTables(all, nullPropagatingTables)
	case *expressions.Between:
		return nullPropagatingTables(e.X).Union(intersectTables(all[1:], nullPropagatingTables))
	case *expressions.Match, *storedValue, *expressions.SubqueryExpr: // NOT IN and ALL are true if the subquery is empty
		return tables
	case eval.NullPropagator:
		from, others := e.NullDependencies()
		tables, all = intersectTables(from, nullPropagatingTables), others
	}
	for _, x := range all {
		tables = tables.Union(nullPropagatingTables(x))
	}
	return tables
}

// certainlyRejectedTables is nullRejectedTables without assumptions. It knows only tests of plain columns.
func certainlyRejectedTables(e eval.Expression) (tables TableSet) {
	var tested []eval.Expression
	switch e := e.(type) {
	case *expressions.Comparison:
		if e.Op != ast.OpNullSafeEqual {
			tested = []eval.Expression{e.X, e.Y}
		}
	case *expressions.Between, *expressions.In, *expressions.Like:
		tested = eval.Operands(e)[:1]
	case *expressions.Is:
		if e.What == ast.LiteralNull && e.Not {
			tested = []eval.Expression{e.X}
		}
	case *expressions.And:
		for _, x := range e.Items {
			tables = tables.Union(certainlyRejectedTables(x))
		}
	case *expressions.Or:
		return intersectTables(e.Items, certainlyRejectedTables)
	}
	for _, x := range tested {
		if c, ok := x.(*eval.Column); ok {
			tables.Add(c.Row)
		}
	}
	return tables
}

// intersectTables calls the function `of` for each expression, and returns the intersection of the results.
func intersectTables(all []eval.Expression, of func(eval.Expression) TableSet) (tables TableSet) {
	for i, x := range all {
		if found := of(x); i == 0 {
			tables = found
		} else {
			tables = tables.Without(tables.Without(found))
		}
	}
	return tables
}

// simplifyOuterJoins converts an outer join to an inner join if a condition rejects its NULL-complemented rows.
func (n *joinNest) simplifyOuterJoins() {
	for again := slices.ContainsFunc(n.elements, func(e joinElement) bool { return e.outerJoined != nil }); again; {
		again = false
		var assumed, certain TableSet
		for _, c := range n.conditions {
			rejected := certainlyRejectedTables(c.expr)
			certain = certain.Union(rejected)
			if !c.folded {
				rejected = nullRejectedTables(c.expr)
			}
			assumed = assumed.Union(rejected)
		}
		for i := range n.elements {
			e, refused := n.elements[i], assumed
			if e.fromDerived {
				refused = certain
			}
			if e.outerJoined == nil || !e.tables.Intersects(refused) {
				continue
			}
			inner := e.outerJoined
			n.elements = slices.Replace(n.elements, i, i+1, inner.elements...)
			n.conditions = append(n.conditions, inner.conditions...)
			for j, x := range inner.elements {
				n.elements[i+j].fromDerived = x.fromDerived || e.fromDerived
				if x.table != nil {
					x.table.MaybeNull = false
				}
			}
			again = true
			break
		}
	}
	for i := range n.elements {
		if n.elements[i].outerJoined != nil {
			n.elements[i].outerJoined.simplifyOuterJoins()
		}
	}
}
