package jsondoc

import (
	"bytes"
	"cmp"
	"hash/crc32"
	"math"
	"math/big"
	"slices"
	"strconv"
)

// rank returns the value's position in the order of kinds. All numeric kinds have the same rank.
func (v Value) rank() Kind {
	if k := v.Kind(); k < Int || k > Decimal {
		return k
	}
	return Int
}

// Compare orders two values as MySQL's comparison operators do.
func Compare(a, b Value) int {
	if c := cmp.Compare(a.rank(), b.rank()); c != 0 {
		return c
	}
	switch a.rank() {
	case Null:
		return 0
	case Int:
		return compareNumbers(a, b)
	case String:
		return bytes.Compare(a.Bytes(), b.Bytes())
	case Bool:
		return cmp.Compare(b.data[0], a.data[0])
	case Date, Time, DateTime:
		return cmp.Compare(a.Packed(), b.Packed())
	case Opaque:
		return cmp.Or(cmp.Compare(a.data[0], b.data[0]), bytes.Compare(a.Bytes(), b.Bytes()))
	}
	sizes, named := cmp.Compare(a.Len(), b.Len()), a.Kind() == Object
	if named && sizes != 0 {
		return sizes
	}
	for i := range min(a.Len(), b.Len()) {
		if named && !bytes.Equal(a.Key(i), b.Key(i)) {
			return bytes.Compare(a.Key(i), b.Key(i))
		}
		if c := Compare(a.At(i), b.At(i)); c != 0 {
			return c
		}
	}
	return sizes
}

// Hash returns the same number for values that Compare finds equal.
func (v Value) Hash() uint64 {
	switch v.rank() {
	case Null:
		return 0
	case Int:
		if x := v.nearestDouble(); x != 0 { // -0 equals 0
			return math.Float64bits(x)
		}
		return 0
	case String, Opaque:
		return uint64(crc32.ChecksumIEEE(v.Bytes()))
	case Bool:
		return uint64(v.data[0])
	case Date, Time, DateTime:
		return uint64(v.Packed())
	}
	hash := uint64(v.Len())
	for i := range v.Len() {
		hash = (hash ^ hash>>32 ^ v.At(i).Hash()) * 0x9e3779b97f4a7c15
	}
	return hash
}

func (v Value) nearestDouble() float64 {
	switch v.Kind() {
	case Int:
		return float64(v.Int())
	case Uint:
		return float64(uint64(v.Int()))
	case Double:
		return v.Double()
	}
	x, _ := strconv.ParseFloat(string(v.AppendText(nil)), 64)
	return x
}

func compareNumbers(a, b Value) int {
	switch k, l := a.Kind(), b.Kind(); {
	case k == Double && l == Double:
		return cmp.Compare(a.Double(), b.Double())
	case k == Int && l == Int:
		return cmp.Compare(a.Int(), b.Int())
	case k <= Uint && l <= Uint && (k == l || a.Int() >= 0 && b.Int() >= 0):
		return cmp.Compare(uint64(a.Int()), uint64(b.Int()))
	case k == Double && l == Int && b.Int() == int64(int32(b.Int())):
		return cmp.Compare(a.Double(), float64(b.Int()))
	}
	var x, y big.Rat // a DOUBLE counts as its shortest decimal form
	x.SetString(string(a.AppendText(nil)))
	y.SetString(string(b.AppendText(nil)))
	return x.Cmp(&y)
}

// Contains implements JSON_CONTAINS.
func (v Value) Contains(part Value) bool {
	switch {
	case v.Kind() == Array:
		return v.containsAll(part.Elements())
	case v.Kind() == Object && part.Kind() == Object:
		for i := range part.Len() {
			if at, found := v.Find(part.Key(i)); !found || !v.At(at).Contains(part.At(i)) {
				return false
			}
		}
		return true
	}
	return Compare(v, part) == 0
}

// containsAll reports whether each wanted value is an element of the array v, or is contained in one of its elements.
func (v Value) containsAll(wanted []Member) bool {
	var scalars, containers []Value
	for i := range v.Len() {
		if element := v.At(i); element.IsContainer() {
			containers = append(containers, element)
		} else {
			scalars = append(scalars, element)
		}
	}
	slices.SortFunc(scalars, Compare)
	for _, w := range wanted {
		_, found := slices.BinarySearchFunc(scalars, w.Value, Compare)
		if !found && !slices.ContainsFunc(containers, func(c Value) bool { return c.Contains(w.Value) }) {
			return false
		}
	}
	return true
}

// Overlaps implements JSON_OVERLAPS.
func Overlaps(a, b Value) bool {
	if a.Kind() == Object && b.Kind() == Object {
		return slices.ContainsFunc(a.Members(), func(m Member) bool {
			at, found := b.Find(m.Key)
			return found && Compare(m.Value, b.At(at)) == 0
		})
	}
	sorted, byValue := b.Elements(), func(m, n Member) int { return Compare(m.Value, n.Value) }
	slices.SortFunc(sorted, byValue)
	return slices.ContainsFunc(a.Elements(), func(m Member) bool {
		_, found := slices.BinarySearchFunc(sorted, m, byValue)
		return found
	})
}
