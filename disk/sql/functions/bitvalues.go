package functions

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// BitsAsNumbers replaces each BIT by an unsigned integer, if the other types that it will be merged with are numbers.
func BitsAsNumbers(s *eval.Session, types []*values.Type) {
	isOther := func(t *values.Type) bool { return t.Column != disk.TypeBit && t.Column != disk.TypeNull }
	if !s.Personality.KeepsBitValues() || !slices.ContainsFunc(types, isOther) || eval.MergeClasses(types...) == values.ClassString {
		return
	}
	for i, t := range types {
		if t.Column == disk.TypeBit {
			number := eval.NumberType(disk.TypeLongLong, eval.IntDigits, 0, t.Nullable)
			number.Unsigned, types[i] = true, &number
		}
	}
}
