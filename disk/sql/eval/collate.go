package eval

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Derivation is the collation of a string together with its coercibility, as in MySQL's DTCollation.
type Derivation struct {
	Info         *collation.Info
	Coercibility values.Coercibility
	ASCII        bool
}

const (
	Latin1          = 8
	unicodeCharsets = "utf8 utf8mb4 ucs2 utf16 utf32"
)

func DerivationOf(t *values.Type) Derivation {
	id := t.Collation
	if t.Coercibility == values.CoercibilityNumeric && !t.ASCII {
		id = Latin1 // numbers and dates are ASCII
	}
	info, _ := collation.Lookup(id)
	return Derivation{info, t.Coercibility, t.ASCII || t.Coercibility == values.CoercibilityNumeric || info.Charset == "ascii"}
}

// EncodingOf returns the collation in which the text of a type's values is encoded. A date such as MAX(d) reports the
// connection's collation, but has one byte per character even if that collation is wide.
func EncodingOf(t *values.Type) uint16 {
	if collation.IsWide(t.Collation) {
		return DerivationOf(t).Info.ID
	}
	return t.Collation
}

// ConversionSource returns the collation from which a type's text is converted to another. The text of a date can have a
// binary type, as that of STR_TO_DATE() does, but its bytes are not the characters of a wide character set.
func ConversionSource(t *values.Type, to uint16) *collation.Info {
	if t.Collation == collation.Binary && t.HoldsDates() && collation.IsWide(to) {
		return CollationInfo(Latin1)
	}
	return DerivationOf(t).Info
}

func (c *Derivation) isUnicode() bool {
	return strings.Contains(unicodeCharsets, c.Info.Charset)
}

// mayLack reports whether a string of d can have characters that the character set of c lacks.
func (c *Derivation) mayLack(d *Derivation) bool {
	const supplementaryBytes = 4
	if d.ASCII || c.Info.Charset == d.Info.Charset || c.Info.ID == collation.Binary || d.Info.ID == collation.Binary {
		return false
	}
	return !c.isUnicode() || c.Info.CharMax < supplementaryBytes && d.Info.CharMax == supplementaryBytes
}

// isSupersetOf reports whether all characters of d are certain to convert to the character set of c.
func (c *Derivation) isSupersetOf(d *Derivation) bool {
	if c.Coercibility > d.Coercibility {
		return false
	}
	same := c.Coercibility == d.Coercibility
	if c.isUnicode() && (!same || !d.isUnicode() || c.Info.CharMax > d.Info.CharMax && c.Info.CharMin == d.Info.CharMin) {
		return true
	}
	return d.ASCII && (!same || !c.ASCII)
}

// aggregate chooses the collation for an operation on two strings. ok is false for an illegal mix of collations.
func (c Derivation) aggregate(d Derivation) (_ Derivation, ok bool) {
	ascii := c.ASCII && d.ASCII
	won := func(c Derivation) (Derivation, bool) {
		c.ASCII = ascii
		return c, true
	}
	binary := c.Info.ID == collation.Binary
	switch {
	case c.Info.Charset != d.Info.Charset:
		constant := values.CoercibilitySystem
		switch {
		case binary && c.Coercibility <= d.Coercibility:
			return won(c)
		case binary:
			return won(d)
		case d.Info.ID == collation.Binary && d.Coercibility <= c.Coercibility:
			return won(d)
		case d.Info.ID == collation.Binary, c.isSupersetOf(&d):
			return won(c)
		case d.isSupersetOf(&c):
			return won(d)
		case c.Coercibility < d.Coercibility && d.Coercibility >= constant:
			return won(c)
		case d.Coercibility < c.Coercibility && c.Coercibility >= constant:
			return won(d)
		}
		none, _ := collation.Lookup(collation.Binary)
		return Derivation{none, values.CoercibilityNone, ascii}, false
	case c.Coercibility < d.Coercibility || c.Info == d.Info && c.Coercibility == d.Coercibility:
		return won(c)
	case d.Coercibility < c.Coercibility:
		return won(d)
	case c.Coercibility == values.CoercibilityExplicit:
		return Derivation{c.Info, values.CoercibilityNone, ascii}, false
	case c.Info.BinaryOrder() && d.Info.BinaryOrder() && c.Coercibility == values.CoercibilityImplicit: // only one ignores trailing spaces
		return Derivation{c.Info, values.CoercibilityNone, ascii}, true
	case c.Info.BinaryOrder():
		return won(c)
	case d.Info.BinaryOrder():
		return won(d)
	}
	info, _ := collation.Lookup(collation.ByName(c.Info.Charset + "_bin"))
	return Derivation{info, values.CoercibilityNone, ascii}, true
}

