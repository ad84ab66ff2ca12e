package functions

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// builtin is one row in the table of a function family. The fields `min` and `max` bound the number of arguments. The
// function `prepare` runs at compile time, sets the result type and converts the arguments. The function `run` computes
// a value. The field `flags` combines flagVolatile and flagPassesArgument.
type builtin struct {
	name     string
	min, max int
	prepare  func(c *Call, s *eval.Session) error
	run      func(c *Call, ctx *eval.Context) values.Value
	flags    uint8
}

const (
	variadic           = 1 << 16 // as max: any number of arguments
	flagVolatile       = 1       // the result differs between calls, or there is a side effect
	flagPassesArgument = 2       // the result is one of the arguments, and raises the same warning if it is not numeric
	flagLater          = 4       // MySQL 5.5 lacks it, so a stored function of the same name takes precedence
	flagWarnsAsNumber  = 8       // see warnAsNumber
)

// A Call is a function with its arguments.
type Call struct {
	*builtin
	Args        []eval.Expression
	Unit        ast.Unit
	typ         values.Type
	isExactTime bool // see setTemporalType
	isRevised   bool // the personality has revised functions
	runsOnce    bool // see RunLockOnce
	state       any  // set by `prepare` for use by `run`, and immutable afterwards
}

// IntegerColumnType returns the type that a table column gets when it is created from an integer IFNULL, even if the
// arguments differ in signedness.
func (c *Call) IntegerColumnType() (disk.Type, bool) {
	if c.name != "ifnull" {
		return 0, false
	}
	return eval.MergeTypes(c.argType(0).Column, c.argType(1).Column), true
}

// SameOptions implements eval.Configured.
func (c *Call) SameOptions(other eval.Expression) bool {
	o, ok := other.(*Call)
	switch c.state.(type) {
	case bool, [2]bool, int: // any other state follows from the arguments
		ok = ok && c.state == o.state
	}
	return ok && c.Unit == o.Unit
}

// Name returns the function's name in lower case.
func (c *Call) Name() string { return c.name }

// IsSearchedCase reports whether the arguments alternate between conditions and results, with an optional final result.
// This is true of IF, and of CASE without an operand.
func (c *Call) IsSearchedCase() bool { return c.name == "if" || c.name == "case" && c.state == nil }

func (c *Call) Operands() []eval.Expression { return c.Args }
func (c *Call) Type() *values.Type          { return &c.typ }

func (c *Call) argType(i int) *values.Type                         { return c.Args[i].Type() }
func (c *Call) evalString(ctx *eval.Context, i int) ([]byte, bool) { return ctx.EvalString(c.Args[i]) }

// argLength returns the number of characters that a result reserves for an argument's text.
func (c *Call) argLength(i int) int {
	if c.isRevised {
		return textLength(c.argType(i))
	}
	return c.argType(i).CharLength()
}

var builtins = indexByName(controlFunctions, groupingFunctions, mathFunctions, stringFunctions, searchFunctions, dateFunctions, clockFunctions,
	cryptoFunctions, sessionFunctions, gtidFunctions, lockFunctions, xmlFunctions, spatialFunctions, jsonFunctions,
	regexpFunctions, encodingFunctions, standardSpatialFunctions)

func indexByName(families ...[]builtin) map[string]*builtin {
	table := map[string]*builtin{}
	for _, family := range families {
		for i := range family {
			table[family[i].name] = &family[i]
		}
	}
	return table
}

// Volatility returns the volatility of the function itself, regardless of its arguments.
func (c *Call) Volatility() eval.Volatility {
	switch {
	case c.flags&flagVolatile == 0:
		return eval.Immutable
	case c.runsOnce, c.name == "last_insert_id" && len(c.Args) == 0:
		return eval.Stable
	}
	return eval.Volatile
}

// SharedInSubquery implements eval.SharedInSubquery.
func (c *Call) SharedInSubquery() bool {
	return c.name == "uuid" || c.name == "uuid_short" || c.name == "sysdate" || c.name == "last_insert_id"
}

