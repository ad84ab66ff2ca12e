package accounts

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// WithMandatoryRoles returns a snapshot in which every account may activate the given roles. a may be nil.
func (a *Accounts) WithMandatoryRoles(roles []Name) *Accounts {
	if a == nil || slices.Equal(a.mandatory, roles) {
		return a
	}
	a = new(*a)
	a.mandatory = roles
	return a
}

// mandatoryRoles omits the roles that do not exist, and those that would make everybody a system user.
func (a *Accounts) mandatoryRoles() []Name {
	return slices.DeleteFunc(slices.Clone(a.mandatory), func(n Name) bool { return a.find(n) == nil || a.bringsSystemUser(n) })
}

func (a *Accounts) bringsSystemUser(role Name) bool {
	return a.hasSystemUser(a.withInherited([]Name{role}))
}

// availableRoles returns the roles that an account may activate.
func (a *Accounts) availableRoles(member Name) []Name {
	roles := a.grantedRoles(member)
	for _, role := range a.mandatoryRoles() {
		if !slices.Contains(roles, role) {
			roles = append(roles, role)
		}
	}
	return roles
}

// CheckMandatoryRoles checks a new value of mandatory_roles.
func (r *SecurityContext) CheckMandatoryRoles(roles []Name) error {
	if err := r.RequireGlobalOr(Super, RoleAdmin); err != nil {
		return err
	}
	if at := slices.IndexFunc(roles, r.accounts.bringsSystemUser); at >= 0 {
		return errno.New(errno.SystemUserAsMandatoryRole, roles[at])
	}
	return nil
}

// checkGrantToMandatory refuses to give SYSTEM_USER to a mandatory role.
func (a *Accounts) checkGrantToMandatory(s *ast.Grant, by *Grantor) error {
	brings := s.Global && slices.Contains(requestedDynamic(s), SystemUser) ||
		slices.ContainsFunc(s.Roles, func(role ast.Account) bool { return a.bringsSystemUser(by.nameOf(role)) })
	for _, u := range s.Users {
		if n := by.nameOf(u.Account); brings && !s.Revoke && slices.Contains(a.withInherited(a.mandatory), n) {
			return errno.New(errno.SystemUserToMandatoryRole, n)
		}
	}
	return nil
}
