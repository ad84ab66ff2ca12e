package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// keepMemberValues adjusts the type of a UNION's column for IN, ANY and ALL. These predicates compare with each member's
// own value, so the column must not round or clip it.
func keepMemberValues(t *values.Type, members []*values.Type) {
	members = slices.DeleteFunc(slices.Clone(members), func(m *values.Type) bool { return m.Column == disk.TypeNull })
	switch {
	case t.Column == disk.TypeFloat && slices.ContainsFunc(members, func(m *values.Type) bool { return m.Column != disk.TypeFloat }):
		t.Column, t.Float32, t.Length = disk.TypeDouble, false, doubleDigits+uint32(t.Decimals%notFixed)
	case t.Column == disk.TypeYear && !slices.ContainsFunc(members, func(m *values.Type) bool { return m.Length != 2 }):
		t.Length = 2
	}
	widenForSigns(t, members)
}

// widenForSigns makes a UNION's column hold both signed and unsigned members. A UNION normally clips them to the sign of
// its first member.
func widenForSigns(t *values.Type, members []*values.Type) {
	if !slices.ContainsFunc(members, func(m *values.Type) bool { return m.Unsigned != t.Unsigned }) {
		return
	}
	const bigintDigits = 20
	switch {
	case t.Column.IsInteger():
		t.Column, t.Unsigned, t.Zerofill = disk.TypeLongLong, false, false
		if slices.ContainsFunc(members, func(m *values.Type) bool { return m.Unsigned && m.Column == disk.TypeLongLong }) {
			t.Column = disk.TypeDecimal
		}
		t.ResetClass()
		t.SetPrecision(bigintDigits, 0)
	case t.Class() == values.ClassDouble:
		t.Unsigned, t.Zerofill = false, false
	}
}
