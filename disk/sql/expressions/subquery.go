package expressions

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
	"slices"
	"strings"
)

// SubqueryExpr is a scalar subquery, or an EXISTS, IN, ANY or ALL predicate on a subquery.
type SubqueryExpr struct {
	readsVariables bool // if set, MySQL 5.5 compares with each row, and so treats NULL and mixed types correctly
	Subquery       eval.Subquery
	kind           subqueryKind
	op             ast.Op
	not            bool
	topLevel       bool            // NULL counts as false and need not be detected
	x              eval.Expression // to the left of IN, ANY, ALL
	cachedLeft     *cachedOperand  // the part of x that is evaluated once; nil: none
	cells          eval.Expression // the right side of the comparison
	comparator     eval.Comparator
	semiJoin       *semiJoin       // nil: the rows are compared one by one
	reduced        eval.Expression // see Reduced
	typ            values.Type
}

type subqueryKind uint8

const (
	subqueryScalar subqueryKind = iota
	subqueryExists
	subqueryAny
	subqueryAll
)

func newScalarSubquery(s *eval.Session, tree *ast.Query, q eval.Subquery) *SubqueryExpr {
	if p, ok := q.(eval.PlannedSubquery); ok {
		p.Evaluated()
	}
	types := q.Types()
	query := &SubqueryExpr{Subquery: q, typ: *types[0]}
	if p, ok := q.(eval.PlannedSubquery); ok && len(types) == 1 && len(tree.Selects) == 1 {
		if wide := eval.BoundDecimalType(s, p.Item()); wide != nil {
			query.typ = *wide
		}
	}
	query.typ.Nullable, query.typ.Float32, query.typ.Zerofill = true, query.typ.Float32 && s.Personality.KeepsPassedTypes(), false
	if p, ok := q.(eval.PlannedSubquery); ok && p.HasTables() && s.Personality.KeepsPassedTypes() {
		query.typ.Boolean, query.typ.VariableScale = false, query.typ.VariableScale && query.typ.Class() != values.ClassDecimal
	}
	if query.typ.Name != "" && s.Personality.IgnoresDisplayWidths() { // it selects a column
		query.typ.Widen()
	}
	if query.typ.IsTemporal() {
		query.typ.Collation = s.Collation
	}
	if p, ok := q.(eval.PlannedSubquery); ok && len(types) == 1 && s.Personality.HasRevisedConversions() && hasOnlySelectList(tree) {
		query.reduced = p.Item()
	}
	return query
}

func hasOnlySelectList(q *ast.Query) bool {
	s := q.Selects[0]
	return len(q.Selects) == 1 && q.Limit == nil && s.From == nil && s.Where == nil && s.Having == nil && s.Limit == nil
}

// Reduced implements eval.Reducible.
func (q *SubqueryExpr) Reduced() eval.Expression { return q.reduced }

func newExists(q eval.Subquery) eval.Expression {
	if b, ok := q.(eval.PlannedSubquery); ok {
		b.Blind()
		b.Evaluated()
	}
	return &SubqueryExpr{Subquery: q, kind: subqueryExists, typ: eval.Boolean}
}

