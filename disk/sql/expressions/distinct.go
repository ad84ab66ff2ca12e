package expressions

import (
	"cmp"
	"math"
	"math/bits"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// distinctAggregate passes each distinct value to another aggregate once.
type distinctAggregate struct{ *aggregate }

func newDistinct(a *aggregate) Aggregate { return distinctAggregate{a} }

type distinctAccumulator struct {
	*rowBuffer
	of          *aggregate
	addsStrings bool // SUM or AVG, to which '100' and '100.00' are one value
}

func (d distinctAggregate) New() Accumulator {
	made := &distinctAccumulator{rowBuffer: newRowBuffer(d.args, len(d.args)), of: d.aggregate}
	if t := d.args[0].Type(); d.typ.Column == disk.TypeDouble && t.Class() == values.ClassString && !t.IsTemporal() && !t.SortsByNumber() {
		made.addsStrings, made.comparators[0] = true, eval.Comparator{Mode: eval.AsDoubles}
	}
	return made
}

func (d *distinctAccumulator) Add(ctx *eval.Context) {
	row := d.evalRow(ctx, len(d.args))
	if row == nil {
		return
	}
	if d.addsStrings {
		if t := d.args[0].Type(); collation.IsWide(t.Collation) {
			row[0] = values.OfString(values.Narrow(row[0].Bytes(), t))
		}
		row[0] = values.OfDouble(row[0].Double())
	}
	d.add(ctx, row)
}

func (d *distinctAccumulator) Result(ctx *eval.Context) values.Value {
	var order rowOrder
	if d.addsStrings || d.args[0].Type().Column == disk.TypeDouble { // rounding depends on the order, and MySQL adds in the order of the stored bytes
		stored := func(row []values.Value) uint64 { return bits.ReverseBytes64(math.Float64bits(row[0].Double())) }
		order = func(a, b []values.Value) int { return cmp.Compare(stored(a), stored(b)) }
	}
	inner := *d.of
	inner.args = make([]eval.Expression, len(d.args))
	for i, arg := range d.args {
		inner.args[i] = &eval.Cell{Column: i, Of: arg.Type()}
	}
	sum := inner.New()
	before := ctx.SetCells(nil)
	var cells []values.Value
	d.each(ctx, order, func(row []values.Value) bool {
		mark := ctx.Mark()
		defer ctx.Release(mark)
		cells = append(cells[:0], row[:len(d.args)]...)
		for j, v := range cells { // the values are read as strings, without a warning for non-numeric ones
			if v.IsTemporal() || v.Kind == values.String && !v.IsEnum() {
				cells[j] = values.OfString(ctx.ToString(&v, nil)).WithoutWarning()
			}
		}
		ctx.SetCells(cells)
		sum.Add(ctx)
		return true
	})
	ctx.SetCells(before)
	return sum.Result(ctx)
}

// A groupConcat is GROUP_CONCAT.
type groupConcat struct {
	args       []eval.Expression // the concatenated values, then the ORDER BY keys
	valueCount int
	descending []bool
	distinct   bool
	separator  []byte
	limit      int
	typ        values.Type

	countedIn *eval.Context // the context whose rows are counted
	rows      int           // rows in all groups so far, except those cut off; used in warnings
}

const (
	groupConcatLength = 1024
	blobThreshold     = 512 // a result with at least this many characters is a BLOB
)

func newGroupConcat(s *eval.Session, tree *ast.Aggregate, args []eval.Expression) (Aggregate, error) {
	g := &groupConcat{args: args, valueCount: len(args) - len(tree.Order), distinct: tree.Distinct, separator: tree.Separator, limit: s.Limits.GroupConcatMaxLen}
	if g.separator == nil {
		g.separator = []byte{','}
	}
	if g.limit == 0 {
		g.limit = groupConcatLength
	}
	for i, o := range tree.Order {
		g.descending = append(g.descending, o.Descending)
		written, ok := o.Expr.(*ast.Literal)
		if l, _ := args[g.valueCount+i].(*eval.Literal); ok && written.Kind == ast.LiteralInteger && l != nil { // ORDER BY 1 means the first argument
			n := l.Value.Int()
			if n < 1 || n > int64(g.valueCount) {
				return nil, errno.New(errno.BadFieldError, eval.Format(l), "order clause")
			}
			args[g.valueCount+i] = args[n-1]
		}
		if key := &args[g.valueCount+i]; s.Personality.RoundsGroupedQuotients() && MayHideDecimals(*key) {
			*key = Rounded(*key)
		}
	}
	texts := make([]*eval.Expression, g.valueCount)
	for i := range texts {
		texts[i] = &args[i]
	}
	won, err := eval.AggregateCollations(s, "group_concat", false, texts...)
	if err != nil {
		return nil, err
	}
	g.typ = values.Type{Length: uint32(g.limit), LengthInBytes: true, Nullable: true, Collation: won.Info.ID, Coercibility: won.Coercibility, ASCII: won.ASCII}
	g.typ.Column = disk.TypeVarString
	characters := g.limit / won.Info.CharMax
	if s.Personality.HasRevisedAggregates() { // each byte may be a character
		characters = min(g.limit, math.MaxUint32/won.Info.CharMax)
		g.typ.Length = uint32(characters * won.Info.CharMax)
	}
	if characters > blobThreshold {
		g.typ.Column = disk.TypeBlob
	}
	g.separator, _ = values.ConvertCharset(nil, g.separator, cmp.Or(s.Charset, s.Collation), won.Info.ID)
	return g, nil
}

func (g *groupConcat) Type() *values.Type { return &g.typ }

func (g *groupConcat) New() Accumulator {
	distinct := 0
	if g.distinct {
		distinct = g.valueCount
	}
	return &concatAccumulator{rowBuffer: newRowBuffer(g.args, distinct), of: g}
}

type concatAccumulator struct {
	*rowBuffer
	of     *groupConcat
	length int // a lower bound of the result's length plus one separator
}

func (c *concatAccumulator) Add(ctx *eval.Context) {
	g := c.of
	row := c.evalRow(ctx, g.valueCount)
	if row == nil || c.length-len(g.separator) > g.limit { // the result is cut before this row
		return
	}
	if c.add(ctx, row); !g.distinct && len(g.descending) == 0 {
		c.length += len(g.separator)
		for i := range g.valueCount {
			if row[i].Kind == values.String && g.args[i].Type().Column != disk.TypeBit {
				c.length += len(row[i].Bytes())
			}
		}
	}
}

// order returns the row order that ORDER BY specifies. Without it, MySQL 8 sorts DISTINCT values, and programs rely on that.
func (c *concatAccumulator) order(ctx *eval.Context) rowOrder {
	byValue := c.of.distinct && len(c.of.descending) == 0 && ctx.Session.Personality.HasRevisedAggregates()
	return func(a, b []values.Value) int {
		for i := 0; byValue && i < c.of.valueCount; i++ {
			if order := c.compareValue(ctx, a, b, i); order != 0 {
				return order
			}
		}
		for i, descending := range c.of.descending {
			if order := c.compareValue(ctx, a, b, c.of.valueCount+i); order != 0 {
				if descending {
					return -order
				}
				return order
			}
		}
		return 0
	}
}

func (c *concatAccumulator) Result(ctx *eval.Context) values.Value {
	g := c.of
	const forWhat = "the result of GROUP_CONCAT"
	var joined []byte
	added := 0 // by the previous row
	c.each(ctx, c.order(ctx), func(row []values.Value) bool {
		if cap(joined)-len(joined) < added && !ctx.Reserve(cap(joined)+cap(joined)/4, forWhat) { // append will copy
			joined = nil
			return false
		}
		if g.countedIn != ctx {
			g.countedIn, g.rows = ctx, 0
		}
		start := len(joined)
		if g.rows++; joined == nil {
			joined = []byte{}
		} else {
			joined = append(joined, g.separator...)
		}
		for j := range g.valueCount {
			joined = g.appendValue(ctx, joined, &row[j], g.args[j])
		}
		if added = len(joined) - start; !ctx.Reserve(added, forWhat) {
			joined = nil
			return false
		}
		if len(joined) <= g.limit {
			return true
		}
		ctx.Warn(errno.CutValueGroupConcat, g.rows)
		joined = joined[:start+values.WellFormedLen(joined[start:g.limit], g.typ.Collation)]
		return false
	})
	if joined == nil {
		return values.Value{}
	}
	return values.OfString(joined)
}

// appendValue appends a value as a temporary table would store it, because MySQL 5.5 passes computed and sorted
// values through such a table. BIT becomes a number there, and a DECIMAL gets the scale of its type.
func (g *groupConcat) appendValue(ctx *eval.Context, dst []byte, v *values.Value, arg eval.Expression) []byte {
	t := arg.Type()
	_, column := arg.(*eval.Column)
	if t.Column == disk.TypeBit && (!column || g.distinct || len(g.descending) > 0) {
		n := v.AsInteger()
		return values.AppendText(dst, &n, &eval.Boolean)
	}
	if v.Kind == values.DecimalKind && !eval.IsConstant(arg) {
		kept := *t
		kept.VariableScale = false
		return values.AppendText(dst, v, &kept)
	}
	if v.Kind == values.Double && !eval.IsConstant(arg) {
		kept := *t
		kept.Name = "group_concat" // a column's DOUBLE may be longer than a computed one
		return values.AppendString(dst, v, &kept, ctx.Session.Personality)
	}
	return values.AppendString(dst, v, t, ctx.Session.Personality)
}

// IgnoresDuplicates reports whether an aggregate is COUNT, SUM or AVG with DISTINCT.
func IgnoresDuplicates(a Aggregate) bool {
	_, is := a.(distinctAggregate)
	return is
}

// BuffersRows reports whether an aggregate buffers its input until the group is complete.
func BuffersRows(a Aggregate) bool {
	_, plain := a.(*aggregate)
	return !plain
}
