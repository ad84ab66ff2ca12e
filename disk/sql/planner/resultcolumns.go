package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/window"
)

// resultColumns returns the result columns of a SELECT.
func resultColumns(s *Select) []Column {
	columns := make([]Column, len(s.Items))
	for i, item := range s.Items {
		columns[i] = Column{Name: item.Name, Type: item.Expr.Type()}
		if _, ok := item.Expr.(*eval.Parameter); ok && columns[i].Type.Class() == values.ClassString {
			t := *columns[i].Type
			t.Decimals, columns[i].Type = 0, &t
		}
		if c, ok := item.Expr.(*eval.Column); ok {
			if columns[i].Table, columns[i].Column = s.tableByNumber(c.Row), c.Column; columns[i].Table != nil {
				columns[i].Type = declaredType(c)
			}
			if of := columns[i].Table; of != nil && of.Derived != nil && of.Derived.Union == nil && c.Type().Column.IsBlob() { // report the derived column's length; functions that read the column assume a greater length
				t := *c.Type()
				t.InheritLength(of.Derived.Columns[c.Column].Type)
				columns[i].Type = &t
			}
		}
		if len(s.Tables) > 0 && len(s.Tables[0].planner.derivedColumns) > 0 {
			if of, ok := s.Tables[0].planner.derivedColumns[item.Expr]; ok {
				columns[i].Table, columns[i].Column = of.table, of.column
			}
		}
	}
	return columns
}

// declaredType returns the type of an expression, with the display width if it is an integer column. Drivers read a
// TINYINT(1) as a boolean.
func declaredType(e eval.Expression) *values.Type {
	c, ok := e.(*eval.Column)
	if !ok || !isIntegerColumn(c.Definition) || int(c.Type().Length) <= c.Definition.Length {
		return e.Type()
	}
	t := *c.Type()
	t.Length = uint32(c.Definition.Length)
	return &t
}

// tableByNumber finds one of the SELECT's tables. It returns nil for a table of an outer query.
func (s *Select) tableByNumber(number int) *Table {
	for _, t := range s.Tables {
		if t.Number == number {
			return t
		}
	}
	return nil
}

// tempTableDefinition defines a table that can hold the query's rows.
func (q *Query) tempTableDefinition(name string) *disk.Table {
	t := &disk.Table{Name: name, Engine: "MEMORY"}
	for i := range q.Columns {
		t.Columns = append(t.Columns, q.TempColumnDefinition(i))
		if text := *q.Columns[i].Type; text.Values != nil && q.rollupMakesNullable(i) {
			keepMemberText(&text)
			t.Columns[i] = ColumnForType(q.Columns[i].Name, &text)
		}
		if slices.ContainsFunc(q.Selects, func(s *Select) bool { return s.groupingMakesNull(i) }) {
			t.Columns[i].Flags |= disk.FlagNullable
		}
	}
	return t
}

// rollupMakesNullable reports whether column i is a key of ROLLUP and a NOT NULL column of a table. MySQL cannot copy
// the definition of such a column, and stores an ENUM or SET as text.
func (q *Query) rollupMakesNullable(i int) bool {
	if q.Union != nil || !q.Selects[0].Rollup || !q.IsRollupKey(i) {
		return false
	}
	c, ok := q.Selects[0].Items[i].Expr.(*eval.Column)
	return !ok || !c.OfView && !c.Type().Nullable
}

const (
	tempVarcharMax = 512 // a string with more characters becomes TEXT in a temporary table
	intDigits      = 11
	notFixed       = 31
	latin1         = 8  // latin1_swedish_ci
	doubleDigits   = 23 // display width of a DOUBLE without a fixed scale
	numberFlags    = disk.FlagNumber
)

