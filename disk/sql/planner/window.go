package planner

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/window"
)

const (
	windowsMax    = 127 // of one SELECT, as in MySQL
	unnamedWindow = "<unnamed window>"
)

// windowState holds the window functions of a SELECT during name resolution.
type windowState struct {
	named      []*ast.Window
	calls      []windowCall
	compiled   map[*ast.Window]*window.Window // a nil entry is being compiled
	ordered    []*window.Window               // the values of compiled
	keys       []writtenKey                   // equal keys share one expression, which lets windows share a sort
	inArgument bool                           // the arguments of a window function are being compiled
	current    string                         // the name of the window whose keys are being compiled
}

type windowCall struct {
	tree *ast.WindowCall
	*window.Function
}

// A writtenKey is a key of a window or of GROUP BY, with its AST.
type writtenKey struct {
	tree ast.Expr
	expr eval.Expression
}

func (s *scope) inWindowKeys() bool {
	return s.clause == clausePartition || s.clause == clauseWindowOrder
}

func (s *scope) allowsWindowFunction() bool {
	return s.list != nil && !s.inAggregate && (s.windows == nil || !s.windows.inArgument) && (s.clause == clauseFields || s.clause == clauseOrder)
}

// WindowFunction registers a window function with the SELECT. Its window is resolved later, by planWindows.
func (s *scope) WindowFunction(c *ast.WindowCall, compileArgs func() ([]eval.Expression, error)) (eval.Expression, error) {
	switch {
	case s.inWindowKeys():
		return nil, errno.New(errno.WindowNestedWindowFuncUseInWindowSpec, s.windows.current)
	case !s.allowsWindowFunction():
		return nil, errno.New(errno.WindowInvalidWindowFuncUse, c.Name)
	case s.sel == nil:
		return nil, errno.New(errno.NotSupportedYet, "a window function in the ORDER BY of a set operation or a parenthesized query")
	case s.windows == nil:
		s.windows = &windowState{}
	}
	w := s.windows
	if i := slices.IndexFunc(w.calls, func(known windowCall) bool { return known.tree == c }); i >= 0 { // CASE compiles its operand for each WHEN
		return w.calls[i].Function, nil
	}
	if len(w.calls) == aggregatesMax {
		return nil, errno.TooComplex("a SELECT may have at most %d window functions", aggregatesMax)
	}
	w.inArgument = true
	args, err := compileArgs()
	if w.inArgument = false; err != nil {
		return nil, err
	}
	f, err := window.NewFunction(s.Session(), c.Name, args, s.planner.groups)
	s.planner.groups++
	w.calls = append(w.calls, windowCall{c, f})
	return f, err
}

// planWindows resolves the windows of a SELECT, and arranges its window functions in passes.
func (s *scope) planWindows(named []*ast.Window) (err error) {
	if s.windows == nil && named == nil {
		return nil
	}
	s.windows = cmp.Or(s.windows, &windowState{})
	w := s.windows
	if w.named = named; w.compiled == nil {
		w.compiled = map[*ast.Window]*window.Window{}
	}
	for _, tree := range named {
		if first, _ := w.find(tree.Name); first != tree {
			return errno.New(errno.WindowDuplicateName, tree.Name)
		}
		if _, err := s.compileWindow(tree); err != nil {
			return err
		}
	}
	var inline, byName []*window.Function // without ORDER BY, the last sort decides the order of the result
	for _, c := range w.calls {
		tree := c.tree.Window
		if tree != nil {
			inline = append(inline, c.Function)
		} else if tree, err = w.find(c.tree.WindowName); err != nil {
			return err
		} else {
			byName = append(byName, c.Function)
		}
		if c.Window, err = s.compileWindow(tree); err != nil {
			return err
		}
	}
	s.sel.Windows, err = window.Plan(s.Session(), append(inline, byName...))
	return err
}

func (w *windowState) find(name string) (*ast.Window, error) {
	for _, tree := range w.named {
		if sameName(tree.Name, name) {
			return tree, nil
		}
	}
	return nil, errno.New(errno.WindowNoSuchWindow, name)
}

