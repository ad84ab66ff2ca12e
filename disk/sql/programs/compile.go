package programs

import (
	"cmp"
	"maps"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A declaredCursor holds the query and scope that OPEN needs.
type declaredCursor struct {
	query *ast.Query
	scope *scope
}

// A compiler turns the AST of a program into steps.
type compiler struct {
	program         *Program
	settings        *Settings
	scope           *scope // of the block being compiled
	declared        []declaredCursor
	hasReturn       bool // the body contains RETURN
	triggerEvent    string
	isBeforeTrigger bool
	// The field `noMemory` is set when an expression did not fit in memory. The compilation then fails, because each
	// further attempt would cost a garbage collection.
	noMemory error
}

func (c *compiler) compile(body ast.Statement) (err error) {
	c.program.Body = body
	c.program.body, err = c.compileStatement(body)
	return cmp.Or(c.noMemory, err)
}

// declare adds a variable to the current block.
func (c *compiler) declare(name string, t *ast.DataType) (*variable, error) {
	v, err := newVariable(name, t, c.settings)
	if err != nil {
		return nil, err
	}
	c.addVariable(c.scope, v)
	return v, nil
}

func (c *compiler) addVariable(s *scope, v *variable) {
	v.slot = len(c.program.variables)
	c.program.variables = append(c.program.variables, v)
	if s.variables == nil {
		s.variables = map[string]*variable{}
	}
	s.variables[strings.ToLower(v.Name)] = v
}

func (c *compiler) compileStatements(list []ast.Statement) (steps, error) {
	compiled := make(steps, len(list))
	for i, s := range list {
		var err error
		if compiled[i], err = c.compileStatement(s); err != nil {
			return nil, err
		}
	}
	return compiled, nil
}

func (c *compiler) compileStatement(s ast.Statement) (step, error) {
	switch s.(type) {
	case *ast.Block, *ast.If, *ast.CaseStatement, *ast.Loop:
	default:
		if err := c.checkLimitVariables(s); err != nil {
			return nil, err
		}
	}
	switch s := s.(type) {
	case *ast.Block:
		return c.compileBlock(s)
	case *ast.If:
		return c.compileBranches(nil, s.Branches, s.Else, true)
	case *ast.CaseStatement:
		return c.compileBranches(s.Operand, s.Branches, s.Else, s.HasElse)
	case *ast.Loop:
		return c.compileLoop(s)
	case *ast.Leave:
		target := c.scope.findLabel(s.Label)
		if target == nil {
			return nil, errno.New(errno.SpLilabelMismatch, "LEAVE", s.Label)
		}
		return &jump{target, flowLeave}, nil
	case *ast.Iterate:
		target := c.scope.findLabel(s.Label)
		if target == nil || !target.isLoop {
			return nil, errno.New(errno.SpLilabelMismatch, "ITERATE", s.Label)
		}
		return &jump{target, flowIterate}, nil
	case *ast.Return:
		if c.program.Kind != Function {
			return nil, errno.New(errno.SpBadreturn)
		}
		c.hasReturn = true
		return &returnStep{c.compileExpr(s.Value)}, nil
	case *ast.SetStatement:
		return c.compileSet(s)
	case *ast.GetDiagnostics:
		return c.compileGetDiagnostics(s)
	case *ast.Signal:
		return c.compileSignal(s)
	case *ast.CallProcedure:
		c.notePassed(s)
	case *ast.OpenCursor, *ast.CloseCursor, *ast.Fetch:
		return c.compileCursorStatement(s)
	case *ast.SelectStatement:
		if into := s.Query.Selects[len(s.Query.Selects)-1].Into; into != nil && len(into.Variables) > 0 {
			return c.compileSelectInto(s.Query, into.Variables)
		}
	}
	if err := c.checkAllowed(s); err != nil {
		return nil, err
	}
	return &sqlStep{s, c.scope, c.settings.Sources.ByStatement[s]}, nil
}

// checkAllowed refuses the statements that this kind of program may not contain.
func (c *compiler) checkAllowed(s ast.Statement) error {
	switch s := s.(type) {
	case *ast.CreateRoutine:
		return errno.New(errno.SpNoRecursiveCreate, routineKind(s.Function))
	case *ast.CreateTrigger:
		return errno.New(errno.SpNoRecursiveCreate, "TRIGGER")
	case *ast.CreateEvent:
		if s.Body != nil {
			return errno.New(errno.EventRecursionForbidden)
		}
	case *ast.DropRoutine:
		return errno.New(errno.SpNoDropSp, routineKind(s.Function))
	case *ast.AlterRoutine:
		return errno.New(errno.SpNoDropSp, routineKind(s.Function))
	case *ast.AlterSchema:
		if s.UpgradeName {
			return errno.New(errno.SpNoDropSp, "DATABASE")
		}
	case *ast.CreateView:
		if c.usesLocal(s.Query) {
			return errno.New(errno.ViewSelectVariable)
		}
	}
	err := c.checkSubStatement(s)
	if c.program.Kind == Function || c.program.Kind == Trigger {
		return err
	}
	if sqlErr, ok := err.(*errno.Error); ok && (c.program.SubStatementErr == nil || sqlErr.Code == errno.StmtNotAllowedInSfOrTrg) {
		c.program.SubStatementErr = sqlErr
	}
	return nil
}

// checkSubStatement refuses the statements that are not allowed in functions and triggers, which run inside another
// statement.
func (c *compiler) checkSubStatement(s ast.Statement) error {
	switch properties := ast.PropertiesOf(s); {
	case properties.Has(ast.ReturnsRows):
		return errno.New(errno.SpNoRetset, c.kindName())
	case properties.Has(ast.DynamicSQL):
		return errno.New(errno.StmtNotAllowedInSfOrTrg, "Dynamic SQL")
	case properties.Has(ast.Reloads):
		return errno.New(errno.StmtNotAllowedInSfOrTrg, properties.Name)
	case properties.Has(ast.CommitsImplicitly | ast.EndsTransaction):
		return errno.New(errno.CommitNotAllowedInSfOrTrg)
	}
	return nil
}

func routineKind(function bool) string {
	if function {
		return "FUNCTION"
	}
	return "PROCEDURE"
}

// usesLocal reports whether a query refers to a local variable in scope.
func (c *compiler) usesLocal(q *ast.Query) bool {
	return ast.Find(q, func(n *ast.Column) bool { return n.Table == "" && c.scope.findVariable(n.Name) != nil })
}

// checkLimitVariables checks the variables in the LIMIT clauses of a statement.
func (c *compiler) checkLimitVariables(s ast.Statement) (err error) {
	ast.Find(s, func(l *ast.Limit) bool {
		for _, e := range []ast.Expr{l.Offset, l.Count} {
			n, ok := e.(*ast.Column)
			if !ok || err != nil {
				continue
			}
			v := c.scope.findVariable(n.Name)
			if v == nil {
				err = errno.New(errno.SpUndeclaredVar, n.Name)
				continue
			}
			switch v.Type.Column {
			case disk.TypeTiny, disk.TypeShort, disk.TypeInt24, disk.TypeLong, disk.TypeLongLong, disk.TypeBit:
			default:
				err = errno.New(errno.WrongSpvarTypeInLimit)
			}
		}
		return err != nil
	})
	return err
}

func (c *compiler) kindName() string {
	if c.program.Kind == Trigger {
		return "trigger"
	}
	return "function"
}

// pushScope opens the scope of a block or loop; popScope closes it.
func (c *compiler) pushScope(label string, loop bool) (*scope, error) {
	if label != "" && c.scope.findLabel(label) != nil {
		return nil, errno.New(errno.SpLabelRedefine, label)
	}
	c.scope = &scope{outer: c.scope, label: label, isLoop: loop}
	return c.scope, nil
}

func (c *compiler) popScope() { c.scope = c.scope.outer }

func (c *compiler) compileBlock(b *ast.Block) (step, error) {
	s, err := c.pushScope(b.Label, false)
	if err != nil {
		return nil, err
	}
	defer c.popScope()
	made := &block{scope: s}
	for _, d := range b.Declarations {
		if err := c.compileDeclaration(made, d); err != nil {
			return nil, err
		}
	}
	made.steps, err = c.compileStatements(b.Body)
	return made, err
}

func (c *compiler) compileDeclaration(b *block, d ast.Statement) error {
	s := c.scope
	switch d := d.(type) {
	case *ast.Declare:
		return c.declareVariables(b, d)
	case *ast.DeclareCondition:
		name := strings.ToLower(d.Name)
		if _, ok := s.conditions[name]; ok {
			return errno.New(errno.SpDupCond, d.Name)
		}
		if s.conditions == nil {
			s.conditions = map[string]ast.Condition{}
		}
		s.conditions[name] = d.Condition
	case *ast.DeclareCursor:
		name := strings.ToLower(d.Name)
		if _, ok := s.cursors[name]; ok {
			return errno.New(errno.SpDupCurs, d.Name)
		}
		if s.cursors == nil {
			s.cursors = map[string]int{}
		}
		s.cursors[name] = len(c.declared)
		b.cursors = append(b.cursors, cursor{len(c.declared), d.Query})
		c.declared = append(c.declared, declaredCursor{d.Query, s})
	case *ast.DeclareHandler:
		return c.compileHandler(b, d)
	}
	return nil
}

func (c *compiler) declareVariables(b *block, d *ast.Declare) error {
	given := c.compileExpr(d.Default)
	if given != nil && given.compiled == nil { // the Host must see only the variables declared before this DEFAULT expression
		given.scope = &scope{outer: c.scope.outer, variables: maps.Clone(c.scope.variables)}
	}
	for _, name := range d.Names {
		if c.scope.variables[strings.ToLower(name)] != nil {
			return errno.New(errno.SpDupVar, name)
		}
		v, err := c.declare(name, &d.Type)
		if err != nil {
			return err
		}
		v.initial, b.variables = given, append(b.variables, initializer{v, given})
	}
	return nil
}

func (c *compiler) compileBranches(operand ast.Expr, list []ast.Branch, otherwise []ast.Statement, hasElse bool) (step, error) {
	made := &conditional{hasElse: hasElse}
	if operand != nil {
		operand = c.bindCaseOperand(made, operand)
	}
	for _, b := range list {
		when := b.When
		if operand != nil {
			when = &ast.Binary{Op: ast.OpEqual, X: operand, Y: b.When}
		}
		then, err := c.compileStatements(b.Then)
		if err != nil {
			return nil, err
		}
		made.branches = append(made.branches, branch{c.compileExpr(when), then})
	}
	var err error
	made.otherwise, err = c.compileStatements(otherwise)
	return made, err
}

// bindCaseOperand stores the operand of CASE in a hidden variable, so that it is evaluated once.
func (c *compiler) bindCaseOperand(made *conditional, operand ast.Expr) ast.Expr {
	made.operandExpr = c.compileExpr(operand)
	made.operand = &variable{Name: "case " + strconv.Itoa(len(c.program.variables))}
	declaredIn := &scope{} // an operand that only the Host can evaluate has no type yet, so no WHEN is compiled either
	if compiled := made.operandExpr.compiled; compiled != nil {
		made.operand.Type, declaredIn = *compiled.Type(), c.scope
	}
	c.addVariable(declaredIn, made.operand)
	return &ast.Column{Name: made.operand.Name}
}

func (c *compiler) compileLoop(l *ast.Loop) (step, error) {
	s, err := c.pushScope(l.Label, true)
	if err != nil {
		return nil, err
	}
	defer c.popScope()
	made := &loop{scope: s}
	if l.While != nil {
		made.while = c.compileExpr(l.While)
	}
	if l.Until != nil {
		made.until = c.compileExpr(l.Until)
	}
	made.steps, err = c.compileStatements(l.Body)
	return made, err
}
