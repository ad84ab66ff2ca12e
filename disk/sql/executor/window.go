package executor

import (
	"cmp"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/window"
)

// A windowBuffer carries joined rows or groups through the window functions of a SELECT.
type windowBuffer struct {
	*selectRun
	passes *window.Run
	slots  []int // the elements of eval.Context.Aggregates that belong to a row
	wanted int   // rows that LIMIT still needs; 0 or less: all
	packed []byte
	rows   unpackedRows
}

func (r *selectRun) newWindowBuffer() *windowBuffer {
	w := &windowBuffer{selectRun: r, slots: r.s.GroupSlots()}
	w.passes = window.NewRun(r.ctx, r.s.Windows, w.emit)
	if r.s.LimitPrecedesWindows() {
		w.wanted = r.top
	}
	return w
}

// add stores the current row or group if it satisfies HAVING.
func (w *windowBuffer) add() bool {
	ctx := w.ctx
	defer ctx.Release(ctx.Mark())
	if !w.satisfiesHaving() {
		return ctx.Err == nil
	}
	w.packed = w.packed[:0]
	for _, slot := range w.slots {
		w.packed = ctx.Aggregates[slot].AppendEncoded(w.packed)
	}
	w.packed = appendPackedRows(w.packed, ctx, w.s.Tables)
	w.wanted--
	return w.passes.Add(w.packed) && w.wanted != 0
}

// finish computes the window functions, and passes the rows on to the select list.
func (w *windowBuffer) finish() {
	w.ctx.RowNumber = 0
	w.passes.Finish()
}

func (w *windowBuffer) emit(packed []byte) bool {
	ctx := w.ctx
	if !w.inSubquery {
		defer ctx.Release(ctx.Mark())
	}
	for _, slot := range w.slots {
		ctx.Aggregates[slot], packed = values.Decode(packed)
	}
	w.rows.unpack(packed, w.s.Tables)
	w.rows.restore(ctx, w.s.Tables)
	ctx.RowNumber++
	w.counters.window.countRow()
	return w.skipsRow() || w.project()
}

// describeWindows describes the passes for EXPLAIN ANALYZE.
func (w *treeWriter) describeWindows(passes []*window.Pass) string {
	var parts []string
	for _, p := range passes {
		var names []string
		for _, f := range p.Functions {
			names = append(names, f.Name)
		}
		text := cmp.Or(strings.Join(names, ", "), "input")
		if p.Sorts {
			var keys []planner.SortKey
			for _, k := range p.Keys {
				keys = append(keys, planner.SortKey{Expr: k.Expr, Descending: k.Descending})
			}
			text += " sorted by " + w.formatKeys(keys)
		}
		if p.RankMax != nil {
			text += ", up to rank " + w.formatExpressions("", []eval.Expression{p.RankMax})
		}
		parts = append(parts, text)
	}
	return "Window " + strings.Join(parts, "; then ")
}
