package sql

import (
	"strconv"
	"time"

	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// countConnection counts a new connection against the resource limits of its account. The limits do not apply to
// the session of an event.
func (s *Server) countConnection(c *Client, v *variables.Session) (*accounts.Usage, error) {
	if a := s.accounts.Load(); a != nil && !c.AllPrivileges && !c.runsEvent {
		if login := a.Account(c.AccountUser, c.AccountHost); login != nil {
			v.MaxUserConnections = uint64(login.UserConnectionsMax)
			most, _ := strconv.ParseUint(s.variables.Text("max_user_connections"), 10, 32)
			return s.usage.Connect(login, uint32(most), c.arrival(), time.Now())
		}
	}
	return nil, nil
}

func (c *Client) arrival() accounts.Arrival {
	switch {
	case c.Continues:
		return accounts.ByMove
	case c.IsReset:
		return accounts.ByReset
	}
	return accounts.ByLogin
}

// uncountConnection removes the connection from its account's count.
func (s *Session) uncountConnection() {
	if s.usage != nil {
		s.usage.Disconnect()
		s.usage = nil
	}
}

// checkResourceLimits counts a statement against the hourly limits of the account, if it has any.
func (s *Session) checkResourceLimits(statement ast.Statement) error {
	g := s.privilegeChecker()
	if g == nil || s.usage == nil {
		return nil
	}
	if l := s.privileges.limits; l != nil && l.QuestionsMax+l.UpdatesMax > 0 {
		return s.usage.CountStatement(l, ast.PropertiesOf(statement).Has(ast.ChangesData), time.Now())
	}
	return nil
}
