package vector

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// predicate compiles an expression that is used as a condition.
func (c *compiler) predicate(e eval.Expression) predicate {
	if p := c.operator(e); p != nil || e.Type().Class() != values.ClassInt {
		return p
	}
	switch e.(type) {
	case *eval.Column, *eval.Literal, *expressions.Arithmetic:
		if x := c.exact(e); x != nil {
			return &numberComparison{x: x.numberKernel, y: newConstantNumber(0, false), accepted: orderLess | orderGreater}
		}
	}
	return nil
}

// operator compiles a comparison or a logical operator.
func (c *compiler) operator(e eval.Expression) predicate {
	if !c.hasRoom() {
		return nil
	}
	switch e := e.(type) {
	case *expressions.Comparison:
		if accepted, ok := operatorOrders[e.Op]; ok {
			return c.comparison(e.Comparator(), e.X, e.Y, accepted)
		}
	case *expressions.Between:
		return negateIf(e.Not, c.between(e))
	case *expressions.In:
		return negateIf(e.Not, c.in(e))
	case *expressions.Like:
		if x, pattern := c.text(e.X), c.text(e.Pattern); x != nil && pattern != nil && pattern.column == nil {
			return negateIf(e.Not, &textTest{x: x, matches: e.Matcher(pattern.constant)})
		}
	case *expressions.Is:
		if column := c.column(e.X); column != nil && e.What == ast.LiteralNull {
			return negateIf(e.Not, &nullTest{column: storedColumn{number: column.Column}})
		}
	case *expressions.Not:
		return negateIf(true, c.predicate(e.X))
	case *expressions.And:
		return c.junction(e.Items, isFalse)
	case *expressions.Or:
		return c.junction(e.Items, isTrue)
	}
	return nil
}

func negateIf(not bool, p predicate) predicate {
	if !not || p == nil {
		return p
	}
	return &negation{x: p}
}

func (c *compiler) junction(items []eval.Expression, deciding truth) predicate {
	j := &junction{deciding: deciding}
	for _, item := range items {
		p := c.predicate(item)
		if p == nil {
			return nil
		}
		j.items = append(j.items, p)
	}
	return j
}

func (c *compiler) comparison(how *eval.Comparator, left, right eval.Expression, accepted orders) predicate {
	if !how.IsPlain() {
		return nil
	}
	switch how.Mode {
	case eval.AsInts, eval.AsDecimals:
		if x, y := c.exact(left), c.exact(right); x != nil && y != nil {
			if scale := max(x.scale, y.scale); scale == 0 || how.Mode == eval.AsDecimals {
				return &numberComparison{x: x.rescale(scale), y: y.rescale(scale), accepted: accepted}
			}
		}
	case eval.AsDates:
		if left.Type().Fraction > 0 != (right.Type().Fraction > 0) && c.isConstant(left) == c.isConstant(right) { // only a constant can adopt the other operand's encoding
			return nil
		}
		if c.hasRepeatedHours(left) && c.hasRepeatedHours(right) {
			return nil
		}
		if x, y := c.date(left, right.Type()), c.date(right, left.Type()); x != nil && y != nil {
			return &numberComparison{x: x, y: y, accepted: accepted}
		}
	case eval.AsDoubles:
		if x, y := c.double(left), c.double(right); x != nil && y != nil {
			return &doubleComparison{x: x, y: y, tolerance: how.Tolerance(), accepted: accepted}
		}
	case eval.AsStrings:
		if x, y := c.text(left), c.text(right); x != nil && y != nil {
			return &textComparison{x: x, y: y, compare: how.CompareStrings, accepted: accepted}
		}
	}
	return nil
}

// The method `between` compiles BETWEEN with constant bounds that are not NULL.
func (c *compiler) between(e *expressions.Between) predicate {
	for _, bound := range []eval.Expression{e.Low, e.High} {
		if !c.isConstant(bound) {
			return nil
		}
		if v := bound.Eval(&c.ctx); v.IsNull() {
			return nil
		}
	}
	low, high := e.Comparators()
	above, below := c.comparison(low, e.X, e.Low, orderEqual|orderGreater), c.comparison(high, e.X, e.High, orderLess|orderEqual)
	if above == nil || below == nil || low.Mode != high.Mode {
		return nil
	}
	return &junction{items: []predicate{above, below}, deciding: isFalse}
}

// The method `in` compiles IN with a list of constants that are not NULL.
func (c *compiler) in(e *expressions.In) predicate {
	how := e.CommonComparator()
	if how == nil {
		return nil
	}
	switch how.Mode {
	case eval.AsInts, eval.AsDecimals:
		if x := c.exact(e.X); x != nil {
			return c.numberIn(x.numberKernel, e.List, func(item eval.Expression) (int64, bool) {
				n, scale, ok := c.scaledConstant(item)
				n, lost := multiply(n, values.PowerOfTen(max(x.scale-scale, 0)))
				return n, ok && scale <= x.scale && lost == 0
			})
		}
	case eval.AsDates:
		if c.column(e.X) != nil {
			return c.numberIn(c.date(e.X, nil), e.List, func(item eval.Expression) (int64, bool) { return c.dateConstant(item, e.X.Type()) })
		}
	case eval.AsStrings:
		x, list := c.text(e.X), make([][]byte, len(e.List))
		for i, item := range e.List {
			t := c.text(item)
			if x == nil || t == nil || t.column != nil {
				return nil
			}
			list[i] = t.constant
		}
		return &textTest{x: x, matches: listMatcher(list, how.CompareStrings)}
	}
	return nil
}

func (c *compiler) numberIn(x numberKernel, list []eval.Expression, number func(eval.Expression) (int64, bool)) predicate {
	elements := make([]int64, len(list))
	for i, item := range list {
		ok := x != nil && c.isConstant(item)
		if ok {
			elements[i], ok = number(item)
		}
		if !ok {
			return nil
		}
	}
	return &numberIn{x: x, set: NewIntegerSet(elements)}
}
