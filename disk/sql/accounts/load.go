package accounts

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Source reads the grant tables.
type Source interface {
	// Rows calls the callback for every row of a table, passing the column names too. A missing table counts as empty,
	// because old data directories lack proxies_priv.
	Rows(table string, each func(names []string, row []values.Value) error) error
}

// Accounts is an immutable snapshot of the grant tables. A new one is loaded after every account management
// statement.
type Accounts struct {
	users     []userRow
	schemas   []schemaGrant // the rows of mysql.db
	hosts     []schemaGrant // the rows of mysql.host, used for rows of mysql.db with an empty host
	tables    []objectGrant
	routines  []objectGrant
	proxies   []proxyGrant
	loadOrder map[string]int // order in which table and routine grants were first seen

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

// A record is a row of a grant table, indexed by column name.
type record map[string]string

func (r record) number(name string) uint32 {
	n, _ := strconv.ParseUint(r[name], 10, 32)
	return uint32(n)
}

func (r record) name(prefix string) Name { return NewName(r[prefix+"USER"], r[prefix+"HOST"]) }

// lockedHash matches no password.
var lockedHash = "*" + strings.Repeat("F", nativeHashLength-1)

// passwordHash returns the hash in a row of mysql.user. Loading a dump of MySQL 5.7 or 8 replaces that table with a
// newer layout, which stores the hash in authentication_string and supports locked accounts.
func (r record) passwordHash() string {
	if strings.EqualFold(r["account_locked"], "Y") {
		return lockedHash
	}
	for name, hash := range r {
		if strings.EqualFold(name, "Password") {
			return hash
		}
	}
	if hash := r["authentication_string"]; isHash(hash) {
		return hash
	}
	return lockedHash
}

func (r record) access() (p Privileges) {
	for i := range privilegeNames {
		if strings.EqualFold(r[privilegeNames[i].column], "Y") {
			p |= 1 << i
		}
	}
	return p
}

func eachRecord(s Source, table string, each func(r record)) error {
	return s.Rows(table, func(names []string, row []values.Value) error {
		r := make(record, len(row))
		for i := range row {
			r[names[i]] = string(row[i].Text(nil))
		}
		each(r)
		return nil
	})
}

// Load reads the grant tables. The parameter `before` is the snapshot that preceded an account management statement, or
// nil for a full reload as by FLUSH PRIVILEGES.
func Load(s Source, before *Accounts, p personality.Personality) (*Accounts, error) {
	a := &Accounts{loadOrder: map[string]int{}, personality: p}
	routines := map[string][]objectGrant{}
	readers := []struct {
		table string
		read  func(r record)
	}{
		{"user", a.readUser},
		{"db", func(r record) { a.schemas = append(a.schemas, schemaGrant{r["Host"], r["User"], r["Db"], r.access()}) }},
		{"host", func(r record) { a.hosts = append(a.hosts, schemaGrant{r["Host"], "", r["Db"], r.access()}) }},
		{"tables_priv", func(r record) {
			a.tables = append(a.tables, objectGrant{host: r["Host"], user: r["User"], schema: r["Db"], name: r["Table_name"],
				access: parsePrivilegeSet(r["Table_priv"]), grantor: r["Grantor"]})
		}},
		{"columns_priv", a.readColumn},
		{"procs_priv", func(r record) {
			kind := strings.ToUpper(r["Routine_type"])
			routines[kind] = append(routines[kind], objectGrant{host: r["Host"], user: r["User"], schema: r["Db"], name: strings.ToLower(r["Routine_name"]),
				function: kind == "FUNCTION", access: parsePrivilegeSet(r["Proc_priv"]), grantor: r["Grantor"]})
		}},
		{"proxies_priv", func(r record) {
			a.proxies = append(a.proxies, proxyGrant{r["Host"], r["User"], r["Proxied_host"], r["Proxied_user"], r["With_grant"] != "0"})
		}},
		{"role_edges", func(r record) {
			a.memberships = append(a.memberships, membership{r.name("FROM_"), r.name("TO_"), r["WITH_ADMIN_OPTION"] == "Y"})
		}},
		{"default_roles", func(r record) {
			a.defaultRoles = append(a.defaultRoles, membership{role: r.name("DEFAULT_ROLE_"), member: r.name("")})
		}},
		{"global_grants", func(r record) {
			a.dynamic = append(a.dynamic, dynamicGrant{r.name(""), strings.ToUpper(r["PRIV"]), r["WITH_GRANT_OPTION"] == "Y"})
		}},
	}
	for _, t := range readers {
		if !p.HasRoles() && slices.Contains(RoleTables, t.table) {
			continue
		}
		if err := eachRecord(s, t.table, t.read); err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(a.users, func(x, y userRow) int {
		return cmp.Compare(specificity(y.Host, y.User), specificity(x.Host, x.User))
	})
	order := func(x, y schemaGrant) int {
		return cmp.Compare(specificity(y.host, y.schema, y.user), specificity(x.host, x.schema, x.user))
	}
	a.tables = a.orderGrants(a.tables, "TABLE", before)
	for _, kind := range []string{"PROCEDURE", "FUNCTION"} {
		a.routines = append(a.routines, a.orderGrants(routines[kind], kind, before)...)
	}
	for i := range a.tables {
		t := &a.tables[i]
		t.columns = sortByHashOrder(t.columns, collation.ByName("utf8_general_ci"), func(c *columnGrant) string { return c.name })
	}
	slices.SortStableFunc(a.proxies, func(x, y proxyGrant) int {
		return cmp.Compare(specificity(y.proxiedHost, y.proxiedUser), specificity(x.proxiedHost, x.proxiedUser))
	})
	slices.SortStableFunc(a.schemas, order)
	slices.SortStableFunc(a.hosts, order)
	return a, nil
}

func (a *Accounts) readUser(r record) {
	a.users = append(a.users, userRow{Login{
		User: r["User"], Host: r["Host"], Password: r.passwordHash(), Plugin: r["plugin"], AuthString: r["authentication_string"],
		TLS:          TLSRequirement{r["ssl_type"], r["ssl_cipher"], r["x509_issuer"], r["x509_subject"]},
		QuestionsMax: r.number("max_questions"), UpdatesMax: r.number("max_updates"),
		ConnectionsMax: r.number("max_connections"), UserConnectionsMax: r.number("max_user_connections"),
	}, r.access() & a.globalPrivileges()})
	if _, hasState := r["account_locked"]; hasState && a.personality.HasRoles() {
		r.readState(&a.users[len(a.users)-1].Login)
	}
}

// readState reads the columns that MySQL 8 has in mysql.user. A dump of that table may bring partial revokes or further
// authentication factors. They are not enforced, so such an account counts as locked.
func (r record) readState(l *Login) {
	l.attributes = r[attributesColumn]
	l.Password, l.Expired = cmp.Or(r["Password"], l.AuthString), r["password_expired"] == "Y"
	l.Locked = r["account_locked"] == "Y" || l.hasUnenforcedAttributes()
	l.HasLifetime, l.LifetimeDays = r[lifetimeColumn] != "", r.number(lifetimeColumn)
	if changed, err := time.ParseInLocation(time.DateTime, r[passwordChangedColumn], time.Local); err == nil {
		l.PasswordChanged = uint32(changed.Unix())
	}
}

// readColumn adds a column privilege to its table grant, which must have been read already.
func (a *Accounts) readColumn(r record) {
	for i := range a.tables {
		t := &a.tables[i]
		if t.host == r["Host"] && t.user == r["User"] && t.schema == r["Db"] && t.name == r["Table_name"] {
			t.columns = append(t.columns, columnGrant{r["Column_name"], parsePrivilegeSet(r["Column_priv"])})
			return
		}
	}
}

// Login returns the account that matches a user and a host, or nil. ip may be empty.
func (a *Accounts) Login(name, host, ip string) *Login {
	for i := range a.users {
		u := &a.users[i]
		if (u.User == "" || u.User == name) && matchHost(host, ip, u.Host) {
			return &u.Login
		}
	}
	return nil
}

// Admits reports whether any account may connect from a host. If there is no such account, clients are refused before
// authentication.
func (a *Accounts) Admits(host, ip string) bool {
	return slices.ContainsFunc(a.users, func(u userRow) bool { return matchHost(host, ip, u.Host) })
}

func (a *Accounts) findUser(name, host string) *userRow {
	for i := range a.users {
		if a.users[i].User == name && strings.EqualFold(a.users[i].Host, host) {
			return &a.users[i]
		}
	}
	return nil
}
