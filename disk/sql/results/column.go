package results

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// StringColumn describes a string column of a result that the server generates.
func StringColumn(name string, length int) Column {
	return Column{Name: name, Flags: ColumnNotNull, Type: values.Type{Column: disk.TypeVarString, Length: uint32(length), Decimals: 31, Collation: collation.ByName("utf8_general_ci")}}
}

// IntegerColumn describes an integer column of a result that the server generates.
func IntegerColumn(name string, length int) Column {
	return Column{Name: name, Flags: ColumnNotNull | ColumnBinary, Type: values.Type{Column: disk.TypeLongLong, Length: uint32(length), Collation: collation.Binary}}
}

// TypedColumn is a computed column of any type.
func TypedColumn(name string, t *values.Type) Column {
	return describeColumn(&planner.Column{Name: name, Type: t})
}

// ColumnsOf returns the result set metadata of a query.
func ColumnsOf(plan *planner.Query) []Column { return columnsOf(plan, true) }

// ColumnsAfterRows is ColumnsOf after rows have been evaluated. The parameter `based` is set if BIN, OCT or CONV has
// produced a value.
func ColumnsAfterRows(plan *planner.Query, based bool) []Column { return columnsOf(plan, based) }

// ColumnsOfEmpty returns the metadata of a result without rows.
func ColumnsOfEmpty(plan *planner.Query) []Column { return columnsOf(plan, false) }

func columnsOf(plan *planner.Query, rows bool) []Column {
	columns := make([]Column, len(plan.Columns))
	for i := range plan.Columns {
		columns[i] = describeColumn(&plan.Columns[i])
		if rows && plan.EvaluatedBeforeMetadata(i) {
			if e, ok := plan.Selects[0].Items[i].Expr.(eval.ResultTyper); ok && e.BecomesUnsigned() {
				columns[i].Flags |= ColumnUnsigned
			}
		}
		if _, result := plan.Selects[0].Items[i].Expr.(*eval.AggregateRef); result && plan.Union == nil && columns[i].Type.Column == disk.TypeString && columns[i].Type.Coercibility == values.CoercibilityNumeric {
			columns[i].Type.Column = disk.TypeVarString // the MIN or MAX of dates computed from strings
		}
		if plan.Standard && columns[i].Type.Column == disk.TypeBit { // with this flag, Connector/J returns bytes for a BIT(1)
			columns[i].Flags &^= ColumnBinary
		}
		if plan.LengthInCharacters(i) {
			columns[i].Type.LengthInBytes = false
		}
		if texts := plan.CopyCollation(i); texts != 0 {
			columns[i].Type.Collation = texts
		}
		if plan.ComputesFromRollupKey(i) {
			columns[i].Flags &^= ColumnNotNull
		}
		if s := plan.Selects[0]; s.Rollup && plan.Columns[i].Table == nil && plan.IsRollupKey(i) {
			columns[i].Flags &^= ColumnNotNull
			if t := &columns[i].Type; eval.IsConstant(s.Items[i].Expr) && (t.IsTemporal() || t.Column == disk.TypeNull) { // the column is stored as text
				t.Column = disk.TypeVarString
				if info, _ := collation.Lookup(t.Collation); !info.BinaryOrder() {
					columns[i].Flags &^= ColumnBinary
				}
			}
		}
		if t := &columns[i].Type; plan.Union == nil && (t.Float32 || t.Zerofill) && eval.KeepsDeclaredType(plan.Selects[0].Items[i].Expr) {
			t.Float32, t.Zerofill = t.Float32 && plan.Standard, t.Zerofill && t.Class() == values.ClassDecimal // a stored function's result keeps ZEROFILL only if it is a DECIMAL
		}
		if c := plan.TempColumn(i); c != nil {
			of := plan.MinMaxColumn(i)
			columns[i].Type.LengthInBytes = columns[i].Type.LengthInBytes && of == nil
			columns[i].applyTempColumn(c, plan.Union == nil && plan.Columns[i].Table != nil || of != nil)
			if of != nil && of.Definition.Flags&disk.FlagNoDefault != 0 {
				columns[i].Flags |= ColumnNoDefault
			}
			if plan.IsMean(i) && len(plan.Selects[0].Group) > 0 && plan.InTempTableKey(i) {
				columns[i].Flags |= ColumnBinary
			}
			if plan.Columns[i].Type.Nullable && plan.IsGroupKey(i) && plan.InTempTableKey(i) && plan.Columns[i].Type.Column != disk.TypeBit {
				columns[i].Flags |= ColumnNumber
			}
			if plan.Union == nil && plan.Selects[0].Rollup && plan.Columns[i].Table != nil && !plan.Columns[i].Type.Nullable && plan.IsGroupKey(i) {
				columns[i].applyRollupKey(c.Name)
			}
			if plan.Union != nil {
				columns[i].Flags &^= ColumnNoDefault
				columns[i].Schema, columns[i].Table, columns[i].TableOrigin, columns[i].Origin = "", "", "", ""
			}
			if columns[i].Origin == "" && !plan.IsGroupedColumn(i) {
				columns[i].Origin = c.Name
			}
		}
	}
	return columns
}

