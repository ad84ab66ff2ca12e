package accounts

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// Grant returns the changes for GRANT or REVOKE. The caller must apply them even if there is an error, because they
// belong to the accounts that did not fail. A MySQL slave changes those accounts too.
func (a *Accounts) Grant(s *ast.Grant, by *Grantor) (changes []Change, err error) {
	var one func(name, host string) ([]Change, error)
	if err := a.checkGrantToMandatory(s, by); err != nil {
		return nil, err
	}
	if s.IgnoreUnknown {
		s = a.withoutUnknownUsers(s, by)
	}
	switch {
	case s.Roles != nil:
		return a.grantRoles(s, by)
	case s.Dynamic != nil && !s.Global:
		return nil, errno.New(errno.IllegalPrivilegeLevel, s.Dynamic[0])
	case s.Proxy != nil:
		if err := a.checkGrantProxy(by, s.Proxy.User, strings.ToLower(s.Proxy.Host)); err != nil && !s.Proxy.Current {
			return nil, err
		}
		if err := by.Context.RequireGlobal(GrantOption); s.Option && err != nil { // the grantee gets the global GRANT OPTION too
			return nil, err
		}
		one = func(name, host string) ([]Change, error) { return a.grantProxy(s, by, name, host) }
	case s.RevokesEverything():
		return a.revokeAll(s, by)
	default:
		if one, err = a.resolveGrantLevel(s, by); err != nil {
			return nil, err
		}
	}
	for i := range s.Users {
		u := &s.Users[i]
		name, host := by.resolveAccount(u.Account)
		more, failed := a.grantUser(s, by, u, name, host)
		if failed == nil {
			changes = append(changes, more...)
			more, failed = one(name, host)
			if missing, ok := failed.(*errno.Error); ok && s.IfExists {
				by.Warn("Warning", missing)
				continue
			}
		}
		if failed == nil {
			changes = append(changes, more...)
		} else if err == nil {
			err = failed
		}
	}
	return changes, err
}

func (a *Accounts) withoutUnknownUsers(s *ast.Grant, by *Grantor) *ast.Grant {
	known := *s
	known.Users = nil
	for _, u := range s.Users {
		if a.find(by.nameOf(u.Account)) != nil {
			known.Users = append(known.Users, u)
		} else {
			by.Warn("Warning", errno.New(errno.UserDoesNotExist, u.Account.User))
		}
	}
	return &known
}

// resolveGrantLevel determines the level of a grant, checks that it is allowed, and returns the function that
// applies it to one account.
func (a *Accounts) resolveGrantLevel(s *ast.Grant, by *Grantor) (func(name, host string) ([]Change, error), error) {
	schema := s.Schema
	if schema == "" {
		schema = by.Schema
	}
	if schema == "" && !s.Global {
		return nil, errno.New(errno.NoDbError)
	}
	switch {
	case s.AllObjects && s.Kind.IsRoutine():
		return nil, errno.New(errno.IllegalGrantForTable)
	case s.Global:
		return func(name, host string) ([]Change, error) {
			return a.grantDynamic(s, by.Context, NewName(name, host)), nil
		}, a.checkGlobalGrant(s, by)
	case s.AllObjects:
		schema = strings.TrimRight(fmt.Sprintf("%.64s", schema), " ") // the check must see the name that mysql.db stores
		wanted := requestedPrivileges(s, schemaPrivileges)
		if wanted&^schemaPrivileges != 0 {
			return nil, errno.New(errno.WrongUsage, "DB GRANT", "GLOBAL PRIVILEGES")
		}
		return func(name, host string) ([]Change, error) {
			return a.grantSchema(s, wanted, schema, name, host)
		}, a.checkGrantor(by, s, schemaPrivileges, schema)
	case s.Kind.IsRoutine():
		wanted, function := requestedPrivileges(s, routinePrivileges), s.Kind == ast.GrantOnFunction
		if wanted&^routinePrivileges != 0 {
			return nil, errno.New(errno.IllegalGrantForTable)
		}
		if err := by.Context.RequireRoutine(wanted|GrantOption, schema, s.Name, function); err != nil {
			return nil, err
		}
		if !s.Revoke && !by.AssumesObjects && !by.RoutineExists(schema, s.Name, function) {
			return nil, errno.New(errno.SpDoesNotExist, "FUNCTION or PROCEDURE", s.Name)
		}
		return func(name, host string) ([]Change, error) {
			return a.grantRoutine(s, by, wanted, schema, name, host)
		}, nil
	}
	return func(name, host string) ([]Change, error) { return a.grantTable(s, by, schema, name, host) }, a.checkTableGrant(s, by, schema)
}

