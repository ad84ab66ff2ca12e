package eval

import (
	"math"
	"math/bits"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Hasher hashes the operands of a Comparator so that equal values have the same hash. Hash joins and hashed IN lists
// use it to find candidates, which the Comparator then checks.
type Hasher struct {
	mode    CompareMode
	strings collation.Hasher
	date    *values.Type // the operand type with the most fractional digits
	long    bool         // see Comparator.longNumbers
	micros  bool         // TIME operands are compared with their fractional digits
}

// Hasher returns the Hasher for the comparator's operands. ok is false if the comparison cannot be hashed: it allows a
// tolerance, its mode depends on the values, or its collation has no hash function.
func (c *Comparator) Hasher(x, y Expression) (h Hasher, ok bool) {
	if c.tolerance > 0 || c.subqueryConstant != nil || c.dateFallback != nil {
		return h, false
	}
	h.mode, h.long = c.Mode, c.longNumbers
	switch c.Mode {
	case AsStrings:
		if c.Collation != 0 {
			h.strings = collation.HasherOf(c.Collation)
		}
		return h, h.strings != nil
	case AsDates:
		if h.date = x.Type(); y.Type().Fraction > 0 {
			h.date = y.Type()
		}
		return h, x.Type().HasDate() && y.Type().HasDate()
	case AsTimes:
		h.micros = x.Type().Fraction+y.Type().Fraction > 0
		return h, true
	case AsInts, AsDecimals, AsDoubles, AsJSON:
		return h, true
	}
	return h, false
}

// ReadsTimesLike reports whether two Hashers treat the fractional seconds of TIME operands alike.
func (h *Hasher) ReadsTimesLike(other *Hasher) bool { return h.micros == other.micros }

// Hash evaluates and hashes an operand. The result `null` reports that the operand is NULL.
func (h *Hasher) Hash(ctx *Context, e Expression) (hash uint64, null bool) {
	if h.mode == AsJSON {
		doc, ok := ctx.EvalJSON(e)
		if !ok {
			return 0, true
		}
		return doc.Hash(), false
	}
	how := Comparator{Mode: h.mode}
	v := how.EvalOperand(ctx, e)
	if v.IsNull() {
		return 0, true
	}
	switch h.mode {
	case AsStrings:
		return h.strings(ctx.ToString(&v, e.Type())), false
	case AsInts:
		if v.Kind == values.String { // BIT
			v = v.AsInteger()
		}
		return v.Uint(), false
	case AsDecimals:
		if h.long && v.Kind == values.String && ctx.Session.Personality.RejectsInvalidValues() {
			ctx.ToDouble(&v) // for its warning, even if no candidate is compared
		}
		d, _ := v.ToDecimal()
		return d.Hash(), false
	case AsDates:
		v = ctx.dateForComparison(&v, e.Type(), h.date)
		return v.Uint64(), false
	case AsTimes:
		if h.micros {
			v = ctx.ToFractional(&v, values.Time, disk.FractionMax)
		} else {
			v = timeForComparison(&v)
		}
		return v.Uint64(), false
	}
	x := ctx.ToDouble(&v)
	if x == 0 { // -0 equals 0
		return 0, false
	}
	return math.Float64bits(x), false
}

// CombineHash adds the hash of one value to that of a key, and spreads the result over all bits.
func CombineHash(key, value uint64) uint64 {
	high, low := bits.Mul64(key^value^0x9e3779b97f4a7c15, 0xd6e8feb86659fd93)
	return high ^ low
}