// newQuantified compiles "x op ANY (query)" or "x op ALL (query)". IN is treated as "= ANY".
func newQuantified(s *eval.Session, op ast.Op, all, not bool, x eval.Expression, q eval.Subquery) (eval.Expression, error) {
	types := q.Types()
	if len(types) != eval.ColumnCount(x) {
		return nil, errno.New(errno.OperandColumns, eval.ColumnCount(x))
	}
	query := &SubqueryExpr{Subquery: q, kind: subqueryAny, op: op, not: not, x: x, typ: eval.NullableBoolean}
	if all {
		query.kind = subqueryAll
	}
	if len(types) > 1 && !query.isMembershipTest() {
		return nil, errno.New(errno.OperandColumns, 1)
	}
	cells := make([]eval.Expression, len(types))
	for i, t := range types {
		if name := computedColumnName(q, i); name != "" && !query.isMembershipTest() && t.Class() == values.ClassString && !t.IsTemporal() { // the minimum or maximum is a known value, which can be converted to any character set
			plain := *t
			plain.ASCII, t = true, &plain
		}
		cells[i] = &eval.Cell{Column: i, Of: t, IsMinMax: len(types) == 1 && !query.isMembershipTest() && !q.Correlated()}
	}
	query.cells = cells[0]
	query.readsVariables = readsUserVariables(q)
	if in := op == ast.OpEqual && !all; in || op == ast.OpNotEqual && all {
		if in && !not {
			query.typ.Length = eval.IntDigits
		}
	} else {
		query.typ.Nullable = x.Type().Nullable || types[0].Nullable
	}
	if len(cells) > 1 {
		query.cells = &eval.Row{Items: cells}
	} else {
		query.useConstantItem()
		if _, column := x.(*eval.Column); column && eval.IsConstant(query.cells) && !q.(eval.PlannedSubquery).HasTables() {
			query.cells = asTimeBeside(s, query.cells, x)
			eval.ConvertYear(s, x, &query.cells)
		}
	}
	name := comparisonNames[op]
	if opposite, ok := negatedInequalities[op]; ok && all {
		name = comparisonNames[opposite]
	}
	if query.isMembershipTest() {
		name = "="
	}
	nameDateCells(q, query, cells)
	query.readTimes()
	if c, ok := q.(eval.PlannedSubquery); ok && query.isMembershipTest() && c.Column() != nil {
		eval.ConvertListItem(s, c.Column(), &query.x)
	}
	if len(cells) == 1 {
		query.suppressWarnings()
	}
	var err error
	if query.comparator, err = eval.NewComparator(s, name, &query.x, &query.cells); err == nil {
		query.planSemiJoin(s)
	}
	return query, err
}

// readTimes converts a constant string in the left operand to a time if the matching column of the subquery is a TIME
// column. A direct comparison with that column does the same. '09:00' then finds 09:00:00.
func (q *SubqueryExpr) readTimes() {
	left := []eval.Expression{q.x}
	row, several := q.x.(*eval.Row)
	if several {
		left = slices.Clone(row.Items)
	}
	for i, t := range q.Subquery.Types()[:len(left)] {
		u := left[i].Type()
		if t.Column == disk.TypeTime && computedColumnName(q.Subquery, i) == "" && eval.ColumnCount(left[i]) == 1 && u.Class() == values.ClassString && !u.IsTemporal() && eval.IsInvariant(left[i]) {
			left[i] = eval.NewTimeOfString(left[i], t)
		}
	}
	if q.x = left[0]; several {
		whole := *row
		whole.Items, q.x = left, &whole
	}
}

// noWarning wraps an expression whose strings convert to numbers without a warning, because MySQL 5.5 caches them as
// strings.
type noWarning struct{ eval.Expression }

func (q noWarning) Operands() []eval.Expression { return []eval.Expression{q.Expression} }
func (q noWarning) Print(b *strings.Builder)    { eval.Print(b, q.Expression) }
func (q noWarning) Eval(ctx *eval.Context) values.Value {
	return q.Expression.Eval(ctx).WithoutWarning()
}

// useConstantItem makes IN and NOT IN compare directly with a constant, if the subquery selects one.
func (q *SubqueryExpr) useConstantItem() {
	if c, ok := q.Subquery.(eval.PlannedSubquery); ok && q.isMembershipTest() && c.Constant() != nil {
		q.cells = c.Constant()
	}
}

// suppressWarnings disables conversion warnings for the value that IN looks up, and for the minimum or maximum of
// the rows.
func (q *SubqueryExpr) suppressWarnings() {
	text := func(e eval.Expression) bool {
		return e.Type().Class() == values.ClassString && !e.Type().IsTemporal()
	}
	if !q.isMembershipTest() && !q.Subquery.Correlated() && !eval.IsVolatile(q.x) {
		if text(q.cells) {
			q.cells = noWarning{q.cells}
		}
		return
	}
	if text(q.x) && q.cells.Type().Class() != values.ClassString {
		q.x = noWarning{q.x}
	}
	if _, literal := q.x.(*eval.Literal); !literal {
		q.cachedLeft = &cachedOperand{q.x, *q.x.Type()}
		if q.cachedLeft.typ.HasDate() && q.cachedLeft.typ.Name != "" {
			q.cachedLeft.typ.Name = "<left expr>"
		}
		q.x = q.cachedLeft
	}
}

