package sql

import (
	"cmp"
	"strings"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/privilege"
)

// privilegeCache holds a session's privileges and the snapshot of the grant tables that they came from.
type privilegeCache struct {
	snapshot *accounts.Accounts
	checker  *privilege.Checker
	limits   *accounts.Login
}

// privilegeChecker returns the checker for the client, or for the definer of the running program. nil means that
// everything is allowed.
func (s *Session) privilegeChecker() *privilege.Checker {
	a := s.server.accounts.Load()
	if s.client.AllPrivileges || a == nil {
		return nil
	}
	if a != s.privileges.snapshot {
		login := &accounts.Login{User: s.client.AccountUser, Host: s.client.AccountHost}
		r := a.NewSecurityContext(login, s.client.User, s.client.Host, s.client.IP)
		if before := s.privileges.checker; before != nil {
			r = before.WithAccounts(a)
		} else if s.server.variables.Number("activate_all_roles_on_login") != 0 {
			r.ActivateAllRoles()
		}
		s.privileges = privilegeCache{snapshot: a, limits: r.Limits(), checker: &privilege.Checker{Personality: s.server.Personality(), SecurityContext: r, FindView: s.findView, IsTemporary: s.isTemporary}}
	}
	s.privileges.checker.Schema = s.schema
	return s.privileges.checker
}

func (s *Session) isTemporary(schema, name string) bool {
	return s.tempTables[tempKey(schema, name)] != nil
}

func (s *Session) findView(schema, name string) (*planner.Source, error) {
	source, err := s.server.tables.Open(schema, name)
	if err != nil || source.View == nil {
		return nil, datadir.ReadFailure(err)
	}
	return source, nil
}

// securityContext returns the privileges in effect; nil means that everything is allowed.
func (s *Session) securityContext() *accounts.SecurityContext {
	if g := s.privilegeChecker(); g != nil {
		return g.SecurityContext
	}
	return nil
}

// authorize checks that the session may run a statement. A query with a cached plan has been checked already.
func (s *Session) authorize(statement ast.Statement) error {
	if s.client.PasswordExpired {
		if err := s.accountChange().checkExpiry(statement); err != nil {
			return err
		}
	}
	if err := privilege.CheckLogTables(statement, s.schema, s.server.variables.LogsToTable); err != nil && s.client.ID != 0 {
		return err
	}
	g := s.privilegeChecker()
	if g == nil {
		return nil
	}
	if q, ok := statement.(*ast.SelectStatement); ok && s.stmt.astReusable {
		if k := s.plans.entries[q.Query]; k != nil && k.accounts == s.privileges.snapshot && k.definer == s.calls.definer && k.schema == s.schema {
			return nil
		}
	}
	return g.CheckStatement(statement)
}

// addPrivilegeChecks makes a planner check the session's privileges for tables, columns and stored functions.
func (s *Session) addPrivilegeChecks(p *planner.Planner) {
	g := s.privilegeChecker()
	if g == nil {
		return
	}
	p.Privileges = g
	p.Function = func(c *ast.Call, args []eval.Expression) (eval.Expression, error) {
		return s.resolveFunction(c, args, p.Privileges.(*privilege.Checker).SecurityContext)
	}
}

// authorizeUse checks that the session may make a database the current one.
func (s *Session) authorizeUse(schema string) error {
	if g := s.privilegeChecker(); g != nil {
		return g.UseSchema(schema, func() { clear(s.plans.entries) })
	}
	return nil
}

// runAsDefiner runs a program with the privileges of its definer, or of the invoker if definer is empty. It first calls
// the callback `may`, which checks that the definer is allowed to run the program.
func (s *Session) runAsDefiner(definer string, may func(r *accounts.SecurityContext) error, do func() error) error {
	g := s.privilegeChecker()
	if g == nil || definer == "" {
		return do()
	}
	at := strings.LastIndexByte(definer, '@')
	d := frm.Account{User: definer[:max(at, 0)], Host: definer[at+1:]}
	r := g.ForDefiner(d.User, d.Host)
	if r == nil {
		return errno.New(errno.NoSuchUser, d.User, d.Host)
	}
	if err := may(r); err != nil {
		return err
	}
	if !r.IsAccount(d.User, d.Host) {
		d.Host, definer = r.Limits().Host, r.Account()
	}
	before, known, account := s.calls.definer, s.privileges, s.evalSession.Account
	s.calls.definer, s.privileges, s.evalSession.Account = d, privilegeCache{checker: &privilege.Checker{Personality: s.server.Personality(), SecurityContext: r}}, definer
	defer func() { s.calls.definer, s.privileges, s.evalSession.Account = before, known, account }()
	return do()
}

// currentAccount returns CURRENT_USER(): the definer of the running program, or else the client's account.
func currentAccount(s *Session) frm.Account {
	return cmp.Or(s.calls.definer, frm.Account{User: s.client.AccountUser, Host: s.client.AccountHost})
}

// checkDefiner requires SUPER for a definer other than the client itself.
func (s *Session) checkDefiner(d frm.Account) error {
	if r := s.securityContext(); r != nil {
		return r.CheckDefiner(d.User, d.Host)
	}
	return nil
}

// checkOwner checks that the session may alter or drop an object that has the given stored definer.
func (s schemaChange) checkOwner(user, host string) error {
	if r := s.securityContext(); r != nil {
		return r.CheckOwner(accounts.NewName(user, host))
	}
	return nil
}
