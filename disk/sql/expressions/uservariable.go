package expressions

import (
	"math"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A UserVariable is @name. It takes the type that its value has at compile time. If the statement later assigns
// a value of another type, that value is converted when it is read.
type UserVariable struct {
	Name     string // in lower case
	typ      values.Type
	assigned bool // the statement may change it
}

const (
	blobLength     = 1 << 24 // the length reported for results of unbounded size
	variableDigits = 83
)

func (c *compiler) compileUserVariable(name string) *UserVariable {
	s, ok := c.scope.(QueryScope)
	u := newUserVariable(c.session, name, !ok || s.MayAssign(name))
	if _, exists := c.session.VariableTypes[u.Name]; ok && exists && u.assigned && c.session.Personality.TypesVariablesFirst() {
		u.typ = s.DeclaredType(u.Name, u.typ)
	}
	return u
}

func newUserVariable(s *eval.Session, name string, assigned bool) *UserVariable {
	s.PlanTimeValues++ // the plan depends on the variable's type and value, and cannot be cached
	u := &UserVariable{Name: strings.ToLower(name), assigned: assigned}
	info, _ := collation.Lookup(collation.Binary)
	value, known := s.Variables[u.Name]
	t, typed := s.VariableTypes[u.Name]
	u.typ = eval.NumberType(disk.TypeLongLong, intLength, 0, true)
	kind := value.Kind
	if typed && value.IsNull() {
		kind = kindOfClass[t.Class()]
	}
	switch kind {
	case values.Int, values.Uint:
		u.typ.Unsigned = kind == values.Uint
	case values.Double:
		u.typ.Column, u.typ.Length, u.typ.Decimals = disk.TypeDouble, eval.DoubleLength, values.NotFixedDecimals
	case values.DecimalKind:
		u.typ.Column, u.typ.Length, u.typ.Decimals, u.typ.VariableScale = disk.TypeDecimal, variableDigits, values.ScaleMax, true
	default:
		if typed {
			info, _ = collation.Lookup(t.Collation)
		}
		blobBytes := eval.BlobLength
		if known {
			blobBytes = (eval.BlobLength - 1) / info.CharMax * info.CharMax
		}
		u.typ = values.Type{Column: eval.StringTypeFor(blobBytes), Length: uint32(blobBytes), LengthInBytes: true, Decimals: values.NotFixedDecimals,
			Nullable: true, Collation: info.ID, Coercibility: values.CoercibilityImplicit}
	}
	return u
}

// kindOfClass gives a NULL variable the type of the expression that was assigned to it.
var kindOfClass = map[values.Class]values.Kind{values.ClassInt: values.Int, values.ClassDouble: values.Double, values.ClassDecimal: values.DecimalKind}

func (u *UserVariable) Type() *values.Type { return &u.typ }

func (u *UserVariable) Volatility() eval.Volatility {
	if u.assigned {
		return eval.Volatile
	}
	return eval.Immutable
}

func (u *UserVariable) Eval(ctx *eval.Context) values.Value {
	v, _ := u.EvalNumber(ctx, u.typ.Class())
	return v
}

// EvalNumber converts the current value directly to the class that an operator needs. After SET @sum = 0,
// @sum + price must not pass through an integer.
func (u *UserVariable) EvalNumber(ctx *eval.Context, in values.Class) (values.Value, bool) {
	v := limitShownScale(ctx, ctx.Session.Variables[u.Name].WithoutWarning())
	if v.Kind == values.String && collation.IsWide(u.typ.Collation) && in != values.ClassString && (in != values.ClassDouble || ctx.Session.Personality.HasRevisedConversions()) { // 5.5 reads a ucs2 string as the DOUBLE 0
		now := ctx.Session.VariableTypes[u.Name] // the statement may have assigned another character set
		v = values.OfString(values.Narrow(v.Bytes(), &now)).WithoutWarning()
	}
	switch {
	case v.IsNull():
	case in == values.ClassString && v.Kind == values.String && u.assigned && ctx.Session.Personality.HasRevisedConversions():
		if now := ctx.Session.VariableTypes[u.Name].Collation; now != u.typ.Collation && now != collation.Binary && u.typ.Collation != collation.Binary {
			text, _ := values.ConvertCharset(ctx.Buffer(len(v.Bytes())), v.Bytes(), now, u.typ.Collation)
			v = values.OfString(text).WithoutWarning()
		}
	case in == values.ClassString && v.Kind != values.String:
		v = ctx.EvalStringValue(eval.NewLiteral(v, currentType)).WithoutWarning()
	case in == values.ClassInt && v.Kind == values.Double:
		v = values.OfDouble(math.Trunc(v.Double()))
		v = values.OfInt(v.Int())
	case in == values.ClassInt && v.Kind != values.Int && v.Kind != values.Uint:
		v = values.OfInt(v.Int())
	case in == values.ClassDouble && v.Kind != values.Double:
		if v.Kind == values.String && ctx.Session.Personality.RejectsInvalidValues() {
			v = v.WithWarning()
		}
		v = values.OfDouble(ctx.ToDouble(&v))
	case in == values.ClassDecimal:
		v = limitShownScale(ctx, ctx.NewDecimal(v.Decimal()))
	}
	return v, true
}

// limitShownScale hides the decimals that no type has, such as those of a long product.
func limitShownScale(ctx *eval.Context, v values.Value) values.Value {
	if v.Kind == values.DecimalKind && v.Decimal().Scale > values.ScaleMax && ctx.Session.Personality.HasRevisedConversions() {
		v.SetDisplayScale(values.ScaleMax)
	}
	return v
}

// Dynamic marks a value whose class can differ from that of its type.
func (u *UserVariable) Dynamic() {}

// currentType formats a number with its own digits, instead of a fixed scale.
var currentType = values.Type{Column: disk.TypeDouble, Decimals: values.NotFixedDecimals, VariableScale: true}

// EvalAsString returns the current value as a string, whatever type the variable had at first.
func (u *UserVariable) EvalAsString(ctx *eval.Context) (text []byte, ok, is bool) {
	v, _ := u.EvalNumber(ctx, values.ClassString)
	return v.Bytes(), !v.IsNull(), true
}

// An Assignment is the expression @name := value. It evaluates to the assigned value.
type Assignment struct {
	Name string
	X    eval.Expression
	typ  values.Type

	stored values.Type // the variable's type
}

func newAssignment(s *eval.Session, name string, x eval.Expression) eval.Expression {
	a := &Assignment{Name: strings.ToLower(name), X: x, typ: *x.Type()}
	a.typ.Column = eval.ClassType(a.typ.Class(), a.typ.ByteLength())
	a.typ.Zerofill, a.typ.Float32, a.typ.Values, a.typ.VariableScale = false, false, nil, true // a decimal keeps its own scale
	if _, known := s.VariableTypes[a.Name]; !known {                                           // until it is assigned, a new variable is a string
		t := values.Type{Column: disk.TypeVarString, Collation: s.Collation}
		if x.Type().Coercibility != values.CoercibilityNumeric {
			t.Collation = x.Type().Collation
		}
		s.SetVariable(a.Name, values.Value{}, &t)
	}
	if a.typ.Class() == values.ClassString {
		a.typ.Coercibility, a.typ.Collation = values.CoercibilityImplicit, eval.EncodingOf(x.Type())
	} else if x.Type().Column == disk.TypeBit {
		a.typ.Coercibility, a.typ.Length = values.CoercibilityNumeric, intLength
	}
	a.stored = a.typ
	isDate := a.typ.Class() == values.ClassString && x.Type().Coercibility == values.CoercibilityNumeric && a.typ.Collation == collation.Binary
	if isDate { // as after SET
		a.stored.Collation = eval.Latin1
	}
	if isDate && eval.CollationInfo(s.Collation).CharMin == 1 { // the result is text, for which drivers do not return bytes
		a.typ.Collation, a.typ.LengthInBytes = s.Collation, false
	}
	return a
}

func (a *Assignment) Operands() []eval.Expression { return []eval.Expression{a.X} }

func (a *Assignment) Type() *values.Type { return &a.typ }

// Volatility returns Stable, because an assignment has the value of its operand. For example, WHERE (@n := 0) = 0 is
// evaluated only once.
func (a *Assignment) Volatility() eval.Volatility { return eval.Stable }

func (a *Assignment) Eval(ctx *eval.Context) values.Value {
	v := a.X.Eval(ctx)
	if v.Kind == values.DecimalKind {
		v = limitShownScale(ctx, ctx.NewDecimal(v.Decimal()))
	} else if v.IsEnum() && a.typ.Class() == values.ClassInt { // BIT
		v = v.AsInteger()
	} else if v.IsTemporal() || v.IsEnum() {
		v = values.OfString(ctx.ToString(&v, a.X.Type()))
	}
	t := &a.stored
	if a.X.Type().Column == disk.TypeNull {
		t = a.X.Type()
	}
	if !ctx.Session.Memory.Add(len(v.Bytes())) {
		ctx.Fail(errno.NoMemory("a user variable"))
		return values.Value{}
	}
	ctx.Session.SetVariable(a.Name, v, t)
	if v.Kind == values.DecimalKind && t.Class() == values.ClassDecimal && int(v.Decimal().Scale) > int(t.Decimals) && ctx.Session.Personality.HasRevisedConversions() {
		v.SetDisplayScale(min(t.Decimals, values.ScaleMax)) // only the variable shows the hidden digits of a quotient
	}
	return v.WithoutWarning()
}

func (u *UserVariable) Print(b *strings.Builder) { b.WriteString("(@" + u.Name + ")") }

func (a *Assignment) Print(b *strings.Builder) {
	b.WriteString("(@" + a.Name + ":=")
	eval.Print(b, a.X)
	b.WriteByte(')')
}

var (
	_ eval.Dynamic         = (*UserVariable)(nil)
	_ eval.StringEvaluator = (*UserVariable)(nil)
	_ eval.Varying         = (*UserVariable)(nil)
	_ eval.Parent          = (*Assignment)(nil)
	_ eval.Varying         = (*Assignment)(nil)
)
