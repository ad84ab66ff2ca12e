package memory

import (
	"bytes"
	"math"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// A compareFunc compares two values that are not NULL.
type compareFunc func(a, b []byte) int

func compareFuncFor(c *disk.Column) compareFunc {
	switch {
	case c.Type == disk.TypeFloat:
		return func(a, b []byte) int { return compareNumbers(decodeFloat(a), decodeFloat(b)) }
	case c.Type == disk.TypeDouble:
		return func(a, b []byte) int { return compareNumbers(decodeDouble(a), decodeDouble(b)) }
	case c.Type.IsString() && c.IsText():
		return compareFunc(collation.StoredComparer(c.Collation, c.Type == disk.TypeString))
	}
	return bytes.Compare
}

func decodeFloat(b []byte) float64 {
	return float64(math.Float32frombits(uint32(disk.FormRow.Uint(b))))
}
func decodeDouble(b []byte) float64 { return math.Float64frombits(disk.FormRow.Uint(b)) }

func compareNumbers(a, b float64) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}

// An indexKey describes the key of an index: its columns, their comparisons and their prefix lengths.
type indexKey struct {
	columns     []int
	compares    []compareFunc
	prefix      []int // in bytes; 0 for the whole column
	charsets    []*collation.Charset
	unique      bool
	newestFirst bool // equal keys are returned newest first, as by MEMORY's hash indexes
}

func newIndexKey(t *disk.Table, x *disk.Index) *indexKey {
	const btree = 1
	k := &indexKey{unique: x.Unique, newestFirst: t.Kind() == disk.Memory && x.Algorithm != btree}
	for _, p := range x.Parts {
		c := &t.Columns[p.Column]
		k.columns = append(k.columns, p.Column)
		k.compares = append(k.compares, compareFuncFor(c))
		prefix := 0
		if p.Prefix {
			prefix = p.Length
		}
		k.prefix = append(k.prefix, prefix)
		id := uint16(collation.Binary)
		if c.IsText() {
			id = c.Collation
		}
		k.charsets = append(k.charsets, collation.CharsetOf(id))
	}
	return k
}

// An indexEntry is a row in an index, or a search bound: a key prefix that sorts before or after all rows that begin
// with it.
type indexEntry struct {
	*record
	parts int // key parts of a bound; 0 for a row
	after bool
}

// compare orders entries by key, with NULL first, and equal keys by row number.
func (k *indexKey) compare(a, b indexEntry) int {
	n := len(k.columns)
	if a.parts > 0 {
		n = min(n, a.parts)
	}
	if b.parts > 0 {
		n = min(n, b.parts)
	}
	for i := range n {
		if c := k.comparePart(i, a.values[k.columns[i]], b.values[k.columns[i]]); c != 0 {
			return c
		}
	}
	switch {
	case a.parts > 0 && b.parts > 0:
		return 0
	case a.parts > 0:
		return signOf(a.after)
	case b.parts > 0:
		return -signOf(b.after)
	case a.number == b.number:
		return 0
	}
	return signOf((a.number > b.number) != k.newestFirst)
}

func signOf(after bool) int {
	if after {
		return 1
	}
	return -1
}

func (k *indexKey) comparePart(i int, x, y []byte) int {
	switch {
	case x == nil && y == nil:
		return 0
	case x == nil:
		return -1
	case y == nil:
		return 1
	}
	if n := k.prefix[i]; n > 0 {
		x, y = k.charsets[i].Prefix(x, n), k.charsets[i].Prefix(y, n)
	}
	return k.compares[i](x, y)
}

// hasNull reports whether a key part is NULL, in which case a unique index allows duplicates.
func (k *indexKey) hasNull(r *record) bool {
	for _, c := range k.columns {
		if r.values[c] == nil {
			return true
		}
	}
	return false
}
