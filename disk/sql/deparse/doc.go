// Package deparse converts an AST back to SQL, in the form that MySQL 5.5.9 stores in views and prints
// in SHOW CREATE VIEW and after EXPLAIN EXTENDED.
//
// To store a view, the caller first resolves its query, so that every column is qualified and every *
// is expanded. AppendQuery (query.go) then produces the SQL for the .frm file. Options holds the settings that affect
// the output. Expressions are written in expression.go and call.go.
//
// AppendDefinition (definition.go) writes the expressions of table definitions, as MySQL 8.4 does.
//
// Restyle (showcreate.go) adapts the output of SHOW CREATE TABLE to sql_mode, and StripSchema removes
// the current database from qualified names.
//
// # Invariants
//
//  1. The output parses to the same AST, except for the rewrites that MySQL makes too: NOT is pushed
//     down, and functions get their canonical names. MySQL also drops ESCAPE and the USING clause of
//     CHAR, which changes the meaning of a view; this package keeps them.
//  2. The AST is not modified.
//
// testdata/views.txt holds view definitions recorded from MySQL 5.5.9.
package deparse
