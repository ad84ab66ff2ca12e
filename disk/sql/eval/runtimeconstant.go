package eval

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// BindVariables returns the current value of an expression that reads only constants and a running program's variables.
// The plan is then valid for one execution only. Any other expression is returned unchanged.
func BindVariables(s *Session, e Expression) Expression {
	var frame []values.Value
	known := ColumnCount(e) == 1 && IsInvariant(e)
	Walk(e, func(e Expression) bool {
		switch e := e.(type) {
		case *Variable:
			frame, known = e.Frame, known && e.Frame != nil
		case SubqueryValue, *Parameter, Declared:
			known = false
		case Varying:
			known = known && e.Volatility() == Immutable
		}
		return known
	})
	if !known || frame == nil {
		return e
	}
	s.PlanTimeValues++
	ctx := Context{Session: s.WithoutWarnings(), Variables: frame}
	v := e.Eval(&ctx)
	if ctx.Err != nil {
		return e
	}
	return &Literal{Value: v.Clone(), typ: *e.Type()}
}

// bindForColumn lets convertConstant convert a variable to the type of a TIME, YEAR or date column.
func bindForColumn(s *Session, c *Column, e Expression) Expression {
	t := e.Type()
	switch k, cached := e.(*Cached); {
	case t.IsTemporal(), t.Column == disk.TypeYear, c.typ.HasDate() && t.Class() == values.ClassString: // these need no conversion
	case cached && c.typ.Column == disk.TypeTime && t.Column.IsString() && IsFoldable(k.X):
		return k.X
	case c.typ.IsTemporal(), c.Definition.Type == disk.TypeYear:
		return BindVariables(s, e)
	}
	return e
}
