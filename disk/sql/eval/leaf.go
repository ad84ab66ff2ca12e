package eval

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Column reads Context.Rows[Row].Values[Column].
type Column struct {
	Row, Column   int
	Name          string // as printed in errors; "": built from Schema and Table
	Schema        string
	Table         string // the table's alias
	IsRangeKey    bool   // the column is used in a condition and comes first in an index, so MySQL 5.5 evaluates constants compared with it twice
	OfView        bool   // it is a column of a merged view
	Definition    *disk.Column
	form          disk.Form
	charset       uint16 // 0 for UTF-8 strings and for values that are not strings
	isInteger     bool   // an integer type other than YEAR
	ignoredSuffix uint8  // see values.Value.WithIgnoredSuffix
	typ           values.Type
}

// NewColumn returns an expression that reads a column of a table's current row. The row is stored in the given form.
func NewColumn(row, column int, c *disk.Column, form disk.Form) *Column {
	number := c.Type.IsInteger() && c.Type != disk.TypeYear
	made := &Column{Row: row, Column: column, Definition: c, form: form, isInteger: number, typ: values.TypeOf(c)}
	if info, _ := collation.Lookup(made.typ.Collation); c.Type == disk.TypeString && info != nil && (info.ID == collation.Binary || info.Charset == "latin1") {
		made.charset = info.ID
	}
	if c.Type == disk.TypeVarChar {
		if made.ignoredSuffix = 2; c.Length >= 1<<8 {
			made.ignoredSuffix = 4
		}
	}
	return made
}

func (c *Column) Type() *values.Type { return &c.typ }
func (c *Column) Tables() uint64     { return 1 << min(c.Row, 63) }

// RawValue returns the stored bytes of the column in the current row, or nil for NULL.
func (c *Column) RawValue(ctx *Context) []byte {
	row := ctx.Rows[c.Row]
	if row == nil {
		return nil
	}
	return row.Values[c.Column]
}

// Form returns the storage form of the column's values.
func (c *Column) Form() disk.Form { return c.form }

func (c *Column) Eval(ctx *Context) values.Value {
	value := c.RawValue(ctx)
	if value == nil {
		return values.Value{}
	}
	if c.isInteger {
		return values.OfInteger(values.DecodeInteger(c.form, value, c.typ.Unsigned), c.typ.Unsigned)
	}
	if c.Definition.Type == disk.TypeDecimal {
		var d values.Decimal
		d.Decode(c.Definition, value)
		return ctx.NewDecimal(d)
	}
	if c.Definition.Type == disk.TypeString && ctx.Session.Mode&ModePadCharToFullLength != 0 {
		value = padToFullLength(c.Definition, value)
		return values.OfString(value).WithCharset(c.charset)
	}
	if c.Definition.Type == disk.TypeJSON {
		return ctx.Session.FromColumn(c.Definition, c.form, value)
	}
	return values.FromColumn(c.Definition, c.form, value, ctx.Session.Zone).WithCharset(c.charset).WithIgnoredSuffix(c.ignoredSuffix)
}

// padToFullLength pads a CHAR value with spaces, as PAD_CHAR_TO_FULL_LENGTH requires.
func padToFullLength(c *disk.Column, value []byte) []byte {
	if !c.IsText() {
		return values.PadBinary(c, value)
	}
	info, _ := collation.Lookup(c.Collation)
	value = c.TrimPadding(value)
	padded, blank := append(make([]byte, 0, c.Length), value...), collation.CharsetOf(c.Collation).Blank()
	for n := values.CharLength(value, c.Collation); n < c.Length/max(info.CharMax, 1); n++ {
		padded = append(padded, blank...)
	}
	return padded
}

// columnAsDouble reads an integer or string column as a double without building a Value, because joins do this for
// every pair of rows. ok is false for other expressions, for NULL, and if the conversion would truncate.
func columnAsDouble(ctx *Context, e Expression) (x float64, ok bool) {
	c, ok := e.(*Column)
	if !ok {
		return 0, false
	}
	value := c.RawValue(ctx)
	switch {
	case value == nil:
	case c.isInteger:
		n := values.DecodeInteger(c.form, value, c.typ.Unsigned)
		if c.typ.Unsigned {
			return float64(n), true
		}
		return float64(int64(n)), true
	case c.Definition.Type == disk.TypeString, c.Definition.Type == disk.TypeVarChar:
		x, lost := values.ParseDouble(value)
		return x, !lost
	}
	return 0, false
}

// A Literal is a constant.
type Literal struct {
	IsParameter bool // the value of a ? that the client wrote
	Value       values.Value
	typ         values.Type
	text        string // as printed in errors, if that differs from the value

	source string // a float literal as the client wrote it

	// InJSON is the date or time that replaces a string such as DATE '2001-01-01' when the string is used with JSON;
	// otherwise nil.
	InJSON *Literal
}