// AggregateCollations finds the common collation of a function's string arguments and converts the arguments that are
// in other character sets. If `compare` is set, one collation must win; otherwise the result may have no collation. The
// parameter `name` appears in the error.
func AggregateCollations(s *Session, name string, compare bool, args ...*Expression) (Derivation, error) {
	won, shared := DerivationOf((*args[0]).Type()), sharedCoercibleCollation(s, args)
	won = won.coercedTo(shared)
	unknown := false
	for _, arg := range args[1:] {
		d := DerivationOf((*arg).Type()).coercedTo(shared)
		explicit := won.Coercibility == values.CoercibilityExplicit && d.Coercibility == values.CoercibilityExplicit
		if explicit && won.Info.ID != d.Info.ID && s.Personality.RefusesTwoExplicitCollations() {
			return won, IllegalMixError(s, name, args)
		}
		next, ok := won.aggregate(d)
		if !ok && next.Info.ID == collation.Binary {
			unknown = true
		} else if !ok {
			return won, IllegalMixError(s, name, args)
		}
		won = next
	}
	if unknown && won.Coercibility != values.CoercibilityExplicit || compare && won.Coercibility == values.CoercibilityNone {
		return won, IllegalMixError(s, name, args)
	}
	if !compare && won.Coercibility == values.CoercibilityNumeric {
		info, _ := collation.Lookup(s.Collation)
		won = Derivation{info, values.CoercibilityCoercible, true}
	}
	if name == "find_in_set" && s.Personality.ConvertsComparedRows() {
		won = won.widenedFor(*args[0], *args[1])
	}
	for _, arg := range args {
		if parameterLosesCharacters(s, *arg, &won) {
			if strings.HasPrefix(name, "concat") { // there a parameter does not adopt the collation of its neighbours
				return won, IllegalMixError(s, name, args)
			}
			return won, errno.New(errno.ImpossibleStringConversion, CollationInfo((*arg).Type().Collation).Name, won.Info.Name, "parameter")
		}
		if losesCharacters(s, *arg, &won) {
			return won, IllegalMixError(s, name, args)
		}
		cacheConvertedString(arg, &won)
		converted, ok := ConvertTo(*arg, won.Info)
		checksRows := s.Personality.ConvertsComparedRows()
		if !ok && (!slices.Contains(comparisonOperators, name) || IsInvariant(*arg) || !checksRows) {
			return won, IllegalMixError(s, name, args)
		}
		if !ok || checksRows && (compare || !won.isUnicode()) && needsCheckedConversion(*arg, &won) {
			converted = newCheckedConversion(*arg, won.Info)
		} else if compare && !checksRows && IsInvariant(*arg) && !IsFoldable(*arg) && needsCheckedConversion(*arg, &won) { // 5.5 checks only constants
			checked := newCheckedConversion(*arg, won.Info)
			checked.lossError, converted = IllegalMixError(s, name, args), checked
		}
		*arg = converted
	}
	return won, nil
}

// widenedFor replaces a utf8mb3 collation with its utf8mb4 counterpart, if an argument of FIND_IN_SET may have four-byte
// characters at run time. Such a member must not keep the others from being found.
func (c Derivation) widenedFor(member, list Expression) Derivation {
	computed := func(e Expression) bool { return needsCheckedConversion(e, &c) && !IsFoldable(e) && !IsBound(e) }
	if suffix, ok := strings.CutPrefix(c.Info.Name, "utf8_"); ok && list.Type().Column != disk.TypeSet && (computed(member) || computed(list)) {
		if id := collation.ByName("utf8mb4_" + suffix); id != 0 {
			c.Info = CollationInfo(id)
		}
	}
	return c
}

