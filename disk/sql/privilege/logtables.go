package privilege

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// isLogTable reports whether a table holds the general or slow query log.
func isLogTable(t *ast.TableName, schema string) bool {
	return (t.Name == "general_log" || t.Name == "slow_log") && (t.Schema == "mysql" || t.Schema == "" && schema == "mysql")
}

// CheckLogTables refuses statements that would prevent the server from writing to its log tables. The callback
// `written` reports whether the server currently logs to a table.
func CheckLogTables(statement ast.Statement, schema string, written func(table string) bool) error {
	switch q := statement.(type) {
	case *ast.Insert:
		if isLogTable(q.Table, schema) {
			return errno.New(errno.CantLockLogTable)
		}
	case *ast.Delete:
		return checkWrittenTables(deletedTables(q, schema), schema)
	case *ast.Update, *ast.LockTables, *ast.LoadData:
		_, tables := TargetsInto(new([1]*ast.TableName), statement)
		return checkWrittenTables(tables, schema)
	case *ast.CreateTrigger:
		if t := q.Table; t.Schema == "mysql" || t.Schema == "" && schema == "mysql" {
			return errno.New(errno.NoTriggersOnSystemSchema)
		}
	case *ast.DropTable:
		for _, t := range q.Tables {
			if isLogTable(t, schema) && written(t.Name) {
				return errno.New(errno.BadLogStatement, "DROP")
			}
		}
	case *ast.AlterTable:
		if isLogTable(q.Table, schema) {
			return checkAlterLogTable(q, written)
		}
	case *ast.RenameTable:
		return checkRenameLogTable(q, schema, written)
	}
	return nil
}

func checkWrittenTables(tables []*ast.TableName, schema string) error {
	for _, t := range tables {
		if isLogTable(t, schema) {
			return errno.New(errno.CantLockLogTable)
		}
	}
	return nil
}

func checkAlterLogTable(q *ast.AlterTable, written func(table string) bool) error {
	engine := strings.ToUpper(q.Options.Engine)
	switch {
	case written(q.Table.Name):
		return errno.New(errno.BadLogStatement, "ALTER")
	case slices.ContainsFunc(q.Specs, func(c ast.AlterSpec) bool { return c.Kind == ast.ChangePartitions }):
		return errno.New(errno.WrongUsage, "PARTITION", "log table")
	case engine != "" && engine != "CSV" && engine != "MYISAM":
		return errno.New(errno.UnsuportedLogEngine)
	}
	return nil
}

// checkRenameLogTable allows renaming an active log table only if the same statement puts another table in its place.
func checkRenameLogTable(q *ast.RenameTable, schema string, written func(table string) bool) error {
	for _, from := range q.Pairs {
		if !isLogTable(from[0], schema) || !written(from[0].Name) {
			continue
		}
		replaced := false
		for _, to := range q.Pairs {
			replaced = replaced || isLogTable(to[1], schema) && to[1].Name == from[0].Name
		}
		if !replaced {
			return errno.New(errno.CantRenameLogTable, from[0].Name, from[0].Name)
		}
	}
	return nil
}
