package sql

import (
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Interrupt kills the running statement. Any goroutine may call it.
func (s *Session) Interrupt() {
	s.processInfo.Lock()
	defer s.processInfo.Unlock()
	if len(s.processInfo.query) > 0 && s.processInfo.kill != nil {
		close(s.processInfo.kill)
		s.processInfo.kill = nil
	}
}

// Interrupt kills all running statements, for shutdown.
func (s *Server) Interrupt() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, session := range s.sessions {
		if session.client.replicator == nil { // a slave stops between two event groups
			session.Interrupt()
		}
	}
}

// execKill executes KILL.
func (s *Session) execKill(q *ast.Kill, parameters []values.Value) error {
	v, _, err := s.evalExpr(q.ID, parameters)
	if err != nil {
		return err
	}
	id := v.Uint()
	if s.route != nil && id > InternalIDMax {
		return s.route.kill(id, q.Query)
	}
	s.server.mu.Lock()
	other := s.server.sessions[id]
	s.server.mu.Unlock()
	if other == nil {
		return errno.New(errno.NoSuchThread, id)
	}
	if !s.HasSuper() && (other.client.replicator != nil || other.client.AccountUser != currentAccount(s).User) {
		return errno.New(errno.KillDeniedError, id)
	}
	if r := s.securityContext(); r != nil && other.client.replicator == nil && r.CheckSystemUsers(accounts.NewName(other.client.AccountUser, other.client.AccountHost)) != nil {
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
