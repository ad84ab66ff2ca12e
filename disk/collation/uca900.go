package collation

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"vitess.io/vitess/go/mysql/collations"
	"vitess.io/vitess/go/mysql/collations/colldata"
)

// Unicode900 is utf8mb4_0900_ai_ci, the default collation of MySQL 8. It has the lowest number of the 0900 collations.
const Unicode900 = 255

const (
	unicode900CaseSensitive   = 278 // utf8mb4_0900_as_cs
	unicode900AccentSensitive = 305 // utf8mb4_0900_as_ci
)

// IsNoPad reports whether trailing spaces count in a collation of text. They do in the 0900 collations.
func IsNoPad(id uint16) bool { return id >= Unicode900 && int(id) < len(table) }

// isUntailored900 reports whether a collation has the order of Unicode 9.0 without the rules of a language. Such a
// collation has no contractions.
func isUntailored900(id uint16) bool {
	return id == Unicode900 || id == unicode900CaseSensitive || id == unicode900AccentSensitive
}

// A uca900 orders by version 9.0 of the Unicode collation algorithm. vitess does the work, except for ASCII.
type uca900 struct {
	known       colldata.Collation
	primaryOnly bool        // accents and case do not count
	ascii       [256]uint16 // primary weights; 0 for the bytes that are left to vitess
}

var uca900s [len(table)]atomic.Pointer[uca900]

func uca900Of(id uint16) *uca900 {
	if u := uca900s[id].Load(); u != nil {
		return u
	}
	u := &uca900{known: colldata.Lookup(collations.ID(id)), primaryOnly: id == Unicode900}
	if isUntailored900(id) {
		for c := range byte(utf8.RuneSelf) {
			if w := appendWeights(nil, u.known.WeightString(nil, []byte{c}, 0)); len(w) > 0 {
				u.ascii[c] = w[0]
			}
		}
	}
	uca900s[id].Store(u)
	return u
}

func (u *uca900) compare(a, b []byte) int {
	i, n := 0, min(len(a), len(b))
	if u.primaryOnly {
		i = alike(a, b)
	}
	for ; i < n; i++ {
		x, y := u.ascii[a[i]], u.ascii[b[i]]
		if x == 0 || y == 0 {
			break
		}
		if x != y {
			return int(x) - int(y)
		}
	}
	if i == n && (i < len(a) && u.ascii[a[i]] != 0 || i < len(b) && u.ascii[b[i]] != 0) {
		return cmp.Compare(len(a), len(b))
	}
	if u.primaryOnly {
		a, b = a[i:], b[i:]
	}
	if bytes.Equal(a, b) {
		return 0
	}
	return u.known.Collate(a, b, false)
}

var weightBuffers = sync.Pool{New: func() any { return new([]byte) }}

const weightBufferBytesMax = 64 << 10 // a larger buffer is not reused

// hash adds the weights of a string to an FNV-1a hash.
func (u *uca900) hash(h uint64, text []byte) uint64 {
	if u.primaryOnly {
		for ; len(text) > 0 && u.ascii[text[0]] != 0; text = text[1:] {
			h = (h ^ uint64(u.ascii[text[0]])) * fnvPrime
		}
		if len(text) == 0 {
			return h
		}
	}
	buffer := weightBuffers.Get().(*[]byte)
	*buffer = u.known.WeightString((*buffer)[:0], text, 0)
	for w := *buffer; len(w) >= 2; w = w[2:] {
		h = (h ^ (uint64(w[0])<<8 | uint64(w[1]))) * fnvPrime
	}
	if cap(*buffer) <= weightBufferBytesMax {
		weightBuffers.Put(buffer)
	}
	return h
}

// PrefixMatcher returns a function that reports whether a text begins with a prefix, for an accent-sensitive 0900
// collation. Such a collation compares all letters before any accent, so the matches form no range. For other
// collations it returns nil.
func PrefixMatcher(id uint16) func(text, prefix []byte) bool {
	if info, _ := Lookup(id); !strings.Contains(info.Name, "_0900_as_") {
		return nil
	}
	known := uca900Of(id).known
	return func(text, prefix []byte) bool { return known.Collate(text, prefix, true) == 0 }
}

// StoredComparer is Comparer for the stored values of a column. `padded` says that the column is a CHAR, whose trailing
// spaces are not part of the value.
func StoredComparer(id uint16, padded bool) Compare {
	compare := Comparer(id)
	if !padded || !IsNoPad(id) {
		return compare
	}
	return func(a, b []byte) int { return compare(bytes.TrimRight(a, " "), bytes.TrimRight(b, " ")) }
}

// Abbreviator returns a function that maps the strings of Unicode900 to numbers, so that a smaller number means a smaller
// string. Each byte is the rank of a weight. The weights of ASCII have odd ranks. Any other weight has the even rank
// between its neighbours, and ends the number.
func Abbreviator() func(text []byte) uint64 {
	u := uca900Of(Unicode900)
	sorted := slices.Compact(slices.Sorted(slices.Values(u.ascii[:])))
	return func(text []byte) (n uint64) {
		buffer := weightBuffers.Get().(*[]byte)
		defer weightBuffers.Put(buffer)
		*buffer = u.known.WeightString((*buffer)[:0], text, 0)
		for w, shift := *buffer, 56; len(w) >= 2 && shift >= 0; w, shift = w[2:], shift-8 {
			at, found := slices.BinarySearch(sorted, uint16(w[0])<<8|uint16(w[1]))
			if !found {
				return n | uint64(2*at)<<shift
			}
			n |= uint64(2*at+1) << shift
		}
		return n
	}
}
