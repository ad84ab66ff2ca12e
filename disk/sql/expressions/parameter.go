package expressions

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A parameterScope is a Scope that knows the parameters of a prepared statement.
type parameterScope interface {
	// Parameter returns a parameter's type, and its value, which is nil while the statement is being prepared.
	Parameter(index int) (values.Type, *values.Value)
}

// bindParameters compiles parameters as literals until the returned function is called. Functions need this, because
// the value of a constant argument can determine a function's result type (ROUND, STR_TO_DATE) or its use of an index
// (LIKE). The plan is then valid for one execution only.
func (c *compiler) bindParameters() (end func()) {
	before := c.binds
	c.binds = true
	return func() { c.binds = before }
}

// TypeDependsOnValue reports whether the value of a call's second argument decides the type of its result.
func TypeDependsOnValue(e *ast.Call) bool {
	return len(e.Args) == 2 && (e.Name == "round" || e.Name == "truncate" || e.Name == "str_to_date")
}

func (c *compiler) compileParameter(e *ast.Parameter) (eval.Expression, error) {
	scope, ok := c.scope.(parameterScope)
	if !ok {
		t := *eval.Null().Type()
		t.Column, t.Decimals, t.Coercibility, t.Collation = disk.TypeVarString, values.NotFixedDecimals, values.CoercibilityCoercible, c.session.Collation
		return eval.NewParameter(e.Index, t, nil), nil
	}
	t, value := scope.Parameter(e.Index)
	// The characters of a non-ASCII string determine whether it can be compared with a string in another character set.
	if value == nil || !c.binds && (!c.inCondition || t.ASCII || value.Kind != values.String) {
		return eval.NewParameter(e.Index, t, value), nil
	}
	c.session.PlanTimeValues++
	bound := value.Clone()
	if bound.Kind == values.String {
		l := stringLiteral(bound.Bytes(), t.Collation)
		l.IsParameter = !c.session.LiteralsAreParameters
		return l, nil
	}
	l := eval.NewLiteral(bound, t)
	l.IsParameter = !c.session.LiteralsAreParameters
	return l, nil
}

// compileOperands compiles the operands of a binary operator. In arithmetic such as `amount + IF(x, ?, ?)`, the parameters
// take the type of the left operand.
func (c *compiler) compileOperands(e *ast.Binary) (x, y eval.Expression, err error) {
	if x, err = c.compile(e.X); err != nil {
		return nil, nil, err
	}
	if _, direct := e.Y.(*ast.Parameter); !direct && arithmeticNames[e.Op] != "" && !eval.IsBound(x) {
		for _, p := range untypedResults(e.Y) {
			if c.contexts == nil {
				c.contexts = map[*ast.Parameter]disk.Type{}
			}
			c.contexts[p] = eval.ClassType(x.Type().Class(), 0)
		}
	}
	y, err = c.compile(e.Y)
	return x, y, err
}

// untypedResults returns the parameters that determine the type of an expression, or nil if anything else does.
func untypedResults(e ast.Expr) (all []*ast.Parameter) {
	var results []ast.Expr
	switch e := e.(type) {
	case *ast.Parameter:
		return []*ast.Parameter{e}
	case *ast.Unary:
		if e.Op == ast.OpNegate {
			return untypedResults(e.X)
		}
	case *ast.Binary:
		if arithmeticNames[e.Op] != "" {
			results = []ast.Expr{e.X, e.Y}
		}
	case *ast.Case:
		for _, w := range e.Whens {
			results = append(results, w.Then)
		}
		if e.Else != nil {
			results = append(results, e.Else)
		}
	case *ast.Call:
		switch e.Name {
		case "abs", "coalesce", "greatest", "ifnull", "least":
			results = e.Args
		case "if":
			results = e.Args[min(1, len(e.Args)):]
		}
	}
	for _, result := range results {
		more := untypedResults(result)
		if more == nil {
			return nil
		}
		all = append(all, more...)
	}
	return all
}
