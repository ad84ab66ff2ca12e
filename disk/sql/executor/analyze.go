package executor

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/sql/ast"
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
func (p *Profile) Analyze(ctx *eval.Context, q *planner.Query) *PlanNode {
	Run(ctx, q, func([]values.Value) bool { return true })
	return p.Describe(q, Change{})
}

// Describe returns the operator tree of a query, with the measurements if it has run.
func (p *Profile) Describe(q *planner.Query, change Change) *PlanNode {
	w, root := treeWriter{p, map[*planner.Query]bool{}}, &PlanNode{}
	if w.writeQuery(q, root); change.Verb != "" {
		var names []string
		for _, t := range change.Tables {
			names = append(names, t.Alias)
		}
		root.Inputs[0].Operation = change.Verb + " rows of " + strings.Join(names, ", ")
	}
	return root.Inputs[0]
}

// A treeWriter turns operators into PlanNodes.
type treeWriter struct {
	*Profile
	printed map[*planner.Query]bool
}

// conditionBytesMax limits the length of the conditions in a line, such as long IN lists.
const conditionBytesMax = 500

var setOperatorNames = [...]string{ast.Union: "Union", ast.Intersect: "Intersect", ast.Except: "Except"}

func (w *treeWriter) writeQuery(q *planner.Query, parent *PlanNode) {
	w.printed[q] = true
	switch {
	case q.JSON != nil:
		document := q.Selects[0].OutputExpressions()
		w.writeSubqueries(document, parent.add("JSON_TABLE of "+w.formatExpressions("", document)))
		return
	case q.Recursion != nil:
		parent = parent.add("Recursive union")
	case q.Union != nil:
		if parent = parent.add(setOperatorNames[q.Operator]); len(q.Order) > 0 {
			parent.Operation += ", sorted by " + w.formatKeys(q.Order)
		}
	}
	for _, s := range q.Selects {
		w.writeOperator(s, s.Root, parent)
	}
}

func (w *treeWriter) writeOperator(s *planner.Select, op planner.Operator, parent *PlanNode) {
	text, conditions := w.describeOperator(s, op), planner.ConditionsOf(op)
	_, windows := op.(*planner.Window)
	if _, projects := op.(*planner.Project); windows || projects && s.Windows == nil {
		conditions = s.Having
	}
	if len(conditions) > 0 {
		text += ", filter " + w.formatExpressions(" and ", conditions)
	}
	node, rows := parent.add(text), math.RoundToEven(min(op.EstimatedRows(), math.MaxFloat64))
	if node.EstimatedRows = &rows; w.counters != nil {
		c := cmp.Or(w.counters[op], &counter{})
		node.Actual = &Measurement{c.rows, c.runs, float64(max(c.time.Microseconds(), 0)) / 1e3}
	}
	for _, input := range op.Inputs() {
		w.writeOperator(s, input, node)
	}
	switch op := op.(type) {
	case *planner.Scan:
		w.writeTable(op, node)
	case *planner.Project:
		conditions = s.OutputExpressions()
	}
	w.writeSubqueries(conditions, node)
}

func (w *treeWriter) writeTable(scan *planner.Scan, node *PlanNode) {
	t := scan.Table
	switch node.Table = t.Alias; {
	case t.Derived == nil:
		node.Index = explainTable(scan).key
	case t.Refill == planner.RefillPerRound:
		node.add("Rows of the previous round")
	case w.printed[t.Derived]:
		node.add("Rows materialized above")
	case t.Refill != planner.RefillNever:
		w.writeQuery(t.Derived, node.add("Materialize for each outer row"))
	default:
		w.writeQuery(t.Derived, node.add("Materialize"))
	}
}

func (w *treeWriter) writeSubqueries(all []eval.Expression, parent *PlanNode) {
	for _, e := range all {
		walkSubqueries(e, func(e *expressions.SubqueryExpr, q *planner.Query) { w.writeSubquery(e, q, parent) })
	}
}

func (w *treeWriter) writeSubquery(e *expressions.SubqueryExpr, q *planner.Query, parent *PlanNode) {
	if w.printed[q] {
		return
	}
	w.printed[q] = true
	text := fmt.Sprintf("Subquery %d", q.Selects[0].Number)
	if kind := e.JoinKind(); kind != "" {
		text += ", " + kind
	}
	if q.Probe != nil && (w.counters == nil || w.counters[q.Probe.Select.Root] != nil) {
		if w.writeOperator(q.Probe.Select, q.Probe.Select.Root, parent.add(text+", by index lookups")); w.counters[q.Selects[0].Root] == nil {
			return
		}
	}
	if e.Subquery.Correlated() {
		w.writeQuery(q, parent.add(text+", run for each row"))
	} else {
		w.writeQuery(q, parent.add(text+", run once"))
	}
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
		if len(op.Keys) == 0 {
			return "Hash table scan"
		}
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
