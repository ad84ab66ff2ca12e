package eval

import (
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
	"math"
	"math/bits"
)

func (ctx *Context) DivisionByZero() values.Value {
	if ctx.Session.Mode&ModeErrorForDivisionByZero != 0 {
		ctx.Warn(errno.DivisionByZero)
	}
	return values.Value{}
}

func (ctx *Context) OutOfRange(what string, e Expression) values.Value {
	Walk(e, func(e Expression) bool {
		if p, ok := e.(*Parameter); ok && p.Index < len(ctx.Parameters) && ctx.Session.LiteralsAreParameters {
			p.shown = []byte(Format(NewLiteral(ctx.Parameters[p.Index], p.typ)))
		}
		return true
	})
	sqlErr := errno.New(errno.DataOutOfRange, what, Format(e))
	if !ctx.ZeroOnOverflow || !ctx.Session.Personality.IgnoresOverflows() {
		ctx.Fail(sqlErr)
		return values.Value{}
	}
	ctx.AddWarning("Error", sqlErr)
	if e.Type().Class() == values.ClassDouble {
		return values.OfDouble(0)
	}
	return values.OfInteger(0, e.Type().Unsigned)
}

func (ctx *Context) IntegerOutOfRange(e Expression) values.Value {
	if e.Type().Unsigned {
		return ctx.OutOfRange("BIGINT UNSIGNED", e)
	}
	return ctx.OutOfRange("BIGINT", e)
}

// CheckFinite returns a floating-point result, or raises the out-of-range error for infinity and NaN.
func (ctx *Context) CheckFinite(x float64, e Expression) values.Value {
	if math.IsInf(x, 0) || math.IsNaN(x) {
		return ctx.OutOfRange("DOUBLE", e)
	}
	return values.OfDouble(x)
}

// SignMagnitude is an integer as a sign and a 64-bit magnitude, for arithmetic with overflow checks.
type SignMagnitude struct {
	Magnitude uint64
	Negative  bool
}

func SignMagnitudeOf(n uint64, unsigned bool) SignMagnitude {
	if !unsigned && int64(n) < 0 {
		return SignMagnitude{-n, true}
	}
	return SignMagnitude{n, false}
}

func (x SignMagnitude) Add(y SignMagnitude) (SignMagnitude, bool) {
	if x.Negative == y.Negative {
		sum, carry := bits.Add64(x.Magnitude, y.Magnitude, 0)
		return SignMagnitude{sum, x.Negative}, carry == 0
	}
	if x.Magnitude >= y.Magnitude {
		return SignMagnitude{x.Magnitude - y.Magnitude, x.Negative}, true
	}
	return SignMagnitude{y.Magnitude - x.Magnitude, y.Negative}, true
}

// Value returns the number, or raises an out-of-range error if it does not fit the type of e.
func (x SignMagnitude) Value(ctx *Context, e Expression) values.Value {
	unsigned := e.Type().Unsigned
	switch {
	case x.Magnitude == 0:
	case x.Negative && (unsigned || x.Magnitude > 1<<63), !x.Negative && !unsigned && x.Magnitude > math.MaxInt64:
		return ctx.IntegerOutOfRange(e)
	case x.Negative:
		return values.OfInt(int64(-x.Magnitude))
	}
	return values.OfInteger(x.Magnitude, unsigned)
}

// DoubleWidth returns the display length of a floating-point number with the given decimals.
func DoubleWidth(decimals uint8) int {
	if decimals < values.NotFixedDecimals {
		return doubleDigits + signAndPoint + int(decimals)
	}
	return DoubleLength
}

const (
	doubleDigits = 15
	DoubleLength = doubleDigits + 8
	signAndPoint = 2
)

// BlobLength is the length reported for results of unbounded size.
const BlobLength = 1 << 24

// IntDigits is the display length of any integer, including its sign.
const IntDigits = 21

// DoubleColumnLength is the display length of a DOUBLE column that declares none.
const DoubleColumnLength = 22

// SumExtraDigits is the number of digits that MySQL adds to the precision of a sum (DECIMAL_LONGLONG_DIGITS).
const SumExtraDigits = 22
