package privilege

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
)

// checkShow checks a SHOW statement. Rows for which the user has no privileges are filtered out elsewhere.
func (g *Checker) checkShow(q *ast.Show) error {
	switch q.What {
	case ast.ShowTables, ast.ShowTableStatus, ast.ShowTriggers:
		if schema := g.resolveSchema(q.Schema); schema != "" && g.SecurityContext.OnSchema(schema) == 0 {
			return g.CheckSchemaAccess(schema)
		}
	case ast.ShowProcesslist:
		if strings.HasPrefix(g.Account(), "@") { // the anonymous user
			return g.RequireGlobal(accounts.Process)
		}
	case ast.ShowEvents, ast.ShowCreateEvent:
		if schema := g.resolveSchema(q.Schema); schema != "" {
			return g.RequireSchema(accounts.Event, schema)
		}
	case ast.ShowCreateDatabase:
		if g.CheckSchemaAccess(q.Schema) != nil {
			return g.DeniedShowCreateSchema(q.Schema)
		}
	case ast.ShowColumns, ast.ShowKeys:
		return g.checkDescribe(&ast.TableName{Schema: q.Schema, Name: q.Name})
	case ast.ShowCreateTable, ast.ShowCreateView:
		return g.checkShowCreate(q)
	case ast.ShowMasterStatus, ast.ShowSlaveStatus:
		return g.RequireAnyGlobal(accounts.Super | accounts.ReplicationClient)
	case ast.ShowMasterLogs:
		if g.Global&accounts.ReplicationClient != 0 { // since MySQL 5.5.25
			return nil
		}
		return g.RequireGlobal(accounts.Super)
	case ast.ShowSlaveHosts, ast.ShowBinlogEvents, ast.ShowRelaylogEvents:
		return g.RequireGlobal(accounts.ReplicationSlave)
	case ast.ShowEngineStatus, ast.ShowEngineMutex, ast.ShowEngineLogs:
		return g.RequireGlobal(accounts.Process)
	}
	return nil
}

// checkDescribe requires SELECT on the database, or any privilege on the table itself.
func (g *Checker) checkDescribe(t *ast.TableName) error {
	schema := g.resolveSchema(t.Schema)
	if g.needsNoPrivileges(schema, t.Name) || g.ownsTable(schema, t.Name) || g.CanDescribe(schema, t.Name) {
		return nil
	}
	return g.DeniedTable("SELECT", t.Name)
}

// checkShowCreate requires any privilege on the whole table. A view also requires SHOW VIEW, and SHOW CREATE VIEW
// checks SELECT first.
func (g *Checker) checkShowCreate(q *ast.Show) error {
	schema := g.resolveSchema(q.Schema)
	if g.needsNoPrivileges(schema, q.Name) || q.What == ast.ShowCreateTable && g.ownsTable(schema, q.Name) {
		return nil
	}
	if q.What == ast.ShowCreateView {
		if err := g.RequireTable(accounts.Select, schema, q.Name); err != nil {
			return err
		}
	}
	if all, _ := g.OnTable(schema, q.Name); all&accounts.TablePrivileges == 0 {
		return g.DeniedTable("SHOW", q.Name)
	}
	if view, err := g.FindView(schema, q.Name); view == nil {
		return err
	}
	return g.RequireTable(accounts.ShowView, schema, q.Name)
}
