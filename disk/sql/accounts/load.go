package accounts

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/personality"
)

// A Source reads the grant tables.
type Source interface {
	// Table returns a grant table. It may return the same one again as long as the rows are unchanged. Tables that old
	// data directories lack, such as proxies_priv, count as empty.
	Table(name string) (*Table, error)
}

// Accounts is an immutable snapshot of the grant tables. A new one is loaded after every account management
// statement.
type Accounts struct {
	users    []userRow
	schemas  []schemaGrant // the rows of mysql.db
	hosts    []schemaGrant // the rows of mysql.host, used for rows of mysql.db with an empty host
	tables   []objectGrant
	routines []objectGrant
	proxies  []proxyGrant
	unused   []Change // rows of mysql.tables_priv and mysql.columns_priv that grant nothing
	byUser   indexes

	respellings []Change // see WithRespellings

	tableOrder, routineOrder loadOrder
	origins                  map[string]uint64 // the identity of each Table that the snapshot was loaded from

	personality               personality.Personality
	memberships, defaultRoles []membership
	dynamic                   []dynamicGrant
	mandatory                 []Name // mandatory_roles
}

type userRow struct {
	Login
	access Privileges
}

type schemaGrant struct {
	host, user, schema string
	access             Privileges
}

// An objectGrant holds an account's privileges on a table, function or procedure.
type objectGrant struct {
	host, user, schema, name string
	function                 bool
	access                   Privileges
	grantor                  string
	columns                  []columnGrant
}

type columnGrant struct {
	name   string
	access Privileges
}

type proxyGrant struct {
	host, user               string
	proxiedHost, proxiedUser string
	withGrant                bool
}

// lockedHash matches no password.
var lockedHash = "*" + strings.Repeat("F", nativeHashLength-1)

// passwordHash returns the hash in a row of mysql.user. Loading a dump of MySQL 5.7 or 8 replaces that table with a
// newer layout, which stores the hash in authentication_string and supports locked accounts.
func (r record) passwordHash() string {
	if strings.EqualFold(r.get("account_locked"), "Y") {
		return lockedHash
	}
	if r.table.password != "" {
		return r.get(r.table.password)
	}
	if hash := r.get("authentication_string"); isHash(hash) {
		return hash
	}
	return lockedHash
}

// Load reads the grant tables. The parameter `before` is the snapshot that preceded an account management statement, or
// nil for a full reload as by FLUSH PRIVILEGES. The result shares the lists of unchanged tables with that snapshot.
func Load(s Source, before *Accounts, p personality.Personality) (*Accounts, error) {
	a := &Accounts{}
	if before != nil {
		*a = *before
	}
	origins := a.origins
	a.personality, a.mandatory, a.respellings, a.origins = p, nil, nil, map[string]uint64{}
	tables := map[string]*Table{}
	for _, name := range append([]string{"user", "db", "host", "tables_priv", "columns_priv", "procs_priv", "proxies_priv"}, RoleTables...) {
		if p.HasRoles() || !slices.Contains(RoleTables, name) {
			t, err := s.Table(name)
			if err != nil {
				return nil, err
			}
			if tables[name], a.origins[name] = t, t.identity(); t != nil {
				a.respellings = append(a.respellings, t.respellings...)
			}
		}
	}
	changed := func(name string) bool { return origins == nil || origins[name] != a.origins[name] }
	if changed("user") {
		a.users, a.byUser.users = readRows(tables["user"], a.readUser), nil
		a.users = sortByRank(a.users, func(u *userRow) uint64 { return a.rank(u.Host, u.User) })
	}
	if changed("db") {
		a.schemas, a.byUser.schemas = a.readSchemaGrants(tables["db"]), nil
	}
	if changed("host") {
		a.hosts = a.readSchemaGrants(tables["host"])
	}
	if changed("tables_priv") || changed("columns_priv") {
		a.readTableGrants(tables["tables_priv"], tables["columns_priv"])
	}
	if changed("procs_priv") {
		a.readRoutineGrants(tables["procs_priv"])
	}
	if changed("proxies_priv") {
		a.proxies = readRows(tables["proxies_priv"], func(r record) proxyGrant {
			return proxyGrant{r.get("Host"), r.get("User"), r.get("Proxied_host"), r.get("Proxied_user"), r.get("With_grant") != "0"}
		})
		a.proxies = sortByRank(a.proxies, func(g *proxyGrant) uint64 { return a.rank(g.proxiedHost, g.proxiedUser) })
	}
	if changed("role_edges") {
		a.byUser.memberships = nil
		a.memberships = readRows(tables["role_edges"], func(r record) membership {
			return membership{r.name("FROM_"), r.name("TO_"), r.get("WITH_ADMIN_OPTION") == "Y"}
		})
	}
	if changed("default_roles") {
		a.defaultRoles = readRows(tables["default_roles"], func(r record) membership {
			return membership{role: r.name("DEFAULT_ROLE_"), member: r.name("")}
		})
	}
	if changed("global_grants") {
		a.dynamic = readRows(tables["global_grants"], func(r record) dynamicGrant {
			return dynamicGrant{r.name(""), strings.ToUpper(r.get("PRIV")), r.get("WITH_GRANT_OPTION") == "Y"}
		})
	}
	a.addIndexes()
	return a, nil
}

