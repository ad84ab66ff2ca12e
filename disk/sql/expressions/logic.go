package expressions

import (
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An And is true when all its items are true. It has at least two items, none of which is an And.
type And struct {
	Items    []eval.Expression
	topLevel bool // NULL counts as false, so the first NULL decides
	typ      *values.Type
}

// NewAnd returns the conjunction of conditions. A single condition is returned unchanged.
func NewAnd(items ...eval.Expression) eval.Expression {
	if len(items) == 1 {
		return items[0]
	}
	a := &And{typ: eval.ConditionType(items...)}
	for _, e := range items {
		if inner, ok := e.(*And); ok {
			a.Items = append(a.Items, inner.Items...)
		} else {
			a.Items = append(a.Items, e)
		}
	}
	return a
}

func (a *And) Operands() []eval.Expression { return a.Items }
func (a *And) Type() *values.Type          { return a.typ }

func (a *And) Eval(ctx *eval.Context) values.Value {
	unknown := false
	for _, e := range a.Items {
		v := e.Eval(ctx)
		if v.IsNull() {
			if unknown = true; a.topLevel {
				break
			}
		} else if !ctx.IsTrue(&v) {
			return values.OfBool(false)
		}
	}
	if unknown {
		return values.Value{}
	}
	return values.OfBool(true)
}

// markTopLevel marks the parts of a condition that are reached through AND and OR only, where NULL counts as false. It
// copies them, because all references to an alias or to a view's column share one expression.
func markTopLevel(e eval.Expression) eval.Expression {
	switch e := e.(type) {
	case *SubqueryExpr:
		if e.x != nil {
			marked := *e
			marked.topLevel = true
			return &marked
		}
	case *And:
		return &And{Items: markAllTopLevel(e.Items), topLevel: true, typ: e.typ}
	case *Or:
		return &Or{Items: markAllTopLevel(e.Items), topLevel: true, typ: e.typ}
	}
	return e
}

func markAllTopLevel(items []eval.Expression) []eval.Expression {
	marked := make([]eval.Expression, len(items))
	for i, item := range items {
		marked[i] = markTopLevel(item)
	}
	return marked
}

// An Or is true when one of its items is true.
type Or struct {
	Items    []eval.Expression
	topLevel bool // NULL counts as false
	typ      *values.Type
}

// NewOr returns the disjunction of conditions. A single condition is returned unchanged.
func NewOr(items ...eval.Expression) eval.Expression {
	if len(items) == 1 {
		return items[0]
	}
	o := &Or{typ: eval.ConditionType(items...)}
	for _, e := range items {
		if inner, ok := e.(*Or); ok {
			o.Items = append(o.Items, inner.Items...)
		} else {
			o.Items = append(o.Items, e)
		}
	}
	return o
}

func (o *Or) Operands() []eval.Expression { return o.Items }
func (o *Or) Type() *values.Type          { return o.typ }

func (o *Or) Eval(ctx *eval.Context) values.Value {
	if len(o.Items) >= hashedOrMin {
		if v, ok := o.evalIndexed(ctx); ok {
			return v
		}
	}
	unknown := false
	for _, e := range o.Items {
		v := e.Eval(ctx)
		if v.IsNull() {
			unknown = true
		} else if ctx.IsTrue(&v) {
			return values.OfBool(true)
		}
	}
	if unknown {
		return values.Value{}
	}
	return values.OfBool(false)
}

// A Xor is true when exactly one of its two operands is true.
type Xor struct {
	X, Y eval.Expression
	typ  *values.Type
}

func (x *Xor) Operands() []eval.Expression { return []eval.Expression{x.X, x.Y} }
func (x *Xor) Type() *values.Type          { return x.typ }

func (x *Xor) Eval(ctx *eval.Context) values.Value {
	a, ok := ctx.EvalInt(x.X) // the operands are rounded to integers, so 0.4 is false here
	if !ok {
		return values.Value{}
	}
	b, ok := ctx.EvalInt(x.Y)
	if !ok {
		return values.Value{}
	}
	return values.OfBool((a != 0) != (b != 0))
}

// A Not is true when a condition is false.
type Not struct {
	X   eval.Expression
	typ *values.Type
}

func (n *Not) Operands() []eval.Expression { return []eval.Expression{n.X} }
func (n *Not) Type() *values.Type          { return n.typ }

func (n *Not) Eval(ctx *eval.Context) values.Value {
	v := n.X.Eval(ctx)
	if v.IsNull() {
		return v
	}
	return values.OfBool(!ctx.IsTrue(&v))
}

// newIsNull compiles x IS NULL. A constant operand is evaluated at compile time.
func newIsNull(s *eval.Session, x eval.Expression) eval.Expression {
	is := &Is{X: x, What: ast.LiteralNull}
	if _, column := x.(*eval.Column); !s.CachesConstants && !x.Type().Nullable && eval.ColumnCount(x) == 1 && !(column && x.Type().HasDate() && x.Type().Column != disk.TypeTimestamp) { // the result is a constant
		is.X = eval.NewLiteral(values.OfBool(true), eval.Boolean)
		return is
	}
	if null, known := eval.ConstantIsNull(s, x); known {
		is.X = eval.Null()
		if !null {
			is.X = eval.NewLiteral(values.OfBool(true), eval.Boolean)
		}
	}
	return is
}

// An Is node is x IS [NOT] NULL, TRUE or FALSE.
type Is struct {
	X    eval.Expression
	What ast.LiteralKind
	Not  bool
}

func (i *Is) Operands() []eval.Expression { return []eval.Expression{i.X} }
func (i *Is) Type() *values.Type          { return &eval.Boolean }

func (i *Is) Eval(ctx *eval.Context) values.Value {
	if i.What == ast.LiteralNull {
		if i.Not {
			return values.OfBool(!ctx.EvalIsNull(i.X))
		}
		return values.OfBool(ctx.IsNull(i.X))
	}
	v := i.X.Eval(ctx)
	is := !v.IsNull() && ctx.IsTrue(&v) == (i.What == ast.LiteralTrue)
	return values.OfBool(is != i.Not)
}

func (a *And) Print(b *strings.Builder) { eval.PrintOperator(b, "and", a.Items...) }
func (o *Or) Print(b *strings.Builder)  { eval.PrintOperator(b, "or", o.Items...) }
func (x *Xor) Print(b *strings.Builder) { eval.PrintOperator(b, "xor", x.X, x.Y) }

func (n *Not) Print(b *strings.Builder) {
	b.WriteString("(not(")
	eval.Print(b, n.X)
	b.WriteString("))")
}

func (i *Is) Print(b *strings.Builder) {
	if i.What == ast.LiteralNull {
		name := "isnull("
		if i.Not {
			name = "isnotnull("
		}
		b.WriteString(name)
		eval.Print(b, i.X)
		b.WriteByte(')')
		return
	}
	b.WriteByte('(')
	eval.Print(b, i.X)
	b.WriteString(" is ")
	if i.Not {
		b.WriteString("not ")
	}
	if i.What == ast.LiteralTrue {
		b.WriteString("true)")
	} else {
		b.WriteString("false)")
	}
}

// SimplifyOr folds the constant operands of an OR. A true operand decides the result, and
// false operands are removed.
func SimplifyOr(s *eval.Session, e eval.Expression) eval.Expression {
	or, ok := e.(*Or)
	if !ok {
		return e
	}
	var open []eval.Expression
	for _, item := range or.Items {
		v, known := eval.ConstantNonNull(s, item)
		if known && eval.IsTrue(&v) {
			return item
		}
		if !known || item.Type().Class() != values.ClassInt { // a conversion may raise a warning
			open = append(open, item)
		}
	}
	switch len(open) {
	case 0:
		return e
	case 1:
		return open[0]
	}
	or.Items = open
	return or
}

var (
	_ eval.Parent = (*And)(nil)
	_ eval.Parent = (*Or)(nil)
	_ eval.Parent = (*Xor)(nil)
	_ eval.Parent = (*Not)(nil)
	_ eval.Parent = (*Is)(nil)
)
