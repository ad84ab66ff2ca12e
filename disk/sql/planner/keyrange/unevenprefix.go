package keyrange

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
)

// A prefix index truncates values after a number of characters. In an uneven collation, equal strings can have
// different numbers of characters, as 'Strauß' and 'Strauss' do. A value and a bound may then be truncated at different
// places, so that the truncated value is outside the truncated bound although the whole value is inside.

// lengthRatioMax is the assumed limit on the ratio between the lengths of two equal strings. A ligature equals up to
// three letters, and a letter can have two combining accents.
const lengthRatioMax = 4

// isUneven reports whether a collation has characters that sort as several characters, or are ignored in sorting.
func isUneven(id uint16) bool {
	info, ok := collation.Lookup(id)
	if !ok {
		return false
	}
	if strings.Contains(info.Name, "czech") || strings.Contains(info.Name, "thai") || collation.IsNoPad(id) && !info.BinaryOrder() {
		return true
	}
	charset := collation.CharsetOf(id)
	sharp, hasSharp := charset.Encode('ß')
	s, _ := charset.Encode('s')
	return hasSharp && collation.Comparer(id)(sharp, slices.Concat(s, s)) == 0
}

// widen returns a bound for an inequality on an uneven prefix. It keeps only the leading characters of `stored` that
// the index is certain to contain for every value. It returns false if that gives no valid bound.
func (b *Builder) widen(p *Part, stored []byte, isUpper bool) ([]byte, bool) {
	id := p.Definition.Collation
	short := collation.CharsetOf(id).Prefix(stored, p.Prefix/lengthRatioMax)
	switch {
	case collation.IsNoPad(id) && id != collation.Unicode900: // a later letter can outweigh an accent, or end a contraction
		return stored, false
	case len(short) == len(stored):
		return stored, true
	case !isUpper:
		return short, p.compare(short, stored) <= 0
	}
	at := len(b.memory)
	b.memory = append(append(b.memory, short...), collation.Last(id)...)
	bound := slices.Clip(b.memory[at:])
	return bound, p.compare(bound, stored) > 0
}
