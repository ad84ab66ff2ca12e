// Package ast defines the abstract syntax tree (AST) of SQL statements, and functions that traverse and rewrite the
// tree.
//
// A tree records what was written: names are not resolved and nothing is evaluated. Package parser
// builds trees, planner and expressions resolve and compile them, and deparse turns them back into
// SQL.
//
// Statements are built from Query, TableRef and Expr nodes. PropertiesOf says what the server must know
// about a statement before running it: whether the statement commits, may be prepared, may be part of a trigger, and so
// on.
//
// # Files
//
//   - query.go: SELECT, UNION, joins and the DML statements.
//   - queryexpression.go, jsontable.go: set operations, common table expressions and JSON_TABLE.
//   - expression.go: expressions and data types.
//   - ddl.go: CREATE, ALTER and DROP for schemas, tables and views.
//   - program.go: stored routines, triggers, events and compound statements.
//   - session.go: SET, SHOW, transactions, accounts and administration.
//   - keywords.go: the constants for SHOW, FLUSH, XA, partitioning and the like.
//   - properties.go: the table of statement kinds. kinds.go: maps each node to its row in that table.
//   - inspect.go: traversal of any tree. walk.go, derived.go: traversal of expressions, queries and derived tables.
//   - negation.go: PushDownNot, which rewrites NOT a < b to a >= b as the parser of MySQL 5.5 does.
//
// # Reflection
//
// Inspect traverses trees by reflection, so nodes have only exported fields and form no cycles. With
// lower_case_table_names=1 the parser converts every string field named Schema or Table to lower case.
// Use those two field names for database and table names, and for nothing else.
package ast
