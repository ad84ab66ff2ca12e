package executor

import (
	"bytes"
	"slices"

	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A lastResult caches the last result row of a correlated aggregate subquery. In a join, the outer rows that the
// subquery reads often stay the same while later tables advance.
type lastResult struct {
	outer, current []byte         // encoded outer rows: those of the cached result, and the current ones
	row            []values.Value // nil: none is known
}

// outerBytesMax limits the size of the cached outer rows. Copying larger rows might cost more than running the
// subquery.
const outerBytesMax = 1024

// repeatsResult reports whether a subquery returns a single row, and that row depends only on the rows of its outer
// tables.
func (s *subquery) repeatsResult() bool {
	q, first := s.query, s.query.Selects[0]
	return q.Union == nil && first.Grouped && len(first.Group) == 0 && !first.ExistsOnly && !q.Volatile && !q.HasOuterAggregates
}

// runRepeating is Run for a subquery for which repeatsResult is true.
func (s *subquery) runRepeating(ctx *eval.Context, each func([]values.Value) bool) {
	slot := &ctx.SubqueryRows[s.query.SubqueryIndex]
	last, ok := (*slot).(*lastResult)
	if !ok {
		last = &lastResult{}
		*slot = last
	}
	if ok = last.readOuterRows(ctx, s); ok && last.row != nil && bytes.Equal(last.outer, last.current) {
		each(last.row)
		return
	}
	memory := last.row[:0]
	last.outer, last.current, last.row = last.current, last.outer, nil
	Run(ctx, s.query, func(row []values.Value) bool {
		if ok && !slices.ContainsFunc(row, func(v values.Value) bool { return len(v.Bytes()) > outerBytesMax }) {
			last.row = append(memory, row...)
			for i := range row {
				last.row[i] = row[i].Clone()
			}
		}
		return each(row)
	})
}

// readOuterRows encodes the outer rows into last.current, and reports whether they were small enough to cache.
func (last *lastResult) readOuterRows(ctx *eval.Context, s *subquery) bool {
	last.current = last.current[:0]
	for number, row := range ctx.Rows {
		if !s.query.OuterTables.Has(number) {
			continue
		}
		if last.current = append(last.current, 0); row == nil {
			continue
		}
		if last.current[len(last.current)-1] = 1; len(last.current)+row.Size() > outerBytesMax {
			return false
		}
		for _, value := range row.Values {
			last.current = appendField(last.current, value)
		}
	}
	return true
}
