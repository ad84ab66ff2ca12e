// Package vector filters and aggregates the rows of a table scan in batches.
//
// The executor wraps a cursor in a Scan once the cursor has returned many rows. The Scan reads a page's rows as one
// disk.Batch, decodes only the columns that an expression needs into typed vectors, and evaluates one operator at a
// time over the rows that are still selected.
//
//	disk.BatchCursor, or rows copied from any cursor      source.go
//	    |
//	    v
//	conditions narrow the selection                       predicate.go, over number.go, double.go and column.go
//	    |
//	    v
//	optional: partial groups in a hash table              group.go
//	    |
//	    v
//	Scan.Next: the selected rows, or one row per group    scan.go, worker.go
//
// Integers, decimals and dates are all vectors of int64. A decimal is scaled by a power of ten, and a sum has 128 bits.
// Strings are compared in place, by their collation. compile.go decides which expressions have kernels. The executor
// evaluates the other conditions, and merges the partial groups: rows are grouped here by the bytes of their keys, so
// collations, ordering and spilling are left to the executor.
//
// A long scan that returns few rows is split into parts, which are processed by goroutines on idle cores (parallel.go).
//
// # Invariants
//
//  1. Results, warnings and errors equal those of evaluating row by row. A kernel never warns. If a value might cause a
//     warning or exceeds 64 bits, the whole batch goes to the executor unfiltered.
//  2. Only a prefix of the conditions is evaluated here, so that no row is withheld from a condition with side effects.
//  3. Rows are returned in the cursor's order, however many goroutines read them. Groups are returned in the order of
//     their first rows.
//
// # Limits
//
// A worker holds at most groupsMax groups and about storeBytesMax bytes of rows. A scan has at most helpersMax
// additional goroutines.
//
// Invariant 1 has one exception. If GROUP BY spills, batches and single rows may spill different groups. The order of
// warnings, the first error and the rows sent before it may then differ. With a LIMIT, so may the number of warnings and
// whether the query fails.
package vector
