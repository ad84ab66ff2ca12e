package mysqld

import (
	"slices"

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
