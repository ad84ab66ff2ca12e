// Package privilege decides which privileges a statement requires, and refuses the statement if the user lacks them.
//
// A Checker combines a security context from package accounts with the current database. Package sql
// calls CheckStatement (statement.go) before a statement runs. It also passes the Checker to the planner,
// which consults it for every table and column that a query names (checker.go).
//
// The rules for SHOW are in show.go, those for routines and triggers in routine.go, those for EXPLAIN and
// LOCK TABLES of views in views.go, and the protection of the log tables in logtables.go.
//
// # Invariants
//
//  1. A statement requires the same privileges as in MySQL 5.5.9, and fails with the same errors.
//  2. A view's tables are accessed with its definer's privileges, unless the view is SQL SECURITY INVOKER.
//  3. The planner checks every write on the table that it has resolved, and on each view on the way there. For INSERT,
//     UPDATE, DELETE and LOAD DATA, CheckStatement only gives the error earlier, before any table is opened.
package privilege
