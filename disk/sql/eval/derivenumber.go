package eval

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// DeriveExactNumber makes a string parameter an exact number if it is compared only with BIGINTs and DECIMALs, whose digits a
// DOUBLE cannot hold.
func DeriveExactNumber(s *Session, e *Expression, others ...Expression) {
	if IsBoundString(s, *e) && !slices.ContainsFunc(others, func(other Expression) bool {
		return ColumnCount(other) != 1 || IsBound(other) || other.Type().Column != disk.TypeLongLong && other.Type().Column != disk.TypeDecimal
	}) {
		deriveNumber(s, e, false)
	}
}

// DeriveComparand gives a string parameter the type of the TIME, the computed number or the text literal that it is compared
// with. A numeric column converts its comparands itself.
func DeriveComparand(s *Session, e *Expression, other Expression) {
	expectComparand(s, *e, other)
	if IsBoundString(s, *e) && ColumnCount(other) == 1 {
		convertBlank(s, other, e)
	}
	if _, column := other.(*Column); !column {
		DeriveExactNumber(s, e, other)
	}
	if l, ok := other.(*Literal); ok && !l.IsParameter && l.Value.Kind == values.String && l.typ.Collation == s.Collation {
		DeriveParameter(s, e, TextContext)
	}
	DeriveTime(s, e, other)
}