func readRows[T any](t *Table, read func(record) T) []T {
	rows := make([]T, t.count())
	for i := range rows {
		rows[i] = read(t.record(i))
	}
	return rows
}

// sortByRank returns the rows from the highest rank to the lowest. Rows of equal rank keep their order.
func sortByRank[T any](rows []T, rank func(*T) uint64) []T {
	byRank := map[uint64][]int32{}
	for i := range rows {
		r := rank(&rows[i])
		byRank[r] = append(byRank[r], int32(i))
	}
	sorted := make([]T, 0, len(rows))
	for _, r := range slices.Backward(slices.Sorted(maps.Keys(byRank))) {
		for _, i := range byRank[r] {
			sorted = append(sorted, rows[i])
		}
	}
	return sorted
}

// readSchemaGrants reads mysql.db or mysql.host.
func (a *Accounts) readSchemaGrants(t *Table) []schemaGrant {
	rows := readRows(t, func(r record) schemaGrant { return schemaGrant{r.get("Host"), r.get("User"), r.get("Db"), r.access()} })
	return sortByRank(rows, func(g *schemaGrant) uint64 { return a.rank(g.host, g.schema, g.user) })
}

func (a *Accounts) readTableGrants(tables, columns *Table) {
	keyOf := func(r record) [4]string {
		return [...]string{r.get("Host"), r.get("User"), r.get("Db"), r.get("Table_name")}
	}
	columnsOf := map[[4]string][]columnGrant{}
	for i := range columns.count() {
		r := columns.record(i)
		key := keyOf(r)
		columnsOf[key] = append(columnsOf[key], columnGrant{r.get("Column_name"), parsePrivilegeSet(r.get("Column_priv"))})
	}
	general := collation.ByName("utf8_general_ci")
	grants := make([]objectGrant, 0, tables.count())
	a.unused = nil
	for i := range tables.count() {
		r := tables.record(i)
		key := keyOf(r)
		t := objectGrant{host: key[0], user: key[1], schema: key[2], name: key[3], access: parsePrivilegeSet(r.get("Table_priv")), grantor: r.get("Grantor")}
		summary := parsePrivilegeSet(r.get("Column_priv")) // a column privilege counts only if both tables have it
		if summary != 0 {
			columnsOf[key] = slices.DeleteFunc(columnsOf[key], func(c columnGrant) bool {
				if c.access &= summary; c.access != 0 {
					t.columns = append(t.columns, c)
				}
				return c.access != 0
			})
		}
		if t.access == 0 && t.columns == nil {
			a.unused = append(a.unused, Change{Table: "tables_priv", Key: t.key("Table_name")})
			continue
		}
		t.columns = sortByHashOrder(t.columns, general, func(c *columnGrant) string { return c.name })
		grants = append(grants, t)
	}
	for i := range columns.count() {
		r := columns.record(i)
		key, name := keyOf(r), r.get("Column_name")
		if slices.ContainsFunc(columnsOf[key], func(c columnGrant) bool { return c.name == name }) {
			t := objectGrant{host: key[0], user: key[1], schema: key[2], name: key[3]}
			a.unused = append(a.unused, Change{Table: "columns_priv", Key: t.columnKey(name)})
		}
	}
	order := loadOrder{}
	a.tables = order.arrange(grants, a.tableOrder)
	a.tableOrder, a.byUser.tables = order, nil
}

