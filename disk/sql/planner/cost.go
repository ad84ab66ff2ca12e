package planner

import (
	"math"

	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
)

// The costs of the executor's work. The unit is reading one row in a table scan, about 100 ns.
const (
	scanRowCost    = 1.0
	indexRowCost   = 0.8 // an entry of a covering index
	fetchRowCost   = 4.0 // fetching the row of an index entry
	seekCost       = 5.0 // positioning in an index
	openScanCost   = 20.0
	pairCost       = 0.75 // testing one pair of rows in a join
	hashSetupCost  = 400.0
	hashInsertCost = 2.0
	hashProbeCost  = 1.0
	sortRowCost    = 2.0 // copying a row into a sort
	compareCost    = 0.3 // one comparison of a sort
	groupRowCost   = 1.0 // finding a row's group in a hash table

	// lockRowCost is added for each row that a locking read examines. It outweighs the other costs, so that the plan
	// with the fewest locks wins.
	lockRowCost = 20.0
	// forcedScanCost makes FORCE INDEX win over a table scan.
	forcedScanCost = 1e12
	// indexShareMax is the fraction of a large table below which index ranges always beat a table scan. The cost of a
	// scan grows with the table, not with the result.
	indexShareMax = 0.35
	// blockRows is the assumed capacity of a join buffer.
	blockRows = 2000
)

// Default estimates, used when neither an index nor a sample provides one.
const (
	defaultRowCount     = 10000
	assumedRowBytes     = 100
	equalitySelectivity = 0.1
	rangeSelectivity    = 0.3
	otherSelectivity    = 0.5
	// subqueryRuns is how often a correlated subquery is assumed to run.
	subqueryRuns = 100
)

// sortCost returns the cost of sorting rows. If `top` is not 0, only that many leading rows are needed.
func sortCost(rows, top float64) float64 {
	if top > 0 && top < rows {
		return rows*2*compareCost + sortCost(top, 0)
	}
	return rows * (sortRowCost + compareCost*math.Log2(max(rows, 1)))
}

// subqueryCost returns the per-row cost of a condition's subqueries.
func subqueryCost(e eval.Expression) (cost float64) {
	eval.Walk(e, func(e eval.Expression) bool {
		if sub, ok := e.(*expressions.SubqueryExpr); ok {
			if q := planOf(sub.Subquery); q != nil && sub.Subquery.Correlated() {
				cost += seekCost + q.cost()
			} else if sub.IsInSubquery() {
				cost += 2 * hashProbeCost
			}
		}
		return true
	})
	return cost
}

// cost returns the estimated cost of one run.
func (q *Query) cost() (cost float64) {
	for _, s := range q.Selects {
		if s.join != nil {
			cost += s.join.cost
		}
	}
	return cost
}

// estimatedRows returns the estimated size of the result.
func (q *Query) estimatedRows() (rows float64) {
	for _, s := range q.Selects {
		rows += s.Root.EstimatedRows()
	}
	return max(rows, 1)
}
