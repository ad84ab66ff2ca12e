// Package admin implements the statements that read tables directly, row by row: table
// maintenance, HANDLER and HELP.
//
// The sessions of package sql call this package. They implement Session, through which the package opens and scans
// tables.
//
//   - maintenance.go: CHECK, ANALYZE, OPTIMIZE, REPAIR and CHECKSUM TABLE, whose sums come from checksum.go
//   - handler.go: HANDLER; a Handler is an open table with a position
//   - help.go: HELP, from the help tables of the mysql database
//   - reset.go: RESET
//
// # Invariants
//
//  1. No rows are changed. ANALYZE and OPTIMIZE refresh index statistics. OPTIMIZE and
//     REPAIR TABLE … USE_FRM have the session rebuild the files of a MyISAM table.
//  2. A Handler keeps a copy of the rows at its current position, and does not see later changes
//     to them.
package admin
