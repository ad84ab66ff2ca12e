package mysqlimport

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// grantTables are the tables of the mysql database that make up an account.
var grantTables = []string{"user", "db", "tables_priv", "columns_priv", "procs_priv", "proxies_priv"}

// internalUsers are accounts that newer servers create for their own features.
var internalUsers = []string{"mysql.sys", "mysql.session", "mysql.infoschema", "mariadb.sys"}

// lockedHash is a hash that matches no password. MySQL 5.5 has no other way to lock an account.
var lockedHash = "*" + strings.Repeat("F", 40)

var passwordHash = regexp.MustCompile(`^(\*[0-9A-Fa-f]{40}|[0-9A-Fa-f]{16}|)$`)

type accountName struct{ user, host string }

func parseAccountName(text string) accountName {
	at := strings.LastIndex(text, "@")
	return accountName{text[:max(at, 0)], text[at+1:]}
}

func (n accountName) String() string { return n.user + "@" + n.host }
func (n accountName) quoted() string { return quoteString(n.user) + "@" + quoteString(n.host) }

// isTooLong reports whether the target's grant tables would truncate the name.
func (n accountName) isTooLong(for8 bool) bool {
	return utf8.RuneCountInString(n.user) > userLengthMax[for8] || utf8.RuneCountInString(n.host) > 60
}

// userLengthMax depends on whether the target has the personality 8.4.
var userLengthMax = map[bool]int{false: 16, true: 32}

// deleteFrom returns the statement that deletes the account's rows from a grant table.
func (n accountName) deleteFrom(table string) string {
	user, host := ownerColumns(table)
	return "DELETE FROM mysql." + table + " WHERE " + user + " = " + quoteString(n.user) + " AND " + host + " = " + quoteString(n.host)
}

// An account holds the grant table rows of one user and host. It may have no row in mysql.user.
type account struct {
	accountName
	rows    map[string][]record // by grant table
	isRole  bool
	locked  bool   // it cannot log in with a password
	refusal string // why the target cannot represent it, or ""

	needsDynamic bool // see grantDynamic
}

// readAccounts reads the selected accounts, in the target's form.
func (s *server) readAccounts(selected *selection) ([]*account, error) {
	byName := map[accountName]*account{}
	for _, table := range s.grantTables() {
		rows, err := s.records("SELECT * FROM mysql." + table)
		if err != nil && !hasCode(err, codeNoSuchTable) {
			return nil, err
		}
		user, host := ownerColumns(table)
		for _, r := range rows {
			name := accountName{r[user], r[host]}
			if byName[name] == nil {
				byName[name] = &account{accountName: name, rows: map[string][]record{}}
			}
			byName[name].rows[table] = append(byName[name].rows[table], r)
		}
	}
	if s.isMariaDB() {
		if err := s.readMariaDBAccounts(byName); err != nil {
			return nil, err
		}
	}
	var list []*account
	for _, a := range byName {
		s.translateAccount(a)
		all := a.withRoles(byName)
		if selected.skips(a.String()) || a.isRole || slices.Contains(internalUsers, a.user) ||
			!slices.ContainsFunc(all, func(a *account) bool { return a.isOfDatabase(selected.database) }) {
			continue
		}
		for _, role := range all {
			if selected.skips(role.String()) {
				a.refusal = "it has the role " + role.String() + ", which is left out"
			}
		}
		list = append(list, all...)
	}
	slices.SortFunc(list, func(a, b *account) int { return cmp.Compare(a.String(), b.String()) })
	return slices.Compact(list), nil
}

func (s *server) translateAccount(a *account) {
	if s.is8 {
		a.adaptFrom8(s.variables["partial_revokes"] == "ON")
	} else if a.translate(); s.forTarget8 {
		a.upgrade()
	}
	if a.isTooLong(s.forTarget8) {
		a.refusal = fmt.Sprintf("a user name may have %d characters, and a host name 60", userLengthMax[s.forTarget8])
	}
}

// readMariaDBAccounts adds what MariaDB's mysql.user does not show.
func (c *conn) readMariaDBAccounts(byName map[accountName]*account) error {
	locked, err := c.records(`SELECT User, Host FROM mysql.global_priv WHERE Priv RLIKE '"account_locked": *true'`)
	if err != nil && !hasCode(err, codeNoSuchTable) {
		return err
	}
	for _, r := range locked {
		if a := byName[accountName{r["user"], r["host"]}]; a != nil {
			a.locked = true
		}
	}
	// The creator of a role is granted that role with the admin option, but does not need the role's privileges.
	members, err := c.records("SELECT m.User, m.Host, m.Role FROM mysql.roles_mapping m JOIN mysql.user u USING (User, Host) " +
		"WHERE m.Admin_option = 'N' OR u.Super_priv = 'N'")
	if err != nil && !hasCode(err, codeNoSuchTable) {
		return err
	}
	for _, r := range members {
		if a := byName[accountName{r["user"], r["host"]}]; a != nil {
			a.refusal = "it has the role " + r["role"] + "; grant it the privileges directly"
		}
	}
	return nil
}

