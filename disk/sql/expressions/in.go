package expressions

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// In is x IN (a, b, …) with more than one element, or a WHEN clause of CASE x.
type In struct {
	X               eval.Expression
	List            []eval.Expression
	Not             bool
	comparators     []eval.Comparator
	typ             *values.Type
	date            *values.Type      // if not nil, all elements are compared as dates of this type
	sameMode        bool              // all elements use the same comparison mode
	compareStrings  collation.Compare // for all strings; nil if there is at most one string
	useBinarySearch bool              // the constants are sorted once per statement
}

func newIn(s *eval.Session, x eval.Expression, list []eval.Expression, not bool) (eval.Expression, error) {
	if eval.ColumnCount(x) > 1 {
		return newRowIn(s, x, list, not)
	}
	if s.Personality.ComparesJSONByValue() && (isJSON(x) || slices.ContainsFunc(list, isJSON)) {
		return expandToOr(s, x, list, not)
	}
	eval.DeriveExactNumber(s, &x, list...)
	if typed := slices.IndexFunc(list, func(e eval.Expression) bool { return !eval.IsBound(e) }); typed >= 0 {
		eval.DeriveTime(s, &x, list[typed])
		eval.DeriveDate(s, &x, list[typed])
	}
	for i := range list {
		eval.DeriveDate(s, &list[i], x)
		if eval.DeriveComparand(s, &list[i], x); !eval.IsInvariant(list[i]) {
			list[i] = asTimeBeside(s, list[i], x)
		}
	}
	in := &In{X: x, List: list, Not: not, typ: eval.ConditionType(append([]eval.Expression{x}, list...)...)}
	if err := in.aggregateCollations(s, " IN "); err != nil {
		return nil, err
	}
	for i := range list {
		if x.Type().IsTemporal() {
			eval.BindParameter(s, x, &list[i])
		} else if x.Type().Column == disk.TypeYear {
			list[i] = eval.BindVariables(s, list[i])
		}
	}
	if slices.ContainsFunc(list, func(e eval.Expression) bool { return eval.ColumnCount(e) == 1 && eval.ConvertsAtRunTime(x, e) }) {
		return expandToOr(s, x, list, not)
	}
	once := allSameClassConstants(list)
	converts := once && (x.Type().IsTemporal() || x.Type().Column == disk.TypeYear) // a cached item would not be converted
	if in.date = commonDateType(append([]eval.Expression{x}, list...)); in.date != nil {
		fixed := !slices.ContainsFunc(list, func(e eval.Expression) bool { return !eval.IsConstant(e) })
		for i := range in.List {
			if fixed {
				in.List[i] = &eval.CachedDate{X: in.List[i], OtherType: in.date}
			}
			eval.CacheConstant(s, &in.List[i])
			in.comparators = append(in.comparators, eval.Comparator{Mode: eval.AsDates})
		}
		if eval.ReadAsDateTime(s, &in.X); eval.IsConstant(x) {
			in.X = &eval.CachedDate{X: in.X, OtherType: in.date}
		}
		in.sameMode = true
		in.useBinarySearch = in.canBinarySearch(s)
		return in, nil
	}
	if !once && allNumericConstants(list) && x.Type().HasDate() {
		for _, item := range list { // the items are checked, but not converted
			column := x
			if _, err := eval.NewUnroundedComparator(s, "IN", &column, &item); err != nil {
				return nil, err
			}
		}
	}
	if !once { // 5.5 converts the list to a column's type only if all its items are constants of one type
		defer func(warn func(string, *errno.Error)) { s.Warn = warn }(s.Warn)
		s.Warn = nil
	}
	for i := range in.List {
		if !once { // a parameter is compared like the literal that it replaces
			eval.InlineParameter(s, &in.List[i])
		}
		_, literal := in.List[i].(*eval.Literal)
		_, parameter := in.List[i].(*eval.Parameter)
		if keep := literal || parameter || s.CachesConstants; keep != once && !converts && eval.ColumnCount(in.List[i]) == 1 && eval.IsConstant(in.List[i]) {
			in.List[i] = &eval.Cached{X: in.List[i]}
		}
		if err := in.addComparator(s, i, !once); err != nil {
			return nil, err
		}
	}
	in.sameMode = !slices.ContainsFunc(in.comparators, func(c eval.Comparator) bool { return c.Mode != in.comparators[0].Mode })
	in.useBinarySearch = in.canBinarySearch(s)
	return in, nil
}

