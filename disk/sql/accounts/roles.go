package accounts

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A membership is a row of mysql.role_edges or mysql.default_roles.
type membership struct {
	role, member Name
	admin        bool // WITH ADMIN OPTION
}

func (m membership) edgeKey() map[string]string {
	return map[string]string{"FROM_HOST": m.role.Host, "FROM_USER": m.role.User, "TO_HOST": m.member.Host, "TO_USER": m.member.User}
}

func (m membership) defaultKey() map[string]string {
	return map[string]string{"DEFAULT_ROLE_HOST": m.role.Host, "DEFAULT_ROLE_USER": m.role.User, "Host": m.member.Host, "User": m.member.User}
}

func rolesOf(member Name, among []membership) (roles []Name) {
	for _, m := range among {
		if m.member == member {
			roles = append(roles, m.role)
		}
	}
	return roles
}

// grantedRoles returns the roles that are granted to an account itself.
func (a *Accounts) grantedRoles(member Name) (roles []Name) {
	for _, i := range a.byUser.memberships[member.User] {
		if m := &a.memberships[i]; m.member == member {
			roles = append(roles, m.role)
		}
	}
	return roles
}

// withInherited returns the existing roles of a list, and all roles that are granted to them at any depth.
func (a *Accounts) withInherited(roles []Name) (all []Name) {
	for pending := slices.Clone(roles); len(pending) > 0; pending = pending[1:] {
		if n := pending[0]; !slices.Contains(all, n) && a.find(n) != nil {
			all, pending = append(all, n), append(pending, a.grantedRoles(n)...)
		}
	}
	return all
}

// membershipRows returns the selected rows of both role tables.
func (a *Accounts) membershipRows(selected func(membership) bool) (rows []Change) {
	for _, m := range a.memberships {
		if selected(m) {
			rows = append(rows, Change{Table: "role_edges", Key: m.edgeKey()})
		}
	}
	for _, m := range a.defaultRoles {
		if selected(m) {
			rows = append(rows, Change{Table: "default_roles", Key: m.defaultKey()})
		}
	}
	return rows
}

// memberRows returns the rows that give a role to its members.
func (a *Accounts) memberRows(role Name) []Change {
	return a.membershipRows(func(m membership) bool { return m.role == role })
}

// selectRoles returns the roles of an account that a clause selects.
func (a *Accounts) selectRoles(member Name, set *ast.RoleSet) (named []Name, err error) {
	granted := a.availableRoles(member)
	for _, role := range set.Roles {
		n := nameOf(role, member)
		if !set.All && !slices.Contains(granted, n) {
			return nil, errno.New(errno.RoleNotGranted, n, member)
		}
		named = append(named, n)
	}
	if set.Default {
		named = rolesOf(member, a.defaultRoles)
	}
	return slices.DeleteFunc(granted, func(n Name) bool { return slices.Contains(named, n) == set.All }), nil
}

func (a *Accounts) setDefaultRoles(member Name, set *ast.RoleSet, assumed bool) ([]Change, error) {
	roles, err := a.selectRoles(member, set)
	if err != nil && assumed {
		for _, role := range set.Roles {
			roles = append(roles, nameOf(role, member))
		}
		err = nil
	}
	changes := []Change{{Table: "default_roles", Key: accountKey(member.User, member.Host)}}
	for _, role := range roles {
		changes = append(changes, Change{"default_roles", membership{role: role, member: member}.defaultKey(), map[string]string{}})
	}
	return changes, err
}

// initialRoles grants the default roles of CREATE USER. The set may be nil.
func (a *Accounts) initialRoles(member Name, set *ast.RoleSet, by *Grantor) (changes []Change, err error) {
	if set == nil {
		return nil, nil
	}
	for _, role := range set.Roles {
		m := membership{role: by.nameOf(role), member: member}
		if err := by.Context.checkRoleAdmin(m.role); err != nil {
			return nil, err
		}
		if a.find(m.role) == nil {
			return nil, errno.New(errno.UserDoesNotExist, m.role)
		}
		changes = append(changes, Change{"role_edges", m.edgeKey(), map[string]string{}}, Change{"default_roles", m.defaultKey(), map[string]string{}})
	}
	return changes, nil
}

// checkRoleAdmin checks the privilege to grant and revoke a role.
func (r *SecurityContext) checkRoleAdmin(role Name) error {
	administers := func(m membership) bool { return m.admin && m.role == role && r.actsAs(m.member) }
	if r.RequireGlobalOr(Super, RoleAdmin) != nil && !slices.ContainsFunc(r.accounts.memberships, administers) {
		return errno.New(errno.SpecificAccessDeniedError, "WITH ADMIN, ROLE_ADMIN, SUPER")
	}
	return r.CheckSystemUsers(r.accounts.withInherited([]Name{role})...)
}

// grantRoles returns the changes for a GRANT or REVOKE of roles.
func (a *Accounts) grantRoles(s *ast.Grant, by *Grantor) (changes []Change, err error) {
	for _, role := range s.Roles {
		if err := by.Context.checkRoleAdmin(by.nameOf(role)); err != nil {
			return nil, err
		}
	}
	for _, u := range s.Users {
		for _, role := range s.Roles {
			m := membership{role: by.nameOf(role), member: by.nameOf(u.Account)}
			switch {
			case a.find(m.member) == nil || m.member.User == "":
				return nil, errno.New(errno.UnknownAuthID, m.member)
			case a.find(m.role) == nil && s.IfExists:
				by.Warn("Warning", errno.New(errno.UnknownAuthID, m.role))
			case a.find(m.role) == nil || m.role.User == "":
				return nil, errno.New(errno.UnknownAuthID, m.role)
			case s.Revoke && slices.Contains(a.mandatory, m.role):
				if !s.IfExists {
					return nil, errno.New(errno.MandatoryRole, m.role)
				}
				by.Warn("Warning", errno.New(errno.MandatoryRole, m.role))
			case s.Revoke:
				changes = append(changes, a.membershipRows(func(old membership) bool { return old.role == m.role && old.member == m.member })...)
			case slices.Contains(a.withInherited([]Name{m.role}), m.member):
				return nil, errno.New(errno.RoleGrantedToItself, m.member, m.role)
			case s.Option:
				changes = append(changes, Change{"role_edges", m.edgeKey(), map[string]string{"WITH_ADMIN_OPTION": "Y"}})
			default:
				changes = append(changes, Change{"role_edges", m.edgeKey(), map[string]string{}})
			}
		}
	}
	return changes, nil
}
