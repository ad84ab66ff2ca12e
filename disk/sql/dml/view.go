package dml

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// A ViewCondition is a CHECK OPTION condition that rows inserted through a view must satisfy.
type ViewCondition struct {
	view       *planner.Source
	where      ast.Expr
	levels     []planner.ViewLevel // from the view that has the condition down to the one on the base table
	ofReplaced bool                // it applies to the rows that REPLACE deletes, and not to new rows
}

// The method `shows` reports whether the view exposes the given column of its base table.
func (c *ViewCondition) shows(column string) bool {
	for _, name := range c.levels[0].Names {
		for _, below := range c.levels[1:] {
			name = below.Names[strings.ToLower(name)]
		}
		if strings.EqualFold(name, column) {
			return true
		}
	}
	return false
}

// ResolveViewInsert rewrites an INSERT that targets a view, so that it targets the view's base table. The callback
// `find` looks that table up.
// Afterwards the planner checks the privileges of the view's definer.
func ResolveViewInsert(find func(schema, name string) (*planner.Source, error), p *planner.Planner, source *planner.Source, q *ast.Insert) (*planner.Source, *ast.Insert, []ViewCondition, error) {
	top, client := source, p.Privileges
	byColumn := p.Session.Personality.HasRevisedPrivileges()
	var nested []*planner.Source
	checks := []ViewCondition{{view: top}}
	var above []disk.Column // the columns of source that the enclosing view exposes
	for source.View != nil {
		if len(nested) == planner.ViewDepthMax {
			return nil, nil, nil, errno.New(errno.ViewRecursive, source.Schema, source.Name)
		}
		v := source.View
		if err := p.CheckViewFunctions(v); err != nil {
			return nil, nil, nil, p.WrapViewError(top, err)
		}
		from, err := insertBaseTable(source, q)
		if err != nil {
			return nil, nil, nil, err
		}
		if from.Partitions != nil {
			return nil, nil, nil, errno.New(errno.NotSupportedYet, "INSERT through a view that selects partitions")
		}
		_, single := v.Query.Selects[0].From.(*ast.TableName)
		names := map[string]string{}
		var order []*ast.Column
		var shown, below []disk.Column
		items := v.Query.Selects[0].Items
		isHidden := func(item int) bool { return source != top && !hasColumn(above, viewColumnName(v, item)) } // hidden by the view above
		for i, item := range items {
			c, ok := selectedColumn(item)
			if isHidden(i) && (!ok || countSelections(items, c) > 1) {
				continue
			}
			if _, collated := item.Expr.(*ast.Collate); !ok || collated && !single && len(checks) > 1 { // an enclosing view's check would ignore the collation
				return nil, nil, nil, errno.New(errno.NonInsertableTable, source.Name, "INSERT")
			}
			if !single && c.Table != aliasOf(from) {
				continue
			}
			if hasColumn(below, c.Name) {
				return nil, nil, nil, errno.New(errno.NonInsertableTable, source.Name, "INSERT")
			}
			name := viewColumnName(v, i)
			names[strings.ToLower(name)] = c.Name
			order = append(order, &ast.Column{Name: name})
			shown, below = append(shown, disk.Column{Name: name}), append(below, disk.Column{Name: c.Name})
		}
		level := planner.ViewLevel{View: source, Names: names, FromAlias: aliasOf(from), Joins: !single}
		for i := range checks {
			checks[i].levels = append(checks[i].levels, level)
		}
		err = p.CheckInsertPrivileges(source, shown, q)
		if err == nil && p.Privileges != nil {
			p.Privileges, err = p.Privileges.ForView(source)
		}
		if err != nil {
			return nil, nil, nil, err
		}
		if q, err = planner.RewriteViewInsert(q, names, order); err != nil {
			return nil, nil, nil, err
		}
		schema := from.Schema
		if schema == "" {
			schema = v.Schema
		}
		view := source
		if source, err = find(schema, from.Name); err != nil {
			return nil, nil, nil, p.WrapViewError(view, err)
		}
		where := v.Query.Selects[0].Where
		if !single { // the join's other tables have no row that matches the new one
			where = &ast.Literal{Kind: ast.LiteralFalse}
		}
		nested = append(nested, view)
		if where != nil && q.Replace && p.Session.Personality.ChecksUnderlyingViews() {
			checks = append(checks, ViewCondition{top, where, []planner.ViewLevel{level}, true})
		}
		checked := where != nil && p.CheckOptionApplies(nested)
		if checked {
			checks = append(checks, ViewCondition{top, where, []planner.ViewLevel{level}, false})
		}
		// In MySQL 8, the definer needs SELECT only on the columns that the statement reads. As in 5.7, it otherwise needs
		// none if the insert reads no column and the definer may insert into the whole table.
		if byColumn {
			last := &checks[0].levels[len(nested)-1]
			last.Reader, last.From = p.Privileges, source
		}
		if !byColumn && (checked || readsTarget(q) || p.Privileges != nil && p.Privileges.TablePrivileges(source)&planner.Insert == 0) {
			if err := planner.CheckColumnPrivileges(p.Privileges, source, below, nil, planner.Read); err != nil {
				return nil, nil, nil, err
			}
		}
		above = below
		q.Table = &ast.TableName{Schema: source.Schema, Name: source.Name}
	}
	if byColumn || len(checks) > 1 { // the outcome of a condition reveals what it reads
		if err := p.CheckViewConditions(top, client); err != nil {
			return nil, nil, nil, err
		}
	}
	return source, q, checks, nil
}

