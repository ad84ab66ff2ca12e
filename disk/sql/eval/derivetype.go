package eval

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// In MySQL 8, a ? takes its type from its context. Many drivers send every value as a string, and `amount - ?` must not be
// computed in floating point, nor `GREATEST(time, ?)` on text. A DOUBLE beside exact numbers keeps its own type.

// These contexts are no column types, because a column's type does not say whether it holds bytes or text.
const (
	BytesContext disk.Type = 0x80 + iota // a binary string
	TextContext                          // a string in the connection's collation, even if it was bound as a BLOB
)

// TakesTypeFromContext reports whether an expression is such a parameter.
func TakesTypeFromContext(s *Session, e Expression) bool {
	return s.Personality.DerivesParameterTypes() && !s.LiteralsAreParameters && boundValue(e) != nil
}

// boundValue returns the value of a parameter, and nil for any other expression.
func boundValue(e Expression) *values.Value {
	switch e := e.(type) {
	case *Parameter:
		return e.value
	case *Literal:
		if e.IsParameter {
			return &e.Value
		}
	}
	return nil
}

// DeriveParameters gives the parameters among the operands of arithmetic, or among the possible results of a function such
// as COALESCE, the common type of the other operands.
func DeriveParameters(s *Session, operands ...*Expression) {
	if s.ParameterTypes == nil && !slices.ContainsFunc(operands, func(e *Expression) bool { return TakesTypeFromContext(s, *e) }) {
		return
	}
	context, unsigned, announced := disk.TypeNull, true, true
	for _, e := range operands {
		if t := (*e).Type(); IsBound(*e) {
			continue
		} else if t.Class() == values.ClassString || t.Column == disk.TypeBit && slices.ContainsFunc(operands, isBoundNull) {
			context = MergeTypes(context, t.Column)
		} else {
			context, unsigned = MergeTypes(context, ClassType(t.Class(), 0)), unsigned && t.Unsigned
			announced = announced && t.Column != disk.TypeBit && !isYear(*e)
		}
	}
	for _, e := range operands {
		switch p, late := (*e).(*Parameter); {
		case late && p.value == nil:
			if announced {
				expectNumber(s, p, context, unsigned)
			}
			if context == disk.TypeLongLong && announced {
				p.announceInteger(s, unsigned)
			}
			continue
		case late && context == disk.TypeDouble, context == disk.TypeJSON: // arithmetic converts it, so the plan can be cached
			continue
		}
		isText := IsBoundString(s, *e)
		DeriveParameter(s, e, context)
		if unsuited, ok := (*e).(*convertedText); ok && s.KeepsBoundTypes && unsuited.typ.Class() != values.ClassString {
			*e = unsuited.Expression
		}
		if l, ok := (*e).(*Literal); ok && l.IsParameter && l.Value.Kind <= values.Int && context == disk.TypeLongLong && unsigned && (isText || !s.KeepsBoundTypes) {
			if l.Value.IsNull() {
				l.typ.Unsigned = true
			} else if l.Value.Int() >= 0 {
				l.Value, l.typ.Unsigned = values.OfUint(l.Value.Uint64()), true
			} else if isText {
				deriveNumber(s, e, true)
			}
		}
	}
}

// isYear reports whether an expression has the type YEAR in MySQL 8.
func isYear(e Expression) bool {
	call, ok := e.(BuiltinCall)
	return e.Type().Column == disk.TypeYear || ok && call.Name() == "year"
}

// announceInteger records the type of a parameter while its statement is prepared.
func (p *Parameter) announceInteger(s *Session, unsigned bool) {
	if p.value != nil || p.Index >= len(s.ParameterTypes) {
		return
	}
	s.ParameterTypes[p.Index], p.typ = values.ExpectsSigned, NumberType(disk.TypeLongLong, IntDigits, 0, true)
	if unsigned {
		s.ParameterTypes[p.Index], p.typ.Unsigned = values.ExpectsUnsigned, true
	}
}

// DeriveResults is DeriveParameters for the possible results of a function, which may also be documents or strings.
func DeriveResults(s *Session, results ...*Expression) {
	DeriveParameters(s, results...)
	context := disk.TypeNull
	for _, e := range results {
		if unsuited, ok := (*e).(*convertedText); ok && s.KeepsBoundTypes {
			*e = unsuited.Expression
		}
		if !IsBound(*e) {
			context = MergeTypes(context, (*e).Type().Column)
		}
	}
	for _, e := range results {
		if context == disk.TypeJSON {
			DeriveParameter(s, e, context)
		} else if context.IsString() {
			DeriveText(s, e)
		} else if context == disk.TypeDate {
			expect(s, *e, expectsDate)
		}
	}
}

func isBoundNull(e *Expression) bool { return IsBound(*e) && (*e).Type().Column == disk.TypeNull }

