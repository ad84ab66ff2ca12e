package sql

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/privilege"
	"github.com/pandabeardb/panda/disk/sql/virtual"
)

// Attach adds a virtual database. It is accessible by name but not listed, so dumps omit it. A real database of the
// same name takes precedence.
func (s *Server) Attach(f *virtual.Schema) error {
	exists, err := s.hasSchema(f.Name)
	if err == nil && !exists {
		s.virtualSchema = f
	}
	return err
}

// isVirtual reports whether a database has no files: information_schema, performance_schema, or the attached one.
func (s *Server) isVirtual(schema string) bool {
	return strings.EqualFold(schema, infoschema.Schema) || s.isPerformanceSchema(schema) || s.virtualSchema != nil && schema == s.virtualSchema.Name
}

// checkVirtualWrite refuses to change, define or lock anything in a virtual database, regardless of privileges.
func (s *Session) checkVirtualWrite(statement ast.Statement) error {
	if _, reads := statement.(*ast.SelectStatement); reads { // the common case
		return nil
	}
	schema, tables := privilege.TargetsInto(new([1]*ast.TableName), statement)
	if _, updates := statement.(*ast.Update); updates && len(tables) > 1 { // only the plan shows which of the tables the UPDATE changes
		return nil
	}
	switch q := statement.(type) {
	case *ast.CreateSchema:
		if s.client.internal { // the first start creates the folder performance_schema
			return nil
		}
	case *ast.AlterTable:
		for _, c := range q.Specs {
			if c.Kind == ast.RenameTo && s.server.isPerformanceSchema(s.resolveSchema(c.Table.Schema)) { // a converted directory has that folder
				schema = infoschema.PerformanceSchema
			}
		}
	case *ast.AlterSchema:
		schema = s.resolveSchema(schema)
	case *ast.Grant: // REVOKE may still remove privileges granted under an earlier release
		if !q.Revoke && sameName(q.Schema, "information_schema") {
			schema = q.Schema
		}
	case *ast.CreateRoutine:
		if schema := s.resolveSchema(q.Schema); s.server.isVirtual(schema) {
			return errno.New(errno.BadDbError, strings.ToLower(schema))
		}
	}
	if s.server.isVirtual(schema) {
		return s.schemaAccessDenied(strings.ToLower(schema))
	}
	for _, t := range tables {
		if schema := s.resolveSchema(t.Schema); s.server.isVirtual(schema) {
			return s.schemaAccessDenied(strings.ToLower(schema))
		}
	}
	return nil
}

func (s *Session) schemaAccessDenied(schema string) error {
	return errno.New(errno.DbaccessDeniedError, s.client.AccountUser, s.client.AccountHost, schema)
}
