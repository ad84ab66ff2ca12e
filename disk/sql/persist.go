package sql

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// checkPersist checks an assignment of SET PERSIST or SET PERSIST_ONLY.
func (s setStatement) checkPersist(a *ast.Assignment, c *variables.Change) error {
	switch {
	case a.Persistence == ast.Transient:
	case c.IsOfNamedKeyCache() || !variables.IsPersistable(c.WrittenName()):
		return errno.New(errno.IncorrectGlobalLocalVar, c.WrittenName(), "non persistent")
	case s.server.Persisted == nil && (s.route == nil || a.Persistence == ast.PersistOnly):
		return errno.New(errno.NotSupportedYet, noPersistedFile)
	}
	return nil
}

const noPersistedFile = "PERSIST_ONLY or RESET PERSIST in a cluster; use SET GLOBAL, which lasts"

func (s setStatement) resetPersist(a *ast.Assignment) error {
	if s.server.Persisted == nil {
		return errno.New(errno.NotSupportedYet, noPersistedFile)
	}
	if found, err := s.server.Persisted.Remove(variables.OlderSemiSyncName(strings.ToLower(a.Name))); found || err != nil || a.Name == "" {
		return err
	}
	missing := errno.New(errno.VariableNotPersisted, a.Name)
	if !a.IfExists {
		return missing
	}
	s.warn("Warning", missing)
	return nil
}

// persist stores a value, after the running server has accepted it.
func (s setStatement) persist(a *ast.Assignment, c *variables.Change) error {
	if a.Persistence == ast.Persist {
		if err := s.applyVariable(c, a.Scope, false); err != nil || s.server.Persisted == nil {
			return err
		}
	}
	return s.server.Persisted.Store(s.server.variables, c)
}

// PersistedVariables implements infoschema.Server.
func (s infoSchemaHost) PersistedVariables(each func(name, value string)) {
	s.server.Persisted.Each(each)
}
