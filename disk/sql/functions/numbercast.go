package functions

import (
	"bytes"
	"math"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// The number of bits that FLOAT(p) may ask of each type.
const floatBitsMax, doubleBitsMax = 24, 53

// newFloatCast compiles CAST AS FLOAT or DOUBLE.
func newFloatCast(c *Call, to *ast.DataType) (eval.Expression, error) {
	if to.Length > doubleBitsMax {
		return nil, errno.New(errno.TooBigPrecision, to.Length, "CAST", doubleBitsMax)
	}
	c.run, c.typ = castFloat, eval.NumberType(disk.TypeDouble, eval.DoubleLength, values.NotFixedDecimals, c.typ.Nullable)
	if to.Name == "float" && to.Length <= floatBitsMax {
		c.typ.Column, c.typ.Float32 = disk.TypeFloat, true
	}
	return c, nil
}

func castFloat(c *Call, ctx *eval.Context) values.Value {
	x, ok := ctx.EvalDouble(c.Args[0])
	switch {
	case !ok:
		return values.Value{}
	case !c.typ.Float32:
		return values.OfDouble(x)
	case math.Abs(x) > math.MaxFloat32:
		return ctx.OutOfRange("DOUBLE", c)
	}
	return values.OfDouble(float64(float32(x)))
}

func castYear(c *Call, ctx *eval.Context) values.Value {
	v := values.RestoreTemporal(ctx.EvalForParsing(c.Args[0]), c.argType(0))
	switch v.Kind {
	case values.Null:
		return v
	case values.Time:
		return values.OfUint(uint64(ctx.Session.Now.In(ctx.Session.Zone).Year()))
	case values.Date, values.DateTime:
		v = values.OfInt(int64(v.AsTemporal().Year))
	}
	year, _, lost := v.CastInteger()
	isText := v.Kind == values.String && !v.IsEnum() && !v.IsJSON()
	if bool(lost) && year == 0 && !(isText && bytes.HasPrefix(bytes.TrimPrefix(bytes.TrimLeft(v.Bytes(), " \t"), []byte("+")), []byte("0"))) {
		ctx.Warn(errno.WrongValue, "YEAR", v.Bytes())
		return values.Value{}
	}
	if year < 100 && (year > 0 || isText) {
		year = uint64(values.FullYear(int(year)))
	}
	valid := year == 0 || year >= 1901 && year <= 2155
	if bool(lost) || !valid {
		ctx.Warn(errno.TruncatedWrongValue, "YEAR", v.WarningText())
	}
	if !valid {
		return values.Value{}
	}
	return values.OfUint(year)
}

// widenIntegerCast gives a revised CAST AS SIGNED or UNSIGNED the length of any BIGINT.
func (c *Call) widenIntegerCast(s *eval.Session) {
	if s.Personality.HasRevisedFunctions() {
		c.typ.Length, c.typ.Digits = eval.IntDigits, 0
	}
}

// ReturnsFloat reports whether an expression is a call whose result stays a FLOAT in a table.
func ReturnsFloat(e eval.Expression) bool {
	c, ok := e.(*Call)
	return ok && c.typ.Float32 && c.name != "name_const"
}
