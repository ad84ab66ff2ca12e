package functions

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// reviseChoice sets the type of a function whose result is one of the candidates. A NULL literal does not affect it.
func (c *Call) reviseChoice(s *eval.Session, candidates []eval.Expression) {
	var types []*values.Type
	for _, e := range candidates {
		if !isNullLiteral(e.Type()) {
			types = append(types, e.Type())
		}
	}
	if c.typ.Boolean = false; len(types) == 0 || c.mergeTemporals(types) {
		return
	}
	whole, signed, unsigned := 0, false, false
	for _, t := range types {
		whole = max(whole, t.Precision()-int(t.Decimals))
		signed, unsigned = signed || !t.Unsigned, unsigned || t.Unsigned && t.Column == disk.TypeLongLong
	}
	switch class := c.typ.Class(); {
	case class == values.ClassDouble:
		if c.typ.Float32 = c.typ.Column == disk.TypeFloat; c.typ.Decimals >= values.NotFixedDecimals {
			c.typ.Length = eval.DoubleLength
		}
		c.fitFixedDecimals(types)
	case class == values.ClassString:
		if slices.ContainsFunc(types, func(t *values.Type) bool { return t.Class() == values.ClassDouble }) && c.typ.CharLength() < eval.DoubleLength {
			c.setStringType(eval.DoubleLength, eval.DerivationOf(&c.typ))
		}
		for _, t := range types {
			if isBinaryString(&c.typ) && t.ByteLength() > c.typ.ByteLength() { // a character may take several bytes
				c.setStringTypeBytes(t.ByteLength(), eval.DerivationOf(&c.typ))
			}
		}
		if c.typ.Coercibility == values.CoercibilityNumeric && !collation.IsWide(s.Collation) { // see staysNarrow
			c.setStringType(c.typ.CharLength(), connectionDerivation(s))
		}
	case c.typ.Column == disk.TypeDecimal: // MIN, MAX and others take only the length
		precision := min(max(whole+int(c.typ.Decimals), c.typ.Precision()), values.PrecisionMax)
		c.typ.Digits = 0
		c.typ.SetPrecision(precision, c.typ.Decimals)
	case c.typ.Column == disk.TypeYear:
		c.typ.Unsigned, c.typ.Length, c.typ.Digits = true, uint32(len("2155")), 0
		c.typ.ResetClass()
	case !c.typ.Column.IsInteger():
	case signed && unsigned:
		c.typ = eval.NumberType(disk.TypeDecimal, 0, 0, c.typ.Nullable)
		c.typ.SetPrecision(whole, 0)
	default:
		if c.typ.Unsigned = !signed; unsigned {
			c.typ.Column = disk.TypeLongLong
		}
		if signed && c.typ.Column == disk.TypeInt24 && slices.ContainsFunc(types, func(t *values.Type) bool { return t.Unsigned && t.Column == disk.TypeInt24 }) {
			c.typ.Column = disk.TypeLong
		}
		c.typ.Digits = 0
		if c.typ.ResetClass(); whole > c.typ.Precision() {
			c.typ.SetPrecision(whole, 0)
		}
	}
}

// EvalChosen implements eval.Chooser. COALESCE and IFNULL pass a date on only if all their arguments are dates.
func (c *Call) EvalChosen(ctx *eval.Context) (v values.Value, ok bool) {
	switch {
	case c.IsConditional() && c.typ.Class() == values.ClassString:
		if arg := c.chooseArgument(ctx); arg != nil {
			v = ctx.EvalTemporal(arg)
		}
		return v, true
	case (c.name == "coalesce" || c.name == "ifnull") && c.typ.HasDate():
		for i := 0; i < len(c.Args) && v.IsNull(); i++ {
			v = ctx.EvalTemporal(c.Args[i])
		}
		if v.Kind == values.Time {
			v = ctx.ToTemporal(v, &c.typ)
		}
		return v, true
	}
	return v, false
}

// reviseNullIf keeps the type of a FLOAT or a BIT.
func (c *Call) reviseNullIf() {
	c.typ.Boolean = false
	if t := c.argType(0); t.Float32 || t.Column == disk.TypeBit {
		c.typ.Column, c.typ.Float32 = t.Column, t.Float32
	}
}

// UnifyResults converts the arguments among which a revised function chooses its result: every step-th one from `first`
// on, and the last. Beside numbers, parameters and BIT values become numbers. The other arguments are conditions. They
// read a document as a number, so that JSON's false is false, unlike in WHERE.
func UnifyResults(s *eval.Session, args []eval.Expression, first, step int) {
	if !s.Personality.HasRevisedFunctions() {
		return
	}
	var results []*eval.Expression
	hasNumber := false
	for i := range args {
		if t := args[i].Type(); i >= first && (i-first)%step == 0 || i == len(args)-1 {
			results, hasNumber = append(results, &args[i]), hasNumber || t.Class() != values.ClassString && t.Column != disk.TypeBit
		} else if t.Column == disk.TypeJSON {
			number := eval.NumberType(disk.TypeDouble, eval.DoubleLength, values.NotFixedDecimals, true)
			args[i] = &Call{builtin: &builtin{name: "cast", run: castFloat}, Args: []eval.Expression{args[i]}, typ: number}
		}
	}
	eval.DeriveResults(s, results...)
	for _, e := range results {
		if t := (*e).Type(); hasNumber && t.Column == disk.TypeBit {
			c := &Call{builtin: &builtin{name: "cast", run: castUnsigned}, Args: []eval.Expression{*e}, typ: eval.NumberType(disk.TypeLongLong, eval.IntDigits, 0, t.Nullable)}
			c.typ.Unsigned, *e = true, c
		}
	}
}