// readsTarget reports whether an INSERT may read columns of its target.
func readsTarget(q *ast.Insert) bool {
	reads := q.Update != nil
	for _, row := range q.Rows {
		for _, value := range row {
			ast.Walk(value, func(e ast.Expr) bool {
				switch e.(type) {
				case *ast.Column, *ast.DefaultOf, *ast.Subquery, *ast.Exists, *ast.Quantified, *ast.In:
					reads = true
				}
				return !reads
			})
		}
	}
	return reads
}

// selectedColumn returns the column that can be written through a view's select item. The item may apply a COLLATE
// clause to the column.
func selectedColumn(item ast.SelectItem) (c *ast.Column, ok bool) {
	if collated, ok := item.Expr.(*ast.Collate); ok {
		return selectedColumn(ast.SelectItem{Expr: collated.X})
	}
	c, ok = item.Expr.(*ast.Column)
	return c, ok
}

func hasColumn(columns []disk.Column, name string) bool {
	return slices.ContainsFunc(columns, func(c disk.Column) bool { return strings.EqualFold(c.Name, name) })
}

// countSelections returns how many items of a view select the column c.
func countSelections(items []ast.SelectItem, c *ast.Column) (n int) {
	for _, item := range items {
		if other, ok := selectedColumn(item); ok && other.Table == c.Table && strings.EqualFold(other.Name, c.Name) {
			n++
		}
	}
	return n
}

// A viewCheck is a compiled ViewCondition.
type viewCheck struct {
	view       *planner.Source
	where      eval.Expression
	ofReplaced bool
}

func compileChecks(target *planner.InsertTarget, all []ViewCondition) (made []viewCheck, err error) {
	for _, c := range all {
		if c.where == nil { // this entry only identifies the view that the statement names
			target.SetView(c.levels)
			continue
		}
		where, err := target.CompileViewCondition(c.where, c.levels)
		if err != nil {
			return nil, err
		}
		made = append(made, viewCheck{c.view, where, c.ofReplaced})
	}
	return made, nil
}

func (c *viewCheck) holds(ctx *eval.Context) bool {
	v := c.where.Eval(ctx)
	return ctx.Err == nil && eval.IsTrue(&v)
}

// checkReplaced returns an error if the view hides a row that REPLACE would delete.
func (i *Insert) checkReplaced(old *disk.Row) error {
	defer func(row [][]byte) { i.row.Values = row }(i.row.Values)
	i.row.Values = old.Values
	for _, c := range i.checks {
		if c.ofReplaced && !c.holds(i.ctx) {
			return cmp.Or[error](i.ctx.Err, errno.New(errno.ReplacesHiddenRow))
		}
	}
	return nil
}

// checkViewOptions returns an error if the new row violates a view's CHECK OPTION.
func (i *Insert) checkViewOptions() *errno.Error {
	for _, c := range i.checks {
		if !c.ofReplaced && !c.holds(i.ctx) {
			return errno.New(errno.ViewCheckFailed, c.view.Schema, c.view.Name)
		}
	}
	return nil
}

// skipIfIgnoring turns the error of a row into a warning if the statement says IGNORE. If the condition itself has
// failed, that error ends the statement.
func (i *Insert) skipIfIgnoring(refused *errno.Error) error {
	if i.ctx.Err != nil {
		return i.ctx.Err
	}
	if !i.ignore {
		return refused
	}
	i.Warn("Warning", refused)
	return nil
}
