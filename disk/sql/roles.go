package sql

import (
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser"
)

const mandatoryRoles = "mandatory_roles"

// publishAccounts puts a snapshot into effect, with the mandatory roles. The caller holds s.shared.mu.
func (s *Server) publishAccounts(a *accounts.Accounts) {
	roles, _ := s.parseMandatoryRoles(s.variables.Text(mandatoryRoles)) // SET and OpenAccounts have checked it
	s.accounts.Store(a.WithMandatoryRoles(roles))
}

func (s *Server) applyMandatoryRoles() {
	s.shared.mu.Lock()
	defer s.shared.mu.Unlock()
	s.publishAccounts(s.accounts.Load())
}

func (s *Server) parseMandatoryRoles(text string) (names []accounts.Name, err error) {
	roles, err := parser.ParseRoles([]byte(text), &parser.Options{Charset: utf8ID, Personality: s.Personality()})
	if err != nil {
		return nil, errno.New(errno.WrongValueForVar, mandatoryRoles, text)
	}
	for _, role := range roles {
		names = append(names, accounts.NewName(role.User, role.Host))
	}
	return names, nil
}

func (s setStatement) checkMandatoryRoles(text string) error {
	roles, err := s.server.parseMandatoryRoles(text)
	if r := s.securityContext(); r != nil && err == nil {
		return r.CheckMandatoryRoles(roles)
	}
	return err
}

// RoleRows implements infoschema.Server.
func (s infoSchemaHost) RoleRows(table string) [][]any {
	if r := s.securityContext(); r != nil {
		return r.RoleRows(table)
	}
	return nil
}
