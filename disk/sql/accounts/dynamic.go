package accounts

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// The dynamic privileges that the server checks.
const (
	BinlogAdmin           = "BINLOG_ADMIN"
	ConnectionAdmin       = "CONNECTION_ADMIN"
	FlushPrivileges       = "FLUSH_PRIVILEGES"
	FlushStatus           = "FLUSH_STATUS"
	FlushTables           = "FLUSH_TABLES"
	FlushUserResources    = "FLUSH_USER_RESOURCES"
	ReplicationSlaveAdmin = "REPLICATION_SLAVE_ADMIN"
	RoleAdmin             = "ROLE_ADMIN"
	SessionVariablesAdmin = "SESSION_VARIABLES_ADMIN"
	SetAnyDefiner         = "SET_ANY_DEFINER"
	ShowRoutine           = "SHOW_ROUTINE"
	SystemUser            = "SYSTEM_USER"
	SystemVariablesAdmin  = "SYSTEM_VARIABLES_ADMIN"
	XARecoverAdmin        = "XA_RECOVER_ADMIN"
	nonexistentDefiner    = "ALLOW_NONEXISTENT_DEFINER"
)

// dynamicPrivileges lists all that can be granted. Those without a constant permit nothing here, but dumps of accounts
// and the setup scripts of tools name them.
var dynamicPrivileges = append(strings.Fields(`APPLICATION_PASSWORD_ADMIN AUDIT_ABORT_EXEMPT AUDIT_ADMIN AUTHENTICATION_POLICY_ADMIN
	BACKUP_ADMIN BINLOG_ENCRYPTION_ADMIN CLONE_ADMIN ENCRYPTION_KEY_ADMIN FIREWALL_EXEMPT FLUSH_OPTIMIZER_COSTS GROUP_REPLICATION_ADMIN
	GROUP_REPLICATION_STREAM INNODB_REDO_LOG_ARCHIVE INNODB_REDO_LOG_ENABLE OPTIMIZE_LOCAL_TABLE PASSWORDLESS_USER_ADMIN
	PERSIST_RO_VARIABLES_ADMIN REPLICATION_APPLIER RESOURCE_GROUP_ADMIN RESOURCE_GROUP_USER SENSITIVE_VARIABLES_OBSERVER
	SERVICE_CONNECTION_ADMIN TABLE_ENCRYPTION_ADMIN TELEMETRY_LOG_ADMIN TRANSACTION_GTID_TAG`),
	BinlogAdmin, ConnectionAdmin, FlushPrivileges, FlushStatus, FlushTables, FlushUserResources, ReplicationSlaveAdmin, RoleAdmin,
	SessionVariablesAdmin, SetAnyDefiner, ShowRoutine, SystemUser, SystemVariablesAdmin, XARecoverAdmin, nonexistentDefiner)

// A dynamicGrant is a row of mysql.global_grants.
type dynamicGrant struct {
	to        Name
	privilege string
	grantable bool
}

func (g dynamicGrant) key() map[string]string {
	return map[string]string{"User": g.to.User, "Host": g.to.Host, "PRIV": g.privilege}
}

// Has reports whether the account or one of its active roles has a dynamic privilege.
func (r *SecurityContext) Has(privilege string) bool { return r.hasDynamic(privilege, false) }

func (r *SecurityContext) hasDynamic(privilege string, toGrant bool) bool {
	return r.unrestricted || r.wasSystemUser && privilege == SystemUser && !toGrant || slices.ContainsFunc(r.accounts.dynamic, func(g dynamicGrant) bool {
		return g.privilege == privilege && (g.grantable || !toGrant) && r.actsAs(g.to)
	})
}

// RequireGlobalOr returns an error unless a static privilege or one of the dynamic privileges is held.
func (r *SecurityContext) RequireGlobalOr(static Privileges, dynamic ...string) error {
	switch {
	case r.Global&static != 0 || slices.ContainsFunc(dynamic, r.Has):
		return nil
	case !r.accounts.personality.HasRoles() || len(dynamic) == 0:
		return r.RequireGlobal(static)
	}
	last := len(dynamic) - 1
	return errno.New(errno.SpecificAccessDeniedError, strings.Join(append([]string{static.String()}, dynamic[:last]...), ", ")+" or "+dynamic[last])
}

// RequireDynamic returns an error if the server has dynamic privileges, and the given one is missing.
func (r *SecurityContext) RequireDynamic(privilege string) error {
	if r.accounts.personality.HasRoles() && !r.Has(privilege) {
		return errno.New(errno.SpecificAccessDeniedError, privilege)
	}
	return nil
}

// CheckSystemUsers requires SYSTEM_USER if one of the accounts has that privilege.
func (r *SecurityContext) CheckSystemUsers(names ...Name) error {
	if r.accounts.hasSystemUser(names) {
		return r.RequireDynamic(SystemUser)
	}
	return nil
}

