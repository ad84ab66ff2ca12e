package ast

// negatedComparisons maps each comparison operator to its negation.
var negatedComparisons = map[Op]Op{
	OpEqual: OpNotEqual, OpNotEqual: OpEqual,
	OpLess: OpGreaterOrEqual, OpGreaterOrEqual: OpLess,
	OpGreater: OpLessOrEqual, OpLessOrEqual: OpGreater,
}

// PushDownNot moves the outermost NOT of an expression inwards as far as MySQL does, so that NOT a < b becomes a >=
// b. The caller handles the operands. With `where`, NOT NOT x becomes x, and otherwise x <> 0. MySQL 5.5 drops the
// comparison anywhere in WHERE and HAVING; MySQL 8 only in the condition itself and the operands of its connectives.
func PushDownNot(x Expr, where bool) Expr {
	u, ok := x.(*Unary)
	if !ok || u.Op != OpNot {
		return x
	}
	inner := PushDownNot(u.X, where)
	if twice := notOperand(inner); twice != nil {
		if where || isBoolean(twice) {
			return twice
		}
		return &Binary{Op: OpNotEqual, X: twice, Y: &Literal{Kind: LiteralInteger, Text: []byte("0")}}
	}
	if n := negateWithoutNot(inner, where); n != nil {
		return n
	}
	return &Unary{Op: OpNot, X: inner}
}

// IsConnective reports whether an expression is AND, OR or NOT, which use only the truth of their operands.
func IsConnective(x Expr) bool {
	switch x := x.(type) {
	case *Binary:
		return x.Op == OpAnd || x.Op == OpOr
	case *Unary:
		return x.Op == OpNot
	}
	return false
}

// notOperand returns the operand of a negation that remains after PushDownNot, or nil.
func notOperand(x Expr) Expr {
	switch x := x.(type) {
	case *Unary:
		if x.Op == OpNot {
			return x.X
		}
	case *Like:
		if x.Not {
			return &Like{X: x.X, Pattern: x.Pattern, Escape: x.Escape}
		}
	case *In:
		if x.Not && x.Query != nil {
			return &In{X: x.X, Query: x.Query}
		}
	}
	return nil
}

// negateWithoutNot negates x, which is a result of PushDownNot. It returns nil if the negation cannot be written
// without NOT.
func negateWithoutNot(x Expr, where bool) Expr {
	switch x := x.(type) {
	case *Binary:
		if op, ok := negatedComparisons[x.Op]; ok {
			return &Binary{Op: op, X: x.X, Y: x.Y}
		}
		if x.Op == OpAnd || x.Op == OpOr {
			return &Binary{Op: OpAnd + OpOr - x.Op, X: negateOperand(x.X, where), Y: negateOperand(x.Y, where)}
		}
	case *Is:
		if x.What == LiteralNull {
			return &Is{X: x.X, What: x.What, Not: !x.Not}
		}
	case *In:
		if x.Query == nil {
			return &In{X: x.X, List: x.List, Not: !x.Not}
		}
	case *Between:
		return &Between{X: x.X, Low: x.Low, High: x.High, Not: !x.Not}
	}
	return nil
}

// negateOperand negates an operand of AND or OR.
func negateOperand(x Expr, where bool) Expr {
	x = PushDownNot(x, where)
	if inner := notOperand(x); inner != nil {
		return inner
	}
	if n := negateWithoutNot(x, where); n != nil {
		return n
	}
	return &Unary{Op: OpNot, X: x}
}

// isBoolean reports whether an expression always yields 0, 1 or NULL.
func isBoolean(x Expr) bool {
	switch x := x.(type) {
	case *Binary:
		return x.Op <= OpSoundsLike
	case *Unary:
		return x.Op == OpNot
	case *Is, *In, *Between, *Like, *Exists:
		return true
	}
	return false
}
