package executor

import (
	"cmp"
	"math"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// FoundRows holds the combinations of table rows that an UPDATE or DELETE has matched. The first rows are kept in
// memory, and the rest in a temporary file.
type FoundRows struct {
	Searched bool // false if the search was skipped because no row can match
	Count    int

	first []savedRows
	bytes int
	rest  *spill.RowQueue // overflow on disk; nil if everything fits in memory
}

// FoundRowsInMemory returns how many bytes of found rows a statement keeps in memory.
func FoundRowsInMemory(ctx *eval.Context) int {
	return min(1<<20, cmp.Or(ctx.Session.Limits.SpillThreshold, math.MaxInt))
}

// savedRowBytes is the memory of a copied row, without its values.
const savedRowBytes = 256

// add stores the current rows of some tables.
func (r *FoundRows) add(ctx *eval.Context, tables []*planner.Table) {
	rows, bytes := saveRows(ctx, tables)
	if err := r.keep(ctx, rows, bytes); err != nil {
		ctx.Fail(err)
	}
}

// Add stores copies of rows that were returned by another FoundRows.
func (r *FoundRows) Add(ctx *eval.Context, found []*disk.Row) error {
	rows, bytes := make(savedRows, len(found)), 0
	for i, row := range found {
		if row != nil {
			rows[i], bytes = row.Clone(nil), bytes+row.Size()
		}
	}
	return r.keep(ctx, rows, bytes)
}

func (r *FoundRows) keep(ctx *eval.Context, rows savedRows, bytes int) error {
	if r.Count++; r.bytes < FoundRowsInMemory(ctx) {
		r.first, r.bytes = append(r.first, rows), r.bytes+bytes+savedRowBytes
		return nil
	}
	if r.rest == nil {
		r.rest = spill.NewRowQueue(spillSpace(ctx))
	}
	return r.rest.Add(rows...)
}

// Next returns one row of each table, or nil at the end. The rows are valid until the next call.
func (r *FoundRows) Next() (rows []*disk.Row, err error) {
	if len(r.first) > 0 {
		rows, r.first = r.first[0], r.first[1:]
	} else if r.rest != nil {
		rows, err = r.rest.Next()
	}
	return rows, err
}

// Close releases the file.
func (r *FoundRows) Close() { r.rest.Close() }

// CollectRows returns the rows that an UPDATE or DELETE matches in the given tables, in the statement's order. On an
// error it sets ctx.Err and returns the rows found so far. The caller must close the result.
func CollectRows(ctx *eval.Context, s *planner.Select, tables []*planner.Table) *FoundRows {
	defer ReleaseDerivedTables(ctx)
	l, rows := newLimiter(ctx, s.Limit, false), &FoundRows{}
	if rows.Searched = shouldSearch(ctx, s, &l); !rows.Searched {
		return rows
	}
	keep := func() bool {
		rows.add(ctx, tables)
		return ctx.Err == nil
	}
	how := numberPerScan
	if len(s.Tables) == 1 {
		how = numberNone
	}
	search(ctx, s, l, how, keep)
	return rows
}

// search calls the callback for every row that an UPDATE or DELETE matches, up to its LIMIT.
func search(ctx *eval.Context, s *planner.Select, l limiter, how rowNumbering, each func() bool) {
	r := beginRun(ctx, s)
	defer r.finish()
	r.search(l, how, each)
}

func (r *selectRun) search(l limiter, how rowNumbering, each func() bool) {
	r.numbering, r.top, r.limit, r.onRow = how, l.rowsNeeded(), l, each
	r.source()
}

// shouldSearch reports whether LIMIT and the constant conditions allow any row.
func shouldSearch(ctx *eval.Context, s *planner.Select, l *limiter) bool {
	return l.count != 0 && allTrue(ctx, s.Conditions)
}

// failsOnSubquery reports whether the first false condition is an IN subquery or an IS test of a subquery. MySQL 5.5
// evaluates those on the first row, and other constants before the scan.
func failsOnSubquery(ctx *eval.Context, conditions []eval.Expression) bool {
	defer func(warn func(string, *errno.Error)) { ctx.Session.Warn = warn }(ctx.Session.Warn)
	ctx.Session.Warn = nil
	for _, e := range conditions {
		if allTrue(ctx, []eval.Expression{e}) {
			continue
		}
		if q, ok := e.(*expressions.SubqueryExpr); ok {
			return q.IsInSubquery()
		}
		is, ok := e.(*expressions.Is)
		if ok {
			_, ok = is.X.(*expressions.SubqueryExpr)
		}
		return ok
	}
	return false
}

// ScanForUpdate calls the callback for every row that a single-table UPDATE matches, and reports whether a search was
// made. Row numbers in warnings continue from those of subqueries that ran before.
func ScanForUpdate(ctx *eval.Context, s *planner.Select, each func() bool) (looked bool, err error) {
	defer ReleaseDerivedTables(ctx)
	l := newLimiter(ctx, s.Limit, false)
	if !shouldSearch(ctx, s, &l) {
		return l.count != 0 && failsOnSubquery(ctx, s.Conditions), ctx.Err
	}
	ctx.RowNumber = max(ctx.RowNumber, 1)
	if slices.ContainsFunc(s.Conditions, func(e eval.Expression) bool { q, ok := e.(*expressions.SubqueryExpr); return ok && q.IsInSubquery() }) {
		ctx.RowNumber = 1 // 5.5 has run the query for the first row
	}
	search(ctx, s, l, numberContinued, each)
	return true, ctx.Err
}

// A rereader returns a row as the statement's own cascades have left it, or nil if they have deleted it. A cursor reads
// ahead, so its rows can be older.
type rereader func(*disk.Row) (*disk.Row, error)

// ScanForDelete calls the callback for every row that a single-table DELETE matches. The parameter `used` is the part
// of the LIMIT that the statement has already consumed.
func ScanForDelete(ctx *eval.Context, s *planner.Select, used uint64, reread rereader, each func() bool) error {
	defer ReleaseDerivedTables(ctx)
	l := newLimiter(ctx, s.Limit, false)
	if l.count -= int64(used); shouldSearch(ctx, s, &l) {
		r := beginRun(ctx, s)
		defer func() {
			r.reread = nil
			r.finish()
		}()
		r.reread = reread
		r.search(l, numberNone, each)
	}
	return ctx.Err
}

// RestoreCarriedRows takes the table rows that a result row carries, and makes them the current rows. The parameter
// `own` provides the memory for them.
func RestoreCarriedRows(ctx *eval.Context, q *planner.Query, row []values.Value, own []disk.Row) {
	unpackRows(row[len(q.Columns):], ctx, q.Selects[0].Carried, own)
}

// ScanJoin calls the callback for every joined row of a SELECT, for a multi-table UPDATE.
func ScanJoin(ctx *eval.Context, s *planner.Select, each func() bool) error {
	defer ReleaseDerivedTables(ctx)
	if l := newLimiter(ctx, nil, false); shouldSearch(ctx, s, &l) {
		search(ctx, s, l, numberPerScan, each)
	}
	return ctx.Err
}
