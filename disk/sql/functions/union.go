package functions

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// UnionType returns the type of a UNION column, which can hold the values of all members. Types are merged pairwise
// from left to right.
func UnionType(s *eval.Session, types []*values.Type) (*values.Type, error) {
	if len(types) > 2 {
		united, err := UnionType(s, types[:2])
		longest := uint32(0) // maximum length of the dates and times so far
		for i := 0; i < len(types) && err == nil; i++ {
			if i >= 2 {
				if united.Column == disk.TypeDate { // keep the longer length, in case strings follow
					united.Length = max(united.Length, longest)
				}
				united, err = UnionType(s, []*values.Type{united, types[i]})
				if err == nil && types[0].Column == disk.TypeYear && types[i].Unsigned && united.Column.IsInteger() && united.Column == types[i].Column {
					united.Unsigned = true // a signed column could not hold this member
				}
			}
			if types[i].IsTemporal() {
				longest = max(longest, types[i].Length)
			}
		}
		return united, err
	}
	if t, ok := enumWithNull(types); ok {
		return t, nil
	}
	c := &Call{builtin: &builtin{name: "UNION"}}
	places := make([]int, len(types))
	for i, t := range types {
		c.Args = append(c.Args, eval.NewLiteral(values.Value{}, *t))
		c.typ.Nullable = c.typ.Nullable || t.Nullable
		places[i] = i
	}
	err := c.mergeArgs(s, false, places...)
	if err == nil && (s.Personality.RoundsFractions() && c.mergeTemporals(types) || c.mergeFractions(types)) {
		return &c.typ, nil
	}
	c.typ.ResetClass()
	c.setMergedLength(types...)
	if c.typ.Class() == values.ClassString && !c.typ.IsTemporal() {
		c.mergeUnionStrings(s, types)
	}
	switch c.typ.Class() {
	case values.ClassDouble:
		c.mergeUnionDoubles(types)
		c.typ.Unsigned = isUnsignedUnion(types)
	case values.ClassDecimal:
		c.typ.Unsigned = c.typ.Unsigned && !s.Personality.KeepsPassedTypes()
		whole := 0
		for _, t := range types {
			whole = max(whole, t.Precision()-int(t.Decimals))
		}
		c.typ.SetPrecision(min(whole+int(c.typ.Decimals), values.PrecisionMax), c.typ.Decimals)
		for _, t := range types[1:] {
			c.typ.Length = max(c.typ.Length, t.Length)
		}
	case values.ClassInt:
		c.typ.Unsigned = isUnsignedUnion(types) || c.typ.Column == disk.TypeYear
		for i, t := range types {
			if i == 0 || t.Length > c.typ.Length {
				c.typ.Length = t.Length
			}
		}
		// MIN and MAX report the length of a BIGINT. After a NULL, a YEAR(2) shows its century; `panda import` relies on that.
		if c.typ.Column == disk.TypeYear && (c.typ.Length > 4 || isNullLiteral(types[0])) {
			c.typ.Length = 4
		}
	}
	if s.Personality.KeepsPassedTypes() && c.typ.Class() != values.ClassString {
		c.reviseUnion(types)
	}
	return &c.typ, err
}

// isUnsignedUnion reports whether a numeric UNION column is unsigned. The first member decides, unless it is a YEAR,
// which also fits a signed column.
func isUnsignedUnion(types []*values.Type) bool {
	if last := types[len(types)-1]; types[0].Column == disk.TypeYear && !isNullLiteral(last) {
		return last.Unsigned
	}
	return types[0].Unsigned
}

// enumWithNull returns the result type of merging an ENUM or SET with NULL. The result remains an ENUM or SET.
func enumWithNull(types []*values.Type) (*values.Type, bool) {
	for i, t := range types {
		if len(types) == 2 && (t.Column == disk.TypeEnum || t.Column == disk.TypeSet) && isNullLiteral(types[1-i]) {
			kept := *t
			kept.Nullable = true
			return &kept, true
		}
	}
	return nil, false
}

