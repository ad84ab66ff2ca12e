package eval

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// integerRank orders the integer types by size.
var integerRank = map[disk.Type]int{disk.TypeYear: 1, disk.TypeTiny: 2, disk.TypeShort: 3, disk.TypeInt24: 4, disk.TypeLong: 5, disk.TypeLongLong: 6}

// MergeTypes returns the type that can hold values of both types, as CASE and UNION choose it.
func MergeTypes(a, b disk.Type) disk.Type {
	a, b = enumAsString(a), enumAsString(b)
	if a == b {
		return a
	}
	if a == disk.TypeLongLong && b == disk.TypeFloat {
		return disk.TypeDouble
	}
	if a == disk.TypeNull {
		return b
	}
	if b == disk.TypeNull {
		return a
	}
	if a.IsBlob() || b.IsBlob() {
		return mergeBlobs(a, b)
	}
	if a == disk.TypeYear && b == disk.TypeTiny || a == disk.TypeTiny && b == disk.TypeYear { // neither type can hold all values of the other
		return disk.TypeShort
	}
	if integerRank[a] > 0 && integerRank[b] > 0 {
		if integerRank[a] > integerRank[b] {
			return a
		}
		return b
	}
	if mergesAsDates(a) && mergesAsDates(b) {
		return disk.TypeDateTime
	}
	if merged, ok := mergeNumbers(a, b); ok {
		return merged
	}
	if a == disk.TypeString && !isVarying(b) || b == disk.TypeString && !isVarying(a) {
		return disk.TypeString
	}
	return disk.TypeVarChar
}

// enumAsString maps ENUM and SET to the type that they have when merged with others.
func enumAsString(t disk.Type) disk.Type {
	if t == disk.TypeEnum || t == disk.TypeSet {
		return disk.TypeString
	}
	return t
}

func isVarying(t disk.Type) bool {
	return t == disk.TypeVarChar || t == disk.TypeVarString
}

func mergesAsDates(t disk.Type) bool {
	return t == disk.TypeDate || t == disk.TypeDateTime || t == disk.TypeTimestamp || t == disk.TypeTime
}

func mergeNumbers(a, b disk.Type) (disk.Type, bool) {
	if integerRank[a] > 0 {
		a, b = b, a
	}
	whole := integerRank[b] > 0
	switch {
	case a == disk.TypeDouble && (whole || b == disk.TypeFloat || b == disk.TypeDecimal),
		b == disk.TypeDouble && (a == disk.TypeFloat || a == disk.TypeDecimal),
		a == disk.TypeFloat && (b == disk.TypeLong || b == disk.TypeDecimal),
		a == disk.TypeDecimal && b == disk.TypeFloat:
		return disk.TypeDouble, true
	case a == disk.TypeFloat && whole:
		return disk.TypeFloat, true
	case a == disk.TypeDecimal && whole:
		return disk.TypeDecimal, true
	}
	return 0, false
}

var blobRank = map[disk.Type]int{disk.TypeTinyBlob: 1, disk.TypeBlob: 2, disk.TypeMediumBlob: 3, disk.TypeLongBlob: 4}

func mergeBlobs(a, b disk.Type) disk.Type {
	switch {
	case a == disk.TypeJSON || b == disk.TypeJSON:
		return disk.TypeLongBlob
	case a == disk.TypeGeometry || b == disk.TypeGeometry:
		if blobRank[a]+blobRank[b] == 0 {
			return disk.TypeVarChar
		}
		return disk.TypeBlob
	case blobRank[a] > blobRank[b]:
		return a
	}
	return b
}

// MergeClasses returns the class of a result that may be any of several values.
func MergeClasses(types ...*values.Type) values.Class {
	class, unsigned, first := values.ClassString, false, true
	for _, t := range types {
		if t.Column == disk.TypeNull {
			continue
		}
		k := t.Class()
		switch {
		case first:
			class, unsigned, first = k, t.Unsigned, false
		case class == values.ClassString || k == values.ClassString:
			class = values.ClassString
		case class == values.ClassDouble || k == values.ClassDouble:
			class = values.ClassDouble
		case class == values.ClassDecimal || k == values.ClassDecimal || unsigned != t.Unsigned:
			class = values.ClassDecimal
		}
	}
	return class
}

// ConvertValue converts a value from one type to another.
func (ctx *Context) ConvertValue(v values.Value, from, to *values.Type) values.Value {
	if v.IsNull() {
		return v
	}
	if from.Column == disk.TypeBit && to.Column != disk.TypeBit && to.Coercibility == values.CoercibilityNumeric && !to.VariableScale {
		d := v.Decimal()
		d = d.Round(int(to.Decimals % values.NotFixedDecimals))
		v = values.OfString(d.AppendText(ctx.Buffer(numberBytes)))
	}
	class := to.Class()
	switch {
	case to.Column.IsInteger() && class != values.ClassDecimal && class != values.ClassDouble:
		class = values.ClassInt
	case to.VariableScale && from.Column == disk.TypeBit && to.Column.IsString():
		class = values.ClassString
	}
	switch class {
	case values.ClassInt:
		n, _, _ := v.ToInteger()
		return values.OfInteger(n, to.Unsigned)
	case values.ClassDecimal:
		if v.Kind != values.DecimalKind {
			return ctx.NewDecimal(ctx.ToDecimal(&v))
		}
		if to.VariableScale && !from.VariableScale {
			v.SetDisplayScale(from.Decimals)
		}
		return v
	case values.ClassDouble:
		return values.OfDouble(ctx.ToDouble(&v))
	}
	if v.Kind == values.String && (!v.IsEnum() || to.VariableScale) || v.IsTemporal() {
		return v
	}
	return values.OfString(ctx.ToString(&v, from))
}

// ClassType returns the type of a result when only its class is known.
func ClassType(k values.Class, bytes int) disk.Type {
	switch k {
	case values.ClassInt:
		return disk.TypeLongLong
	case values.ClassDecimal:
		return disk.TypeDecimal
	case values.ClassDouble:
		return disk.TypeDouble
	}
	return StringTypeFor(bytes)
}