// cachedOperand is the left operand of a subquery predicate, evaluated once for all rows of the subquery.
type cachedOperand struct {
	eval.Expression
	typ values.Type
}

func (s *cachedOperand) Operands() []eval.Expression { return []eval.Expression{s.Expression} }
func (s *cachedOperand) Print(b *strings.Builder)    { eval.Print(b, s.Expression) }

func (s *cachedOperand) Type() *values.Type { return &s.typ }

func (s *cachedOperand) Eval(ctx *eval.Context) values.Value {
	if kept, ok := ctx.State(s).(*values.Value); ok {
		return *kept
	}
	return s.Expression.Eval(ctx) // the caller only inspects a constant
}

// refresh evaluates the operand and caches its value.
func (s *cachedOperand) refresh(ctx *eval.Context) values.Value {
	v := s.Expression.Eval(ctx)
	kept, ok := ctx.State(s).(*values.Value)
	if !ok {
		kept = new(values.Value)
		ctx.SetState(s, kept)
	}
	*kept = v
	return v
}

// isMembershipTest reports whether the predicate is = ANY or <> ALL, which search for a row. The others need only
// the minimum or maximum.
func (q *SubqueryExpr) isMembershipTest() bool {
	return q.op == ast.OpEqual && q.kind == subqueryAny || q.op == ast.OpNotEqual && q.kind == subqueryAll
}

// IsInSubquery reports whether the predicate searches for a matching row, as IN and NOT IN do.
func (q *SubqueryExpr) IsInSubquery() bool { return q.x != nil && q.isMembershipTest() }

// nameDateCells gives names to a subquery's computed date columns. Comparisons use these names in their warnings.
func nameDateCells(s eval.Subquery, q *SubqueryExpr, cells []eval.Expression) {
	for i, e := range cells {
		if cell := e.(*eval.Cell); q.isMembershipTest() && cell.Of.HasDate() && cell.Of.Name == "" {
			t := *cell.Of
			t.Name, cell.Of = computedColumnName(s, i), &t
		}
	}
}

// computedColumnName returns the name of a subquery column that is not a table column.
func computedColumnName(s eval.Subquery, column int) string {
	if c, ok := s.(eval.PlannedSubquery); ok {
		return c.Computed(column)
	}
	return ""
}

// negatedInequalities maps an operator to the one that MySQL 5.5 uses to refute ALL.
var negatedInequalities = map[ast.Op]ast.Op{
	ast.OpLess: ast.OpGreaterOrEqual, ast.OpLessOrEqual: ast.OpGreater, ast.OpGreater: ast.OpLessOrEqual, ast.OpGreaterOrEqual: ast.OpLess,
}

// Volatility returns the volatility of the subquery's own expressions. Outer references are reported by the method
// Tables.
func (q *SubqueryExpr) Volatility() eval.Volatility {
	if q.Subquery.Volatile() {
		return eval.Volatile
	}
	return eval.Immutable
}

func (q *SubqueryExpr) Operands() []eval.Expression {
	if q.x != nil {
		return []eval.Expression{q.x}
	}
	return nil
}

func (q *SubqueryExpr) Type() *values.Type { return &q.typ }

func readsUserVariables(q eval.Subquery) bool {
	v, ok := q.(eval.PlannedSubquery)
	return ok && v.ReadsUserVariables()
}

// IsSubquery marks an expression whose value is known only at run time.
func (q *SubqueryExpr) IsSubquery() {}

// EvalAsString implements eval.StringEvaluator.
func (q *SubqueryExpr) EvalAsString(ctx *eval.Context) (text []byte, ok, is bool) {
	return ctx.EvalFloatAsDouble(q)
}

