package eval

import (
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/values"
)

type timeOperand struct {
	value  values.Value
	digits uint8
}

func (o timeOperand) Type() *values.Type {
	return &values.Type{Column: disk.TypeTime, Fraction: o.digits}
}

func (o timeOperand) Eval(*Context) values.Value { return o.value }

// TestHashOfTimes checks that two TIME operands have the same hash if and only if they are equal.
func TestHashOfTimes(t *testing.T) {
	var operands []Expression
	for _, text := range []string{"00:00:00", "-00:00:00", "00:00:00.5", "-00:00:00.5", "00:00:01", "-00:00:01", "00:00:01.500", "24:00:00", "1 00:00:00", "838:59:59"} {
		v := values.OfString([]byte(text))
		m, _, _ := v.ToFractionalTime()
		for _, digits := range []uint8{0, 1, 6} {
			operands = append(operands, timeOperand{v, digits}, timeOperand{values.OfTime(&m), digits}, timeOperand{values.OfFractional(values.Time, m, digits), digits})
		}
	}
	ctx, c := &Context{Session: &Session{}}, Comparator{Mode: AsTimes}
	for _, x := range operands {
		for _, y := range operands {
			h, ok := c.Hasher(x, y)
			a, _ := h.Hash(ctx, x)
			b, _ := h.Hash(ctx, y)
			if order, _ := c.Compare(ctx, x, y); !ok || (order == 0) != (a == b) {
				t.Fatalf("%v and %v: hashable %v, order %d, hashes %x and %x", x, y, ok, order, a, b)
			}
		}
	}
}
