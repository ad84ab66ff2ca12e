package vector

import (
	"math"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
)

// doubles holds a finite double for each selected row. The value of NULL is 0.
type doubles struct {
	values [disk.BatchRows]float64
	null   nulls
}

// finish zeroes the NULLs, and declines the batch if a value is not finite.
func (d *doubles) finish(f *frame, rows selection) *doubles {
	for _, i := range rows {
		if d.null != nil && d.null[i] {
			d.values[i] = 0
		} else if !(math.Abs(d.values[i]) <= math.MaxFloat64) {
			f.declined = true
		}
	}
	return d
}

// A doubleKernel computes doubles. Its result is valid for the selected rows until the kernel is called again.
type doubleKernel interface {
	eval(f *frame, rows selection) *doubles
}

type constantDouble struct{ out doubles }

func newConstantDouble(x float64) *constantDouble {
	c := &constantDouble{}
	for i := range c.out.values {
		c.out.values[i] = x
	}
	return c
}

func (c *constantDouble) eval(*frame, selection) *doubles { return &c.out }

// A numberAsDouble converts an integer or a decimal. The division rounds correctly as long as both of its operands are
// exact.
type numberAsDouble struct {
	number  numberKernel
	divisor float64
	out     doubles
}

const exactDoubleMax = 1 << 53

func (c *numberAsDouble) eval(f *frame, rows selection) *doubles {
	in := c.number.eval(f, rows)
	c.out.null = in.null
	for _, i := range rows {
		n := in.values[i]
		c.out.values[i] = float64(n) / c.divisor
		f.declined = f.declined || n > exactDoubleMax || n < -exactDoubleMax
	}
	return &c.out
}

// A doubleArithmetic applies one of the four basic operators. A division by zero has no finite result, so the batch is
// declined.
type doubleArithmetic struct {
	op   ast.Op
	x, y doubleKernel
	null [disk.BatchRows]bool
	out  doubles
}

func (a *doubleArithmetic) eval(f *frame, rows selection) *doubles {
	left, right := a.x.eval(f, rows), a.y.eval(f, rows)
	x, y, out := &left.values, &right.values, &a.out.values
	a.out.null = eitherNull(left.null, right.null, &a.null, rows)
	for _, i := range rows {
		switch a.op {
		case ast.OpAdd:
			out[i] = x[i] + y[i]
		case ast.OpSubtract:
			out[i] = x[i] - y[i]
		case ast.OpMultiply:
			out[i] = x[i] * y[i]
		default:
			out[i] = x[i] / y[i]
		}
	}
	return a.out.finish(f, rows)
}
