package expressions

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A QueryScope is the Scope of a statement that has tables. The scope of a stored program's own expressions is not a
// QueryScope.
type QueryScope interface {
	eval.Scope
	// ExistsSubquery plans the subquery of EXISTS, Sought that of IN, and ComparedSubquery that of ANY or ALL.
	ExistsSubquery(q *ast.Query) (eval.Subquery, error)
	Sought(q *ast.Query) (eval.Subquery, error)
	ComparedSubquery(q *ast.Query) (eval.Subquery, error)
	// Default returns the value of DEFAULT(column).
	Default(c *eval.Column) (eval.Expression, error)
	// MayAssign reports whether the statement can change a user variable while it runs.
	MayAssign(name string) bool
	// DeclaredType returns the type that a user variable had before any derived table of the statement ran.
	DeclaredType(name string, current values.Type) values.Type
	// MayCount reports whether an aggregate is allowed here. The method Counting records that an aggregate's arguments
	// are being compiled.
	MayCount() bool
	Counting(on bool) (before bool)
	// WindowFunction registers a window function, and returns an expression that reads its result.
	WindowFunction(c *ast.WindowCall, compileArgs func() ([]eval.Expression, error)) (eval.Expression, error)
	// Substitute returns the compiled form of an expression whose meaning depends on ROLLUP, or nil.
	Substitute(e ast.Expr) (eval.Expression, error)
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
