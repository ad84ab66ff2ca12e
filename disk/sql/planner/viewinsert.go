package planner

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
)

// RewriteViewInsert returns a copy of an INSERT whose target is a view. The copy uses the column names of the
// underlying table.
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
		if q.RowAlias != "" && q.RowAliasColumns == nil {
			made.RowAliasColumns = append(made.RowAliasColumns, c.Name)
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

// CheckViewFunctions returns an error if the WHERE of a view calls a function that no longer exists. An INSERT needs
// this check, because it does not plan the view's query.
func (p *Planner) CheckViewFunctions(v *View) (err error) {
	catalog, hasFunctions := p.Catalog.(FunctionCatalog)
	ast.Inspect(v.Query.Selects[0].Where, func(node any) bool {
		if c, ok := node.(*ast.Call); ok && hasFunctions && expressions.NamesRoutine(c) {
			if schema := cmp.Or(c.Schema, v.Schema); !catalog.HasFunction(schema, c.Name) {
				err = errno.New(errno.SpDoesNotExist, "FUNCTION", schema+"."+c.Name)
			}
		}
		return err == nil
	})
	return err
}

// CheckViewConditions returns an error unless the definers of a view, and of the views below it, may read what their WHERE,
// ON and ORDER BY clauses name. It resolves the view as an UPDATE would, and then discards the result.
func (p *Planner) CheckViewConditions(view *Source, client PrivilegeChecker) error {
	if client == nil {
		return nil
	}
	before, warn, deferred := *p, p.Session.Warn, p.Session.DeferredWarnings
	defer func() { *p, p.Session.Warn, p.Session.DeferredWarnings = before, warn, deferred }()
	p.Privileges, p.Materialize, p.Session.Warn = client, nil, func(string, *errno.Error) {}
	s := &scope{planner: p, sel: &Select{}, privilege: Read, writes: true}
	_, err := s.mergeView(view, view.Name, &joinNest{})
	return err
}

// A ViewLevel is one of the nested views through which a statement inserts.
type ViewLevel struct {
	View      *Source
	Names     map[string]string // maps its columns, in lower case, to those of the table or view that it reads
	FromAlias string            // its name for that table or view
	Joins     bool              // it also reads other tables

	// Reader, if it is set, must allow each column of From, that table or view, which the statement reads.
	Reader PrivilegeChecker
	From   *Source
}

// SetView makes the expressions of an INSERT see the columns of the view that the statement names, which is levels[0].
func (t *InsertTarget) SetView(levels []ViewLevel) {
	view := levels[0].View
	t.Table.view = &viewReference{view, view.Name}
	t.scope.tables[0], t.scope.valuesTable = viewOver(t.Table, view, view.Name, levels), viewOver(t.Values, view, view.Name, levels)
	t.scope.tables[0].initPrivileges(t.scope.planner)
	if t.scope.Session().Personality.HasRevisedPrivileges() {
		t.scope.valuesTable.initPrivileges(t.scope.planner)
	}
}

// viewOver returns a merged view whose columns are those of a table under other names.
func viewOver(base *Table, view *Source, alias string, levels []ViewLevel) *Table {
	v := &Table{Alias: alias, Source: view, Table: &disk.Table{}, mergedView: &mergedView{first: base.Number}, planner: base.planner}
	v.mergedView.tables.Add(base.Number)
	for at, c := range base.Table.Columns {
		shown := true
		var denied error
		for _, level := range slices.Backward(levels) {
			denied = cmp.Or(denied, CheckColumnPrivileges(level.Reader, level.From, []disk.Column{{Name: c.Name}}, nil, Read))
			if c.Name, shown = viewColumnFor(level.Names, c.Name); !shown {
				break
			}
		}
		if shown {
			column := eval.NewColumn(base.Number, at, &base.Table.Columns[at], base.form())
			column.Schema, column.Table = base.schema(), base.Alias
			v.Table.Columns, v.mergedView.columns = append(v.Table.Columns, c), append(v.mergedView.columns, column)
			v.mergedView.reads, v.mergedView.denied = append(v.mergedView.reads, v.mergedView.tables), append(v.mergedView.denied, denied)
		}
	}
	v.Used = make([]bool, len(v.Table.Columns))
	return v
}

// viewColumnFor returns the name under which a view exposes a column. An insertable view never exposes a column twice.
func viewColumnFor(names map[string]string, column string) (string, bool) {
	for name, below := range names {
		if sameName(below, column) {
			return name, true
		}
	}
	return "", false
}

// CompileViewCondition compiles the WHERE clause of the view levels[0], for its CHECK OPTION. If an underlying view is
// a join, a condition that reads one of the join's other tables is false, because that table has no row matching the
// new one.
func (t *InsertTarget) CompileViewCondition(where ast.Expr, levels []ViewLevel) (made eval.Expression, err error) {
	err = t.insideLevel(levels, func(s *scope) error {
		made, err = expressions.Compile(where, s)
		if e, ok := errors.AsType[*errno.Error](err); ok && e.Code == errno.BadFieldError && slices.ContainsFunc(levels, func(l ViewLevel) bool { return l.Joins }) {
			made, err = expressions.Compile(&ast.Literal{Kind: ast.LiteralFalse}, s)
		}
		return err
	})
	return made, err
}

// insideLevel runs the callback in the scope of the view levels[0]. There, the view's source consists of the new row
// only.
func (t *InsertTarget) insideLevel(levels []ViewLevel, do func(*scope) error) error {
	p, below := t.scope.planner, levels[1:]
	return p.insideView(levels[0].View, func() error {
		source := t.Table.Source
		if len(below) > 0 {
			source = below[0].View
		}
		from := viewOver(t.Table, source, levels[0].FromAlias, below)
		if len(below) > 0 && !slices.ContainsFunc(below, func(l ViewLevel) bool { return l.Joins }) { // the underlying view's computed columns have values, too
			from.mergedView = &mergedView{first: from.mergedView.first, tables: from.mergedView.tables}
			err := t.insideLevel(below, func(s *scope) error { return s.compileViewColumns(from, source.View.Query.Selects[0].Items) })
			if err != nil {
				return err
			}
		}
		return do(&scope{planner: p, clause: clauseWhere, tables: []*Table{from}, baseTables: t.scope.baseTables, privilege: Read})
	})
}