// CheckOwner requires SYSTEM_USER for changing an object whose definer has that privilege, or a role that has it.
func (r *SecurityContext) CheckOwner(definer Name) error {
	return r.CheckSystemUsers(r.accounts.withInherited(r.accounts.definerNames(definer.User, definer.Host))...)
}

// definerNames returns the name of a definer's account, if it has one.
func (a *Accounts) definerNames(user, host string) []Name {
	if l := a.Definer(user, host); l != nil {
		return []Name{NewName(l.User, l.Host)}
	}
	return nil
}

func (a *Accounts) hasSystemUser(names []Name) bool {
	return slices.ContainsFunc(a.dynamic, func(g dynamicGrant) bool { return g.privilege == SystemUser && slices.Contains(names, g.to) })
}

// ProtectedAccounts returns the other accounts whose connections the context may not kill, because they or their roles
// have SYSTEM_USER.
func (r *SecurityContext) ProtectedAccounts() (all []Name) {
	if r.Has(SystemUser) {
		return nil
	}
	for _, g := range r.accounts.dynamic {
		if g.privilege == SystemUser {
			all = append(all, g.to)
		}
	}
	for i := 0; i < len(all); i++ {
		for _, m := range r.accounts.memberships {
			if m.role == all[i] && !slices.Contains(all, m.member) {
				all = append(all, m.member)
			}
		}
	}
	return slices.DeleteFunc(all, func(n Name) bool { return n == r.account() })
}

// CheckDefiner checks the privilege to name an account as the definer of a view or stored program.
func (r *SecurityContext) CheckDefiner(user, host string) error {
	if r.IsAccount(user, host) {
		return nil
	}
	err := r.RequireGlobalOr(Super, SetAnyDefiner)
	if err == nil && r.accounts.findUser(user, host) == nil {
		err = r.RequireGlobalOr(Super, nonexistentDefiner)
	}
	return cmp.Or(err, r.CheckSystemUsers(r.accounts.definerNames(user, host)...))
}

func requestedDynamic(s *ast.Grant) []string {
	if s.All {
		return dynamicPrivileges
	}
	return s.Dynamic
}

// grantsOnlyDynamic reports whether a statement leaves the static privileges alone, including GRANT OPTION.
func grantsOnlyDynamic(s *ast.Grant) bool {
	return s.Dynamic != nil && s.Privileges == nil && !(s.Revoke && s.Option)
}

// checkGlobalGrant checks a GRANT or REVOKE on *.*.
func (a *Accounts) checkGlobalGrant(s *ast.Grant, by *Grantor) error {
	if !grantsOnlyDynamic(s) {
		if err := a.checkGrantor(by, s, a.globalPrivileges(), ""); err != nil || !a.personality.HasRoles() {
			return err
		}
	}
	for _, privilege := range requestedDynamic(s) {
		if !slices.Contains(dynamicPrivileges, privilege) {
			if !s.Revoke {
				return errno.New(errno.SyntaxError)
			}
			by.Warn("Warning", errno.New(errno.UnregisteredPrivilege, privilege)) // a dump may have brought it
		}
		if !by.Context.mayGrantDynamic(privilege) {
			return errno.New(errno.SpecificAccessDeniedError, "GRANT OPTION")
		}
	}
	return nil
}

func (r *SecurityContext) mayGrantDynamic(privilege string) bool {
	return r.hasDynamic(privilege, true) || r.RequireGlobal(Super|GrantOption) == nil
}

// grantDynamic returns the changes of mysql.global_grants for a GRANT or REVOKE on *.*.
func (a *Accounts) grantDynamic(s *ast.Grant, by *SecurityContext, to Name) (changes []Change) {
	if !a.personality.HasRoles() {
		return nil
	}
	for _, g := range a.dynamic {
		if s.Revoke && s.All && g.to == to {
			changes = append(changes, Change{"global_grants", g.key(), nil})
		} else if s.Revoke && s.Option && g.to == to {
			changes = append(changes, Change{"global_grants", g.key(), map[string]string{"WITH_GRANT_OPTION": "N"}})
		} else if s.OptionListed && g.to == to && by.mayGrantDynamic(g.privilege) {
			changes = append(changes, Change{"global_grants", g.key(), map[string]string{"WITH_GRANT_OPTION": "Y"}})
		}
	}
	set := map[string]string{}
	if s.Revoke {
		set = nil
	} else if s.Option {
		set["WITH_GRANT_OPTION"] = "Y"
	}
	for _, privilege := range requestedDynamic(s) {
		changes = append(changes, Change{"global_grants", dynamicGrant{to: to, privilege: privilege}.key(), set})
	}
	return changes
}
