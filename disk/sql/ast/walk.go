package ast

// Walk calls visit for an expression and, if visit returns true, for its operands. It does not descend into
// subqueries.
func Walk(e Expr, visit func(Expr) bool) {
	if e == nil || !visit(e) {
		return
	}
	each := func(all ...Expr) {
		for _, x := range all {
			Walk(x, visit)
		}
	}
	switch e := e.(type) {
	case *Assign:
		each(e.Value)
	case *Unary:
		each(e.X)
	case *Binary:
		each(e.X, e.Y)
	case *Quantified:
		each(e.X)
	case *In:
		each(e.X)
		each(e.List...)
	case *Between:
		each(e.X, e.Low, e.High)
	case *Like:
		each(e.X, e.Pattern, e.Escape)
	case *Is:
		each(e.X)
	case *Case:
		each(e.Operand, e.Else)
		for _, w := range e.Whens {
			each(w.When, w.Then)
		}
	case *Call:
		each(e.Args...)
	case *Trim:
		each(e.Remove, e.X)
	case *Aggregate:
		each(e.Args...)
	case *WindowCall:
		if each(e.Args...); e.Window != nil {
			each(e.Window)
		}
	case *Window:
		e.walk(visit)
	case *Cast:
		each(e.X)
	case *Collate:
		each(e.X)
	case *Interval:
		each(e.X, e.Amount)
	case *Match:
		each(e.Columns...)
		each(e.Against)
	case *Row:
		each(e.Items...)
	}
}

// Contains reports whether an expression has a matching node outside subqueries.
func Contains(e Expr, match func(Expr) bool) (found bool) {
	Walk(e, func(e Expr) bool {
		found = found || match(e)
		return !found
	})
	return found
}
