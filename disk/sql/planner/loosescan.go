package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
)

// looseColumns returns the columns for a loose index scan: apart from MIN and MAX, the SELECT needs only one row for
// each combination of their values. It returns nil if the SELECT needs other rows too.
func (s *Select) looseColumns() (columns []*eval.Column) {
	if len(s.Tables) != 1 || s.Tables[0].Lock != disk.LockNone || s.Rollup || s.Windows != nil || !s.Grouped && !s.Distinct || s.anyExpression(volatileOrAssigns) {
		return nil
	}
	keys := s.Group
	if !s.Grouped {
		keys = s.distinctKeys()
	} else if len(s.Aggregates) == 1 && expressions.IgnoresDuplicates(s.Aggregates[0].Aggregate) {
		keys = slices.Clone(keys)
		for _, arg := range s.Aggregates[0].args {
			keys = append(keys, SortKey{Expr: arg})
		}
	}
	if columns = groupColumns(keys); len(columns) < len(keys) {
		return nil
	}
	readsOthers := func(e eval.Expression) (found bool) {
		eval.Walk(e, func(e eval.Expression) bool {
			c, column := e.(*eval.Column)
			_, subquery := e.(*expressions.SubqueryExpr)
			found = found || subquery || column && !containsColumn(columns, c)
			return !found
		})
		return found
	}
	if slices.ContainsFunc(columns, func(c *eval.Column) bool { return c.Row != s.Tables[0].Number }) || slices.ContainsFunc(s.Having, readsOthers) ||
		slices.ContainsFunc(s.Items, func(i Item) bool { return readsOthers(i.Expr) }) || slices.ContainsFunc(s.Order, func(k SortKey) bool { return readsOthers(k.Expr) }) {
		return nil
	}
	return columns
}

// looseScan returns how a path can skip from group to group, or nil if it cannot. The groups must be the leading parts
// of a covering index, and the argument of MIN and MAX must be the next part.
func (s *Select) looseScan(r *relation, a *AccessPath) *LooseScan {
	x := &r.Table.Table.Indexes[a.Index]
	if !s.Grouped && !s.Distinct || !r.IsCoveringIndex(x) {
		return nil
	}
	columns, loose := s.looseColumns(), &LooseScan{Parts: len(a.Equal)}
	for loose.Parts < len(x.Parts) && slices.ContainsFunc(columns, func(c *eval.Column) bool { return c.Column == x.Parts[loose.Parts].Column }) {
		loose.Parts++
	}
	group := x.Parts[:min(loose.Parts, len(x.Parts))]
	if columns == nil || loose.Parts == 0 || loose.Parts > len(x.Parts) || slices.ContainsFunc(group, func(p disk.KeyPart) bool { return p.Prefix }) ||
		slices.ContainsFunc(columns, func(c *eval.Column) bool { return !hasWholeColumn(group, c.Column) }) {
		return nil
	}
	if len(s.Aggregates) == 0 || len(s.Aggregates) == 1 && expressions.IgnoresDuplicates(s.Aggregates[0].Aggregate) {
		loose.First = true
		return loose
	}
	parts, _ := r.extendedParts(x)
	for _, one := range s.Aggregates {
		of, highest := minMaxArgument(one)
		c, ok := of.(*eval.Column)
		if !ok || c.Row != r.Number || loose.Parts == len(parts) || !hasWholeColumn(parts[loose.Parts:loose.Parts+1], c.Column) || highest && !r.canScanReverse() {
			return nil
		}
		loose.Argument, loose.First, loose.Last = c, loose.First || !highest, loose.Last || highest
	}
	return loose
}
