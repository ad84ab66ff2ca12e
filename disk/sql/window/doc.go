// Package window computes window functions.
//
// The planner compiles each call into a Function over a Window, and calls Plan to arrange the functions in passes. The
// executor gives a Run each row that has passed HAVING, and gets the rows back with the results in
// eval.Context.Aggregates.
//
// # Passes
//
//	Run.Add --> sort --> partition --> results --> sort --> partition --> results --> Run.Finish
//	            \________ first Pass ________/     \________ second Pass _______/
//
// Functions with the same PARTITION BY and ORDER BY share a Pass. A Pass whose keys are a prefix of the previous sort
// does not sort again. Sorts and partitions spill to temporary files.
//
// Run.Add evaluates the keys and arguments of all passes, and encodes them as a record of length-prefixed fields. Each
// pass removes its own fields from the front, and appends its results:
//
//	keys 1 | inputs 1 | keys 2 | inputs 2 | the executor's row | results 1 | results 2
//
// # Files
//
//   - definition.go, function.go, stored.go: windows, frames, functions and their types.
//   - pass.go, run.go, record.go, sortkey.go: the passes and their records.
//   - toprows.go: the first rows of each partition, for a condition such as ROW_NUMBER() <= 3 in an outer query.
//   - partition.go, frame.go: the current row's peers and frame.
//   - ranking.go, aggregate.go, sliding.go: the results.
//
// # Invariants
//
//  1. Keys and arguments are evaluated once per row, in the order in which the rows arrive.
//  2. Sorts are stable.
//  3. The amortized work per row does not grow with the frame, except for aggregates that return JSON or binary strings.
package window