// ColumnForType returns the column that CREATE TABLE … SELECT creates for a value of type t.
func ColumnForType(name string, t *values.Type) disk.Column {
	c := disk.Column{Name: name, Type: t.Column, Length: int(t.Length), Collation: t.Collation, CharMin: 1, NullBit: -1, OddBits: -1, Values: t.Values}
	if t.Nullable {
		c.Flags |= disk.FlagNullable
	}
	info, _ := collation.Lookup(t.Collation)
	switch {
	case t.Fraction > 0 && !t.Column.IsString():
		c.SetFraction(int(t.Fraction))
	case t.Column == disk.TypeJSON:
		c.Collation = collation.Binary
	case t.Column == disk.TypeEnum:
		c.Flags |= disk.FlagEnum
	case t.Column == disk.TypeSet:
		c.Flags |= disk.FlagSet
	case t.Column.IsBlob():
		if t.Column == disk.TypeGeometry {
			c.Flags |= disk.FlagGeometry
			_, c.Length = smallestBlobType(1 << 24)
		} else {
			c.Type, c.Length = smallestBlobType(t.CharLength())
		}
		c.Flags |= disk.FlagBlob
		c.CharMin = uint8(info.CharMin)
	case t.Column.IsString() || t.Column == disk.TypeNull:
		c.CharMin = uint8(info.CharMin)
		if c.Type = disk.TypeVarChar; (t.Length == 0) != (t.Column == disk.TypeString) {
			c.Type = disk.TypeString
		}
		if length := t.CharLength(); length > tempVarcharMax {
			c.Type, c.Length = smallestBlobType(length)
			c.Flags |= disk.FlagBlob
		} else {
			c.Length = length * info.CharMax
		}
	default:
		c.Collation = collation.Binary
		if t.Column.IsInteger() && c.Length > values.DisplayWidthMax { // computed from a long string; a dump could not restore such a column
			c.Length = eval.IntDigits
		}
		if t.Column == disk.TypeDecimal && t.Decimals > values.ScaleMax { // a literal or a product can have more decimals than a column allows
			whole, fitted := min(max(t.Precision()-int(t.Decimals), 0), values.PrecisionMax), *t
			if t.Precision() >= values.PrecisionMax { // the precision was capped, which also shortened the integer part
				whole = max(whole, values.PrecisionMax-values.ScaleMax)
			}
			scale := min(values.ScaleMax, values.PrecisionMax-whole)
			fitted.SetPrecision(whole+scale, uint8(scale))
			t, c.Length = &fitted, int(fitted.Length)
		} else if t.Column == disk.TypeDecimal { // a number that is computed from a long string has the string's length
			widest := *t
			widest.SetPrecision(values.PrecisionMax, t.Decimals)
			c.Length = min(c.Length, int(widest.Length))
		}
		c.Flags |= numberFlags | disk.Flags(t.Decimals&notFixed)<<8
		if !t.Unsigned {
			c.Flags |= disk.FlagSigned
		}
		if t.Zerofill {
			c.Flags |= disk.FlagZerofill
		}
	}
	return c
}

// TempColumnDefinition defines the temporary table column for result column i. A computed number gets the smallest
// type that holds its digits.
func (q *Query) TempColumnDefinition(i int) disk.Column {
	if of, ok := q.operandColumn(i); ok {
		c := *of.Definition
		c.Name = q.Columns[i].Name
		return c
	}
	c := q.tempColumnOf55(i)
	if q.Standard && q.Union == nil && q.Columns[i].Table == nil {
		if outer, ok := q.Selects[0].Items[i].Expr.(*eval.Column); ok && isIntegerColumn(outer.Definition) {
			return ColumnForType(c.Name, declaredType(outer))
		}
		if c.Type == disk.TypeLong && q.MinMaxColumn(i) == nil && expressions.MinMaxArgument(q.aggregate(i)) != nil {
			c.Type = disk.TypeLongLong
		}
	}
	if of := q.Columns[i].Table; q.Standard && c.Type == disk.TypeString && c.Length == 0 && (of == nil || of.Derived != nil) { // NULL or ''
		c.Type = disk.TypeVarChar
	}
	if q.Standard && c.Type.IsBlob() && c.IsText() && (q.Union != nil || q.Columns[i].Table == nil) {
		if larger, prefix := smallestBlobType(q.Columns[i].Type.ByteLength()); prefix > c.Length {
			c.Type, c.Length = larger, prefix
		}
	}
	return c
}

// operandColumn returns the column that result column i passes on, if the query only sorts or limits a nested one.
func (q *Query) operandColumn(i int) (c *eval.Column, ok bool) {
	if q.hasSoleOperand {
		c, ok = q.Selects[0].Items[i].Expr.(*eval.Column)
	}
	return c, ok
}

