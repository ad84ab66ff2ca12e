package mysqld

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// Logins reports whether any account requires a login, and whether a client can administer the server without logging
// in. The result `known` is false unless the node has its own tables or a replica of the home shard. Logins does not
// block.
func (s *Service) Logins() (login, open, known bool) {
	e := s.accounts.Load()
	if e == nil {
		return false, false, false
	}
	login, open = e.Logins(s.config.root.user())
	return login, open, true
}

// Logins is Service.Logins for a server without a node.
func (m *Server) Logins() (login, open bool) { return m.engine.Logins("") }

// OpenAccounts returns the accounts that admit a client without a password. The result `all` is true if the server
// checks no logins at all.
func (s *Service) OpenAccounts() (names []string, all bool) {
	if e := s.accounts.Load(); e != nil {
		names = s.config.root.unprotected(e)
	}
	return names, s.config.OpenToAll
}

// OpenAccounts is Service.OpenAccounts for a server without a node.
func (m *Server) OpenAccounts() (names []string, all bool) {
	return m.config.root.unprotected(m.engine), m.config.OpenToAll
}

// WatchAccounts returns a function that reports whether an account, given as user@host, has since been dropped or
// locked, or has other credentials or global privileges. It reports no change unless the node has its own tables or a
// replica of the home shard.
func (s *Service) WatchAccounts() (changed func(account string) bool) {
	return watchAccounts(func() *accounts.Accounts {
		if e := s.accounts.Load(); e != nil {
			return e.Accounts()
		}
		return nil
	})
}

// WatchAccounts is Service.WatchAccounts for a server without a node.
func (m *Server) WatchAccounts() (changed func(account string) bool) {
	return watchAccounts(m.engine.Accounts)
}

func watchAccounts(current func() *accounts.Accounts) (changed func(account string) bool) {
	before := current()
	return func(account string) bool {
		now := current()
		return before != nil && now != nil && loginStateOf(before, account) != loginStateOf(now, account)
	}
}

// A loginState holds the properties of an account that the server reads only at login.
type loginState struct {
	exists, locked, expired      bool
	password, plugin, authString string
	global                       accounts.Privileges // without those of roles, which open connections follow
}

func loginStateOf(a *accounts.Accounts, account string) loginState {
	at := strings.LastIndexByte(account, '@')
	l := a.Account(account[:max(at, 0)], account[at+1:])
	if l == nil {
		return loginState{}
	}
	global, _ := a.NewSecurityContext(l, l.User, l.Host, "").SessionState()
	return loginState{true, l.Locked, l.Expired, l.Password, l.Plugin, l.AuthString, global}
}

// NeedsRootGuard reports whether a root account may have no protection other than the node's settings.
func (s *Service) NeedsRootGuard() bool {
	e := s.accounts.Load()
	return s.config.root.user() != "" && (e == nil || slices.ContainsFunc(e.Unprotected(), isRoot))
}

// ConfiguredDir returns the data directory that the settings name, even if a cluster's replicas are elsewhere.
func (s *Service) ConfiguredDir() string { return s.config.DataDir }

// OffersTLS reports whether clients can ask for TLS.
func (s *Service) OffersTLS() bool { return s.config.offersTLS() }

// OffersTLS is Service.OffersTLS for a server without a node.
func (m *Server) OffersTLS() bool { return m.config.offersTLS() }

func (c *Config) offersTLS() bool {
	cert, _ := c.text("ssl_cert")
	return cert != "" && !c.isUnset("ssl")
}

// chooseAccounts lets Logins ask the home shard's replica. mu is held.
func (s *Service) chooseAccounts() {
	if home := s.replicas[homeShard]; home != nil {
		s.accounts.Store(home.engine)
	} else if s.own == nil {
		s.accounts.Store(nil)
	}
}

// Refusal converts the node's reason for a refusal to an error for MySQL's clients. The reason may be nil.
func Refusal(reason error) error {
	if reason == nil {
		return nil
	}
	return &errno.Error{Code: errno.SpecificAccessDeniedError, State: "42000", Text: "Access denied; " + reason.Error()}
}