// requestedPrivileges returns the privileges that a statement names, except column privileges.
func requestedPrivileges(s *ast.Grant, all Privileges) (p Privileges) {
	if s.All {
		p = all &^ GrantOption
	}
	for _, one := range s.Privileges {
		if one.Columns == nil {
			p |= privilegeByName(one.Name)
		}
	}
	if s.Option {
		p |= GrantOption
	}
	return p
}

// checkGrantor checks that the grantor holds the privileges and GRANT OPTION on a database, or globally if schema is
// empty.
func (a *Accounts) checkGrantor(by *Grantor, s *ast.Grant, all Privileges, schema string) error {
	want := requestedPrivileges(s, all) | GrantOption
	r := by.Context
	if schema != "" { // the name is a pattern, and the grantor needs the privileges on every matching database
		if r.lookupMatching(schema, coversPattern)&want != want {
			return r.DeniedSchema(schema)
		}
		return nil
	}
	if r.Global&want == want {
		return nil
	}
	return r.Denied()
}

func (a *Accounts) checkTableGrant(s *ast.Grant, by *Grantor, schema string) error {
	wanted := requestedPrivileges(s, TablePrivileges)
	if wanted&^TablePrivileges != 0 {
		return errno.New(errno.IllegalGrantForTable)
	}
	if s.Revoke || by.AssumesObjects { // privileges outlive their table and its columns
		return by.checkHoldsOnTable(s, wanted|GrantOption, schema)
	}
	if !by.Context.CanSeeTable(schema, s.Name) { // the error must not reveal which tables and columns exist
		return by.checkHoldsOnTable(s, wanted|GrantOption, schema)
	}
	names, exists := by.Columns(schema, s.Name)
	if !exists && wanted&Create == 0 {
		return errno.New(errno.NoSuchTable, schema, s.Name)
	}
	for _, one := range s.Privileges {
		for _, column := range one.Columns {
			if !slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, column) }) {
				return errno.New(errno.BadFieldError, column, s.Name)
			}
		}
	}
	return by.checkHoldsOnTable(s, wanted|GrantOption, schema)
}

// checkHoldsOnTable checks that the grantor holds the table and column privileges that it grants.
func (g *Grantor) checkHoldsOnTable(s *ast.Grant, wanted Privileges, schema string) error {
	all, some := g.Context.OnTable(schema, s.Name)
	missing := wanted &^ some
	for _, one := range s.Privileges {
		if p := privilegeByName(one.Name); len(one.Columns) > 0 && some&p == 0 {
			missing |= p
		}
	}
	if missing == 0 && !s.Revoke {
		missing = wanted &^ all
	}
	if missing != 0 {
		return g.Context.DeniedTable(missing.String(), s.Name)
	}
	for _, one := range s.Privileges {
		for _, column := range one.Columns {
			if p := privilegeByName(one.Name); g.Context.OnColumn(schema, s.Name, column)&p == 0 {
				return g.Context.DeniedColumn(p.String(), s.Name, column)
			}
		}
	}
	return nil
}

// checkCreateOrIdentify checks that GRANT may create an account, or set the password of another user's account.
func (g *Grantor) checkCreateOrIdentify(u *ast.User, old *userRow) error {
	r := g.Context
	switch {
	case old == nil && (r.Global&CreateUser == 0 || g.SafeCreate) && r.RequireTable(Insert, "mysql", "user") != nil:
		return errno.New(errno.CantCreateUserWithGrant)
	case old != nil && u.Password != nil && !r.IsAccount(old.User, old.Host) && r.OnSchema("mysql")&Update == 0:
		return r.DeniedSchema("mysql")
	}
	return nil
}