// mergeTemporals makes the result a date or time if all types are temporal or NULL.
func (c *Call) mergeTemporals(types []*values.Type) bool {
	column, digits := disk.TypeNull, uint8(0)
	for _, t := range types {
		switch {
		case isNullLiteral(t):
		case !t.IsTemporal():
			return false
		case column == disk.TypeNull || column == t.Column:
			column = t.Column
		default:
			column = disk.TypeDateTime
		}
		digits = max(digits, t.Fraction)
	}
	if column != disk.TypeNull {
		c.setTemporalType(column, digits)
	}
	return column != disk.TypeNull
}

// extremeState says how a revised GREATEST or LEAST compares its arguments.
type extremeState struct {
	eval.Comparator
	as values.Type
}

// reviseExtreme gives GREATEST or LEAST the type of COALESCE. The arguments are compared in that type, or as dates if one
// of them is a date.
func (c *Call) reviseExtreme(s *eval.Session) error {
	if err := prepareCoalesce(c, s); err != nil {
		return err
	}
	c.reviseChoice(s, c.Args)
	if c.typ.Column == disk.TypeJSON {
		c.typ.Column = disk.TypeLongBlob
	}
	how, digits := &extremeState{as: c.typ}, uint8(0)
	for _, arg := range c.Args {
		digits = max(digits, fractionOf(s, arg))
	}
	for _, arg := range c.Args {
		if t := arg.Type(); t.HasDate() && !c.typ.IsTemporal() && (!how.as.HasDate() || how.as.Column == disk.TypeDate) {
			how.as = values.TemporalType(t.Column, digits, true)
			c.setStringType(max(c.typ.CharLength(), int(how.as.Length)), eval.DerivationOf(&c.typ))
		}
	}
	how.Comparator = eval.ComparatorFor(&how.as)
	c.state = how
	c.setRun(extreme)
	return nil
}

func extreme(c *Call, ctx *eval.Context) values.Value {
	return c.state.(*extremeState).choose(c, ctx)
}

var exactDateTime = values.TemporalType(disk.TypeDateTime, disk.FractionMax, true)

// choose counts a string that is no date as the zero date. If that wins, all arguments are compared as strings.
func (how *extremeState) choose(c *Call, ctx *eval.Context) (best values.Value) {
	for i, arg := range c.Args {
		v := ctx.EvalFor(arg, how.as.Class())
		switch {
		case v.IsNull():
			return v
		case how.Mode == eval.AsDates && isText(arg.Type()):
			if v = ctx.ToTemporal(v, &exactDateTime); v.IsNull() {
				v = values.OfDateTime(&values.Temporal{})
			}
		case how.Mode == eval.AsDates:
			v = ctx.AsDate(v, arg.Type(), &how.as)
		case how.Mode == eval.AsStrings:
			v = values.OfString(ctx.ToString(&v, arg.Type()))
		default:
			v = ctx.ConvertValue(v, c.typeAsResult(arg), &how.as)
		}
		if i == 0 {
			best = v
		} else if order := how.CompareValues(ctx, &v, &best, &how.as, &how.as) * c.sign(); order > 0 || order == 0 && c.sign() > 0 {
			best = v
		}
	}
	if how.Mode != eval.AsDates {
		return best
	}
	if m := best.AsTemporal(); !m.HasDate() && isText(&c.typ) {
		asText := extremeState{eval.ComparatorFor(&c.typ), c.typ}
		return asText.choose(c, ctx)
	} else if how.as.Column == disk.TypeDate {
		m = m.DateOnly()
		best = values.OfDate(&m)
	} else {
		best = best.Rounded(how.as.Fraction)
	}
	if c.typ.IsTemporal() {
		return best
	}
	return values.OfString(c.fromASCII(ctx, ctx.ToString(&best, nil)))
}

// isExtremeDate reports whether the call is a revised GREATEST or LEAST that compares dates.
func (c *Call) isExtremeDate() bool {
	how, ok := c.state.(*extremeState)
	return ok && how.Mode == eval.AsDates
}

// reviseUnion makes a numeric UNION column hold both signed and unsigned members. Only an integer stays unsigned.
func (c *Call) reviseUnion(types []*values.Type) {
	signed := slices.ContainsFunc(types, func(t *values.Type) bool { return !t.Unsigned && !isNullLiteral(t) })
	c.typ.Unsigned = !signed && c.typ.Column != disk.TypeDecimal && c.typ.Class() != values.ClassDouble
	if !signed || !c.typ.Column.IsInteger() || !slices.ContainsFunc(types, func(t *values.Type) bool { return t.Unsigned && t.Column == c.typ.Column }) {
		return
	}
	if c.typ.Column == disk.TypeLongLong {
		c.typ = eval.NumberType(disk.TypeDecimal, eval.IntDigits, 0, c.typ.Nullable)
	} else {
		c.typ.Column, c.typ.Length = cmp.Or(widerInteger[c.typ.Column], disk.TypeLong), c.typ.Length+1
	}
}
