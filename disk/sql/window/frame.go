package window

import (
	"math"
	"strconv"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A frame returns the rows of the current row's frame. It must be called for every row.
type frame func() (from, to int)

func (p *partition) newFrame(w *Window) frame {
	start, end := p.newEdge(w, &w.Start, 0), p.newEdge(w, &w.End, 1)
	return func() (from, to int) {
		from = start()
		return from, max(from, end())
	}
}

// rowCountMax replaces larger offsets, so that sums of row numbers cannot overflow.
const rowCountMax = math.MaxInt / 2

// rowCount converts an offset or count. ok is false unless the value is an integer that is not negative.
func rowCount(v *values.Value) (n int, ok bool) {
	return int(min(v.Uint64(), rowCountMax)), v.Kind == values.Uint || v.Kind == values.Int && v.Int() >= 0
}

// evalOffset evaluates an offset or count. Some drivers bind every integer as a DOUBLE or a string.
func evalOffset(ctx *eval.Context, e eval.Expression) values.Value {
	v := e.Eval(ctx)
	if eval.IsBound(e) && (v.Kind == values.Double || v.Kind == values.String) {
		if n, err := strconv.ParseInt(string(v.Text(nil)), 10, 64); err == nil {
			return values.OfInt(n)
		}
	}
	return v
}

// newEdge returns a function that finds a bound. With past = 1, it finds the row after the bound.
func (p *partition) newEdge(w *Window, b *Bound, past int) func() int {
	switch {
	case b.Kind == ast.UnboundedPreceding:
		return func() int { return 0 }
	case b.Kind == ast.UnboundedFollowing:
		return func() int { return p.size }
	case b.Kind == ast.CurrentRow && w.Rows:
		return func() int { return p.row + past }
	case b.Kind == ast.CurrentRow:
		return func() int { return p.peerEdge(past) }
	}
	offset := evalOffset(p.ctx, b.Offset)
	distance, integral := rowCount(&offset)
	if offset.IsNull() || offset.Double() < 0 || w.Rows && !integral {
		p.ctx.Fail(errno.New(errno.WindowFrameIllegal, w.Name))
	}
	if !w.Rows {
		e := &rangeEdge{partition: p, shift: b.shift, subtracts: w.subtracts(b), past: past, direction: 1, own: p.newReader(0), other: p.newReader(0)}
		if e.operands[1] = offset.Clone(); w.Order[0].Descending {
			e.direction = -1
		}
		t := w.Order[0].Expr.Type()
		if decimals := max(t.Decimals, b.Offset.Type().Decimals); t.Class() == values.ClassDouble && decimals < values.NotFixedDecimals {
			e.tolerance = 5 / math.Pow10(int(decimals)+1)
		}
		return e.find
	}
	if b.Kind == ast.Preceding {
		distance = -distance
	}
	return func() int { return min(max(p.row+distance+past, 0), p.size) }
}

func (p *partition) peerEdge(past int) int {
	if past > 0 {
		return p.peersTo
	}
	return p.peersFrom
}

// A rangeEdge finds a bound that lies at a distance from the current row's key.
type rangeEdge struct {
	*partition
	shift      eval.Expression // see Bound
	operands   [2]values.Value // the key and the offset
	subtracts  bool
	past       int
	direction  int // -1 for a descending order
	own, other *reader
	tolerance  float64      // floats with fixed decimals are equal within this distance
	found      int          // the result for the previous row
	previous   values.Value // the previous limit, if it is a date
}

func (e *rangeEdge) find() int {
	if e.row != e.peersFrom {
		return e.found
	}
	if e.row == 0 {
		e.found = 0
	}
	if e.operands[0] = e.own.at(e.row); e.operands[0].IsNull() {
		e.found = e.peerEdge(e.past)
		return e.found
	}
	limit := e.limit()
	if limit.IsTemporal() { // a month before March 31, 01:00 is earlier than a month before March 30, 23:00
		recedes := e.previous.IsTemporal() && values.Compare(&limit, &e.previous, nil)*e.direction < 0
		for recedes && e.found > 0 && !e.precedes(e.found-1, &limit) {
			e.found--
		}
		e.previous = limit
	}
	for e.found < e.size && e.precedes(e.found, &limit) {
		e.found++
	}
	return e.found
}

// precedes reports whether a row is before the edge. A NULL limit is beyond all dates.
func (e *rangeEdge) precedes(row int, limit *values.Value) bool {
	order := -1
	switch key := e.other.at(row); {
	case key.IsNull():
	case e.tolerance > 0 && math.Abs(key.Double()-limit.Double()) < e.tolerance:
		order = 0
	case !limit.IsNull():
		order = values.Compare(&key, limit, nil)
	case e.subtracts:
		order = 1
	}
	return order*e.direction < e.past
}

// limit returns the current row's key, moved by the offset.
func (e *rangeEdge) limit() values.Value {
	key, offset, sign := &e.operands[0], &e.operands[1], int64(1)
	if e.subtracts {
		sign = -1
	}
	switch {
	case e.shift != nil:
		return e.temporalLimit()
	case key.Kind == values.Double || offset.Kind == values.Double:
		return values.OfDouble(key.Double() + float64(sign)*offset.Double())
	case isSmallInteger(key) && isSmallInteger(offset):
		return values.OfInt(key.Int() + sign*offset.Int())
	}
	sum, distance := key.Decimal(), offset.Decimal()
	if e.subtracts {
		distance = distance.Negate()
	}
	sum, _ = sum.Add(&distance)
	return e.ctx.NewDecimal(sum)
}

func (e *rangeEdge) temporalLimit() values.Value {
	key := &e.operands[0]
	if m := key.AsTemporal(); key.Kind != values.Time && (m.Month == 0 || m.Day == 0) { // it has no distance from other dates
		return *key
	}
	defer e.ctx.SetCells(e.ctx.SetCells(e.operands[:]))
	return values.RestoreTemporal(e.shift.Eval(e.ctx), e.shift.Type())
}

// smallMax bounds the integers of which two can be added without overflow.
const smallMax = 1 << 61

func isSmallInteger(v *values.Value) bool {
	return v.Kind == values.Uint && v.Uint64() < smallMax || v.Kind == values.Int && v.Uint64()+smallMax < 2*smallMax
}
