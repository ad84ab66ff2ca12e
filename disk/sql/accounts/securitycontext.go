package accounts

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A SecurityContext holds the privileges of a connection. Global privileges are fixed at login, and privileges on the
// current database are fixed when that database is selected. All other privileges reflect the current grant tables.
type SecurityContext struct {
	accounts            *Accounts
	currentSchema       string // the current database
	currentSchemaAccess Privileges
	accountsAtUse       *Accounts
	name, host          string // the account, as in CURRENT_USER()
	clientHost, ip      string // where the client connects from
	loginName           string // may differ from name, because an anonymous account matches any user
	unrestricted        bool
	hasPassword         bool       // the account has a password
	Global              Privileges // including those of the roles

	ownGlobal     Privileges
	activeRoles   []Name
	roles         []Name // the active roles, and those that they inherit
	activatesAll  bool   // definers use all their roles, not only the default ones
	wasSystemUser bool   // before the account was renamed or dropped
}

// NewSecurityContext returns the privileges of a client that has logged in to an account from a host.
func (a *Accounts) NewSecurityContext(l *Login, login, host, ip string) *SecurityContext {
	r := &SecurityContext{accounts: a, name: l.User, host: l.Host, clientHost: host, ip: ip, loginName: login}
	if l.SkipGrants {
		r.unrestricted, r.Global = true, a.globalPrivileges()
	} else if u := a.findUser(l.User, l.Host); u != nil {
		r.hasPassword = u.Password != ""
		r.RestoreSessionState(u.access, rolesOf(r.account(), a.defaultRoles))
	}
	return r
}

// WithAccounts returns a copy that uses a newer snapshot of the grant tables.
func (r *SecurityContext) WithAccounts(a *Accounts) *SecurityContext {
	now := *r
	now.accounts = a
	now.wasSystemUser = a.find(r.account()) == nil && r.Has(SystemUser)
	now.activate(r.activeRoles)
	return &now
}

// SetSchema makes a database the current one. It reports whether the grant tables have changed since the previous
// call.
func (r *SecurityContext) SetSchema(schema string) (changed bool) {
	changed = r.accountsAtUse != r.accounts
	r.currentSchema, r.currentSchemaAccess, r.accountsAtUse = schema, r.lookupSchema(schema), r.accounts
	return changed
}

// Definer returns the account as which a definer's programs and views run, or nil. If the definer is not an account
// itself, that is the account of its user name that admits its host.
func (a *Accounts) Definer(name, host string) *Login {
	if l := a.Account(name, host); l != nil {
		return l
	}
	for _, i := range a.byUser.users[name] {
		if a.matchHost(host, AddressOf(host), a.users[i].Host) {
			return &a.users[i].Login
		}
	}
	return nil
}

// AddressOf returns a definer's host if it is an IPv4 address, and otherwise "".
func AddressOf(host string) string {
	if _, ok := parseAddress(host); ok {
		return host
	}
	return ""
}

// ForDefiner returns the context in which a definer's programs and views run, or nil if it has no account.
func (r *SecurityContext) ForDefiner(name, host string) *SecurityContext {
	l := r.accounts.Definer(name, host)
	if l == nil {
		return nil
	}
	definer := r.accounts.NewSecurityContext(l, name, host, AddressOf(host))
	if r.activatesAll {
		definer.ActivateAllRoles()
	}
	return definer
}

func (r *SecurityContext) comesFrom(pattern string) bool {
	return r.accounts.matchHost(r.clientHost, r.ip, pattern)
}

// receives reports whether a grant to the context's user name, or to the anonymous user, applies. With active roles, only
// the account's own grants do.
func (r *SecurityContext) receives(user, host string) bool {
	if len(r.activeRoles) > 0 {
		return r.IsAccount(user, host)
	}
	return r.comesFrom(host)
}

// Account returns the account as user@host.
func (r *SecurityContext) Account() string { return r.name + "@" + r.host }

// IsAccount reports whether the context belongs to the given account.
func (r *SecurityContext) IsAccount(name, host string) bool {
	return r.name == name && strings.EqualFold(r.host, host)
}

