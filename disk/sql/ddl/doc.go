// Package ddl builds table definitions from CREATE TABLE and ALTER TABLE statements.
//
// Package sql passes it the AST and then has the data directory create the table. Package frm
// computes the row layout. This package touches no files.
//
// A Builder (builder.go) holds a new or altered definition. It is filled by Create or Alter and
// validated by Finish. Defaults supplies the settings that the statement leaves to the database and the session.
//
//   - column.go: data types, lengths and default values
//   - index.go: indexes, their limits and their order
//   - alter.go: the specifications of ALTER TABLE
//   - inplace.go, online.go: which changes MySQL makes without copying rows
//   - foreignkey.go: validation of foreign keys against other tables; foreignkeychange.go: the rules of MySQL 8.4
//   - expression.go: validation of the expressions of check.go, generated.go and functional.go
//   - engine.go, rowformat.go: restrictions of the storage engines
//
// Under the 5.5 personality, each definition matches the one that MySQL 5.5.9 builds from the same statement, so that
// the .frm files are identical byte for byte.
package ddl
