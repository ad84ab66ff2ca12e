package executor

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A recursion executes a planner.Recursion.
type recursion struct {
	ctx           *eval.Context
	query         *planner.Query
	result, added *derivedTable // `added` holds the rows of the current round
	seen          *seenRows     // nil for UNION ALL
	limit         limiter
	stored        [][]byte
	row           []values.Value
}

// runRecursion fills a table with the rows of a recursive common table expression.
func runRecursion(ctx *eval.Context, q *planner.Query, result *derivedTable) {
	var outermost pipeline // the steps keep their cursors and hash tables until it ends
	outermost.begin(ctx)
	defer outermost.end()
	discardDependents(ctx, q)
	plan := q.Recursion
	r := &recursion{ctx: ctx, query: q, result: result, added: newDerivedTable(ctx, q.Union), limit: newLimiter(ctx, q.Limit, false),
		stored: make([][]byte, len(q.Columns)), row: make([]values.Value, len(q.Columns))}
	defer func() { r.added.Close() }()
	if plan.Distinct {
		r.seen = newSeenRows(ctx, q.Columns)
		defer r.seen.close()
	}
	roundsMax, _ := ctx.EvalInt(plan.RoundsMax)
	r.runMember(plan.Anchor)
	for round := int64(1); r.added.Count() > 0 && r.needsRows() && !checkKilled(ctx); round++ {
		if round > roundsMax {
			ctx.Fail(errno.New(errno.RecursionTooDeep, round))
			return
		}
		working := r.added
		r.added = newDerivedTable(ctx, q.Union)
		for i, step := range plan.Steps {
			ctx.DerivedRows[plan.Working[i].Number] = working
			r.runMember(step)
			ctx.DerivedRows[plan.Working[i].Number] = nil
		}
		working.Close()
	}
}

func (r *recursion) needsRows() bool {
	return r.ctx.Err == nil && (r.limit.count < 0 || r.result.Count() < r.limit.count)
}

func (r *recursion) runMember(member *planner.Query) {
	if !r.needsRows() {
		return
	}
	Run(r.ctx, member, func(row []values.Value) bool {
		if err := r.encode(row, member); err != nil {
			r.ctx.Fail(err)
		} else if r.isNew() {
			r.added.add(r.ctx, r.stored)
			if r.limit.seen++; r.limit.seen > r.limit.offset {
				r.result.add(r.ctx, r.stored)
			}
		}
		return r.needsRows()
	})
}

// encode converts a row to the anchor's types. As in INSERT, a value that does not fit is an error in strict mode.
func (r *recursion) encode(row []values.Value, member *planner.Query) (err error) {
	if member == r.query.Recursion.Anchor {
		r.stored, err = EncodeTempRow(r.ctx, r.query.Union, row, member.Columns)
		return err
	}
	for i := range row {
		c := &r.query.Union.Columns[i]
		stored, problem, err := values.Store(r.stored[i][:0], &row[i], member.Columns[i].Type, c, disk.FormIndex, r.ctx.Session.StoreOptions())
		switch r.stored[i] = values.PadBinary(c, stored); {
		case err != nil:
			return err
		case problem.Code == 0 || problem.Note:
		case r.ctx.Session.Mode&(eval.ModeStrictTransTables|eval.ModeStrictAllTables) != 0:
			return problem.Error(c.Name, 1, true)
		default:
			r.ctx.AddWarning("Warning", problem.Error(c.Name, 1, false))
		}
	}
	return nil
}

func (r *recursion) isNew() bool {
	if r.seen == nil {
		return true
	}
	for i, stored := range r.stored {
		if r.row[i] = (values.Value{}); stored != nil {
			r.row[i] = r.ctx.Session.FromColumn(&r.query.Union.Columns[i], disk.FormIndex, stored)
		}
	}
	added, err := r.seen.add(r.ctx, r.row, r.stored)
	if err != nil {
		r.ctx.Fail(err)
	}
	return added
}
