package eval

import (
	"bytes"
	"cmp"
	"math"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Comparator compares two operands in the way that their types require.
type Comparator struct {
	Mode             CompareMode
	CompareStrings   collation.Compare
	Collation        uint16  // of CompareStrings; 0: unknown
	tolerance        float64 // floats with fixed decimals are equal within this distance; 0: exact
	elements         []Comparator
	IgnoreSign       bool // integers are compared by their bits, as in CASE, and in IN unless all are constants
	Ordered          bool // an inequality: for rows, the first NULL makes the result NULL
	subqueryConstant *subqueryComparison
	dateFallback     *stringFallback
	charsetErr       error // raised if a subquery's string has characters outside latin1
}

// CompareMode is the domain in which two values are compared.
type CompareMode uint8

const (
	AsStrings CompareMode = iota
	AsInts
	AsDecimals
	AsDoubles
	AsDates
	AsTimes
	AsJSON
	AsRows
)

// ComparesAsDate reports whether a string compared with this type is parsed as a date. It is not for a DATE that a
// function merged from several types.
func ComparesAsDate(t *values.Type) bool {
	return t.HasDate() && !(t.Merged && t.Column == disk.TypeDate)
}

// NewComparator chooses how two operands are compared, and replaces those that can be converted once.
func NewComparator(s *Session, name string, x, y *Expression) (c Comparator, err error) {
	return newComparator(s, name, x, y, true)
}

// NewUnroundedComparator is like NewComparator, but does not round constants to the type of a column. It is used for
// rows, for CASE, and for lists of numbers.
func NewUnroundedComparator(s *Session, name string, x, y *Expression) (c Comparator, err error) {
	return newComparator(s, name, x, y, false)
}

func newComparator(s *Session, name string, x, y *Expression, rounds bool) (c Comparator, err error) {
	left, right := ColumnCount(*x), ColumnCount(*y)
	if left != right {
		return c, errno.New(errno.OperandColumns, left)
	}
	if left > 1 {
		return newRowComparator(s, name, x, y)
	}
	if name != "IN" && ((*x).Type().Column == disk.TypeJSON || (*y).Type().Column == disk.TypeJSON) { // a list compares texts, as in 5.7
		return Comparator{Mode: AsJSON}, nil
	}
	if err := CheckDateCharset(s, name, *x, *y); err != nil {
		return c, err
	}
	if a, b := (*x).Type(), (*y).Type(); a.Column == disk.TypeYear && b.Column == disk.TypeYear && min(a.Length, b.Length) == 2 {
		*x, *y = yearStart{*x}, yearStart{*y} // YEAR(2) is compared with its century
	}
	yearAsDate(x, y)
	yearAsDate(y, x)
	bindParameter(s, x, y)
	bindParameter(s, y, x)
	timeAsString(s, x, y)
	timeAsString(s, y, x)
	convertConstant(s, x, y, rounds)
	convertConstant(s, y, x, rounds)
	if !IsConstant(*x) || !IsConstant(*y) {
		CacheConstant(s, x)
		CacheConstant(s, y)
	}
	a, b := (*x).Type(), (*y).Type()
	k, l := a.Class(), b.Class()
	if rounds && name != "IN" {
		c.subqueryConstant = cmp.Or(newSubqueryComparison(*x, *y, 1), newSubqueryComparison(*y, *x, -1))
	}
	switch {
	case a.Fraction+b.Fraction > 0 && a.IsTemporal() && b.IsTemporal() && a.HasDate() != b.HasDate():
		c.Mode = AsDates
	case a.Fraction > 0 && (l == values.ClassInt || l == values.ClassDecimal), b.Fraction > 0 && (k == values.ClassInt || k == values.ClassDecimal):
		c.Mode = AsDecimals // a double has too few digits
	case comparesDateAsString(a, b), comparesDateAsString(b, a):
		return c.asStrings(s, name, x, y)
	case ComparesAsDate(a) && (ComparesAsDate(b) || l == values.ClassString && canCompareAsDate(s, *y, *x)),
		ComparesAsDate(b) && k == values.ClassString && canCompareAsDate(s, *x, *y):
		c.Mode = AsDates
		c.dateFallback = newStringFallback(s, name, x, y)
		wrapConstantDate(s, x, *y)
		wrapConstantDate(s, y, *x)
		cacheAsDate(x, b, c.dateFallback)
		cacheAsDate(y, a, c.dateFallback)
	case a.Column == disk.TypeTime && b.Column == disk.TypeTime:
		c.Mode = AsTimes
		cacheConverted(x, values.ClassInt)
		cacheConverted(y, values.ClassInt)
	case k == values.ClassString && l == values.ClassString:
		if err := CheckTemporalCollation(s, name, x, y); err != nil {
			if !isSubqueryMinMax(*y) && !isSubqueryConstant(*y) || exceedsLatin1(a) {
				return c, err
			}
			c.charsetErr = err
		}
		return c.asStrings(s, name, x, y)
	case k == values.ClassInt && l == values.ClassInt:
		c.Mode = AsInts
	case (k == values.ClassInt || k == values.ClassDecimal) && (l == values.ClassInt || l == values.ClassDecimal):
		c.Mode = AsDecimals
		cacheConverted(x, values.ClassDecimal)
		cacheConverted(y, values.ClassDecimal)
	default:
		cacheConverted(x, values.ClassDouble)
		cacheConverted(y, values.ClassDouble)
		convertStringLiteral(x)
		convertStringLiteral(y)
		c.Mode = AsDoubles
		if a.Decimals < values.NotFixedDecimals && b.Decimals < values.NotFixedDecimals {
			c.tolerance = 5 / math.Pow10(int(max(a.Decimals, b.Decimals))+1)
		}
	}
	return c, nil
}

// asStrings sets the comparator to use the common collation of two strings.
func (c Comparator) asStrings(s *Session, name string, x, y *Expression) (Comparator, error) {
	won, err := AggregateCollations(s, name, true, x, y)
	c.CompareStrings, c.Collation = collation.Comparer(won.Info.ID), won.Info.ID
	return c, err
}

// comparesDateAsString reports whether a merged date is compared as a string, because it is converted to the
// character set of the other operand.
func comparesDateAsString(date, text *values.Type) bool {
	if !date.Merged || !ComparesAsDate(date) || text.Class() != values.ClassString || text.IsTemporal() || text.Coercibility >= date.Coercibility {
		return false
	}
	c, d := DerivationOf(date), DerivationOf(text)
	return c.Info.Charset != d.Info.Charset && c.Info.ID != collation.Binary && d.Info.ID != collation.Binary
}

// yearStart converts a YEAR to a date that sorts before all other dates of that year.
type yearStart struct{ Expression }

func (y yearStart) Operands() []Expression   { return []Expression{y.Expression} }
func (y yearStart) Type() *values.Type       { return &dateTime }
func (y yearStart) Print(b *strings.Builder) { Print(b, y.Expression) }
func (y yearStart) Eval(f *Context) values.Value {
	v := y.Expression.Eval(f)
	if v.IsNull() {
		return v
	}
	year := int(v.Int())
	if y.Expression.Type().Length == 2 {
		year = values.FullYear(year)
	}
	return values.OfDateTime(&values.Temporal{Year: year})
}

// constantDateTime is a constant date that is compared with strings. From the second row on, MySQL 5.5 treats it as
// a DATETIME and omits its name in warnings. Constants cached by a condition are not wrapped.
type constantDateTime struct {
	Expression
	typ values.Type
}

func (d *constantDateTime) Operands() []Expression   { return []Expression{d.Expression} }
func (d *constantDateTime) Type() *values.Type       { return &d.typ }
func (d *constantDateTime) Print(b *strings.Builder) { Print(b, d.Expression) }

func wrapConstantDate(s *Session, e *Expression, text Expression) {
	t, u := (*e).Type(), text.Type()
	if _, literal := (*e).(*Literal); literal || t.Fraction > 0 || s.CachesConstants || !t.HasDate() || !IsConstant(*e) || u.Class() != values.ClassString || u.IsTemporal() || IsConstant(text) {
		return
	}
	d := &constantDateTime{*e, *t}
	d.typ.Column, d.typ.Name = disk.TypeDateTime, ""
	*e = d
}

var dateTime = values.TypeOf(&disk.Column{Type: disk.TypeDateTime})

// yearAsDate converts a YEAR column that is compared with a non-constant date.
func yearAsDate(e, beside *Expression) {
	if c, ok := (*e).(*Column); ok && c.Definition.Type == disk.TypeYear && ComparesAsDate((*beside).Type()) && !IsConstant(*beside) {
		*e = yearStart{c}
	}
}

// cacheConverted arranges for a constant whose class differs from that of the comparison to be evaluated once per
// statement.
func cacheConverted(e *Expression, in values.Class) {
	switch (*e).(type) {
	case *Literal, *Parameter, *Cached, *numericString, *Row, multiColumn:
	default:
		if (*e).Type().Class() != in && IsConstant(*e) {
			*e = &Cached{*e}
		}
	}
}

// CheckDateCharset rejects a constant string, compared with a date or time on its left, that has characters outside
// the date's character set.
func CheckDateCharset(s *Session, name string, date, text Expression) error {
	t, u := date.Type(), text.Type()
	if name == "IN" || t.Class() != values.ClassString || t.Merged || t.Coercibility != values.CoercibilityNumeric || u.Class() != values.ClassString || u.IsTemporal() || u.Collation == collation.Binary {
		return nil
	}
	if v, known := ConstantNonNull(s, text); known && !fitsLatin1(&v, u) {
		return errno.New(errno.CantAggregateNcollations, name)
	}
	return nil
}

// fitsLatin1 reports whether a value converts to latin1, the character set of dates and times.
func fitsLatin1(v *values.Value, t *values.Type) bool {
	if v.Kind != values.String || isASCII(v.Bytes()) {
		return true
	}
	_, exact := values.ConvertCharset(nil, v.Bytes(), t.Collation, Latin1)
	return exact
}

// CheckTemporalCollation rejects the comparison of a string with a date or time as strings. MySQL 5.5 finds no
// common collation for them, unless a constant follows the date.
func CheckTemporalCollation(s *Session, name string, x, y *Expression) error {
	t, u := (*x).Type(), (*y).Type()
	numeric := func(t *values.Type) bool {
		return t.Class() == values.ClassString && t.Coercibility == values.CoercibilityNumeric && !t.Merged
	}
	switch {
	case name == "IN":
	case exceedsLatin1(t) && numeric(u) && !(u.HasDate() && (!IsConstant(*x) || canCompareAsDate(s.WithoutWarnings(), *x, *y))): // a text that changes is a date to it
		return IllegalMixError(name, []*Expression{x, y})
	case numeric(t) && !t.HasDate() && exceedsLatin1(u) && (u.Coercibility <= values.CoercibilityImplicit || !u.ASCII && !IsConstant(*y) && !isSubqueryMinMax(*y)) && !dynamic(*y):
		if v, known := ConstantValue(s.WithoutWarnings(), *y); known && fitsLatin1(&v, u) {
			return nil
		}
		return errno.New(errno.CantAggregateNcollations, name)
	}
	return nil
}

// exceedsLatin1 reports whether a string type may have characters outside latin1.
func exceedsLatin1(t *values.Type) bool {
	c := DerivationOf(t)
	return t.Class() == values.ClassString && t.Coercibility < values.CoercibilityNumeric && c.Info.ID != collation.Binary && c.Info.Charset != "latin1"
}

// Cached is a constant expression that is evaluated once per statement.
type Cached struct{ X Expression }

// CacheConstant wraps a constant part of a condition in Cached. It has no effect in the select list, which is
// evaluated for each row.
func CacheConstant(s *Session, e *Expression) {
	if !s.CachesConstants {
		return
	}
	switch x := (*e).(type) {
	case *Literal:
		if x.text != "" { // it was computed
			l := *x
			l.text = "<cache>(" + l.text + ")"
			*e = &l
		}
	case *Parameter, *Cached, *numericString, *Row, multiColumn:
	default:
		if IsConstant(x) {
			*e = &Cached{x}
		}
	}
}

// cacheAsDate arranges for a constant string to be converted to a date once per statement.
func cacheAsDate(e *Expression, beside *values.Type, or *stringFallback) {
	t := (*e).Type()
	if _, row := (*e).(*Row); !row && t.Class() == values.ClassString && !t.IsTemporal() && IsConstant(*e) {
		*e = &CachedDate{X: *e, OtherType: beside, fallback: or}
	}
}

// WarnIfNotDate warns if a constant pattern that is matched against a date is not a date itself.
func WarnIfNotDate(s *Session, x, pattern Expression) {
	if t := pattern.Type(); ComparesAsDate(x.Type()) && t.Class() == values.ClassString && !t.IsTemporal() {
		late := s.DeferredWarnings
		canCompareAsDate(s, pattern, x)
		s.DeferredWarnings = late
	}
}

func (k *Cached) Operands() []Expression   { return []Expression{k.X} }
func (k *Cached) Type() *values.Type       { return k.X.Type() }
func (k *Cached) Print(b *strings.Builder) { Print(b, k.X) }

func (k *Cached) Eval(f *Context) values.Value {
	if v, ok := f.State(k).(*values.Value); ok {
		return *v
	}
	v := k.X.Eval(f)
	v = v.Clone()
	if _, literal := k.X.(*Literal); !literal && v.Kind == values.String { // what it keeps is a text of its own
		v = v.WithoutWarning()
	}
	f.SetState(k, &v)
	return v
}

// numericString is a string constant that is compared as a number. Its truncation warning is raised once per
// statement, when the first row is compared.
type numericString struct {
	*Literal
	number, text values.Value
}

// WithoutWarning returns a constant that raises no conversion warning, for building index keys.
func WithoutWarning(e Expression) Expression {
	if o, ok := e.(*numericString); ok {
		return &Literal{Value: o.number, typ: o.typ}
	}
	return e
}

func (o *numericString) Eval(f *Context) values.Value {
	if f.State(o) == nil {
		f.SetState(o, true)
		f.WarnTruncated("DOUBLE", &o.text)
	}
	return o.number
}

// convertStringLiteral converts a string literal that is compared as a number at compile time.
func convertStringLiteral(e *Expression) {
	l, ok := (*e).(*Literal)
	if !ok || l.Value.Kind != values.String {
		return
	}
	x, lost := l.Value.ToDouble()
	number := values.OfDouble(x)
	if lost {
		*e = &numericString{l, number, l.Value}
	} else {
		*e = &Literal{Value: number, typ: l.typ}
	}
}

// NewBetweenComparators returns the comparators for both bounds of BETWEEN. The types of all three operands
// determine one common mode.
func NewBetweenComparators(s *Session, name string, x, low, high *Expression) (below, above Comparator, err error) {
	bindBetweenParameters(s, x, low, high)
	if ComparesAsDate((*x).Type()) || !ComparesAsDate((*low).Type()) && !ComparesAsDate((*high).Type()) { // else a TIME counts as a date
		numbers := [...]bool{(*low).Type().Class() != values.ClassString, (*high).Type().Class() != values.ClassString}
		convertBetweenBound(s, x, low)
		convertBetweenBound(s, x, high)
		for i, end := range [...]Expression{*low, *high} { // a number that became a date, and an end that is no constant: all are numbers
			if other := [...]Expression{*high, *low}[i]; ComparesAsDate((*x).Type()) && numbers[i] && end.Type().Class() == values.ClassString && ComparesAsDate(other.Type()) && !IsConstant(other) {
				how := Comparator{Mode: AsDoubles}
				return how, how, nil
			}
		}
	}
	CacheConstant(s, low)
	CacheConstant(s, high)
	a, b, c := (*x).Type(), (*low).Type(), (*high).Type()
	class := CompareClass(CompareClass(a.Class(), b.Class()), c.Class())
	if class == values.ClassDouble && a.Fraction > 0 && b.Class() != values.ClassDouble && c.Class() != values.ClassDouble {
		class = values.ClassDecimal
	}
	if class != values.ClassString {
		dateAsNumber(s, *x, low)
		dateAsNumber(s, *x, high)
		how := Comparator{Mode: compareModeOf(class)}
		return how, how, nil
	}
	won, err := AggregateCollations(s, name, true, x, low, high)
	how := Comparator{Mode: AsStrings, CompareStrings: collation.Comparer(won.Info.ID)}
	switch {
	case ComparesAsDate(a) || ComparesAsDate(b) || ComparesAsDate(c):
		how.Mode = AsDates
		WarnIfNotDate(s, *low, *x)
		WarnIfNotDate(s, *high, *x)
		if c.Fraction > 0 {
			b = c
		}
		cacheAsDate(x, b, nil)
		cacheAsDate(low, a, nil)
		cacheAsDate(high, a, nil)
	case a.Column == disk.TypeTime && b.Column == disk.TypeTime && c.Column == disk.TypeTime:
		how.Mode = AsTimes
	}
	return how, how, err
}

// dateAsNumber converts a string constant to a date column's type, where both are compared as numbers.
func dateAsNumber(s *Session, column Expression, constant *Expression) {
	c, ok := column.(*Column)
	if !ok || !ComparesAsDate(&c.typ) || (*constant).Type().Class() != values.ClassString || (*constant).Type().IsTemporal() {
		return
	}
	if v, known := ConstantNonNull(s, *constant); known && v.IsDate() {
		m, _, _ := v.ToDateTime(values.AllowZeroParts | values.AllowInvalid)
		date := values.OfDateTime(&m)
		if c.typ.Column == disk.TypeDate {
			m = m.DateOnly()
			date = values.OfDate(&m)
		}
		*constant = &Literal{Value: date, typ: c.typ}
	}
}

// WarnInvalidDateBound warns about a number that is not a valid date when the BETWEEN bound is the first column of
// an index.
func WarnInvalidDateBound(s *Session, x, column Expression) {
	c, ok := column.(*Column)
	if !ok || !c.IsRangeKey || !ComparesAsDate(&c.typ) || x.Type().Class() == values.ClassString {
		return
	}
	if v, known := ConstantNonNull(s, x); known {
		if _, problem, _ := values.Store(nil, &v, x.Type(), c.Definition, disk.FormRow, s.StoreOptions()); problem.Code != 0 {
			s.DeferredWarnings = append(s.DeferredWarnings, problem.Error(c.Definition.Name, max(s.LastRowNumber, 1), true))
		}
	}
}

func compareModeOf(k values.Class) CompareMode {
	switch k {
	case values.ClassInt:
		return AsInts
	case values.ClassDecimal:
		return AsDecimals
	}
	return AsDoubles
}

func newRowComparator(s *Session, name string, x, y *Expression) (c Comparator, err error) {
	c.Mode = AsRows
	a, b := RowOf(*x), RowOf(*y)
	*x, *y = a, b
	for i := range a.Items {
		t, u := a.Items[i].Type(), b.Items[i].Type()
		if t.Coercibility == values.CoercibilityImplicit && u.Coercibility == t.Coercibility && t.Collation == Latin1 && !IsConstant(b.Items[i]) && (&Derivation{Info: CollationInfo(u.Collation)}).isUnicode() {
			return c, errno.New(errno.CantAggregateNcollations, name)
		}
		if _, query := b.Items[i].(*Cell); !query && exceedsLatin1(t) && u.Class() == values.ClassString && u.Collation == Latin1 && u.Coercibility < t.Coercibility && !IsConstant(a.Items[i]) {
			b.Items[i] = NewCharsetConversion(b.Items[i], t.Collation) // in rows the left side decides
		}
		inner, err := newElementComparator(s, name, &a.Items[i], &b.Items[i])
		_, query := b.Items[i].(*Cell) // of which each column is compared alone
		if e, ok := err.(*errno.Error); ok && e.Code == errno.CantAggregate2collations && !query && u.Coercibility != values.CoercibilityNumeric {
			err = errno.New(errno.CantAggregateNcollations, name)
		}
		if err != nil {
			return c, err
		}
		c.elements = append(c.elements, inner)
	}
	return c, nil
}

// Element returns the comparator for the i-th element of a row.
func (c *Comparator) Element(i int) Comparator { return c.elements[i] }

// newElementComparator returns the comparator for a row element. It does not warn about numbers that are invalid
// dates.
func newElementComparator(s *Session, name string, x, y *Expression) (Comparator, error) {
	if (*x).Type().Class() != values.ClassString || (*y).Type().Class() != values.ClassString {
		defer func(warn func(string, *errno.Error)) { s.Warn = warn }(s.Warn)
		s.Warn = nil
	}
	return NewUnroundedComparator(s, name, x, y)
}

// multiColumn is an expression with several columns, either a row constructor or a subquery.
type multiColumn interface{ Columns() []Expression }

// ColumnCount returns the number of columns of an expression.
func ColumnCount(e Expression) int {
	if w, ok := e.(multiColumn); ok {
		return len(w.Columns())
	}
	return 1
}

// RowOf returns a row constructor, or the columns of a subquery, as a Row.
func RowOf(e Expression) *Row {
	if r, ok := e.(*Row); ok {
		return r
	}
	return &Row{e.(multiColumn).Columns()}
}

// canCompareAsDate reports whether a string can be compared with a date as a date. A constant must be a valid date.
func canCompareAsDate(s *Session, e, date Expression) bool {
	if k, ok := e.(*Cached); ok {
		e = k.X
	}
	if dynamic(e) { // a user variable beside a date is always read as one
		return true
	}
	v, known := ConstantValue(s, e)
	if known && v.IsNull() {
		return false
	}
	if !known || v.IsTemporal() && v.Kind != values.Time {
		return true
	}
	if v.Kind == values.Time {
		v = values.OfString(v.Text(nil))
	}
	if v.IsDate() {
		return true
	}
	if s.Warn != nil {
		s.Warn("Warning", invalidDateWarning(date.Type(), temporalWarningText(v.Text(nil)), max(s.LastRowNumber, 1)))
		if c, ok := date.(*Column); ok && c.IsRangeKey {
			s.DeferredWarnings = append(s.DeferredWarnings, invalidDateWarning(date.Type(), temporalWarningText(v.Text(nil)), max(s.LastRowNumber, 1)))
		}
	}
	return false
}

// timeAsString turns a constant TIME that is compared with a date into a string. Only non-constant times are
// compared by their digits.
func timeAsString(s *Session, e, date *Expression) {
	if (*e).Type().Column != disk.TypeTime || !ComparesAsDate((*date).Type()) || (*e).Type().Fraction+(*date).Type().Fraction > 0 {
		return
	}
	if v, known := ConstantNonNull(s, *e); known && v.Kind == values.Time {
		if _, literal := (*e).(*Literal); !literal {
			v = (*e).Eval(&Context{Session: s}) // what is no time is told once
		}
		t := *(*e).Type()
		t.Textual = true
		*e = &Literal{Value: v, typ: t, text: Format(*e)}
	}
}

// foldForColumn evaluates a constant that is compared with a column, or returns nil. rounds is as for
// convertConstant.
func foldForColumn(s *Session, e Expression, column *Column, rounds bool) *Literal {
	l, literal := e.(*Literal)
	if _, kept := e.(*Cached); column == nil || literal || kept || ColumnCount(e) != 1 {
		return l
	}
	c, temporal := column.Definition.Type, column.typ.IsTemporal()
	converted := temporal || c == disk.TypeYear || c == disk.TypeLongLong && rounds // it is, when the comparison is compiled
	switch {
	case !converted && (!s.CachesConstants || !c.IsInteger() && c != disk.TypeBit),
		!converted && e.Type().Class() == values.ClassInt && c.IsInteger(),
		ComparesAsDate(&column.typ) && e.Type().Class() == values.ClassString, // it is compared as a date
		e.Type().IsTemporal() && column.typ.Column != disk.TypeTime && (c != disk.TypeYear || !e.Type().HasDate()):
		return nil
	}
	if _, known := ConstantNonNull(s, e); !known {
		return nil
	}
	f := Context{Session: s}
	v := e.Eval(&f)
	if converted && !e.Type().IsTemporal() { // 5.5 looks first whether it is NULL
		v = e.Eval(&f)
	}
	return &Literal{Value: v.Clone(), typ: *e.Type()}
}

// convertBetweenBound is convertConstant for BETWEEN, which leaves strings alone that are not entirely numeric.
func convertBetweenBound(s *Session, column, constant *Expression) {
	if l, ok := (*constant).(*Literal); ok && l.Value.Kind == values.String && !values.IsNumeric(l.Value.Bytes()) && !(*column).Type().IsTemporal() && (*column).Type().Column != disk.TypeLongLong {
		return
	}
	convertConstant(s, column, constant, true)
}

// convertConstant converts a constant to the type of the integer or temporal column that it is compared with, if no
// information is lost. The comparison is then numeric and can use an index. If rounds is set, BIGINT and YEAR may
// round the constant.
func convertConstant(s *Session, column, constant *Expression, rounds bool) {
	c, ok := (*column).(*Column)
	l := foldForColumn(s, *constant, c, rounds)
	if !ok || l == nil || l.Value.IsNull() || !c.Definition.Type.IsInteger() && c.Definition.Type != disk.TypeBit && !c.typ.IsTemporal() {
		return
	}
	if l.typ.Fraction > 0 && c.Definition.Type != disk.TypeTime2 {
		return
	}
	class := l.typ.Class()
	rounds = rounds && (c.Definition.Type == disk.TypeYear || c.Definition.Type == disk.TypeLongLong)
	if ComparesAsDate(&c.typ) && class == values.ClassString || class == values.ClassInt && c.Definition.Type.IsInteger() && (c.Definition.Type != disk.TypeYear && (l == *constant || c.Definition.Type != disk.TypeLongLong) || !rounds) {
		return
	}
	value, problem, err := values.Store(nil, &l.Value, &l.typ, c.Definition, disk.FormRow, values.StoreOptions{Zone: s.Zone})
	cut := problem.Code == errno.WarnDataTruncated && c.Definition.Type.IsInteger() || // 12x is 12
		problem.Code == errno.TruncatedWrongValueForField && c.Definition.Type == disk.TypeLongLong && rounds // x is 0
	if problem.Code != 0 && !cut || err != nil {
		if c.typ.IsTemporal() && s.Warn != nil {
			s.Warn("Warning", problem.Error(c.Definition.Name, max(s.LastRowNumber, 1), true))
			if c.IsRangeKey && class != values.ClassDecimal {
				s.DeferredWarnings = append(s.DeferredWarnings, problem.Error(c.Definition.Name, max(s.LastRowNumber, 1), true))
			}
		}
		return
	}
	kept := values.FromColumn(c.Definition, disk.FormRow, value, s.Zone)
	if !c.typ.IsTemporal() {
		x, y := kept.Decimal(), l.Value.Decimal()
		if x.Compare(&y) != 0 && !rounds {
			return
		}
	}
	_, written := (*constant).(*Literal)
	fits := &Literal{Value: kept, typ: c.typ}
	*constant = fits
	if cut && written && c.Definition.Type != disk.TypeLongLong && c.Definition.Type != disk.TypeYear {
		*constant = &numericString{fits, kept, l.Value}
	}
}

// Compare evaluates and compares both operands. null reports that one of them is NULL.
func (c *Comparator) Compare(f *Context, x, y Expression) (order int, null bool) {
	if c.dateFallback != nil && c.dateFallback.applies(f) {
		return c.dateFallback.compare(f)
	}
	if c.charsetErr != nil {
		if v := y.Eval(f); !fitsLatin1(&v, y.Type()) {
			f.Fail(c.charsetErr)
			return 0, true
		}
	}
	if c.subqueryConstant != nil {
		if order, null, fits := c.subqueryConstant.compare(f); fits {
			return order, null
		}
	}
	if c.Mode == AsRows {
		return c.compareRows(f, x, y)
	}
	if c.Mode == AsDoubles {
		return c.compareDoubles(f, x, y)
	}
	if c.Mode == AsJSON {
		return compareJSON(f, x, y)
	}
	a := c.evalOperand(f, x)
	if a.IsNull() {
		return 0, true
	}
	if c.Mode == AsDates { // the first is one before the second is looked at
		beside := y.Type()
		if d, ok := y.(*constantDateTime); ok && f.State(d) == nil {
			beside = d.Expression.Type()
			f.SetState(d, true)
		}
		a = f.dateForComparison(&a, x.Type(), beside)
	}
	b := c.evalOperand(f, y)
	if b.IsNull() {
		return 0, true
	}
	return c.CompareValues(f, &a, &b, x.Type(), y.Type()), false
}

// IsPlain reports whether the order of two values follows from Mode, CompareStrings and Tolerance alone.
func (c *Comparator) IsPlain() bool {
	return c.dateFallback == nil && c.charsetErr == nil && c.subqueryConstant == nil && !c.IgnoreSign && c.Mode != AsRows
}

// Tolerance returns the distance below which two doubles are equal.
func (c *Comparator) Tolerance() float64 { return c.tolerance }

// EvalOperand evaluates an operand for the comparison. Some functions compute a different value in numeric context.
func (c *Comparator) EvalOperand(f *Context, e Expression) values.Value {
	if c.Mode == AsDoubles {
		return f.evalNumber(e, values.ClassDouble)
	}
	return c.evalOperand(f, e)
}

// evalOperand evaluates an operand. GREATEST and LEAST of dates yield a date.
func (c *Comparator) evalOperand(f *Context, e Expression) values.Value {
	if c.Mode == AsDecimals {
		return f.EvalFor(e, values.ClassDecimal)
	}
	if c.Mode != AsDates || !e.Type().HasDate() {
		return e.Eval(f)
	}
	if n, ok := e.(interface {
		numericEvaluator
		IsGreatestOrLeast() bool
	}); ok && n.IsGreatestOrLeast() {
		if v, ok := n.EvalNumber(f, values.ClassString); ok {
			return v
		}
	}
	return e.Eval(f)
}

func (c *Comparator) compareDoubles(f *Context, x, y Expression) (order int, null bool) {
	if m, ok := columnAsDouble(f, x); ok {
		if n, ok := columnAsDouble(f, y); ok {
			return c.orderDoubles(m, n), false
		}
	}
	a := f.evalNumber(x, values.ClassDouble)
	if a.IsNull() {
		return 0, true
	}
	if a.Kind == values.String {
		a = values.OfDouble(f.ToDouble(&a))
	}
	b := f.evalNumber(y, values.ClassDouble)
	if b.IsNull() {
		return 0, true
	}
	return c.CompareValues(f, &a, &b, x.Type(), y.Type()), false
}

// CompareValues compares two values that are not NULL.
func (c *Comparator) CompareValues(f *Context, a, b *values.Value, t, u *values.Type) int {
	switch c.Mode {
	case AsStrings:
		return c.CompareStrings(f.ToString(a, t), f.ToString(b, u))
	case AsInts:
		if c.IgnoreSign {
			x, y := a.Uint(), b.Uint()
			return cmp.Compare(x, y)
		}
		if a.Kind == values.String || b.Kind == values.String { // BIT
			x, y := a.AsInteger(), b.AsInteger()
			return values.Compare(&x, &y, nil)
		}
		return values.Compare(a, b, nil)
	case AsDecimals:
		x, y := f.ToDecimal(a), f.ToDecimal(b)
		return x.Compare(&y)
	case AsDates:
		x, y := f.dateForComparison(a, t, u), f.dateForComparison(b, u, t)
		return values.Compare(&x, &y, nil)
	case AsJSON:
		return jsondoc.Compare(a.ToJSON(t), b.ToJSON(u))
	case AsTimes:
		if t.Fraction+u.Fraction > 0 {
			x, y := f.ToFractional(a, values.Time, disk.FractionMax), f.ToFractional(b, values.Time, disk.FractionMax)
			return values.Compare(&x, &y, nil)
		}
		if a.Kind == values.String || b.Kind == values.String { // as some functions give them
			return bytes.Compare(f.ToString(a, t), f.ToString(b, u))
		}
		m, n := a.AsTemporal(), b.AsTemporal()
		m.Micros, n.Micros = 0, 0
		x, y := values.OfTime(&m), values.OfTime(&n)
		return values.Compare(&x, &y, nil)
	}
	return c.orderDoubles(f.ToDouble(a), f.ToDouble(b))
}

func (c *Comparator) orderDoubles(x, y float64) int {
	if x == y || c.tolerance > 0 && math.Abs(x-y) < c.tolerance {
		return 0
	}
	if x < y {
		return -1
	}
	return 1
}

func (c *Comparator) compareRows(f *Context, x, y Expression) (order int, null bool) {
	a, b := x.(*Row), y.(*Row)
	for i := range c.elements {
		n, isNull := c.elements[i].Compare(f, a.Items[i], b.Items[i])
		switch {
		case isNull && c.Ordered:
			return 0, true
		case isNull:
			null = true
		case n != 0:
			return n, false
		}
	}
	return 0, null
}

// dateForComparison converts a value of type own to a DATETIME, for comparison with type other. An invalid string
// counts as zero and raises a warning.
func (f *Context) dateForComparison(v *values.Value, own, other *values.Type) values.Value {
	if v.Fraction()|own.Fraction|other.Fraction != 0 {
		return f.fractionalForComparison(v, other)
	}
	if v.Kind == values.DateTime || v.Kind == values.Date {
		if plain, ok := v.PlainDateTime(); ok {
			return plain
		}
		m := v.AsTemporal()
		m.Micros = 0             // which are not compared
		m.Hour = min(m.Hour, 23) // of a time that was made a date
		return values.OfDateTime(&m)
	}
	if v.Kind == values.Time && own.Column == disk.TypeTime && !own.Textual { // its digits count as those of a date
		m := v.AsTemporal()
		if m.Negative {
			return values.OfDateTime(&values.Temporal{Year: m.Hour, Month: m.Minute, Day: m.Second, Negative: true})
		}
		return values.OfDateTime(&values.Temporal{Year: m.Hour, Month: m.Minute, Day: m.Second})
	}
	if v.Kind == values.Time {
		text := values.OfString(f.ToString(v, nil))
		v = &text
	}
	m, kind, flaw := v.ToDateTime(values.AllowZeroParts | values.AllowInvalid)
	if kind != values.Date && kind != values.DateTime {
		m, flaw = values.Temporal{}, values.TimeTruncated
	} else if !m.Valid(values.AllowZeroParts | values.AllowInvalid | f.Session.dateMode()) { // a table may have it all the same
		flaw = values.TimeTruncated
	}
	m.Micros = 0
	if flaw != values.TimeOK {
		f.AddWarning("Warning", invalidDateWarning(other, temporalWarningText(v.Text(nil)), f.rowNumber()))
	}
	return values.OfDateTime(&m)
}

// CachedDate is a constant that is converted to a date once per statement.
type CachedDate struct {
	X         Expression
	OtherType *values.Type
	fallback  *stringFallback
}

func (d *CachedDate) Operands() []Expression   { return []Expression{d.X} }
func (d *CachedDate) Type() *values.Type       { return d.X.Type() }
func (d *CachedDate) Print(b *strings.Builder) { Print(b, d.X) }

func (d *CachedDate) Eval(f *Context) values.Value {
	if v, ok := f.State(d).(*values.Value); ok {
		return *v
	}
	none := d.fallback != nil && d.fallback.applies(f)
	if none && d.fallback.err != nil {
		f.Fail(d.fallback.err)
	}
	v := d.X.Eval(f)
	if !v.IsNull() && !none {
		v = f.dateForComparison(&v, d.X.Type(), d.OtherType)
	}
	f.SetState(d, &v)
	return v
}

// AsDate converts a value of type own for comparison with dates of type beside.
func (f *Context) AsDate(v values.Value, own, beside *values.Type) values.Value {
	return f.dateForComparison(&v, own, beside)
}

// invalidDateWarning returns the warning for a string that is compared with a date but is not one.
func invalidDateWarning(date *values.Type, text string, row int) *errno.Error {
	e := errno.New(errno.TruncatedWrongValue, dateName(date), text)
	if date.Name != "" {
		e.Text = errno.Text(errno.TruncatedWrongValueForField, dateName(date), text, date.Name, row)
	}
	return e
}

func dateName(t *values.Type) string {
	if t.Column == disk.TypeDate {
		return "date"
	}
	return "datetime"
}

// ConvertForOutput converts a value to the form sent to clients, for a type that NeedsOutputConversion.
func (f *Context) ConvertForOutput(v values.Value, t *values.Type) values.Value {
	if t.HasDate() {
		return f.dateForOutput(v, t)
	}
	n, unsigned, _ := v.ToInteger()
	switch {
	case v.IsNull():
		return v
	case unsigned && !t.Unsigned && v.Kind == values.DecimalKind && n > math.MaxInt64:
		f.Warn(errno.TruncatedWrongValue, "DECIMAL", "")
		n = math.MaxInt64
	}
	return values.OfInteger(n, t.Unsigned)
}

// CheckHour reports whether the hour of a DATETIME is below 24, and warns if not.
func (f *Context) CheckHour(v *values.Value) bool {
	if v.HasValidHour() {
		return true
	}
	e := errno.New(errno.TruncatedWrongValue)
	e.Text = errno.Text(errno.WrongValue, "datetime", string(v.Text(nil)))
	f.AddWarning("Warning", e)
	return false
}

// dateForOutput converts a date for output. An invalid string gives the zero date and a warning.
func (f *Context) dateForOutput(v values.Value, t *values.Type) values.Value {
	switch v.Kind {
	case values.Null, values.Date, values.DateTime:
		if !f.CheckHour(&v) {
			return values.OfDateTime(&values.Temporal{})
		}
		return v
	case values.Time:
		v = values.OfString(v.Text(nil))
	}
	m, _, ok := f.ToDate(&v, values.AllowZeroParts)
	if !ok {
		m = values.Temporal{}
	}
	if t.Column == disk.TypeDate {
		m = m.DateOnly()
		return values.OfDate(&m)
	}
	return values.OfDateTime(&m)
}

// ToDate converts a value to a date. If that fails, it warns and ok is false.
func (f *Context) ToDate(v *values.Value, rules values.DateMode) (m values.Temporal, kind values.Kind, ok bool) {
	m, kind, flaw := v.ToDateTime(rules | f.Session.dateMode())
	ok = kind == values.Date || kind == values.DateTime
	if !v.IsTemporal() && (!ok || flaw != values.TimeOK) {
		f.warnInvalidDate(v, kind)
	}
	return m, kind, ok
}

// warnInvalidDate warns about a string that is not a date or has trailing characters.
func (f *Context) warnInvalidDate(v *values.Value, kind values.Kind) {
	text := temporalWarningText(v.Text(nil))
	switch kind {
	case values.Date:
		f.Warn(errno.TruncatedWrongValue, "date", text)
	case values.DateTime:
		f.Warn(errno.TruncatedWrongValue, "datetime", text)
	default:
		e := errno.New(errno.TruncatedWrongValue)
		e.Text = errno.Text(errno.WrongValue, "datetime", text)
		f.AddWarning("Warning", e)
	}
}

// dateMode returns the date flags of sql_mode.
func (s *Session) dateMode() (r values.DateMode) {
	if s.Mode&ModeNoZeroDate != 0 {
		r |= values.NoZeroDate
	}
	if s.Mode&ModeNoZeroInDate != 0 {
		r |= values.NoZeroParts
	}
	if s.Mode&ModeInvalidDates != 0 {
		r |= values.AllowInvalid
	}
	return r
}

// CompareClass returns the class in which values of two classes are compared.
func CompareClass(k, l values.Class) values.Class {
	switch {
	case k == l && (k == values.ClassString || k == values.ClassInt):
		return k
	case (k == values.ClassInt || k == values.ClassDecimal) && (l == values.ClassInt || l == values.ClassDecimal):
		return values.ClassDecimal
	}
	return values.ClassDouble
}

// ComparatorFor returns a comparator for two values of the same type.
func ComparatorFor(t *values.Type) Comparator {
	switch {
	case t.HasDate():
		return Comparator{Mode: AsDates}
	case t.IsTemporal():
		return Comparator{Mode: AsTimes}
	}
	switch t.Class() {
	case values.ClassInt:
		return Comparator{Mode: AsInts}
	case values.ClassDecimal:
		return Comparator{Mode: AsDecimals}
	case values.ClassDouble:
		return Comparator{Mode: AsDoubles}
	}
	return Comparator{Mode: AsStrings, CompareStrings: collation.Comparer(t.Collation)}
}

// NullSafeEqual reports whether both operands are equal or both are NULL.
func (c *Comparator) NullSafeEqual(f *Context, x, y Expression) bool {
	if c.subqueryConstant != nil {
		if order, null, fits := c.subqueryConstant.compare(f); fits && !null {
			return order == 0
		}
	}
	if c.Mode == AsRows {
		a, b := x.(*Row), y.(*Row)
		for i := range c.elements {
			if !c.elements[i].NullSafeEqual(f, a.Items[i], b.Items[i]) {
				return false
			}
		}
		return true
	}
	a, b := c.evalOperand(f, x), c.evalOperand(f, y)
	if c.Mode == AsDoubles { // both are numbers before NULL is looked for
		for _, v := range [...]*values.Value{&a, &b} {
			if v.Kind == values.String {
				*v = values.OfDouble(f.ToDouble(v))
			}
		}
	}
	if a.IsNull() || b.IsNull() {
		return a.IsNull() && b.IsNull()
	}
	return c.CompareValues(f, &a, &b, x.Type(), y.Type()) == 0
}
