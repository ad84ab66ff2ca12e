// Package functions implements the built-in SQL functions of MySQL 5.5 and 8.4.
//
// Each family of functions has a table with one builtin row per name. Package expressions compiles an
// ordinary call with New, which looks up the row and returns a Call. Functions with a syntax of their
// own have separate constructors: Cast, Collate, Trim, Interval and NewCase. Arguments arrive as
// compiled eval.Expressions. Aggregate functions are in package expressions.
//
// The families are in strings.go, stringsearch.go, math.go, control.go, datefunctions.go, clock.go,
// crypto.go, session.go, userlocks.go, xml.go and spatial.go. The subpackages cipher, geometry, libm,
// locale and xpath hold algorithms that do not depend on SQL.
//
// The families in json.go, regexp.go (with the subpackage icu), encodings.go and spatialstandard.go
// (with spatialformats.go and spatialmeasures.go) came after 5.5.
// Where 8.4 has changed an older function, revised.go adjusts the compiled call.
//
// # How to add a SQL function
//
// First add a row to the table of its family. The columns are the lower-case name, the minimum and
// maximum number of arguments (or variadic), the prepare function, the run function and the flags:
//
//	{"bit_length", 1, 1, returnsInt(10), bitLength, 0},
//
// List the name under "Functions" in docs/commands.md as well; a test checks that.
//
// The prepare function runs once, at compile time, and sets the result type in c.typ. Use returnsInt,
// returnsNullableInt or returnsDouble, or write one that calls aggregateCollations and setStringType.
// It may leave precomputed data in c.state.
//
// The run function computes one value. It evaluates its arguments through the eval.Context, which
// converts them and raises the warnings. The zero Value is NULL:
//
//	func bitLength(c *Call, ctx *eval.Context) values.Value {
//		text, ok := c.evalString(ctx, 0)
//		if !ok {
//			return values.Value{}
//		}
//		return values.OfInt(int64(len(text)) * 8)
//	}
//
// Build a string result in ctx.Buffer, and call reserveResult first if it can be large. Report problems
// with ctx.Warn or ctx.Fail. Set flagVolatile if the result can differ between calls or the function has a
// side effect; otherwise a call with constant arguments may be evaluated only once.
//
// A new family must be added to builtins in call.go. The parser needs a change only if the name is a
// keyword (lexer.KeywordFunctions) or the call has a special syntax (specialCallParsers in package
// parser).
//
// # Invariants
//
//  1. A Call is immutable once its prepare function has run. State for one execution belongs in the eval.Context.
//  2. Result types, values and warnings are those of MySQL 5.5.9, except for bugs that later
//     releases have corrected. In a personality with revised functions, they are those of MySQL 8.4.
package functions
