package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
)

// buildOperators sets the operator tree of a SELECT.
func (s *Select) buildOperators() {
	op := s.rowSource()
	rows := op.EstimatedRows()
	if s.Grouped {
		rows = s.estimateGroups(s.Group, rows)
		op = &Group{over(op, rows), s.StreamsGroups}
	}
	for range s.Having {
		rows *= rangeSelectivity
	}
	if s.Windows != nil {
		op = &Window{over(op, rows)}
	}
	op = &Project{over(op, rows)}
	if s.Distinct {
		rows = s.estimateGroups(s.distinctKeys(), rows)
		op = &Distinct{over(op, rows)}
	}
	if len(s.Order) > 0 && !s.OrderedByIndex && !s.SortsDrivingTable && !(s.Grouped && len(s.Group) == 0) {
		op = &Sort{over(op, rows), s.Order}
	}
	s.Root, s.Usage = s.withLimit(op), eval.PlanUsage{}
	if s.UsesTempTable {
		s.Usage.TempTables = 1
	}
	if s.join != nil && !s.countsTables() && s.extremes == nil {
		s.join.countUsage(&s.Usage, s.join.constSteps())
	}
}

// countUsage classifies the access to the driving table, and counts the later tables that are read in full.
func (j *joinPlan) countUsage(u *eval.PlanUsage, driving int) {
	for i, step := range j.steps {
		switch {
		case i < driving:
		case step.table == nil:
			step.inner.countUsage(u, -1)
		case step.access.Restricted():
			if i == driving && (step.access.Range != nil || step.access.IndexMerge != nil) {
				u.Ranges++
			}
		case i == driving:
			u.Scans++
		default:
			u.FullJoins++
		}
	}
}

func (s *Select) withLimit(op Operator) Operator {
	if s.Limit == nil {
		return op
	}
	rows := op.EstimatedRows()
	if s.join != nil && s.limitRows() > 0 {
		rows = min(rows, s.limitRows())
	}
	return &LimitRows{over(op, rows), s.Limit}
}

// rowSource returns the operators that produce the joined rows.
func (s *Select) rowSource() Operator {
	if s.join == nil {
		return guard(&SingleRow{estimate{1}}, s.Conditions, true)
	}
	b := treeBuilder{s: s}
	switch {
	case s.countsTables():
		return &TableCount{estimate{1}, s.Tables}
	case s.extremes != nil:
		all := &Append{estimate: estimate{float64(len(s.extremes))}}
		conditions, left := b.outsideConditions(s.nest, s.nest.tables().Complement())
		for _, e := range s.extremes {
			filter, _ := takeEvaluable(left, TableSet{}.Complement())
			scan := newScan(e.relation, e.access, s.nest.tables().Complement(), filter, 1)
			scan.Extreme, scan.StopsEarly = e.column, true
			all.Scans = append(all.Scans, scan)
		}
		return guard(all, conditions, true)
	}
	return b.build(s.join, s.nest, s.nest.tables().Complement())
}

// guard makes an operator run only if conditions hold.
func guard(op Operator, conditions []eval.Expression, top bool) Operator {
	if len(conditions) == 0 {
		return op
	}
	return &Filter{unary: over(op, op.EstimatedRows()), Conditions: conditions, Before: true, Top: top}
}

// A treeBuilder turns a joinPlan into operators. Each condition goes to the first operator at which its tables have
// been read.
type treeBuilder struct {
	s           *Select
	repeated    bool     // the tree runs many times in one statement
	constTables TableSet // the tables so far that have one row, whatever the rows of other tables and outer queries
}

// outsideConditions splits conditions into those that read none of the nest's tables, and the rest.
func (b *treeBuilder) outsideConditions(n *joinNest, available TableSet) (conditions []eval.Expression, left []*predicate) {
	outside, left := takeEvaluable(n.predicates, available)
	for _, c := range outside {
		e := c.expr
		if b.s.modifies && !n.isOuterJoined { // the statement checks Select.Conditions first
			continue
		}
		if _, literal := e.(*eval.Literal); !literal && eval.IsConstant(e) && (b.s.nested || n.isOuterJoined) {
			e = &eval.Cached{X: e}
		}
		conditions = append(conditions, e)
	}
	return conditions, left
}

