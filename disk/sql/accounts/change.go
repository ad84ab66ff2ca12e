package accounts

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A Change modifies one row of a grant table. Keys and values are indexed by column name; a new row gets defaults
// for omitted columns.
type Change struct {
	Table string
	Key   map[string]string
	Set   map[string]string // nil deletes the row
}

// A Grantor is the user who runs an account management statement.
type Grantor struct {
	Context      *SecurityContext
	Schema       string // the current database; may be empty
	NoAutoCreate bool   // sql_mode has NO_AUTO_CREATE_USER
	OldPasswords bool
	Now          time.Time
	Warn         func(level string, e *errno.Error)
	SafeCreate   bool // --safe-user-create: the CREATE USER privilege alone does not let GRANT create an account
	// Columns returns the columns of a table, and whether it exists.
	Columns       func(schema, table string) (names []string, exists bool)
	RoutineExists func(schema, name string, function bool) bool
	// AssumesObjects skips those checks. The restore of a cluster's home shard cannot see the objects of other shards.
	AssumesObjects bool
	// AssumesRoles accepts default roles that were not granted. A restore does not know mandatory_roles.
	AssumesRoles bool
}

// resolveAccount resolves CURRENT_USER and lower-cases the host. It removes trailing spaces, as the grant tables do.
func (g *Grantor) resolveAccount(a ast.Account) (name, host string) {
	if a.Current {
		return g.Context.name, g.Context.host
	}
	n := NewName(a.User, a.Host)
	return n.User, n.Host
}

func (g *Grantor) String() string { return g.Context.name + "@" + g.Context.host }

func accountKey(name, host string) map[string]string {
	return map[string]string{"Host": host, "User": name}
}

// key returns the primary key of the grant's row.
func (o *objectGrant) key(nameColumn string) map[string]string {
	k := accountKey(o.user, o.host)
	k["Db"], k[nameColumn] = o.schema, o.name
	if nameColumn == "Routine_name" {
		k["Routine_type"] = routineType(o.function)
	}
	return k
}

func (o *objectGrant) columnKey(column string) map[string]string {
	k := o.key("Table_name")
	k["Column_name"] = column
	return k
}

func routineType(function bool) string {
	if function {
		return "FUNCTION"
	}
	return "PROCEDURE"
}

// failures collects the accounts for which a statement failed. The statement continues with the others.
type failures struct {
	operation string
	accounts  []string
}

func (f *failures) add(name, host string) {
	f.accounts = append(f.accounts, "'"+name+"'@'"+host+"'")
}

func (f *failures) err() error {
	if f.accounts == nil {
		return nil
	}
	return errno.New(errno.CannotUser, f.operation, strings.Join(f.accounts, ","))
}

func isChangedBy(changes []Change, name, host string) bool {
	for _, c := range changes {
		if c.Table != "default_roles" && c.Key["User"] == name && c.Key["Host"] == host {
			return true
		}
	}
	return false
}

// authColumns returns the columns of mysql.user that an IDENTIFIED clause sets.
func (g *Grantor) authColumns(u *ast.User) (map[string]string, error) {
	set := map[string]string{}
	switch {
	case u.Plugin != "":
		if u.Plugin != "mysql_native_password" && u.Plugin != "mysql_old_password" {
			return nil, errno.New(errno.PluginIsNotLoaded, u.Plugin)
		}
		set["plugin"], set["authentication_string"] = u.Plugin, string(u.Auth)
		if len(u.Auth) == nativeHashLength { // MySQL 5.7 logs and dumps passwords in this form; 5.5 would leave the account without a password
			set["Password"] = string(u.Auth)
		}
	case u.Hashed:
		if !isHash(string(u.Password)) {
			return nil, errno.New(errno.PasswdLength, nativeHashLength)
		}
		set["Password"] = string(u.Password)
	case u.Password != nil && g.OldPasswords:
		set["Password"] = OldHash(u.Password)
	case u.Password != nil:
		set["Password"] = Hash(u.Password)
	}
	return set, nil
}

func isHash(text string) bool {
	return text == "" || len(text) == oldHashLength || len(text) == nativeHashLength
}

// Drop returns the changes for DROP USER, which removes an account and all its grants.
func (a *Accounts) Drop(s *ast.DropUser, by *Grantor) (changes []Change, err error) {
	failed := failures{operation: "DROP " + userOrRole(s.Role)}
	for _, account := range s.Users {
		name, host := by.resolveAccount(account)
		if n := NewName(name, host); slices.Contains(a.mandatory, n) {
			return nil, errno.New(errno.MandatoryRole, n)
		}
		own := a.accountRows(name, host)
		if missing := own == nil || isChangedBy(changes, name, host); missing && s.IfExists {
			by.Warn("Note", errno.New(errno.UserDoesNotExist, Name{name, host}.literal()))
		} else if missing {
			failed.add(name, host)
		}
		if u := a.findUser(name, host); s.Role && u != nil && !u.Locked { // the DROP ROLE privilege does not cover users
			if err := by.Context.RequireGlobal(CreateUser); err != nil {
				return nil, err
			}
		}
		for _, row := range append(own, a.memberRows(NewName(name, host))...) {
			changes = append(changes, Change{row.Table, row.Key, nil})
		}
	}
	return changes, failed.err()
}

