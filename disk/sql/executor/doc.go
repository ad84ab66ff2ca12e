// Package executor runs query plans and produces the output of EXPLAIN.
//
// The caller passes a plan from package planner and an eval.Context, whose Reader is the current
// transaction. Execution is push-based: each operator calls the next through a function, which
// returns false to end the query early. A plan is compiled on its first run and keeps the compiled form, so
// running it again allocates nothing outside sorts and groups.
//
// # Operators
//
//	Scan                         scan.go, loosescan.go, indexmerge.go, lookupcache.go
//	 |  current rows in eval.Context.Rows
//	 v
//	NestedLoop, BlockJoin        join.go
//	HashLookup, SortRows         hashjoin.go, sortrows.go --+
//	 |                                                      |
//	 v                                                      |
//	Group                        group.go, groupspill.go  --+
//	 |                                                      |
//	 v                                                      |
//	Window                       window.go, package window -+
//	 |                                                      |
//	 v                                                      |
//	Project                      query.go                   +--> package spill
//	 |  rows of values                                      |    (temporary files)
//	 v                                                      |
//	Distinct, Sort               distinct.go, filesort.go --+
//	 |
//	 v
//	LimitRows, then the caller   query.go
//
// A pipeline (compile.go) holds the operators that produce joined rows, and a selectRun (query.go) holds the operators
// above them. union.go combines the SELECTs of a UNION. dml.go finds the rows for UPDATE and DELETE.
//
// A sort under a LIMIT keeps only the top rows. An aggregator streams groups when the rows arrive in
// group order, and otherwise finds them in a groupTable (grouptable.go). If the keys are columns, the groupTable hashes
// them by their collation, and sorts the groups once at the end. It keeps other keys in a B-tree.
// Sorts, groups, DISTINCT and hash tables spill to disk when their memory is full.
//
// # Batches
//
// A scan begins row by row. Once a scan without locks has proved to be long, batch.go hands its cursor
// to package vector, which evaluates conditions on column vectors and may use idle cores. If the scan
// feeds an aggregator directly, the scan returns partial groups, which the aggregator merges. A hash join can
// pass its integer keys to its probe-side scan, which then skips rows without a match.
//
// # Subqueries
//
// subquery.go executes a correlated subquery for each outer row, and an uncorrelated one once. A
// subquery keeps its cursors and hash tables until the outermost query ends. derived.go materializes
// derived tables.
//
// # EXPLAIN
//
// Explain in explain.go returns one row per table, in join order, with the columns and terms of
// MySQL 5.5. Subqueries have higher ids and follow their query, and the result of a UNION comes last.
// For the formats TREE and JSON, a Profile (analyze.go) describes the operators as PlanNodes. For EXPLAIN ANALYZE, it
// first runs the query.
//
// # Ownership
//
// A row passed to a callback is valid only until the callback returns. Its strings may point into
// a page of the buffer pool.
//
// # Invariants
//
//  1. Every error goes to eval.Context.Fail, and ends the query at the next row.
//  2. Groups are returned in the order of their keys, unless ORDER BY asks for another order. Sorts are
//     stable, and all joins but BlockJoin keep the order of their outer rows.
//
// # Set operations and recursion
//
// setoperation.go computes INTERSECT and EXCEPT by an external sort. recursion.go runs a recursive common table
// expression in rounds, and seenrows.go removes its duplicates. All of them spill to files.
package executor