// takeEvaluable splits predicates into those whose tables have all been read, and the rest.
func takeEvaluable(all []*predicate, available TableSet) (now, later []*predicate) {
	for _, c := range all {
		switch {
		case c.keyOnly:
		case c.reads.SubsetOf(available):
			now = append(now, c)
		default:
			later = append(later, c)
		}
	}
	return now, later
}

func (b *treeBuilder) build(j *joinPlan, n *joinNest, available TableSet) Operator {
	s, top := b.s, !n.isOuterJoined
	outside, left := b.outsideConditions(n, available)
	var op Operator
	var joined []*Table
	rows := 1.0
	for i := range j.steps {
		step := &j.steps[i]
		before := available
		available, rows = available.Union(step.tables), rows*step.fanout
		var now []*predicate
		now, left = takeEvaluable(left, available)
		switch {
		case step.table == nil:
			if op == nil {
				op = &SingleRow{estimate{1}}
			}
			op = &NestedLoop{estimate{rows}, op, b.build(step.inner, step.outerJoined, before), step.inner.appendTables(nil)}
			if now != nil {
				op = &Filter{unary: over(op, rows), Conditions: expressionsOf(now)}
			}
		case step.method == blockNestedLoop:
			inner, conditions := step.splitScan(now)
			inner.keepTableOrder()
			op = &BlockJoin{estimate{rows}, op, slices.Clone(joined), inner, conditions}
		default:
			inner := b.buildTable(j, i, now, before, top)
			if scan, ok := inner.(*Scan); ok && scan.Const && i == j.constSteps()-1 && i < len(j.steps)-1 && s.Grouped && len(s.Group) == 0 && s.readsFirstRow() {
				scan.Kept = step.appendTables(slices.Clone(joined))
			}
			if scan, ok := inner.(*Scan); ok && top && len(outside) > 0 && i == j.lastLockedConstStep() {
				outside = scan.takeInSubqueries(outside)
			}
			if top && s.SortsDrivingTable && i == j.drivingStep() {
				if scan, ok := inner.(*Scan); ok {
					scan.keepTableOrder()
				}
				inner = &SortRows{over(inner, step.fanout), []*Table{step.table}, s.Order, i == len(j.steps)-1 && len(s.Having) == 0 && !s.CalcFoundRows}
			}
			if op == nil {
				op = inner
			} else {
				op = &NestedLoop{estimate: estimate{rows}, Outer: op, Inner: inner}
			}
		}
		joined = step.appendTables(joined)
	}
	return guard(op, outside, top)
}

// lastLockedConstStep returns the last of the leading steps that lock a row which constants identify, or -1.
func (j *joinPlan) lastLockedConstStep() int {
	last := j.constSteps() - 1
	for last >= 0 && (j.steps[last].table == nil || j.steps[last].table.Lock == disk.LockNone) {
		last--
	}
	return last
}

// takeInSubqueries moves the conditions with IN (subquery) to a locking scan, and returns the others. A subquery can begin
// the snapshot, which must include the commit for which the lock has waited.
func (s *Scan) takeInSubqueries(conditions []eval.Expression) (others []eval.Expression) {
	for _, e := range conditions {
		if hasInSubquery(e) {
			s.Filter = append(s.Filter, e)
		} else {
			others = append(others, e)
		}
	}
	return others
}

func hasInSubquery(condition eval.Expression) (has bool) {
	eval.Walk(condition, func(e eval.Expression) bool {
		q, ok := e.(*expressions.SubqueryExpr)
		has = has || ok && q.IsInSubquery()
		return !has
	})
	return has
}

// dependsOnlyOnConstTables reports whether only const tables precede an access path and supply its key.
func (b *treeBuilder) dependsOnlyOnConstTables(a *AccessPath, available TableSet) bool {
	return a.dependencies().SubsetOf(b.constTables) &&
		!slices.ContainsFunc(b.s.Tables, func(t *Table) bool { return available.Has(t.Number) && !b.constTables.Has(t.Number) })
}

