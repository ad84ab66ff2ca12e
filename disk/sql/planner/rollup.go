package planner

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// In MySQL 8.4, every occurrence of a ROLLUP key above the grouping stands for the key of the current group, which is
// NULL in the summary rows. The keys are therefore resolved before the select list, and the compiler substitutes them.
// MySQL 5.5 instead overwrites one select item per key; see linkGroupKeysToItems.

// A rollupKey reads a key of the current group.
type rollupKey struct {
	writtenKey
	position, slot int
	typ            values.Type
	keepsZeros     bool // functions see the key's ZEROFILL, although its type has lost it
}

func (k *rollupKey) Operands() []eval.Expression         { return []eval.Expression{k.expr} }
func (k *rollupKey) Type() *values.Type                  { return &k.typ }
func (k *rollupKey) Volatility() eval.Volatility         { return eval.PerRow }
func (k *rollupKey) Print(b *strings.Builder)            { eval.Print(b, k.expr) }
func (k *rollupKey) Eval(ctx *eval.Context) values.Value { return ctx.Aggregates[k.slot] }
func (k *rollupKey) KeepsZeros() bool                    { return k.keepsZeros }

func (k *rollupKey) ProxiedColumn() *eval.Column {
	c, _ := eval.ColumnOf(k.expr)
	return c
}

func (k *rollupKey) EvalAsString(ctx *eval.Context) (text []byte, ok, is bool) {
	if !k.keepsZeros {
		return nil, false, false
	}
	v := k.Eval(ctx)
	return ctx.ToString(&v, k.expr.Type()), !v.IsNull(), true
}

// withoutRollup returns the expression of a ROLLUP key, and any other expression unchanged.
func withoutRollup(e eval.Expression) eval.Expression {
	if k, ok := e.(*rollupKey); ok {
		return k.expr
	}
	return e
}

// A groupingCall is GROUPING(…). It has one bit for each argument, which is set if the row summarizes that key.
type groupingCall struct {
	keys      []eval.Expression // each is a *rollupKey
	levelSlot int
	typ       values.Type
}

func (g *groupingCall) Operands() []eval.Expression { return g.keys }
func (g *groupingCall) Type() *values.Type          { return &g.typ }

func (g *groupingCall) Print(b *strings.Builder) {
	b.WriteString("grouping(")
	eval.PrintAll(b, ",", g.keys...)
	b.WriteByte(')')
}

func (g *groupingCall) Eval(ctx *eval.Context) values.Value {
	level, mask := int(ctx.Aggregates[g.levelSlot].Int()), int64(0)
	for _, k := range g.keys {
		if mask <<= 1; k.(*rollupKey).position >= level {
			mask |= 1
		}
	}
	return values.OfInt(mask)
}

var (
	_, _ eval.Wrapper      = (*rollupKey)(nil), (*groupingCall)(nil)
	_    eval.Varying      = (*rollupKey)(nil)
	_    eval.PaddedNumber = (*rollupKey)(nil)
	_    eval.ColumnProxy  = (*rollupKey)(nil)
)

func (s *scope) isGroupingCall(e ast.Expr) bool {
	c, ok := e.(*ast.Call)
	return ok && c.Name == "grouping" && c.Schema == "" && len(c.Args) > 0 && !s.HasFunction(c.Name)
}

// resolveRollupKeys resolves the GROUP BY of a SELECT whose ROLLUP keys are substituted. That includes the SELECTs that
// MySQL 5.5 cannot run. The select list is compiled provisionally, since the keys may refer to it.
func (s *scope) resolveRollupKeys(q *ast.Select) (err error) {
	if !q.Rollup || !s.Session().Personality.SubstitutesRollupKeys() && !q.HasWindows() && !q.OutputContains(s.isGroupingCall) {
		return nil
	}
	sel := s.sel
	if slices.ContainsFunc(q.Group, func(key ast.OrderItem) bool { return ast.Contains(key.Expr, s.isGroupingCall) }) {
		return errno.New(errno.WrongGroupField, "GROUPING function")
	}
	trees, err := s.compileGroupedItems(q)
	if err != nil {
		return err
	}
	for range len(q.Group) + 1 {
		sel.RollupSlots = append(sel.RollupSlots, s.planner.groups)
		s.planner.groups++
	}
	if sel.Group, err = s.resolveSortKeys(q.Group, clauseGroup); err != nil {
		return err
	}
	for i, key := range sel.Group {
		keepsZeros := key.Expr.Type().Zerofill && len(s.baseTables) == 1 && !q.HasWindows() // otherwise MySQL reads a temporary table
		k := &rollupKey{writtenKey{q.Group[i].Expr, key.Expr}, i, sel.RollupSlots[i], *key.Expr.Type(), keepsZeros}
		if key.Item >= 0 {
			k.tree, sel.Group[i].Item = trees[key.Item], -1
		}
		k.typ.Nullable, k.typ.Zerofill = true, k.typ.Zerofill && k.typ.Class() == values.ClassDecimal
		k.typ.VariableScale = k.typ.VariableScale || k.typ.Values != nil // an ENUM or SET is stored and cast as its text
		keepMemberText(&k.typ)
		s.rollupKeys = append(s.rollupKeys, k)
	}
	sel.Items, sel.Aggregates, s.items, s.windows = nil, nil, nil, nil
	return nil
}

