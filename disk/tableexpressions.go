package disk

import (
	"slices"
	"strings"
)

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

// Check returns the position of the named CHECK constraint, or -1.
func (t *Table) Check(name string) int {
	return slices.IndexFunc(t.Checks, func(c CheckConstraint) bool { return strings.EqualFold(c.NameIn(t.Name), name) })
}

// ChecksByName returns the CHECK constraints in the order of their current names.
func (t *Table) ChecksByName() []CheckConstraint {
	return slices.SortedFunc(slices.Values(t.Checks), func(a, b CheckConstraint) int {
		return strings.Compare(strings.ToLower(a.NameIn(t.Name)), strings.ToLower(b.NameIn(t.Name)))
	})
}

// OwnerOf returns a column's name for messages. For a Functional column it is that of the key, or "" if there is none.
func (t *Table) OwnerOf(column int) string {
	if !t.Columns[column].Functional {
		return t.Columns[column].Name
	}
	for _, x := range t.Indexes {
		if slices.ContainsFunc(x.Parts, func(p KeyPart) bool { return p.Column == column }) {
			return x.Name
		}
	}
	return ""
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

// A CascadeHost does the SQL server's part of a foreign key's cascade.
type CascadeHost interface {
	// LockChild is called before a cascade uses a table. It may wait for DDL.
	LockChild(t *Table) error
	// Regenerate updates the generated columns of the row `now`. Both rows are in FormIndex.
	Regenerate(t *Table, old, now [][]byte) error
}

// IsMultiValued reports whether the column stands for a key part of the form CAST(… AS type ARRAY). It has the type of the
// elements, and is always NULL: the elements are validated, but not indexed.
func (c *Column) IsMultiValued() bool {
	return c.Functional && strings.HasSuffix(c.Expression, " array)")
}

// GeneratedKeyColumn is the column that MySQL 8 adds under sql_generate_invisible_primary_key.
const GeneratedKeyColumn = "my_row_id"

// HasGeneratedKey reports whether the table begins with that column. MySQL recognizes it by its form, whoever declared it.
func (t *Table) HasGeneratedKey() bool {
	if len(t.Columns) == 0 || !t.Columns[0].Hidden || len(t.Indexes) == 0 || len(t.Partitions) > 0 || t.Kind() != InnoDB {
		return false
	}
	c, key := &t.Columns[0], &t.Indexes[0]
	return strings.EqualFold(c.Name, GeneratedKeyColumn) && c.Type == TypeLongLong && c.Unsigned() && c.Check == CheckAutoIncrement &&
		key.Primary() && len(key.Parts) == 1 && key.Parts[0].Column == 0
}