// checkGrantProxy checks that the grantor may grant PROXY on an account. The account must be the grantor's own, or one
// on which the grantor has PROXY WITH GRANT OPTION.
func (a *Accounts) checkGrantProxy(g *Grantor, as, from string) error {
	r := g.Context
	if r.unrestricted || r.IsAccount(as, from) {
		return nil
	}
	for _, p := range a.proxies {
		if p.withGrant && (p.user == "" || p.user == r.name) && r.comesFrom(p.host) &&
			(p.proxiedUser == "" || p.proxiedUser == as) && (p.proxiedHost == "" || matchWildcard(from, strings.ToLower(p.proxiedHost))) {
			return nil
		}
	}
	return errno.New(errno.AccessDeniedNoPasswordError, r.loginName, r.clientHost)
}

// grantUser changes the account's row in mysql.user: GRANT may create the account, and set its password and options.
func (a *Accounts) grantUser(s *ast.Grant, by *Grantor, u *ast.User, name, host string) ([]Change, error) {
	old := a.findUser(name, host)
	if s.Revoke && old == nil {
		return nil, errno.New(errno.NonexistingGrant, name, host)
	}
	if s.Revoke && !s.Global {
		return nil, nil
	}
	if old == nil && !a.personality.GrantCreatesUsers() {
		return nil, errno.New(errno.CantCreateUserWithGrant)
	}
	if u.Plugin != "" && old != nil {
		return nil, errno.New(errno.GrantPluginUserExists, name)
	}
	if err := by.checkCreateOrIdentify(u, old); err != nil {
		return nil, err
	}
	if old == nil && by.NoAutoCreate && len(u.Password) == 0 && u.Plugin == "" {
		return nil, errno.New(errno.PasswordNoMatch)
	}
	set, err := by.authColumns(u)
	if err != nil {
		return nil, err
	}
	if s.Global && s.Proxy == nil && !grantsOnlyDynamic(s) {
		setPrivilegeColumns(set, requestedPrivileges(s, a.globalPrivileges()), s.Revoke)
	}
	if s.Proxy != nil && s.Option {
		set["Grant_priv"] = "Y"
	}
	setOptionColumns(set, s.Limits, s.TLS)
	if old != nil {
		host = old.Host
		if len(set) == 0 {
			return nil, nil
		}
	}
	return []Change{{"user", accountKey(name, host), set}}, nil
}

// setPrivilegeColumns sets the privilege columns in a row of mysql.user or mysql.db.
func setPrivilegeColumns(set map[string]string, p Privileges, revoke bool) {
	for i := range privilegeNames {
		if p>>i&1 == 0 {
			continue
		}
		set[privilegeNames[i].column] = "Y"
		if revoke {
			set[privilegeNames[i].column] = "N"
		}
	}
}

func (a *Accounts) grantSchema(s *ast.Grant, wanted Privileges, db, name, host string) ([]Change, error) {
	row := schemaGrant{host: host, user: name, schema: db}
	exists := false
	for _, old := range a.schemas {
		if old.user == name && old.schema == db && strings.EqualFold(old.host, host) {
			row, exists = old, true
		}
	}
	if s.Revoke {
		if !exists {
			return nil, errno.New(errno.NonexistingGrant, name, host)
		}
		if row.access&^wanted == 0 {
			return []Change{{"db", row.key(), nil}}, nil
		}
	}
	set := map[string]string{}
	setPrivilegeColumns(set, wanted, s.Revoke)
	if len(set) == 0 {
		return nil, nil
	}
	return []Change{{"db", row.key(), set}}, nil
}

// grantOrRevoke adds or removes privileges.
func grantOrRevoke(old, p Privileges, revoke bool) Privileges {
	if revoke {
		return old &^ p
	}
	return old | p
}

func findGrant(of []objectGrant, db, name, host string, function bool, called func(name string) bool) *objectGrant {
	for i := range of {
		o := &of[i]
		if o.user == name && o.schema == db && called(o.name) && strings.EqualFold(o.host, host) && o.function == function {
			return o
		}
	}
	return nil
}