// compileGroupedItems compiles the select items that GROUP BY may refer to, and NULL in place of the others. It returns
// the AST of each item.
func (s *scope) compileGroupedItems(q *ast.Select) (trees []ast.Expr, err error) {
	for _, item := range q.Items {
		if _, star := item.Expr.(*ast.Star); !star && !s.mayGroupBy(q, &item, len(trees)+1) {
			item = ast.SelectItem{Expr: &ast.Literal{Kind: ast.LiteralNull}}
		} else if ast.Contains(item.Expr, s.isGroupingCall) {
			return nil, errno.New(errno.WrongGroupField, "GROUPING function")
		}
		if err := s.compileSelectList([]ast.SelectItem{item}, expressions.Compile); err != nil {
			return nil, err
		}
		for len(trees) < len(s.items) {
			trees = append(trees, item.Expr)
		}
	}
	s.list = q.Items
	return trees, nil
}

// mayGroupBy reports whether GROUP BY has the position or the name of an item.
func (s *scope) mayGroupBy(q *ast.Select, item *ast.SelectItem, position int) bool {
	name := cmp.Or(item.Alias, defaultItemName(item))
	return slices.ContainsFunc(q.Group, func(key ast.OrderItem) bool {
		switch key := key.Expr.(type) {
		case *ast.Literal:
			n, _ := strconv.Atoi(string(key.Text))
			return key.Kind == ast.LiteralInteger && n == position
		case *ast.Parameter:
			_, v := s.Parameter(key.Index)
			return v != nil && v.Int() == int64(position)
		}
		return ast.Find(key.Expr, func(c *ast.Column) bool {
			if c.Table != "" || !sameName(c.Name, name) {
				return false
			}
			t, _, _ := s.findColumn(c) // a table's column takes precedence
			return t == nil
		})
	})
}

// Substitute compiles GROUPING, and the expressions that are ROLLUP keys. It returns nil for anything else.
func (s *scope) Substitute(e ast.Expr) (eval.Expression, error) {
	if s.rollupKeys == nil || s.inAggregate || !s.aboveGrouping() {
		return nil, nil
	}
	if s.isGroupingCall(e) {
		return s.compileGrouping(e.(*ast.Call))
	}
	for _, k := range s.rollupKeys {
		if k.tree == e { // the item that GROUP BY refers to
			return k, nil
		}
	}
	switch e.(type) {
	case *ast.Literal, *ast.Column: // for columns, see rolledUp
		return nil, nil
	}
	for _, k := range s.rollupKeys {
		if ast.Equal(k.tree, e, s.sameLeaf) {
			if s.planner.QualifyNames && s.planner.viewDepth == 0 { // compiling qualifies the names for a view's text
				defer s.Counting(s.Counting(true))
				_, err := expressions.Compile(e, s)
				return k, err
			}
			return k, nil
		}
	}
	return nil, nil
}

// rolledUp returns the ROLLUP key that a column stands for in the current clause, or else the column.
func (s *scope) rolledUp(e eval.Expression) eval.Expression {
	for _, k := range s.rollupKeys {
		if sameValue(k.expr, e) && s.aboveGrouping() {
			return k
		}
	}
	return e
}

// sameValue reports whether two expressions are the same column or the same node.
func sameValue(a, b eval.Expression) bool {
	c, column := b.(*eval.Column)
	return a == b || column && sameColumn(a, c)
}

func (s *scope) compileGrouping(c *ast.Call) (eval.Expression, error) {
	const argumentsMax = 64
	if len(c.Args) > argumentsMax {
		return nil, errno.New(errno.InvalidNoOfArgs, "GROUPING", len(c.Args), argumentsMax)
	}
	g := &groupingCall{levelSlot: s.sel.RollupSlots[len(s.rollupKeys)], typ: eval.NumberType(disk.TypeLongLong, eval.IntDigits, 0, false)}
	for i, arg := range c.Args {
		if l, ok := arg.(*ast.Literal); ok && l.Kind == ast.LiteralInteger {
			return nil, errno.New(errno.WrongArguments, "GROUPING function")
		}
		e, err := expressions.Compile(arg, s)
		if err != nil {
			return nil, err
		}
		if k, _ := e.(*rollupKey); !slices.Contains(s.rollupKeys, k) {
			return nil, errno.New(errno.FieldInGroupingNotGroupBy, i+1)
		}
		g.keys = append(g.keys, e)
	}
	return g, nil
}