// ConvertedColumns returns the columns whose values must be converted before they are sent.
func ConvertedColumns(plan *planner.Query) (columns []int) {
	for i := range plan.Columns {
		if plan.TempColumn(i) == nil && plan.Columns[i].Type.NeedsOutputConversion() {
			columns = append(columns, i)
		}
	}
	return columns
}

// infoSchemaLongTextLength is the length in characters of LONGTEXT in information_schema.
const infoSchemaLongTextLength = 3 * (1<<16 - 1)

// describeColumn returns a result column's metadata. A plain column reference takes the metadata of its table column.
func describeColumn(c *planner.Column) Column {
	d := Column{Name: c.Name, Type: *c.Type}
	if !c.Type.Nullable {
		d.Flags |= ColumnNotNull
	}
	if c.Type.Unsigned {
		d.Flags |= ColumnUnsigned
	}
	if info, _ := collation.Lookup(c.Type.Collation); info.BinaryOrder() || c.Type.Class() != values.ClassString {
		d.Flags |= ColumnBinary
	}
	if c.Table == nil || c.Table.Table == nil {
		return d
	}
	if c.Type.Zerofill {
		d.Flags |= ColumnZerofill
	}
	if c.Type.Column.IsBlob() {
		d.Flags |= ColumnBlob
	}
	if c.Table.OuterJoined {
		d.Flags &^= ColumnNotNull
	}
	d.Table = c.Table.Alias
	switch {
	case c.Table.Source == nil: // a derived table: report the column's base table
		d.TableOrigin = originTable(c.Table.Derived, c.Column)
	case c.Table.Derived != nil:
		d.TableOrigin, d.Schema = c.Table.Alias, c.Table.Source.Schema
	default:
		d.TableOrigin, d.Schema = c.Table.Source.Name, c.Table.Source.Schema
	}
	def := &c.Table.Table.Columns[c.Column]
	d.Origin = def.Name
	d.Flags |= columnFlags(c.Table.Table, c.Column)
	if c.Table.Source != nil && c.Table.Source.Rows != nil {
		if _, virtual := c.Table.Source.Rows.(disk.VirtualTable); virtual { // its indexes exist only for the planner
			d.Flags &^= ColumnInKey | ColumnPrimary | ColumnUnique | ColumnIndexed
		}
		if d.Schema == "information_schema" && d.Type.Column.IsBlob() {
			d.Type.Length = infoSchemaLongTextLength
		}
	}
	if c.Table.Source == nil {
		d.Flags &^= ColumnTimestamp
	}
	if isNumber(d.Type.Column) {
		d.Flags &^= ColumnBinary // only computed numbers have this flag
	} else {
		d.Type.Decimals = 0 // only computed strings and dates report decimals
	}
	return d
}

// originTable returns the base table of a derived table's column, following nested derived tables.
func originTable(q *planner.Query, column int) string {
	if q == nil || q.Union != nil {
		return ""
	}
	t, at := q.Columns[column].Table, q.Columns[column].Column
	if of := q.MinMaxColumn(column); of != nil { // the MIN or MAX of a column
		if i := slices.IndexFunc(q.Selects[0].Tables, func(t *planner.Table) bool { return t.Number == of.Row }); i >= 0 {
			t, at = q.Selects[0].Tables[i], of.Column
		}
	}
	switch {
	case t == nil:
		return ""
	case t.Source != nil:
		return t.Source.Name
	}
	return originTable(t.Derived, at)
}

// applyTempColumn adjusts the metadata of a column that passed through a temporary table, which has no keys. The
// parameter `plain` is true for a table column, or its MIN or MAX.
func (c *Column) applyTempColumn(by *disk.Column, plain bool) {
	bytes, apart := c.Type.ByteLength(), c.Type.LengthInBytes
	c.Type, c.Flags = values.TypeOf(by), c.Flags&(ColumnNotNull|ColumnNoDefault)
	if c.Type.Column.IsBlob() && (!plain || apart) {
		c.Type.Length, c.Type.LengthInBytes = uint32(min(bytes, 1<<32-1)), true
	}
	if !isNumber(c.Type.Column) {
		c.Type.Decimals = 0
	}
	if c.Type.Column.IsBlob() {
		c.Flags |= ColumnBlob
	}
	if c.Type.Unsigned {
		c.Flags |= ColumnUnsigned
	}
	if c.Type.Zerofill {
		c.Flags |= ColumnZerofill
	}
	switch by.Type {
	case disk.TypeEnum:
		c.Flags |= ColumnEnum
	case disk.TypeSet:
		c.Flags |= ColumnSet
	case disk.TypeTimestamp:
		c.Flags |= ColumnUnsigned | ColumnZerofill
	}
	if info, _ := collation.Lookup(c.Type.Collation); info.BinaryOrder() && !isNumber(c.Type.Column) {
		c.Flags |= ColumnBinary
	}
}

