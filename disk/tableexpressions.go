package disk

// A Generation says how a column uses its Expression.
type Generation uint8

const (
	NotGenerated     Generation = iota
	GeneratedDefault            // DEFAULT (expression)
	GeneratedVirtual            // declared VIRTUAL, but stored like any other column
	GeneratedStored
)

// IsGenerated reports whether the column always has the value of its Expression.
func (c *Column) IsGenerated() bool { return c.Generation >= GeneratedVirtual }

// A CheckConstraint is a condition that must not be false for any row of a Table.
type CheckConstraint struct {
	Name        string // see NameIn
	AfterTable  bool   // Name is a suffix of the table's name, such as _chk_1, so that it follows RENAME TABLE
	Expression  string // as SHOW CREATE TABLE prints it
	NotEnforced bool
}

// NameIn returns the constraint's name in the table with the given name.
func (c *CheckConstraint) NameIn(table string) string {
	if c.AfterTable {
		return table + c.Name
	}
	return c.Name
}

// HasExpressions reports whether writing a row may evaluate an expression of the definition.
func (t *Table) HasExpressions() bool {
	for i := range t.Columns {
		if t.Columns[i].Generation != NotGenerated {
			return true
		}
	}
	return len(t.Checks) > 0
}

// StoredRowFormat returns the declared row format, or the default that the table was created with.
func (t *Table) StoredRowFormat() RowFormat {
	if t.DynamicByDefault && t.RowFormat == RowFormatDefault && t.KeyBlockSize == 0 {
		return RowFormatDynamic
	}
	return t.RowFormat
}