// IsCheckedInUnion reports whether MySQL 8 refuses a string of a UNION that loses characters in the column's character set.
func IsCheckedInUnion(e Expression, column *values.Type) bool {
	t := e.Type()
	if t.Coercibility != values.CoercibilityCoercible || !t.Column.IsString() || !column.Column.IsString() {
		return false
	}
	to := DerivationOf(column)
	return needsCheckedConversion(e, &to) && (!to.isUnicode() || IsConstant(e))
}

// AdoptCollation returns the collation of the first argument, and converts the others to its character set. A character
// that this set lacks is an error.
func AdoptCollation(s *Session, name string, args ...*Expression) (Derivation, error) {
	won, err := AggregateCollations(s, name, false, args[0])
	to := won.Info
	for _, arg := range args[1:] {
		from := DerivationOf((*arg).Type())
		won.ASCII = won.ASCII && from.ASCII
		cacheConvertedString(arg, &won)
		converted, exact := ConvertTo(*arg, to)
		if _, perRow := converted.(*charsetConversion); !exact || perRow && from.Info.Charset != to.Charset && !from.ASCII && from.Info.ID != collation.Binary {
			converted = newCheckedConversion(*arg, to)
		}
		*arg = converted
	}
	return won, err
}

// CheckComparable refuses an expression whose values are compared with each other, if it has no collation for that.
func CheckComparable(s *Session, name string, e Expression) error {
	if e.Type().Coercibility != values.CoercibilityNone || !s.Personality.RefusesUndecidedCollations() {
		return nil
	}
	return IllegalMixError(s, name, []*Expression{&e, &e})
}

// sharedCoercibleCollation returns the collation for all coercible arguments in its character set, or nil. The strings that
// a view or a function computes have their creator's collation, and must remain comparable in other connections. A parameter
// adopts such a collation. Of two that are not binary, the connection's wins. The usual rules decide other cases.
func sharedCoercibleCollation(s *Session, args []*Expression) (shared *collation.Info) {
	if !s.Personality.ReconcilesCoercibleCollations() {
		return nil
	}
	for _, arg := range args {
		t := (*arg).Type()
		if t.Coercibility != values.CoercibilityCoercible || IsBound(*arg) && !s.LiteralsAreParameters {
			continue
		}
		switch info := CollationInfo(t.Collation); {
		case shared == nil:
			shared = info
		case info == shared || info.Charset != shared.Charset:
		case info.BinaryOrder() || shared.BinaryOrder() || info.ID != s.Collation && shared.ID != s.Collation:
			return nil
		default:
			shared = CollationInfo(s.Collation)
		}
	}
	return shared
}

func (c Derivation) coercedTo(shared *collation.Info) Derivation {
	if shared != nil && c.Coercibility == values.CoercibilityCoercible && c.Info.Charset == shared.Charset {
		c.Info = shared
	}
	return c
}

var comparisonOperators = []string{"=", "<=>", "<>", "<", "<=", ">", ">=", "like"}

// cacheConvertedString arranges for a constant in another character set to be evaluated once.
func cacheConvertedString(e *Expression, to *Derivation) {
	c := DerivationOf((*e).Type())
	if c.Info.Charset == to.Info.Charset || c.Info.ID == collation.Binary || to.Info.ID == collation.Binary || c.Coercibility >= values.CoercibilityNumeric {
		return
	}
	switch (*e).(type) {
	case *Literal, *Parameter, *Cached, *numericString, MultiColumn:
	default:
		if IsFoldable(*e) {
			*e = &Cached{*e}
		}
	}
}

