package expressions

import (
	"bytes"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An indexedSubquery is an IN subquery that may be able to find its rows through an index.
type indexedSubquery interface {
	// PlanProbe plans the search for rows that equal values of these types.
	PlanProbe(left []*values.Type)
	// Probe calls the callback for every row that equals `key`, and possibly for others; a NULL in `key` matches NULL.
	// `count` is the number of earlier probes. Probe returns false, and does nothing, if there is no index or if reading
	// all rows once has become cheaper.
	Probe(ctx *eval.Context, key []values.Value, count int, each func(row []values.Value) bool) bool
	// NewHashTable returns a hash table that is closed when the statement ends.
	NewHashTable(ctx *eval.Context) *spill.HashTable
}

// A semiJoin evaluates IN and NOT IN subqueries without comparing every row of the subquery. It gets candidates from an
// index or from a hash table of the subquery's rows, and checks them with the predicate's comparator.
type semiJoin struct {
	rows        indexedSubquery
	left, right []eval.Expression // by column
	hashers     []eval.Hasher     // nil if the rows cannot be hashed
	nullable    bool              // the subquery can return NULL
}

// rowsWithNull is the hash under which rows that contain NULL are stored.
const rowsWithNull = 0

// planSemiJoin sets q.semiJoin if the predicate qualifies.
func (q *SubqueryExpr) planSemiJoin(s *eval.Session) {
	rows, ok := q.Subquery.(indexedSubquery)
	if !ok || s.Limits.Unoptimized || !q.isMembershipTest() || q.Subquery.Volatile() {
		return
	}
	j := &semiJoin{rows: rows, left: []eval.Expression{q.x}, right: []eval.Expression{q.cells}}
	comparators := []eval.Comparator{q.comparator.WithoutConversion()}
	if q.comparator.Mode == eval.AsRows {
		j.left, j.right, comparators = eval.RowOf(q.x).Items, eval.RowOf(q.cells).Items, nil
		for i := range j.left {
			comparators = append(comparators, q.comparator.Element(i))
		}
	}
	if q.cachedLeft == nil && eval.IsVolatile(q.x) {
		return
	}
	var types []*values.Type
	for i, x := range j.left {
		if h, ok := comparators[i].Hasher(x, j.right[i]); ok {
			j.hashers = append(j.hashers, h)
		}
		if _, plain := j.right[i].(*eval.Cell); plain && eval.ColumnCount(x) == 1 {
			types = append(types, x.Type())
		}
		j.nullable = j.nullable || j.right[i].Type().Nullable
	}
	if len(j.hashers) < len(j.left) || q.Subquery.Correlated() {
		j.hashers = nil
	}
	if len(types) == len(j.left) {
		rows.PlanProbe(types)
	}
	q.semiJoin = j
}

// RequiresRow reports whether the predicate is EXISTS or IN. It also returns the values that the row must equal.
func (q *SubqueryExpr) RequiresRow() (left []eval.Expression, ok bool) {
	if q.not || q.kind != subqueryAny || q.op != ast.OpEqual {
		return nil, q.kind == subqueryExists && !q.not
	}
	if eval.ColumnCount(q.x) > 1 {
		return eval.RowOf(q.x).Items, true
	}
	if q.cachedLeft != nil {
		return q.cachedLeft.Operands(), true
	}
	return q.Operands(), true
}

// InOperand returns the left operand of "x IN (subquery)" if the subquery's rows are the same throughout the statement,
// and are compared without conversion. Otherwise it returns nil.
func (q *SubqueryExpr) InOperand() eval.Expression {
	_, plain := q.cells.(*eval.Cell)
	if q.semiJoin == nil || q.not || q.kind != subqueryAny || !plain || q.Subquery.Correlated() || q.x != eval.Expression(q.cachedLeft) {
		return nil
	}
	return q.cachedLeft.Expression
}

// JoinKind names the kind of join that is equivalent to the predicate, for EXPLAIN ANALYZE. It is empty for other
// subqueries.
func (q *SubqueryExpr) JoinKind() string {
	switch {
	case q.kind == subqueryExists:
		return "EXISTS"
	case q.semiJoin == nil:
		return ""
	case q.not || q.kind == subqueryAll:
		return "anti-join"
	}
	return "semi-join"
}

// A semiJoinRun is the state of a semiJoin during one statement.
type semiJoinRun struct {
	*SubqueryExpr
	ctx      *eval.Context
	probes   int
	table    *spill.HashTable
	key, row []values.Value

	counted, hasRows bool // see resultForNull
	found, unknown   bool
	seeksNull        bool // no row is equal, so the first unknown comparison decides
	onRow            func(row []values.Value) bool
	onEntry          func(entry []byte) bool
}

// evalSemiJoin evaluates the predicate. ok is false if all rows of the subquery must be compared.
func (q *SubqueryExpr) evalSemiJoin(ctx *eval.Context) (v values.Value, ok bool) {
	j := q.semiJoin
	r, _ := ctx.State(j.right[0]).(*semiJoinRun)
	if r == nil {
		r = &semiJoinRun{SubqueryExpr: q, ctx: ctx, key: make([]values.Value, len(j.left))}
		r.onRow, r.onEntry = r.compareRow, r.compareEntry
		ctx.SetState(j.right[0], r)
	}
	negated := q.not != (q.kind == subqueryAll)
	nullMatters := !q.topLevel || negated
	for i, x := range j.left {
		if r.key[i] = x.Eval(ctx); r.key[i].IsNull() {
			if nullMatters && len(j.left) == 1 && !q.Subquery.Correlated() {
				return r.resultForNull(negated), true
			}
			return v, !nullMatters
		}
	}
	r.found, r.unknown, r.seeksNull = false, false, false
	if !r.probe(nullMatters && j.nullable) && !r.searchTable(nullMatters) {
		return v, false
	}
	if ctx.Err != nil || !r.found && r.unknown {
		return v, true
	}
	return values.OfBool(r.found != negated), true
}

// resultForNull returns the result for a NULL left operand. That result depends only on whether there are rows.
func (r *semiJoinRun) resultForNull(negated bool) values.Value {
	if !r.counted {
		r.counted = true
		r.Subquery.Run(r.ctx, func([]values.Value) bool {
			r.hasRows = true
			return false
		})
	}
	if r.hasRows {
		return values.Value{}
	}
	return values.OfBool(negated)
}

// probe searches through an index, and reports whether that was possible.
func (r *semiJoinRun) probe(findsNull bool) bool {
	j, count := r.semiJoin, r.probes
	if j.hashers == nil {
		count = 0 // there is nothing cheaper to switch to
	}
	if r.table != nil || findsNull && len(r.key) > 1 || !j.rows.Probe(r.ctx, r.key, count, r.onRow) {
		return false
	}
	if r.probes++; findsNull && !r.found && !r.unknown {
		r.key[0], r.seeksNull = values.Value{}, true
		j.rows.Probe(r.ctx, r.key, 0, r.onRow)
	}
	return true
}

// searchTable searches the hash table, which it builds on first use, and reports whether that was possible.
func (r *semiJoinRun) searchTable(findsNull bool) bool {
	if r.semiJoin.hashers == nil {
		return false
	}
	if r.table == nil || !r.table.Sealed() {
		r.buildTable()
	}
	if r.ctx.Err != nil {
		return true
	}
	_, err := r.table.Find(r.hash(r.semiJoin.left), r.onEntry)
	if err == nil && findsNull && !r.found {
		r.seeksNull = true
		_, err = r.table.Find(rowsWithNull, r.onEntry)
	}
	if err != nil {
		r.ctx.Fail(err)
	}
	return true
}

func (r *semiJoinRun) hash(columns []eval.Expression) (key uint64) {
	for i, e := range columns {
		h, null := r.semiJoin.hashers[i].Hash(r.ctx, e)
		if null {
			return rowsWithNull
		}
		key = eval.CombineHash(key, h)
	}
	return key
}

func (r *semiJoinRun) buildTable() {
	ctx := r.ctx
	r.table = r.semiJoin.rows.NewHashTable(ctx)
	var entry, previous []byte
	r.Subquery.Run(ctx, func(row []values.Value) bool {
		entry = entry[:0]
		for i := range row {
			entry = row[i].AppendEncoded(entry)
		}
		if bytes.Equal(entry, previous) {
			return true
		}
		before := ctx.SetCells(row)
		if err := r.table.Add(r.hash(r.semiJoin.right), entry); err != nil {
			ctx.Fail(err)
		}
		ctx.SetCells(before)
		entry, previous = previous, entry
		return ctx.Err == nil
	})
	if err := r.table.Seal(); err != nil {
		ctx.Fail(err)
	}
}

func (r *semiJoinRun) compareEntry(entry []byte) bool {
	r.row = r.row[:0]
	for len(entry) > 0 {
		var v values.Value
		v, entry = values.Decode(entry)
		r.row = append(r.row, v)
	}
	return r.compareRow(r.row)
}

// compareRow compares a candidate, and reports whether the search goes on.
func (r *semiJoinRun) compareRow(row []values.Value) bool {
	before, comparator := r.ctx.SetCells(row), r.comparator.WithoutConversion()
	order, null := comparator.Compare(r.ctx, r.x, r.cells)
	r.ctx.SetCells(before)
	r.found, r.unknown = !null && order == 0, r.unknown || null
	return !r.found && !(r.unknown && r.seeksNull) && r.ctx.Err == nil
}
