// Package sqltest provides an in-memory data directory and helpers for tests of SQL.
//
// A test opens a sql.Server on a Directory instead of a disk/datadir directory, so it writes no files and
// starts at once. Connect returns a session of a new server, with the database `test`. Run executes
// statements in a session and returns their results, or their error, as text rendered by Output.
//
// # Limits
//
// Transactions are not isolated: other sessions see changes before they are committed.
package sqltest