// DeriveParameter converts a parameter for a context that expects the given type. It ignores other expressions.
func DeriveParameter(s *Session, e *Expression, context disk.Type) {
	expectNumber(s, *e, context, false)
	if p, ok := (*e).(*Parameter); ok && context == disk.TypeLongLong {
		p.announceInteger(s, false)
	} else if ok && context == BytesContext && p.value == nil {
		p.typ.Collation = collation.Binary
	}
	if !TakesTypeFromContext(s, *e) {
		return
	}
	if kind := boundValue(*e).Kind; s.KeepsBoundTypes && (context == disk.TypeDouble && kind != values.String || context == disk.TypeDecimal && (kind == values.Int || kind == values.Uint)) {
		return
	}
	switch context {
	case disk.TypeDouble:
		deriveDouble(s, e)
		convertOtherText(s, e, context)
	case disk.TypeLongLong, disk.TypeDecimal:
		deriveNumber(s, e, context == disk.TypeDecimal)
		convertOtherText(s, e, context)
	case disk.TypeJSON:
		deriveDocument(s, e)
	case BytesContext:
		deriveString(s, e, collation.Binary)
	case TextContext:
		if !boundValue(*e).IsUTF8MB4() {
			deriveString(s, e, s.Collation)
		}
	case disk.TypeDate, disk.TypeTime, disk.TypeDateTime:
		deriveTemporal(s, e, context)
	case disk.TypeTimestamp:
		deriveTemporal(s, e, disk.TypeDateTime)
	}
}

// deriveString reads the bytes of a bound string in a collation.
func deriveString(s *Session, e *Expression, id uint16) {
	if v, t := boundValue(*e), *(*e).Type(); v.Kind == values.String && t.Class() == values.ClassString && t.Collation != id {
		s.PlanTimeValues++
		t.Collation, t.Length = id, uint32(len(v.Bytes()))
		*e = &Literal{Value: values.OfString(slices.Clone(v.Bytes())), typ: t, IsParameter: true}
	}
}

// deriveDocument leaves a string that is no document unchanged.
func deriveDocument(s *Session, e *Expression) {
	if v := boundValue(*e); v.Kind == values.String && !v.IsBinary() {
		s.PlanTimeValues++
		if doc, err := jsondoc.ParseKeeping(v.UTF8((*e).Type()), s.Personality.KeepsLastJSONKey()); err == nil {
			*e = NewLiteral(s.OfJSON(nil, doc), values.JSONType(false))
		}
	}
}

func deriveDouble(s *Session, e *Expression) {
	if v := boundValue(*e); v.Kind != values.Double && !v.IsNull() {
		s.PlanTimeValues++
		if x, lost := v.ToDouble(); !lost {
			*e = &Literal{Value: values.OfDouble(x), typ: NumberType(disk.TypeDouble, DoubleLength, values.NotFixedDecimals, false), IsParameter: true}
		}
	}
}

func deriveNumber(s *Session, e *Expression, asDecimal bool) {
	given := boundValue(*e)
	v, ok := exactNumber(given)
	if !ok {
		if given.Kind == values.String { // the next one may be a number
			s.PlanTimeValues++
		}
		return
	}
	t := NumberType(disk.TypeLongLong, IntDigits, 0, v.IsNull())
	if t.Unsigned = v.Kind == values.Uint && !asDecimal; asDecimal || v.Kind == values.DecimalKind {
		d := v.Decimal()
		t.Column, t.VariableScale = disk.TypeDecimal, true
		t.SetPrecision(values.PrecisionMax, min(values.ScaleMax, values.PrecisionMax-d.IntDigits))
	}
	_, whole := values.ParseCanonicalInteger(given) // the plan cache tells such strings from others
	if p, ok := (*e).(*Parameter); ok && (whole || given.Kind != values.String) {
		*e = &Parameter{Index: p.Index, typ: t, value: given, asInteger: whole}
		return
	}
	s.PlanTimeValues++
	*e = &Literal{Value: v, typ: t, IsParameter: true}
}

// exactNumber converts a value to NULL, an integer or a DECIMAL, if it is one or is the text of one.
func exactNumber(v *values.Value) (_ values.Value, ok bool) {
	if v.Kind != values.String && v.Kind != values.DecimalKind {
		return *v, v.Kind <= values.Uint
	}
	text := v.Text(nil)
	d, end, cut := values.ParseDecimal(text)
	if end == 0 || cut || !values.IsNumeric(text) || d.Scale > values.ScaleMax || int(d.IntDigits)+int(d.Scale) > values.PrecisionMax {
		return *v, false
	}
	if n, unsigned, lost := d.ToInteger(); d.Scale == 0 && !lost && v.Kind == values.String {
		return values.OfInteger(n, unsigned), true
	}
	return values.OfDecimal(&d), true
}

// deriveTemporal keeps both the date and the time of a valid value.
func deriveTemporal(s *Session, e *Expression, column disk.Type) {
	s.PlanTimeValues++
	v := boundValue(*e).ResolveOffset(s.Zone)
	_, kind, flaw := v.ToFractionalDateTime(values.AllowZeroParts | s.dateMode())
	valid := kind == values.Date || kind == values.DateTime
	if column == disk.TypeTime {
		if _, kind, flaw = v.ToTime(); kind == values.DateTime {
			return
		}
		valid = kind == values.Time
	}
	if !v.IsNull() && (!valid || flaw != values.TimeOK) {
		if _, _, flaw := v.ToFractionalDateTime(values.AllowZeroParts); v.Kind == values.String && (!v.IsDate() || flaw != values.TimeOK) { // a zero date stays as it is
			*e = &convertedText{*e, values.TemporalType(column, disk.FractionMax, true)}
		}
		return
	}
	if kind == values.DateTime {
		column = disk.TypeDateTime
	}
	t, ctx := values.TemporalType(column, disk.FractionMax, v.IsNull()), Context{Session: s}
	*e = NewLiteral(ctx.ToTemporal(v, &t), t)
}
