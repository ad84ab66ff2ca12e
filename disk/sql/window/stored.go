package window

import (
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A stored expression returns its operand as a buffer of rows holds it: a DECIMAL is rounded to its scale, an ENUM or
// SET is text, a long string is a TEXT, and a BIT is a number. Each value has the kind that the type announces.
type stored struct {
	of  eval.Expression
	typ values.Type
}

func newStored(e eval.Expression) *stored {
	t := *e.Type()
	switch class := t.Class(); {
	case t.Column == disk.TypeEnum || t.Column == disk.TypeSet:
		t.Column, t.Values = disk.TypeVarString, nil
	case class == values.ClassDecimal:
		t.Column = disk.TypeDecimal
	case class == values.ClassInt && t.Column != disk.TypeYear:
		t.Column, t.Collation, t.Coercibility = disk.TypeLongLong, collation.Binary, values.CoercibilityNumeric
	}
	t.Name, t.Zerofill, t.Merged, t.Textual, t.VariableScale = "", false, false, false, false
	return &stored{e, t}
}

func (s *stored) Operands() []eval.Expression { return []eval.Expression{s.of} }
func (s *stored) Type() *values.Type          { return &s.typ }
func (s *stored) Print(b *strings.Builder)    { eval.Print(b, s.of) }

func (s *stored) Eval(ctx *eval.Context) values.Value {
	v, t := s.of.Eval(ctx), &s.typ
	switch class := t.Class(); {
	case v.IsNull():
	case class == values.ClassInt:
		if v.Kind > values.Uint {
			return v.AsInteger()
		}
	case class == values.ClassDecimal:
		if d := v.Decimal(); v.Kind != values.DecimalKind || d.Scale != t.Decimals {
			return ctx.NewDecimal(d.Round(int(t.Decimals)))
		}
	case class == values.ClassDouble:
		return values.OfDouble(v.Double())
	case t.IsTemporal():
		if v.Kind != t.TemporalKind() || t.Fraction > 0 {
			return ctx.ToFractional(&v, t.TemporalKind(), t.Fraction)
		}
	case v.Kind != values.String || v.IsEnum():
		return values.OfString(ctx.ToString(&v, s.of.Type()))
	case isStoredAsText(t):
		return v.WithoutWarning()
	}
	return v
}

// isStoredAsText reports whether MySQL buffers a string in a TEXT column, which converts to a number without a warning.
func isStoredAsText(t *values.Type) bool {
	const varcharMax = 512
	return t.Class() == values.ClassString && t.Column != disk.TypeJSON && (t.Column.IsBlob() || t.CharLength() > varcharMax)
}

var _ eval.Wrapper = (*stored)(nil)
