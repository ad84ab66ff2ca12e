package sql

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/internal/varbin"
)

// A LoginState is what a connection keeps when its session is replaced or moves to another shard: the global privileges
// from its login, its active roles, and whether it must still set a password. It is empty without roles.
type LoginState string

// LoginState returns the value for the Client of the connection's next session.
func (s *Session) LoginState() LoginState { return LoginState(s.accountChange().appendLoginState(nil)) }

// LoginState is like Session.LoginState.
func (m Image) LoginState() LoginState {
	if record := m[string(recordLogin)]; record != nil {
		return LoginState(*record)
	}
	return ""
}

func (s accountChange) appendLoginState(dst []byte) []byte {
	if !s.session.evalSession.Personality.HasRoles() || s.session.securityContext() == nil {
		return dst
	}
	global, roles := s.session.securityContext().SessionState()
	dst = varbin.AppendUints(varbin.AppendFlags(dst, s.session.client.PasswordExpired), uint64(global))
	for _, role := range roles {
		dst = varbin.AppendBytes(varbin.AppendBytes(dst, role.User), role.Host)
	}
	return dst
}

func (s accountChange) restoreLoginState(in *varbin.Reader) {
	in.Flags(&s.session.client.PasswordExpired)
	global := accounts.Privileges(in.Uint())
	var roles []accounts.Name
	for in.More() && in.Err() == nil {
		roles = append(roles, accounts.Name{User: string(in.Bytes()), Host: string(in.Bytes())})
	}
	if rights := s.session.securityContext(); rights != nil {
		if _, before := rights.SessionState(); !slices.Equal(before, roles) {
			clear(s.session.plans.entries)
		}
		rights.RestoreSessionState(global, roles)
	}
}
