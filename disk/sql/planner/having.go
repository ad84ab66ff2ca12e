package planner

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// compileHaving compiles the conjuncts of HAVING.
func (s *scope) compileHaving(having ast.Expr) error {
	s.clause = clauseHaving
	for _, c := range splitConjuncts(nil, having) {
		e, err := expressions.CompileCondition(c, s)
		if err != nil {
			return err
		}
		s.sel.Having = append(s.sel.Having, e)
	}
	return nil
}

// resolveInHaving resolves a name in HAVING, outside aggregates and subqueries. It tries the GROUP BY columns, then the
// names of select items, and then the selected columns that have an alias. It returns nil if nothing matches.
func (s *scope) resolveInHaving(c *ast.Column) (eval.Expression, error) {
	fullGroupBy := s.requiresGroupedColumns()
	i := -1
	if c.Table == "" {
		i = s.findAlias(c.Name)
	}
	if i >= 0 && s.isAmbiguousItem(i) {
		return nil, errno.New(errno.NonUniqError, c.Name, string(clauseHaving))
	}
	t, column, err := s.findColumnAmong(c, s.isGroupKey)
	if t != nil && i >= 0 && t.isMergedExpression(column) &&
		!slices.ContainsFunc(s.items, func(item Item) bool { return sameName(item.Name, c.Name) && t.isColumn(item.Expr, column) }) {
		t = nil // such a key is an expression, and has no name that could hide the alias
	}
	if t != nil && i >= 0 && !t.isColumn(s.items[i].Expr, column) {
		s.Session().Warn("Warning", errno.New(errno.NonUniqError, c.Name, string(clauseHaving)))
	}
	if t != nil || err != nil {
		return s.resolvedColumn(c, t, column, err)
	}
	if i >= 0 {
		if fullGroupBy {
			return nil, errno.New(errno.NonGroupingFieldUsed, c.Name, "HAVING")
		}
		s.noteItemReference(c, i)
		return s.havingItemRef(i), s.checkWindowAlias(&s.items[i], s)
	}
	if t, column, err = s.findColumnAmong(c, s.isSelected); t != nil && c.Table != "" && fullGroupBy {
		return nil, errno.New(errno.NonGroupingFieldUsed, c.Name, "HAVING")
	}
	if t == nil && err == nil && s.inStoredView() {
		t, column, err = s.findColumnAmong(c, func(t *Table, _ int) bool { return t.mergedView != nil })
	}
	return s.resolvedColumn(c, t, column, err)
}

// isMergedByMySQL reports whether MySQL would merge a derived table, or a view that is planned as one.
func (t *Table) isMergedByMySQL() bool {
	return t.Derived != nil && t.planner.mySQLMerges(t.Derived) && t.planner.Session.Personality.MergesDerivedTables() && (t.Source == nil || !t.Source.View.asksForTempTable())
}

// isMergedExpression reports whether a column is computed by a view or derived table that MySQL would merge.
func (t *Table) isMergedExpression(column int) bool {
	var e eval.Expression
	switch {
	case t.mergedView != nil:
		e = t.mergedView.columns[column]
	case t.isMergedByMySQL():
		e = t.Derived.Selects[0].Items[column].Expr
	default:
		return false
	}
	c, ok := e.(*eval.Column)
	return !ok || t.planner.byNumber[c.Row].isMergedExpression(c.Column)
}

// inStoredView reports whether the SELECT belongs to an existing view. Its HAVING may read columns that are neither
// selected nor grouped, because earlier releases let CREATE VIEW store such references.
func (s *scope) inStoredView() bool { return s.planner.viewDepth > 0 }

// isGroupKey reports whether GROUP BY contains the given column.
func (s *scope) isGroupKey(t *Table, column int) bool {
	return slices.ContainsFunc(s.sel.Group, func(o SortKey) bool { return t.isColumn(o.Expr, column) })
}

// isSelected reports whether the select list contains the given column.
func (s *scope) isSelected(t *Table, column int) bool {
	return slices.ContainsFunc(s.items, func(i Item) bool { return t.isColumn(i.Expr, column) })
}

// havingItemRef returns a reference to an item's stored value, so that HAVING does not evaluate the item again.
func (s *scope) havingItemRef(item int) eval.Expression {
	e := s.items[item].Expr
	switch e.(type) {
	case *eval.Column, *rollupKey:
		return e
	}
	if t := e.Type(); !s.sel.Rollup && t.Class() == values.ClassString && t.Coercibility == values.CoercibilityCoercible && !t.ASCII && t.Collation != collation.Binary && eval.IsConstant(e) {
		return e // only a constant can be converted to a smaller character set
	}
	if s.outer == nil && !s.sel.Rollup && isInvariantCall(e) && !volatileOrAssigns(e) {
		return &eval.Cached{X: e} // one call for HAVING, besides those for the rows of the result
	}
	at := slices.IndexFunc(s.sel.HavingItems, func(k HavingItem) bool { return k.Item == item })
	if at < 0 {
		at, s.sel.HavingItems = len(s.sel.HavingItems), append(s.sel.HavingItems, HavingItem{item, s.planner.groups})
		s.planner.groups++
	}
	ref := eval.NewAggregateRef(s.sel.HavingItems[at].Number, e.Type(), eval.PrintedName(s.items[item].Name))
	ref.IsInvariant = eval.IsInvariant(e)
	return ref
}

// resolveItemName resolves a name to a select item when no table has a column of that name. This applies inside an
// aggregate, a subquery, or an expression of GROUP BY or ORDER BY. The parameter `from` is the scope in which the name
// is written. The result is nil if no item has the name.
func (s *scope) resolveItemName(c *ast.Column, from *scope, inAggregate bool) (eval.Expression, error) {
	i := s.findAlias(c.Name)
	if i < 0 {
		return nil, nil
	}
	if s.isAmbiguousItem(i) {
		return nil, errno.New(errno.NonUniqError, c.Name, string(s.clause))
	}
	if err := s.checkWindowAlias(&s.items[i], from); err != nil {
		return nil, err
	}
	e := s.items[i].Expr
	if s.inAggregate && s.rollupKeys != nil { // an aggregate reads rows, not groups
		if e = withoutRollup(e); contains[*rollupKey](e) {
			return nil, errno.New(errno.NotSupportedYet, "an alias of an expression over ROLLUP keys inside an aggregate")
		}
	}
	if from != s && from.clause != clauseHaving && hasAggregate(e) {
		return nil, errno.New(errno.IllegalReference, s.items[i].Name, "reference to group function")
	}
	s.noteItemReference(c, i)
	if s.clause == clauseHaving && !inAggregate && (s.sel.Rollup || volatileOrAssigns(e)) {
		return s.havingItemRef(i), nil
	}
	return e, nil
}

// findAlias returns the index of the select item with the given name, or -1. Computed items take precedence over
// columns.
func (s *scope) findAlias(name string) int {
	found := -1
	for i := range s.items {
		if !strings.EqualFold(s.items[i].Name, name) {
			continue
		}
		if _, column := withoutRollup(s.items[i].Expr).(*eval.Column); !column {
			return i
		}
		if found < 0 {
			found = i
		}
	}
	return found
}

// isAmbiguousItem reports whether a different item has the same name as a column item.
func (s *scope) isAmbiguousItem(item int) bool {
	c, column := withoutRollup(s.items[item].Expr).(*eval.Column)
	return column && slices.ContainsFunc(s.items, func(i Item) bool {
		return strings.EqualFold(i.Name, s.items[item].Name) && !sameColumn(withoutRollup(i.Expr), c)
	})
}
