package executor

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A setOperation computes INTERSECT or EXCEPT. It sorts the rows of all operands together, and counts each run of equal
// rows by operand.
type setOperation struct {
	query *planner.Query
	key   *rowComparator
	rows  *spill.Buffer // each row is followed by its ORDER BY keys, its operand and its sequence number
	entry []values.Value
}

func newSetOperation(ctx *eval.Context, q *planner.Query, key *rowComparator) *setOperation {
	return &setOperation{query: q, key: key, rows: spill.NewBuffer(spillSpace(ctx), key.compare)}
}

func (s *setOperation) add(ctx *eval.Context, operand int, row, keys []values.Value) bool {
	s.entry = append(append(s.entry[:0], row...), keys...)
	s.entry = append(s.entry, values.OfInt(int64(operand)), values.OfInt(int64(s.rows.Len())))
	if err := s.rows.Add(s.entry); err != nil {
		ctx.Fail(err)
	}
	return ctx.Err == nil
}

// finish passes the result to the callback, in the order of the first operand.
func (s *setOperation) finish(ctx *eval.Context, each func(row, keys []values.Value) bool) {
	result := spill.NewBuffer(spillSpace(ctx), bySequenceNumber)
	defer result.Close()
	counts := make([]int, len(s.query.Selects))
	var first []values.Value // of the current run
	endRun := func() {
		for n := s.copies(counts); n > 0 && ctx.Err == nil; n-- {
			if err := result.Add(first); err != nil {
				ctx.Fail(err)
			}
		}
		clear(counts)
	}
	readBuffered(ctx, s.rows, func(entry []values.Value) bool {
		if first == nil || s.key.compare(first, entry) != 0 {
			endRun()
			first = first[:0]
			for i := range entry {
				first = append(first, entry[i].Clone())
			}
		}
		counts[entry[len(entry)-2].Int()]++
		return ctx.Err == nil
	})
	if endRun(); ctx.Err == nil {
		n := len(s.query.Columns)
		readBuffered(ctx, result, func(entry []values.Value) bool { return each(entry[:n:n], entry[n:len(entry)-2]) })
	}
}

// copies returns how often the result has a row, given how often each operand has it.
func (s *setOperation) copies(counts []int) int {
	n := counts[0]
	for i := 1; i < len(counts); i++ {
		if !s.query.All[i] {
			n = min(n, 1)
		}
		if s.query.Operator == ast.Intersect {
			n = min(n, counts[i])
		} else {
			n = max(n-counts[i], 0)
		}
	}
	return n
}
