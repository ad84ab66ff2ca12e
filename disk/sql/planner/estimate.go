package planner

import (
	"math"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner/keyrange"
	"github.com/pandabeardb/panda/disk/sql/planner/statistics"
)

// estimatedRows returns the table's estimated row count, which is computed once.
func (t *Table) estimatedRows() float64 {
	if t.deferred != nil && t.Derived.Standard { // a subquery asks about an outer table
		return defaultRowCount
	}
	if t.rowEstimate == 0 {
		t.rowEstimate = t.estimateRowCount()
	}
	return t.rowEstimate
}

func (t *Table) estimateRowCount() float64 {
	switch {
	case t.Materialized != nil:
		return float64(t.materializedRows())
	case t.Derived != nil:
		return t.Derived.estimatedRows()
	case t.Source == nil || t.Source.Rows == nil:
		return defaultRowCount
	case t.Source.Rows.Count() >= 0:
		return float64(t.Source.Rows.Count())
	}
	if e, ok := t.Source.Rows.(disk.RowEstimator); ok {
		return max(1, float64(e.Estimate()))
	}
	return max(1, float64(t.Source.Rows.Bytes())/assumedRowBytes)
}

// sampledRowsMin is the minimum size of a table whose sample is consulted. Any plan is fast on smaller tables.
const sampledRowsMin = 20

// sample returns rows from all over the table, or nil.
func (t *Table) sample() *statistics.Sample {
	if !t.isStored() || t.isVirtual() || t.estimatedRows() < sampledRowsMin {
		return nil
	}
	if t.sampled == nil {
		t.sampled = t.Source.Statistics.Sample(t.Source.Rows, t.estimatedRows())
	}
	return t.sampled
}

// Analyze discards a table's sample. If the table is large enough for its sample to be saved across restarts, Analyze
// takes a new sample at once.
func (s *Source) Analyze() {
	s.Statistics.Reset()
	if t := (&Table{Source: s}); t.isStored() && !t.isVirtual() && statistics.IsKept(t.estimatedRows()) {
		t.sample()
	}
}

// isKnown reports whether the planner can evaluate a value, for an estimate.
func (p *Planner) isKnown(e eval.Expression) bool {
	return expressions.IsPlainConstant(e) && len(p.Parameters) > 0 || p.readsOnlySample(e, nil)
}

// readsOnlySample reports whether the planner can evaluate an expression on the rows of t's sample. t may be nil.
func (p *Planner) readsOnlySample(e eval.Expression, t *Table) bool {
	ok := true
	eval.Walk(e, func(e eval.Expression) bool {
		switch e := e.(type) {
		case *eval.Column:
			ok = ok && t != nil && e.Row == t.Number && t.sampled.Columns[e.Column]
		case *eval.Parameter:
			ok = ok && e.Index < len(p.Parameters)
		case *eval.Variable:
			ok = ok && e.Number < len(p.VariableValues)
		case *expressions.SubqueryExpr, *expressions.Match, *expressions.Assignment:
			ok = false
		default:
			ok = ok && eval.OwnVolatility(e) == eval.Immutable
		}
		return ok
	})
	return ok
}

// estimationContext returns a context that evaluates without warnings. Callers must not report its errors.
func (p *Planner) estimationContext() *eval.Context {
	if p.estimation == nil {
		p.estimation = &eval.Context{Session: p.Session.WithoutWarnings(), Parameters: p.Parameters, Variables: p.VariableValues}
	}
	return p.estimation
}

