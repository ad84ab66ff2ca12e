package computed

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

// A FunctionError reports the call of a function that is not built in.
type FunctionError struct{ Name string }

func (e *FunctionError) Error() string {
	return "a table definition calls the unknown function " + e.Name
}

// A rowScope resolves names to the columns of one row.
type rowScope struct {
	table   *disk.Table
	form    disk.Form
	session *eval.Session
}

func (s *rowScope) Session() *eval.Session { return s.session }

// KeepsFractions makes time functions keep fractional seconds, as in all releases of MySQL that have such expressions.
func (*rowScope) KeepsFractions() bool { return true }

func (s *rowScope) Column(c *ast.Column) (eval.Expression, error) {
	at := s.table.Column(c.Name)
	if at < 0 {
		return nil, errno.New(errno.BadFieldError, c.Name, s.table.Name)
	}
	column := eval.NewColumn(0, at, &s.table.Columns[at], s.form)
	column.Schema, column.Table = s.table.Schema, s.table.Name
	return column, nil
}

func (*rowScope) Subquery(*ast.Query) (eval.Subquery, error) {
	return nil, errno.New(errno.NotSupportedYet, "a subquery in a table definition")
}

func (*rowScope) SystemVariable(*ast.SystemVariable) (eval.Expression, error) {
	return nil, errno.New(errno.NotSupportedYet, "a variable in a table definition")
}

func (*rowScope) Aggregate(*ast.Aggregate, []eval.Expression) (eval.Expression, error) {
	return nil, errno.New(errno.InvalidGroupFuncUse)
}

func (*rowScope) Function(c *ast.Call, _ []eval.Expression) (eval.Expression, error) {
	return nil, &FunctionError{c.Text}
}