// tempColumnOf55 is TempColumnDefinition as in MySQL 5.5, whose TEXT columns count one byte for each character.
func (q *Query) tempColumnOf55(i int) disk.Column {
	c := &q.Columns[i]
	t := *c.Type
	if c.Table != nil || q.Union != nil {
		if q.Union == nil && t.Column.IsBlob() {
			t = *q.Selects[0].Items[i].Expr.Type()
		}
		made := ColumnForType(c.Name, &t)
		if q.Union != nil && made.Type.IsBlob() && made.IsText() && slices.ContainsFunc(q.Selects, func(s *Select) bool { // the text grows when it is converted
			of := s.Items[i].Expr.Type()
			return of.Column.IsBlob() && eval.CollationInfo(of.Collation).CharMax < eval.CollationInfo(t.Collation).CharMax
		}) {
			made.Type, made.Length = smallestBlobType(t.ByteLength())
		}
		if q.Union == nil && c.Table.Table != nil {
			made.Flags |= c.Table.Table.Columns[c.Column].Flags & disk.FlagNoDefault
		}
		return made
	}
	if kept, ok := q.Selects[0].minMaxStorageType(i); ok && len(q.Selects) == 1 {
		return ColumnForType(c.Name, kept)
	}
	if q.Selects[0].Rollup && t.IsTemporal() && t.Fraction == 0 && eval.IsConstant(q.Selects[0].Items[i].Expr) && q.IsRollupKey(i) { // the column is stored as text
		t.Column, t.Collation, t.LengthInBytes = disk.TypeVarChar, latin1, false
	}
	switch e := q.Selects[0].Items[i].Expr.(type) {
	case *rollupKey, *window.Function, *functions.Call:
		if _, call := e.(*functions.Call); (t.Float32 || t.Column == disk.TypeBit) && (!call || isAnyValue(e)) { // they pass a column's values on
			return ColumnForType(c.Name, &t)
		}
	case eval.Declared:
		return ColumnForType(c.Name, &t)
	case *widenedColumn:
		if boundDecimalColumn(e) != nil { // the value keeps its own scale
			t.SetPrecision(e.stored.Type().Precision(), e.stored.Type().Decimals)
			return ColumnForType(c.Name, &t)
		}
	case *eval.Variable:
		t.Zerofill = false
		keepMemberText(&t)
	case *expressions.SubqueryExpr:
		if t.Float32 {
			return ColumnForType(c.Name, &t)
		}
		if t.Column.IsString() && t.Values == nil && e.Type().Coercibility == values.CoercibilityNumeric { // a date formatted as a string
			t.Length, t.Collation, t.LengthInBytes = uint32(t.CharLength()), latin1, false
		}
		keepMemberText(&t)
	}
	switch class := t.Class(); {
	case class == values.ClassInt:
		if t.Column = disk.TypeLongLong; t.Length < intDigits-1 {
			t.Column = disk.TypeLong
		}
	case class == values.ClassString && t.Column == disk.TypeString && t.Coercibility == values.CoercibilityNumeric: // a date computed from a string
		t.Column, t.Collation, t.LengthInBytes = disk.TypeVarChar, latin1, false
	case class == values.ClassString && t.Column == disk.TypeString && t.Length > 0:
		t.Column = disk.TypeVarChar
	case class == values.ClassDecimal:
		if t.Column = disk.TypeDecimal; t.Digits > 0 { // the digits of a constant, whose length may include a sign
			t.SetPrecision(int(t.Digits), t.Decimals)
		} else {
			t.SetPrecision(t.Precision(), t.Decimals)
		}
	case class == values.ClassDouble && t.Column != disk.TypeFloat && t.Column != disk.TypeDouble:
		t.Column, t.Decimals, t.Length = disk.TypeDouble, notFixed, doubleDigits
	case functions.ReturnsFloat(q.Selects[0].Items[i].Expr):
	case class == values.ClassDouble:
		t.Column, t.Unsigned = disk.TypeDouble, false
	}
	return ColumnForType(c.Name, &t)
}

// keepMemberText turns an ENUM or SET into a VARCHAR, and leaves other types unchanged.
func keepMemberText(t *values.Type) {
	if t.Values != nil {
		t.Column, t.Values = disk.TypeVarChar, nil
	}
}

