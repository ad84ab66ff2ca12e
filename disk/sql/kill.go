package sql

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Interrupt kills the running statement. Any goroutine may call it.
func (s *Session) Interrupt() {
	s.processInfo.Lock()
	defer s.processInfo.Unlock()
	s.processInfo.interrupt()
}

// interrupt kills the running statement, if there is one. The caller has locked p.
func (p *processInfo) interrupt() {
	if len(p.query) > 0 && p.kill != nil {
		close(p.kill)
		p.kill = nil
	}
}

// Interrupt kills all running statements, for shutdown.
func (s *Server) Interrupt() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, session := range s.sessions {
		// A slave stops between two event groups. An internal session writes system tables, which cannot be rolled back.
		if session.client.replicator == nil && !session.client.internal {
			session.Interrupt()
		}
	}
}

// A Kill is a KILL statement, with the information needed to check its privileges.
type Kill struct {
	ID          uint64
	Query       bool   // KILL QUERY
	AccountUser string // the account that sent the KILL
	Super       bool
	Protected   []accounts.Name // by SYSTEM_USER
}

// MayEnd reports whether the sender has the privileges to kill a client.
func (k *Kill) MayEnd(c *Client) bool {
	if c.replicator != nil {
		return k.Super
	}
	return (k.Super || k.AccountUser == c.AccountUser) && !slices.Contains(k.Protected, accounts.NewName(c.AccountUser, c.AccountHost))
}

// execKill executes KILL.
func (s *Session) execKill(q *ast.Kill, parameters []values.Value) error {
	v, _, err := s.evalExpr(q.ID, parameters)
	if err != nil {
		return err
	}
	id := v.Uint()
	k := Kill{ID: id, Query: q.Query, AccountUser: currentAccount(s).User, Super: s.HasSuper()}
	if r := s.securityContext(); r != nil {
		k.Protected = r.ProtectedAccounts()
	}
	if s.route != nil && id > InternalIDMax {
		return s.route.router.Kill(k)
	}
	s.server.mu.Lock()
	other := s.server.sessions[id]
	s.server.mu.Unlock()
	if other == nil || id == 0 { // internal sessions have no ID
		return errno.New(errno.NoSuchThread, id)
	}
	if !k.MayEnd(other.client) {
		return errno.New(errno.KillDeniedError, id)
	}
	if other.client.replicator == nil || q.Query {
		other.Interrupt()
	}
	if !q.Query && other.disconnect != nil {
		other.disconnect()
	}
	return nil
}
