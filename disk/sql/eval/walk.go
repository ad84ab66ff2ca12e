package eval

import "slices"

// Walk calls visit for an expression and, if visit returns true, for its operands.
func Walk(e Expression, visit func(Expression) bool) {
	if e == nil || !visit(e) {
		return
	}
	if p, ok := e.(Parent); ok {
		for _, x := range p.Operands() {
			Walk(x, visit)
		}
	}
}

// Operands returns the operands of an expression.
func Operands(e Expression) []Expression {
	if p, ok := e.(Parent); ok {
		return p.Operands()
	}
	return nil
}

// MatchesGroupKey reports whether a select item is the same expression as a GROUP BY key. Two subqueries never match.
func MatchesGroupKey(item, key Expression) bool {
	if item == key {
		return true
	}
	same := Format(item) == Format(key) && slices.Equal(rowsRead(item), rowsRead(key))
	Walk(item, func(e Expression) bool {
		_, subquery := e.(SubqueryValue)
		same = same && !subquery
		return same
	})
	return same
}

// rowsRead returns the table of each column in an expression. It is needed because a view's columns print the same
// under all its aliases.
func rowsRead(e Expression) (rows []int) {
	Walk(e, func(e Expression) bool {
		if c, ok := e.(*Column); ok {
			rows = append(rows, c.Row)
		}
		return true
	})
	return rows
}