// minMaxStorageType returns the type in which a MIN or MAX is stored: that of its column or temporal argument.
func (s *Select) minMaxStorageType(item int) (*values.Type, bool) {
	of := expressions.MinMaxArgument(s.aggregate(item))
	if of == nil {
		return nil, false
	}
	t := *declaredType(of)
	t.Nullable = true
	if _, column := of.(*eval.Column); column || t.Fraction > 0 {
		return &t, true
	}
	if !t.IsTemporal() {
		return nil, false
	}
	if t.Column == disk.TypeTimestamp {
		t.Column = disk.TypeDateTime
	}
	made := values.TypeOf(&disk.Column{Type: t.Column})
	made.Nullable = true
	return &made, true
}

// OriginColumn returns the table column that result column i comes from, directly or through MIN or MAX. t is nil if
// there is none. For a column that a derived table computes, t is that table, which has no Defaults. The result `plain`
// reports whether the column's default is inherited too.
func (q *Query) OriginColumn(i int) (t *disk.Table, column int, plain bool) {
	if q.Union != nil && !q.hasSoleOperand {
		return nil, 0, false
	}
	from, column, plain := q.Columns[i].Table, q.Columns[i].Column, true
	if c := q.MinMaxColumn(i); c != nil {
		from, column, plain = q.Selects[0].tableByNumber(c.Row), c.Column, false
	}
	if from == nil {
		return nil, 0, false
	}
	t, column, inherits := from.originColumn(column)
	return t, column, plain && inherits
}

// originColumn is Query.OriginColumn for a column of a table in FROM.
func (t *Table) originColumn(i int) (origin *disk.Table, column int, plain bool) {
	if t.Derived != nil {
		if origin, column, plain = t.Derived.OriginColumn(i); origin != nil {
			return origin, column, plain
		}
	}
	return t.Table, i, true
}

// FromMergedView reports whether the column is read through a merged view.
func (c *Column) FromMergedView() bool { return c.Table != nil && c.Table.inMergedView }

// CreateTableColumn returns the column that CREATE TABLE … SELECT creates: a copy of a table column, or a column for a
// function's result. For such a result, INT holds one more digit than it does in a temporary table.
//
// A computed FLOAT or DOUBLE can inherit the length of a long string. A dump could not restore such a width, and the .frm
// file would truncate it to 16 bits, which clips the values. The column gets the largest width that can be declared, and
// keeps its scale, to which the values are rounded. A width that merging two declared columns can give is left alone,
// because their values may need it.
func (q *Query) CreateTableColumn(s *eval.Session, i int) disk.Column {
	const mergedWidthMax = values.DisplayWidthMax + 1 + values.ScaleMax // with a decimal point
	c := q.columnOfAnyWidth(s, i)
	if (c.Type == disk.TypeDouble || c.Type == disk.TypeFloat) && c.Length > mergedWidthMax {
		c.Length = values.DisplayWidthMax
	}
	return c
}

