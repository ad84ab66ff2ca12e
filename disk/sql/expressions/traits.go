package expressions

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

// A QueryScope is the Scope of a statement that has tables. The scope of a stored program's own expressions is not a
// QueryScope.
type QueryScope interface {
	eval.Scope
	// ExistsSubquery plans the subquery of EXISTS, and Sought plans that of IN.
	ExistsSubquery(q *ast.Query) (eval.Subquery, error)
	Sought(q *ast.Query) (eval.Subquery, error)
	// Default returns the value of DEFAULT(column).
	Default(c *eval.Column) (eval.Expression, error)
	// MayAssign reports whether the statement can change a user variable while it runs.
	MayAssign(name string) bool
	// MayCount reports whether an aggregate is allowed here. The method Counting records that an aggregate's arguments
	// are being compiled.
	MayCount() bool
	Counting(on bool) (before bool)
	// HasFunction reports whether the current database has a stored function with the given name.
	HasFunction(name string) bool
	// ViewDefiner returns the account of the innermost SQL SECURITY DEFINER view, or "".
	ViewDefiner() string
	// NoteFraction marks a call whose result has fractional seconds, for the text of a view.
	NoteFraction(c *ast.Call)
}

// A SimpleAggregate is any Aggregate except GROUP_CONCAT. The DISTINCT wrapper also implements it, so CountsAll alone
// does not prove that an aggregate counts rows; see IgnoresDuplicates.
type SimpleAggregate interface {
	Aggregate
	CountsAll() bool
	IsMean() bool
	MinMaxArgument() (of eval.Expression, highest bool)
}