var exactTime = values.TemporalType(disk.TypeTime, disk.FractionMax, true)

// asTimeBeside converts a string among which a TIME is sought.
func asTimeBeside(s *eval.Session, e, sought eval.Expression) eval.Expression {
	if sought.Type().Column == disk.TypeTime && eval.ColumnCount(e) == 1 && e.Type().Column.IsString() && s.Personality.RoundsFractions() {
		return eval.NewTimeOfString(e, &exactTime)
	}
	return e
}

// newWhen compiles a WHEN clause of CASE x, which compares dates as strings.
func newWhen(s *eval.Session, x, y eval.Expression) (*In, error) {
	eval.DeriveComparand(s, &y, x)
	if eval.DeriveComparand(s, &x, y); y.Type().HasDate() {
		eval.DeriveParameter(s, &x, disk.TypeDateTime)
	}
	if l, ok := y.(*eval.Literal); ok && l.Value.Kind == values.String && x.Type().Class() != values.ClassString {
		y = &eval.Cached{X: y} // it is converted to a number for each row
	}
	y = asTimeBeside(s, y, x)
	in := &In{X: x, List: []eval.Expression{y}, typ: eval.ConditionType(x, y), sameMode: true}
	if err := in.aggregateCollations(s, "case"); err != nil {
		return nil, err
	}
	defer func(warn func(string, *errno.Error)) { s.Warn = warn }(s.Warn)
	s.Warn = nil
	return in, in.addComparator(s, 0, true)
}

// aggregateCollations finds the collation that all texts have in common.
func (in *In) aggregateCollations(s *eval.Session, name string) error {
	texts := []*eval.Expression{&in.X}
	for i, e := range in.List {
		if e.Type().Class() == values.ClassString && eval.ColumnCount(e) == 1 {
			texts = append(texts, &in.List[i])
		}
	}
	if in.X.Type().Class() != values.ClassString || len(texts) == 1 {
		return nil
	}
	eval.NarrowBesideDates(texts...)
	won, err := eval.AggregateCollations(s, name, true, texts...)
	if err != nil && len(texts) <= len(in.List) { // the error names the numbers too
		all := []*eval.Expression{&in.X}
		for i := range in.List {
			all = append(all, &in.List[i])
		}
		err = eval.IllegalMixError(s, name, all)
	}
	in.compareStrings = collation.Comparer(won.Info.ID)
	return err
}

// addComparator chooses how the i-th element is compared.
func (in *In) addComparator(s *eval.Session, i int, unrounded bool) error {
	left, compare := in.X, eval.NewComparator
	if unrounded || in.List[i].Type().Class() == values.ClassInt {
		compare = eval.NewUnroundedComparator
	}
	item := in.List[i]
	c, err := compare(s, "IN", &left, &in.List[i])
	if err != nil && in.compareStrings != nil && eval.ColumnCount(item) == 1 && item.Type().Class() == values.ClassString {
		c, err = eval.Comparator{Mode: eval.AsStrings}, nil // the list has a common collation, though this pair has none
	}
	if err != nil {
		return err
	}
	if c.Mode == eval.AsTimes && left != in.X && item.Type().Fraction == 0 { // the left operand must stay a string for the other elements
		c.Mode, c.CompareStrings = eval.AsStrings, collation.Comparer(s.Collation)
	}
	switch {
	case c.Mode == eval.AsInts && in.X.Type().Class() == values.ClassString: // the left operand stays a string here too
		c.Mode = eval.AsDoubles
	case c.Mode == eval.AsDates && in.X.Type().Fraction > 0, c.Mode == eval.AsDates && in.X.Type().HasDate() && s.Personality.RoundsFractions():
	case c.Mode == eval.AsDates && in.X.Type().Class() != values.ClassString: // a number among dates
		c.Mode = eval.AsDoubles
	case c.Mode == eval.AsDates:
		if c.Mode = eval.AsStrings; item.Type().Class() == values.ClassString { // use the unconverted element
			in.List[i] = item
		}
		c.CompareStrings = collation.Comparer(s.Collation)
	}
	if c.Mode == eval.AsStrings && in.compareStrings != nil {
		c.CompareStrings = in.compareStrings
	}
	in.comparators = append(in.comparators, c)
	return nil
}