// Denied returns the access error that names neither a privilege nor an object.
func (r *SecurityContext) Denied() error {
	password := "NO"
	if r.hasPassword {
		password = "YES"
	}
	return errno.New(errno.AccessDeniedError, r.name, r.host, password)
}

// DeniedSchema returns the access error for a database.
func (r *SecurityContext) DeniedSchema(schema string) error {
	return errno.New(errno.DbaccessDeniedError, r.name, r.host, schema)
}

// DeniedShowCreateSchema returns the access error of SHOW CREATE DATABASE. Like the errors for tables and columns, it
// names the client's host.
func (r *SecurityContext) DeniedShowCreateSchema(schema string) error {
	return errno.New(errno.DbaccessDeniedError, r.name, r.clientHost, schema)
}

// DeniedTable returns the access error for an operation on a table.
func (r *SecurityContext) DeniedTable(what, table string) error {
	return errno.New(errno.TableaccessDeniedError, what, r.name, r.clientHost, table)
}

// DeniedColumn returns the access error for an operation on a column.
func (r *SecurityContext) DeniedColumn(what, table, column string) error {
	return errno.New(errno.ColumnaccessDeniedError, what, r.name, r.clientHost, column, table)
}

// RequireAnyGlobal returns an error unless at least one of the global privileges is held.
func (r *SecurityContext) RequireAnyGlobal(want Privileges) error {
	if r.Global&want != 0 {
		return nil
	}
	return errno.New(errno.SpecificAccessDeniedError, want.String())
}

// OnSchema returns the privileges that apply to everything in a database.
func (r *SecurityContext) OnSchema(schema string) Privileges {
	if schema == r.currentSchema && schema != "" {
		return r.currentSchemaAccess
	}
	return r.lookupSchema(schema)
}

// lookupSchema is like OnSchema, but always consults the current grant tables.
func (r *SecurityContext) lookupSchema(schema string) Privileges {
	return r.lookupMatching(schema, matchWildcard)
}

// lookupOwn returns the privileges of the first database grant whose pattern matches schema.
func (r *SecurityContext) lookupOwn(schema string, matches func(schema, pattern string) bool) Privileges {
	if r.unrestricted || r.Global&schemaPrivileges == schemaPrivileges {
		return r.Global
	}
	a := r.accounts
	i := a.byUser.schemas.first(r.name, func(i int32) bool {
		return r.receives(a.schemas[i].user, a.schemas[i].host) && matches(schema, a.schemas[i].schema)
	})
	if i < 0 {
		return r.Global
	}
	s := &a.schemas[i]
	if s.host != "" || !a.personality.UsesHostTable() && len(a.hosts) == 0 { // a converted directory keeps its restrictions
		return r.Global | s.access
	}
	for j := range a.hosts { // an empty host in mysql.db defers to mysql.host
		if h := &a.hosts[j]; r.comesFrom(h.host) && matches(schema, h.schema) {
			return r.Global | s.access&h.access
		}
	}
	return r.Global
}

func (r *SecurityContext) findTableGrant(schema, name string) *objectGrant {
	return r.findObjectGrant(r.accounts.tables, r.accounts.byUser.tables, schema, false, func(table string) bool { return table == name })
}

// findObjectGrant returns the grant for a table or routine. The most specific host wins, and the roles add theirs.
func (r *SecurityContext) findObjectGrant(of []objectGrant, byUser userIndex, schema string, function bool, called func(name string) bool) *objectGrant {
	var best *objectGrant
	for _, i := range byUser[r.name] {
		o := &of[i]
		if o.schema != schema || !called(o.name) || o.function != function || !r.receives(o.user, o.host) {
			continue
		}
		if best == nil || r.accounts.rank(o.host) > r.accounts.rank(best.host) {
			best = o
		}
	}
	for _, role := range r.roles {
		for _, i := range byUser[role.User] {
			if o := &of[i]; o.schema == schema && called(o.name) && o.function == function && strings.EqualFold(o.host, role.Host) {
				best = best.united(o)
			}
		}
	}
	return best
}

// OnTable returns the privileges on a whole table, and those on at least one of its columns.
func (r *SecurityContext) OnTable(schema, table string) (all, some Privileges) {
	all = r.OnSchema(schema)
	if t := r.findTableGrant(schema, table); t != nil && !r.unrestricted {
		all |= t.access
		for _, c := range t.columns {
			some |= c.access
		}
	}
	return all, all | some
}

