package sql

import (
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/virtual"
)

// A loginSummary is the last result of Logins.
type loginSummary struct {
	snapshot    *accounts.Accounts
	attached    *virtual.Schema
	guarded     string
	login, open bool
}

// Logins summarizes how the accounts are protected. The result `login` is true if some account requires a login. The
// result `open` is true if an account that needs no login can administer the server or read the attached database. If
// `guarded` is not empty, the accounts with that user name count as requiring a login.
func (s *Server) Logins(guarded string) (login, open bool) {
	a := s.accounts.Load()
	if a == nil {
		return false, true
	}
	if last := s.loginSummary.Load(); last != nil && last.snapshot == a && last.attached == s.virtualSchema && last.guarded == guarded {
		return last.login, last.open
	}
	schemas := []string{"mysql"}
	if s.virtualSchema != nil {
		schemas = append(schemas, s.virtualSchema.Name)
	}
	login, open = a.Logins(schemas, guarded)
	s.loginSummary.Store(&loginSummary{a, s.virtualSchema, guarded, login, open})
	return login, open
}
