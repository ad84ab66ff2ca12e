package expressions

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An expression such as `? * ?` or `IF(x, ?, ?)` has no type of its own. Its parameters take the type that the column,
// the function or the other operands around it expect. A lone ? is converted later, by eval.DeriveParameters.

// CompileAssigned is Compile for a value that is stored in a column.
func CompileAssigned(e ast.Expr, s eval.Scope, to *disk.Column) (eval.Expression, error) {
	c := compiler{scope: s, session: s.Session()}
	defer c.setCaching(false)()
	if c.isUntyped(e) {
		t := values.TypeOf(to)
		c.expect(e, contextOf(&t))
	}
	x, err := c.compile(e)
	if c.session.Expectations != nil {
		t := values.TypeOf(to)
		eval.ExpectType(c.session, x, &t)
	}
	if err == nil && to.Type.IsString() && to.Type != disk.TypeJSON {
		x = eval.DeriveStoredText(c.session, x)
	}
	return x, err
}

// Expect announces the type that an expression will be converted to, for a caller that does not compile it itself.
func Expect(s *eval.Session, e ast.Expr, t *values.Type) {
	c := compiler{session: s}
	c.expect(e, contextOf(t))
}

// expectDefault makes untyped arithmetic a DOUBLE, unless it already has a context.
func (c *compiler) expectDefault(e ast.Expr) {
	if c.isUntyped(e) && isArithmetic(e) && c.session.ParameterContexts[untypedResults(e)[0]] == 0 {
		c.expect(e, disk.TypeDouble)
	}
}

// isArithmetic reports whether an untyped expression computes a number, rather than choosing one of its operands.
func isArithmetic(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Binary, *ast.Unary:
		return true
	case *ast.Call:
		return slices.Contains(arithmeticFunctions, e.Name)
	}
	return false
}

var arithmeticFunctions = []string{"abs", "ceil", "ceiling", "floor", "mod"}

// A RoutineCall is the call of a stored function.
type RoutineCall interface {
	ArgumentType(i int) *values.Type
	// MapErrors makes the call pass each error of the function through the callback.
	MapErrors(to func(error) error)
}

// NamesRoutine reports whether only a stored function can serve a call.
func NamesRoutine(e *ast.Call) bool {
	return e.Schema != "" || e.Using == "" && e.Name != "mod" && !functions.HasOwnSyntax(e) && !functions.Exists(e.Name) && !functions.IsLater(e.Name)
}

// compileRoutineCall compiles the untyped arguments again, once the function is known.
func (c *compiler) compileRoutineCall(e *ast.Call, args []eval.Expression) (eval.Expression, error) {
	x, err := c.scope.Function(e, args)
	call, ok := x.(RoutineCall)
	if err != nil || !ok || !slices.ContainsFunc(e.Args, c.isUntyped) {
		return x, err
	}
	for i, arg := range e.Args {
		if t := call.ArgumentType(i); t != nil && c.isUntyped(arg) && eval.IsFoldable(args[i]) {
			c.expect(arg, contextOf(t))
			if args[i], err = c.compile(arg); err != nil {
				return nil, err
			}
		}
	}
	return c.scope.Function(e, args)
}

func contextOf(t *values.Type) disk.Type {
	if t.Column == disk.TypeBit || t.Column == disk.TypeYear || t.IsTemporal() {
		return t.Column
	}
	return eval.ClassType(t.Class(), 0)
}

var castContexts = map[string]disk.Type{"signed": disk.TypeLongLong, "unsigned": disk.TypeLongLong, "decimal": disk.TypeDecimal}

func (c *compiler) isUntyped(e ast.Expr) bool {
	_, lone := e.(*ast.Parameter)
	return !lone && c.session.Personality.DerivesParameterTypes() && !c.session.LiteralsAreParameters && untypedResults(e) != nil
}

// expect gives the parameters of an untyped expression a context, before the expression is compiled.
func (c *compiler) expect(e ast.Expr, context disk.Type) {
	if isArithmetic(e) && context != disk.TypeDouble && context != disk.TypeLongLong && context != disk.TypeDecimal || !c.isUntyped(e) {
		return
	}
	c.setContext(untypedResults(e), context)
}

func (c *compiler) setContext(parameters []*ast.Parameter, context disk.Type) {
	if c.session.ParameterContexts == nil {
		c.session.ParameterContexts = map[*ast.Parameter]disk.Type{}
	}
	for _, p := range parameters {
		c.session.ParameterContexts[p] = context
	}
}