// OnColumn returns the privileges on a column.
func (r *SecurityContext) OnColumn(schema, table, name string) Privileges {
	all, _ := r.OnTable(schema, table)
	if t := r.findTableGrant(schema, table); t != nil && !r.unrestricted {
		for _, c := range t.columns {
			if strings.EqualFold(c.name, name) {
				all |= c.access
			}
		}
	}
	return all
}

// OnRoutine returns the privileges on a function or procedure.
func (r *SecurityContext) OnRoutine(schema, name string, function bool) Privileges {
	all := r.OnSchema(schema)
	if o := r.findObjectGrant(r.accounts.routines, r.accounts.byUser.routines, schema, function, func(routine string) bool { return isSameRoutine(routine, name) }); o != nil && !r.unrestricted {
		all |= o.access
	}
	return all
}

// CanSeeSchema reports whether SHOW DATABASES lists a database.
func (r *SecurityContext) CanSeeSchema(schema string) bool {
	return r.Global&ShowDatabases != 0 || r.CanUseSchema(schema)
}

// CanSeeTable reports whether any privilege is held on a table or on one of its columns.
func (r *SecurityContext) CanSeeTable(schema, table string) bool {
	_, some := r.OnTable(schema, table)
	return some&TablePrivileges != 0
}

// CanDescribe reports whether the columns of a table may be listed.
func (r *SecurityContext) CanDescribe(schema, table string) bool {
	return r.OnSchema(schema)&Select != 0 || r.findTableGrant(schema, table) != nil
}

// CanUseSchema reports whether a database may be made the current one.
func (r *SecurityContext) CanUseSchema(schema string) bool {
	if r.lookupSchema(schema)&schemaPrivileges != 0 {
		return true
	}
	a := r.accounts
	return r.hasGrantIn(a.tables, a.byUser.tables, schema) || r.hasGrantIn(a.routines, a.byUser.routines, schema)
}

func (r *SecurityContext) hasGrantIn(of []objectGrant, byUser userIndex, schema string) bool {
	for _, i := range byUser[r.name] {
		if of[i].schema == schema && r.receives(of[i].user, of[i].host) {
			return true
		}
	}
	for _, role := range r.roles {
		for _, i := range byUser[role.User] {
			if of[i].schema == schema && strings.EqualFold(of[i].host, role.Host) {
				return true
			}
		}
	}
	return false
}

// RequireGlobal returns MySQL's error if one of the global privileges is missing.
func (r *SecurityContext) RequireGlobal(want Privileges) error {
	if r.Global&want == want {
		return nil
	}
	return errno.New(errno.SpecificAccessDeniedError, (want &^ r.Global).String())
}

// RequireSchema returns an error if one of the privileges is missing on a database.
func (r *SecurityContext) RequireSchema(want Privileges, schema string) error {
	if r.OnSchema(schema)&want == want {
		return nil
	}
	return r.DeniedSchema(schema)
}

// RequireTable returns an error if one of the privileges is missing on a table.
func (r *SecurityContext) RequireTable(want Privileges, schema, table string) error {
	all, _ := r.OnTable(schema, table)
	if all&want == want {
		return nil
	}
	return r.DeniedTable((want &^ all).String(), table)
}

// RequireAnyColumn is like RequireTable, but a privilege on any column of the table is sufficient.
func (r *SecurityContext) RequireAnyColumn(want Privileges, schema, table string) error {
	_, some := r.OnTable(schema, table)
	if some&want == want {
		return nil
	}
	return r.DeniedTable((want &^ some).String(), table)
}

// RequireRoutine returns an error if one of the privileges is missing on a routine. The error names only one privilege.
func (r *SecurityContext) RequireRoutine(want Privileges, schema, name string, function bool) error {
	missing := want &^ r.OnRoutine(schema, name, function)
	for _, one := range []Privileges{Execute, AlterRoutine, GrantOption} {
		if missing&one != 0 {
			return errno.New(errno.ProcaccessDeniedError, strings.ToLower(one.String()), r.name, r.host, schema+"."+name)
		}
	}
	return nil
}
