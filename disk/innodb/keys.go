package innodb

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
)

// CanReference reports whether a table can have a foreign key to `parent`. The parent must have a key that begins with
// the referenced columns, and both tables must store the columns alike.
func CanReference(t, parent *disk.Table, key *disk.ForeignKey) bool {
	columns, references := ColumnPositions(t, key.Columns), ColumnPositions(parent, key.References)
	if columns == nil || references == nil || !isKeyPrefix(parent, references) {
		return false
	}
	for i := range columns {
		from, to := &t.Columns[columns[i]], &parent.Columns[references[i]]
		if !areComparable(from, to) || !from.Nullable() && (key.OnDelete == "SET NULL" || key.OnUpdate == "SET NULL") {
			return false
		}
	}
	return true
}

// isKeyPrefix reports whether the given columns are the leading columns of a key, in order. A key's own columns are
// followed by those of the clustered key.
func isKeyPrefix(t *disk.Table, columns []int) bool {
	var primary []disk.KeyPart
	if at := ClusteredKey(t); at >= 0 {
		primary = t.Indexes[at].Parts
	}
	for i := range t.Indexes {
		if !t.Indexes[i].Ordered() {
			continue
		}
		parts := slices.Concat(t.Indexes[i].Parts, primary)
		if len(parts) >= len(columns) && slices.EqualFunc(parts[:len(columns)], columns, func(p disk.KeyPart, column int) bool { return p.Column == column && !p.Prefix }) {
			return true
		}
	}
	return false
}

// areComparable reports whether two columns can be compared in their stored form.
func areComparable(a, b *disk.Column) bool {
	if a.IsText() && b.IsText() {
		return a.Collation == b.Collation
	}
	if isBinaryString(a) && isBinaryString(b) {
		return true
	}
	kind, precise := ColumnType(a)
	other, exact := ColumnType(b)
	return kind == other && (kind != KindInt || a.Pack == b.Pack && (precise^exact)&TypeUnsigned == 0)
}

// isBinaryString reports whether a column is BINARY or VARBINARY.
func isBinaryString(c *disk.Column) bool {
	return !c.IsText() && (c.Type == disk.TypeString || c.Type == disk.TypeVarChar)
}

// ClusteredKey returns the key that InnoDB uses as a table's clustered index, or -1 if it uses DB_ROW_ID.
func ClusteredKey(t *disk.Table) int {
	for i := range t.Indexes {
		if t.Indexes[i].Primary() {
			return i
		}
	}
	for i := range t.Indexes {
		if x := &t.Indexes[i]; x.Unique && x.Ordered() && allNotNull(t, x) {
			return i
		}
	}
	return -1
}

func allNotNull(t *disk.Table, x *disk.Index) bool {
	for _, p := range x.Parts {
		if t.Columns[p.Column].Nullable() || p.Prefix {
			return false
		}
	}
	return true
}

// ColumnPositions resolves column names. It returns nil if one does not exist.
func ColumnPositions(t *disk.Table, names []string) (columns []int) {
	for _, name := range names {
		at := t.Column(name)
		if at < 0 {
			return nil
		}
		columns = append(columns, at)
	}
	return columns
}

// indexOn returns an index whose leading columns are the given ones, in any order, or -1. As in isKeyPrefix, they may
// include the clustered key at the end of a secondary index.
func (r *openTable) indexOn(columns []int) (index int, order []int) {
	for i, x := range r.indexes {
		if x == nil || x.keyFieldCount < len(columns) {
			continue
		}
		order = order[:0]
		for _, f := range x.fields[:len(columns)] {
			if at := slices.Index(columns, f.column); at >= 0 && f.prefix == 0 {
				order = append(order, at)
			}
		}
		if len(order) == len(columns) {
			return i, order
		}
	}
	return -1, nil
}

// referentialActions lists the flags in the high bits of SYS_FOREIGN.N_COLS.
var referentialActions = []struct {
	bit      uint64
	onUpdate bool
	action   string
}{
	{1 << 24, false, "CASCADE"}, {2 << 24, false, "SET NULL"}, {16 << 24, false, "NO ACTION"},
	{4 << 24, true, "CASCADE"}, {8 << 24, true, "SET NULL"}, {32 << 24, true, "NO ACTION"},
	{restrictOnDelete, false, "RESTRICT"}, {restrictOnUpdate, true, "RESTRICT"},
	{defaultOnDelete, false, "SET DEFAULT"}, {defaultOnUpdate, true, "SET DEFAULT"},
}

// MySQL does not use these bits; see disk.ForeignKey.KeepsRestrict.
const (
	restrictOnDelete, restrictOnUpdate = 64 << 24, 128 << 24
	defaultOnDelete, defaultOnUpdate   = 1 << 22, 1 << 23
	restrictBits                       = restrictOnDelete | restrictOnUpdate | defaultOnDelete | defaultOnUpdate
	matchShift                         = 20 // two bits: the position in matchOptions
)

var matchOptions = [4]string{"", "FULL", "PARTIAL"}

// EncodeActions returns SYS_FOREIGN.N_COLS for a foreign key: its number of columns and its referential actions.
func EncodeActions(f *disk.ForeignKey) uint64 {
	stored := uint64(len(f.Columns) | slices.Index(matchOptions[:], f.Match)<<matchShift)
	for _, a := range referentialActions {
		if a.onUpdate && f.OnUpdate == a.action || !a.onUpdate && f.OnDelete == a.action {
			stored |= a.bit
		}
	}
	if !f.KeepsRestrict {
		stored &^= restrictBits
	}
	return stored
}

// DecodeActions sets a foreign key's referential actions from SYS_FOREIGN.N_COLS.
func DecodeActions(f *disk.ForeignKey, stored uint64) {
	f.KeepsRestrict, f.Match = stored&restrictBits != 0, matchOptions[stored>>matchShift&3]
	for _, a := range referentialActions {
		switch {
		case stored&a.bit == 0:
		case a.onUpdate:
			f.OnUpdate = a.action
		default:
			f.OnDelete = a.action
		}
	}
}