func (a *Accounts) readRoutineGrants(t *Table) {
	byKind := map[string][]objectGrant{}
	for i := range t.count() {
		r := t.record(i)
		kind := strings.ToUpper(r.get("Routine_type"))
		byKind[kind] = append(byKind[kind], objectGrant{host: r.get("Host"), user: r.get("User"), schema: r.get("Db"), name: strings.ToLower(r.get("Routine_name")),
			function: kind == "FUNCTION", access: parsePrivilegeSet(r.get("Proc_priv")), grantor: r.get("Grantor")})
	}
	order := loadOrder{}
	a.routines = append(order.arrange(byKind["PROCEDURE"], a.routineOrder), order.arrange(byKind["FUNCTION"], a.routineOrder)...)
	a.routineOrder, a.byUser.routines = order, nil
}

func (a *Accounts) readUser(r record) userRow {
	u := userRow{Login{
		User: r.get("User"), Host: r.get("Host"), Password: r.passwordHash(), Plugin: r.get("plugin"), AuthString: r.get("authentication_string"),
		TLS:          TLSRequirement{r.get("ssl_type"), r.get("ssl_cipher"), r.get("x509_issuer"), r.get("x509_subject")},
		QuestionsMax: r.number("max_questions"), UpdatesMax: r.number("max_updates"),
		ConnectionsMax: r.number("max_connections"), UserConnectionsMax: r.number("max_user_connections"),
	}, r.access() & a.globalPrivileges()}
	if r.has("account_locked") && a.personality.HasRoles() {
		r.readState(&u.Login)
	}
	return u
}

// readState reads the columns that MySQL 8 has in mysql.user. A dump of that table may bring partial revokes or further
// authentication factors. They are not enforced, so such an account counts as locked.
func (r record) readState(l *Login) {
	l.attributes = r.get(attributesColumn)
	l.Password, l.Expired = cmp.Or(r.get("Password"), l.AuthString), r.get("password_expired") == "Y"
	l.Locked = r.get("account_locked") == "Y" || l.hasUnenforcedAttributes()
	l.HasLifetime, l.LifetimeDays = r.get(lifetimeColumn) != "", r.number(lifetimeColumn)
	if changed, err := time.ParseInLocation(time.DateTime, r.get(passwordChangedColumn), time.Local); err == nil {
		l.PasswordChanged = uint32(changed.Unix())
	}
}

// Login returns the account that matches a user and a host, or nil. ip may be empty.
func (a *Accounts) Login(name, host, ip string) *Login {
	if i := a.byUser.users.first(name, func(i int32) bool { return a.matchHost(host, ip, a.users[i].Host) }); i >= 0 {
		return &a.users[i].Login
	}
	return nil
}

// Admits reports whether any account may connect from a host. If there is no such account, clients are refused before
// authentication.
func (a *Accounts) Admits(host, ip string) bool {
	for i := range slices.Backward(a.users) { // the widest patterns come last
		if a.matchHost(host, ip, a.users[i].Host) {
			return true
		}
	}
	return false
}

func (a *Accounts) findUser(name, host string) *userRow {
	for _, i := range a.byUser.users[name] {
		if strings.EqualFold(a.users[i].Host, host) {
			return &a.users[i]
		}
	}
	return nil
}
