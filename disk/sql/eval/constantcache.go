package eval

import (
	"errors"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// cacheConverted caches a constant if its class differs from the comparison's class. The constant is then evaluated
// once per statement.
func cacheConverted(e *Expression, in values.Class) {
	switch (*e).(type) {
	case *Literal, *Parameter, *Cached, *numericString, *Row, MultiColumn:
	default:
		if (*e).Type().Class() != in && IsConstant(*e) {
			*e = &Cached{*e}
		}
	}
}

// Cached is a constant expression that is evaluated once per statement.
type Cached struct{ X Expression }

// CacheConstant wraps a constant part of a condition in Cached. It has no effect in the select list, which is
// evaluated for each row.
func CacheConstant(s *Session, e *Expression) {
	if !s.CachesConstants {
		return
	}
	switch x := (*e).(type) {
	case *Literal:
		if x.text != "" { // the literal is the result of constant folding
			l := *x
			l.text = "<cache>(" + l.text + ")"
			*e = &l
		}
	case *Parameter, *Cached, *numericString, *Row, MultiColumn:
	default:
		if IsConstant(x) {
			*e = &Cached{x}
		}
	}
}

// cacheAsDate arranges for a constant string to be converted to a date once per statement.
func cacheAsDate(e *Expression, beside *values.Type, or *stringFallback) {
	t := (*e).Type()
	if _, row := (*e).(*Row); !row && t.Class() == values.ClassString && !t.IsTemporal() && IsConstant(*e) {
		*e = &CachedDate{X: *e, OtherType: beside, fallback: or}
	}
}

func (k *Cached) Operands() []Expression   { return []Expression{k.X} }
func (k *Cached) Type() *values.Type       { return k.X.Type() }
func (k *Cached) Print(b *strings.Builder) { Print(b, k.X) }

func (k *Cached) Eval(ctx *Context) values.Value {
	if v, ok := ctx.State(k).(*values.Value); ok {
		return *v
	}
	v := k.X.Eval(ctx)
	v = v.Clone()
	if _, literal := k.X.(*Literal); !literal && v.Kind == values.String { // a cached string converts to a number without a warning
		v = v.WithoutWarning()
	}
	ctx.SetState(k, &v)
	return v
}

// EvalNumber bypasses the cache for date arithmetic on a string, whose number is the date and not the prefix of the text.
func (k *Cached) EvalNumber(ctx *Context, in values.Class) (v values.Value, ok bool) {
	if n, is := k.X.(NumericEvaluator); is && (AddsIntervalToString(k.X) || ctx.Session.Personality.RoundsFractions() && AddsTimeToString(k.X)) {
		return n.EvalNumber(ctx, in)
	}
	return v, false
}

// AddsIntervalToString reports whether an expression is date arithmetic whose result is a string.
func AddsIntervalToString(e Expression) bool {
	c, call := e.(BuiltinCall)
	return call && !e.Type().IsTemporal() && (c.Name() == "date_add_interval" || c.Name() == "timestampadd")
}

// AddsTimeToString reports whether an expression is an ADDTIME or SUBTIME whose result is a string.
func AddsTimeToString(e Expression) bool {
	c, call := e.(BuiltinCall)
	return call && !e.Type().IsTemporal() && (c.Name() == "addtime" || c.Name() == "subtime")
}

// numericString is a string constant that is compared as a number. Its truncation warning is raised once per
// statement, when the first row is compared.
type numericString struct {
	*Literal
	number, text values.Value
}

// WithoutWarning returns a constant that raises no conversion warning, for building index keys.
func WithoutWarning(e Expression) Expression {
	if o, ok := e.(*numericString); ok {
		return &Literal{Value: o.number, typ: o.typ}
	}
	return e
}

func (o *numericString) Eval(ctx *Context) values.Value {
	if ctx.State(o) == nil {
		ctx.SetState(o, true)
		ctx.WarnTruncated("DOUBLE", &o.text)
	}
	return o.number
}

// convertStringLiteral converts a string literal at compile time if the literal is compared as a number.
func convertStringLiteral(e *Expression) {
	l, ok := (*e).(*Literal)
	if !ok || l.Value.Kind != values.String {
		return
	}
	x, lost := l.Value.ToDouble()
	number := values.OfDouble(x)
	if lost {
		*e = &numericString{l, number, l.Value}
	} else {
		*e = &Literal{Value: number, typ: l.typ}
	}
}

// foldForColumn evaluates a constant that is compared with a column, or returns nil. For the parameter `rounds`, see
// convertConstant. The result `lost` is a warning that the caller must raise at run time, where strict mode applies.
func foldForColumn(s *Session, e Expression, column *Column, rounds bool) (_ *Literal, lost *errno.Error) {
	l, literal := e.(*Literal)
	if _, kept := e.(*Cached); column == nil || literal || kept || ColumnCount(e) != 1 {
		return l, nil
	}
	c, temporal := column.Definition.Type, column.typ.IsTemporal()
	converted := temporal || c == disk.TypeYear || c == disk.TypeLongLong && rounds // the constant is converted when the comparison is compiled
	switch {
	case !converted && (!s.CachesConstants || !c.IsInteger() && c != disk.TypeBit),
		!converted && e.Type().Class() == values.ClassInt && c.IsInteger(),
		column.typ.HasDate() && e.Type().Class() == values.ClassString, // it is compared as a date
		e.Type().IsTemporal() && column.typ.Column != disk.TypeTime && (c != disk.TypeYear || !e.Type().HasDate()):
		return nil, nil
	}
	if _, known := ConstantNonNull(s, e); !known {
		return nil, nil
	}
	if s.Personality.RejectsInvalidValues() && s.Warn != nil {
		if v, warning := evalStrictly(s, e); warning != nil {
			return &Literal{Value: v.Clone(), typ: *e.Type()}, warning
		}
	}
	ctx := Context{Session: s}
	v := e.Eval(&ctx)
	if converted && !e.Type().IsTemporal() { // 5.5 evaluates it twice, first to test for NULL
		v = e.Eval(&ctx)
	}
	return &Literal{Value: v.Clone(), typ: *e.Type()}, nil
}

// evalStrictly evaluates a constant without raising warnings, and returns the first one that strict mode refuses.
func evalStrictly(s *Session, e Expression) (v values.Value, refused *errno.Error) {
	quiet := s.WithoutWarnings()
	errors.As(quiet.Strictly(func() error {
		v = e.Eval(&Context{Session: quiet})
		return nil
	}), &refused)
	return v, refused
}

// convertBetweenBound is like convertConstant for a bound of BETWEEN. It does not convert a string that is not entirely
// numeric.
func convertBetweenBound(s *Session, column, constant *Expression) {
	foldNonNumeric(s, *column, constant)
	if (*column).Type().Column == disk.TypeYear {
		warnIfBlank(s, constant, disk.TypeLongLong)
	}
	if l, ok := (*constant).(*Literal); ok && l.Value.Kind == values.String && !values.IsNumeric(l.Value.Bytes()) && !(*column).Type().IsTemporal() && (*column).Type().Column != disk.TypeLongLong {
		return
	}
	convertComparand(s, column, constant, true)
}

// convertConstant converts a constant to the type of the integer or temporal column that it is compared with, if no
// information is lost. The comparison is then numeric and can use an index. If `rounds` is set, any string that equals
// an integer is converted for a BIGINT column, and the constant may be rounded for a YEAR column.
func convertConstant(s *Session, column, constant *Expression, rounds bool) {
	c, ok := ColumnOf(*column)
	if _, warns := (*constant).(*convertedText); !ok || warns && !c.typ.IsTemporal() { // it must warn at run time
		return
	}
	l, lost := foldForColumn(s, bindForColumn(s, c, *constant), c, rounds)
	if l == nil || l.Value.IsNull() || !c.Definition.Type.IsInteger() && c.Definition.Type != disk.TypeBit && !c.typ.IsTemporal() {
		return
	}
	if c.typ.Column == disk.TypeTime && l.Value.Kind == values.String && len(l.Value.Bytes()) == 0 && s.Personality.RejectsInvalidValues() {
		return // it is stored as midnight, but does not equal midnight
	}
	if l.typ.Fraction > 0 && c.Definition.Type != disk.TypeTime2 {
		return
	}
	class := l.typ.Class()
	rounds = rounds && (c.Definition.Type == disk.TypeYear || c.Definition.Type == disk.TypeLongLong)
	if c.typ.HasDate() && class == values.ClassString || class == values.ClassInt && c.Definition.Type.IsInteger() && (c.Definition.Type != disk.TypeYear && (l == *constant || c.Definition.Type != disk.TypeLongLong) || !rounds) {
		return
	}
	value, problem, err := values.Store(nil, &l.Value, &l.typ, c.Definition, disk.FormRow, values.StoreOptions{Personality: s.Personality, Zone: s.Zone, DateMode: values.AllowInvalid}) // accept 20240231, which is used as the end of a month
	cut := problem.Code == errno.WarnDataTruncated && c.Definition.Type.IsInteger() ||                                                                                                   // '12x' converts to 12
		problem.Code == errno.TruncatedWrongValueForField && c.Definition.Type == disk.TypeLongLong && rounds // 'x' converts to 0
	if cut && c.Definition.Type == disk.TypeLongLong && s.Personality.RejectsInvalidValues() { // the comparison warns of such a string
		return
	}
	if problem.Note && c.typ.HasDate() && l == *constant && !l.IsParameter && s.Personality.RoundsFractions() { // a DATE drops the time of a number
		problem.Code = 0
	}
	if problem.Code != 0 && !cut || err != nil {
		if c.typ.IsTemporal() && s.Warn != nil {
			s.Warn("Warning", problem.Error(c.Definition.Name, max(s.LastRowNumber, 1), true))
			if c.IsRangeKey && class != values.ClassDecimal {
				s.DeferredWarnings = append(s.DeferredWarnings, problem.Error(c.Definition.Name, max(s.LastRowNumber, 1), true))
			}
		}
		return
	}
	kept := values.FromColumn(c.Definition, disk.FormRow, value, s.Zone)
	if !c.typ.IsTemporal() {
		x, y := kept.Decimal(), l.Value.Decimal()
		if x.Compare(&y) != 0 && !(rounds && c.Definition.Type == disk.TypeYear) {
			return
		}
	}
	_, written := (*constant).(*Literal)
	fits := &Literal{Value: kept, typ: c.typ}
	*constant = fits
	if cut && written && c.Definition.Type != disk.TypeLongLong && c.Definition.Type != disk.TypeYear {
		*constant = &numericString{fits, kept, l.Value}
	}
	if lost != nil {
		*constant = &doubtfulConstant{*constant, invalidDate{warning: lost}}
	}
}

// CachedDate is a constant that is converted to a date once per statement.
type CachedDate struct {
	X         Expression
	OtherType *values.Type
	fallback  *stringFallback
}

func (d *CachedDate) Operands() []Expression   { return []Expression{d.X} }
func (d *CachedDate) Type() *values.Type       { return d.X.Type() }
func (d *CachedDate) Print(b *strings.Builder) { Print(b, d.X) }

func (d *CachedDate) Eval(ctx *Context) values.Value {
	if v, ok := ctx.State(d).(*values.Value); ok {
		return *v
	}
	none := d.fallback != nil && d.fallback.applies(ctx)
	if none && d.fallback.err != nil {
		ctx.Fail(d.fallback.err)
	}
	v := d.X.Eval(ctx)
	if !v.IsNull() && !none {
		v = ctx.dateForComparison(&v, d.X.Type(), d.OtherType)
	}
	ctx.SetState(d, &v)
	return v
}

var _, _ Wrapper = (*Cached)(nil), (*CachedDate)(nil)
