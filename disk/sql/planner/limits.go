package planner

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

// The planner compares the members of a SELECT's lists with each other, so their lengths are bounded.
const (
	columnsMax       = 16384 // of a result
	sortedColumnsMax = 4096  // with DISTINCT or GROUP BY, or in a derived table: as many as a table may have
	keysMax          = 1024  // of GROUP BY or ORDER BY
	rollupKeysMax    = 255
	groupPairsMax    = 1 << 19 // number of columns multiplied by number of GROUP BY keys
	aggregatesMax    = 8192

	// tablesMax limits the tables of one statement, including those of its subqueries and views.
	tablesMax = 8192
	// lookupsMax limits the name comparisons made during name resolution of one statement.
	lookupsMax = 200_000_000
	// expandedMax limits the nodes that the columns of merged views add to one statement. Each level of views can
	// multiply the number of nodes.
	expandedMax = 2_000_000
)

// checkListLengths rejects a SELECT whose lists are too long. The parameter `columns` is its number of columns so far.
func checkListLengths(q *ast.Select, columns int) error {
	switch {
	case columns > columnsMax, columns > sortedColumnsMax && (q.Distinct || len(q.Group) > 0):
		return errno.New(errno.TooManyFields)
	case columns*len(q.Group) > groupPairsMax:
		return errno.TooComplex("GROUP BY has too many expressions for a result of %d columns", columns)
	case q.Rollup && len(q.Group) > rollupKeysMax:
		return errno.TooComplex("WITH ROLLUP may have %d expressions", rollupKeysMax)
	}
	return nil
}

// countLookup counts the work of resolving one name.
func (s *scope) countLookup() error {
	p := s.planner
	p.lookups += len(s.items) + len(s.visible)
	for _, t := range s.tables {
		p.lookups += len(t.Table.Columns)
	}
	if p.lookups > lookupsMax {
		return errno.TooComplex("the statement names too many columns")
	}
	return nil
}

// countExpansion counts the expression that replaces a column of a merged view.
func (p *Planner) countExpansion(column eval.Expression) error {
	eval.Walk(column, func(eval.Expression) bool {
		p.expanded++
		return p.expanded <= expandedMax
	})
	if p.expanded > expandedMax {
		return errno.TooComplex("the columns of the statement's views are too large")
	}
	return nil
}
