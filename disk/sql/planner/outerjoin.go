package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
)

// An outer join becomes an inner join if a condition rejects its NULL-complemented rows. The functions below list the
// expressions that are known to do so. Any other expression leaves the join as it is, which costs only time.

// A nullAnalysis follows NULLs through expressions: those of whole rows, or those of one column.
type nullAnalysis struct {
	oneColumn     bool
	table, column int
}

func nullRejectedTables(e eval.Expression) TableSet    { return nullAnalysis{}.rejected(e) }
func nullPropagatingTables(e eval.Expression) TableSet { return nullAnalysis{}.propagating(e) }

// rejectsNull reports whether the conditions of a nest, or of a nest inside it, remove the rows of a table in which a
// column is NULL.
func (n *joinNest) rejectsNull(table, column int) bool {
	of := nullAnalysis{true, table, column}
	return n.tables().Has(table) && (slices.ContainsFunc(n.conditions, func(c conjunct) bool { return !of.rejected(c.expr).Empty() }) ||
		slices.ContainsFunc(n.elements, func(e joinElement) bool { return e.table == nil && e.outerJoined.rejectsNull(table, column) }))
}

// rejected returns the tables whose NULL-complemented row makes a condition false or unknown.
func (n nullAnalysis) rejected(e eval.Expression) TableSet {
	switch e := e.(type) {
	case *expressions.Comparison:
		if e.Op == ast.OpEqual {
			return unionTables(e.Operands(), n.neverEqual)
		}
	case *expressions.Between:
		if !e.Not {
			return unionTables(e.Operands(), n.propagating)
		}
	case *expressions.SubqueryExpr:
		if e.JoinKind() == "semi-join" {
			return n.neverEqual(e.Operands()[0])
		}
	case *expressions.In:
		if e.Not {
			return unionTables(e.Operands(), n.propagating)
		}
	case *expressions.Is:
		if (e.What == ast.LiteralNull) == e.Not { // IS NOT NULL, IS TRUE or IS FALSE
			return n.propagating(e.X)
		}
	case *expressions.And:
		return unionTables(e.Items, n.rejected)
	case *expressions.Or:
		return intersectTables(e.Items, n.rejected)
	}
	if left, _ := expressions.RowInList(e); left != nil {
		return n.neverEqual(left)
	}
	return n.propagating(e)
}

// neverEqual returns the tables whose NULL-complemented row makes a value NULL, or puts a NULL into a row value.
func (n nullAnalysis) neverEqual(e eval.Expression) TableSet {
	if row, ok := e.(*eval.Row); ok {
		return unionTables(row.Operands(), n.neverEqual)
	}
	return n.propagating(e)
}

// propagating returns the tables whose NULL-complemented row makes a value NULL.
func (n nullAnalysis) propagating(e eval.Expression) (tables TableSet) {
	all := eval.Operands(e)
	switch e := e.(type) {
	case *eval.Column:
		if !n.oneColumn || e.Row == n.table && e.Column == n.column {
			tables.Add(e.Row)
		}
	case *nullExtended:
		if n.oneColumn {
			return n.propagating(e.of)
		}
		tables.Add(e.table)
	case *expressions.Comparison:
		if e.Op != ast.OpNullSafeEqual {
			return unionTables(all, n.propagating)
		}
	case *expressions.Arithmetic, *expressions.Negation, *expressions.BitOperation, *expressions.Not, *expressions.Xor,
		*expressions.Like, *expressions.Regexp:
		return unionTables(all, n.propagating)
	case *expressions.And, *expressions.Or:
		return intersectTables(all, n.propagating)
	case *expressions.Between:
		return n.propagating(e.X).Union(intersectTables(all[1:], n.propagating))
	case eval.NullPropagator:
		from, others := e.NullDependencies()
		return intersectTables(from, n.propagating).Union(unionTables(others, n.propagating))
	}
	return tables
}

// unionTables calls the function `of` for each expression, and returns the union of the results.
func unionTables(all []eval.Expression, of func(eval.Expression) TableSet) (tables TableSet) {
	for _, x := range all {
		tables = tables.Union(of(x))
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
		var rejected TableSet
		for _, c := range n.conditions {
			rejected = rejected.Union(nullRejectedTables(c.expr))
		}
		for i, e := range n.elements {
			if e.outerJoined == nil || !e.tables.Intersects(rejected) {
				continue
			}
			inner := e.outerJoined
			n.elements = slices.Replace(n.elements, i, i+1, inner.elements...)
			n.conditions = append(n.conditions, inner.conditions...)
			for _, x := range inner.elements {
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
