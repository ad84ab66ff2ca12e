package functions

import (
	"hash/crc32"
	"math"
	"math/bits"
	"strconv"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions/cipher"
	"github.com/pandabeardb/panda/disk/sql/functions/libm"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// mathFunctions lists the numeric functions.
var mathFunctions = []builtin{
	{"abs", 1, 1, prepareNumber, abs, 0},
	{"sign", 1, 1, returnsInt(21), sign, 0},
	{"ceiling", 1, 1, prepareCeilOrFloor, func(c *Call, ctx *eval.Context) values.Value { return ceilOrFloor(c, ctx, true) }, 0},
	{"ceil", 1, 1, prepareCeilOrFloor, func(c *Call, ctx *eval.Context) values.Value { return ceilOrFloor(c, ctx, true) }, 0},
	{"floor", 1, 1, prepareCeilOrFloor, func(c *Call, ctx *eval.Context) values.Value { return ceilOrFloor(c, ctx, false) }, 0},
	{"round", 1, 2, prepareRound, func(c *Call, ctx *eval.Context) values.Value { return round(c, ctx, false) }, 0},
	{"truncate", 2, 2, prepareRound, func(c *Call, ctx *eval.Context) values.Value { return round(c, ctx, true) }, 0},
	{"pi", 0, 0, preparePi, func(*Call, *eval.Context) values.Value { return values.OfDouble(math.Pi) }, 0},
	{"exp", 1, 1, returnsNullableDouble, mathFunction(libm.Exp), 0},
	{"ln", 1, 1, returnsNullableDouble, logarithm(libm.Log), 0},
	{"log2", 1, 1, returnsNullableDouble, logarithm(func(x float64) float64 { return libm.Log(x) / math.Ln2 }), 0},
	{"log10", 1, 1, returnsNullableDouble, logarithm(libm.Log10), 0},
	{"log", 1, 2, returnsNullableDouble, log, 0},
	{"sqrt", 1, 1, returnsNullableDouble, withDomain(math.Sqrt, 0, math.Inf(1)), 0},
	{"pow", 2, 2, returnsNullableDouble, power, 0},
	{"power", 2, 2, returnsNullableDouble, power, 0},
	{"sin", 1, 1, returnsNullableDouble, mathFunction(libm.Sin), 0},
	{"cos", 1, 1, returnsNullableDouble, mathFunction(libm.Cos), 0},
	{"tan", 1, 1, returnsNullableDouble, mathFunction(libm.Tan), 0},
	{"cot", 1, 1, returnsNullableDouble, mathFunction(func(x float64) float64 { return 1 / libm.Tan(x) }), 0},
	{"asin", 1, 1, returnsNullableDouble, withDomain(libm.Asin, -1, 1), 0},
	{"acos", 1, 1, returnsNullableDouble, withDomain(libm.Acos, -1, 1), 0},
	{"atan", 1, 2, returnsNullableDouble, atan, 0},
	{"atan2", 1, 2, returnsNullableDouble, atan, 0},
	{"degrees", 1, 1, returnsDouble, mathFunction(func(x float64) float64 { return scaleAngle(x, 180/math.Pi) }), 0},
	{"radians", 1, 1, returnsDouble, mathFunction(func(x float64) float64 { return scaleAngle(x, math.Pi/180) }), 0},
	{"rand", 0, 1, returnsDouble, random, flagVolatile},
	{"bit_count", 1, 1, returnsInt(2), bitCount, 0},
	{"crc32", 1, 1, prepareCRC, crc, 0},
}

// prepareNumber gives the result the numeric type of the argument.
func prepareNumber(c *Call, _ *eval.Session) error {
	t := c.argType(0)
	c.typ = eval.NumberType(disk.TypeLongLong, int(t.Length), t.Decimals, t.Nullable)
	c.typ.Unsigned = t.Unsigned
	switch t.Class() {
	case values.ClassInt:
	case values.ClassDecimal:
		c.typ.Column = disk.TypeDecimal
	default:
		c.typ.Column, c.typ.Length = disk.TypeDouble, uint32(eval.DoubleWidth(t.Decimals))
	}
	return nil
}

func abs(c *Call, ctx *eval.Context) values.Value {
	switch c.typ.Class() {
	case values.ClassInt:
		n, unsigned, ok := ctx.EvalInteger(c.Args[0])
		if !ok {
			return values.Value{}
		}
		x := eval.SignMagnitudeOf(n, unsigned)
		x.Negative = false
		return x.Value(ctx, c)
	case values.ClassDecimal:
		d, ok := ctx.EvalDecimal(c.Args[0])
		if !ok {
			return values.Value{}
		}
		d.Negative = false
		return ctx.NewDecimal(d)
	}
	x, ok := ctx.EvalDouble(c.Args[0])
	if !ok {
		return values.Value{}
	}
	return values.OfDouble(math.Abs(x))
}

func sign(c *Call, ctx *eval.Context) values.Value {
	x, ok := ctx.EvalDouble(c.Args[0])
	switch {
	case !ok:
		return values.Value{}
	case x < 0:
		return values.OfInt(-1)
	case x > 0:
		return values.OfInt(1)
	}
	return values.OfInt(0)
}

// prepareCeilOrFloor sets the result type of CEILING and FLOOR.
func prepareCeilOrFloor(c *Call, _ *eval.Session) error {
	c.Args[0] = eval.Narrowed(c.Args[0])
	t := c.argType(0)
	length := int(t.Length) + 2
	if t.Decimals > 0 {
		length -= int(t.Decimals) + 1
	}
	length = min(length, eval.DoubleWidth(0))
	c.typ = eval.NumberType(disk.TypeLongLong, length, 0, t.Nullable)
	switch t.Class() {
	case values.ClassInt, values.ClassDecimal:
		if int(t.Length)-int(t.Decimals) >= eval.SumExtraDigits-2 {
			c.typ.Column = disk.TypeDecimal
		} else {
			c.typ.Unsigned = t.Unsigned
		}
	default:
		c.typ.Column, c.typ.Length = disk.TypeDouble, uint32(eval.DoubleWidth(0))
	}
	return nil
}

func ceilOrFloor(c *Call, ctx *eval.Context, up bool) values.Value {
	if c.typ.Column == disk.TypeDouble {
		switch x, ok := ctx.EvalDouble(c.Args[0]); {
		case !ok:
			return values.Value{}
		case up:
			return values.OfDouble(math.Ceil(x))
		default:
			return values.OfDouble(math.Floor(x))
		}
	}
	v := ctx.EvalFor(c.Args[0], c.typ.Class())
	if v.IsNull() {
		return v
	}
	if v.Kind != values.DecimalKind {
		return ctx.ConvertValue(v, c.argType(0), &c.typ)
	}
	d := v.Decimal()
	e := d.Truncate(0)
	if d.Compare(&e) != 0 && d.Negative != up {
		one := values.DecimalOfInt(1)
		if d.Negative {
			one.Negative = true
		}
		e, _ = e.Add(&one)
	}
	return ctx.ConvertValue(ctx.NewDecimal(e), &c.typ, &c.typ)
}

// prepareRound prepares ROUND and TRUNCATE.
func prepareRound(c *Call, s *eval.Session) error {
	c.Args[0] = eval.Narrowed(c.Args[0])
	t := c.argType(0)
	k := t.Class()
	decimals, known := 0, true
	if len(c.Args) > 1 {
		decimals, known = constantInt(s, c.Args[1])
		if k == values.ClassDecimal && s.Personality.HasRevisedFunctions() && (!eval.IsConstant(c.Args[1]) || isBoundLate(s, c.Args[1])) {
			c.typ = eval.NumberType(disk.TypeDecimal, 0, 0, c.typ.Nullable)
			digits := t.Precision()
			if c.name == "round" { // room for a carry
				digits++
			}
			c.typ.SetPrecision(min(digits, values.PrecisionMax), t.Decimals)
			return nil
		}
	}
	negative := decimals < 0 || !known
	to := max(decimals, 0)
	c.typ = eval.NumberType(disk.TypeDouble, 0, t.Decimals, c.typ.Nullable)
	c.typ.Unsigned = t.Unsigned
	switch {
	case !known && (k != values.ClassInt || !eval.IsInvariant(c.Args[1])):
		c.typ.Length = uint32(eval.DoubleWidth(t.Decimals))
		if k == values.ClassDecimal {
			c.typ.Column = disk.TypeDecimal
			c.typ.Length++
			c.typ.VariableScale = eval.IsInvariant(c.Args[1]) // a value that is the same in all rows determines the scale as a constant would
			const quotientScaleMin = 4
			scale := int(t.Decimals)
			if _, column := c.Args[0].(*eval.Column); c.typ.VariableScale && !column && scale >= quotientScaleMin { // the argument may be a quotient, whose internal scale is rounded up to a multiple of nine
				scale = min((scale+8)/9*9, values.ScaleMax)
			}
			if whole := t.Precision() - int(t.Decimals) + 1; scale > int(t.Decimals) || whole+scale > c.typ.Precision() {
				c.typ.SetPrecision(min(whole+scale, values.PrecisionMax), uint8(max(int(t.Decimals), min(scale, values.PrecisionMax-whole))))
			}
		}
	case t.Decimals == values.NotFixedDecimals || k == values.ClassDouble || k == values.ClassString:
		c.typ.Decimals = uint8(min(to, values.NotFixedDecimals))
		c.typ.Length = uint32(eval.DoubleWidth(c.typ.Decimals))
	case k == values.ClassInt && (to == 0 && c.name == "truncate" || t.Precision() < eval.SumExtraDigits):
		c.typ.Column, c.typ.Decimals, c.typ.Length = disk.TypeLongLong, 0, t.Length
		if negative && c.name == "round" {
			c.typ.Length++
		}
	default:
		c.typ.Column = disk.TypeDecimal
		to = min(to, values.ScaleMax)
		less := int(t.Decimals) - to
		precision := t.Precision() - less
		if c.name == "round" && (less > 0 || negative && c.isRevised && precision < values.PrecisionMax) { // room for a carry
			precision++
		}
		c.typ.SetPrecision(precision, uint8(to))
	}
	return nil
}

func round(c *Call, ctx *eval.Context, truncate bool) values.Value {
	decimals := int64(0)
	if len(c.Args) > 1 {
		n, unsigned, ok := ctx.EvalInteger(c.Args[1])
		if !ok {
			return values.Value{}
		}
		if decimals = int64(n); unsigned && decimals < 0 {
			decimals = math.MaxInt32
		}
	}
	decimals = max(min(decimals, 1<<20), -1<<20)
	if c.typ.Column == disk.TypeDouble {
		x, ok := ctx.EvalDouble(c.Args[0])
		if !ok {
			return values.Value{}
		}
		if x = roundDouble(x, int(decimals), truncate); ctx.Session.Personality.RefusesNonFiniteNumbers() {
			return ctx.CheckFinite(x, c)
		}
		return values.OfDouble(x)
	}
	v := c.Args[0].Eval(ctx)
	if v.IsNull() {
		return v
	}
	if c.typ.Column == disk.TypeLongLong && decimals >= 0 {
		return ctx.ConvertValue(v, c.argType(0), &c.typ)
	}
	d := ctx.ToDecimal(&v)
	to := int(min(decimals, int64(c.typ.Decimals)))
	if c.typ.VariableScale { // a quotient can have more digits than its type shows
		to = int(min(decimals, values.ScaleMax, int64(max(c.typ.Decimals, uint8(d.Scale)))))
	}
	if truncate {
		d = d.Truncate(to)
	} else {
		d = d.Round(to)
	}
	if c.typ.Column == disk.TypeLongLong && ctx.Session.Personality.HasRevisedFunctions() {
		if _, unsigned, lost := d.ToInteger(); lost || unsigned && !c.typ.Unsigned {
			return ctx.OutOfRange("BIGINT", c)
		}
	}
	if v = ctx.NewDecimal(d); c.typ.VariableScale {
		v.SetDisplayScale(uint8(max(to, 0)))
		return v
	}
	return ctx.ConvertValue(v, &c.typ, &c.typ)
}

// roundDouble rounds as MySQL does: it scales by a power of ten, and rounds half to even.
func roundDouble(x float64, decimals int, truncate bool) float64 {
	cut := math.RoundToEven
	if truncate {
		cut = math.Trunc
	}
	scale := math.Inf(1)
	if powers := powersOfTen(); -len(powers) < decimals && decimals < len(powers) {
		scale = powers[max(decimals, -decimals)]
	}
	if decimals < 0 {
		if math.IsInf(scale, 0) {
			return 0
		}
		return cut(x/scale) * scale
	}
	if math.IsInf(scale, 0) || math.IsInf(x*scale, 0) {
		return x
	}
	return cut(x*scale) / scale
}

// powersOfTen are correctly rounded. Those of math.Pow and math.Pow10 are products, which drift above 1e31.
var powersOfTen = sync.OnceValue(func() []float64 {
	powers := make([]float64, 309)
	for i := range powers {
		powers[i], _ = strconv.ParseFloat("1e"+strconv.Itoa(i), 64)
	}
	return powers
})

func preparePi(c *Call, _ *eval.Session) error {
	c.typ.Column, c.typ.Decimals, c.typ.Length = disk.TypeDouble, 6, 8
	return nil
}

func mathFunction(of func(float64) float64) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		x, ok := ctx.EvalDouble(c.Args[0])
		if !ok {
			return values.Value{}
		}
		return ctx.CheckFinite(of(x), c)
	}
}

