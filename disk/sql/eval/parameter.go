package eval

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Parameter is a ? of a prepared statement; its type is that of the first value it was given.
type Parameter struct {
	Index     int
	typ       values.Type
	value     *values.Value // nil: it is not known yet
	shown     []byte        // in an error message, the literal that the parse cache has replaced
	asInteger bool          // the value is a string that is parsed as an integer
}

// NewParameter returns an expression that reads Context.Parameters[index]. value is the current value, or nil if it is
// unknown.
func NewParameter(index int, t values.Type, value *values.Value) *Parameter {
	return &Parameter{Index: index, typ: t, value: value}
}

func (p *Parameter) Type() *values.Type { return &p.typ }
func (p *Parameter) Eval(ctx *Context) values.Value {
	if p.Index >= len(ctx.Parameters) {
		ctx.Fail(errno.New(errno.WrongArguments, "EXECUTE"))
		return values.Value{}
	}
	return p.read(&ctx.Parameters[p.Index])
}

func (p *Parameter) read(v *values.Value) values.Value {
	if p.asInteger {
		n, _ := values.ParseCanonicalInteger(v)
		return values.OfInteger(n, p.typ.Unsigned)
	}
	return *v
}

// BindParameter is bindParameter for an element of an IN list.
func BindParameter(s *Session, beside Expression, constant *Expression) {
	bindParameter(s, &beside, constant)
}

// bindParameter replaces a parameter with its value if the comparison mode depends on the value and not only on its
// type. The plan is then valid for this value only.
func bindParameter(s *Session, beside, constant *Expression) {
	expectComparand(s, *constant, *beside)
	p, ok := (*constant).(*Parameter)
	if ok && p.value == nil && (*beside).Type().Column.IsInteger() && (*beside).Type().Column != disk.TypeYear {
		DeriveParameter(s, constant, disk.TypeLongLong)
	}
	if !ok || p.value == nil || p.value.IsNull() || modeIgnoresValue(*beside, &p.typ) {
		return
	}
	if c, column := (*beside).(*Column); column && c.Definition.Type.IsInteger() && c.Definition.Type != disk.TypeYear {
		if _, whole := values.ParseCanonicalInteger(p.value); whole { // many applications quote all values
			*constant = &Parameter{Index: p.Index, typ: c.typ, value: p.value, asInteger: true}
			return
		}
	}
	InlineParameter(s, constant)
}

// bindBetweenParameters is bindParameter for BETWEEN, where the types of both bounds matter too.
func bindBetweenParameters(s *Session, x, low, high *Expression) {
	bindParameter(s, x, low)
	bindParameter(s, x, high)
	if (*low).Type().Class() != (*high).Type().Class() {
		InlineParameter(s, low)
		InlineParameter(s, high)
	}
}

// InlineParameter replaces a parameter with its value, and leaves other expressions unchanged. The plan is then valid
// for this value only.
func InlineParameter(s *Session, constant *Expression) {
	if p, ok := (*constant).(*Parameter); ok && p.value != nil && !p.value.IsNull() {
		s.PlanTimeValues++
		v := p.read(p.value)
		*constant = &Literal{Value: v.Clone(), typ: p.typ, IsParameter: !s.LiteralsAreParameters}
	}
}

// modeIgnoresValue reports whether all constants of a type are compared with an expression in the same mode.
func modeIgnoresValue(e Expression, constant *values.Type) bool {
	t := e.Type()
	if IsConstant(e) || t.IsTemporal() || constant.IsTemporal() { // a constant's value may decide whether any rows are read
		return false
	}
	class, other := constant.Class(), t.Class()
	if class == values.ClassString || other == values.ClassString {
		return class == other
	}
	c, column := ColumnOf(e)
	return !column || !c.Definition.Type.IsInteger() || c.Definition.Type != disk.TypeYear && class == values.ClassInt
}

// IsBound reports whether an expression is a parameter, or the literal that has replaced one.
func IsBound(e Expression) bool {
	l, literal := e.(*Literal)
	_, parameter := e.(*Parameter)
	return parameter || literal && l.IsParameter
}
