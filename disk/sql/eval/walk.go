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
	if stored, ok := key.(*TempTableKey); ok {
		key = stored.Expression
	}
	return item == key || Format(item) == Format(key) && sameDetails(item, key)
}

// sameDetails compares the details of two expressions that do not appear in their printed text.
func sameDetails(a, b Expression) bool {
	switch a := a.(type) {
	case nil:
		return b == nil
	case SubqueryValue:
		return false
	case *Column: // a view's columns print the same under all its aliases
		other, ok := b.(*Column)
		return ok && a.Row == other.Row
	case *Parameter:
		other, ok := b.(*Parameter)
		if !ok || a.value != nil && other.value != nil && !slices.Equal(a.value.Text(nil), other.value.Text(nil)) {
			return false
		}
	case Configured:
		if !a.SameOptions(b) {
			return false
		}
	}
	t, u := a.Type(), b.Type()
	return t.Column == u.Column && t.Collation == u.Collation && t.Length == u.Length && t.Decimals == u.Decimals &&
		slices.EqualFunc(Operands(a), Operands(b), sameDetails)
}
