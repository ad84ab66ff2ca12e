package applier

import (
	"cmp"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// The bits of slave_type_conversions.
const (
	allowLossy    = 1
	allowNonLossy = 2
)

var (
	unsignedType = values.Type{Column: disk.TypeLongLong, Unsigned: true, Collation: collation.Binary}
	storeOptions = values.StoreOptions{Zone: time.UTC}
	// wholeSeconds maps the temporal types of MySQL 5.6 to ours.
	wholeSeconds = map[disk.Type]disk.Type{disk.TypeTimestamp2: disk.TypeTimestamp, disk.TypeDateTime2: disk.TypeDateTime, disk.TypeTime2: disk.TypeTime}
)

func sameType(a, b binlog.ColumnType) bool {
	return a.Type == b.Type && a.Length == b.Length && a.Scale == b.Scale
}

// checkColumns checks that a table's columns can store the master's values. It checks only the columns that are also in
// the table map, and reports whether any of them needs a conversion.
func checkColumns(m *mappedTable, t *disk.Table, allowed uint64) (converts bool, err error) {
	for i, from := range m.Columns[:min(len(m.Columns), len(t.Columns))] {
		to := binlog.TypeOf(&t.Columns[i])
		if sameType(from, to) {
			continue
		}
		if !isConvertible(from, to, allowed) {
			return false, errno.New(errno.SlaveConversionFailed, i, m.Schema, m.Name, from.String(), frm.AppendType(nil, &t.Columns[i]))
		}
		converts = true
	}
	return converts, nil
}

// checkGeneratedKey fails if only one server has given a table an invisible primary key. That key is the first column, so
// all values would be stored in the wrong columns.
func checkGeneratedKey(m *mappedTable, t *disk.Table) error {
	hasMore := len(m.Columns) < len(t.Columns) && !t.Columns[len(m.Columns)].Functional
	if m.GeneratedKey && t.Column(disk.GeneratedKeyColumn) != 0 || !m.GeneratedKey && hasMore && t.HasGeneratedKey() {
		return errno.New(errno.NotSupportedYet, "a generated primary key that only one server has in "+t.String())
	}
	return nil
}

func isConvertible(from, to binlog.ColumnType, allowed uint64) bool {
	if old, ok := wholeSeconds[from.Type]; ok {
		return old == to.Type && from.Scale == 0
	}
	if familyOf(from.Type) == 0 || familyOf(from.Type) != familyOf(to.Type) {
		return false
	}
	if compareCapacity(from, to) > 0 {
		return allowed&allowLossy != 0
	}
	return allowed&allowNonLossy != 0
}

// familyOf returns the representative of a family of mutually convertible types, or 0.
func familyOf(t disk.Type) disk.Type {
	switch t {
	case disk.TypeTiny, disk.TypeShort, disk.TypeInt24, disk.TypeLong, disk.TypeLongLong:
		return disk.TypeLongLong
	case disk.TypeDecimal, disk.TypeFloat, disk.TypeDouble:
		return disk.TypeDouble
	case disk.TypeString, disk.TypeVarChar, disk.TypeBlob:
		return disk.TypeBlob
	case disk.TypeBit, disk.TypeEnum, disk.TypeSet:
		return t
	}
	return 0
}

// compareCapacity returns a positive number if converting between two types of a family can lose data.
func compareCapacity(from, to binlog.ColumnType) int {
	switch {
	case from.Type == disk.TypeDecimal && to.Type == disk.TypeDecimal:
		return cmp.Or(cmp.Compare(from.Length, to.Length), cmp.Compare(from.Scale, to.Scale))
	case from.Type == disk.TypeDecimal || to.Type == disk.TypeDecimal:
		return 1
	}
	return cmp.Compare(capacity(from), capacity(to))
}

// capacity returns the size of a type's longest value.
func capacity(t binlog.ColumnType) int {
	switch {
	case t.Type == disk.TypeBlob:
		return 1<<(8*t.Length) - 1
	case t.Type.IsInteger():
		c := t.Column()
		return c.ValueBytes()
	}
	return t.Length
}

// appendConverted converts a value from the master's type to the type of column c, and appends it to dst. A value that
// does not fit is truncated or clamped.
func appendConverted(dst []byte, from binlog.ColumnType, value []byte, c *disk.Column, form disk.Form) ([]byte, error) {
	source := from.Column()
	switch from.Type {
	case disk.TypeTimestamp2, disk.TypeDateTime2, disk.TypeTime2:
		return form.AppendInt(dst, wholeSecondsValue(from.Type, value), c.ValueBytes(), from.Type != disk.TypeTimestamp2), nil
	case disk.TypeEnum, disk.TypeSet:
		return form.AppendInt(dst, int64(disk.FormRow.Uint(value)), c.ValueBytes(), false), nil
	case disk.TypeString, disk.TypeVarChar, disk.TypeBlob: // the log has no character sets, so the bytes stay as they are
		return appendString(dst, from, value, c, form), nil
	}
	if !from.Type.IsInteger() || !c.Unsigned() { // the log does not record signedness either, so assume the signedness of our column
		source.Flags |= disk.FlagSigned
		if from.Type == disk.TypeDecimal {
			source.Length++
		}
	}
	v, t := values.FromColumn(&source, disk.FormRow, value, time.UTC), values.TypeOf(&source)
	if from.Type == disk.TypeBit {
		v, t = values.OfUint(disk.FormIndex.Uint(value)), unsignedType
	}
	stored, _, err := values.Store(nil, &v, &t, c, form, storeOptions)
	return append(dst, stored...), err
}

// appendString is appendConverted for strings.
func appendString(dst []byte, from binlog.ColumnType, value []byte, c *disk.Column, form disk.Form) []byte {
	start, room := len(dst), capacity(binlog.TypeOf(c))
	switch {
	case !c.IsText():
		value = value[:min(len(value), room)]
	case !c.Type.IsBlob():
		value = collation.CharsetOf(c.Collation).Prefix(value, room)
	case len(value) > room:
		value = value[:values.WellFormedLen(value[:room], c.Collation)]
	}
	dst = binlog.AppendStored(dst, c, form, value)
	for from.Type == disk.TypeString && !c.IsText() && len(dst)-start < min(from.Length, room) { // the log omits the trailing zeros of BINARY
		dst = append(dst, 0)
	}
	return dst
}

// wholeSecondsValue returns the number that 5.5 stores for a TIMESTAMP2, DATETIME2 or TIME2 that has no fraction.
func wholeSecondsValue(t disk.Type, value []byte) int64 {
	if t == disk.TypeTimestamp2 {
		return int64(disk.FormIndex.Uint(value))
	}
	n, sign := disk.FormIndex.Int(value), int64(1)
	if n < 0 {
		n, sign = -n, -1
	}
	clock := n>>6&63*100 + n&63
	if t == disk.TypeTime2 {
		return sign * (n>>12&1023*10000 + clock)
	}
	months := n >> 22
	return (months/13*10000+months%13*100+n>>17&31)*1000000 + n>>12&31*10000 + clock
}
