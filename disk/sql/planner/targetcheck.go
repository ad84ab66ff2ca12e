package planner

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A subqueryTable is a table that a subquery reads.
type subqueryTable struct {
	source   *Source
	alias    string
	view     *viewReference // nil if the statement names the table itself
	buffered bool           // within a derived table
}

// A viewReference is one place where a statement names a view.
type viewReference struct {
	source *Source
	alias  string
}

// resolveBuffered resolves a derived table or a view that is not merged. Its rows are complete before the statement's first
// change, so the statement may change any table that is read by a subquery inside the derived table or view. That
// does not hold if it refers to the scope `outer`.
func (p *Planner) resolveBuffered(q *ast.Query, outer *scope) (*Query, error) {
	first := len(p.subqueryTables)
	planned, err := p.resolveQuery(q, outer)
	for i := first; i < len(p.subqueryTables) && err == nil && !planned.isCorrelated(); i++ {
		p.subqueryTables[i].buffered = true
	}
	return planned, err
}

// planBuffered is resolveBuffered followed by optimizeQuery.
func (p *Planner) planBuffered(q *ast.Query, outer *scope) (*Query, error) {
	plan, err := p.resolveBuffered(q, outer)
	if err != nil {
		return nil, err
	}
	return plan, p.optimizeQuery(plan)
}

// CheckTargetNotInSubquery rejects a target table that a subquery also reads, directly or through a merged view.
// The parameter `operation` is INSERT, UPDATE or DELETE. For INSERT only a reference with the same alias counts.
func (p *Planner) CheckTargetNotInSubquery(t *Table, operation string) error {
	for _, read := range p.subqueryTables {
		if read.source != t.Source || read.buffered || operation == "INSERT" && read.alias != t.Alias {
			continue
		}
		target := t.Alias
		if t.view != nil {
			target = t.view.alias
		}
		switch {
		case t.view == nil && read.view == nil:
		case t.view == read.view:
			return errno.New(errno.NonUpdatableTable, target, operation)
		case t.view == nil || read.view == nil || t.view.source != read.view.source:
			return errno.New(errno.ViewPreventUpdate, cmp.Or(read.view, t.view).alias, operation, target)
		}
		return errno.New(errno.UpdateTableUsed, target)
	}
	return nil
}

// SubqueryReads reports whether a subquery of the statement reads a table.
func (p *Planner) SubqueryReads(t *Table) bool {
	return slices.ContainsFunc(p.subqueryTables, func(read subqueryTable) bool { return read.source.SharesRows(t.Source) })
}
