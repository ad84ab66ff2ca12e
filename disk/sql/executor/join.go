package executor

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

func (p *pipeline) compileNestedLoop(op *planner.NestedLoop, next func() bool) func() bool {
	if op.NullTables == nil {
		return p.compile(op.Outer, p.compile(op.Inner, next))
	}
	matched := false
	inner := p.compile(op.Inner, func() bool {
		matched = true
		return next()
	})
	return p.compile(op.Outer, func() bool {
		if matched = false; !inner() {
			return false
		}
		if matched {
			return true
		}
		for _, t := range op.NullTables {
			p.ctx.Rows[t.Number] = nil
		}
		return next()
	})
}

const (
	joinBufferBytes  = 128 << 10 // the default of join_buffer_size
	rowOverheadBytes = 64
)

// A joinBuffer executes a planner.BlockJoin. It collects outer rows and scans the inner table once per batch.
type joinBuffer struct {
	*pipeline
	op    *planner.BlockJoin
	inner func() bool
	emit  func() bool
	rows  []savedRows
	bytes int
}

func (p *pipeline) compileBlockJoin(op *planner.BlockJoin, next func() bool) func() bool {
	b := &joinBuffer{pipeline: p, op: op, emit: p.filtered(op.Conditions, next)}
	b.inner = p.compile(op.Inner, b.joinRow)
	outer := p.compile(op.Outer, b.add)
	return func() bool {
		more := outer() && b.flush()
		b.rows, b.bytes = nil, 0
		return more
	}
}

func (b *joinBuffer) add() bool {
	row, bytes := saveRows(b.ctx, b.op.OuterTables)
	b.rows, b.bytes = append(b.rows, row), b.bytes+bytes
	return b.bytes < joinBufferBytes || b.flush()
}

// flush joins the buffered rows. Afterwards, the last buffered row is the current row again.
func (b *joinBuffer) flush() bool {
	if len(b.rows) == 0 {
		return true
	}
	last := b.rows[len(b.rows)-1]
	last.restore(b.ctx, b.op.OuterTables) // the scan has the same bounds for all buffered rows
	more := b.inner()
	last.restore(b.ctx, b.op.OuterTables)
	b.rows, b.bytes = b.rows[:0], 0
	return more
}

// joinRow combines the current inner row with every buffered row.
func (b *joinBuffer) joinRow() bool {
	for _, row := range b.rows {
		if row.restore(b.ctx, b.op.OuterTables); !b.countRow() || !b.emit() {
			return false
		}
	}
	return true
}

// savedRows is a copy of the current rows of some tables.
type savedRows []*disk.Row

// saveRows copies the current rows of tables and returns their size.
func saveRows(ctx *eval.Context, tables []*planner.Table) (h savedRows, bytes int) {
	h = make(savedRows, len(tables))
	for i, t := range tables {
		if row := ctx.Rows[t.Number]; row != nil {
			h[i] = row.Clone(t.Used)
			bytes += h[i].Size()
		}
		bytes += rowOverheadBytes
	}
	return h, bytes
}

// restore makes the saved rows current again.
func (h savedRows) restore(ctx *eval.Context, tables []*planner.Table) {
	for i, t := range tables {
		ctx.Rows[t.Number] = h[i]
	}
}