// columnOfAnyWidth is CreateTableColumn without the limit on the width.
func (q *Query) columnOfAnyWidth(s *eval.Session, i int) disk.Column {
	if t := q.boundDecimalType(s, i); t != nil { // later rows may need more digits than this value has
		wide := *t
		wide.Nullable = true
		return ColumnForType(q.Columns[i].Name, &wide)
	}
	c := q.TempColumnDefinition(i)
	if t := *q.Columns[i].Type; q.Union == nil && q.Columns[i].Table == nil && eval.KeepsDeclaredType(q.Selects[0].Items[i].Expr) {
		switch {
		case t.Values != nil || t.Column == disk.TypeString:
			t.Column, t.Values = disk.TypeVarChar, nil
			c = ColumnForType(c.Name, &t)
		case c.Type.IsBlob() && c.Type != disk.TypeJSON && c.Type != disk.TypeGeometry:
			c.Type, c.Length = smallestBlobType(1 << 24)
		}
		return c
	}
	if k, ok := q.Selects[0].Items[i].Expr.(eval.ResultTyper); ok && q.Union == nil && q.Columns[i].Type.Column == disk.TypeFloat {
		if _, keeps := k.IntegerColumnType(); keeps {
			c.Type = disk.TypeFloat
		}
	}
	if from := q.Columns[i].Table; from != nil && q.Union == nil && from.Table != nil {
		c.Flags |= from.Table.Columns[q.Columns[i].Column].Flags & disk.FlagNoDefault
		return c
	}
	if t := *q.Columns[i].Type; q.Union == nil && (t.Column.IsInteger() || t.Column == disk.TypeYear || t.Column == disk.TypeBit) && (t.Class() == values.ClassDecimal || t.Class() == values.ClassInt) {
		if k, ok := q.Selects[0].Items[i].Expr.(eval.ResultTyper); ok {
			if kept, ok := k.IntegerColumnType(); ok {
				if t.ResetClass(); !s.Personality.HasRevisedFunctions() {
					t.Column = kept
				}
				return ColumnForType(q.Columns[i].Name, &t)
			}
		}
	}
	if q.Union == nil && c.Type.IsBlob() && c.Type != disk.TypeJSON && c.Type != disk.TypeGeometry && q.MinMaxColumn(i) == nil {
		t := q.Columns[i].Type
		switch _, query := q.Selects[0].Items[i].Expr.(*expressions.SubqueryExpr); {
		case query:
			c.Type, c.Length = smallestBlobType(t.ByteLength())
		case q.aggregate(i) != nil && expressions.MinMaxArgument(q.aggregate(i)) != nil:
			c.Type, c.Length = smallestBlobType(t.ByteLength())
		case t.ByteLength() >= 1<<16, t.Merged && t.Column.IsBlob(): // MySQL skips MEDIUMTEXT here
			c.Type, c.Length = smallestBlobType(1 << 24)
		}
	}
	if t := q.Columns[i].Type; q.Union == nil && c.Type == disk.TypeVarChar && t.LengthInBytes { // round up to whole characters
		info, _ := collation.Lookup(c.Collation)
		c.Length = (t.ByteLength() + info.CharMax - 1) / info.CharMax * info.CharMax
	}
	if q.Union == nil && c.Type == disk.TypeDouble && s.Personality.HasRevisedFunctions() { // the computed length is too short for a quotient or a sum
		switch e := q.Selects[0].Items[i].Expr.(type) {
		case *expressions.Arithmetic, *expressions.Negation:
			c.Length = max(c.Length, eval.DoubleColumnLength)
		case *functions.Call:
			if _, keeps := e.IntegerColumnType(); !keeps && !isAnyValue(e) {
				c.Length = max(c.Length, eval.DoubleColumnLength)
			}
		}
	}
	if q.Union == nil && c.Type == disk.TypeLongLong && c.Length <= intDigits {
		switch q.Selects[0].Items[i].Expr.(type) {
		case *eval.Literal, *eval.Variable, *expressions.SubqueryExpr, *eval.AggregateRef, *window.Function:
		default:
			c.Type = disk.TypeLong
		}
	}
	return c
}

// smallestBlobType returns the smallest BLOB or TEXT type for a length, and the size of its length prefix.
func smallestBlobType(bytes int) (disk.Type, int) {
	switch {
	case bytes < 1<<8:
		return disk.TypeTinyBlob, 1
	case bytes < 1<<16:
		return disk.TypeBlob, 2
	case bytes < 1<<24:
		return disk.TypeMediumBlob, 3
	}
	return disk.TypeLongBlob, 4
}

// mergeColumnTypes gives each column of a set operation a type that holds the values of all members.
func (p *Planner) mergeColumnTypes(plan *Query, q *ast.Query) (err error) {
	for i := range plan.Columns {
		types := make([]*values.Type, len(plan.Selects))
		for n, s := range plan.Selects {
			if types[n] = s.Items[i].Expr.Type(); len(types) == 1 {
				types[n] = declaredType(s.Items[i].Expr)
			}
			if wide := eval.BoundDecimalType(p.Session, s.Items[i].Expr); wide != nil && len(types) > 1 {
				types[n] = wide
			}
			if t, ok := s.minMaxStorageType(i); ok && t.IsTemporal() {
				if types[n] = t; t.Name == "" { // keep the length of the computed expression
					of := s.Items[i].Expr.Type()
					t.Length, t.LengthInBytes, t.Collation, t.Coercibility = of.Length, of.LengthInBytes, of.Collation, of.Coercibility
				}
			}
			if t, ok := s.minMaxStorageType(i); ok && t.Column == disk.TypeYear {
				types[n] = t
			} else if year := *types[n]; year.Column == disk.TypeYear && year.Length > 4 { // a subquery's MIN or MAX has an integer's length
				year.Length = 4
				types[n] = &year
			}
			if n > 0 {
				t := functions.WithDisplayWidth(*types[n])
				types[n] = &t
			}
		}
		functions.BitsAsNumbers(p.Session, types)
		if plan.Columns[i].Type, err = functions.UnionType(p.Session, types); err != nil {
			return err
		}
		if err := plan.checkConstantsFit(p.Session, i); err != nil {
			return err
		}
		if p.comparedSubquery == q {
			keepMemberValues(plan.Columns[i].Type, types)
		} else if q.Standard && !p.Session.Personality.NestsQueryExpressions() { // no client of 5.5 expects clipped values here
			widenForSigns(plan.Columns[i].Type, types)
		}
	}
	return nil
}