// compileAlike is compileAll for operands that share a type. The first one that has a type is compiled before the others.
func (c *compiler) compileAlike(trees ...ast.Expr) ([]eval.Expression, error) {
	typed := -1
	if slices.ContainsFunc(trees, c.isUntyped) {
		typed = slices.IndexFunc(trees, func(e ast.Expr) bool { return untypedResults(e) == nil })
	}
	if typed < 0 {
		return c.compileAll(trees...)
	}
	x, err := c.compileScalar(trees[typed])
	if err != nil {
		return nil, err
	}
	rest := slices.Concat(trees[:typed], trees[typed+1:])
	for _, e := range rest {
		c.expect(e, contextOf(x.Type()))
	}
	all, err := c.compileAll(rest...)
	if err != nil {
		return nil, err
	}
	return slices.Insert(all, typed, x), nil
}

// compileOperands is compileAlike for a binary operator. It usually allocates no list.
func (c *compiler) compileOperands(e *ast.Binary) (x, y eval.Expression, err error) {
	if (c.isUntyped(e.X) || c.isUntyped(e.Y)) && e.Op != ast.OpRegexp && e.Op != ast.OpSoundsLike {
		both, err := c.compileAlike(e.X, e.Y)
		if err != nil {
			return nil, nil, err
		}
		return both[0], both[1], nil
	}
	if x, err = c.compile(e.X); err == nil {
		y, err = c.compile(e.Y)
	}
	return x, y, err
}

func (c *compiler) compileArguments(e *ast.Call) ([]eval.Expression, error) {
	if e.Name == "bit_count" && len(e.Args) == 1 {
		c.expectBytes(e.Args[0])
		return c.compileAll(e.Args...)
	}
	if !slices.ContainsFunc(e.Args, c.isUntyped) {
		return c.compileAll(e.Args...)
	}
	for i, arg := range e.Args {
		c.expect(arg, functions.ParameterType(e.Name, i))
	}
	results := resultsOf(e)
	args, err := c.compileAll(e.Args[:len(e.Args)-len(results)]...)
	if err != nil {
		return nil, err
	}
	rest, err := c.compileAlike(results...)
	return append(args, rest...), err
}

// compileAggregated compiles the arguments of an aggregate or a window function.
func (c *compiler) compileAggregated(name string, trees []ast.Expr, compile func(...ast.Expr) ([]eval.Expression, error)) ([]eval.Expression, error) {
	if name == "bit_and" || name == "bit_or" || name == "bit_xor" {
		c.expectBytes(trees[0])
	}
	switch name {
	case "min", "max", "first_value", "last_value", "nth_value", "lag", "lead":
		args, err := compile(trees...)
		if err == nil && len(args) > 0 && eval.BoundDecimalType(c.session, args[0]) != nil {
			eval.DeriveParameter(c.session, &args[0], disk.TypeDecimal)
		}
		return args, err
	}
	if name != "sum" && name != "avg" {
		return compile(trees...)
	}
	c.expect(trees[0], disk.TypeDouble)
	args, err := compile(trees...)
	if err == nil {
		eval.DeriveParameter(c.session, &args[0], disk.TypeDouble)
	}
	return args, err
}

// resultsOf returns the last arguments of a call, if they determine its type.
func resultsOf(e *ast.Call) []ast.Expr {
	switch e.Name {
	case "coalesce", "greatest", "ifnull", "least", "nullif":
		return e.Args
	case "if":
		return e.Args[min(1, len(e.Args)):]
	}
	if isArithmetic(e) {
		return e.Args
	}
	return nil
}

func resultsOfCase(e *ast.Case) (results []ast.Expr) {
	for _, w := range e.Whens {
		results = append(results, w.Then)
	}
	if e.Else != nil {
		results = append(results, e.Else)
	}
	return results
}

// resultCompiler returns a function that compiles the results of a CASE, which must be passed in order.
func (c *compiler) resultCompiler(e *ast.Case) func(ast.Expr) (eval.Expression, error) {
	trees := resultsOfCase(e)
	if !slices.ContainsFunc(trees, c.isUntyped) {
		return c.compileScalar
	}
	all, err := c.compileAlike(trees...)
	return func(ast.Expr) (next eval.Expression, _ error) {
		if err != nil {
			return nil, err
		}
		if next, all = all[0], all[1:]; eval.ColumnCount(next) != 1 {
			return nil, errno.New(errno.OperandColumns, 1)
		}
		return next, nil
	}
}

// untypedResults returns the parameters that determine the type of an expression, or nil if anything else does.
func untypedResults(e ast.Expr) (all []*ast.Parameter) {
	var results []ast.Expr
	switch e := e.(type) {
	case *ast.Parameter:
		return []*ast.Parameter{e}
	case *ast.Unary:
		if e.Op == ast.OpNegate {
			return untypedResults(e.X)
		}
	case *ast.Binary:
		if arithmeticNames[e.Op] != "" && e.Op != ast.OpIntegerDivide {
			results = []ast.Expr{e.Y, e.X} // a long sum nests to the left
		}
	case *ast.Case:
		results = resultsOfCase(e)
	case *ast.Call:
		results = resultsOf(e)
	}
	for _, result := range results {
		more := untypedResults(result)
		if more == nil {
			return nil
		}
		all = append(all, more...)
	}
	return all
}
