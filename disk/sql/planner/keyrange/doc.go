// Package keyrange is the optimizer's range analysis. It turns a condition into a sorted list of
// disjoint ranges of one index.
//
// Package planner extracts a Condition from WHERE and ON, and pairs it with the Parts of an index in
// a Key. A Builder evaluates the Key to ranges: at plan time for estimates, and in package executor
// for each execution or outer row. A cached plan thus works for any value of its parameters.
//
// # Interval sets
//
// The rows that a condition allows form a set of disjoint intervals of the first key part. Each
// interval points to the set that applies to the next part within it:
//
//	a IN (1, 2) AND b > 5 OR a > 7       [1, 1] -> (5, +inf)
//	                                     [2, 2] -> (5, +inf)
//	                                     (7, +inf)
//
// AND intersects sets and OR unites them. An interval that is a single value extends the range to
// the next part; any other interval ends it. NULL is the lowest value.
//
// # Invariants
//
//  1. The ranges contain every row that satisfies the condition, and may contain others. A value
//     that the column cannot represent, a prefix index or an exhausted budget can only widen the ranges.
//  2. The ranges are disjoint and in index order, so no row is read twice.
//  3. A Builder that is reused makes no allocation for conditions of a similar size.
package keyrange
