package accounts

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
)

// SetRole executes SET ROLE.
func (r *SecurityContext) SetRole(set *ast.RoleSet) error {
	roles, err := r.accounts.selectRoles(r.account(), set)
	if err == nil {
		r.activate(roles)
	}
	return err
}

// ActivateAllRoles implements activate_all_roles_on_login, for this context and those of definers.
func (r *SecurityContext) ActivateAllRoles() {
	r.activatesAll = true
	r.activate(r.accounts.availableRoles(r.account()))
}

// activate replaces the active roles, omitting those that are no longer granted.
func (r *SecurityContext) activate(roles []Name) {
	if len(roles)+len(r.activeRoles) == 0 {
		return
	}
	a := r.accounts
	r.activeRoles = slices.DeleteFunc(a.availableRoles(r.account()), func(n Name) bool { return !slices.Contains(roles, n) })
	r.roles, r.Global = a.withInherited(r.activeRoles), r.ownGlobal
	for _, role := range r.roles {
		r.Global |= a.find(role).access
	}
	r.currentSchemaAccess = r.lookupSchema(r.currentSchema)
}

// SessionState returns what the grant tables do not determine: the account's global privileges at login, and the active
// roles.
func (r *SecurityContext) SessionState() (Privileges, []Name) { return r.ownGlobal, r.activeRoles }

// RestoreSessionState is the reverse of SessionState.
func (r *SecurityContext) RestoreSessionState(global Privileges, roles []Name) {
	r.ownGlobal, r.Global = global, global
	r.activate(roles)
}

// CurrentRole returns CURRENT_ROLE(). r may be nil.
func (r *SecurityContext) CurrentRole() string {
	if r == nil || len(r.activeRoles) == 0 {
		return "NONE"
	}
	return joinNames(r.activeRoles)
}

// hasRole reports whether a role is active, or inherited from an active one.
func (r *SecurityContext) hasRole(user, host string) bool {
	return slices.ContainsFunc(r.roles, func(n Name) bool { return n.User == user && strings.EqualFold(n.Host, host) })
}

// actsAs reports whether a name is the context's account or one of its roles.
func (r *SecurityContext) actsAs(n Name) bool {
	return r.IsAccount(n.User, n.Host) || r.hasRole(n.User, n.Host)
}

// lookupMatching returns the privileges of the account and its roles on a database.
func (r *SecurityContext) lookupMatching(schema string, matches func(schema, pattern string) bool) Privileges {
	p := r.lookupOwn(schema, matches)
	for _, role := range r.roles {
		for _, i := range r.accounts.byUser.schemas[role.User] {
			if s := &r.accounts.schemas[i]; strings.EqualFold(s.host, role.Host) && matches(schema, s.schema) {
				p |= s.access
				break
			}
		}
	}
	return p
}

// united returns the union of two grants on one object. o may be nil.
func (o *objectGrant) united(other *objectGrant) *objectGrant {
	if o == nil {
		return other
	}
	both := *o
	both.access, both.columns = o.access|other.access, slices.Concat(o.columns, other.columns)
	return &both
}
