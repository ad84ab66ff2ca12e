// Package parser parses the SQL of MySQL 5.5 into the AST of package ast, and normalizes statements
// for the plan cache.
//
// # Parsing
//
// Parse is a hand-written recursive-descent parser with one parseX method for each production. It
// reads tokens from package lexer. Options carries the session settings that affect the syntax.
//
// statement.go dispatches on the first keyword and parses the DML statements. select.go and from.go
// parse queries and joins. operators.go parses expressions by precedence climbing, operands.go parses their operands,
// and functions.go parses the functions with a syntax of their own. create.go, alter.go and types.go parse DDL;
// programs.go and compound.go parse views and stored programs.
//
// To add a statement, define its node in package ast and register its method in statementParsers. The
// parser maintains two invariants:
//
//  1. Only the names of common table expressions are resolved. The AST records what was written.
//  2. A syntax error is the same as MySQL's, including the "near" excerpt and the line number. A
//     method therefore consumes a token only if the grammar of 5.5 can continue with it.
//
// testdata/refusals.txt records the responses of MySQL 5.5.9 to testdata/statements.sql; "go test
// -rewrite" records them again.
//
// # Normalization
//
// Normalize (normalize.go) replaces the literals of a statement with placeholders. Statements that
// differ only in those literals get the same normalized form, which is the key of the plan cache:
//
//	SELECT c FROM t WHERE id = 5   ->  SELECT c FROM t WHERE id = ?   with 5
//	INSERT INTO t VALUES (5, 'a')  ->  INSERT INTO t VALUES (?, ?)    with 5, 'a'
//
// Normalize runs before the parser, recognizes only a few keywords, and knows nothing about tables. Its
// invariants are:
//
//  1. It extracts only the integers and strings that are compared in WHERE, assigned by UPDATE, or
//     listed in the single row of an INSERT. These cannot affect the columns of the result.
//  2. It rejects statements that would need a real parse: those with a comment, a subquery or a
//     backslash, and multiple statements.
//  3. It allocates only to grow the caller's slices.
//
// # Query expressions
//
// grammar.go chooses between the query grammar of MySQL 5.5 and the standard one in queryexpression.go. with.go replaces
// the names of common table expressions with derived tables.
package parser