// planUnion plans the temporary table that collects the rows of a UNION, with its ORDER BY and LIMIT.
func (p *Planner) planUnion(plan *Query, q *ast.Query, outer *scope) error {
	if plan.hasSoleOperand = len(q.Selects) == 1 && q.Selects[0].Operand() != nil; !plan.hasSoleOperand {
		if err := p.mergeColumnTypes(plan, q); err != nil {
			return err
		}
	}
	plan.Union = &disk.Table{} // its columns have the types of the UNION's result
	plan.Union = plan.tempTableDefinition("union")
	t, err := p.newTable(&Table{Table: plan.Union})
	if err != nil {
		return err
	}
	plan.Number = t.Number
	s := &scope{planner: p, outer: outer, tables: []*Table{t}, baseTables: []*Table{t}, list: q.FirstSelect().Items}
	for i := range plan.Columns {
		s.items = append(s.items, Item{s.columnRef(t, i), plan.Columns[i].Name})
	}
	plan.Order, err = s.resolveSortKeys(q.Order, clauseOrder)
	if plan.addOuterReferences(s); err != nil || q.Limit == nil {
		return err
	}
	plan.Limit, err = s.compileLimit(q.Limit)
	return err
}

// checkCollationsDecided rejects a set operation with a column in which no collation takes precedence.
func (p *Planner) checkCollationsDecided(q *Query) error {
	for _, c := range q.Columns {
		if c.Type.Coercibility == values.CoercibilityNone && p.Session.Personality.RefusesUndecidedCollations() {
			return errno.New(errno.CantAggregateNcollations, "UNION")
		}
	}
	return nil
}

// checkConstantsFit rejects a string that would lose characters in the character set of a UNION's column.
func (q *Query) checkConstantsFit(session *eval.Session, column int) error {
	to := q.Columns[column].Type
	for _, s := range q.Selects {
		e := s.Items[column].Expr
		from := e.Type()
		if !q.Standard || from.Collation == to.Collation || from.Coercibility != values.CoercibilityCoercible || from.ASCII && !expressions.IsPlainConstant(e) {
			continue
		}
		if v, ok := eval.ConstantValue(session, e); ok && v.Kind == values.String {
			if _, exact := values.ConvertCharset(nil, v.Bytes(), from.Collation, to.Collation); !exact {
				united := eval.Expression(eval.NewLiteral(values.Value{}, *to))
				return eval.IllegalMixError(session, "UNION", []*eval.Expression{&e, &united})
			}
		}
	}
	return nil
}

// MinMaxColumn returns the table column of which result column i is the MIN or MAX, or nil.
func (q *Query) MinMaxColumn(i int) *eval.Column {
	a := q.aggregate(i)
	if a == nil {
		return nil
	}
	c, _ := expressions.MinMaxArgument(a).(*eval.Column)
	return c
}

// aggregate returns the aggregate that result column i consists of, or nil.
func (q *Query) aggregate(i int) expressions.Aggregate {
	if q.Union != nil {
		return nil
	}
	return q.Selects[0].aggregate(i)
}

func (s *Select) aggregate(item int) expressions.Aggregate {
	if r, ok := s.Items[item].Expr.(*eval.AggregateRef); ok {
		for _, a := range s.Aggregates {
			if a.Number == r.Number {
				return a.Aggregate
			}
		}
	}
	return nil
}

// IsMean reports whether result column i is an average, a variance or a standard deviation.
func (q *Query) IsMean(i int) bool {
	a, ok := q.aggregate(i).(expressions.SimpleAggregate)
	return ok && a.IsMean()
}