func (c *Call) Eval(ctx *eval.Context) values.Value {
	v := c.run(c, ctx)
	if c.isExactTime {
		if c.typ.Fraction > 0 && v.Kind == c.typ.TemporalKind() && c.name != "cast" { // the time of a quotient keeps its hidden digits
			return v.WithFraction(c.typ.Fraction)
		}
		return ctx.ToTemporal(v, &c.typ)
	}
	if c.typ.Fraction > 0 && (v.Fraction() != c.typ.Fraction || v.Kind == values.Time && c.typ.HasDate()) {
		return ctx.ToFractional(&v, c.typ.TemporalKind(), c.typ.Fraction)
	}
	if v.Kind == values.String && len(v.Bytes()) > largeResult && !c.checkResultSize(ctx, len(v.Bytes())) {
		return values.Value{}
	}
	if c.flags&(flagPassesArgument|flagWarnsAsNumber) == 0 && v.Kind == values.String && !v.IsJSON() {
		return v.WithoutWarning()
	}
	return v
}

// PassesArgument reports whether the result is one of the arguments, and thus warns if it is not numeric.
func (c *Call) PassesArgument() bool { return c.flags&flagPassesArgument != 0 }

// SetName names a CAST in the select list, for warnings. A CAST to DATE gets no name, because a named DATE would be
// converted to a TIME in the same way as a column.
func (c *Call) SetName(name string) {
	if c.name == "cast" && c.typ.Column != disk.TypeDate {
		c.typ.Name = name
	}
}

// Exists reports whether a built-in function of MySQL 5.5 has the given lower-case name.
func Exists(name string) bool { return builtins[name] != nil && !IsLater(name) }

// IsLater reports whether the given lower-case name belongs to a built-in function that was added after MySQL 5.5.
func IsLater(name string) bool { return builtins[name] != nil && builtins[name].flags&flagLater != 0 }

// NewByName compiles a call of the built-in function with the given name.
func NewByName(s *eval.Session, name string, args ...eval.Expression) (eval.Expression, error) {
	return New(s, &ast.Call{Name: name, Text: name}, args)
}

// NullDependencies returns two lists of arguments. One argument of the first list becomes the result. A NULL in the
// second list makes the result NULL.
func (c *Call) NullDependencies() (from, others []eval.Expression) {
	switch c.name {
	case "if":
		return c.Args[1:], nil
	case "coalesce", "ifnull":
		return c.Args, nil
	case "concat", "datediff", "find_in_set", "instr", "timestampdiff":
		return nil, c.Args
	case "abs", "cast", "ceil", "ceiling", "char_length", "collate", "convert", "date", "date_add_interval", "date_format", "day",
		"dayofmonth", "dayofweek", "floor", "from_unixtime", "hex", "hour", "lcase", "left", "length", "locate", "lower", "ltrim",
		"md5", "mid", "month", "quarter", "replace", "right", "round", "rtrim", "sha1", "substr", "substring", "substring_index",
		"time", "to_days", "trim", "truncate", "ucase", "unix_timestamp", "upper", "week", "weekday", "year", "yearweek":
		return nil, c.Args[:1]
	}
	return nil, nil
}

// New compiles a call of a built-in function whose arguments are already compiled.
func New(s *eval.Session, written *ast.Call, args []eval.Expression) (eval.Expression, error) {
	row := builtins[written.Name]
	if HasOwnSyntax(written) {
		row = jsonSyntaxes[written.Name]
	}
	if row == nil {
		return nil, errno.New(errno.SpDoesNotExist, "FUNCTION", written.Text)
	}
	if len(args) < row.min || len(args) > row.max {
		return nil, errno.New(errno.WrongParamcountToNativeFct, written.Text)
	}
	c := &Call{builtin: row, Args: args, Unit: written.Unit}
	c.typ = eval.NumberType(disk.TypeLongLong, eval.IntDigits, 0, false)
	for i, arg := range args {
		if eval.ColumnCount(arg) != 1 {
			return nil, errno.New(errno.OperandColumns, 1)
		}
		if date, ok := arg.(*Call); ok && i < len(written.ArgTexts) && date.typ.HasDate() {
			date.typ.Name = written.ArgTexts[i]
		}
		c.typ.Nullable = c.typ.Nullable || arg.Type().Nullable
	}
	if err := c.reviseArguments(s); err != nil {
		return nil, err
	}
	if err := row.prepare(c, s); err != nil {
		return c, err
	}
	c.inheritFraction(s)
	return c, c.revise(s)
}

