package privilege

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// A Checker checks the privileges of one security context in the current database.
type Checker struct {
	*accounts.SecurityContext
	Schema      string
	Personality personality.Personality
	// FindView returns a view, or nil if the name is not a view. It fails if a read error leaves that unknown.
	FindView func(schema, name string) (*planner.Source, error)
	// IsTemporary reports whether a name is a temporary table of the session.
	IsTemporary func(schema, name string) bool

	outerView *planner.Source // the outermost view through which the tables are accessed
}

const infoSchemaName = "information_schema"

var accessPrivileges = []struct {
	use  planner.Privilege
	need accounts.Privileges
}{
	{planner.Read, accounts.Select}, {planner.Insert, accounts.Insert}, {planner.Update, accounts.Update}, {planner.Delete, accounts.Delete},
}

func privilegesFor(use planner.Privilege) (p accounts.Privileges) {
	for _, u := range accessPrivileges {
		if use&u.use != 0 {
			p |= u.need
		}
	}
	return p
}

// fullAccess is the access to tables that need no privileges.
const fullAccess = planner.Read | planner.Insert | planner.Update | planner.Delete

// needsNoPrivileges reports whether a table is open to all users.
func (g *Checker) needsNoPrivileges(schema, _ string) bool {
	return strings.EqualFold(schema, infoSchemaName) || schema == "performance_schema" && g.Personality.HasVariableTables()
}

// ownsTable reports whether a name needs no privileges, because it is a temporary table. It is only for statements in
// which such a table hides the permanent one. It never does inside a view.
func (g *Checker) ownsTable(schema, name string) bool {
	return g.Personality.HasRevisedPrivileges() && g.outerView == nil && g.IsTemporary(g.resolveSchema(schema), name)
}

// withoutOwn omits the tables that ownsTable reports.
func (g *Checker) withoutOwn(tables ...*ast.TableName) []*ast.TableName {
	owns := func(t *ast.TableName) bool { return g.ownsTable(t.Schema, t.Name) }
	if !slices.ContainsFunc(tables, owns) {
		return tables
	}
	return slices.DeleteFunc(slices.Clone(tables), owns)
}

// CheckLock checks that a table or view may be read with FOR UPDATE.
func (g *Checker) CheckLock(source *planner.Source) error {
	if !g.Personality.HasRevisedPrivileges() || g.outerView != nil || g.TablePrivileges(source) == fullAccess {
		return nil
	}
	if _, some := g.OnTable(source.Schema, source.Name); some&(accounts.Update|accounts.Delete|accounts.LockTables) == 0 {
		return g.DeniedTable("SELECT with locking clause", source.Name)
	}
	return nil
}

// TablePrivileges returns the access that is allowed to all columns of a table.
func (g *Checker) TablePrivileges(source *planner.Source) (use planner.Privilege) {
	if g.needsNoPrivileges(source.Schema, source.Name) || g.ownsTable(source.Schema, source.Name) {
		return fullAccess
	}
	all, _ := g.OnTable(source.Schema, source.Name)
	for _, u := range accessPrivileges {
		if all&u.need != 0 {
			use |= u.use
		}
	}
	return use
}

// CheckColumn returns an error if a column may not be accessed in this way; an empty name means any column. If the
// column is accessed through a view, the error says only that the view cannot be used.
func (g *Checker) CheckColumn(source *planner.Source, name string, use planner.Privilege) error {
	want := privilegesFor(use)
	all, have := g.OnTable(source.Schema, source.Name)
	if name != "" {
		have = g.SecurityContext.OnColumn(source.Schema, source.Name, name)
	}
	switch {
	case use&planner.Any != 0:
		return g.checkAnyAccess(source, name, have, use)
	case have&want == want:
		return nil
	case g.outerView != nil:
		return errno.New(errno.ViewInvalid, g.outerView.Schema, g.outerView.Name)
	case name == "" || use&planner.Star != 0:
		return g.DeniedTable((want &^ all).String(), source.Name)
	}
	return g.DeniedColumn((want &^ all).String(), source.Name, name)
}

// checkAnyAccess checks a column that a view selects, which requires at least one privilege on the column.
func (g *Checker) checkAnyAccess(source *planner.Source, name string, have accounts.Privileges, use planner.Privilege) error {
	switch {
	case have&anyDML != 0, g.needsNoPrivileges(source.Schema, source.Name):
		return nil
	case use&planner.Star != 0:
		return g.DeniedTable("ANY", source.Name)
	}
	return g.DeniedColumn("ANY", source.Name, name)
}

// ForView returns the checker for a view's underlying tables, with the privileges of its definer or of the invoker.
func (g *Checker) ForView(view *planner.Source) (planner.PrivilegeChecker, error) {
	switch below := g.insideView(view); {
	case below.SecurityContext != nil:
		return below, nil
	case g.Global&accounts.Super == 0:
		return nil, g.Denied()
	}
	definer := view.View.Definition.Definer
	return nil, errno.New(errno.NoSuchUser, definer.User, definer.Host)
}

// insideView is like ForView, but returns a checker without a security context if the definer does not exist.
func (g *Checker) insideView(view *planner.Source) *Checker {
	below := *g
	if below.outerView == nil {
		below.outerView = view
	}
	if d := view.View.Definition; d != nil && d.Security != 0 {
		below.SecurityContext = g.ForDefiner(d.Definer.User, d.Definer.Host)
	}
	return &below
}

// CheckSchemaAccess returns an error unless some privilege is held in a database.
func (g *Checker) CheckSchemaAccess(schema string) error {
	if g.needsNoPrivileges(schema, "") || g.CanUseSchema(schema) {
		return nil
	}
	return g.DeniedSchema(schema)
}

// UseSchema makes a database the current one. It calls the callback `stale` if the grant tables have changed since the
// previous call, because cached plans were authorized with other privileges.
func (g *Checker) UseSchema(schema string, stale func()) error {
	err := g.CheckSchemaAccess(schema)
	if err == nil && g.SecurityContext.SetSchema(schema) {
		stale()
	}
	return err
}
