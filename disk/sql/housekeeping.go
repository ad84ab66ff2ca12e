package sql

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/programs"
)

// housekeepingBytesMax is longer than any statement that a driver or a pool sends automatically.
const housekeepingBytesMax = 8 << 10

// sessionFunctions are the built-in functions with which drivers ask about their connection.
var sessionFunctions = []string{"connection_id", "current_user", "database", "now", "schema", "user", "version"}

// IsHousekeeping reports whether text is a single statement that changes no table, ends no transaction, and reads
// nothing but the catalog. Drivers and connection pools send such statements automatically, and may ignore their
// errors.
func IsHousekeeping(text []byte) bool {
	switch q := parseShort(text).(type) {
	case *ast.Use:
		return true
	case *ast.Show:
		return q.Where == nil
	case *ast.Do:
		return !slices.ContainsFunc(q.Exprs, mayReachTables)
	case *ast.SetStatement:
		return !slices.ContainsFunc(q.Items, func(a ast.Assignment) bool {
			return isServerAssignment(a) || a.Kind == ast.AssignSystem && sameName(a.Name, "autocommit") || mayReachTables(a.Value)
		})
	case *ast.SelectStatement:
		s := q.Query.Selects[0]
		return len(q.Query.Selects) == 1 && s.From == nil && s.Where == nil && s.Having == nil && s.Windows == nil && s.Into == nil && len(s.Group)+len(s.Order) == 0 &&
			!slices.ContainsFunc(s.Items, func(i ast.SelectItem) bool { return mayReachTables(i.Expr) })
	}
	return false
}

// An Ending describes a COMMIT, or a ROLLBACK without a savepoint. It is zero for other statements.
type Ending struct {
	RollsBack bool
	Final     bool // it has no AND CHAIN
}

// EndingOf returns the Ending of a text that is a single statement.
func EndingOf(text []byte) Ending {
	if q, ok := parseShort(text).(*ast.EndTransaction); ok && q.To == "" {
		return Ending{RollsBack: q.Rollback, Final: !q.Chain}
	}
	return Ending{}
}

// parseShort returns nil unless text is a single, short statement.
func parseShort(text []byte) ast.Statement {
	if len(text) > housekeepingBytesMax {
		return nil
	}
	statement, rest, err := parser.Parse(text, programs.ParserOptions(0, utf8ID))
	if err != nil || !parser.IsBlank(rest) {
		return nil
	}
	return statement
}

func mayReachTables(e ast.Expr) bool {
	switch e := e.(type) {
	case nil, *ast.Literal, *ast.Column, *ast.SystemVariable, *ast.UserVariable:
		return false
	case *ast.Call:
		return e.Schema != "" || len(e.Args) > 0 || !slices.Contains(sessionFunctions, e.Name)
	}
	return true
}