// scaleAngle converts between degrees and radians. The addition turns -0 into 0.
func scaleAngle(x, factor float64) float64 { return float64(x*factor) + 0 }

// withDomain wraps a function so that it yields NULL outside its domain.
func withDomain(of func(float64) float64, low, high float64) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		x, ok := ctx.EvalDouble(c.Args[0])
		if !ok || x < low || x > high {
			return values.Value{}
		}
		return values.OfDouble(of(x))
	}
}

func logarithm(of func(float64) float64) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		x, ok := ctx.EvalDouble(c.Args[0])
		if !ok {
			return values.Value{}
		}
		if x <= 0 {
			return invalidLogarithm(ctx)
		}
		return values.OfDouble(of(x))
	}
}

func log(c *Call, ctx *eval.Context) values.Value {
	x, ok := ctx.EvalDouble(c.Args[0])
	if !ok {
		return values.Value{}
	}
	if x <= 0 {
		return invalidLogarithm(ctx)
	}
	if len(c.Args) == 1 {
		return values.OfDouble(libm.Log(x))
	}
	y, ok := ctx.EvalDouble(c.Args[1])
	if !ok {
		return values.Value{}
	}
	if y <= 0 || x == 1 {
		return invalidLogarithm(ctx)
	}
	return values.OfDouble(libm.Log(y) / libm.Log(x))
}

