package planner

import (
	"bytes"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A quotient has more decimals than its type shows. MySQL 8 merges every simple derived table, so `ratio * 100` in the
// outer query still sees them. Panda merges by cost, and therefore gives such a column room for the hidden decimals.

// isPlainJoin reports whether a query returns exactly the rows of its join.
func (q *Query) isPlainJoin() bool {
	s := q.Selects[0]
	return q.Union == nil && len(s.Tables) > 0 && !s.Grouped && s.Windows == nil && !s.Distinct && s.Limit == nil && len(s.Having) == 0
}

// mySQLMerges reports whether MySQL 8 would merge a derived table. It merges none in a statement that assigns a variable,
// and none that selects a dependent subquery.
func (p *Planner) mySQLMerges(q *Query) bool {
	dependent := func(i Item) bool { return contains[*expressions.SubqueryExpr](i.Expr) && !eval.IsInvariant(i.Expr) }
	return q.isPlainJoin() && !p.assigned.hasAssignments() && !slices.ContainsFunc(q.Selects[0].Items, dependent)
}

// widenQuotients is called for a derived table before anything refers to its columns.
func (t *Table) widenQuotients(p *Planner) {
	q, s := t.Derived, t.Derived.Selects[0]
	if !p.mySQLMerges(q) {
		return
	}
	for i := range q.Columns {
		if boundDecimalColumn(s.Items[i].Expr) != nil {
			continue
		}
		c := &t.Table.Columns[i]
		wide := values.TypeOf(c)
		if wide.Values != nil && eval.KeepsDeclaredType(s.Items[i].Expr) { // a merged call of a stored function gives only text
			keepMemberText(&wide)
			*c = ColumnForType(c.Name, &wide)
		}
		q.Columns[i].widened = isTimeArithmetic(s.Items[i].Expr) // see widenedColumn.EvalNumber
		whole := wide.Precision() - int(wide.Decimals)
		if scale := min(expressions.ComputedScale(s.Items[i].Expr), values.ScaleMax, values.PrecisionMax-whole); wide.Class() == values.ClassDecimal && scale > int(wide.Decimals) {
			wide.SetPrecision(whole+scale, uint8(scale))
			*c, q.Columns[i].widened = ColumnForType(c.Name, &wide), true
		}
	}
}

// widenBoundDecimals is like widenQuotients, for the columns that are a bound DECIMAL. In a table that MySQL merges, the
// value keeps its own digits.
func (t *Table) widenBoundDecimals(p *Planner) {
	q := t.Derived
	for i := 0; q.Union == nil && i < len(q.Columns); i++ {
		wide := q.boundDecimalType(p.Session, i)
		if wide == nil {
			continue
		}
		if q.Columns[i].Type, q.Columns[i].widened = wide, p.mySQLMerges(q); !q.Columns[i].widened {
			stored := *wide
			stored.Nullable = true
			t.Table.Columns[i] = ColumnForType(t.Table.Columns[i].Name, &stored)
		}
	}
}

// boundDecimalType returns the widest DECIMAL if a column is a bound DECIMAL, and otherwise nil.
func (q *Query) boundDecimalType(s *eval.Session, i int) *values.Type {
	if q.Union != nil {
		return nil
	}
	e := q.Selects[0].Items[i].Expr
	if c := boundDecimalColumn(e); c != nil {
		return c.Type()
	}
	return eval.BoundDecimalType(s, e)
}

// boundDecimalColumn returns e if it is a column that widenBoundDecimals has widened, and otherwise nil. No other widened
// column has more decimals in its type than in storage.
func boundDecimalColumn(e eval.Expression) *widenedColumn {
	if c, ok := e.(*widenedColumn); ok && c.typ.Class() == values.ClassDecimal && c.typ.Decimals > c.stored.Type().Decimals {
		return c
	}
	return nil
}

// isTimeArithmetic reports whether an expression is date or time arithmetic on a string, or a derived table's column for one.
func isTimeArithmetic(e eval.Expression) bool {
	if c, ok := e.(*widenedColumn); ok {
		return c.typ.Class() == values.ClassString
	}
	return eval.AddsIntervalToString(e) || eval.AddsTimeToString(e)
}

// withDeclaredType gives a reference to a widened column the type of the derived table's select item.
func (t *Table) withDeclaredType(e eval.Expression, column int) eval.Expression {
	if t.Derived == nil || !t.Derived.Columns[column].widened {
		return e
	}
	if t.widenedColumns == nil {
		t.widenedColumns = make([]widenedColumn, len(t.Table.Columns))
	}
	c := &t.widenedColumns[column] // GROUP BY recognizes a column by its node
	if c.stored == nil {
		c.stored, c.typ = e, *t.Derived.Columns[column].Type
		c.typ.Nullable = true
		if c.typ.Class() == values.ClassDecimal && c.typ.Decimals < values.ScaleMax {
			c.typ.VariableScale = false // the scale of a stored value includes the hidden decimals
		}
	}
	return c
}

type widenedColumn struct {
	stored eval.Expression
	typ    values.Type
}

func (c *widenedColumn) Operands() []eval.Expression         { return []eval.Expression{c.stored} }
func (c *widenedColumn) Type() *values.Type                  { return &c.typ }
func (c *widenedColumn) Print(b *strings.Builder)            { b.WriteString(eval.Format(c.stored)) }
func (c *widenedColumn) Eval(ctx *eval.Context) values.Value { return c.stored.Eval(ctx) }

// EvalNumber gives the date or time, and not the prefix of its text, if the column is such arithmetic on a string.
func (c *widenedColumn) EvalNumber(ctx *eval.Context, _ values.Class) (v values.Value, ok bool) {
	if c.typ.Class() != values.ClassString {
		return v, false
	}
	if v = ctx.EvalForParsing(c.stored); v.IsNull() {
		return v, true
	}
	m, kind, _ := v.ToDateTime(values.AllowZeroParts)
	if bytes.LastIndexByte(v.Bytes(), '-') <= 0 {
		m, kind, _ = v.ToTime()
	}
	return values.OfTemporal(kind, &m), true
}

var (
	_ eval.Wrapper          = (*widenedColumn)(nil)
	_ eval.NumericEvaluator = (*widenedColumn)(nil)
)
