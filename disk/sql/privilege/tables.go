package privilege

import (
	"cmp"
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

// deletedTables returns the tables from which a DELETE removes rows. It omits a target that FROM lacks, which the
// planner reports.
func deletedTables(q *ast.Delete, schema string) []*ast.TableName {
	if !q.MultiTable {
		return q.Tables
	}
	return appendNamed(nil, q.Tables, q.From, schema)
}

// appendNamed appends the tables in FROM that the given names or aliases refer to.
func appendNamed(tables, names []*ast.TableName, from ast.TableRef, schema string) []*ast.TableName {
	switch t := from.(type) {
	case *ast.Join:
		return appendNamed(appendNamed(tables, names, t.Left, schema), names, t.Right, schema)
	case *ast.TableName:
		refersToTable := func(n *ast.TableName) bool {
			if t.Alias != "" {
				return n.Schema == "" && n.Name == t.Alias
			}
			return n.Name == t.Name && strings.EqualFold(cmp.Or(n.Schema, schema), cmp.Or(t.Schema, schema))
		}
		if slices.ContainsFunc(names, refersToTable) {
			return append(tables, t)
		}
	}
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
