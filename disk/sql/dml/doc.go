// Package dml writes rows for INSERT, REPLACE, UPDATE, DELETE, LOAD DATA and the row copy of ALTER TABLE.
//
// A session of package sql plans the statement, locks its tables, and runs it here inside a
// transaction. The session implements Host, through which this package raises warnings and fires
// triggers.
//
// # Types
//
//   - Statement holds the counters and the strict mode state of the running statement.
//   - Writer (writer.go) converts values to the types of a table's columns and applies defaults and
//     AUTO_INCREMENT (autoincrement.go). Its methods `insert`, `update` and `remove` are the only ones that change
//     rows.
//   - Insert (insert.go) handles duplicate keys: IGNORE, REPLACE and ON DUPLICATE KEY UPDATE.
//   - Update (update.go, scanupdate.go, multiupdate.go), Delete (delete.go) and LoadData (loaddata.go)
//     execute their statements.
//
// view.go rewrites INSERT statements that target views, and safeupdates.go enforces sql_safe_updates.
//
// A row gets its expression defaults, passes the BEFORE triggers, gets its generated columns, and must then satisfy the
// CHECK constraints (computed.go).
//
// # Invariants
//
//  1. A value that does not fit its column is an error if sql_mode is strict, and otherwise a
//     warning.
//  2. Changing a row never causes the statement to find that row again.
//  3. A write starts from the row's current version, because a cascade may have changed the row since the statement
//     found it.
//  4. A killed statement never stops between the steps of one row, such as the deletions and the insertion of a REPLACE.
package dml
