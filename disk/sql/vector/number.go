package vector

import (
	"math"
	"math/bits"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// numbers holds an integer, a scaled decimal or a date for each selected row. The value of NULL is 0.
type numbers struct {
	values [disk.BatchRows]int64
	null   nulls
}

func (n *numbers) zeroNulls(rows selection) *numbers {
	if n.null != nil {
		for _, i := range rows {
			if n.null[i] {
				n.values[i] = 0
			}
		}
	}
	return n
}

func (n *numbers) declineNegative(f *frame, rows selection) {
	all := int64(0)
	for _, i := range rows {
		all |= n.values[i]
	}
	f.declined = f.declined || all < 0
}

// A numberKernel computes numbers. Its result is valid for the selected rows until the kernel is called again.
type numberKernel interface {
	eval(f *frame, rows selection) *numbers
}

// eitherNull marks the rows in which x or y is NULL, using the buffer `room` if necessary.
func eitherNull(x, y, room nulls, rows selection) nulls {
	switch {
	case x == nil:
		return y
	case y == nil:
		return x
	}
	for _, i := range rows {
		room[i] = x[i] || y[i]
	}
	return room
}

type constantNumber struct{ out numbers }

func newConstantNumber(n int64, null bool) *constantNumber {
	c := &constantNumber{}
	if null {
		c.out.null = new([disk.BatchRows]bool)
	}
	for i := range c.out.values {
		if c.out.values[i] = n; null {
			c.out.null[i] = true
		}
	}
	return c
}

func (c *constantNumber) eval(*frame, selection) *numbers { return &c.out }

// multiply returns a product. The result `lost` is 0 only if the product is exact.
func multiply(x, y int64) (product, lost int64) {
	high, low := bits.Mul64(uint64(x), uint64(y))
	return int64(low), (int64(high) - x>>63&y - y>>63&x) ^ int64(low)>>63
}

// An arithmetic applies a binary operator. For a sum or difference both operands have the same scale.
type arithmetic struct {
	op       ast.Op
	x, y     numberKernel
	unsigned bool // a negative result is an error
	null     [disk.BatchRows]bool
	out      numbers
}

func (a *arithmetic) eval(f *frame, rows selection) *numbers {
	left, right := a.x.eval(f, rows), a.y.eval(f, rows)
	x, y, out := &left.values, &right.values, &a.out.values
	a.out.null = eitherNull(left.null, right.null, &a.null, rows)
	lost := int64(0)
	switch a.op {
	case ast.OpAdd:
		for _, i := range rows {
			out[i] = x[i] + y[i]
			lost |= ((x[i] ^ out[i]) & (y[i] ^ out[i])) >> 63
		}
	case ast.OpSubtract:
		for _, i := range rows {
			out[i] = x[i] - y[i]
			lost |= ((x[i] ^ y[i]) & (x[i] ^ out[i])) >> 63
		}
	case ast.OpMultiply:
		for _, i := range rows {
			product, rest := multiply(x[i], y[i])
			out[i], lost = product, lost|rest
		}
	default:
		a.divide(f, rows, x, y)
	}
	f.declined = f.declined || lost != 0
	if a.out.zeroNulls(rows); a.unsigned {
		left.declineNegative(f, rows)
		right.declineNegative(f, rows)
		a.out.declineNegative(f, rows)
	}
	return &a.out
}

// divide computes DIV or MOD of integers.
func (a *arithmetic) divide(f *frame, rows selection, x, y *[disk.BatchRows]int64) {
	for _, i := range rows {
		switch {
		case a.out.null != nil && a.out.null[i]:
		case y[i] == 0 || x[i] == math.MinInt64:
			f.declined = true
		case a.op == ast.OpModulo:
			a.out.values[i] = x[i] % y[i]
		default:
			a.out.values[i] = x[i] / y[i]
		}
	}
}

// A choice is IF or CASE. It evaluates each result only for the rows that choose it.
type choice struct {
	conditions   []predicate
	results      []numberKernel // one per condition, plus one for ELSE
	unsigned     bool
	open, chosen [disk.BatchRows]uint8
	null         [disk.BatchRows]bool
	out          numbers
}

func (c *choice) eval(f *frame, rows selection) *numbers {
	open := rows
	for n, result := range c.results {
		chosen := open
		if n < len(c.conditions) {
			holds, rest := c.conditions[n].test(f, open), c.open[:0]
			chosen = c.chosen[:0]
			for _, i := range open {
				if holds[i] == isTrue {
					chosen = append(chosen, i)
				} else {
					rest = append(rest, i)
				}
			}
			open = rest
		}
		v := result.eval(f, chosen)
		for _, i := range chosen {
			c.out.values[i], c.null[i] = v.values[i], v.null != nil && v.null[i]
		}
	}
	if c.out.null = &c.null; c.unsigned {
		c.out.declineNegative(f, rows)
	}
	return &c.out
}

// A truthNumber is a condition that is used as a number.
type truthNumber struct {
	condition predicate
	null      [disk.BatchRows]bool
	out       numbers
}

func (t *truthNumber) eval(f *frame, rows selection) *numbers {
	holds := t.condition.test(f, rows)
	for _, i := range rows {
		t.out.values[i], t.null[i] = int64(holds[i]&isTrue), holds[i] == isUnknown
	}
	t.out.null = &t.null
	return &t.out
}

// A datePart is YEAR, MONTH or DAY of a date.
type datePart struct {
	date           numberKernel
	factor, period int64
	out            numbers
}

func (p *datePart) eval(f *frame, rows selection) *numbers {
	dates := p.date.eval(f, rows)
	p.out.null = dates.null
	for _, i := range rows {
		n := dates.values[i]
		p.out.values[i] = n / p.factor % p.period
		m := values.Temporal{Year: int(n / yearFactor), Month: int(n / monthFactor % 100), Day: int(n / dayFactor % 100)}
		if dates.null != nil && dates.null[i] {
			continue
		}
		if m.Year == 0 || m.Month == 0 || m.Day == 0 || m.Day > 28 && !m.Valid(values.NoZeroDate) { // the result depends on sql_mode
			f.declined = true
		}
	}
	return &p.out
}
