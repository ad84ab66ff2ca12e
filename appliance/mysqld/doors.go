package mysqld

import (
	"maps"
	"slices"

	"github.com/pandabeardb/panda/disk/sql/errno"
)

// Logins reports whether some account needs a login, and whether one that needs none can administer the server. A node
// that has no copy of the accounts assumes both. It does not block.
func (s *Service) Logins() (login, open bool) {
	e := s.accounts.Load()
	if e == nil {
		return true, true
	}
	return e.Logins(s.config.root.user())
}

// OpenAccounts returns the accounts that admit a client without a password. all is set if no account is checked.
func (s *Service) OpenAccounts() (names []string, all bool) {
	if e := s.accounts.Load(); e != nil {
		names = s.config.root.unprotected(e)
	}
	return names, s.config.OpenToAll
}

// OffersTLS reports whether clients can ask for TLS.
func (s *Service) OffersTLS() bool {
	cert, _ := s.config.text("ssl_cert")
	return cert != "" && !s.config.isUnset("ssl")
}

// chooseAccounts lets Logins ask the first replica, which is the home shard's if the node has it. mu is held.
func (s *Service) chooseAccounts() {
	switch {
	case len(s.replicas) > 0:
		s.accounts.Store(s.replicas[slices.Min(slices.Collect(maps.Keys(s.replicas)))].engine)
	case s.own == nil:
		s.accounts.Store(nil)
	}
}

// Refusal converts the node's reason for a refusal, which may be nil, to an error for MySQL's clients.
func Refusal(reason error) error {
	if reason == nil {
		return nil
	}
	return &errno.Error{Code: errno.SpecificAccessDeniedError, Text: "Access denied; " + reason.Error()}
}