func (a *Accounts) grantRoutine(s *ast.Grant, by *Grantor, wanted Privileges, db, name, host string) ([]Change, error) {
	function := s.Kind == ast.GrantOnFunction
	row := findGrant(a.routines, db, name, host, function, func(routine string) bool { return isSameRoutine(routine, s.Name) })
	if row == nil {
		if s.Revoke {
			return nil, errno.New(errno.NonexistingProcGrant, name, host, s.Name)
		}
		row = &objectGrant{host: host, user: name, schema: db, name: s.Name, function: function}
	}
	access := grantOrRevoke(row.access, wanted, s.Revoke)
	if access == 0 {
		return []Change{{"procs_priv", row.key("Routine_name"), nil}}, nil
	}
	return []Change{{"procs_priv", row.key("Routine_name"), map[string]string{"Proc_priv": access.formatSet(), "Grantor": by.String()}}}, nil
}

// grantTable changes table and column privileges. The latter are stored in columns_priv and summarized in
// tables_priv.
func (a *Accounts) grantTable(s *ast.Grant, by *Grantor, db, name, host string) (changes []Change, err error) {
	row := findGrant(a.tables, db, name, host, false, func(table string) bool { return table == s.Name })
	if row == nil {
		if s.Revoke {
			return nil, errno.New(errno.NonexistingTableGrant, name, host, s.Name)
		}
		row = &objectGrant{host: host, user: name, schema: db, name: s.Name}
	}
	given := requestedPrivileges(s, TablePrivileges)
	columns := map[string]Privileges{}
	for _, c := range row.columns {
		columns[c.name] = c.access
	}
	before := maps.Clone(columns)
	for _, one := range s.Privileges {
		for _, c := range one.Columns {
			for known := range columns {
				if strings.EqualFold(known, c) {
					c = known
				}
			}
			if s.Revoke && before[c] == 0 {
				return nil, errno.New(errno.NonexistingTableGrant, name, host, s.Name)
			}
			columns[c] = grantOrRevoke(columns[c], privilegeByName(one.Name), s.Revoke)
		}
	}
	var ofSome Privileges
	for _, c := range slices.Sorted(maps.Keys(columns)) {
		if s.Revoke { // revoking a table privilege also revokes it on the columns
			columns[c] &^= given
		}
		ofSome |= columns[c]
		if columns[c] == before[c] {
			continue
		}
		change := Change{"columns_priv", row.columnKey(c), nil}
		if columns[c] != 0 {
			change.Set = map[string]string{"Column_priv": columns[c].formatSet()}
		}
		changes = append(changes, change)
	}
	access := grantOrRevoke(row.access, given, s.Revoke)
	change := Change{"tables_priv", row.key("Table_name"), nil}
	if access|ofSome != 0 {
		change.Set = map[string]string{"Table_priv": access.formatSet(), "Column_priv": ofSome.formatSet(), "Grantor": by.String()}
	}
	return append(changes, change), nil
}

func (a *Accounts) grantProxy(s *ast.Grant, by *Grantor, name, host string) ([]Change, error) {
	as, from := by.resolveAccount(*s.Proxy)
	row := proxyGrant{host: host, user: name, proxiedHost: from, proxiedUser: as}
	if !s.Revoke {
		grant := "0"
		if s.Option {
			grant = "1"
		}
		return []Change{{"proxies_priv", row.key(), map[string]string{"With_grant": grant, "Grantor": by.String()}}}, nil
	}
	for _, p := range a.proxies {
		if p.user == name && strings.EqualFold(p.host, host) && p.proxiedUser == as && strings.EqualFold(p.proxiedHost, from) {
			return []Change{{"proxies_priv", p.key(), nil}}, nil
		}
	}
	return nil, errno.New(errno.NonexistingGrant, name, host)
}

// revokeAll implements REVOKE ALL PRIVILEGES, GRANT OPTION, which leaves only the account and its roles.
func (a *Accounts) revokeAll(s *ast.Grant, by *Grantor) (changes []Change, err error) {
	for i := range s.Users {
		name, host := by.resolveAccount(s.Users[i].Account)
		u := a.findUser(name, host)
		if u == nil {
			err = errno.New(errno.RevokeGrants)
			continue
		}
		for _, row := range a.accountRows(name, host) {
			if row.Table == "role_edges" || row.Table == "default_roles" {
				continue
			}
			if row.Table == "user" {
				row.Set = map[string]string{}
				setPrivilegeColumns(row.Set, a.globalPrivileges(), true)
			}
			changes = append(changes, row)
		}
	}
	return changes, err
}
