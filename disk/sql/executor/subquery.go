package executor

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A subquery executes a query that is part of an expression.
type subquery struct {
	query *planner.Query
	types []*values.Type
	once  bool // it runs once although it is volatile
}

// NewSubquery wraps a plan so that expressions can execute it.
func NewSubquery(q *planner.Query) eval.Subquery {
	s := &subquery{query: q}
	for i := range q.Columns {
		t := q.Columns[i].Type
		if _, result := q.Selects[0].Items[i].Expr.(*eval.AggregateRef); result && q.Union == nil && t.Column == disk.TypeString && t.Coercibility == values.CoercibilityNumeric {
			text := *t
			text.Column, t = disk.TypeVarString, &text // the MIN or MAX of dates computed from strings
		}
		s.types = append(s.types, t)
	}
	return s
}

// ReadsUserVariables reports whether the subquery reads a user variable.
func (s *subquery) ReadsUserVariables() bool { return s.query.ReadsUserVariables() }

func (s *subquery) Types() []*values.Type { return s.types }
func (s *subquery) Correlated() bool {
	return !s.query.OuterTables.Empty() || s.query.Volatile && !s.once || s.query.HasOuterAggregates
}

// Volatile reports whether two runs for the same outer rows can differ, or have effects.
func (s *subquery) Volatile() bool { return s.query.Volatile }

// Computed returns the name of a computed result column, or "" for a table column.
func (s *subquery) Computed(column int) string {
	_, plain := s.query.Selects[0].Items[column].Expr.(*eval.Column)
	if c := &s.query.Columns[column]; c.Table == nil && !plain {
		return c.Name
	}
	return ""
}

// Column returns the table column that is the subquery's only result column, or nil.
func (s *subquery) Column() *eval.Column {
	if s.query.Union != nil || len(s.query.Columns) != 1 {
		return nil
	}
	c, _ := s.query.Selects[0].Items[0].Expr.(*eval.Column)
	return c
}

// Item returns the first select item.
func (s *subquery) Item() eval.Expression { return s.query.Selects[0].Items[0].Expr }

// isGrouped reports whether the subquery has aggregates or GROUP BY.
func (s *subquery) isGrouped() bool { return s.query.Union != nil || s.query.Selects[0].Grouped }

func (s *subquery) HasTables() bool { return len(s.query.Selects[0].Tables) > 0 }

// Constant returns the non-NULL literal that the subquery selects for each row, or nil.
func (s *subquery) Constant() *eval.Literal {
	q := s.query.Selects[0]
	if s.query.Union != nil || len(q.Tables) == 0 && !s.query.Standard || q.Grouped || len(q.Items) != 1 {
		return nil
	}
	if l, ok := q.Items[0].Expr.(*eval.Literal); ok && !l.Value.IsNull() {
		return l
	}
	return nil
}

// Unread reports whether MySQL 5.5 finds the subquery's minimum or maximum without reading a row.
func (s *subquery) Unread() bool {
	return s.query.Union == nil && s.query.Selects[0].SelectsConstantsOnly()
}

// Blind records that only the existence of rows matters, as for EXISTS.
func (s *subquery) Blind() {
	if s.query.Union == nil {
		s.query.Selects[0].ExistsOnly = true
	}
}

// Evaluated records that the subquery is scalar or belongs to EXISTS.
func (s *subquery) Evaluated() { s.once = s.query.Volatile && s.query.RunsOnce() }

// A cachedResult holds the rows of an uncorrelated subquery for the rest of the statement.
type cachedResult struct {
	rows  [][]values.Value
	arena []byte
}

// Run passes every row to the callback. If the rows of an uncorrelated subquery fit in memory, the subquery is executed
// just once.
func (s *subquery) Run(ctx *eval.Context, each func([]values.Value) bool) {
	if ctx.EnterOuterRows != nil {
		defer ctx.EnterOuterRows()()
	}
	around := ctx.ImpossibleWhere
	if k, ok := ctx.SubqueryRows[s.query.SubqueryIndex].(*cachedResult); ok {
		for i := 0; i < len(k.rows) && each(k.rows[i]); i++ {
		}
	} else if s.Correlated() && s.repeatsResult() {
		s.runRepeating(ctx, each)
	} else if s.Correlated() || s.query.WrapsCall {
		Run(ctx, s.query, each)
	} else {
		s.runAndCache(ctx, each)
	}
	ctx.ImpossibleWhere = around
}

func (s *subquery) runAndCache(ctx *eval.Context, each func([]values.Value) bool) {
	k, bytes, most := &cachedResult{}, 0, spillSpace(ctx).Memory
	wanted, complete := true, true
	finishes := (s.isGrouped() || s.query.Selects[0].Windows != nil) && !s.query.Selects[0].ExistsOnly // most of its work is done before the first row
	Run(ctx, s.query, func(row []values.Value) bool {
		if bytes <= most {
			copied := make([]values.Value, len(row))
			for i := range row {
				copied[i], k.arena = row[i].Retain(k.arena)
				bytes += valueBytes + len(row[i].Bytes())
			}
			k.rows = append(k.rows, copied)
		}
		wanted = wanted && each(row)
		complete = wanted || finishes && bytes <= most && ctx.Err == nil
		return complete
	})
	if complete && bytes <= most && ctx.Err == nil {
		ctx.SubqueryRows[s.query.SubqueryIndex] = k
	}
}

// Plan returns the subquery's plan.
func (s *subquery) Plan() *planner.Query { return s.query }

// PlanProbe plans an index search for the rows that equal a key of the given types.
func (s *subquery) PlanProbe(left []*values.Type) { s.query.PlanProbe(left) }

// Probe uses an index to find the rows that may equal `key`, and reports whether that was the cheapest way.
func (s *subquery) Probe(ctx *eval.Context, key []values.Value, count int, each func([]values.Value) bool) bool {
	p := s.query.Probe
	if p == nil || count > p.Limit || count > 0 && ctx.SubqueryRows[s.query.SubqueryIndex] != nil {
		return false
	}
	if ctx.EnterOuterRows != nil {
		defer ctx.EnterOuterRows()()
	}
	for i, slot := range p.Slots {
		ctx.Aggregates[slot] = key[i]
	}
	impossible, number := ctx.ImpossibleWhere, ctx.RowNumber
	runSelect(ctx, p.Select, true, nil, each)
	ctx.ImpossibleWhere, ctx.RowNumber = impossible, number
	return true
}

// NewHashTable returns a table for the subquery's rows. ReleaseDerivedTables closes the table.
func (s *subquery) NewHashTable(ctx *eval.Context) *spill.HashTable {
	t := spill.NewHashTable(spillSpace(ctx))
	ctx.Files = append(ctx.Files, t)
	return t
}

// walkSubqueries calls visit for each subquery of an expression.
func walkSubqueries(e eval.Expression, visit func(*expressions.SubqueryExpr, *planner.Query)) {
	eval.Walk(e, func(e eval.Expression) bool {
		if q, ok := e.(*expressions.SubqueryExpr); ok {
			if own, ok := q.Subquery.(*subquery); ok {
				visit(q, own.query)
			}
		}
		return true
	})
}

var _ eval.PlannedSubquery = (*subquery)(nil)
