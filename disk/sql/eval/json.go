package eval

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// EvalJSON evaluates an operand as a JSON value, as values.Value.ToJSON converts it. ok is false for NULL.
func (ctx *Context) EvalJSON(e Expression) (doc jsondoc.Value, ok bool) {
	switch e := e.(type) {
	case *Column:
		if e.Definition.Type == disk.TypeJSON {
			stored := e.RawValue(ctx)
			doc, err := jsondoc.Open(stored)
			if err != nil {
				ctx.Fail(values.JSONError(err))
			}
			return doc, stored != nil && err == nil
		}
	case DocumentEvaluator:
		if doc, ok, is := e.EvalDocument(ctx); is {
			return doc, ok
		}
	}
	e = JSONOperand(e)
	v := e.Eval(ctx)
	return v.ToJSON(e.Type()), !v.IsNull()
}

// JSONOperand returns the expression that replaces e in a conversion to JSON. The result is usually e itself.
func JSONOperand(e Expression) Expression {
	if l, ok := e.(*Literal); ok && l.InJSON != nil {
		return l.InJSON
	}
	return e
}

// compareJSON is Compare in the mode AsJSON.
func compareJSON(ctx *Context, x, y Expression) (order int, null bool) {
	a, ok := ctx.EvalJSON(x)
	if !ok {
		return 0, true
	}
	b, ok := ctx.EvalJSON(y)
	if !ok {
		return 0, true
	}
	return jsondoc.Compare(a, b), false
}
