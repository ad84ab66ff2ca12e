package ddl

import (
	"bytes"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
)

// CopiesInMySQL reports whether MySQL 8.4 needs ALGORITHM=COPY for the changes. It gives a reason only for some of them.
func (d *Builder) CopiesInMySQL(old *disk.Table, changes []ast.AlterSpec, checksForeignKeys bool) (copies bool, reason string) {
	switch {
	case d.changesColumnType(old):
		return true, "Cannot change column type INPLACE"
	case d.newForeignKeys > 0 && checksForeignKeys:
		return true, "Adding foreign keys needs foreign_key_checks=OFF"
	case old.Index(primaryKeyName) >= 0 && d.Table.KeyIndex() < 0:
		return true, "Dropping a primary key is not allowed without also adding a new primary key"
	}
	kept := d.keptColumns(d.withNewNullability(old))
	for i, c := range d.Table.Columns {
		if d.Origin[i] < 0 {
			copies = copies || c.Generation == disk.GeneratedStored || c.Generation == disk.GeneratedDefault
		} else {
			copies = copies || c.IsGenerated() && !c.Functional && !kept[i]
		}
	}
	isEnforced := func(c ast.Check) bool { return !c.NotEnforced }
	return copies || slices.ContainsFunc(changes, func(c ast.AlterSpec) bool {
		return (c.Kind == ast.AddCheck || c.Kind == ast.AlterCheck) && isEnforced(c.Check) || slices.ContainsFunc(c.Column.Checks, isEnforced)
	}), ""
}

// withNewNullability returns the old table with NOT NULL on the plain columns that get it. MySQL makes that change in
// place, even to the base of a generated column.
func (d *Builder) withNewNullability(old *disk.Table) *disk.Table {
	t := *old
	t.Columns = slices.Clone(t.Columns)
	for i, from := range d.Origin {
		if c := &d.Table.Columns[i]; from >= 0 && !c.IsGenerated() && !c.Nullable() {
			t.Columns[from].Flags &^= disk.FlagNullable
			t.Columns[from].NullBit = -1
		}
	}
	return &t
}

// combinesVirtualColumns reports whether VIRTUAL columns, which include functional key parts, are added or dropped together
// with a change that InnoDB cannot make at the same time.
func (d *Builder) combinesVirtualColumns(old *disk.Table) bool {
	type change struct{ virtual, functional, stored bool }
	var added, dropped change
	note := func(to *change, c *disk.Column) {
		virtual := c.Generation == disk.GeneratedVirtual
		*to = change{to.virtual || virtual, to.functional || c.Functional, to.stored || !virtual}
	}
	for i, from := range d.Origin {
		if from < 0 {
			note(&added, &d.Table.Columns[i])
		}
	}
	for i := range old.Columns {
		if !slices.Contains(d.Origin, i) {
			note(&dropped, &old.Columns[i])
		}
	}
	hasOwnUniqueKey := func(t, other *disk.Table) bool {
		return slices.ContainsFunc(t.Indexes, func(x disk.Index) bool { return x.Unique && other.Index(x.Name) < 0 })
	}
	sameName := func(a, b disk.Index) bool { return a.Name == b.Name }
	if len(old.Partitions) > 0 && (added.virtual || dropped.virtual) && !slices.EqualFunc(old.Indexes, d.Table.Indexes, sameName) {
		return true
	}
	return added.virtual && hasOwnUniqueKey(&d.Table, old) || dropped.virtual && (added.stored || added.functional || hasOwnUniqueKey(old, &d.Table)) ||
		(added.functional || dropped.functional) && (added.stored || dropped.stored)
}

// reordersVirtualColumns reports whether an existing VIRTUAL column comes after a new one, or after one that it preceded.
func (d *Builder) reordersVirtualColumns() bool {
	last, added := -1, false
	for i, from := range d.Origin {
		if c := &d.Table.Columns[i]; c.Generation == disk.GeneratedVirtual {
			if from >= 0 && (added || from < last) {
				return true
			}
			last, added = from, from < 0
		}
	}
	return false
}

