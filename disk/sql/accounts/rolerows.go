package accounts

import (
	"slices"
	"strings"
)

// RoleRows returns the rows of one of information_schema's tables about the context's roles and the visible accounts.
func (r *SecurityContext) RoleRows(table string) (rows [][]any) {
	const catalog = "def"
	a, own := r.accounts, r.account()
	isDefault := func(role Name) string { return yesOrNoWord(slices.Contains(rolesOf(own, a.defaultRoles), role)) }
	isMandatory := func(role Name) string { return yesOrNoWord(slices.Contains(a.mandatory, role)) }
	addGrant := func(g *objectGrant, p Privileges, names ...any) {
		if at := strings.LastIndexByte(g.grantor, '@'); r.hasRole(g.user, g.host) {
			row := append([]any{g.grantor[:max(at, 0)], g.grantor[at+1:], g.user, g.host, catalog, g.schema, g.name}, names...)
			rows = append(rows, append(row, p.formatSet(), yesOrNoWord(g.access&GrantOption != 0)))
		}
	}
	switch table {
	case "APPLICABLE_ROLES", "ADMINISTRABLE_ROLE_AUTHORIZATIONS":
		for _, m := range a.applicableMemberships(own) {
			if m.admin || table == "APPLICABLE_ROLES" {
				rows = append(rows, []any{own.User, own.Host, m.member.User, m.member.Host, m.role.User, m.role.Host, yesOrNoWord(m.admin), isDefault(m.role), isMandatory(m.role)})
			}
		}
	case "USER_ATTRIBUTES":
		return r.attributeRows()
	case "ENABLED_ROLES":
		for _, role := range r.activeRoles {
			rows = append(rows, []any{role.User, role.Host, isDefault(role), isMandatory(role)})
		}
	case "ROLE_TABLE_GRANTS":
		for _, g := range a.tables {
			if g.access != 0 {
				addGrant(&g, g.access)
			}
		}
	case "ROLE_COLUMN_GRANTS":
		for _, g := range a.tables {
			for _, c := range g.columns {
				addGrant(&g, c.access, c.name)
			}
		}
	case "ROLE_ROUTINE_GRANTS":
		for _, g := range a.routines {
			addGrant(&g, g.access, catalog, g.schema, g.name)
		}
	}
	return rows
}

// applicableMemberships returns the memberships through which an account can get a role.
func (a *Accounts) applicableMemberships(member Name) (all []membership) {
	available := a.availableRoles(member)
	for _, mandatory := range available[len(rolesOf(member, a.memberships)):] {
		all = append(all, membership{role: mandatory, member: member})
	}
	holders := append(a.withInherited(available), member)
	for _, m := range a.memberships {
		if slices.Contains(holders, m.member) {
			all = append(all, m)
		}
	}
	return all
}

func yesOrNoWord(yes bool) string {
	if yes {
		return "YES"
	}
	return "NO"
}
