package sql

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// upgradeGrantTables gives the grant tables of a new or converted directory the layout of MySQL 8.
func upgradeGrantTables(own *Session) error {
	var user results.Collector
	if err := own.Run([]byte("SELECT * FROM mysql.user LIMIT 0"), &user); err != nil {
		return err
	}
	statements := accounts.UpgradeSQL(user.Names)
	if statements == nil {
		return nil
	}
	run := func(statements []string) error {
		return firstError(own.Run([]byte("USE mysql;"+strings.Join(statements, ";")), results.Discard{}), own.server.syncSystemTables())
	}
	last := len(statements) - 1 // it marks the upgrade as done, so the others must be durable first
	if err := run(statements[:last]); err != nil {
		return err
	}
	return run(statements[last:])
}

// currentName returns CURRENT_USER().
func (s accountChange) currentName() accounts.Name {
	return accounts.NewName(programs.SplitDefiner(s.session.evalSession.Account))
}

// withCredentials hashes the passwords of CREATE USER and ALTER USER. It returns other statements unchanged.
func (s accountChange) withCredentials(statement ast.Statement) (ast.Statement, error) {
	q, ok := statement.(*ast.CreateUser)
	if a := s.session.server.accounts.Load(); ok && a != nil {
		return a.WithCredentials(q, s.currentName())
	}
	return statement, nil
}

func (s accountChange) execCreateUser(q *ast.CreateUser) error {
	if q.Alter {
		err := changeAccounts(s.session, q, 0, (*accounts.Accounts).Alter)
		if err == nil && !q.Expire { // checkExpiry admits only a change of the client's own password
			s.session.client.PasswordExpired = false
		}
		return err
	}
	return changeAccounts(s.session, q, accounts.Insert, (*accounts.Accounts).Create)
}

// userText returns the statement with hashes in place of its passwords. If it has none, the result is `written`.
func (l *sessionLog) userText(q *ast.CreateUser, written []byte) []byte {
	if !slices.ContainsFunc(q.Users, func(u ast.User) bool { return u.Stored != nil && u.Password != nil }) {
		return written
	}
	head, condition := "CREATE USER ", "IF NOT EXISTS "
	if q.Alter {
		head, condition = "ALTER USER ", "IF EXISTS "
	}
	if q.IfClause {
		head += condition
	}
	var users [][]byte
	for _, u := range q.Users {
		n := accounts.Name{User: u.Account.User, Host: u.Account.Host}
		if u.Account.Current {
			n = l.session.accountChange().currentName()
		}
		text := fmt.Appendf(nil, "%s@%s", l.Quote(n.User), l.Quote(n.Host))
		switch {
		case u.Stored != nil && (u.Password != nil || u.Auth != nil):
			text = fmt.Appendf(text, " IDENTIFIED WITH '%s' AS %s", u.Stored.Plugin, l.Quote(u.Stored.Hash))
		case u.Auth != nil:
			text = fmt.Appendf(text, " IDENTIFIED WITH %s AS %s", l.Quote(u.Plugin), l.Quote(string(u.Auth)))
		case u.Plugin != "":
			text = fmt.Appendf(text, " IDENTIFIED WITH %s", l.Quote(u.Plugin))
		case u.Hashed:
			text = fmt.Appendf(text, " IDENTIFIED BY PASSWORD %s", l.Quote(string(u.Password)))
		case u.Password != nil:
			text = fmt.Appendf(text, " IDENTIFIED BY PASSWORD '%s'", accounts.Hash(u.Password))
		}
		users = append(users, text)
	}
	return bytes.TrimSpace(fmt.Appendf(nil, "%s%s %s", head, bytes.Join(users, []byte(",")), l.toClient(q.OptionsText)))
}

// WithoutPasswords returns a statement as the query logs may show it.
func (s *Session) WithoutPasswords(text string) string {
	if !s.evalSession.Personality.HidesPasswords() {
		return text
	}
	return parser.HidePasswords(text, s.parserOptions())
}

// checkExpiry confines a client that logged in with an expired password, until it sets a new one. The statement
// is nil for other commands.
func (s accountChange) checkExpiry(statement ast.Statement) error {
	if !s.session.client.PasswordExpired {
		return nil
	}
	r := s.session.securityContext()
	if r == nil {
		return nil
	}
	switch q := statement.(type) {
	case *ast.CreateUser:
		if r.SetsOwnPassword(q) {
			return nil
		}
	case *ast.SetStatement: // drivers configure the session first
		if !slices.ContainsFunc(q.Items, isServerAssignment) && !ast.Find(q, func(*ast.Query) bool { return true }) && !ast.Find(q, func(*ast.Call) bool { return true }) {
			return nil
		}
	}
	return errno.New(errno.MustChangePassword)
}

// setRole executes SET ROLE.
func (s setStatement) setRole(set *ast.RoleSet) error {
	r := s.securityContext()
	switch {
	case r == nil:
		return errno.New(errno.OptionPreventsStatement, "--skip-grant-tables")
	case s.calls.definer != frm.Account{}: // through PREPARE; cached plans assume a definer's default roles
		return errno.New(errno.NotSupportedYet, "SET ROLE in a stored program")
	}
	clear(s.plans.entries) // they were authorized with other roles
	return r.SetRole(set)
}

// showCreateUser executes SHOW CREATE USER.
func (s showStatement) showCreateUser(q *ast.Show, out Output) error {
	a := s.server.accounts.Load()
	if a == nil {
		return errno.New(errno.OptionPreventsStatement, "--skip-grant-tables")
	}
	n, format := s.accountChange().currentName(), accounts.HashQuoted
	if !q.Account.Current {
		n = accounts.NewName(q.Account.User, q.Account.Host)
	}
	if s.variables.Text("print_identified_with_as_hex") == "ON" {
		format = accounts.HashHex
	}
	if r := s.securityContext(); r != nil && r.RequireTable(accounts.Select, mysqlSchema, "user") != nil {
		if format = accounts.HashHidden; !r.IsAccount(n.User, n.Host) {
			return r.DeniedSchema(mysqlSchema)
		}
	}
	text, err := a.ShowCreateUser(n, format)
	if err != nil {
		return err
	}
	return s.sendRows(out, []Column{results.StringColumn("CREATE USER for "+n.User+"@"+n.Host, 256)}, []values.Value{stringValue(text)})
}
