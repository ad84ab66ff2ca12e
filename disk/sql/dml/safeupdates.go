package dml

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// CheckSafeUpdates enforces sql_safe_updates: rows must be found by a key. A single-table statement is exempt if the
// parameter `few` is set, and so is any statement that can match no row. For a LIMIT on a view, CheckSafeUpdates also
// checks that the view includes a key of its table.
func (s *Statement) CheckSafeUpdates(find func(schema, name string) (*planner.Source, error), schema string, plan *planner.ModifyPlan, from ast.TableRef, what string, limit *ast.Limit, few bool) error {
	read := plan.Select.Tables
	if limit != nil {
		if err := s.checkViewLimit(find, schema, plan, from, what); err != nil {
			return err
		}
	}
	if !s.Variables.SafeUpdates || few && len(read) == 1 || plan.Select.Impossible() {
		return nil
	}
	for _, t := range read {
		if a := &t.Access; !a.Restricted() && (len(read) > 1 || len(a.PossibleKeys) == 0) {
			return errno.New(errno.UpdateWithoutKeyInSafeMode)
		}
	}
	return nil
}

// checkViewLimit enforces updatable_views_with_limit. It warns about or rejects a LIMIT on a view that includes no key
// of its base table, because the rows changed may not be those that the user saw.
func (s *Statement) checkViewLimit(find func(schema, name string) (*planner.Source, error), schema string, plan *planner.ModifyPlan, from ast.TableRef, what string) error {
	name, ok := from.(*ast.TableName)
	if !ok {
		return nil
	}
	view, err := find(cmp.Or(name.Schema, schema), name.Name)
	if err != nil || view.View == nil || len(view.View.Query.Selects) != 1 {
		return err
	}
	var source *planner.Source
	below, single := view.View.Query.Selects[0].From.(*ast.TableName)
	if single {
		source, err = find(cmp.Or(below.Schema, view.Schema), below.Name)
	} else if len(plan.Assignments) > 0 { // only one table of a join can change
		source = plan.Assignments[0].Table.Source
	}
	if err != nil || source == nil || source.Table == nil {
		return err
	}
	seen := func(column int) bool {
		return slices.ContainsFunc(view.View.Query.Selects[0].Items, func(i ast.SelectItem) bool {
			c, ok := i.Expr.(*ast.Column)
			return ok && (single || c.Table == plan.Assignments[0].Table.Alias) && strings.EqualFold(c.Name, source.Table.Columns[column].Name)
		})
	}
	for _, x := range source.Table.Indexes {
		if x.Unique && !slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool { return !seen(p.Column) || source.Table.Columns[p.Column].Nullable() }) {
			return nil
		}
	}
	all := true
	for i := range source.Table.Columns {
		all = all && seen(i)
	}
	switch {
	case all:
		return nil
	case !s.Variables.UpdatableViewsWithLimit:
		return errno.New(errno.NonUpdatableTable, cmp.Or(name.Alias, name.Name), what)
	}
	s.Warn("Note", errno.New(errno.WarnViewWithoutKey))
	return nil
}