// CopiesOnlyInMySQL reports whether MySQL 8.4 needs ALGORITHM=COPY for a change that panda can make online. The parameter
// `rebuilds` says that the statement asks for a rebuild.
func (d *Builder) CopiesOnlyInMySQL(old *disk.Table, rebuilds bool) bool {
	if d.reordersVirtualColumns() || d.combinesVirtualColumns(old) {
		return true
	}
	stored := 0
	for i, from := range d.Origin {
		b := &d.Table.Columns[i]
		if b.Generation == disk.GeneratedVirtual {
			continue
		}
		if stored++; from < 0 {
			rebuilds = true
			continue
		}
		a := &old.Columns[from]
		switch {
		case a.Type == disk.TypeVarChar && a.Pack-a.Length != b.Pack-b.Length, len(a.Values) > 0 && a.Pack != b.Pack,
			(a.Check == disk.CheckAutoIncrement) != (b.Check == disk.CheckAutoIncrement), a.IsGenerated() != b.IsGenerated(),
			a.Nullable() && !b.Nullable() && !d.context.Strict, a.IsText() && a.Collation != b.Collation && isIndexed(&d.Table, i):
			return true
		}
		rebuilds = rebuilds || a.Nullable() != b.Nullable()
	}
	for _, c := range old.Columns {
		if c.Generation != disk.GeneratedVirtual {
			stored--
		}
	}
	return (rebuilds || stored != 0) && old.HasFulltext() && d.Table.HasFulltext()
}

func isIndexed(t *disk.Table, column int) bool {
	return slices.ContainsFunc(t.Indexes, func(x disk.Index) bool {
		return slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool { return p.Column == column })
	})
}

// changesColumnType reports whether a stored column gets another type, or becomes shorter.
func (d *Builder) changesColumnType(old *disk.Table) bool {
	for i, from := range d.Origin {
		if from < 0 || old.Columns[from].Generation == disk.GeneratedVirtual {
			continue
		}
		a, b := &old.Columns[from], &d.Table.Columns[i]
		if !isSameOrExtendedType(a, b) {
			return true
		}
	}
	return false
}

// isSameOrExtendedType reports whether the stored values of one column are valid in another without a conversion.
func isSameOrExtendedType(a, b *disk.Column) bool {
	from, _ := collation.Lookup(a.Collation)
	to, _ := collation.Lookup(b.Collation)
	keepsText := from.Charset == to.Charset || b.Collation == collation.Binary || from.Charset == "utf8" && to.Charset == "utf8mb4" ||
		from.Charset == "ascii" && to.CharMin == 1
	switch {
	case a.Type != b.Type || !a.SameGeometry(b) || b.Pack < a.Pack:
		return false
	case len(a.Values) > 0:
		return len(b.Values) >= len(a.Values) && slices.EqualFunc(a.Values, b.Values[:len(a.Values)], bytes.EqualFold)
	case a.Type == disk.TypeString && b.Collation == collation.Binary:
		return a.Pack == b.Pack && from.CharMax == 1
	case a.Type == disk.TypeString:
		return keepsText && (a.Pack == b.Pack || from.Charset != to.Charset)
	case a.Type.IsString():
		return keepsText
	case a.Type == disk.TypeDecimal || a.Type == disk.TypeBit || a.Type.IsFractional():
		return a.Length == b.Length && a.Unsigned() == b.Unsigned() && a.Decimals() == b.Decimals()
	}
	return a.Unsigned() == b.Unsigned()
}

func (d *Builder) keptColumns(old *disk.Table) []bool {
	return d.trees.KeptColumns(old, &d.Table, d.Origin, d.context.Personality)
}

// Recomputes reports whether a generated column may get other values than it has in the old table.
func (d *Builder) Recomputes(old *disk.Table) bool {
	for i, kept := range d.keptColumns(old) {
		if !kept && d.Table.Columns[i].IsGenerated() {
			return true
		}
	}
	return false
}

// KeepsRowIdentity reports whether each row keeps its primary key, and none gets a new AUTO_INCREMENT value.
func (d *Builder) KeepsRowIdentity(old *disk.Table) bool {
	for i, from := range d.Origin {
		if d.Table.Columns[i].Check == disk.CheckAutoIncrement && (from < 0 || old.Columns[from].Check != disk.CheckAutoIncrement || old.Columns[from].Nullable()) {
			return false
		}
	}
	kept := d.keptColumns(old)
	return old.KeyIndex() == 0 && d.Table.KeyIndex() == 0 && slices.EqualFunc(old.Indexes[0].Parts, d.Table.Indexes[0].Parts, func(a, b disk.KeyPart) bool {
		return d.Origin[b.Column] == a.Column && kept[b.Column] && !a.Prefix && !b.Prefix
	})
}