// selectivity estimates the fraction of a table's rows that satisfy conditions on that table alone.
func (t *Table) selectivity(conditions []*predicate) float64 {
	fraction := 1.0
	var sampled []eval.Expression
	for _, c := range conditions {
		if s := t.sample(); s != nil && len(s.Rows) > 0 && !c.keyOnly && t.planner.readsOnlySample(c.expr, t) {
			sampled = append(sampled, c.expr)
		} else if s != nil || t.Derived != nil && !slices.Contains(t.enforced, c.expr) {
			fraction *= t.guessSelectivity(c.expr)
		}
	}
	if sampled == nil {
		return fraction
	}
	ctx, matches := t.planner.estimationContext(), 0.0
	ctx.Rows = make([]*disk.Row, t.Number+1)
	for i := range t.sampled.Rows {
		mark := ctx.Mark()
		ctx.Rows[t.Number] = &t.sampled.Rows[i]
		if !slices.ContainsFunc(sampled, func(e eval.Expression) bool { v := e.Eval(ctx); return !eval.IsTrue(&v) }) {
			matches++
		}
		ctx.Release(mark)
	}
	if matches == 0 { // fewer rows match than the sample can show
		guess := 1.0
		for _, e := range sampled {
			guess *= t.guessSelectivity(e)
		}
		return fraction * min(guess, 0.5/float64(len(t.sampled.Rows)))
	}
	return fraction * matches / float64(len(t.sampled.Rows))
}

// guessSelectivity estimates the selectivity of a condition from its form.
func (t *Table) guessSelectivity(e eval.Expression) float64 {
	switch e := e.(type) {
	case *expressions.Comparison:
		if e.Op == ast.OpNotEqual {
			return 1
		}
		if e.Op != ast.OpEqual && e.Op != ast.OpNullSafeEqual {
			return rangeSelectivity
		}
		for _, side := range e.Operands() {
			if c, ok := side.(*eval.Column); ok && c.Row == t.Number && (t.Derived == nil || !t.Derived.Standard) { // a derived table has no statistics
				return 1 / t.distinctValues(c.Column)
			}
		}
		return equalitySelectivity
	case *expressions.Between:
		return rangeSelectivity * rangeSelectivity
	case *expressions.SubqueryExpr:
		if c, ok := e.InOperand().(*eval.Column); ok && c.Row == t.Number {
			return min(planOf(e.Subquery).estimatedRows()/t.distinctValues(c.Column), 1)
		}
	}
	return otherSelectivity
}

// distinctValues estimates how many different values a column has.
func (t *Table) distinctValues(column int) float64 {
	total := max(t.estimatedRows(), 1)
	for i := range t.Table.Indexes {
		if x := &t.Table.Indexes[i]; x.Ordered() && x.Parts[0].Column == column && t.isStored() {
			return max(total/t.rowsPerKey(i, 1), 1)
		}
	}
	if s := t.sample(); s != nil && s.Distinct(column) > 0 {
		return min(s.Distinct(column), total)
	}
	return total
}

// rowsPerKey estimates how many rows share a value of an index's leading parts.
func (t *Table) rowsPerKey(index, parts int) float64 {
	x := &t.Table.Indexes[index]
	if x.Unique && parts >= len(x.Parts) {
		return 1
	}
	if engine, ok := t.Source.Rows.(disk.RangeEstimator); ok {
		rows := 0.0
		if s := t.sample(); s != nil {
			all, _ := t.extendedParts(x)
			rows = s.RowsPerKey(engine, index, all[:min(parts, len(all))])
		}
		if rows == 0 {
			rows = engine.RecordsPerKey(index, parts)
		}
		if rows > 0 {
			return max(min(rows, t.estimatedRows()), 1)
		}
	}
	rows := t.estimatedRows()
	for _, p := range x.Parts[:min(parts, len(x.Parts))] {
		if s := t.sample(); s != nil && s.Distinct(p.Column) > 0 {
			rows /= s.Distinct(p.Column)
		} else {
			rows = min(rows*equalitySelectivity, math.Sqrt(rows))
		}
	}
	return max(rows, 1)
}

// divesMax limits the index dives for one access path. The remaining ranges are assumed to be of similar size.
const divesMax = 16