// NewFloat returns a floating-point literal that remembers its source.
func NewFloat(x float64, t values.Type, written string) *Literal {
	return &Literal{Value: values.OfDouble(x), typ: t, source: written}
}

// NewLiteral returns a constant of the given type. A string is not copied.
func NewLiteral(v values.Value, t values.Type) *Literal { return &Literal{Value: v, typ: t} }

// FoldConstant evaluates a constant expression into a Literal. It returns nil if evaluation fails.
func FoldConstant(s *Session, e Expression) *Literal {
	ctx := Context{Session: s.WithoutWarnings()}
	v := e.Eval(&ctx)
	if ctx.Err != nil {
		return nil
	}
	return &Literal{Value: v.Clone(), typ: *e.Type(), text: Format(e)}
}

func (l *Literal) Type() *values.Type         { return &l.typ }
func (l *Literal) Eval(*Context) values.Value { return l.Value }

// Null is the constant NULL.
func Null() *Literal {
	return &Literal{typ: values.Type{Column: disk.TypeNull, Nullable: true, Collation: collation.Binary, Coercibility: values.CoercibilityIgnorable, ASCII: true}}
}

// Variable is a local variable of a stored program.
type Variable struct {
	Number int
	Frame  []values.Value // all variables of the running program, or nil; valid only during compilation
	name   string
	typ    values.Type
}

// NewVariable returns an expression that reads Context.Variables[number].
func NewVariable(number int, name string, t values.Type) *Variable {
	return &Variable{Number: number, name: name, typ: t}
}

func (v *Variable) Volatility() Volatility         { return Stable }
func (v *Variable) Type() *values.Type             { return &v.typ }
func (v *Variable) Eval(ctx *Context) values.Value { return ctx.Variables[v.Number] }

// AggregateRef reads the result of an aggregate for the group being output.
type AggregateRef struct {
	Number      int
	IsAverage   bool
	IsInvariant bool // HAVING refers to a select item that reads no row
	InTempTable bool // functions then treat it as a column
	DoubleSlot  int  // the element of Context.Aggregates that has an exact AVG as a DOUBLE; 0: none
	typ         *values.Type
	of          Printer
}

// NewAggregateRef returns an expression that reads Context.Aggregates[number]. The Printer formats it in error
// messages.
func NewAggregateRef(number int, t *values.Type, of Printer) *AggregateRef {
	return &AggregateRef{Number: number, typ: t, of: of}
}

// SetName sets the name that warnings use for the MIN or MAX of merged dates (results of IF or COALESCE, for example).
func (r *AggregateRef) SetName(name string) {
	if r.typ.Merged && r.typ.Class() == values.ClassString {
		r.typ.Name = name
	}
}

func (r *AggregateRef) Volatility() Volatility         { return PerRow }
func (r *AggregateRef) Type() *values.Type             { return r.typ }
func (r *AggregateRef) Eval(ctx *Context) values.Value { return ctx.Aggregates[r.Number] }

// EvalNumber gives an AVG all the digits of a DOUBLE, of which its DECIMAL has only nine.
func (r *AggregateRef) EvalNumber(ctx *Context, in values.Class) (v values.Value, ok bool) {
	if in != values.ClassDouble || r.DoubleSlot == 0 || ctx.Aggregates[r.Number].IsNull() {
		return v, false
	}
	return ctx.Aggregates[r.DoubleSlot], true
}

// Cell reads a column of a row that belongs to no table, such as a row of a subquery or one buffered by an
// aggregate.
type Cell struct {
	Column   int
	Of       *values.Type
	IsMinMax bool // the minimum or maximum of a subquery, computed once
}

func (c *Cell) Volatility() Volatility         { return PerRow }
func (c *Cell) Type() *values.Type             { return c.Of }
func (c *Cell) Eval(ctx *Context) values.Value { return ctx.cells[c.Column] }

// SetCells sets the row that Cell expressions read and returns the previous one, which the caller must restore.
func (ctx *Context) SetCells(row []values.Value) (before []values.Value) {
	before, ctx.cells = ctx.cells, row
	return before
}

// StringTypeFor returns the result type for strings of the given byte length.
func StringTypeFor(bytes int) disk.Type {
	switch {
	case bytes >= 1<<24:
		return disk.TypeLongBlob
	case bytes >= 1<<16:
		return disk.TypeMediumBlob
	}
	return disk.TypeVarString
}

var (
	_       TableReader = (*Column)(nil)
	_, _, _ Varying     = (*Variable)(nil), (*AggregateRef)(nil), (*Cell)(nil)
	_       Nameable    = (*AggregateRef)(nil)
)