// The following are the building blocks of prepare functions.

// setStringType makes the result a string of the given character length and collation.
func (c *Call) setStringType(characters int, won eval.Derivation) {
	c.setStringTypeBytes(characters*won.Info.CharMax, won)
}

// setStringTypeBytes is like setStringType, with the length in bytes.
func (c *Call) setStringTypeBytes(bytes int, won eval.Derivation) {
	bytes = max(min(bytes, 1<<32-1), 0)
	c.typ.Collation, c.typ.Coercibility, c.typ.ASCII = won.Info.ID, won.Coercibility, won.ASCII
	c.typ.Length, c.typ.Decimals, c.typ.LengthInBytes = uint32(bytes), values.NotFixedDecimals, true
	c.typ.Column = eval.StringTypeFor(bytes)
}

// connectionDerivation returns the derivation of strings that functions generate. These strings have the connection's
// collation.
func connectionDerivation(s *eval.Session) eval.Derivation {
	info, _ := collation.Lookup(s.Collation)
	return eval.Derivation{Info: info, Coercibility: values.CoercibilityCoercible, ASCII: true}
}

// nonASCIIDerivation is connectionDerivation for ASCII strings that MySQL does not mark as ASCII.
func nonASCIIDerivation(s *eval.Session) eval.Derivation {
	won := connectionDerivation(s)
	won.ASCII = false
	return won
}

var (
	binaryInfo, _    = collation.Lookup(collation.Binary)
	binaryDerivation = eval.Derivation{Info: binaryInfo, Coercibility: values.CoercibilityCoercible, ASCII: false}
)

// aggregateCollations returns the common collation of c.Args[first:end].
func (c *Call) aggregateCollations(s *eval.Session, first, end int) (eval.Derivation, error) {
	args := make([]*eval.Expression, 0, end-first)
	for i := first; i < end; i++ {
		args = append(args, &c.Args[i])
	}
	return eval.AggregateCollations(s, c.name, false, args...)
}

// returnsInt returns a prepare function for an integer result of the given display length.
func returnsInt(length int) func(*Call, *eval.Session) error {
	return func(c *Call, s *eval.Session) error {
		const smallMax = 7 // such a length leaves no room for a sign
		if c.typ.Length = uint32(length); length <= smallMax && s.Personality.HasRevisedFunctions() {
			c.typ.Digits = uint8(length)
		}
		return nil
	}
}

// returnsNullableInt is like returnsInt for a result that may be NULL even if no argument is NULL.
func returnsNullableInt(length int) func(*Call, *eval.Session) error {
	return func(c *Call, s *eval.Session) error {
		c.typ.Nullable = true
		return returnsInt(length)(c, s)
	}
}

// returnsDouble is the prepare function for a DOUBLE result.
func returnsDouble(c *Call, _ *eval.Session) error {
	c.typ.Column, c.typ.Length, c.typ.Decimals = disk.TypeDouble, eval.DoubleLength, values.NotFixedDecimals
	return nil
}

func returnsNullableDouble(c *Call, s *eval.Session) error {
	c.typ.Nullable = true
	return returnsDouble(c, s)
}

// widerInteger maps an integer type to a signed type that holds all its unsigned values.
var widerInteger = map[disk.Type]disk.Type{disk.TypeTiny: disk.TypeShort, disk.TypeShort: disk.TypeLong, disk.TypeLong: disk.TypeLongLong}

// staysNarrow reports whether a function that returns one of the given arguments must aggregate their collations as a
// comparison does. Otherwise it would convert dates to the connection's wide character set, in which they do not parse.
func (c *Call) staysNarrow(s *eval.Session, indexes []int) bool {
	return collation.IsWide(s.Collation) && !slices.ContainsFunc(indexes, func(n int) bool {
		return !c.argType(n).HoldsDates() && !isNullLiteral(c.argType(n))
	})
}