// buildTable returns the operator that finds the rows of a step's table for the current outer rows.
func (b *treeBuilder) buildTable(j *joinPlan, at int, now []*predicate, available TableSet, top bool) Operator {
	step := &j.steps[at]
	if step.method == hashJoin {
		h := &HashLookup{estimate: estimate{step.fanout}, Keys: step.relation.hashKeys(available)}
		if h.Build, h.Conditions = step.splitScan(now); b.repeated || b.s.nested || j.stopsEarly && top {
			h.Patience = step.access.Rows
		}
		return h
	}
	scan := newScan(step.relation, step.access, available, now, step.fanout)
	scan.Const, scan.Sole = top && at < j.constSteps() && !b.repeated, len(b.s.Tables) == 1
	mayBeConst := !b.s.modifies || !scan.Sole || b.s.joinSyntax // a single-table UPDATE or DELETE has no const table in MySQL
	if a := step.access; at < j.constCount && b.dependsOnlyOnConstTables(a, available) {
		b.constTables = b.constTables.Union(step.tables)
		scan.KeepsLock = mayBeConst
	} else if mayBeConst && at == j.constCount && a.Range != nil && a.Index >= 0 && scan.Table.Derived == nil && scan.Table.Table.Indexes[a.Index].Unique && b.dependsOnlyOnConstTables(a, available) {
		scan.ConstParts = uint8(len(scan.Table.Table.Indexes[a.Index].Parts))
	}
	scan.StopsEarly, scan.Loose = b.repeated || b.s.join.stopsEarly, step.loose
	return scan
}

// splitScan splits a step whose table is read once for many outer rows. It returns the scan, and the conditions that
// also need the outer rows.
func (step *joinStep) splitScan(now []*predicate) (scan *Scan, conditions []eval.Expression) {
	var local []*predicate
	for _, c := range now {
		if c.stable && c.reads == step.tables {
			local = append(local, c)
		} else {
			conditions = append(conditions, c.expr)
		}
	}
	return newScan(step.relation, step.access, TableSet{}, local, step.relation.filteredRows()), conditions
}

// newScan returns a scan that runs again for each combination of rows from the tables in the set `available`.
func newScan(r *relation, a *AccessPath, available TableSet, filter []*predicate, rows float64) *Scan {
	scan := &Scan{estimate: estimate{rows}, Table: r.Table, Access: *a, Pruning: r.pruning(a, available)}
	for _, c := range filter {
		if !a.guarantees(r.Table, c.expr) {
			scan.Filter = append(scan.Filter, c.expr)
		}
	}
	return scan
}

// smallTableRows is the size limit of a small table, for which a covering index saves too little to justify changing
// the row order.
const smallTableRows = 1000

// keepTableOrder makes the full scan of a small table return its rows in the order in which they are stored.
func (s *Scan) keepTableOrder() {
	if !s.Access.Restricted() && s.Access.Rows <= smallTableRows {
		s.Access.Index = -1
	}
}

func expressionsOf(all []*predicate) (conditions []eval.Expression) {
	for _, c := range all {
		conditions = append(conditions, c.expr)
	}
	return conditions
}

// appendTables appends the tables of a plan in join order.
func (j *joinPlan) appendTables(tables []*Table) []*Table {
	for i := range j.steps {
		tables = j.steps[i].appendTables(tables)
	}
	return tables
}

func (step *joinStep) appendTables(tables []*Table) []*Table {
	if step.table == nil {
		return step.inner.appendTables(tables)
	}
	return append(tables, step.table)
}

// constSteps returns how many leading steps read at most one row.
func (j *joinPlan) constSteps() int {
	for i, step := range j.steps {
		if step.table != nil && !step.table.isConst() || step.table == nil && step.inner.constSteps() < len(step.inner.steps) {
			return i
		}
	}
	return len(j.steps)
}

// drivingStep returns the first step that can return several rows, or else the last step. The tables before it are
// certain to have at most one row, like (SELECT @n := 0).
func (j *joinPlan) drivingStep() int {
	for i, step := range j.steps {
		if t := step.table; t == nil || !t.Access.UniqueLookup && (t.Derived == nil || !t.isConst()) {
			return i
		}
	}
	return len(j.steps) - 1
}