// mergeUnionStrings widens the result for inputs that are not strings, and chooses how ENUM and SET are stored.
func (c *Call) mergeUnionStrings(s *eval.Session, types []*values.Type) {
	members, fixed, bits, numbers := false, false, false, true
	for i, t := range types {
		if i > 0 && t.Column == disk.TypeDouble && t.Name == "" {
			c.typ.Length = max(c.typ.Length, uint32(computedDouble*eval.CollationInfo(c.typ.Collation).CharMax))
		}
		if t.Column == disk.TypeDouble && s.Personality.HasRevisedFunctions() {
			c.typ.Length = max(c.typ.Length, uint32(textLength(t)*eval.CollationInfo(c.typ.Collation).CharMax))
		}
		members = members || t.Column == disk.TypeEnum || t.Column == disk.TypeSet
		fixed = fixed || t.Column == disk.TypeString
		bits = bits || t.Column == disk.TypeBit
		numbers = numbers && t.Coercibility == values.CoercibilityNumeric
		if c.typ.Collation == collation.Binary {
			length := t.ByteLength()
			if t.IsTemporal() || t.Coercibility == values.CoercibilityNumeric { // their text is ASCII
				length = t.CharLength()
			}
			c.typ.Length = max(c.typ.Length, uint32(length))
		}
	}
	switch binary := c.typ.Collation == collation.Binary && c.typ.Coercibility == values.CoercibilityNumeric; {
	case binary && bits: // BIT merged with numbers becomes a binary string
		c.typ.Coercibility = values.CoercibilityImplicit
	case binary: // GREATEST(1, text) does too, but the collation of a later column wins
		c.typ.Coercibility = values.CoercibilityCoercible
	case numbers && collation.IsWide(c.typ.Collation) && slices.ContainsFunc(types, isLatin1): // a derived table's date stays in latin1
		c.typ.Length /= uint32(eval.CollationInfo(c.typ.Collation).CharMax)
		c.typ.Collation, c.typ.Coercibility, c.typ.ASCII = eval.Latin1, values.CoercibilityNumeric, false
	case numbers: // numbers keep numeric coercibility for the next member
		c.typ.Coercibility = values.CoercibilityNumeric
		c.typ.ASCII = eval.CollationInfo(c.typ.Collation).CharMin > 1 // otherwise eval.DerivationOf treats it like any number
	}
	if members && !fixed && c.typ.Column == disk.TypeString {
		c.typ.Column = disk.TypeVarChar
	}
}

func isLatin1(t *values.Type) bool { return t.Collation == eval.Latin1 }

const (
	singleDigits = 6 // FLT_DIG
	beyondDigits = 2 // a sign and a point

	computedDouble = 53 // length of a computed DOUBLE that is merged with strings
)

// mergeUnionDoubles gives a floating-point result fixed decimals if its precision can hold all inputs.
func (c *Call) mergeUnionDoubles(types []*values.Type) {
	if a, b := types[0], types[len(types)-1]; a.Class() == b.Class() && a.Length == b.Length && a.Decimals == b.Decimals && a.Decimals < values.NotFixedDecimals {
		c.typ.Length = a.Length
		return
	}
	whole, digits := 0, eval.DoubleLength-8
	if c.typ.Column == disk.TypeFloat {
		digits = singleDigits
	}
	for _, t := range types {
		length := int(t.Length)
		if t.Class() == values.ClassInt && t.Digits > 0 { // use the number of digits in the literal
			length = int(t.Digits)
		}
		whole = max(whole, length-int(t.Decimals))
	}
	if c.typ.Length = uint32(whole + int(c.typ.Decimals)); c.typ.Decimals >= values.NotFixedDecimals || int(c.typ.Length) > digits+beyondDigits {
		c.typ.Decimals, c.typ.Length = values.NotFixedDecimals, uint32(digits+7)
		if c.typ.Column == disk.TypeFloat {
			c.typ.Length = singleDigits * 2
		}
	}
}

// WithDisplayWidth returns the type that a computed value has in a UNION, where integers have the full width of
// their type.
func WithDisplayWidth(t values.Type) values.Type {
	if n := integerDisplayWidths[t.Column]; n > 0 {
		t.Digits, t.Length = uint8(max(t.Precision(), 1)), n
	}
	return t
}

var integerDisplayWidths = map[disk.Type]uint32{disk.TypeLongLong: 20, disk.TypeInt24: 8, disk.TypeLong: 11, disk.TypeShort: 6, disk.TypeTiny: 4}
