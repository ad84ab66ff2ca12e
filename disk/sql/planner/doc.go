// Package planner resolves the names in a query and chooses how to execute it. It contains the
// cost-based optimizer.
//
// Package sql gives a Planner the AST of one statement and a Catalog of tables. Package executor
// runs the tree of Operators that the Planner returns. A plan gives the results, effects and errors of
// MySQL 5.5, but is chosen by the costs of our executor. With panda_optimizer=OFF tables are
// scanned and joined as written; tests use that as an oracle.
//
// # Phases
//
//	AST
//	 |  derived tables are merged or run    derived.go, derivedmerge.go
//	 v
//	name resolution                         resolve.go, from.go, view.go, privileges.go
//	 |  a joinNest of tables and conjuncts
//	 v
//	rewrites                                outerjoin.go, predicates.go
//	 |  predicates, with those they imply
//	 v
//	join order and join methods             joinorder.go
//	 |   \__ access paths of each table     accesspath.go, sargable.go, indexmerge.go, fulltext.go
//	 |        \__ costs and estimates       cost.go, estimate.go
//	 v
//	ORDER BY, GROUP BY and LIMIT            orderby.go, loosescan.go, minmax.go
//	 |  a joinPlan
//	 v
//	operator tree                           tree.go, operator.go
//
// Planner.PlanQuery in planner.go and Planner.optimize drive these phases. dml.go plans the tables
// of INSERT, UPDATE and DELETE.
//
// # The plan
//
// A Query has one Select for each SELECT of a UNION, and each Select has a tree:
//
//	LimitRows - Sort - Distinct - Project - Window - Group      each only if needed
//	                                                   |
//	                                               NestedLoop
//	                                               /        \
//	                                            Scan      HashLookup - Scan
//
// Joins are left-deep. A hash join is a NestedLoop whose inner side is a HashLookup, so it keeps the
// order of its outer rows and serves outer joins and subqueries alike.
//
// # Name resolution
//
// A scope resolves the names of one SELECT and passes unknown names to the enclosing scope. Tables
// are numbered across the whole statement, and a table's number is its index in eval.Context.Rows.
// That is how a correlated subquery reads the current rows of an outer query. A view is merged into
// the query that uses it where possible, and is otherwise planned as a derived table. having.go
// decides between aliases and columns, and nullable.go determines which values can become NULL through outer joins and
// grouping.
//
// window.go resolves windows, and rollup.go the keys of ROLLUP and GROUPING. fullgroupby.go enforces MySQL 8.4's
// ONLY_FULL_GROUP_BY with the functional dependences that dependence.go finds.
//
// # Access paths and join order
//
// A keyExtractor finds the sargable conditions, and package keyrange turns them into index ranges.
// Row counts are estimated by index dives, or else from a sample taken by package statistics. A
// joinSearch puts const tables first and searches the other orders by branch and bound. An
// orderSearch then tries the plans that begin with a table in a useful order, since a LIMIT may need
// only their first rows. A plan is not cached if it could be much slower with other parameter values.
//
// pruning.go turns the conditions on partitioning columns into ranges in the same way. The executor evaluates them for
// each run of a scan, which then reads and locks only the partitions that can match.
//
// temptable.go determines where MySQL 5.5 would use a temporary table, since that changes column
// types and the time at which volatile items are evaluated. resultcolumns.go derives the types of
// result, UNION and temporary table columns.
//
// # Subqueries
//
// scope.Subquery plans a subquery as a Query of its own and records the outer tables that it reads.
// IN and NOT IN become semi-joins and anti-joins in three ways. First, a Probe can look up each value in an index.
// Second, after enough probes, the subquery's rows go into a hash table. Third, the subquery's values can become index
// ranges of the outer table. A correlated subquery without an index hashes its table.
//
// # Derived tables
//
// Common table expressions, nested operands of set operations and JSON_TABLE are all derived tables. derivedscope.go
// plans them during name resolution. One that reads outer rows has a Refill, and is never hashed or treated as const.
// pushdown.go optimizes and runs them later, with the conditions, LIMIT and columns of the SELECT that reads them.
// recursion.go and jsontable.go plan the two kinds that compute their rows in another way.
//
// # Invariants
//
//  1. An AccessPath may return rows that do not match, but never omits one that does. The
//     conditions stay in the plan and are checked on the rows.
//  2. A condition is evaluated as soon as the tables that it reads have a current row. A volatile
//     condition waits for all tables of its nest.
//  3. The values of parameters decide only which plan is chosen, never whether it is right.
//  4. A locking read pays lockRowCost for each row, and never hashes a table that it can look up.
//
// # Limits
//
// A join has at most 61 tables and a statement at most 8,192. Views nest 64 deep. limits.go bounds
// the lengths of lists and the work of name resolution.
package planner