// allSameClassConstants reports whether all elements other than NULL are constants of one class, and can thus be
// converted once.
func allSameClassConstants(list []eval.Expression) bool {
	var first eval.Expression
	return !slices.ContainsFunc(list, func(e eval.Expression) bool {
		if e.Type().Column == disk.TypeNull {
			return false
		}
		first = cmp.Or(first, e)
		return !eval.IsConstant(e) || e.Type().Class() != first.Type().Class()
	})
}

// allNumericConstants reports whether all elements are constant numbers.
func allNumericConstants(list []eval.Expression) bool {
	return !slices.ContainsFunc(list, func(e eval.Expression) bool {
		return !eval.IsConstant(e) || eval.ColumnCount(e) != 1 || e.Type().Class() == values.ClassString
	})
}

// commonDateType returns the date type in which all operands are compared, preferring the last DATETIME. It returns
// nil if an operand is a number.
func commonDateType(all []eval.Expression) (date *values.Type) {
	for _, e := range all {
		t := e.Type()
		if eval.ColumnCount(e) != 1 || t.Class() != values.ClassString {
			return nil
		}
		if t.HasDate() && (date == nil || t.Column == disk.TypeDateTime && date.Fraction == 0 || t.Fraction > 0) {
			date = t
		}
	}
	return date
}

func (in *In) Operands() []eval.Expression { return append([]eval.Expression{in.X}, in.List...) }

// NullDependencies returns the list elements and the left operand.
func (in *In) NullDependencies() (from, others []eval.Expression) {
	return in.List, []eval.Expression{in.X}
}
func (in *In) Type() *values.Type { return in.typ }

// leftOperandCache holds the left operand of IN, evaluated once for each comparison mode.
type leftOperandCache struct {
	values [eval.AsRows]values.Value
	ready  [eval.AsRows]bool
	of     eval.Expression
}

// leftValue returns the left operand, converted for comparison with the i-th element.
func (in *In) leftValue(ctx *eval.Context, i int, r *leftOperandCache) values.Value {
	how := in.comparators[i].Mode
	if r.ready[how] && (r.of == in.X || how != eval.AsStrings || eval.IsVolatile(in.X)) {
		return r.values[how]
	}
	warn := ctx.Session.Warn
	if r.ready[how] { // the value has already raised its warnings
		ctx.Session.Warn = nil
	}
	x := in.comparators[i].EvalOperand(ctx, in.X)
	switch {
	case x.IsNull():
	case in.date != nil:
		x = ctx.AsDate(x, in.X.Type(), in.date)
	case how == eval.AsDoubles && x.Kind == values.String:
		x = values.OfDouble(ctx.ToDouble(&x))
	}
	ctx.Session.Warn = warn
	r.values[how], r.ready[how], r.of = x, true, in.X
	return x
}

func (in *In) Eval(ctx *eval.Context) values.Value { return in.eval(ctx, &leftOperandCache{}) }

func (in *In) eval(ctx *eval.Context, r *leftOperandCache) values.Value {
	unknown := false
	x := in.leftValue(ctx, 0, r)
	if x.IsNull() {
		return x
	}
	if in.useBinarySearch {
		return in.binarySearch(ctx, &x)
	}
	for i := range in.List {
		if !in.sameMode {
			x = in.leftValue(ctx, i, r)
		}
		var y values.Value
		if in.comparators[i].Mode == eval.AsDoubles {
			y = in.comparators[i].EvalOperand(ctx, in.List[i])
		} else {
			y = in.List[i].Eval(ctx)
		}
		if y.IsNull() {
			unknown = true
			continue
		}
		if in.date != nil {
			y = ctx.AsDate(y, in.List[i].Type(), in.date)
		}
		if in.comparators[i].CompareValues(ctx, &x, &y, in.X.Type(), in.List[i].Type()) == 0 {
			return values.OfBool(!in.Not)
		}
	}
	if unknown {
		return values.Value{}
	}
	return values.OfBool(in.Not)
}

func (in *In) Print(b *strings.Builder) {
	b.WriteByte('(')
	eval.Print(b, in.X)
	if in.Not {
		b.WriteString(" not")
	}
	b.WriteString(" in (")
	eval.PrintAll(b, ",", in.List...)
	b.WriteString("))")
}

// whenClauses holds the WHEN clauses of CASE x. x is evaluated once for each comparison mode.
type whenClauses []*In

// selector returns a function that finds the first matching clause, or nil if there are no clauses.
func (c whenClauses) selector() func(ctx *eval.Context) int {
	if c == nil {
		return nil
	}
	return func(ctx *eval.Context) int {
		var r leftOperandCache
		for i, when := range c {
			if v := when.eval(ctx, &r); eval.IsTrue(&v) {
				return i
			}
		}
		return -1
	}
}

