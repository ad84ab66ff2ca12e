package accounts

import "strings"

// A GrantRow is one privilege of an account, as information_schema lists it.
type GrantRow struct {
	Grantee               string // 'user'@'host'
	Schema, Table, Column string
	Privilege             string
	Grantable             bool
}

// ListGrants returns all privileges at one level: USER, SCHEMA, TABLE or COLUMN. A user who may not read the mysql
// schema sees only their own.
func (r *SecurityContext) ListGrants(kind string) (all []GrantRow) {
	a := r.accounts
	add := func(user, host string, g GrantRow, p, grant Privileges) {
		if !r.IsAccount(user, host) && r.OnSchema("mysql")&Select == 0 {
			return
		}
		g.Grantee, g.Grantable = "'"+user+"'@'"+host+"'", grant&GrantOption != 0
		if p &^= GrantOption; p == 0 && kind == "USER" {
			g.Privilege = "USAGE"
			all = append(all, g)
		}
		for i := range privilegeNames {
			if p>>i&1 != 0 {
				g.Privilege = privilegeNames[i].name
				all = append(all, g)
			}
		}
	}
	switch kind {
	case "USER":
		for _, u := range a.users {
			add(u.User, u.Host, GrantRow{}, u.access, u.access)
			for _, g := range a.dynamic {
				if g.to == NewName(u.User, u.Host) && (r.IsAccount(u.User, u.Host) || r.OnSchema("mysql")&Select != 0) {
					all = append(all, GrantRow{Grantee: g.to.literal(), Privilege: g.privilege, Grantable: g.grantable})
				}
			}
		}
	case "SCHEMA":
		for _, s := range a.schemas {
			add(s.user, s.host, GrantRow{Schema: s.schema}, s.access, s.access)
		}
	case "TABLE":
		for _, t := range a.tables {
			add(t.user, t.host, GrantRow{Schema: t.schema, Table: t.name}, t.access, t.access)
		}
	case "COLUMN":
		for _, t := range a.tables {
			for i := range privilegeNames {
				for _, c := range t.columns {
					add(t.user, t.host, GrantRow{Schema: t.schema, Table: t.name, Column: c.name}, c.access&(1<<i), t.access)
				}
			}
		}
	}
	return all
}

// FormatColumnPrivileges lists the privileges on a column; the result is empty if there are none.
func (r *SecurityContext) FormatColumnPrivileges(schema, table, column string) string {
	p := r.OnColumn(schema, table, column) & columnPrivileges
	if p == 0 {
		return ""
	}
	return strings.ToLower(p.String())
}

// Unrestricted returns a security context with all privileges.
func (a *Accounts) Unrestricted() *SecurityContext {
	return &SecurityContext{accounts: a, unrestricted: true, Global: allPrivileges}
}
