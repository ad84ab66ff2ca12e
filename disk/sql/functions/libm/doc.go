// Package libm provides sin, exp, log and related functions, rounded to the nearest float64 like those
// of the C library. It imports no other package of this project.
//
// The functions of Go's math package are off by one unit in the last place for about a quarter of all
// arguments. The C library that MySQL uses does not have these errors. Clients receive every digit, so the
// difference would be visible.
//
// The computation uses double-double arithmetic (doubledouble.go), which represents a number as the
// sum of two floats and so doubles the precision. A function either refines Go's result with one
// Newton step or sums a series. A product that is then added must be written float64(a * b). Otherwise the compiler
// fuses both operations on arm64, and skips the rounding whose error this arithmetic tracks.
//
// libm.go has the exported functions: Exp, Log, Log2, Log10, Pow, and the trigonometric functions with their
// inverses. angle.go reduces their arguments.
//
// Special cases, such as zeros, infinities and tiny angles, are passed to package math.
package libm