// rowIn is (x, y) IN ((a, b), …). The elements on the right are converted to the types on the left.
type rowIn struct {
	x            *eval.Row
	list         []*eval.Row
	not          bool
	constantList bool // the list does not change
	comparators  []eval.Comparator
	typ          *values.Type
}

func newRowIn(s *eval.Session, x eval.Expression, list []eval.Expression, not bool) (eval.Expression, error) {
	if hasNestedRows(x) {
		return expandToOr(s, x, list, not)
	}
	in := &rowIn{x: eval.RowOf(x), not: not, constantList: true, typ: eval.ConditionType(append([]eval.Expression{x}, list...)...)}
	in.list, in.comparators = make([]*eval.Row, 0, len(list)), make([]eval.Comparator, 0, len(in.x.Items))
	for _, e := range list {
		if eval.ColumnCount(x) != eval.ColumnCount(e) || hasNestedRows(e) {
			return nil, errno.New(errno.OperandColumns, eval.ColumnCount(x))
		}
		row := eval.RowOf(e)
		in.constantList = in.constantList && eval.IsConstant(row)
		in.list = append(in.list, row)
	}
	for i := range in.x.Items {
		times := s.Personality.RoundsFractions() && in.x.Items[i].Type().Column == disk.TypeTime
		for _, row := range in.list {
			eval.DeriveDate(s, &row.Items[i], in.x.Items[i])
			if times && row.Items[i].Type().Column != disk.TypeTime {
				row.Items[i] = eval.NewTimeOfString(row.Items[i], &exactTime)
			}
			eval.CacheConstant(s, &row.Items[i])
		}
		if times {
			in.comparators = append(in.comparators, eval.Comparator{Mode: eval.AsTimes})
			continue
		}
		c := eval.Comparator{Mode: eval.AsDoubles}
		switch in.x.Items[i].Type().Class() {
		case values.ClassInt:
			c.Mode = eval.AsInts
			if t := in.x.Items[i].Type(); t.Column == disk.TypeLongLong && t.Unsigned && // a string or a DOUBLE would be read as signed
				slices.ContainsFunc(in.list, func(row *eval.Row) bool {
					u := row.Items[i].Type()
					return u.Column.IsString() || u.Class() == values.ClassDouble && s.Personality.HasRevisedConversions()
				}) {
				c = eval.LongNumberComparator()
			}
		case values.ClassDecimal:
			c.Mode = eval.AsDecimals
		case values.ClassString:
			texts := []*eval.Expression{&in.x.Items[i]}
			for _, row := range in.list {
				if row.Items[i].Type().Class() == values.ClassString {
					texts = append(texts, &row.Items[i])
				}
			}
			eval.NarrowBesideDates(texts...)
			won, err := eval.AggregateCollations(s, " IN ", true, texts...)
			if err != nil {
				return nil, err
			}
			c.Mode, c.CompareStrings, c.Collation = eval.AsStrings, collation.Comparer(won.Info.ID), won.Info.ID
			if in.x.Items[i].Type().HasDate() && s.Personality.RoundsFractions() ||
				len(texts) > len(in.list) && (in.x.Items[i].Type().HasDate() || !slices.ContainsFunc(in.list, func(r *eval.Row) bool { return !r.Items[i].Type().HasDate() })) {
				c.Mode = eval.AsDates
			}
		}
		in.comparators = append(in.comparators, c)
	}
	return in, nil
}

// hasNestedRows reports whether a row contains rows.
func hasNestedRows(e eval.Expression) bool {
	return slices.ContainsFunc(eval.RowOf(e).Items, func(e eval.Expression) bool { return eval.ColumnCount(e) > 1 })
}

// expandToOr compiles IN as a disjunction of equalities.
func expandToOr(s *eval.Session, x eval.Expression, list []eval.Expression, not bool) (_ eval.Expression, err error) {
	equalities := make([]eval.Expression, len(list))
	for i, e := range list {
		if equalities[i], err = NewComparison(s, ast.OpEqual, x, e); err != nil {
			return nil, err
		}
	}
	all := NewOr(equalities...)
	if not {
		return &Not{all, eval.ConditionType(all)}, nil
	}
	return all, nil
}

// RowInList returns the operands of "(x, y) IN ((a, b), …)". The result `left` is nil for any other condition.
func RowInList(e eval.Expression) (left *eval.Row, list []*eval.Row) {
	if in, ok := e.(*rowIn); ok && !in.not {
		return in.x, in.list
	}
	return nil, nil
}