func (s *scope) compileWindow(tree *ast.Window) (w *window.Window, err error) {
	all := s.windows
	switch known, seen := all.compiled[tree]; {
	case known != nil:
		return known, nil
	case seen:
		return nil, errno.New(errno.WindowCircularityInWindowGraph)
	case len(all.compiled) == windowsMax:
		return nil, errno.New(errno.TooManyWindows, windowsMax+1, windowsMax)
	}
	w = &window.Window{Name: cmp.Or(tree.Name, unnamedWindow), End: window.Bound{Kind: ast.CurrentRow}}
	all.compiled[tree], all.current = nil, w.Name
	if w.Partition, err = s.compileWindowKeys(tree.Partition, clausePartition); err != nil {
		return nil, err
	}
	if w.Order, err = s.compileWindowKeys(tree.Order, clauseWindowOrder); err != nil {
		return nil, err
	}
	if f := tree.Frame; f != nil {
		w.Rows = f.Rows
		err = cmp.Or(s.compileBound(&w.Start, &f.Start), s.compileBound(&w.End, &f.End))
	}
	if err == nil && tree.Base != "" {
		err = s.inheritWindow(w, tree.Base)
	}
	if err != nil {
		return nil, err
	}
	all.compiled[tree], all.ordered = w, append(all.ordered, w)
	return w, w.CompileFrame(s.Session())
}

// inheritWindow gives a window the keys of the window that it extends.
func (s *scope) inheritWindow(w *window.Window, name string) error {
	tree, err := s.windows.find(name)
	if err != nil {
		return err
	}
	base, err := s.compileWindow(tree)
	switch {
	case err != nil:
		return err
	case w.Partition != nil:
		return errno.New(errno.WindowNoChildPartitioning)
	case tree.Frame != nil:
		return errno.New(errno.WindowNoInheritFrame, base.Name)
	case w.Order == nil:
		w.Order = base.Order
	case base.Order != nil:
		return errno.New(errno.WindowNoRedefineOrderBy, w.Name, base.Name)
	}
	w.Partition = base.Partition
	return nil
}

func (s *scope) compileBound(b *window.Bound, tree *ast.FrameBound) (err error) {
	if b.Kind, b.Unit = tree.Kind, tree.Unit; tree.Offset != nil {
		b.Offset, err = s.compileScalar(tree.Offset)
	}
	return err
}

func (s *scope) compileScalar(tree ast.Expr) (eval.Expression, error) {
	e, err := expressions.Compile(tree, s)
	if err == nil && eval.ColumnCount(e) != 1 {
		err = errno.New(errno.OperandColumns, 1)
	}
	return e, err
}

func (s *scope) compileWindowKeys(trees []ast.OrderItem, in clause) (keys []window.Key, err error) {
	s.clause = in
	for _, tree := range trees {
		e, err := s.compileWindowKey(tree.Expr)
		if err == nil && in == clauseWindowOrder {
			err = eval.CheckComparable(s.Session(), "", e)
		}
		if err != nil {
			return nil, err
		}
		keys = append(keys, window.Key{Expr: e, Descending: tree.Descending})
	}
	return keys, nil
}

func (s *scope) compileWindowKey(tree ast.Expr) (eval.Expression, error) {
	all := s.windows
	switch tree := tree.(type) {
	case *ast.Literal:
		if tree.Kind == ast.LiteralInteger {
			return nil, errno.New(errno.WindowIllegalOrderBy, all.current)
		}
	case *ast.Column: // aliases are visible only inside larger expressions
		if _, _, ambiguous := s.findColumn(tree); ambiguous != nil { // the select list may choose among the tables
			if i := s.findAlias(tree.Name); i >= 0 && tree.Table == "" && !s.isAmbiguousItem(i) && !s.hasAlias(tree.Name) {
				return s.items[i].Expr, nil
			}
		}
		defer func(items []Item) { s.items = items }(s.items)
		s.items = nil
	}
	e, err := s.compileScalar(tree)
	if err != nil || volatileOrAssigns(e) {
		return e, err
	}
	if i := slices.IndexFunc(all.keys, func(k writtenKey) bool { return ast.Equal(k.tree, tree, s.sameLeaf) }); i >= 0 {
		return all.keys[i].expr, nil
	}
	if len(all.keys) == keysMax {
		return nil, errno.TooComplex("the windows of a SELECT may have %d different expressions", keysMax)
	}
	all.keys = append(all.keys, writtenKey{tree, e})
	return e, nil
}

func (s *scope) hasAlias(name string) bool {
	return slices.ContainsFunc(s.list, func(item ast.SelectItem) bool {
		c, plain := item.Expr.(*ast.Column)
		return item.HasAlias && sameName(item.Alias, name) && !(plain && sameName(c.Name, name))
	})
}

