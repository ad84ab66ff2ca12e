package functions

import (
	"cmp"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Cast compiles CAST(x AS type) as a call of a function with the type's name.
func Cast(s *eval.Session, x eval.Expression, to *ast.DataType) (eval.Expression, error) {
	c := &Call{builtin: &builtin{name: "cast"}, Args: []eval.Expression{x}}
	c.typ = eval.NumberType(disk.TypeLongLong, eval.IntDigits, 0, x.Type().Nullable)
	if column, ok := temporalCasts[to.Name]; ok && s.Personality.RoundsFractions() {
		return newTemporalCast(c, column, to.Length)
	}
	if (to.Name == "datetime" || to.Name == "time") && (to.Length >= 0 || x.Type().Fraction > 0 || isUnquotedJSON(x)) {
		return newFractionalCast(c, to)
	}
	switch to.Name {
	case "json":
		c.run, c.Args[0] = runJSON, AsJSONValue(s, x)
		return c, prepareJSON(castJSON)(c, s)
	case "signed", "bigint":
		c.run = castSigned
		c.typ.Digits = uint8(min(x.Type().Precision(), x.Type().CharLength()))
		c.typ.Length = uint32(min(x.Type().CharLength(), values.NumberLengthMax))
		c.widenIntegerCast(s)
	case "unsigned":
		c.run, c.typ.Unsigned = castUnsigned, true
		c.typ.Length = uint32(min(x.Type().CharLength(), values.PrecisionMax+2))
		c.typ.Digits = uint8(x.Type().Precision())
		c.widenIntegerCast(s)
	case "float", "double":
		return newFloatCast(c, to)
	case "year":
		c.run, c.typ = castYear, eval.NumberType(disk.TypeYear, len("2155"), 0, true)
		c.typ.Unsigned = true
	case "decimal":
		return newDecimalCast(c, to)
	case "date":
		c.run, c.typ.Nullable = castDate, true
		c.typ.Column, c.typ.Length = disk.TypeDate, 10
		c.typ.Decimals = values.NotFixedDecimals
	case "datetime", "timestamp":
		c.run, c.typ.Nullable = castDateTime, true
		c.typ.Column, c.typ.Length = disk.TypeDateTime, dateTimeLength
		c.typ.Decimals = microsDigits
		c.detectHourOverflow()
	case "time":
		c.run, c.typ.Nullable = castTime, true
		c.typ.Column, c.typ.Length = disk.TypeTime, uint32(x.Type().CharLength())
		c.typ.Decimals = values.NotFixedDecimals
	case "char", "binary", "varchar", "nchar":
		return newStringCast(s, c, to)
	default:
		return nil, errno.New(errno.NotSupportedYet, "CAST to "+to.Name)
	}
	return c, nil
}

// SkipsDateCheck reports whether the call returns a date without validation, even one with zero parts.
func (c *Call) SkipsDateCheck() bool {
	return c.name == "from_days" || c.typ.Column == disk.TypeDate && (c.name == "date" || c.name == "cast") && !isNullLiteral(c.argType(0))
}

func (c *Call) ParsesDate() bool { return c.name == "str_to_date" }

// evalForIntegerCast evaluates the argument of a cast to an integer.
func (c *Call) evalForIntegerCast(ctx *eval.Context) values.Value {
	if d, ok := c.Args[0].(*Call); ok && d.typ.Fraction == 0 && !d.isExactTime && (d.ParsesDate() || d.choosesAmongDates() || d.isExtremeDate()) {
		v, _ := d.EvalNumber(ctx, values.ClassInt)
		return v
	}
	v := ctx.EvalForParsing(c.Args[0])
	if _, variable := c.Args[0].(eval.Dynamic); variable && v.Kind == values.Double {
		return ctx.EvalFor(c.Args[0], values.ClassInt)
	}
	if t := c.argType(0); v.Kind == values.String && v.IsEnum() && t.VariableScale && t.Class() == values.ClassString { // only the text of a member counts
		v = values.OfString(v.Bytes())
	}
	return values.RestoreTemporal(v, c.argType(0)).WithWarning()
}

func castSigned(c *Call, ctx *eval.Context) values.Value {
	v := c.evalForIntegerCast(ctx)
	if v.IsNull() {
		return v
	}
	if v.Kind != values.String {
		n, _ := ctx.ToInteger(&v, c.Args[0])
		return values.OfInt(int64(n))
	}
	if _, named := c.Args[0].(*Call); named && v.IsEnum() && !c.argType(0).SortsByNumber() { // the name of a day or a month
		v = values.OfString(v.Bytes())
	}
	n, unsigned, lost := v.CastInteger()
	switch {
	case bool(lost):
		ctx.WarnTruncatedInteger(&v)
	case unsigned && !v.IsJSON() && !v.IsEnum():
		warnSignChange(ctx, "Cast to signed converted positive out-of-range integer to it's negative complement")
	}
	return values.OfInt(int64(n))
}

func warnSignChange(ctx *eval.Context, text string) {
	ctx.AddWarning("Warning", &errno.Error{Code: errno.UnknownError, State: errno.State(errno.UnknownError), Text: text})
}

func castUnsigned(c *Call, ctx *eval.Context) values.Value {
	v := c.evalForIntegerCast(ctx)
	switch v.Kind {
	case values.Null:
		return v
	case values.DecimalKind:
		d := v.Decimal()
		n, _, lost := d.ToInteger()
		if d.Negative && n != 0 && !ctx.Session.Personality.HasRevisedFunctions() {
			n, lost = 0, true
		}
		if lost {
			ctx.Warn(errno.TruncatedWrongValue, "DECIMAL", "")
		} else if int64(n) > 0 { // an AVG may round differently
			n, _ = ctx.ToInteger(&v, c.Args[0])
		}
		return values.OfUint(n)
	case values.Double:
		n, _ := ctx.ToInteger(&v, c.Args[0])
		return values.OfUint(n)
	}
	n, _, lost := v.CastInteger()
	if v.Kind == values.String {
		if lost {
			ctx.WarnTruncatedInteger(&v)
		} else if text := v.Bytes(); !v.IsJSON() && int64(n) < 0 && strings.Contains(string(text), "-") {
			warnSignChange(ctx, "Cast to unsigned converted negative integer to it's positive complement")
		}
	}
	return values.OfUint(n)
}

func newDecimalCast(c *Call, to *ast.DataType) (eval.Expression, error) {
	precision, scale := to.Length, max(to.Decimals, 0)
	if precision <= 0 {
		precision = 10
	}
	switch {
	case scale > values.ScaleMax:
		return nil, errno.New(errno.TooBigScale, scale, eval.Format(c.Args[0]), values.ScaleMax)
	case precision > values.PrecisionMax:
		return nil, errno.New(errno.TooBigPrecision, precision, eval.Format(c.Args[0]), values.PrecisionMax)
	case precision < scale:
		return nil, errno.New(errno.MBiggerThanD, "")
	}
	c.typ.Column = disk.TypeDecimal
	c.typ.SetPrecision(precision, uint8(scale))
	c.run = castDecimal
	c.state = precision
	return c, nil
}

func castDecimal(c *Call, ctx *eval.Context) values.Value {
	d, ok := ctx.EvalDecimal(c.Args[0])
	if !ok {
		return values.Value{}
	}
	d, lost := d.Fit(c.state.(int), int(c.typ.Decimals))
	if lost {
		ctx.Warn(errno.WarnDataOutOfRange, cmp.Or(c.typ.Name, "(null)"), 1)
	}
	return ctx.NewDecimal(d)
}

func castDate(c *Call, ctx *eval.Context) values.Value {
	m, ok := ctx.EvalDate(c.Args[0], values.AllowZeroParts)
	if !ok {
		return values.Value{}
	}
	m = m.DateOnly()
	return values.OfDate(&m)
}

func castDateTime(c *Call, ctx *eval.Context) values.Value {
	m, ok := ctx.EvalDate(c.Args[0], values.AllowZeroParts)
	if !ok {
		return values.Value{}
	}
	m.Negative = false
	return values.OfDateTime(&m)
}

func castTime(c *Call, ctx *eval.Context) values.Value {
	m, kind, ok := ctx.EvalTimeKind(c.Args[0])
	if !ok {
		return values.Value{}
	}
	if kind == values.Time {
		m.FoldDays()
	}
	m.Year, m.Month, m.Day = 0, 0, 0
	return values.OfTime(&m)
}

// newStringCast compiles CAST AS CHAR or BINARY with an optional length, which counts bytes for BINARY.
func newStringCast(s *eval.Session, c *Call, to *ast.DataType) (eval.Expression, error) {
	x := c.Args[0].Type()
	info := eval.CollationInfo(s.LiteralCollation())
	switch {
	case to.Name == "binary" || strings.EqualFold(to.Charset, "binary"):
		info = binaryInfo
	case to.National:
		info, _ = collation.Lookup(collation.DefaultOf("utf8"))
	case to.Charset != "":
		id := collation.DefaultFor(s.Personality, to.Charset)
		if id == 0 {
			return nil, errno.New(errno.UnknownCharacterSet, to.Charset)
		}
		info, _ = collation.Lookup(id)
	}
	if to.Collation != "" {
		info = eval.CollationInfo(collation.Resolve(s.Personality, to.Collation))
	} else if to.Binary && info != binaryInfo {
		info = eval.CollationInfo(collation.ByName(info.Charset + "_bin"))
	}
	length := to.Length
	if length < 0 {
		if length = x.CharLength(); s.Personality.HasRevisedFunctions() {
			length = textLength(x)
		}
		if info.ID == collation.Binary {
			if length *= eval.DerivationOf(x).Info.CharMax; x.LengthInBytes {
				length = int(x.Length)
			}
		}
	}
	c.setStringType(length, eval.Derivation{Info: info, Coercibility: values.CoercibilityImplicit, ASCII: false})
	c.run, c.state = castString, to.Length
	if isBinaryString(x) && info != binaryInfo && s.Personality.RejectsInvalidValues() {
		c.run, c.typ.Nullable = convertUsing, true
	}
	c.warnAsNumber(s)
	return c, nil
}

func castString(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	if from := eval.ConversionSource(c.argType(0), c.typ.Collation); from.ID == collation.Binary {
		text = values.Align(text, c.typ.Collation)
	} else if from.ID != c.typ.Collation && c.typ.Collation != collation.Binary {
		least := len(text) / from.CharMax * eval.CollationInfo(c.typ.Collation).CharMin
		if len(text) > largeResult && (least > resultMax(ctx) && !c.fitsPacket(ctx, least) || !ctx.Reserve(convertExpansion*len(text), "the result of a function")) {
			return values.Value{}
		}
		text = ctx.ConvertCharset(text, from.ID, c.typ.Collation)
	}
	length := c.state.(int)
	if length < 0 {
		return values.OfString(text)
	}
	kept := values.Prefix(text, length, c.typ.Collation)
	if len(kept) < len(text) {
		what := "CHAR"
		if c.typ.Collation == collation.Binary {
			what = "BINARY"
		}
		ctx.Warn(errno.TruncatedWrongValue, what+"("+strconv.Itoa(length)+")", values.Printable(text))
	} else if c.typ.Collation == collation.Binary && len(text) < length {
		if !c.reserveResult(ctx, length) {
			return values.Value{}
		}
		padded := ctx.Alloc(length)
		clear(padded[copy(padded, text):])
		kept = padded
	}
	return values.OfString(kept)
}

// convertUsing converts a string. From a binary string it takes only the well-formed prefix.
func convertUsing(c *Call, ctx *eval.Context) values.Value {
	v := castString(c, ctx)
	if v.IsNull() || c.argType(0).Collation != collation.Binary || c.typ.Collation == collation.Binary {
		return v
	}
	text := v.Bytes()
	valid := values.AcceptedLen(ctx.Session.Personality, text, c.typ.Collation)
	for at := 0; eval.CollationInfo(c.typ.Collation).Charset == "utf32" && at+4 <= valid; at += 4 {
		if disk.FormIndex.Uint(text[at:at+4]) > unicode.MaxRune {
			valid = at
		}
	}
	if eval.CollationInfo(c.typ.Collation).Charset == "utf8" { // utf8 has no four-byte characters
		if long := slices.IndexFunc(text[:valid], func(b byte) bool { return b >= 0xF0 }); long >= 0 {
			valid = long
		}
	}
	if valid == len(text) {
		return v
	}
	ctx.Warn(errno.InvalidCharacterString, eval.CollationInfo(c.typ.Collation).Charset, hexOf(text[valid:min(valid+3, len(text))]))
	return wellFormedPart(ctx, text, valid)
}

// ConvertUsing compiles CONVERT(x USING charset), and CHAR(… USING charset).
func ConvertUsing(s *eval.Session, e *ast.Call, args []eval.Expression) (eval.Expression, error) {
	id := collation.DefaultFor(s.Personality, e.Using)
	if id == 0 {
		return nil, errno.New(errno.UnknownCharacterSet, e.Using)
	}
	info, _ := collation.Lookup(id)
	if e.Name == "char" {
		x, err := New(s, e, args)
		if err == nil && id != collation.Binary {
			c := x.(*Call)
			c.setStringTypeBytes(int(c.typ.Length), eval.Derivation{Info: info, Coercibility: values.CoercibilityCoercible, ASCII: false})
			c.typ.Nullable = c.typ.Nullable || refusesMalformed(s)
		}
		return x, err
	}
	c := &Call{builtin: &builtin{name: "convert", run: convertUsing}, Args: args, state: -1}
	c.typ.Nullable = args[0].Type().Nullable || refusesMalformed(s) && args[0].Type().Collation == collation.Binary
	length := args[0].Type().CharLength()
	if id == collation.Binary {
		length *= eval.DerivationOf(args[0].Type()).Info.CharMax
	}
	c.setStringType(length, eval.Derivation{Info: info, Coercibility: values.CoercibilityImplicit, ASCII: false})
	c.warnAsNumber(s)
	return c, nil
}

// Collate compiles "x COLLATE name".
func Collate(s *eval.Session, x eval.Expression, name string) (eval.Expression, error) {
	from := eval.DerivationOf(x.Type()).Info
	id := collation.Resolve(s.Personality, name)
	if strings.EqualFold(name, "binary") && from.ID != collation.Binary {
		id = collation.ByName(from.Charset + "_bin")
	}
	if id == 0 {
		return nil, errno.New(errno.UnknownCollation, name)
	}
	info, _ := collation.Lookup(id)
	if x.Type().Coercibility >= values.CoercibilityNumeric && s.Personality.HasRevisedFunctions() { // a number, a date or NULL suits any character set
		text := &Call{builtin: &builtin{name: "convert", run: castString}, Args: []eval.Expression{x}, state: -1, typ: values.Type{Nullable: x.Type().Nullable}}
		text.setStringType(x.Type().CharLength(), eval.Derivation{Info: info})
		x, from = text, info
	}
	if info.Charset != from.Charset {
		return nil, errno.New(errno.CollationCharsetMismatch, name, from.Charset)
	}
	c := &Call{builtin: &builtin{name: "collate", run: castString}, Args: []eval.Expression{x}, state: -1, typ: *x.Type()}
	c.typ.ResetClass()
	c.typ.Collation, c.typ.Coercibility, c.typ.Values, c.typ.Decimals = id, values.CoercibilityExplicit, nil, values.NotFixedDecimals
	switch {
	case c.typ.Column == disk.TypeEnum, c.typ.Column == disk.TypeSet, c.typ.Column == disk.TypeString:
		c.typ.Column = disk.TypeVarString
	case c.typ.Column.IsBlob():
		c.setStringType(c.argLength(0), eval.Derivation{Info: info, Coercibility: values.CoercibilityExplicit, ASCII: c.typ.ASCII})
	}
	c.warnAsNumber(s)
	return c, nil
}

// WithoutCollate returns the operand x of "x COLLATE name". It returns other expressions unchanged.
func WithoutCollate(e eval.Expression) eval.Expression {
	if c, ok := e.(*Call); ok && c.name == "collate" {
		return WithoutCollate(c.Args[0])
	}
	return e
}

// hoursMayOverflow reports whether the result is a DATETIME converted from a TIME column, whose hour may exceed 23.
func (c *Call) hoursMayOverflow() bool {
	return c.typ.HoursMayOverflow && (c.name == "cast" || c.name == "timestamp")
}

// detectHourOverflow marks the result type if the only argument is a TIME column.
func (c *Call) detectHourOverflow() {
	x, column := c.Args[0].(*eval.Column)
	c.typ.HoursMayOverflow = column && len(c.Args) == 1 && x.Definition.Type == disk.TypeTime
}