// losesCharacters reports whether a computed constant has characters that the target character set lacks.
func losesCharacters(s *Session, e Expression, to *Derivation) bool {
	_, literal := e.(*Literal)
	c := DerivationOf(e.Type())
	if literal || !to.mayLack(&c) {
		return false
	}
	v, known := ConstantNonNull(s, e)
	if !known || v.Kind != values.String || values.IsASCII(v.Bytes()) {
		return false
	}
	_, exact := values.ConvertCharset(nil, v.Bytes(), c.Info.ID, to.Info.ID)
	return !exact
}

// needsCheckedConversion reports whether only the execution can tell if a string loses characters. A lost character would
// become '?', and match that.
func needsCheckedConversion(e Expression, to *Derivation) bool {
	_, literal := e.(*Literal)
	c := DerivationOf(e.Type())
	return !literal && to.mayLack(&c)
}

// parameterLosesCharacters is losesCharacters for a bound string.
func parameterLosesCharacters(s *Session, e Expression, to *Derivation) bool {
	if !IsBoundString(s, e) {
		return false
	}
	from, text := CollationInfo(e.Type().Collation), boundValue(e).Bytes()
	if from.Charset == to.Info.Charset || from.ID == collation.Binary || to.Info.ID == collation.Binary || values.IsASCII(text) {
		return false
	}
	s.PlanTimeValues++
	_, exact := values.ConvertCharset(nil, text, from.ID, to.Info.ID)
	return !exact
}

// ConvertTo wraps a string expression in a character set conversion. ok is false if characters would be lost.
func ConvertTo(e Expression, to *collation.Info) (_ Expression, ok bool) {
	c := DerivationOf(e.Type())
	c.Info = ConversionSource(e.Type(), to.ID)
	if l, ok := e.(*Literal); ok && c.Info.ID == collation.Binary && to.CharMin > 1 && l.Value.Kind == values.String {
		return &Literal{Value: values.OfString(values.Align(l.Value.Bytes(), to.ID)), typ: l.typ}, true
	}
	if c.Info.Charset == to.Charset || c.Info.ID == collation.Binary || to.ID == collation.Binary || e.Type().Coercibility == values.CoercibilityIgnorable {
		return e, true
	}
	if c.ASCII && c.Info.CharMin == 1 && to.CharMin == 1 {
		return e, true
	}
	if l, isLiteral := e.(*Literal); isLiteral && !l.Value.IsNull() {
		text, exact := values.ConvertCharset(nil, l.Value.Text(nil), c.Info.ID, to.ID)
		t := l.typ
		t.Collation = to.ID
		return &Literal{Value: values.OfString(text), typ: t}, exact
	}
	if unicode := (&Derivation{Info: to}).isUnicode(); !unicode && !c.ASCII && !IsInvariant(e) {
		return e, false
	}
	return NewCharsetConversion(e, to.ID), true
}

// IllegalMixError returns the error for arguments that have no common collation.
func IllegalMixError(s *Session, name string, args []*Expression) error {
	var parts []any
	for _, arg := range args {
		c := DerivationOf((*arg).Type())
		parts = append(parts, s.Personality.ShownCharset(c.Info.Name), coercibilityNames[c.Coercibility])
	}
	switch len(args) {
	case 2:
		return errno.New(errno.CantAggregate2collations, append(parts, name)...)
	case 3:
		return errno.New(errno.CantAggregate3collations, append(parts, name)...)
	}
	return errno.New(errno.CantAggregateNcollations, name)
}

var coercibilityNames = [...]string{"EXPLICIT", "NONE", "IMPLICIT", "SYSCONST", "COERCIBLE", "NUMERIC", "IGNORABLE"}

// charsetConversion converts a string to another character set.
type charsetConversion struct {
	x           Expression
	typ         values.Type
	keepsNumber bool  // an ENUM or SET value keeps its number
	refusesLoss bool  // a character that the target lacks is an error
	lossError   error // that error, if it is not the usual one
}

func NewCharsetConversion(x Expression, to uint16) Expression {
	r := &charsetConversion{x: x, typ: *x.Type()}
	if r.typ.Collation = to; r.typ.Column == disk.TypeString || r.typ.Column == disk.TypeEnum || r.typ.Column == disk.TypeSet {
		r.typ.Column = disk.TypeVarString
	}
	return r
}

