package window

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Function is a call of a window function. As an expression, it reads the result that a Run has computed.
type Function struct {
	Name   string
	Args   []eval.Expression
	Window *Window // set by the planner before Plan

	slot      int // of the result in eval.Context.Aggregates
	typ       values.Type
	inputs    []eval.Expression     // evaluated for each row, and stored with it
	count     eval.Expression       // the N of NTILE, LAG, LEAD and NTH_VALUE; nil: 1
	aggregate expressions.Aggregate // reads the inputs as cells; nil for other functions
}

// NewFunction compiles a call whose number of arguments the parser has checked.
func NewFunction(s *eval.Session, name string, args []eval.Expression, slot int) (f *Function, err error) {
	f = &Function{Name: name, Args: args, slot: slot}
	switch name {
	case "row_number", "rank", "dense_rank", "ntile":
		f.typ = eval.NumberType(disk.TypeLongLong, eval.IntDigits, 0, false)
		if f.typ.Unsigned = true; len(args) > 0 {
			f.count = args[0]
		}
	case "percent_rank", "cume_dist":
		f.typ = eval.NumberType(disk.TypeDouble, eval.DoubleWidth(values.NotFixedDecimals), values.NotFixedDecimals, false)
	case "lag", "lead", "first_value", "last_value", "nth_value":
		err = f.prepareValue(s)
	default:
		err = f.prepareAggregate(s)
	}
	if err == nil && f.count != nil && !eval.IsInvariant(f.count) {
		err = errno.New(errno.WrongArguments, name)
	}
	f.typ.Boolean = false
	return f, err
}

func (f *Function) prepareValue(s *eval.Session) error {
	value := newStored(f.Args[0])
	f.inputs, f.typ = []eval.Expression{value}, value.typ
	if f.typ.Nullable = true; len(f.Args) > 1 {
		f.count = f.Args[1]
	}
	if len(f.Args) < 3 || f.Args[2].Type().Column == disk.TypeNull {
		return nil
	}
	eval.DeriveResults(s, &f.Args[0], &f.Args[2])
	// COALESCE with a NULL of the other's type converts the value and its default to their common type.
	otherwise := newStored(f.Args[2])
	f.inputs = nil
	for _, e := range []*stored{value, otherwise} {
		if column := e.of.Type().Column; column.IsInteger() { // only a BIGINT UNSIGNED needs a DECIMAL beside a signed number
			e.typ.Column = column
		}
	}
	for _, pair := range [][]eval.Expression{{value, nullLike(otherwise)}, {nullLike(value), otherwise}} {
		converted, err := functions.NewByName(s, "coalesce", pair...)
		if err != nil {
			return err
		}
		f.inputs = append(f.inputs, newStored(converted))
	}
	f.typ = *f.inputs[0].Type()
	f.typ.Nullable = value.typ.Nullable || otherwise.typ.Nullable
	return nil
}

func nullLike(e eval.Expression) eval.Expression {
	t := *e.Type()
	t.Nullable = true
	return eval.NewLiteral(values.Value{}, t)
}

func (f *Function) prepareAggregate(s *eval.Session) (err error) {
	extreme := f.Name == "min" || f.Name == "max"
	var cells []eval.Expression
	for i, arg := range f.Args {
		if f.Name == "sum" || f.Name == "avg" {
			arg = functions.AsNumber(s, arg)
		}
		if extreme || arg.Type().Class() == values.ClassDecimal && !isComputedFromAggregate(arg) || isStoredAsText(arg.Type()) && !strings.HasPrefix(f.Name, "json") {
			arg = newStored(arg)
		}
		f.inputs, cells = append(f.inputs, arg), append(cells, &eval.Cell{Column: i, Of: arg.Type()})
	}
	if f.aggregate, err = expressions.NewAggregate(s, &ast.Aggregate{Name: f.Name}, cells); err != nil {
		return err
	}
	switch f.typ = *f.aggregate.Type(); f.Name {
	case "min", "max":
		f.typ = *f.inputs[0].Type()
		f.typ.Nullable = true
	case "std", "stddev_samp", "variance", "var_samp":
		f.typ = eval.NumberType(disk.TypeDouble, eval.DoubleWidth(values.NotFixedDecimals), values.NotFixedDecimals, true)
	}
	if f.typ.Class() != values.ClassString {
		f.typ.Coercibility = values.CoercibilityNumeric
	}
	return nil
}

// isComputedFromAggregate reports whether an aggregate is among the operands. MySQL stores that, and not the whole argument.
func isComputedFromAggregate(e eval.Expression) bool {
	return slices.ContainsFunc(eval.Operands(e), func(x eval.Expression) bool {
		_, aggregate := x.(*eval.AggregateRef)
		return aggregate || isComputedFromAggregate(x)
	})
}

func (f *Function) Type() *values.Type                     { return &f.typ }
func (f *Function) Volatility() eval.Volatility            { return eval.PerRow }
func (f *Function) Eval(ctx *eval.Context) values.Value    { return ctx.Aggregates[f.slot] }
func (f *Function) SameOptions(other eval.Expression) bool { return other == f }

// SeesOrderOfPeers reports whether the result may depend on the order of rows with equal keys.
func (f *Function) SeesOrderOfPeers() bool {
	return f.aggregate == nil || f.Window.Rows || f.typ.Column == disk.TypeJSON
}

// Operands returns everything that the result depends on.
func (f *Function) Operands() []eval.Expression {
	all := slices.Clone(f.Args)
	if w := f.Window; w != nil {
		for _, key := range w.Keys() {
			all = append(all, key.Expr)
		}
		all = append(all, w.Start.Offset, w.End.Offset)
	}
	return slices.DeleteFunc(all, func(e eval.Expression) bool { return e == nil })
}

func (f *Function) Print(b *strings.Builder) {
	b.WriteString(f.Name + "(")
	eval.PrintAll(b, ",", f.Args...)
	b.WriteString(") OVER (...)")
}

var (
	_ eval.Wrapper    = (*Function)(nil)
	_ eval.Varying    = (*Function)(nil)
	_ eval.Configured = (*Function)(nil)
)
