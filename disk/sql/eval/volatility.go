package eval

// Volatility describes when the value of an expression can change. The levels are ordered, and an expression has the
// highest level of any of its nodes.
type Volatility uint8

const (
	// Immutable values are fixed for the whole statement. The planner may compute them.
	Immutable Volatility = iota
	// Stable values are fixed during one run of a query, but exist only at run time: the variables
	// of a stored program, deterministic stored functions. They can be keys of an index lookup.
	Stable
	// PerRow values depend on the current rows or the current group.
	PerRow
	// Volatile values can differ between two evaluations for the same row: RAND(), UUID(), a user
	// variable that the statement assigns. They must be evaluated once per row, and never cached.
	Volatile
)

// A SharedInSubquery is a volatile node that does not make an uncorrelated subquery run again. MySQL runs such a
// subquery once, even if it calls a stored function or UUID().
type SharedInSubquery interface{ SharedInSubquery() bool }

// OwnVolatility is the level of one node, without its operands.
func OwnVolatility(e Expression) Volatility {
	level := Immutable
	if v, ok := e.(Varying); ok {
		level = v.Volatility()
	}
	if d, ok := e.(TableReader); ok && level < PerRow && d.Tables() != 0 {
		return PerRow
	}
	return level
}

// hasVolatility reports whether any node of an expression has at least the given level.
func hasVolatility(e Expression, level Volatility) (found bool) {
	Walk(e, func(e Expression) bool {
		found = found || OwnVolatility(e) >= level
		return !found
	})
	return found
}

// IsConstant reports whether a value is fixed for the whole statement.
func IsConstant(e Expression) bool { return !hasVolatility(e, Stable) }

// IsInvariant reports whether a value is the same for all rows of one run of a query.
func IsInvariant(e Expression) bool { return !hasVolatility(e, PerRow) }

// IsVolatile reports whether two evaluations for the same row can give different values.
func IsVolatile(e Expression) bool { return hasVolatility(e, Volatile) }
