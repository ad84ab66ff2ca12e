// Package computed handles the expressions in table definitions: CHECK constraints, expression defaults, generated
// columns and functional key parts.
//
// Package ddl validates such an expression and stores its Text. An open table keeps the parsed Trees. A statement that
// writes rows makes an Evaluator, which compiles each expression when it is first needed.
//
// # Invariants
//
//  1. A stored text is UTF-8, and each of its strings names its character set. It is parsed without any SQL mode.
//  2. A result does not depend on the session's character sets, div_precision_increment, lc_time_names,
//     PAD_CHAR_TO_FULL_LENGTH or NO_BACKSLASH_ESCAPES.
//  3. Trees are shared between sessions, and are never modified. An Evaluator belongs to one statement.
package computed
