package ddl

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/deparse"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// checkInfix separates the table's name from the number in the generated name of a CHECK constraint.
const checkInfix = "_chk_"

// addChecks adds CHECK constraints. Unnamed ones are numbered after `last`, which is updated.
func (d *Builder) addChecks(last *int, checks ...ast.Check) error {
	t := &d.Table
	for _, c := range checks {
		if c.Name == "" {
			*last++
			c.Name = t.Name + checkInfix + strconv.Itoa(*last)
		}
		made := disk.CheckConstraint{Name: c.Name, Expression: d.declare(c.Expr), NotEnforced: c.NotEnforced}
		switch {
		case utf8.RuneCountInString(c.Name) > nameMax:
			return errno.New(errno.TooLongIdent, c.Name)
		case !deparse.IsCondition(c.Expr):
			return errno.New(errno.CheckNotBoolean, c.Name)
		case c.Column != "" && d.readsOtherColumn(made.Expression, c.Column):
			return errno.New(errno.CheckOtherColumn, c.Name)
		case t.Check(c.Name) >= 0:
			return errno.New(errno.CheckDupName, c.Name)
		case strings.HasPrefix(c.Name, t.Name+checkInfix):
			made.Name, made.AfterTable = c.Name[len(t.Name):], true
		default:
			d.NewCheckNames = append(d.NewCheckNames, c.Name)
		}
		t.Checks = append(t.Checks, made)
	}
	return nil
}

// RenumberChecks returns a copy of CHECK constraints with generated names, for CREATE TABLE … LIKE.
func RenumberChecks(checks []disk.CheckConstraint) []disk.CheckConstraint {
	checks = slices.Clone(checks)
	for i := range checks {
		checks[i].Name, checks[i].AfterTable = checkInfix+strconv.Itoa(i+1), true
	}
	return checks
}

// finishChecks validates the CHECK constraints, and sorts them by name.
func (d *Builder) finishChecks() error {
	t := &d.Table
	for i := range t.Checks {
		if _, err := d.finishExpression(&t.Checks[i].Expression, &inCheck, t.Checks[i].NameIn(t.Name), len(t.Columns)); err != nil {
			return err
		}
	}
	t.Checks = t.ChecksByName()
	return nil
}

// resolveConstraint turns DROP CONSTRAINT and ALTER CONSTRAINT into the clause for the constraint's kind.
func (d *Builder) resolveConstraint(c *ast.AlterSpec) error {
	if c.Kind != ast.DropConstraint && c.Kind != ast.AlterConstraint {
		return nil
	}
	var kinds []ast.AlterKind
	if at := d.Table.Index(c.Name); at >= 0 && d.Table.Indexes[at].Unique {
		kinds, c.Name = append(kinds, ast.DropKey), d.Table.Indexes[at].Name
	}
	if at := findForeignKey(d.Details.ForeignKeys, c.Name); at >= 0 {
		kinds, c.Name = append(kinds, ast.DropForeignKey), d.Details.ForeignKeys[at].Name
	}
	if d.Table.Check(c.Name) >= 0 {
		kinds = append(kinds, ast.DropCheck)
	}
	switch drops := c.Kind == ast.DropConstraint; {
	case len(kinds) == 0:
		return errno.New(errno.ConstraintNotFound, c.Name)
	case len(kinds) > 1 && drops:
		return errno.New(errno.ConstraintAmbiguous, c.Name, "DROP")
	case len(kinds) > 1:
		return errno.New(errno.ConstraintAmbiguous, c.Name, "ALTER")
	case drops:
		c.Kind = kinds[0]
	case kinds[0] != ast.DropCheck:
		return errno.New(errno.ConstraintNotEnforceable, c.Name)
	default:
		c.Kind = ast.AlterCheck
	}
	return nil
}

func (d *Builder) dropCheck(c *ast.AlterSpec) error {
	if c.Kind != ast.DropCheck {
		return nil
	}
	at := d.Table.Check(c.Name)
	if at < 0 {
		return errno.New(errno.CheckNotFound, c.Name)
	}
	d.Table.Checks = slices.Delete(d.Table.Checks, at, at+1)
	return nil
}

// alterChecks adds the new CHECK constraints of ALTER TABLE, and changes the enforcement of others.
func (d *Builder) alterChecks(changes []ast.AlterSpec) error {
	last := 0
	for _, c := range d.Table.Checks {
		if n, err := strconv.Atoi(strings.TrimPrefix(c.Name, checkInfix)); err == nil && c.AfterTable {
			last = max(last, n)
		}
	}
	return applyPasses(changes, func(c *ast.AlterSpec) error {
		if c.Kind == ast.AddCheck {
			return d.addChecks(&last, c.Check)
		}
		return d.addChecks(&last, c.Column.Checks...)
	}, d.setEnforcement)
}

func (d *Builder) setEnforcement(c *ast.AlterSpec) error {
	if c.Kind != ast.AlterCheck {
		return nil
	}
	at := d.Table.Check(c.Name)
	if at < 0 {
		return errno.New(errno.CheckNotFound, c.Name)
	}
	d.Table.Checks[at].NotEnforced = c.Check.NotEnforced
	return nil
}