func power(c *Call, ctx *eval.Context) values.Value {
	x, ok := ctx.EvalDouble(c.Args[0])
	y, also := ctx.EvalDouble(c.Args[1])
	if !ok || !also {
		return values.Value{}
	}
	return ctx.CheckFinite(libm.Pow(x, y), c)
}

func atan(c *Call, ctx *eval.Context) values.Value {
	x, ok := ctx.EvalDouble(c.Args[0])
	if !ok {
		return values.Value{}
	}
	if len(c.Args) == 1 {
		return values.OfDouble(libm.Atan(x))
	}
	y, ok := ctx.EvalDouble(c.Args[1])
	if !ok {
		return values.Value{}
	}
	return values.OfDouble(libm.Atan2(x, y))
}

// random implements RAND() and RAND(seed). A constant seed initializes the generator once per statement.
func random(c *Call, ctx *eval.Context) values.Value {
	if len(c.Args) == 0 {
		return values.OfDouble(ctx.Session.Random.Next())
	}
	r, begun := ctx.State(c).(*cipher.Random)
	if !begun || !eval.IsInvariant(c.Args[0]) {
		seed, _ := ctx.EvalInt(c.Args[0])
		fresh := cipher.RandomFromSeed(uint32(seed))
		r = &fresh
		ctx.SetState(c, r)
	}
	return values.OfDouble(r.Next())
}

func bitCount(c *Call, ctx *eval.Context) values.Value {
	n, _, ok := ctx.EvalInteger(c.Args[0])
	if !ok {
		return values.Value{}
	}
	return values.OfInt(int64(bits.OnesCount64(n)))
}

func prepareCRC(c *Call, _ *eval.Session) error {
	c.typ.Length, c.typ.Unsigned = 10, true
	return nil
}

func crc(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	return values.OfUint(uint64(crc32.ChecksumIEEE(text)))
}

func invalidLogarithm(ctx *eval.Context) values.Value {
	if !ctx.Session.Personality.HasRevisedFunctions() {
		return ctx.DivisionByZero()
	}
	ctx.Warn(errno.InvalidArgumentForLogarithm)
	return values.Value{}
}
