// Package disk defines the storage engine interface: the table definitions, rows, cursors and
// transactions that the SQL layer and the engines exchange.
//
// The engines (disk/innodb, disk/myisam and others) implement the interfaces, disk/frm reads and
// writes the definitions, and disk/datadir, disk/sql and the command line use them. The package
// imports no other package of this module.
//
// # Types
//
//   - Table, Column, Index and KeyPart are a table definition as a .frm file stores it (table.go).
//   - An Engine opens a Table as an OpenTable, whose Scan returns a Cursor over Rows in index order.
//     Form is the byte order of a Row's integers (cursor.go).
//   - A Transaction reads with a LockMode, changes rows, and commits or rolls back (transaction.go).
//   - Optional capabilities are small interfaces that callers test for, such as RangeEstimator for
//     the optimizer's row estimates, AutoIncrementer, and Definer for DDL.
//
// # Ownership
//
// A Row's values point into a page or a buffer of its Cursor and are valid until the cursor's next
// call. A Table is immutable once read and can be shared. A Cursor belongs to one goroutine; an
// OpenTable may be used by several.
//
// # Invariants
//
//  1. A value keeps its stored encoding until a caller asks for a number or a string, so skipped
//     rows cost no conversion and no allocation.
//  2. A nil value means that the column is NULL or was not requested. An empty value is not nil.
//  3. Column.AppendText produces exactly the bytes that MySQL 5.5 sends to a client. A TIMESTAMP is
//     in UTC.
package disk
