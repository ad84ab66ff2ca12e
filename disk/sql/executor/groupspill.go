package executor

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// spilledGroups holds the rows of groups that do not fit in memory. The rows are spilled with their keys, sorted,
// and aggregated group by group at the end.
type spilledGroups struct {
	*aggregator
	rows      *spill.Buffer
	scratch   []values.Value
	reader    *spill.Reader
	lookahead []values.Value // the first row of the following group
	next      *group         // nil after the last group
}

// add spills the current joined row. It writes the keys, then the row, and then the items that are evaluated for every
// row.
func (l *spilledGroups) add() {
	l.scratch = packRows(append(l.scratch[:0], l.probe.keys...), l.ctx, l.s.Tables)
	if l.s.EarlyPerRow {
		l.probe.earlyValues = nil
		l.evalEarlyItems(&l.probe)
		l.scratch = append(l.scratch, l.probe.earlyValues...)
	}
	if err := l.rows.Add(l.scratch); err != nil {
		l.ctx.Fail(err)
	}
}

// packRows appends the current rows of tables to a list of values, omitting unused columns.
func packRows(line []values.Value, ctx *eval.Context, tables []*planner.Table) []values.Value {
	for _, t := range tables {
		row := ctx.Rows[t.Number]
		if row == nil {
			line = append(line, values.Value{})
			continue
		}
		line = append(line, values.OfInt(int64(row.Form)), bytesOrNull(row.ID))
		for i, v := range row.Values {
			if t.Used == nil || t.Used[i] {
				line = append(line, bytesOrNull(v))
			}
		}
	}
	return line
}

func bytesOrNull(b []byte) values.Value {
	if b == nil {
		return values.Value{}
	}
	return values.OfString(b)
}

// unpackRows decodes the output of packRows, and makes those rows current. The parameter `own` is reusable memory for
// them.
func unpackRows(line []values.Value, ctx *eval.Context, tables []*planner.Table, own []disk.Row) {
	for at, t := range tables {
		if line[0].IsNull() {
			ctx.Rows[t.Number], line = nil, line[1:]
			continue
		}
		row := &own[at]
		if row.Values == nil {
			row.Values = make([][]byte, len(t.Table.Columns))
		}
		row.Form, row.ID = disk.Form(line[0].Int()), line[1].Bytes()
		line = line[2:]
		for i := range row.Values {
			if t.Used != nil && !t.Used[i] {
				continue
			}
			if row.Values[i] = line[0].Bytes(); row.Values[i] == nil && !line[0].IsNull() {
				row.Values[i] = []byte{}
			}
			line = line[1:]
		}
		ctx.Rows[t.Number] = row
	}
}

// start reads the first group.
func (l *spilledGroups) start() {
	var err error
	if l.reader, err = l.rows.NewReader(); err == nil {
		l.lookahead, err = l.reader.Next()
	}
	if err != nil {
		l.ctx.Fail(err)
	}
	l.advance()
}

// advance aggregates the next group.
func (l *spilledGroups) advance() {
	l.next = nil
	for n := 1; l.lookahead != nil && l.ctx.Err == nil; n++ {
		if l.next != nil && l.key.compare(l.next.keys, l.lookahead) != 0 {
			return
		}
		unpackRows(l.lookahead[len(l.s.Group):], l.ctx, l.s.Tables, make([]disk.Row, len(l.s.Tables)))
		mark := l.ctx.Mark()
		if l.next == nil {
			l.beginGroup()
		}
		l.accumulate(l.next)
		l.ctx.Release(mark)
		var err error
		if l.lookahead, err = l.reader.Next(); err != nil {
			l.ctx.Fail(err)
		}
		if n%killCheckRows == 0 && checkKilled(l.ctx) {
			return
		}
	}
}

// beginGroup creates the group of the lookahead row. That row must be the current row.
func (l *spilledGroups) beginGroup() {
	copy(l.probe.keys, l.lookahead)
	l.next = l.newGroup(len(l.s.Group))
	if !l.s.EarlyPerRow {
		l.evalEarlyItems(l.next)
		return
	}
	for _, v := range l.lookahead[len(l.lookahead)-len(l.s.EarlyItems):] {
		l.next.earlyValues = append(l.next.earlyValues, v.Clone())
	}
}

// emitBefore emits the groups that sort before g, or all remaining groups if g is nil.
func (l *spilledGroups) emitBefore(g *group, each func(*group) bool) bool {
	for l.next != nil && l.ctx.Err == nil && (g == nil || l.compare(l.next, g) < 0) {
		if !each(l.next) {
			return false
		}
		l.advance()
	}
	return l.ctx.Err == nil
}
