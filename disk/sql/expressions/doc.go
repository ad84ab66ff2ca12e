// Package expressions compiles the expressions of the AST into evaluable trees, and implements SQL's operators,
// predicates, subquery expressions and aggregates.
//
// The planner calls Compile or CompileCondition with an eval.Scope that resolves names. Compilation
// infers types, aggregates collations and arranges for constants to be evaluated once. The executor
// then evaluates the resulting eval.Expression against the rows in an eval.Context. Calls of built-in
// functions are compiled by the package `functions`.
//
// # Files
//
//   - compile.go: the compiler, and literals.
//   - arithmetic.go, comparison.go, logic.go: operators, BETWEEN and three-valued logic.
//   - in.go, insorted.go: IN lists, with a binary search for long ones.
//   - like.go, regexp.go, fulltext.go: LIKE, REGEXP and MATCH.
//   - subquery.go: scalar subqueries, EXISTS, IN, ANY and ALL.
//   - aggregate.go, distinct.go: aggregate functions, DISTINCT and GROUP_CONCAT.
//   - uservariable.go: user variables and assignments to them.
//   - metadata.go: the column metadata of a result set.
//
// # Invariants
//
//  1. An expression is immutable once compiled.
//  2. Types, column names, warnings and errors are those of MySQL 5.5.9.
package expressions
