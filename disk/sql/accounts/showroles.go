package accounts

import (
	"maps"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// ShowGrantsUsing is ShowGrants for grant tables with roles. The privileges of the given roles, or else of the active
// ones, are shown as the account's own. The parameter `own` is nil, unless the statement names no other account.
func (a *Accounts) ShowGrantsUsing(n Name, using []ast.Account, own *SecurityContext) (lines []string, err error) {
	if a.find(n) == nil {
		return nil, errno.New(errno.NonexistingGrant, n.User, n.Host)
	}
	var active, mandatory []Name
	if own != nil {
		active, mandatory = own.activeRoles, a.mandatoryRoles()
	}
	if using != nil {
		if active, err = a.selectRoles(n, &ast.RoleSet{Roles: using}); err != nil {
			return nil, err
		}
	}
	g := grantList{accounts: a, to: n, holders: append(a.withInherited(active), n)}
	g.addGlobal()
	g.addSchemas()
	g.addObjects(a.tables, "", false)
	g.addObjects(a.routines, "PROCEDURE ", false)
	g.addObjects(a.routines, "FUNCTION ", true)
	for _, p := range a.proxies {
		if NewName(p.user, p.host) == n {
			g.add("PROXY", Name{p.proxiedUser, p.proxiedHost}.String(), p.withGrant)
		}
	}
	g.addRoles(mandatory, false, "")
	g.addRoles(nil, true, " WITH ADMIN OPTION")
	return g.lines, nil
}

// A grantList collects the lines of SHOW GRANTS.
type grantList struct {
	accounts *Accounts
	to       Name
	holders  []Name // the account and its roles
	lines    []string
}

func (g *grantList) includes(user, host string) bool {
	return slices.Contains(g.holders, NewName(user, host))
}

func (g *grantList) add(privileges, object string, grantable bool) {
	line := "GRANT " + privileges + " ON " + object + " TO " + g.to.String()
	if grantable {
		line += grantOptionClause(GrantOption)
	}
	g.lines = append(g.lines, line)
}

func (g *grantList) addGlobal() {
	var static Privileges
	for _, n := range g.holders {
		static |= g.accounts.find(n).access
	}
	g.add(formatPrivileges(static, 0), "*.*", static&GrantOption != 0)
	dynamic := map[string]bool{}
	for _, d := range g.accounts.dynamic {
		if slices.Contains(g.holders, d.to) {
			dynamic[d.privilege] = dynamic[d.privilege] || d.grantable
		}
	}
	for _, grantable := range []bool{false, true} {
		if names := slices.DeleteFunc(slices.Sorted(maps.Keys(dynamic)), func(name string) bool { return dynamic[name] != grantable }); len(names) > 0 {
			g.add(strings.Join(names, ","), "*.*", grantable)
		}
	}
}

func (g *grantList) addSchemas() {
	access := map[string]Privileges{}
	for _, s := range g.accounts.schemas {
		if s.access != 0 && g.includes(s.user, s.host) {
			access[s.schema] |= s.access
		}
	}
	for _, schema := range slices.Sorted(maps.Keys(access)) {
		g.add(formatPrivileges(access[schema], schemaPrivileges), frm.QuoteIdentifier(schema)+".*", access[schema]&GrantOption != 0)
	}
}

func (g *grantList) addObjects(all []objectGrant, kind string, function bool) {
	byName := map[string]*objectGrant{}
	for i := range all {
		if o := &all[i]; o.function == function && g.includes(o.user, o.host) {
			name := frm.QuoteIdentifier(o.schema) + "." + frm.QuoteIdentifier(o.name)
			byName[name] = byName[name].united(o)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		shown, columns := objectGrant{access: byName[name].access}, map[string]Privileges{}
		for _, c := range byName[name].columns {
			columns[c.name] |= c.access
		}
		for _, column := range slices.Sorted(maps.Keys(columns)) {
			shown.columns = append(shown.columns, columnGrant{frm.QuoteIdentifier(column), columns[column]})
		}
		g.add(shown.formatPrivileges(), kind+name, shown.access&GrantOption != 0)
	}
}

func (g *grantList) addRoles(roles []Name, admin bool, clause string) {
	for _, m := range g.accounts.memberships {
		if m.admin == admin && (m.member == g.to || admin && slices.Contains(g.holders, m.member)) {
			roles = append(roles, m.role)
		}
	}
	if len(roles) > 0 {
		g.lines = append(g.lines, "GRANT "+joinNames(roles)+" TO "+g.to.String()+clause)
	}
}