// translate moves the password hash to the column that MySQL 5.5 uses.
func (a *account) translate() {
	for _, r := range a.rows["user"] {
		a.isRole = r["is_role"] == "Y"
		hash := cmp.Or(r["password"], r["authentication_string"])
		a.locked = a.locked || !passwordHash.MatchString(hash) || r["account_locked"] == "Y" || r["password_expired"] == "Y" ||
			strings.HasPrefix(r["max_user_connections"], "-")
		if plugin := r["plugin"]; plugin != "" && plugin != "mysql_native_password" && plugin != "mysql_old_password" {
			a.refusal, a.locked = "it logs in through the plugin "+plugin, true
		}
		if a.locked {
			hash = lockedHash
		}
		r["password"], r["plugin"], r["authentication_string"] = hash, "", ""
	}
	if a.isRole && a.user == "PUBLIC" && a.hasPrivilegesBeyondTest() {
		a.isRole, a.refusal = false, "every account has the privileges of this role; grant them directly"
	}
}

// hasPrivilegesBeyondTest ignores the privileges on the test databases, which a new installation grants to everybody.
func (a *account) hasPrivilegesBeyondTest() bool {
	for _, rows := range a.rows {
		for _, r := range rows {
			if r["db"] == "test" || r["db"] == `test\_%` {
				continue
			}
			for name, value := range r {
				if strings.HasSuffix(name, "_priv") && value != "N" && value != "" {
					return true
				}
			}
		}
	}
	return false
}

func (a *account) hasPassword() bool {
	return len(a.rows["user"]) > 0 && a.rows["user"][0]["password"]+a.rows["user"][0]["authentication_string"] != ""
}

// isOpen reports whether the account can log in without a password.
func (a *account) isOpen() bool {
	return len(a.rows["user"]) > 0 && !a.hasPassword() && a.rows["user"][0]["account_locked"] != "Y"
}

// isOfDatabase reports whether the account has privileges on the named database. An empty name matches all accounts.
func (a *account) isOfDatabase(name string) bool {
	for table, rows := range a.rows {
		for _, r := range rows {
			if db, ok := r["db"]; ok && (db == name || table == "db" && matchesGrant(db, name)) {
				return true
			}
		}
	}
	return name == ""
}

var wildcards = strings.NewReplacer(`\\_`, "_", `\\%`, "%", "_", ".", "%", ".*")

// matchesGrant matches a database name against the pattern of a GRANT.
func matchesGrant(pattern, name string) bool {
	matched, _ := regexp.MatchString("^"+wildcards.Replace(regexp.QuoteMeta(pattern))+"$", name) // quoted, so it compiles
	return matched
}

// dropAccounts deletes all rows of the accounts.
func dropAccounts(c *conn, names []accountName) error {
	for _, table := range c.grantTables() {
		for _, n := range names {
			err := c.exec(n.deleteFrom(table))
			if err != nil && !hasCode(err, codeNoSuchTable) {
				return err
			}
		}
	}
	return reloadAccounts(c)
}

// createAccounts writes the accounts, replacing any of the same names. Privileges that the target lacks are left out.
func createAccounts(c *conn, accounts []*account) error {
	if err := c.exec("SET sql_mode = ''"); err != nil {
		return err
	}
	for _, table := range c.grantTables() {
		columns, err := c.column("SHOW COLUMNS FROM mysql." + table)
		if hasCode(err, codeNoSuchTable) && table == "proxies_priv" {
			continue
		} else if err != nil {
			return err
		}
		for _, a := range accounts {
			statements := a.deleteFrom(table)
			for _, r := range a.rows[table] {
				statements += "; REPLACE INTO mysql." + table + " SET " + assignments(r, columns)
			}
			if err = c.exec(statements); err == nil && table == "global_grants" && a.needsDynamic {
				err = a.grantDynamic(c)
			}
			if err != nil {
				return err
			}
		}
	}
	return reloadAccounts(c)
}

// reloadAccounts puts changes of the grant tables into effect. It leaves a server with skip-grant-tables alone, because
// FLUSH PRIVILEGES would end that mode, and lock out its clients and the import's later connections.
func reloadAccounts(c *conn) error {
	if hasCode(c.exec("SHOW GRANTS"), codeOptionPrevents) {
		return nil
	}
	return c.exec("FLUSH PRIVILEGES")
}

func assignments(r record, columns []string) string {
	var list []string
	for _, name := range slices.Sorted(maps.Keys(r)) {
		if slices.ContainsFunc(columns, func(c string) bool { return strings.EqualFold(c, name) }) {
			list = append(list, quoteName(name)+" = "+quoteString(r[name]))
		}
	}
	return strings.Join(list, ", ")
}
