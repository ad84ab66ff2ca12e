package planner

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
)

// RewriteViewInsert returns a copy of an INSERT into a view that uses the column names of the underlying table.
func RewriteViewInsert(q *ast.Insert, names map[string]string, order []*ast.Column) (*ast.Insert, error) {
	made := *q
	if made.Columns = nil; len(q.Columns) > 0 {
		order = q.Columns
	}
	for _, c := range order {
		name, ok := names[strings.ToLower(c.Name)]
		if !ok {
			return nil, errno.New(errno.BadFieldError, c.Name, "field list")
		}
		made.Columns = append(made.Columns, &ast.Column{Name: name})
	}
	made.Update = nil
	for _, set := range q.Update {
		name, ok := names[strings.ToLower(set.Column.Name)]
		if !ok {
			return nil, errno.New(errno.BadFieldError, set.Column.Name, "field list")
		}
		made.Update = append(made.Update, ast.Set{Column: &ast.Column{Name: name}, Value: set.Value})
	}
	return &made, nil
}

// SetView makes the expressions of an INSERT see the columns of the view that it names. names maps them, one view
// after the other, to those of the target table.
func (t *InsertTarget) SetView(view *Source, names []map[string]string) {
	t.Table.view = &viewReference{view, view.Name}
	t.scope.tables[0], t.scope.valuesTable = viewOver(t.Table, view, view.Name, names), viewOver(t.Values, view, view.Name, names)
	t.scope.tables[0].initPrivileges(t.scope.planner)
}

// viewOver returns a merged view whose columns are those of a table under other names.
func viewOver(base *Table, view *Source, alias string, names []map[string]string) *Table {
	v := &Table{Alias: alias, Source: view, Table: &disk.Table{}, mergedView: &mergedView{first: base.Number}, planner: base.planner}
	v.mergedView.tables.Add(base.Number)
	for at, c := range base.Table.Columns {
		shown := true
		for _, level := range slices.Backward(names) {
			if c.Name, shown = viewColumnFor(level, c.Name); !shown {
				break
			}
		}
		if shown {
			column := eval.NewColumn(base.Number, at, &base.Table.Columns[at], base.form())
			column.Schema, column.Table = base.schema(), base.Alias
			v.Table.Columns, v.mergedView.columns = append(v.Table.Columns, c), append(v.mergedView.columns, column)
			v.mergedView.reads, v.mergedView.denied = append(v.mergedView.reads, v.mergedView.tables), append(v.mergedView.denied, nil)
		}
	}
	v.Used = make([]bool, len(v.Table.Columns))
	return v
}

// viewColumnFor returns the name under which a view shows a column. An insertable view shows none twice.
func viewColumnFor(names map[string]string, column string) (string, bool) {
	for name, below := range names {
		if sameName(below, column) {
			return name, true
		}
	}
	return "", false
}

// CompileViewCondition compiles the WHERE clause of a view, for its CHECK OPTION. The view reads from under an alias,
// and names maps the columns of from to those of the target table.
func (t *InsertTarget) CompileViewCondition(view *Source, where ast.Expr, from *Source, alias string, names []map[string]string) (made eval.Expression, err error) {
	p := t.scope.planner
	s := &scope{planner: p, clause: clauseWhere, tables: []*Table{viewOver(t.Table, from, alias, names)}, baseTables: t.scope.baseTables, privilege: Read}
	err = p.insideView(view, func() error {
		made, err = expressions.Compile(where, s)
		return err
	})
	return made, err
}