// sameLeaf reports whether two names refer to the same thing, or two parameters have the same value.
func (s *scope) sameLeaf(a, b ast.Expr) bool {
	if p, ok := a.(*ast.Parameter); ok {
		_, x := s.Parameter(p.Index)
		_, y := s.Parameter(b.(*ast.Parameter).Index)
		s.Session().PlanTimeValues++
		return x == nil || y == nil || bytes.Equal(x.AppendHashKey(nil), y.AppendHashKey(nil))
	}
	x, y := a.(*ast.Column), b.(*ast.Column)
	if !sameName(x.Name, y.Name) || x.Table != y.Table && s.planner.Variable != nil && s.planner.Variable(x.Name) != nil {
		return false
	}
	t, _, _ := s.findColumn(x)
	u, _, _ := s.findColumn(y)
	return t == u && (t != nil || *x == *y)
}

// hasWindowFunction reports whether an expression of this SELECT contains a window function.
func (s *scope) hasWindowFunction(e eval.Expression) bool {
	return s.windows != nil && contains[*window.Function](e)
}

// contains reports whether an expression has a node of type T outside subqueries.
func contains[T eval.Expression](e eval.Expression) (found bool) {
	eval.Walk(e, func(e eval.Expression) bool {
		_, ok := e.(T)
		found = found || ok
		return !found
	})
	return found
}

// checkWindowAlias rejects a reference to an item with a window function from where that function is not allowed.
func (s *scope) checkWindowAlias(item *Item, from *scope) error {
	if s.hasWindowFunction(item.Expr) && (from != s || !s.allowsWindowFunction()) {
		return errno.New(errno.WindowInvalidWindowFuncAliasUse, item.Name)
	}
	return nil
}

// SortsForWindows reports whether the window functions change the order of the rows.
func (s *Select) SortsForWindows() bool {
	return slices.ContainsFunc(s.Windows, func(p *window.Pass) bool { return p.Sorts })
}

// sortBeforeWindows lets windows without keys see the rows in the order of ORDER BY. SQL does not promise that, but
// applications number their results with ROW_NUMBER() OVER () or @n := @n + 1, which works in MySQL.
func (s *Select) sortBeforeWindows(session *eval.Session) error {
	if len(s.Order) == 0 || s.Grouped || s.Distinct || s.SortsForWindows() ||
		!s.hasVolatileItems() && !slices.ContainsFunc(s.Windows[0].Functions, (*window.Function).SeesOrderOfPeers) {
		return nil
	}
	var keys []window.Key
	for _, k := range s.Order {
		if volatileOrAssigns(k.Expr) || contains[*window.Function](k.Expr) {
			return nil
		}
		keys = append(keys, window.Key{Expr: k.Expr, Descending: k.Descending})
	}
	sort, err := window.NewSortPass(session, keys)
	s.Windows = slices.Insert(s.Windows, 0, sort)
	return err
}

// hideOutputClauses hides DISTINCT, ORDER BY and LIMIT from the optimizer until the returned function is called.
// Window functions need all joined rows, and return them in another order.
func (s *Select) hideOutputClauses() (restore func()) {
	if s.onlyNumbersRows() {
		return func() {}
	}
	distinct, order, limit := s.Distinct, s.Order, s.Limit
	s.Distinct, s.Order, s.Limit, s.rowGoal = false, nil, nil, 0
	return func() { s.Distinct, s.Order, s.Limit = distinct, order, limit }
}

// onlyNumbersRows reports whether all window functions are ROW_NUMBER() OVER (), and each joined row gives a result row.
func (s *Select) onlyNumbersRows() bool {
	for _, p := range s.Windows {
		if slices.ContainsFunc(p.Functions, func(f *window.Function) bool { return f.Name != "row_number" || len(p.Keys) > 0 }) {
			return false
		}
	}
	return !s.Grouped && !s.Distinct && !s.CalcFoundRows && len(s.Having) == 0
}

// LimitPrecedesWindows reports whether the window functions need only the rows up to the LIMIT.
func (s *Select) LimitPrecedesWindows() bool {
	return s.onlyNumbersRows() && (len(s.Order) == 0 || s.OrderedByIndex)
}

// GroupSlots returns the elements of eval.Context.Aggregates that are set for each group or row before the window
// functions run.
func (s *Select) GroupSlots() []int {
	slots := slices.Clone(s.RollupSlots)
	for _, a := range s.Aggregates {
		slots = append(slots, a.Number)
	}
	for _, k := range s.HavingItems {
		slots = append(slots, k.Number)
	}
	return slots
}