// mergeArgs sets a result type that can hold any of the given arguments, and converts them to one character set.
func (c *Call) mergeArgs(s *eval.Session, compare bool, indexes ...int) error {
	types := make([]*values.Type, len(indexes))
	for i, n := range indexes {
		types[i] = c.argType(n)
	}
	merged := *types[0]
	merged.Nullable = c.typ.Nullable
	class := eval.MergeClasses(types...)
	if class == values.ClassString {
		args := make([]*eval.Expression, 0, len(indexes))
		for _, n := range indexes {
			args = append(args, &c.Args[n])
		}
		won, err := eval.AggregateCollations(s, c.name, compare || c.name != "UNION" && c.staysNarrow(s, indexes), args...)
		if err != nil {
			return err
		}
		merged.Collation, merged.Coercibility, merged.ASCII = won.Info.ID, won.Coercibility, won.ASCII
		for i, n := range indexes { // some arguments have been converted to another character set
			if c.name != "coalesce" && c.argType(n).Column == disk.TypeVarString && types[i].Class() == values.ClassString && !types[i].Column.IsBlob() {
				t := *types[i]
				t.Column = disk.TypeVarString
				types[i] = &t
			}
		}
		merged.Column = types[0].Column
	} else {
		merged.Collation, merged.Coercibility = collation.Binary, values.CoercibilityNumeric
	}
	merged.Merged, merged.Textual = len(types) > 1, true
	for _, t := range types[1:] {
		merged.Column = eval.MergeTypes(merged.Column, t.Column)
		merged.Decimals = max(merged.Decimals, t.Decimals)
		unsigned := merged.Unsigned && t.Unsigned
		if c.name == "coalesce" && class == values.ClassInt { // a NULL literal does not affect signedness
			unsigned = merged.Unsigned && isNullLiteral(t) || t.Unsigned && (merged.Unsigned || isNullLiteral(types[0]))
		}
		merged.Unsigned = unsigned
	}
	if c.name != "UNION" && !merged.Unsigned && slices.ContainsFunc(types, func(t *values.Type) bool { return t.Unsigned && t.Column == merged.Column }) {
		merged.Column = cmp.Or(widerInteger[merged.Column], merged.Column) // the binary protocol sends only the bytes of this type
	}
	if merged.Column == disk.TypeEnum || merged.Column == disk.TypeSet { // the merged type has no members
		merged.Column = disk.TypeVarChar
	}
	merged.Zerofill, merged.Float32, merged.HoursMayOverflow, merged.VariableScale, merged.Values, merged.Digits, merged.Name = false, false, false, false, nil, 0, ""
	merged.Fraction, merged.Boolean = 0, false
	merged.WholeSeconds = !slices.ContainsFunc(types, func(t *values.Type) bool { return !t.WholeSeconds && !isNullLiteral(t) })
	merged.SetClass(class)
	c.typ = merged
	return nil
}

func (c *Call) Print(b *strings.Builder) {
	if c.name == "cast" {
		b.WriteString("cast(")
		eval.Print(b, c.Args[0])
		b.WriteString(" as " + castName(c) + ")")
		return
	}
	b.WriteString(c.name + "(")
	eval.PrintAll(b, ",", c.Args...)
	if c.name == "week" && len(c.Args) == 1 {
		b.WriteString(",0")
	}
	b.WriteByte(')')
}

func castName(c *Call) string {
	switch c.typ.Class() {
	case values.ClassInt:
		if c.typ.Unsigned {
			return "unsigned"
		}
		return "signed"
	case values.ClassDouble:
		if c.typ.Float32 {
			return "float"
		}
		return "double"
	case values.ClassDecimal:
		return fmt.Sprintf("decimal(%d,%d)", c.typ.Precision(), c.typ.Decimals)
	}
	if c.typ.Column == disk.TypeJSON {
		return "json"
	}
	if c.typ.IsTemporal() {
		return map[bool]string{true: "datetime", false: "time"}[c.typ.HasDate()]
	}
	return "char"
}

var (
	_ eval.Configured        = (*Call)(nil)
	_ eval.BuiltinCall       = (*Call)(nil)
	_ eval.Parent            = (*Call)(nil)
	_ eval.Varying           = (*Call)(nil)
	_ eval.Selector          = (*Call)(nil)
	_ eval.Chooser           = (*Call)(nil)
	_ eval.StringEvaluator   = (*Call)(nil)
	_ eval.DocumentEvaluator = (*Call)(nil)
	_ eval.DateProducer      = (*Call)(nil)
	_ eval.NullPropagator    = (*Call)(nil)
	_ eval.Nameable          = (*Call)(nil)
	_ eval.ResultTyper       = (*Call)(nil)
)
