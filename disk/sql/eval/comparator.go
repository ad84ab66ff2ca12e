package eval

import (
	"cmp"
	"math"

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
	longNumbers      bool // AsDecimals replaces AsDoubles; see needsAllDigits
	Ordered          bool // an inequality: for rows, the first NULL makes the result NULL
	subqueryConstant *subqueryComparison
	dateFallback     *stringFallback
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

// NewComparator chooses how two operands are compared. If an operand needs to be converted only once, it is replaced
// with its converted form.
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
	if name != "IN" && ((*x).Type().Column == disk.TypeJSON || (*y).Type().Column == disk.TypeJSON) { // IN compares JSON as text, as in 5.7
		*x, *y = JSONOperand(*x), JSONOperand(*y)
		return Comparator{Mode: AsJSON}, nil
	}
	if a, b := (*x).Type(), (*y).Type(); a.Column == disk.TypeYear && b.Column == disk.TypeYear && min(a.Length, b.Length) == 2 {
		*x, *y = yearStart{*x}, yearStart{*y} // a YEAR(2) is compared as a four-digit year
	}
	if (*y).Type().HasDate() {
		*x = narrowedText(*x)
	} else if (*x).Type().HasDate() {
		*y = narrowedText(*y)
	}
	yearAsDate(s, x, y)
	yearAsDate(s, y, x)
	DeriveComparand(s, x, *y)
	DeriveComparand(s, y, *x)
	bindParameter(s, x, y)
	bindParameter(s, y, x)
	if name != "IN" {
		if err := cmp.Or(checkDateConstant(s, name, *x, y), checkDateConstant(s, name, *y, x)); err != nil {
			return c, err
		}
	}
	if rounds && name != "IN" && name != "nullif" && s.Personality.RoundsFractions() {
		readAsDate(x, *y)
		readAsDate(y, *x)
	}
	timeAsString(s, x, y)
	timeAsString(s, y, x)
	convertComparand(s, x, y, rounds)
	convertComparand(s, y, x, rounds)
	if name != "IN" {
		convertBlank(s, *x, y)
		convertBlank(s, *y, x)
	}
	readAsDecimal(*x, y)
	readAsDecimal(*y, x)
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
	case (a.Fraction+b.Fraction > 0 || s.Personality.RoundsFractions()) && a.IsTemporal() && b.IsTemporal() && a.HasDate() != b.HasDate():
		if c.Mode = AsDates; s.Personality.RoundsFractions() {
			*x, *y = withDate(*x), withDate(*y)
			if k := c.subqueryConstant; k != nil && !k.column.typ.HasDate() { // converting to the column's type would drop the date
				c.subqueryConstant = nil
			}
		}
	case a.Fraction > 0 && (l == values.ClassInt || l == values.ClassDecimal), b.Fraction > 0 && (k == values.ClassInt || k == values.ClassDecimal):
		c.Mode = AsDecimals // a double has too few digits
	case comparesDateAsString(a, b), comparesDateAsString(b, a):
		return c.asStrings(s, name, x, y)
	case a.HasDate() && (b.HasDate() || l == values.ClassString && canCompareAsDate(s, *y, *x)),
		b.HasDate() && k == values.ClassString && canCompareAsDate(s, *x, *y):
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
		return c.asStrings(s, name, x, y)
	case k == values.ClassInt && l == values.ClassInt:
		c.Mode = AsInts
	case (k == values.ClassInt || k == values.ClassDecimal) && (l == values.ClassInt || l == values.ClassDecimal):
		c.Mode = AsDecimals
		cacheConverted(x, values.ClassDecimal)
		cacheConverted(y, values.ClassDecimal)
	case needsAllDigits(s, *x, *y), needsAllDigits(s, *y, *x):
		c.Mode, c.longNumbers, *x, *y = AsDecimals, true, Narrowed(*x), Narrowed(*y)
		convertLongLiteral(x)
		convertLongLiteral(y)
		cacheConverted(x, values.ClassDecimal)
		cacheConverted(y, values.ClassDecimal)
	default:
		*x, *y = Narrowed(*x), Narrowed(*y)
		cacheConverted(x, values.ClassDouble)
		cacheConverted(y, values.ClassDouble)
		convertStringLiteral(x)
		convertStringLiteral(y)
		c.Mode = AsDoubles
		if name != "IN" && a.Decimals < values.NotFixedDecimals && b.Decimals < values.NotFixedDecimals {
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

// NewBetweenComparators returns the comparators for both bounds of BETWEEN. The types of all three operands
// determine one common mode.
func NewBetweenComparators(s *Session, name string, x, low, high *Expression) (below, above Comparator, err error) {
	bindBetweenParameters(s, x, low, high)
	NarrowBesideDates(x, low, high)
	if err = cmp.Or(checkDateConstant(s, "between", *x, low), checkDateConstant(s, "between", *x, high)); err != nil {
		return below, above, err
	}
	if (*x).Type().HasDate() || !(*low).Type().HasDate() && !(*high).Type().HasDate() { // otherwise a TIME is treated as a date
		numbers := [...]bool{(*low).Type().Class() != values.ClassString, (*high).Type().Class() != values.ClassString}
		convertBetweenBound(s, x, low)
		convertBetweenBound(s, x, high)
		for i, end := range [...]Expression{*low, *high} { // if one bound was a number converted to a date and the other is not constant, all are compared as numbers
			if other := [...]Expression{*high, *low}[i]; (*x).Type().HasDate() && numbers[i] && end.Type().Class() == values.ClassString && other.Type().HasDate() && !IsConstant(other) {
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
	if exact := func(e Expression) bool {
		return needsAllDigits(s, *x, e) || e.Type().Class() == values.ClassInt || e.Type().Class() == values.ClassDecimal
	}; class == values.ClassDouble && isLongExact(a) && exact(*low) && exact(*high) {
		*low, *high = Narrowed(*low), Narrowed(*high)
		return LongNumberComparator(), LongNumberComparator(), nil
	}
	if class != values.ClassString {
		dateAsNumber(s, *x, low)
		dateAsNumber(s, *x, high)
		*x, *low, *high = Narrowed(*x), Narrowed(*low), Narrowed(*high)
		how := Comparator{Mode: compareModeOf(class)}
		return how, how, nil
	}
	won, err := AggregateCollations(s, name, true, x, low, high)
	how := Comparator{Mode: AsStrings, CompareStrings: collation.Comparer(won.Info.ID)}
	switch {
	case a.HasDate() || b.HasDate() || c.HasDate():
		how.Mode = AsDates
		WarnIfNotDate(s, *low, *x)
		WarnIfNotDate(s, *high, *x)
		ReadAsDateTime(s, x, low, high)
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
		if _, query := b.Items[i].(*Cell); !query && u.Class() == values.ClassString && u.Collation == Latin1 && u.Coercibility < t.Coercibility &&
			t.Class() == values.ClassString && t.Coercibility < values.CoercibilityNumeric && CollationInfo(t.Collation).CharMax > 1 && !IsConstant(a.Items[i]) {
			b.Items[i] = NewCharsetConversion(b.Items[i], t.Collation) // in a row comparison, the left side determines the character set
		}
		inner, err := newElementComparator(s, name, &a.Items[i], &b.Items[i])
		_, query := b.Items[i].(*Cell) // a subquery's columns are compared one by one
		if e, ok := err.(*errno.Error); ok && e.Code == errno.CantAggregate2collations && !query && b.Items[i].Type().Coercibility != values.CoercibilityNumeric {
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

// ColumnCount returns the number of columns of an expression.
func ColumnCount(e Expression) int {
	if w, ok := e.(MultiColumn); ok {
		return len(w.Columns())
	}
	return 1
}

// RowOf returns a row constructor, or the columns of a subquery, as a Row.
func RowOf(e Expression) *Row {
	if r, ok := e.(*Row); ok {
		return r
	}
	return &Row{e.(MultiColumn).Columns()}
}

// Compare evaluates and compares both operands. The result `null` reports that one of them is NULL.
func (c *Comparator) Compare(ctx *Context, x, y Expression) (order int, null bool) {
	if c.dateFallback != nil && c.dateFallback.applies(ctx) {
		return c.dateFallback.compare(ctx)
	}
	if c.subqueryConstant != nil {
		if order, null, fits := c.subqueryConstant.compare(ctx); fits {
			return order, null
		}
	}
	if c.Mode == AsRows {
		return c.compareRows(ctx, x, y)
	}
	if c.Mode == AsDoubles {
		return c.compareDoubles(ctx, x, y)
	}
	if c.Mode == AsJSON {
		return compareJSON(ctx, x, y)
	}
	a := c.evalOperand(ctx, x)
	if a.IsNull() {
		return 0, true
	}
	given := a
	if c.Mode == AsDates { // the first operand is converted to a date before the second is evaluated
		beside := y.Type()
		if d, ok := y.(*constantDateTime); ok && ctx.State(d) == nil {
			beside = d.Expression.Type()
			ctx.SetState(d, true)
		}
		a = ctx.dateForComparison(&a, x.Type(), beside)
	}
	b := c.evalOperand(ctx, y)
	if b.IsNull() {
		return 0, true
	}
	if order := values.ComparePasses(&given, &b); order != 0 && c.Mode == AsDates {
		return order, false
	}
	return c.CompareValues(ctx, &a, &b, x.Type(), y.Type()), false
}

// IsPlain reports whether the order of two values follows from Mode, CompareStrings and Tolerance alone.
func (c *Comparator) IsPlain() bool {
	return c.dateFallback == nil && c.subqueryConstant == nil && c.Mode != AsRows
}

// Tolerance returns the distance below which two doubles are equal.
func (c *Comparator) Tolerance() float64 { return c.tolerance }

// EvalOperand evaluates an operand for the comparison. Some functions compute a different value in numeric context.
func (c *Comparator) EvalOperand(ctx *Context, e Expression) values.Value {
	if c.Mode == AsDoubles {
		return ctx.evalNumber(e, values.ClassDouble)
	}
	return c.evalOperand(ctx, e)
}

// evalOperand evaluates an operand. GREATEST and LEAST of dates yield a date.
func (c *Comparator) evalOperand(ctx *Context, e Expression) values.Value {
	if c.Mode == AsDecimals {
		if e.Type().Fraction > 0 {
			return ctx.EvalTemporal(e)
		}
		return ctx.EvalFor(e, values.ClassDecimal)
	}
	if c.Mode != AsDates || !e.Type().HasDate() {
		return e.Eval(ctx)
	}
	if n, ok := e.(Selector); ok && n.IsGreatestOrLeast() {
		if v, ok := n.EvalNumber(ctx, values.ClassString); ok {
			return v
		}
	}
	return e.Eval(ctx)
}

func (c *Comparator) compareDoubles(ctx *Context, x, y Expression) (order int, null bool) {
	if m, ok := columnAsDouble(ctx, x); ok {
		if n, ok := columnAsDouble(ctx, y); ok {
			return c.orderDoubles(m, n), false
		}
	}
	a := ctx.evalNumber(x, values.ClassDouble)
	if a.IsNull() {
		return 0, true
	}
	if a.Kind == values.String {
		a = values.OfDouble(ctx.ToDouble(&a))
	}
	b := ctx.evalNumber(y, values.ClassDouble)
	if b.IsNull() {
		return 0, true
	}
	return c.CompareValues(ctx, &a, &b, x.Type(), y.Type()), false
}

// CompareValues compares two values that are not NULL.
func (c *Comparator) CompareValues(ctx *Context, a, b *values.Value, t, u *values.Type) int {
	switch c.Mode {
	case AsStrings:
		return c.CompareStrings(ctx.ToString(a, t), ctx.ToString(b, u))
	case AsInts:
		if a.Kind == values.String || b.Kind == values.String { // BIT
			x, y := a.AsInteger(), b.AsInteger()
			return values.Compare(&x, &y, nil)
		}
		return values.Compare(a, b, nil)
	case AsDecimals:
		if c.longNumbers {
			x, y := ctx.toLongNumber(a), ctx.toLongNumber(b)
			return x.Compare(&y)
		}
		x, y := ctx.ToDecimal(a), ctx.ToDecimal(b)
		return x.Compare(&y)
	case AsDates:
		if order := values.ComparePasses(a, b); order != 0 {
			return order
		}
		x, y := ctx.dateForComparison(a, t, u), ctx.dateForComparison(b, u, t)
		return values.Compare(&x, &y, nil)
	case AsJSON:
		return jsondoc.Compare(a.ToJSON(t), b.ToJSON(u))
	case AsTimes:
		if t.Fraction+u.Fraction > 0 {
			x, y := ctx.ToFractional(a, values.Time, disk.FractionMax), ctx.ToFractional(b, values.Time, disk.FractionMax)
			return values.Compare(&x, &y, nil)
		}
		x, y := timeForComparison(a), timeForComparison(b)
		return values.Compare(&x, &y, nil)
	}
	return c.orderDoubles(ctx.ToDouble(a), ctx.ToDouble(b))
}

// timeForComparison returns a value of type TIME as a Time. Some functions return such a value as a string, whose
// fractional seconds take part in the comparison.
func timeForComparison(v *values.Value) values.Value {
	if v.Kind == values.String {
		m, _, _ := v.ToTime()
		m.FoldDays()
		return values.OfTime(&m)
	}
	m := v.AsTemporal()
	m.Micros = 0
	return values.OfTime(&m)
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

func (c *Comparator) compareRows(ctx *Context, x, y Expression) (order int, null bool) {
	a, b := x.(*Row), y.(*Row)
	for i := range c.elements {
		n, isNull := c.elements[i].Compare(ctx, a.Items[i], b.Items[i])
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
func (c *Comparator) NullSafeEqual(ctx *Context, x, y Expression) bool {
	if c.subqueryConstant != nil {
		if order, null, fits := c.subqueryConstant.compare(ctx); fits && !null {
			return order == 0
		}
	}
	if c.Mode == AsRows {
		a, b := x.(*Row), y.(*Row)
		for i := range c.elements {
			if !c.elements[i].NullSafeEqual(ctx, a.Items[i], b.Items[i]) {
				return false
			}
		}
		return true
	}
	a, b := c.EvalOperand(ctx, x), c.EvalOperand(ctx, y)
	if c.Mode == AsDoubles { // both operands are converted to numbers before the NULL test
		for _, v := range [...]*values.Value{&a, &b} {
			if v.Kind == values.String {
				*v = values.OfDouble(ctx.ToDouble(v))
			}
		}
	}
	if a.IsNull() || b.IsNull() {
		return a.IsNull() && b.IsNull()
	}
	return c.CompareValues(ctx, &a, &b, x.Type(), y.Type()) == 0
}
