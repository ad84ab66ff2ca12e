package dml

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// insertBaseTable returns the table that receives an INSERT into a view. This is the view's only table or, for a join,
// the table that has all the named columns.
func insertBaseTable(source *planner.Source, q *ast.Insert) (*ast.TableName, error) {
	v := source.View
	refused := errno.New(errno.NonInsertableTable, source.Name, "INSERT")
	if !v.Mergeable() {
		return nil, refused
	}
	from := v.Query.Selects[0].From
	if t, ok := from.(*ast.TableName); ok {
		return t, nil
	}
	tables := innerJoinTables(nil, from)
	switch {
	case tables == nil:
		return nil, refused
	case len(q.Columns) == 0:
		return nil, errno.New(errno.ViewNoInsertFieldList, source.Schema, source.Name)
	}
	var found *ast.TableName
	all := slices.Clone(q.Columns)
	for i := range q.Update {
		all = append(all, q.Update[i].Column)
	}
	for _, named := range all {
		for i, item := range v.Query.Selects[0].Items {
			c, ok := selectedColumn(item)
			if !ok || !strings.EqualFold(viewColumnName(v, i), named.Name) {
				continue
			}
			at := slices.IndexFunc(tables, func(t *ast.TableName) bool { return aliasOf(t) == c.Table })
			switch {
			case at < 0:
				return nil, refused
			case found != nil && found != tables[at]:
				return nil, errno.New(errno.ViewMultiupdate, source.Schema, source.Name)
			}
			found = tables[at]
		}
	}
	if found == nil {
		found = tables[0] // the insert then fails with an unknown column
	}
	return found, nil
}

func aliasOf(t *ast.TableName) string { return cmp.Or(t.Alias, t.Name) }

// innerJoinTables returns the tables of a tree of inner joins, or nil if the tree has an outer join or a derived table.
func innerJoinTables(all []*ast.TableName, from ast.TableRef) []*ast.TableName {
	switch r := from.(type) {
	case *ast.TableName:
		return append(all, r)
	case *ast.Join:
		if all = innerJoinTables(all, r.Left); !r.Outer && all != nil {
			return innerJoinTables(all, r.Right)
		}
	}
	return nil
}

// viewColumnName returns the name of a view's column i.
func viewColumnName(v *planner.View, i int) string {
	if i < len(v.Columns) {
		return v.Columns[i]
	}
	item := v.Query.Selects[0].Items[i]
	if item.HasAlias {
		return item.Alias
	}
	if c, ok := item.Expr.(*ast.Column); ok {
		return c.Name
	}
	return ""
}
