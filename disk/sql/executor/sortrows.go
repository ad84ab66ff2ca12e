package executor

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A rowSorter sorts the joined rows of some tables, before anything is computed from them.
type rowSorter struct {
	*pipeline
	tables []*planner.Table
	keys   []planner.SortKey
	next   func() bool
	rows   *spill.Buffer
	line   []values.Value
	own    []disk.Row
}

func (p *pipeline) compileSortRows(op *planner.SortRows, next func() bool) func() bool {
	s := &rowSorter{pipeline: p, tables: op.Tables, keys: op.Keys}
	s.next = func() bool {
		more := next()
		if p.numbering != numberNone {
			p.ctx.RowNumber++
		}
		return more
	}
	input := p.compile(op.Input, s.add)
	fill := func() bool {
		more := input()
		p.ctx.Reads.Sorts++
		p.ctx.Reads.SortRows += uint32(s.rows.Len())
		if p.numbering != numberNone {
			p.ctx.RowNumber = 1
		}
		return more
	}
	return func() bool {
		if op.Top {
			return s.sort(fill, p.top)
		}
		return s.sort(fill, 0)
	}
}

// The method `sort` runs the callback `fill`, which must call `add` for each row. It then returns the rows in order. If
// `top` is not 0, only that many leading rows are needed.
func (s *rowSorter) sort(fill func() bool, top int) (more bool) {
	s.rows = newSortBuffer(s.ctx, s.keys).KeepTop(top)
	defer func() {
		s.rows.Close()
		s.rows = nil
	}()
	if more = fill(); !more {
		return false
	}
	if s.own == nil {
		s.own = make([]disk.Row, len(s.tables))
	}
	readBuffered(s.ctx, s.rows, func(line []values.Value) bool {
		unpackRows(line[len(s.keys):], s.ctx, s.tables, s.own)
		more = s.next()
		return more
	})
	return more && s.ctx.Err == nil
}

func (s *rowSorter) add() bool {
	defer s.ctx.Release(s.ctx.Mark())
	s.line = s.line[:0]
	for i := range s.keys {
		s.line = append(s.line, asSortKey(s.ctx, s.keys[i].Expr.Eval(s.ctx), s.keys[i].Expr))
	}
	if !s.rows.Rejects(s.line) {
		s.line = packRows(s.line, s.ctx, s.tables)
		if err := s.rows.Add(s.line); err != nil {
			s.ctx.Fail(err)
		}
	}
	return s.ctx.Err == nil
}
