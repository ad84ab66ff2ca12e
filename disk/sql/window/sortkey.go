package window

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A sortKey encodes a Key. Numbers and times become bytes that compare in the wanted order. Strings and JSON documents
// follow a byte that tells them from NULL, and are compared by a function.
type sortKey struct {
	expr        eval.Expression
	descending  bool
	compareText func(a, b []byte) int // nil for numbers and times
}

const keyNull, keyNotNull = 0, 1

func newSortKey(s *eval.Session, key Key) (_ sortKey, err error) {
	e := key.Expr
	if e.Type().SortsByNumber() && !givesOnlyText(e) {
		return sortKey{expr: e, descending: key.Descending}, nil
	}
	if _, column := e.(*eval.Column); column && e.Type().Column == disk.TypeTimestamp { // local times repeat when clocks go back
		if e, err = functions.NewByName(s, "unix_timestamp", e); err != nil {
			return sortKey{}, err
		}
	}
	return sortKeyOfValue(newStored(e), key.Descending), nil
}

// givesOnlyText reports whether an ENUM or SET may have lost its number in a subquery or a stored function.
func givesOnlyText(e eval.Expression) bool {
	_, subquery := e.(eval.SubqueryValue)
	return subquery || eval.KeepsDeclaredType(e) || slices.ContainsFunc(eval.Operands(e), givesOnlyText)
}

func sortKeyOfValue(e *stored, descending bool) sortKey {
	k := sortKey{expr: e, descending: descending}
	switch t := e.Type(); {
	case t.Column == disk.TypeJSON:
		k.compareText = func(a, b []byte) int { return jsondoc.Compare(jsondoc.Trusted(a), jsondoc.Trusted(b)) }
	case t.Class() == values.ClassString && !t.IsTemporal():
		k.compareText = collation.Comparer(t.Collation)
	}
	return k
}

// appendValue appends the encoding of a value of the key. Short encodings let Pass.abbreviate cover more keys.
func (k *sortKey) appendValue(dst []byte, v *values.Value) []byte {
	start := len(dst)
	switch {
	case v.IsNull():
		dst = append(dst, keyNull)
	case k.compareText != nil && k.expr.Type().Column == disk.TypeJSON:
		dst = v.JSON().AppendBinary(append(dst, keyNotNull))
	case k.compareText != nil:
		dst = append(append(dst, keyNotNull), v.Bytes()...)
	case v.Kind == values.DecimalKind:
		dst = appendDecimal(dst, v.Decimal(), k.expr.Type().Decimals)
	case v.Kind == values.Date:
		m := v.AsTemporal()
		dst = appendInteger(dst, uint64(m.Year<<9|m.Month<<5|m.Day), false)
	case v.Kind == values.Double:
		dst = appendInteger(dst, math.Float64bits(math.Abs(v.Double())), v.Double() < 0)
	case (v.Kind == values.Int || v.IsTemporal()) && int64(v.Uint64()) < 0:
		dst = appendInteger(dst, -v.Uint64(), true)
	default:
		dst = appendInteger(dst, v.Uint64(), false)
	}
	if k.descending && k.compareText == nil {
		invert(dst[start:])
	}
	return dst
}

// appendDecimal appends a number that has been rounded to the given scale. Only large numbers need the long form.
func appendDecimal(dst []byte, d values.Decimal, scale uint8) []byte {
	const belowIntegers, aboveIntegers = 0x01, 0xfe
	switch n, fits := d.Scaled(); {
	case fits:
		return appendInteger(dst, uint64(max(n, -n)), n < 0)
	case d.Negative && !d.IsZero():
		return d.AppendSortKey(append(dst, belowIntegers), int(scale))
	}
	return d.AppendSortKey(append(dst, aboveIntegers), int(scale))
}

// appendInteger appends a byte with the sign and the length, and then the significant bytes.
func appendInteger(dst []byte, magnitude uint64, negative bool) []byte {
	start, size := len(dst), (bits.Len64(magnitude)+7)/8
	dst = binary.BigEndian.AppendUint64(append(dst, byte(0x80+size)), magnitude<<(64-8*size))[:start+1+size]
	if negative {
		invert(dst[start:])
	}
	return dst
}

func invert(b []byte) {
	for i := range b {
		b[i] = ^b[i]
	}
}

// comparer returns the order of encoded values.
func (k *sortKey) comparer() func(a, b []byte) int {
	if k.compareText == nil {
		return bytes.Compare
	}
	return func(a, b []byte) int {
		if k.descending {
			a, b = b, a
		}
		if a[0] != b[0] || bytes.Equal(a, b) {
			return int(a[0]) - int(b[0])
		}
		return k.compareText(a[1:], b[1:])
	}
}