// estimateKey sets an access path's row estimate and the number of key parts that the path uses. It returns the number
// of ranges.
func (t *Table) estimateKey(a *AccessPath) (ranges float64) {
	p, equal := t.planner, len(a.Equal)
	if a.Rows, a.UsedParts = 1, equal; a.UniqueLookup {
		return 1
	}
	p.ranges.Known = p.isKnown
	all := p.ranges.Build(p.estimationContext(), &a.Key)
	known := 0
	for known < equal && p.isKnown(a.Equal[known].Value) {
		known++
	}
	a.Rows, ranges = t.rowsInRanges(a, all), float64(max(len(all), 1))
	for i := range all {
		a.UsedParts = max(a.UsedParts, len(all[i].Low), len(all[i].High))
	}
	if known < equal {
		a.Rows = min(a.Rows, t.rowsPerKey(a.Index, equal))
	}
	if a.Range == nil {
		return ranges
	}
	if len(all) == 1 && all[0].Point && len(all[0].Low) <= equal || slices.ContainsFunc(a.Range.Items, t.isUnknownBound) || t.isUnknownBound(*a.Range) {
		rows, count := t.guessRange(a, a.Range, known < equal)
		a.Rows, ranges = min(a.Rows, rows), max(ranges, count)
	}
	a.Rows, a.UsedParts = max(a.Rows, 1), max(a.UsedParts, equal+1)
	return ranges
}

func (t *Table) isUnknownBound(c keyrange.Condition) bool {
	return c.Op == keyrange.InSubquery || c.Value != nil && !t.planner.isKnown(c.Value)
}

// guessRange estimates the rows and ranges of the comparisons that rowsInRanges could not use. The parameter `all` is
// true if rowsInRanges could not use any comparison.
func (t *Table) guessRange(a *AccessPath, c *keyrange.Condition, all bool) (rows, ranges float64) {
	equal, total := len(a.Equal), max(a.Rows, 1)
	switch {
	case !c.Restricts(a.Parts[equal].Column), c.Op > keyrange.Or && !all && !t.isUnknownBound(*c), c.Op == keyrange.NotEqual, c.Op == keyrange.NotNull:
		return total, 1
	case c.Op == keyrange.InSubquery:
		count := planOf(c.Subquery).estimatedRows()
		return count * t.rowsPerKey(a.Index, equal+1), count
	case c.Op == keyrange.Equal || c.Op == keyrange.NullSafeEqual:
		return t.rowsPerKey(a.Index, equal+1), 1
	case c.Op > keyrange.Or:
		return total * rangeSelectivity, 1
	}
	if c.Op == keyrange.And {
		rows, ranges = total, 1
	}
	for i := range c.Items {
		some, count := t.guessRange(a, &c.Items[i], all)
		if c.Op == keyrange.Or {
			rows, ranges = rows+some, ranges+count
		} else if some < total && rows < total { // a range with two bounds is usually narrow
			rows, ranges = min(rows, some)*equalitySelectivity, max(ranges, count)
		} else if some < rows {
			rows, ranges = some, count
		}
	}
	return rows, ranges
}

// rowsInRanges estimates the rows in ranges of an index, by index dives if the engine supports them.
func (t *Table) rowsInRanges(a *AccessPath, all []keyrange.Range) float64 {
	engine, dives := t.Source.Rows.(disk.RangeEstimator)
	x, rows, asked := &t.Table.Indexes[a.Index], 0.0, min(len(all), divesMax)
	for i := range asked {
		switch r := &all[i*len(all)/asked]; {
		case len(r.Low)+len(r.High) == 0:
			rows += t.scannedRows()
		case r.Point && x.Unique && len(r.Low) >= len(x.Parts) && !slices.ContainsFunc(r.Low, func(v []byte) bool { return v == nil }):
			rows++
		case dives:
			rows += float64(engine.RecordsInRange(&disk.Scan{Index: a.Index, Low: r.Low, High: r.High, LowOpen: r.LowOpen, HighOpen: r.HighOpen, Parts: t.partitions}))
		case r.Point:
			rows += t.rowsPerKey(a.Index, len(r.Low))
		default:
			rows += t.estimatedRows() * equalitySelectivity
		}
	}
	return max(min(rows*float64(len(all))/float64(max(asked, 1)), t.scannedRows()), 1)
}
