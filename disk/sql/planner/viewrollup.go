package planner

import (
	"slices"
	"strconv"

	"github.com/pandabeardb/panda/disk/sql/ast"
)

// A summary row of WITH ROLLUP sets only stored columns to NULL, so a view is not merged if a key reads one of its
// computed columns. Other views must be merged, because a temporary table would round their quotients. This is decided
// before names are resolved, so the check compares names and errs towards not merging.

// rollsUpComputedColumn reports whether a key of WITH ROLLUP may read a column that a view computes.
func (s *scope) rollsUpComputedColumn(v *View) bool {
	for i := 0; s.rollup && i < len(v.Query.Selects[0].Items); i++ {
		if _, column := v.Query.Selects[0].Items[i].Expr.(*ast.Column); !column && s.mayRollUp(v, i) {
			return true
		}
	}
	return false
}

// mayRollUp reports whether a key of WITH ROLLUP may read a column of a view.
func (s *scope) mayRollUp(v *View, column int) bool {
	name := v.Query.Selects[0].Items[column].Alias
	if column < len(v.Columns) {
		name = v.Columns[column]
	}
	return name == "" || s.rollupColumns == nil || slices.ContainsFunc(s.rollupColumns, func(key string) bool { return sameName(key, name) })
}

// rollupColumnsOf returns the names of all columns that the keys of WITH ROLLUP may read, or nil if they are unknown.
func rollupColumnsOf(q *ast.Select) (names []string) {
	if !q.Rollup {
		return nil
	}
	keys := []ast.Expr{}
	for _, key := range q.Group {
		if l, ok := key.Expr.(*ast.Literal); ok { // a position
			n, _ := strconv.Atoi(string(l.Text))
			if n < 1 || n > len(q.Items) || columnNames(itemExpressions(q.Items[:n])) == nil {
				return nil
			}
			keys = append(keys, q.Items[n-1].Expr)
		}
		keys = append(keys, key.Expr)
	}
	names = columnNames(keys)
	for _, item := range q.Items {
		if item.HasAlias && slices.ContainsFunc(names, func(name string) bool { return sameName(name, item.Alias) }) {
			keys = append(keys, item.Expr)
		}
	}
	return columnNames(keys)
}

func itemExpressions(items []ast.SelectItem) (all []ast.Expr) {
	for _, item := range items {
		all = append(all, item.Expr)
	}
	return all
}

// rollupColumnsBelow is rollupColumnsOf for the tables of a merged view.
func (s *scope) rollupColumnsBelow(v *View) []string {
	if s.rollupColumns == nil {
		return nil
	}
	var keys []ast.Expr
	for i, item := range v.Query.Selects[0].Items {
		if s.mayRollUp(v, i) {
			keys = append(keys, item.Expr)
		}
	}
	return columnNames(keys)
}

// columnNames returns the names of the columns in expressions, or nil if a subquery, asterisk or parameter leaves some
// of the names unknown.
func columnNames(all []ast.Expr) []string {
	names, known := []string{}, true
	for _, e := range all {
		ast.Walk(e, func(e ast.Expr) bool {
			switch e := e.(type) {
			case *ast.Column:
				names = append(names, e.Name)
			case *ast.Star, *ast.Parameter:
				known = false
			default:
				known = known && ast.SubqueryOf(e) == nil
			}
			return known
		})
	}
	if !known {
		return nil
	}
	return names
}