func (in *rowIn) Type() *values.Type { return in.typ }

func (in *rowIn) Operands() []eval.Expression {
	all := append(make([]eval.Expression, 0, 1+len(in.list)), in.x)
	for _, row := range in.list {
		all = append(all, row)
	}
	return all
}

// evalOperand evaluates a column of either side, in numeric context if it is compared as a number.
func (in *rowIn) evalOperand(ctx *eval.Context, column int, e eval.Expression) values.Value {
	switch c := &in.comparators[column]; c.Mode {
	case eval.AsDoubles:
		return c.EvalOperand(ctx, e)
	case eval.AsInts, eval.AsDecimals:
		return ctx.EvalForParsing(e)
	}
	return e.Eval(ctx)
}

// evalItem evaluates a list value, converted for the corresponding column on the left.
func (in *rowIn) evalItem(ctx *eval.Context, row, column int) values.Value {
	e := in.list[row].Items[column]
	v := in.evalOperand(ctx, column, e)
	if v.IsNull() {
		return v
	}
	switch in.comparators[column].Mode {
	case eval.AsInts:
		return values.OfInteger(ctx.ToInteger(&v, e))
	case eval.AsDecimals:
		d, _ := ctx.DecimalResult(&v, e)
		return ctx.NewDecimal(d)
	case eval.AsDoubles:
		return values.OfDouble(ctx.ToDouble(&v))
	case eval.AsStrings:
		if id := in.comparators[column].Collation; collation.IsWide(id) && e.Type().Class() != values.ClassString {
			return values.OfString(ctx.ConvertCharset(ctx.ToString(&v, e.Type()), eval.Latin1, id))
		}
	}
	return v
}

// rowInState holds the values of the left row and, if the list is constant, the values of all the list's rows in
// sequence.
type rowInState struct {
	left, list       []values.Value
	item             values.Value
	sorted, withNull []int // row numbers of a long constant list: those without NULL, sorted, and those with NULL
}

// state returns the cached values, creating them on first use.
func (in *rowIn) state(ctx *eval.Context) *rowInState {
	if r, ok := ctx.State(in).(*rowInState); ok {
		return r
	}
	r := &rowInState{left: make([]values.Value, len(in.comparators))}
	ctx.SetState(in, r)
	if !in.constantList {
		return r
	}
	r.list = make([]values.Value, 0, len(in.list)*len(in.comparators))
	for i := range in.list {
		for j := range in.comparators {
			v := in.evalItem(ctx, i, j)
			r.list = append(r.list, v.Clone())
		}
	}
	in.sortRows(ctx, r)
	return r
}

func (in *rowIn) Eval(ctx *eval.Context) values.Value {
	r := in.state(ctx)
	left, known := r.left, r.list
	sorted := r.sorted != nil
	for i, e := range in.x.Items {
		left[i] = in.evalOperand(ctx, i, e)
		sorted = sorted && !left[i].IsNull()
	}
	count, unknown := len(in.list), false
	if sorted {
		if in.findRow(ctx, r) {
			return values.OfBool(!in.not)
		}
		count = len(r.withNull)
	}
	for i := range count {
		if sorted {
			i = r.withNull[i]
		}
		equal, null := true, false
		for j := 0; j < len(left) && equal; j++ {
			y := &r.item
			if known != nil {
				y = &known[i*len(left)+j]
			} else {
				r.item = in.evalItem(ctx, i, j)
			}
			if y.IsNull() || left[j].IsNull() {
				null = true
				continue
			}
			equal = in.comparators[j].CompareValues(ctx, &left[j], y, in.x.Items[j].Type(), in.list[i].Items[j].Type()) == 0
		}
		if equal && !null {
			return values.OfBool(!in.not)
		}
		unknown = unknown || equal
	}
	if unknown {
		return values.Value{}
	}
	return values.OfBool(in.not)
}

func (in *rowIn) Print(b *strings.Builder) {
	(&In{X: in.x, List: in.Operands()[1:], Not: in.not}).Print(b)
}

var (
	_ eval.Parent         = (*In)(nil)
	_ eval.NullPropagator = (*In)(nil)
	_ eval.Parent         = (*rowIn)(nil)
)

func isJSON(e eval.Expression) bool {
	return eval.ColumnCount(e) == 1 && e.Type().Column == disk.TypeJSON
}
