package executor

import (
	"fmt"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Profile holds the measurements of EXPLAIN ANALYZE. A plan records them if the Profile is set in
// eval.Context.Profile.
type Profile struct {
	HideExpressions bool // conditions and keys are not printed, because they could reveal a view's definition
	counters        map[planner.Operator]*counter
}

// A counter measures one operator.
type counter struct {
	runs, rows int
	time       time.Duration // time spent in the operator and its inputs, excluding its consumer
}

// counterOf returns the counter of an operator, or nil if nothing is measured.
func counterOf(ctx *eval.Context, op planner.Operator) *counter {
	p, ok := ctx.Profile.(*Profile)
	if !ok {
		return nil
	}
	if p.counters == nil {
		p.counters = map[planner.Operator]*counter{}
	}
	if p.counters[op] == nil {
		p.counters[op] = &counter{}
	}
	return p.counters[op]
}

func (c *counter) measureRuns(run func() bool) func() bool {
	return func() bool {
		c.runs++
		start := time.Now()
		more := run()
		c.time += time.Since(start)
		return more
	}
}

func (c *counter) measureRows(next func() bool) func() bool {
	return func() bool {
		c.rows++
		start := time.Now()
		more := next()
		c.time -= time.Since(start)
		return more
	}
}

// countRow counts a row of an operator that is not part of a pipeline. c may be nil.
func (c *counter) countRow() {
	if c != nil {
		c.rows++
	}
}

// Analyze runs a query, discards its rows, and returns its operator tree with the estimated and actual row counts.
// ctx.Profile must be set to this Profile.
func (p *Profile) Analyze(ctx *eval.Context, q *planner.Query) string {
	Run(ctx, q, func([]values.Value) bool { return true })
	w := treeWriter{Profile: p}
	w.writeQuery(q, 0)
	return w.String()
}

// A treeWriter prints operators, each below its consumer.
type treeWriter struct {
	*Profile
	strings.Builder
	printed map[*planner.Query]bool
}

const (
	// conditionBytesMax limits the length of the conditions in a line, such as long IN lists.
	conditionBytesMax = 500
	indentMax         = 64
)

func (w *treeWriter) line(depth int, text string) {
	fmt.Fprintf(w, "%s-> %s\n", strings.Repeat("    ", min(depth, indentMax)), text)
}

func (w *treeWriter) writeQuery(q *planner.Query, depth int) {
	if q.Union != nil {
		text := "Union"
		if len(q.Order) > 0 {
			text += ", sorted by " + w.formatKeys(q.Order)
		}
		w.line(depth, text)
		depth++
	}
	for _, s := range q.Selects {
		w.writeOperator(s, s.Root, depth)
	}
}

func (w *treeWriter) writeOperator(s *planner.Select, op planner.Operator, depth int) {
	text, conditions := w.describeOperator(s, op), planner.ConditionsOf(op)
	_, windows := op.(*planner.Window)
	if _, projects := op.(*planner.Project); windows || projects && s.Windows == nil {
		conditions = s.Having
	}
	if len(conditions) > 0 {
		text += ", filter " + w.formatExpressions(" and ", conditions)
	}
	text += fmt.Sprintf("  (estimated rows=%.0f)", op.EstimatedRows())
	if c := w.counters[op]; c != nil && c.runs > 0 {
		text += fmt.Sprintf(" (actual rows=%d loops=%d time=%.3f ms)", c.rows, c.runs, max(c.time.Seconds(), 0)*1e3)
	} else {
		text += " (never executed)"
	}
	w.line(depth, text)
	for _, input := range op.Inputs() {
		w.writeOperator(s, input, depth+1)
	}
	if scan, ok := op.(*planner.Scan); ok && scan.Table.Derived != nil && scan.Table.Refill != planner.RefillPerRound {
		w.line(depth+1, "Materialize")
		w.writeQuery(scan.Table.Derived, depth+2)
	}
	if _, projects := op.(*planner.Project); projects {
		conditions = s.OutputExpressions()
	}
	for _, e := range conditions {
		walkSubqueries(e, func(e *expressions.SubqueryExpr, q *planner.Query) { w.writeSubquery(e, q, depth+1) })
	}
}

func (w *treeWriter) writeSubquery(e *expressions.SubqueryExpr, q *planner.Query, depth int) {
	if w.printed[q] {
		return
	}
	if w.printed == nil {
		w.printed = map[*planner.Query]bool{}
	}
	w.printed[q] = true
	text := fmt.Sprintf("Subquery %d", q.Selects[0].Number)
	if kind := e.JoinKind(); kind != "" {
		text += ", " + kind
	}
	if q.Probe != nil && w.counters[q.Probe.Select.Root] != nil {
		w.line(depth, text+", by index lookups")
		if w.writeOperator(q.Probe.Select, q.Probe.Select.Root, depth+1); w.counters[q.Selects[0].Root] == nil {
			return
		}
	}
	if e.Subquery.Correlated() {
		w.line(depth, text+", run for each row")
	} else {
		w.line(depth, text+", run once")
	}
	w.writeQuery(q, depth+1)
}

func (w *treeWriter) describeOperator(s *planner.Select, op planner.Operator) string {
	switch op := op.(type) {
	case *planner.SingleRow:
		return "Single row"
	case *planner.Scan:
		return describeScan(op)
	case *planner.Filter:
		if op.Before {
			return "Check once"
		}
		return "Filter"
	case *planner.NestedLoop:
		return describeJoin(op)
	case *planner.BlockJoin:
		return "Block nested loop join"
	case *planner.HashLookup:
		return "Hash table lookup"
	case *planner.SortRows:
		return "Sort rows by " + w.formatKeys(op.Keys)
	case *planner.Append:
		return "Ends of indexes"
	case *planner.TableCount:
		return "Stored row count"
	case *planner.Group:
		switch {
		case len(s.Group) == 0:
			return "Aggregate"
		case op.Streaming:
			return "Stream aggregate by " + w.formatKeys(s.Group)
		}
		return "Hash aggregate by " + w.formatKeys(s.Group)
	case *planner.Window:
		return w.describeWindows(s.Windows)
	case *planner.Distinct:
		return "Distinct"
	case *planner.Sort:
		return "Sort by " + w.formatKeys(op.Keys)
	case *planner.LimitRows:
		return "Limit"
	}
	return "Project"
}

func describeJoin(op *planner.NestedLoop) string {
	method := "Nested loop"
	if _, hashed := op.Inner.(*planner.HashLookup); hashed {
		method = "Hash"
	}
	if op.NullTables != nil {
		return method + " left join"
	}
	return method + " join"
}

func describeScan(op *planner.Scan) string {
	t, a := op.Table, &op.Access
	kind := "Index scan"
	switch {
	case a.IndexMerge != nil:
		return "Index merge on " + t.Alias + " using " + explainTable(op).key
	case a.Search != nil:
		return "Full-text search on " + t.Alias + " using " + explainTable(op).key
	case a.Index < 0:
		return "Table scan on " + t.Alias
	case op.Loose != nil:
		kind = "Loose index scan"
	case a.Range != nil:
		kind = "Index range scan"
	case len(a.Equal) > 0:
		kind = "Index lookup"
	}
	x := &t.Table.Indexes[a.Index]
	text := kind + " on " + t.Alias + " using " + x.Name
	if a.Reverse {
		text += ", backwards"
	}
	if t.IsCoveringIndex(x) {
		text += ", covering"
	}
	return text
}

func (w *treeWriter) formatKeys(keys []planner.SortKey) string {
	var parts []string
	for _, k := range keys {
		text := w.formatExpressions("", []eval.Expression{k.Expr})
		if k.Descending {
			text += " desc"
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, ", ")
}

func (w *treeWriter) formatExpressions(between string, all []eval.Expression) string {
	if w.HideExpressions {
		return "..."
	}
	var b strings.Builder
	eval.PrintAll(&b, between, all...)
	text := b.String()
	if len(text) > conditionBytesMax {
		text = text[:conditionBytesMax] + "..."
	}
	return strings.ToValidUTF8(strings.ReplaceAll(text, "\n", `\n`), "?")
}