// Rename returns the changes for RENAME USER. Each rename sees the result of the previous ones.
func (a *Accounts) Rename(s *ast.RenameUser, by *Grantor) (changes []Change, err error) {
	failed := failures{operation: "RENAME USER"}
	renamed := map[[2]string][]Change{}
	rowsOf := func(name, host string) []Change {
		if rows, ok := renamed[[2]string{name, host}]; ok {
			return rows
		}
		return a.accountRows(name, host)
	}
	for _, pair := range s.Pairs {
		name, host := by.resolveAccount(pair[0])
		newName, newHost := by.resolveAccount(pair[1])
		own := rowsOf(name, host)
		if own == nil || rowsOf(newName, newHost) != nil {
			failed.add(name, host)
			continue
		}
		if a.memberRows(NewName(name, host)) != nil {
			return nil, errno.New(errno.RenameRole)
		}
		if slices.Contains(a.mandatory, NewName(newName, newHost)) { // everybody would get the account's privileges
			if err := by.Context.checkRoleAdmin(NewName(name, host)); err != nil {
				return nil, err
			}
		}
		for _, row := range own {
			to := accountKey(newName, newHost)
			if row.Table == "role_edges" {
				to = map[string]string{"TO_USER": newName, "TO_HOST": newHost}
			}
			changes = append(changes, Change{row.Table, maps.Clone(row.Key), to})
			maps.Copy(row.Key, to)
		}
		renamed[[2]string{name, host}], renamed[[2]string{newName, newHost}] = nil, own
	}
	return changes, failed.err()
}

// accountRows returns the rows of an account in all grant tables.
func (a *Accounts) accountRows(name, host string) (rows []Change) {
	own := func(n, h string) bool { return n == name && strings.EqualFold(h, host) }
	if u := a.findUser(name, host); u != nil {
		rows = append(rows, Change{Table: "user", Key: accountKey(name, u.Host)})
	}
	for _, s := range a.schemas {
		if own(s.user, s.host) {
			rows = append(rows, Change{Table: "db", Key: s.key()})
		}
	}
	for i := range a.tables {
		if t := &a.tables[i]; own(t.user, t.host) {
			rows = append(rows, Change{Table: "tables_priv", Key: t.key("Table_name")})
			for _, c := range t.columns {
				rows = append(rows, Change{Table: "columns_priv", Key: t.columnKey(c.name)})
			}
		}
	}
	for _, row := range a.unused {
		if own(row.Key["User"], row.Key["Host"]) {
			rows = append(rows, Change{Table: row.Table, Key: maps.Clone(row.Key)})
		}
	}
	for i := range a.routines {
		if r := &a.routines[i]; own(r.user, r.host) {
			rows = append(rows, Change{Table: "procs_priv", Key: r.key("Routine_name")})
		}
	}
	for _, p := range a.proxies {
		if own(p.user, p.host) {
			rows = append(rows, Change{Table: "proxies_priv", Key: p.key()})
		}
	}
	for _, g := range a.dynamic {
		if own(g.to.User, g.to.Host) {
			rows = append(rows, Change{Table: "global_grants", Key: g.key()})
		}
	}
	return append(rows, a.membershipRows(func(m membership) bool { return own(m.member.User, m.member.Host) })...)
}

func (s *schemaGrant) key() map[string]string {
	k := accountKey(s.user, s.host)
	k["Db"] = s.schema
	return k
}

func (p *proxyGrant) key() map[string]string {
	k := accountKey(p.user, p.host)
	k["Proxied_host"], k["Proxied_user"] = p.proxiedHost, p.proxiedUser
	return k
}

// CheckSetPassword checks the privilege and the hash of SET PASSWORD, and returns the account to change. An anonymous
// account never counts as the user's own account.
func (g *Grantor) CheckSetPassword(account *ast.Account, hash string) (name, host string, err error) {
	name, host = g.Context.loginName, g.Context.host
	if account != nil && !account.Current {
		name, host = g.resolveAccount(*account)
	}
	if name != g.Context.loginName || !strings.EqualFold(host, g.Context.host) {
		err = g.Context.RequireSchema(Update, "mysql")
	}
	if err == nil && !isHash(hash) {
		err = errno.New(errno.PasswdLength, nativeHashLength)
	}
	return name, host, err
}

// SetPassword returns the changes for SET PASSWORD. hash is the result of PASSWORD().
func (a *Accounts) SetPassword(account *ast.Account, hash string, by *Grantor) ([]Change, error) {
	name, host, err := by.CheckSetPassword(account, hash)
	if err != nil {
		return nil, err
	}
	u := a.findUser(name, host)
	if u == nil {
		return nil, errno.New(errno.PasswordNoMatch)
	}
	return []Change{{"user", accountKey(name, u.Host), map[string]string{"Password": hash}}}, nil
}

// CheckStatement checks what all account statements require. If `needs` is not 0, that is CREATE USER, or else those
// privileges on the mysql database. Only a system user may name another.
func (g *Grantor) CheckStatement(statement ast.Statement, needs Privileges) error {
	r, enough := g.Context, CreateUser
	if s, ok := statement.(*ast.CreateUser); ok && s.Role {
		enough |= CreateRole
	} else if s, ok := statement.(*ast.DropUser); ok && s.Role {
		enough |= DropRole
	}
	err := r.RequireAnyGlobal(enough)
	if r.OnSchema("mysql")&needs == needs {
		err = nil
	}
	ast.Inspect(statement, func(node any) bool {
		if account, ok := node.(*ast.Account); ok && err == nil {
			err = r.CheckSystemUsers(g.nameOf(*account))
		}
		return true
	})
	return err
}