// newCheckedConversion returns a conversion that fails on a character that the target lacks.
func newCheckedConversion(x Expression, to *collation.Info) *charsetConversion {
	r := NewCharsetConversion(x, to.ID).(*charsetConversion)
	r.refusesLoss = true
	return r
}

func (r *charsetConversion) Operands() []Expression { return []Expression{r.x} }
func (r *charsetConversion) Type() *values.Type     { return &r.typ }

func (r *charsetConversion) NullDependencies() (from, others []Expression) { return nil, r.Operands() }

func (r *charsetConversion) Eval(ctx *Context) values.Value {
	if r.keepsNumber {
		v := r.x.Eval(ctx)
		if v.IsNull() || v.IsEnum() {
			v.Narrow(r.x.Type())
			return v
		}
		return r.convert(ctx, ctx.ToString(&v, r.x.Type()))
	}
	text, ok := ctx.EvalString(r.x)
	if !ok {
		return values.Value{}
	}
	return r.convert(ctx, text)
}

func (r *charsetConversion) convert(ctx *Context, text []byte) values.Value {
	converted, exact := values.ConvertCharset(ctx.Buffer(4*len(text)), text, ConversionSource(r.x.Type(), r.typ.Collation).ID, r.typ.Collation)
	if !exact && r.refusesLoss {
		ctx.Fail(cmp.Or[error](r.lossError, values.ConversionError(text, DerivationOf(r.x.Type()).Info.Charset, CollationInfo(r.typ.Collation).Charset)))
		return values.Value{}
	}
	return values.OfString(converted).WithoutWarning()
}

// ConvertCharset converts a string to another character set, in the context's memory.
func (ctx *Context) ConvertCharset(text []byte, from, to uint16) []byte {
	converted, _ := values.ConvertCharset(ctx.Buffer(4*len(text)), text, from, to)
	return converted
}

func CollationInfo(id uint16) *collation.Info {
	info, _ := collation.Lookup(id)
	return info
}

var (
	_ Wrapper = (*charsetConversion)(nil)
)

// Narrowed returns an expression whose strings can be read as numbers. Strings in a wide character set such
// as ucs2 are converted to UTF-8.
func Narrowed(e Expression) Expression {
	if c, ok := e.(*Column); ok && (c.typ.Column == disk.TypeEnum || c.typ.Column == disk.TypeSet) { // its number does not depend on its text
		return e
	}
	return narrowedText(e)
}

// narrowedText is like Narrowed, but also converts the text of an ENUM or SET, from which a date is read.
func narrowedText(e Expression) Expression {
	t := e.Type()
	if t.Class() != values.ClassString || !collation.IsWide(t.Collation) || t.IsTemporal() || ColumnCount(e) != 1 {
		return e
	}
	_, rules, _ := strings.Cut(CollationInfo(t.Collation).Name, "_") // the strings may also be compared with each other
	r := NewCharsetConversion(e, cmp.Or(collation.ByName("utf8mb4_"+rules), collation.DefaultOf("utf8mb4"))).(*charsetConversion)
	r.keepsNumber = t.Column == disk.TypeEnum || t.Column == disk.TypeSet
	return r
}

// NarrowBesideDates narrows the operands of a comparison if one of them is a date or a time. Otherwise the dates would
// be converted to a wide character set, and neither they nor the strings would parse.
func NarrowBesideDates(operands ...*Expression) {
	if slices.ContainsFunc(operands, func(e *Expression) bool { return (*e).Type().HoldsDates() }) {
		for _, e := range operands {
			*e = narrowedText(*e)
		}
	}
}

// WithoutCharsetConversion returns the operand of an implicit conversion to another character set, and any other
// expression unchanged.
func WithoutCharsetConversion(e Expression) Expression {
	if c, ok := e.(*charsetConversion); ok {
		return c.x
	}
	return e
}
