package sql

import (
	"errors"
	"strings"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/deparse"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// accountState holds a server's snapshot of the grant tables and the resource usage of accounts.
type accountState struct {
	accounts atomic.Pointer[accounts.Accounts] // nil: privileges are not checked
	usage    accounts.UsageTracker

	grantTables  grantTableCache
	loginSummary atomic.Pointer[loginSummary]

	programsErr error // why routines, events or plugins could not be loaded; if set, the server can start only without accounts
}

// mysqlSchema is the database that holds the grant tables and the other system tables.
const mysqlSchema = "mysql"

// OpenAccounts loads the grant tables. If `create` is set and there is no account, it first creates the mysql schema
// and the root account. No privileges are checked before this call.
func (s *Server) OpenAccounts(create bool) error {
	if create {
		if err := s.withInternalSession(createMissingAccounts); err != nil {
			return err
		}
	}
	if s.Personality().HasRoles() {
		if _, err := s.parseMandatoryRoles(s.variables.Text(mandatoryRoles)); err != nil {
			return err
		}
		if err := s.withInternalSession(upgradeGrantTables); err != nil {
			return err
		}
	}
	return errors.Join(s.loadAccounts(nil), s.programsErr)
}

// createMissingAccounts creates the mysql schema, unless an account already exists.
func createMissingAccounts(own *Session) error {
	var users results.Collector
	err := own.Run([]byte("SELECT 1 FROM mysql.user LIMIT 1"), &users)
	if err == nil && len(users.Rows) == 0 || errno.IsNoSuchTable(err) {
		return createSystemSchema(own)
	}
	return err
}

func createSystemSchema(own *Session) error {
	statements := append([]string{"CREATE DATABASE IF NOT EXISTS performance_schema CHARACTER SET utf8",
		"CREATE DATABASE IF NOT EXISTS mysql", "USE mysql"}, accounts.BootstrapSQL(own.server.Personality())...)
	for _, text := range statements {
		if err := own.Run([]byte(text), results.Discard{}); err != nil {
			return err
		}
	}
	return nil
}

// loadAccounts puts the grant tables into effect. If `before` is nil, it reads them all, whether or not they have changed.
func (s *Server) loadAccounts(before *accounts.Accounts) error {
	if before == nil {
		s.grantTables.clear()
	}
	return s.withInternalSession(func(own *Session) error {
		var tables accounts.Source = grantTableReader{own}
		if s.options.FoldNames {
			tables = accounts.FoldNames(tables)
		}
		a, err := accounts.Load(tables, before, s.Personality())
		if err == nil {
			s.storeAccounts(a)
		}
		return err
	})
}

// Login returns the account that matches a user and a host, or nil.
func (s *Server) Login(user, host, ip string) *accounts.Login {
	a := s.accounts.Load()
	if a == nil {
		return &accounts.Login{User: user, Host: host, SkipGrants: true}
	}
	return a.Login(user, host, ip)
}

// Accounts returns an immutable snapshot of the grant tables, or nil if the server checks no logins.
func (s *Server) Accounts() *accounts.Accounts { return s.accounts.Load() }

// Unprotected returns the accounts that have no password.
func (s *Server) Unprotected() []string {
	if a := s.accounts.Load(); a != nil {
		return a.Unprotected()
	}
	return nil
}

// Admits returns an error if no account may connect from a host.
func (s *Server) Admits(host, ip string) error {
	if a := s.accounts.Load(); a != nil && !a.Admits(host, ip) {
		return errno.New(errno.HostNotPrivileged, host)
	}
	return nil
}

// changeAccounts executes GRANT, REVOKE, CREATE USER, DROP USER or RENAME USER. If the parameter `needs` is not 0, the
// statement requires either CREATE USER or those privileges on the mysql database.
func changeAccounts[T ast.Statement](s *Session, q T, needs accounts.Privileges, change func(*accounts.Accounts, T, *accounts.Grantor) ([]accounts.Change, error)) error {
	if err := s.accountChange().checkOwnAccounts(); err != nil {
		return err
	}
	return s.accountChange().changeGrantTables(func(a *accounts.Accounts, by *accounts.Grantor) ([]accounts.Change, error) {
		if err := by.CheckStatement(q, needs); err != nil {
			return nil, err
		}
		return change(a, q, by)
	})
}

// execGrant executes GRANT and REVOKE.
func (s accountChange) execGrant(q *ast.Grant) error {
	var needs accounts.Privileges
	if q.RevokesEverything() {
		needs = accounts.Update
	}
	return changeAccounts(s.session, q, needs, (*accounts.Accounts).Grant)
}

// checkSetPassword checks the privilege and the hash of SET PASSWORD.
func (s setStatement) checkSetPassword(account *ast.Account, hash string) error {
	rights := s.securityContext()
	if err := s.accountChange().checkOwnAccounts(); err != nil || rights == nil {
		return err
	}
	_, _, err := (&accounts.Grantor{Context: rights}).CheckSetPassword(account, hash)
	return err
}

// setPassword executes SET PASSWORD.
func (s setStatement) setPassword(account *ast.Account, hash string) error {
	run := func() error {
		return s.accountChange().changeGrantTables(func(a *accounts.Accounts, by *accounts.Grantor) ([]accounts.Change, error) {
			return a.SetPassword(account, hash, by)
		})
	}
	if s.binlog != nil {
		return s.binlog.setPassword(account, hash, run)
	}
	return run()
}

// changeGrantTables changes rows of the grant tables under their lock, and reloads the accounts.
func (s accountChange) changeGrantTables(change func(a *accounts.Accounts, by *accounts.Grantor) ([]accounts.Change, error)) error {
	return s.session.locks.changeCatalog(accountsLock, func() error { return firstError(s.writeGrantTables(change), s.session.server.syncSystemTables()) })
}

// syncSystemTables makes accounts and programs durable. A power failure could otherwise undo a REVOKE, or leave tables
// that prevent the server from starting. A replica relies on its log instead.
func (s *Server) syncSystemTables() error {
	if d, ok := s.tables.Dir.(*datadir.Dir); ok && !d.IsReplica() {
		return d.SyncSystemTables()
	}
	return nil
}

func (s accountChange) writeGrantTables(change func(a *accounts.Accounts, by *accounts.Grantor) ([]accounts.Change, error)) error {
	a := s.session.server.accounts.Load()
	if a == nil {
		return errno.New(errno.OptionPreventsStatement, "--skip-grant-tables")
	}
	if !s.session.server.copiesGrants() { // the change must apply to the current rows, even if statements have edited them directly
		if err := s.session.server.loadAccounts(a); err != nil {
			return err
		}
		a = s.session.server.accounts.Load()
	}
	rights := s.session.securityContext()
	if rights == nil {
		rights = a.NewSecurityContext(&accounts.Login{User: s.session.client.AccountUser, Host: s.session.client.AccountHost, SkipGrants: true}, s.session.client.User, s.session.client.Host, s.session.client.IP)
	}
	r := s.session.client.replicator
	changes, failed := change(a, &accounts.Grantor{
		AssumesObjects: r != nil && r.replay != nil && r.replay.options.Replica,
		AssumesRoles:   r != nil && r.replay != nil,
		Context:        rights, Schema: s.session.schema, NoAutoCreate: s.session.evalSession.Mode&eval.ModeNoAutoCreateUser != 0, OldPasswords: s.session.variables.OldPasswords,
		SafeCreate: s.session.server.options.SafeUserCreate, Columns: s.columnNames, Now: s.session.evalSession.Now, Warn: s.session.warn,
		RoutineExists: func(schema, name string, function bool) bool {
			_, exists, _ := s.session.showStatement().describeElsewhere(Object{Database: schema, Name: name, Routine: true, Function: function})
			return exists || s.session.server.routines.Get(schema, name, function) != nil
		},
	})
	if failed != nil && s.session.server.Personality().ChangesAccountsAtomically() {
		return failed
	}
	if s.session.server.copiesGrants() {
		s.forwardGrants(changes)
	} else if len(changes) > 0 {
		err := s.session.server.withInternalSession(func(own *Session) error {
			own.variables.Timestamp = uint64(s.session.evalSession.Now.Unix()) // so that a slave stores the same time
			return grantWriter{own}.apply(a.WithRespellings(changes))
		})
		if err := firstError(err, s.session.server.loadAccounts(a)); err != nil { // the undo may have failed too
			return err
		}
	}
	return failed
}

// columnNames returns the column names of a table or view, and whether it exists.
func (s accountChange) columnNames(schema, table string) (names []string, exists bool) {
	if names, exists, elsewhere := s.session.showStatement().describeElsewhere(Object{Database: schema, Name: table}); elsewhere {
		return names, exists
	}
	source, err := infoSchemaHost{s.session}.Table(schema, table)
	if err != nil {
		return nil, false
	}
	if source.Table == nil { // a view that cannot be planned
		return nil, true
	}
	for i := range source.Table.Columns {
		names = append(names, source.Table.Columns[i].Name)
	}
	return names, true
}

func (s showStatement) grantLines(a *accounts.Accounts, q *ast.Show, name, host string) ([]string, error) {
	if !s.server.Personality().HasRoles() {
		return a.ShowGrants(name, host)
	}
	var own *accounts.SecurityContext
	if q.Account == nil || q.Account.Current {
		own = s.securityContext()
	}
	lines, err := a.ShowGrantsUsing(accounts.NewName(name, host), q.Using, own)
	for i := range lines {
		lines[i] = string(deparse.Restyle([]byte(lines[i]), deparse.Style{DoubleQuotes: s.showCreateStyle().DoubleQuotes}))
	}
	return lines, err
}

// showGrants executes SHOW GRANTS.
func (s showStatement) showGrants(q *ast.Show, out Output) error {
	a := s.server.accounts.Load()
	if a == nil {
		return errno.New(errno.OptionPreventsStatement, "--skip-grant-tables")
	}
	name, host := programs.SplitDefiner(s.evalSession.Account) // in a stored program, this is the program's definer
	if q.Account != nil && !q.Account.Current {
		own := q.Account.User == name && strings.EqualFold(q.Account.Host, host)
		name, host = q.Account.User, q.Account.Host
		if r := s.securityContext(); r != nil && !own {
			if err := r.RequireSchema(accounts.Select, mysqlSchema); err != nil {
				return err
			}
		}
	}
	lines, err := s.grantLines(a, q, name, host)
	if err != nil {
		return err
	}
	var rows [][]values.Value
	for _, line := range lines {
		rows = append(rows, []values.Value{stringValue(line)})
	}
	return s.sendRows(out, []Column{results.StringColumn("Grants for "+name+"@"+host, 1024)}, rows...)
}
