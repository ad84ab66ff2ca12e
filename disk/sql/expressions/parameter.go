package expressions

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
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
		if value.IsUTF8MB4() { // or a function would read it in the connection's character set
			l.Value = l.Value.WithCharset(collation.UTF8MB4Binary)
		}
		l.IsParameter = !c.session.LiteralsAreParameters
		return l, nil
	}
	l := eval.NewLiteral(bound, t)
	l.IsParameter = !c.session.LiteralsAreParameters
	return l, nil
}
