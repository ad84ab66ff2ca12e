package privilege

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
)

// checkSelect requires SELECT on every table in FROM, or on some of its columns, so that a user without that privilege
// cannot learn which tables exist. The planner checks the tables of subqueries.
func (g *Checker) checkSelect(q *ast.Query, but ...*ast.TableName) error {
	if q == nil || g.Global&accounts.Select != 0 {
		return nil
	}
	return g.checkSelectFrom(&ast.DerivedTable{Query: q}, but...)
}

func (g *Checker) checkSelectFrom(from ast.TableRef, but ...*ast.TableName) error {
	return eachTable(from, func(t *ast.TableName) error {
		if slices.Contains(but, t) {
			return nil
		}
		return g.requireOnAnyColumn(accounts.Select, t)
	})
}

// updatedTables returns the tables whose columns an UPDATE sets.
func updatedTables(q *ast.Update) (changed []*ast.TableName) {
	var all []*ast.TableName
	eachTable(q.From, func(t *ast.TableName) error {
		all = append(all, t)
		return nil
	})
	for _, t := range all {
		for i := range q.Set {
			name := q.Set[i].Column.Table
			if len(all) == 1 || name == "" || strings.EqualFold(name, t.Alias) || t.Alias == "" && strings.EqualFold(name, t.Name) {
				changed = append(changed, t)
				break
			}
		}
	}
	return changed
}

// resolveAliases returns the tables in FROM that the given names or aliases refer to.
func resolveAliases(names []*ast.TableName, from ast.TableRef) (tables []*ast.TableName) {
	eachTable(from, func(t *ast.TableName) error {
		called := func(n *ast.TableName) bool {
			return n.Schema == "" && strings.EqualFold(n.Name, t.Alias) || t.Alias == "" && strings.EqualFold(n.Name, t.Name) && (n.Schema == "" || n.Schema == t.Schema)
		}
		if slices.ContainsFunc(names, called) {
			tables = append(tables, t)
		}
		return nil
	})
	return tables
}

// eachTable calls f with every table that a part of FROM names.
func eachTable(from ast.TableRef, f func(t *ast.TableName) error) error {
	switch r := from.(type) {
	case *ast.TableName:
		if r != nil {
			return f(r)
		}
	case *ast.Join:
		if err := eachTable(r.Left, f); err != nil {
			return err
		}
		return eachTable(r.Right, f)
	case *ast.DerivedTable:
		for _, s := range r.Query.Selects {
			if err := eachTable(s.From, f); err != nil {
				return err
			}
		}
	}
	return nil
}