// applyRollupKey adjusts the metadata of a key that ROLLUP may set to NULL. MySQL describes such a key as a new column,
// not as the table's column.
func (c *Column) applyRollupKey(name string) {
	c.Flags &^= ColumnNoDefault | ColumnNotNull
	c.Schema, c.TableOrigin, c.Origin = "", "", name
	switch {
	case c.Type.Column == disk.TypeString:
		c.Type.Column = disk.TypeVarString
	case c.Type.Column.IsInteger() && c.Type.Length >= bigintDigitsMin:
		c.Type.Column = disk.TypeLongLong
	case c.Type.Column.IsInteger():
		c.Type.Column = disk.TypeLong
	}
}

const bigintDigitsMin = 10 // an integer with this many digits may not fit in INT

// Metadata returns the type as it is sent to a client. The parameter `results` is the collation in which the client
// receives strings; 0 means no conversion.
func (c *Column) Metadata(results uint16) expressions.ColumnMetadata {
	return expressions.DescribeType(&c.Type, results)
}

func isNumber(t disk.Type) bool {
	return t.IsInteger() || t == disk.TypeDecimal || t == disk.TypeOldDecimal || t == disk.TypeFloat || t == disk.TypeDouble || t == disk.TypeBit
}

// columnFlags returns the flags that follow from a column's definition and its table's keys.
func columnFlags(t *disk.Table, column int) (f ColumnFlags) {
	c := &t.Columns[column]
	switch c.Type {
	case disk.TypeEnum:
		f |= ColumnEnum
	case disk.TypeSet:
		f |= ColumnSet
	case disk.TypeTimestamp, disk.TypeTimestamp2:
		if c.Type == disk.TypeTimestamp {
			f |= ColumnUnsigned | ColumnZerofill
		}
		if c.Check >= disk.CheckTimestampOld && c.Check <= disk.CheckTimestampAlways {
			f |= ColumnTimestamp
		}
		if c.Check == disk.CheckTimestampUpdate || c.Check == disk.CheckTimestampAlways {
			f |= ColumnOnUpdateNow
		}
	}
	if c.Check == disk.CheckAutoIncrement {
		f |= ColumnAutoIncrement
	}
	if c.Flags&disk.FlagNoDefault != 0 {
		f |= ColumnNoDefault
	}
	primary := t.KeyIndex()
	for i := range t.Indexes {
		x := &t.Indexes[i]
		for n, p := range x.Parts {
			if p.Column != column {
				continue
			}
			f |= ColumnInKey
			switch {
			case i == primary:
				f |= ColumnPrimary
			case n == 0 && x.Unique && len(x.Parts) == 1:
				f |= ColumnUnique
			case n == 0:
				f |= ColumnIndexed
			}
		}
	}
	return f
}

const partitionNamesMax = 1024 * (64*12 + 3) // length of the list of a table's partitions, as MySQL 5.5 computes it

// ExplainColumns returns the columns of EXPLAIN.
func ExplainColumns(extended, partitions bool) []Column {
	columns := []Column{IntegerColumn("id", 3), StringColumn("select_type", 19), StringColumn("table", 64), StringColumn("type", 10), StringColumn("possible_keys", 4096),
		StringColumn("key", 64), StringColumn("key_len", 4096), StringColumn("ref", 1024), IntegerColumn("rows", 10)}
	if extended {
		columns = append(columns, Column{Name: "filtered", Flags: ColumnBinary, Type: values.Type{Column: disk.TypeDouble, Length: 4, Decimals: 2, Collation: collation.Binary}})
	}
	columns = append(columns, StringColumn("Extra", 255))
	for i := range columns {
		if columns[i].Type.Class() == values.ClassInt {
			columns[i].Flags |= ColumnUnsigned
		}
		if i > 1 && i < 9 { // NULL for a query without tables
			columns[i].Flags &^= ColumnNotNull
		}
	}
	if partitions {
		names := StringColumn("partitions", partitionNamesMax)
		names.Type.Column, names.Flags = disk.TypeMediumBlob, 0
		columns = slices.Insert(columns, 3, names)
	}
	return columns
}