func (q *SubqueryExpr) Eval(ctx *eval.Context) values.Value {
	switch q.kind {
	case subqueryExists:
		if known, ok := ctx.State(q).(*bool); ok {
			return values.OfBool(*known)
		}
		found := false
		q.Subquery.Run(ctx, func([]values.Value) bool {
			found = true
			return false
		})
		if !q.Subquery.Correlated() {
			ctx.SetState(q, &found)
		}
		return values.OfBool(found)
	case subqueryScalar:
		return q.scalarValue(ctx, 0)
	}
	return q.evalQuantified(ctx)
}

// scalarValue returns a column of the subquery's single row.
func (q *SubqueryExpr) scalarValue(ctx *eval.Context, column int) (only values.Value) {
	rows := 0
	q.Subquery.Run(ctx, func(row []values.Value) bool {
		if rows++; rows > 1 {
			only = values.Value{}
			q.reportTooManyRows(ctx)
			return false
		}
		only = row[column]
		if isBit := only.Kind == values.String && q.Subquery.Types()[column].Column == disk.TypeBit; (isBit || only.IsJSON()) && ctx.Session.Personality.KeepsPassedTypes() {
			only = only.Clone()
		} else if isBit {
			only = only.AsInteger()
		} else if only.Kind == values.String {
			if only = values.OfString(ctx.CopyBytes(only.Bytes())); q.reduced == nil { // an ENUM or SET loses its number
				only = only.WithoutWarning()
			}
		} else if only.Kind == values.DecimalKind {
			only = ctx.NewDecimal(only.Decimal())
		}
		return true
	})
	if ctx.Err != nil {
		return values.Value{}
	}
	return only
}

// reportTooManyRows reports a second row in a scalar subquery. With IGNORE, an uncorrelated subquery warns only
// once.
func (q *SubqueryExpr) reportTooManyRows(ctx *eval.Context) {
	sqlErr := errno.New(errno.SubqueryNo1Row)
	switch {
	case !ctx.IgnoreErrors:
		ctx.Fail(sqlErr)
	case q.Subquery.Correlated():
		ctx.AddWarning("Error", sqlErr)
	case ctx.State(q) == nil:
		ctx.AddWarning("Error", sqlErr)
		ctx.SetState(q, true)
	}
}

// evalQuantified searches for a row that decides the result. For ANY that is a row that satisfies the comparison, and
// for ALL a row that fails it.
func (q *SubqueryExpr) evalQuantified(ctx *eval.Context) values.Value {
	leftIsNull := false
	if q.cachedLeft != nil {
		v := q.cachedLeft.refresh(ctx)
		if leftIsNull = v.IsNull(); leftIsNull && q.topLevel && !q.not && q.kind == subqueryAny {
			return v
		}
	}
	if q.semiJoin != nil {
		if v, ok := q.evalSemiJoin(ctx); ok {
			return v
		}
	}
	unknown, decided := false, false
	all := q.kind == subqueryAll
	run, comparer := q.Subquery.Run, q.comparator.WithoutConversion()
	if !q.isMembershipTest() && q.usesMinMax() {
		run, comparer = q.runMinMax, q.comparator
	}
	run(ctx, func(row []values.Value) bool {
		before := ctx.SetCells(row)
		order, null := comparer.Compare(ctx, q.x, q.cells)
		ctx.SetCells(before)
		if null {
			if unknown = true; leftIsNull { // all other comparisons are unknown too
				return false
			}
		} else if satisfies(q.op, order) != all {
			decided = true
			return false
		}
		return ctx.Err == nil
	})
	if !decided && unknown || ctx.Err != nil {
		return values.Value{}
	}
	return values.OfBool(decided != all != q.not)
}

// usesMinMax reports whether the minimum or maximum of the rows decides the result.
func (q *SubqueryExpr) usesMinMax() bool {
	if q.readsVariables && q.comparator.Mode != eval.ComparatorFor(q.Subquery.Types()[0]).Mode {
		return false
	}
	return (q.kind == subqueryAny || q.kind == subqueryAll) && q.topLevel && q.cachedLeft == nil && !q.Subquery.Correlated() && eval.ColumnCount(q.x) == 1 && q.op != ast.OpEqual && q.op != ast.OpNotEqual
}

