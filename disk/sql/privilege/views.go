package privilege

import (
	"cmp"

	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// A viewUse is a view together with the account that names it.
type viewUse struct{ schema, name, account string }

// A viewSearch is the state of anyView.
type viewSearch struct {
	seen   map[viewUse]bool
	unread error // the read error that has ended the search; anyView then returns true
}

// anyView reports whether the callback accepts the view that t names, or a view at any depth below it. The callback also
// receives the checker for the view's tables. If the definer does not exist, that of the view's user takes its place.
func (g *Checker) anyView(t *ast.TableName, search *viewSearch, accept func(view *planner.Source, inside *Checker) bool) bool {
	use := viewUse{g.resolveSchema(t.Schema), t.Name, g.Account()}
	if search.seen[use] {
		return false
	}
	search.seen[use] = true
	view, err := g.FindView(use.schema, use.name)
	if view == nil {
		search.unread = cmp.Or(search.unread, err)
		return err != nil
	}
	inside := g.insideView(view)
	if inside.Schema = view.View.Schema; inside.SecurityContext == nil {
		inside.SecurityContext = g.SecurityContext
	}
	return accept(view, inside) || ast.Find(view.View.Query, func(below *ast.TableName) bool { return inside.anyView(below, search, accept) })
}

// checkLockedViews checks that the session or a view's definer may lock each table that LOCK TABLES locks through the view.
func (g *Checker) checkLockedViews(tables []*ast.TableName) error {
	if !g.Personality.HasRevisedPrivileges() {
		return nil
	}
	mayNotLock := func(view *planner.Source, inside *Checker) bool {
		return ast.Find(view.View.Query, func(t *ast.TableName) bool {
			named := *t
			named.Schema = inside.resolveSchema(t.Schema)
			return !inside.needsNoPrivileges(named.Schema, t.Name) && inside.checkLockTables(t) != nil && g.checkLockTables(&named) != nil
		})
	}
	search := &viewSearch{seen: map[viewUse]bool{}}
	for _, t := range tables {
		if g.anyView(t, search, mayNotLock) {
			return cmp.Or[error](search.unread, errno.New(errno.ViewInvalid, g.resolveSchema(t.Schema), t.Name))
		}
	}
	return nil
}

// checkExplain requires, for each view at any depth, either SHOW VIEW on the view or SELECT on its underlying tables.
func (g *Checker) checkExplain(q *ast.Explain) error {
	if err := g.checkSelect(q.Query); err != nil {
		return err
	}
	if q.Change != nil {
		if err := g.CheckStatement(q.Change); err != nil {
			return err
		}
	}
	isUnreadable := func(t *ast.TableName) bool {
		return g.ownsTable(t.Schema, t.Name) || g.requireOnAnyColumn(accounts.Select, t) != nil
	}
	hidesTables := func(view *planner.Source, _ *Checker) bool {
		all, _ := g.OnTable(view.Schema, view.Name)
		return all&accounts.ShowView == 0 && ast.Find(view.View.Query, isUnreadable)
	}
	search := &viewSearch{seen: map[viewUse]bool{}}
	if ast.Find(q, func(t *ast.TableName) bool {
		return (q.Change != nil || !isUnreadable(t)) && g.anyView(t, search, hidesTables)
	}) {
		return cmp.Or[error](search.unread, errno.New(errno.ViewNoExplain))
	}
	return nil
}
