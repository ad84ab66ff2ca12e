// Package eval defines the interface of compiled SQL expressions, the context in which they are
// evaluated, and MySQL's rules for combining different types and collations.
//
// Package expressions compiles the AST into Expressions, and package functions implements the built-in
// functions. The planner provides the Scope that resolves names. The executor places the current rows
// in a Context and calls Eval.
//
// # Types
//
//   - Expression: a node that computes a value. The leaves, such as Column and Literal, are in
//     leaf.go.
//   - Context: the rows, parameters and memory of a running statement. Its methods EvalInt,
//     EvalString, EvalDate and so on (evaluate.go) convert an operand and raise MySQL's warnings.
//   - Session: the connection state that expressions can use, such as sql_mode and user variables.
//   - Scope: name resolution for columns, subqueries, aggregates and stored functions.
//   - Comparator (comparator.go): chooses how two operands are compared. constantcache.go converts
//     constants once, and dateconversion.go converts operands to dates.
//   - The traits (traits.go): the optional interfaces of an Expression, and what wrappers do with each.
//   - Volatility: when a value can change, and so whether it may be folded or cached.
//
// collate.go aggregates collations by coercibility, mergetypes.go infers the result type of CASE and
// UNION, and memory.go is the arena for the values of one row.
//
// # Invariants
//
//  1. An Expression is immutable once compiled, so sessions can share a cached plan. State for one
//     execution belongs in the Context (SetState).
//  2. The value returned by Eval may point into the Context's memory or into a page. It is valid only
//     until the next row.
//  3. Eval returns no error. It records the first error with Context.Fail and returns NULL, and row
//     loops check Context.Err.
package eval