// runMinMax yields only the rows that can decide the result: a row with NULL, and the row with the minimum or maximum.
func (q *SubqueryExpr) runMinMax(ctx *eval.Context, each func(row []values.Value) bool) {
	rows, ok := ctx.State(q).(*[][]values.Value)
	if !ok {
		found := q.findMinMax(ctx)
		rows = &found
		ctx.SetState(q, rows)
	}
	for _, row := range *rows {
		if !each(row) {
			return
		}
	}
}

func (q *SubqueryExpr) findMinMax(ctx *eval.Context) (rows [][]values.Value) {
	t := q.Subquery.Types()[0]
	how, best, null := eval.ComparatorFor(t), values.Value{}, false
	highest := (q.op == ast.OpLess || q.op == ast.OpLessOrEqual) != (q.kind == subqueryAll)
	if c, ok := q.Subquery.(eval.PlannedSubquery); ok && c.Unread() {
		defer func(before int) { ctx.RowNumber = before }(ctx.RowNumber)
	}
	q.Subquery.Run(ctx, func(row []values.Value) bool {
		v := row[0]
		if v.IsNull() {
			null = true
		} else if best.IsNull() || (how.CompareValues(ctx, &v, &best, t, t) > 0) == highest {
			best = v.Clone()
		}
		return ctx.Err == nil
	})
	if null && (best.IsNull() || q.kind == subqueryAll) {
		rows = append(rows, []values.Value{{}})
	}
	if !best.IsNull() {
		rows = append(rows, []values.Value{best})
	}
	return rows
}

// Columns returns the columns of a subquery that is used as a row.
func (q *SubqueryExpr) Columns() []eval.Expression {
	if q.kind != subqueryScalar {
		return []eval.Expression{q}
	}
	columns := make([]eval.Expression, len(q.Subquery.Types()))
	for i := range columns {
		columns[i] = &subqueryColumn{q, i}
	}
	return columns
}

// Tables returns the outer tables that the subquery reads.
func (q *SubqueryExpr) Tables() uint64 {
	if o, ok := q.Subquery.(eval.TableReader); ok {
		return o.Tables()
	}
	if q.Subquery.Correlated() {
		return ^uint64(0)
	}
	return 0
}

func (q *SubqueryExpr) Print(b *strings.Builder) { b.WriteString("(subquery)") }

// subqueryColumn is one column of a row subquery.
type subqueryColumn struct {
	of     *SubqueryExpr
	column int
}

var (
	_ eval.Wrapper       = (*subqueryColumn)(nil)
	_ eval.SubqueryValue = (*subqueryColumn)(nil)
	_ eval.MultiColumn   = (*subqueryColumn)(nil)
)

func (c *subqueryColumn) Columns() []eval.Expression          { return []eval.Expression{c} }
func (c *subqueryColumn) Operands() []eval.Expression         { return []eval.Expression{c.of} }
func (c *subqueryColumn) Print(b *strings.Builder)            { c.of.Print(b) }
func (c *subqueryColumn) IsSubquery()                         {}
func (c *subqueryColumn) Tables() uint64                      { return c.of.Tables() }
func (c *subqueryColumn) Type() *values.Type                  { return c.of.Subquery.Types()[c.column] }
func (c *subqueryColumn) Eval(ctx *eval.Context) values.Value { return c.of.scalarValue(ctx, c.column) }

var (
	_ eval.Parent        = (*SubqueryExpr)(nil)
	_ eval.SubqueryValue = (*SubqueryExpr)(nil)
	_ eval.MultiColumn   = (*SubqueryExpr)(nil)
	_ eval.Varying       = (*SubqueryExpr)(nil)
	_ eval.Reducible     = (*SubqueryExpr)(nil)
	_ eval.Wrapper       = (*noWarning)(nil)
	_ eval.Wrapper       = (*cachedOperand)(nil)
)
