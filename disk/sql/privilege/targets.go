package privilege

import "github.com/pandabeardb/panda/disk/sql/ast"

// TargetsInto is like Targets, but uses the memory of `buffer` for the table of a single-table UPDATE or an INSERT.
func TargetsInto(buffer *[1]*ast.TableName, statement ast.Statement) (schema string, tables []*ast.TableName) {
	if q, ok := statement.(*ast.Insert); ok {
		buffer[0] = q.Table
		return "", buffer[:]
	}
	if q, ok := statement.(*ast.Update); ok && len(q.Set) > 0 {
		if t, ok := q.From.(*ast.TableName); ok && t != nil {
			buffer[0] = t
			return "", buffer[:]
		}
	}
	return Targets(statement)
}

// Targets returns the database or the tables that a statement changes, defines or locks.
func Targets(statement ast.Statement) (schema string, tables []*ast.TableName) {
	switch q := statement.(type) {
	case *ast.Insert:
		return "", []*ast.TableName{q.Table}
	case *ast.Delete:
		return "", q.Tables
	case *ast.Update:
		return "", updatedTables(q)
	case *ast.CreateSchema:
		return q.Name, nil
	case *ast.AlterSchema:
		return q.Name, nil
	case *ast.DropSchema:
		return q.Name, nil
	case *ast.CreateTable:
		return "", []*ast.TableName{q.Table}
	case *ast.AlterTable:
		return "", []*ast.TableName{q.Table}
	case *ast.Truncate:
		return "", []*ast.TableName{q.Table}
	case *ast.CreateView:
		return "", []*ast.TableName{q.View}
	case *ast.CreateTrigger:
		return "", []*ast.TableName{q.Table}
	case *ast.LoadData:
		return "", []*ast.TableName{q.Table}
	case *ast.DropTable:
		return "", q.Tables
	case *ast.DropView:
		return "", q.Views
	case *ast.RenameTable:
		for _, pair := range q.Pairs {
			tables = append(tables, pair[0], pair[1])
		}
	case *ast.LockTables:
		for i := range q.Tables {
			tables = append(tables, q.Tables[i].Table)
		}
	}
	return "", tables
}
