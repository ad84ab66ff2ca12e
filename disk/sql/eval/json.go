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

// JSONStyle returns the style in which the session prints documents.
func (s *Session) JSONStyle() jsondoc.Style {
	return jsondoc.Style{PointZero: s.Personality.MarksJSONDoubles()}
}

// AppendUnquoted appends a document as JSON_UNQUOTE prints it.
func (s *Session) AppendUnquoted(dst []byte, doc jsondoc.Value) []byte {
	style := s.JSONStyle()
	style.Unquoted = true
	return doc.AppendStyled(dst, style)
}

// OfJSON is values.OfJSON in the session's style.
func (s *Session) OfJSON(buffer []byte, doc jsondoc.Value) values.Value {
	return values.OfStyledJSON(buffer, doc, s.JSONStyle())
}

// FromColumn is values.FromColumn with the session's time zone and JSON style.
func (s *Session) FromColumn(c *disk.Column, form disk.Form, stored []byte) values.Value {
	if c.Type == disk.TypeJSON && stored != nil {
		doc, _ := jsondoc.Open(stored) // a damaged document reads as null; JSON functions report it
		return s.OfJSON(nil, doc)
	}
	return values.FromColumn(c, form, stored, s.Zone)
}
