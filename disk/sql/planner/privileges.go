package planner

import (
	"cmp"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A Privilege is a set of operations that a statement performs on a table or a column.
type Privilege uint8

const (
	Read Privilege = 1 << iota
	Insert
	Update
	Delete
	Any  // a view exposes the column: any privilege is enough
	Star // the column was selected by * and not by name
)

// A PrivilegeChecker checks the privileges of one account.
type PrivilegeChecker interface {
	// TablePrivileges returns the privileges that apply to all columns of a table.
	TablePrivileges(source *Source) Privilege
	// CheckColumn returns an error if a privilege is missing for a column. An empty name means any column.
	CheckColumn(source *Source, name string, use Privilege) error
	// CheckLock returns an error if a table or view may not be read with FOR UPDATE.
	CheckLock(source *Source) error
	// ForView returns the checker for the tables that a view reads.
	ForView(view *Source) (PrivilegeChecker, error)
}

// deny records the first privilege error, which hides later name resolution errors.
func (p *Planner) deny(err error) {
	if p.denied == nil {
		p.denied = err
	}
}

// DeniedOr returns the recorded privilege error if there is one, and err otherwise.
func (p *Planner) DeniedOr(err error) error {
	if p.denied != nil {
		return p.denied
	}
	return err
}

// openTableError returns the error for a table that cannot be opened. A user who may not read the table does not
// learn whether it exists.
func (p *Planner) openTableError(schema, name string, err error) error {
	source := &Source{Schema: schema, Name: name}
	if p.Privileges != nil && schema != "" && p.Privileges.TablePrivileges(source)&Read == 0 {
		if refused := p.Privileges.CheckColumn(source, "", Read); refused != nil {
			return refused
		}
	}
	return err
}

// CheckColumnPrivilege returns an error if a privilege is missing for a column.
func (t *Table) CheckColumnPrivilege(column int, use Privilege) error {
	if t.checker == nil || t.Source == nil || use&^Star&^t.tablePrivileges == 0 {
		return nil
	}
	return t.checker.CheckColumn(t.Source, t.Table.Columns[column].Name, use)
}

// CheckAnyPrivilege returns an error unless the privilege is held for the table or for one of its columns.
func (t *Table) CheckAnyPrivilege(use Privilege) error {
	if t.checker == nil || t.Source == nil || use&^t.tablePrivileges == 0 {
		return nil
	}
	return t.checker.CheckColumn(t.Source, "", use)
}

// initPrivileges attaches the planner's current privilege checker to the table.
func (t *Table) initPrivileges(p *Planner) {
	if t.checker = p.Privileges; t.checker != nil && t.Source != nil {
		t.tablePrivileges = t.checker.TablePrivileges(t.Source)
	}
}

// checkUpdatePrivilege checks UPDATE on a column and, for a view, on what the column stands for in every view below it
// and in the base table.
func (t *Table) checkUpdatePrivilege(column int, base *Table, at int) error {
	if err := t.CheckAnyPrivilege(Update); err != nil && !t.planner.Session.Personality.HasRevisedPrivileges() { // MySQL 8 names the column
		return err
	}
	if err := t.CheckColumnPrivilege(column, Update); err != nil || base == t {
		return err
	}
	below := t.stepTowards(base)
	var refused error
	for i := range below.Table.Columns { // a view may expose the column under several names, each of which changes it
		if table, other, _ := below.BaseColumn(i); table == base && other == at {
			if refused = below.checkUpdatePrivilege(i, base, at); refused == nil {
				return nil
			}
		}
	}
	return cmp.Or[error](refused, errno.New(errno.NonUpdatableTable, t.Alias, "UPDATE"))
}

// checkDeletePrivilege checks DELETE on a table or, for a view, on the view, every view below it and the base table.
func (t *Table) checkDeletePrivilege(base *Table) error {
	if err := t.CheckAnyPrivilege(Delete); err != nil || base == t {
		return err
	}
	return t.stepTowards(base).checkDeletePrivilege(base)
}

// stepTowards returns the table or view, of those that a merged view names, through which it reads a base table.
func (t *Table) stepTowards(base *Table) *Table {
	for _, below := range t.mergedView.from {
		if below.baseTables().Has(base.Number) {
			return below
		}
	}
	panic("BUG: a merged view does not read its base table")
}

// checkReadPrivilege checks a table or view in FROM, whose rows are counted even if no column is read.
func (s *scope) checkReadPrivilege(t *Table) {
	p, use := s.planner, Read
	if p.QualifyNames && p.viewDepth == 0 && s.outer == nil {
		use = Any
	}
	if !s.writes {
		p.deny(t.CheckAnyPrivilege(use))
	}
}

// RequirePrivilege sets the privilege that column references need from now on.
func (t *InsertTarget) RequirePrivilege(use Privilege) { t.scope.privilege = use }

// insertPrivileges returns the privileges that an INSERT needs on the columns that it names.
func (p *Planner) insertPrivileges(q *ast.Insert) Privilege {
	if q.Update != nil && !p.Session.Personality.HasRevisedPrivileges() {
		return Insert | Update
	}
	return Insert
}

// ValuePrivileges returns the privileges that an INSERT needs on the columns that its VALUES read.
func (p *Planner) ValuePrivileges(q *ast.Insert) Privilege {
	if p.Session.Personality.HasRevisedPrivileges() {
		return Read
	}
	return p.insertPrivileges(q)
}

// CheckInsertPrivileges checks that an INSERT may assign the columns of a table or view, and that a REPLACE may delete
// its rows.
func (p *Planner) CheckInsertPrivileges(source *Source, all []disk.Column, q *ast.Insert) error {
	g, use := p.Privileges, Insert
	if q.Replace {
		use |= Delete
	}
	if g != nil && use&^g.TablePrivileges(source) != 0 {
		if err := g.CheckColumn(source, "", use); err != nil {
			return err
		}
	}
	switch {
	case g != nil && len(q.Columns) == 0 && Insert&^g.TablePrivileges(source) != 0 && p.Session.Personality.HasRevisedPrivileges(): // even VALUES () assigns every column
		for i := range all {
			if !all[i].Hidden {
				if err := g.CheckColumn(source, all[i].Name, Insert); err != nil {
					return err
				}
			}
		}
	case len(q.Columns) > 0 || q.Query != nil || len(q.Rows) > 0 && len(q.Rows[0]) > 0:
		if err := CheckColumnPrivileges(g, source, all, q.Columns, p.insertPrivileges(q)); err != nil {
			return err
		}
	}
	for i := range q.Update {
		if err := CheckColumnPrivileges(g, source, all, []*ast.Column{q.Update[i].Column}, Update); err != nil {
			return err
		}
	}
	return nil
}

// CheckColumnPrivileges checks a privilege on the named columns of a table, or on all columns if `names` is empty. The
// Update privilege allows the statement to change an existing row.
func CheckColumnPrivileges(g PrivilegeChecker, source *Source, all []disk.Column, names []*ast.Column, use Privilege) error {
	if g == nil || use&^g.TablePrivileges(source) == 0 {
		return nil
	}
	for i := range all {
		for _, n := range names {
			if strings.EqualFold(n.Name, all[i].Name) {
				if err := g.CheckColumn(source, all[i].Name, use); err != nil {
					return err
				}
			}
		}
		if len(names) == 0 && !all[i].Hidden {
			if err := g.CheckColumn(source, all[i].Name, use|Star); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkLockPrivilege checks FOR UPDATE of a table, or of the view through which the statement names it.
func (p *Planner) checkLockPrivilege(t *Table) error {
	switch {
	case p.Privileges == nil:
		return nil
	case t.view != nil:
		return p.Privileges.CheckLock(t.view.source)
	}
	return p.Privileges.CheckLock(t.Source)
}
