package innodb

import (
	"bytes"
	"slices"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// InnoDB's hidden columns.
const (
	columnRowID = -1 - iota // only if no index can serve as the primary key
	columnTrxID
	columnRollPointer
)

// fixedMax is the length above which a fixed-length column is stored as variable-length (DICT_MAX_FIXED_COL_LEN).
const fixedMax = 768

// A field is one field of an index record.
type field struct {
	column    int // a table column, or one of the hidden columns
	prefix    int // prefix length in bytes; 0: the whole value
	compare   compareFunc
	isInteger bool // its bytes sort in numeric order
	page.Field
}

// An index describes a B-tree: its root and the fields of its records.
type index struct {
	name          string
	id            uint64
	root          uint32
	clustered     bool
	fields        []field
	compact       bool // the record format; known only for a writable table
	keyFieldCount int  // fields that identify a record and appear in node pointers
	nulls         int
	intKeyBytes   int          // size of the first field if it is an integer, else 0
	intKeyFields  int          // leading key fields that are integers, of which only the first may be NULL
	keyLayout     *page.Layout // the key fields, by field position
	columnLayout  *page.Layout // all fields, by table column
	fieldLayout   *page.Layout // all fields, by field position
	lastLayout    atomic.Pointer[cachedLayout]
	stats         atomic.Pointer[indexStats]
}

// A compareFunc orders two values that are not NULL.
type compareFunc func(a, b []byte) int

// fieldStorage returns how a column, or its first `prefix` bytes, is stored in records. A prefix of 0 means the whole
// column.
func fieldStorage(c *disk.Column, prefix int) page.Field {
	f := page.Field{Nullable: c.Nullable(), Target: -1}
	switch {
	case c.Type.IsBlob():
		f.Wide = true
	case c.Type == disk.TypeVarChar || c.Type == disk.TypeVarString || c.Type == disk.TypeOldDecimal:
		f.Wide = c.Length > 255
	case c.Type == disk.TypeString:
		f.Wide = c.Length > 255
		info, _ := collation.Lookup(c.Collation)
		if info.CharMin == info.CharMax && (c.Length <= fixedMax || prefix > 0 && prefix <= fixedMax) {
			f.Fixed = c.Length
		}
		f.Null = c.Length
	default:
		f.Fixed = c.ValueBytes()
		f.Null = f.Fixed
	}
	return f
}

func newField(t *disk.Table, column, prefix int) field {
	c := &t.Columns[column]
	f := field{column: column, prefix: prefix, compare: ColumnComparer(c), isInteger: c.Type.IsInteger(), Field: fieldStorage(c, prefix)}
	if prefix > 0 && f.Fixed > prefix {
		f.Fixed = prefix
	}
	if prefix > 0 && f.Null > prefix {
		f.Null = prefix
	}
	return f
}

func systemField(column, bytesCount int) field {
	return field{column: column, compare: bytes.Compare, Field: page.Field{Fixed: bytesCount, Target: -1}}
}

// keyFields returns the fields of an index in the table definition.
func keyFields(t *disk.Table, x *disk.Index) (fields []field) {
	for _, p := range x.Parts {
		prefix := 0
		if p.Prefix {
			prefix = p.Length
		}
		fields = append(fields, newField(t, p.Column, prefix))
	}
	return fields
}

// clusteredIndex returns the index that stores the rows.
func clusteredIndex(t *disk.Table) *index {
	x := &index{name: "GEN_CLUST_INDEX", clustered: true}
	if key := ClusteredKey(t); key >= 0 {
		x.name = t.Indexes[key].Name
		x.fields = keyFields(t, &t.Indexes[key])
	} else {
		x.fields = []field{systemField(columnRowID, 6)}
	}
	x.keyFieldCount = len(x.fields)
	x.fields = append(x.fields, systemField(columnTrxID, 6), systemField(columnRollPointer, 7))
	for i := range t.Columns {
		if !x.hasColumn(i) {
			x.fields = append(x.fields, newField(t, i, 0))
		}
	}
	x.buildLayouts()
	return x
}

// secondaryIndex returns a secondary index. Its records end with those fields of the clustered key that are not already
// in the index.
func secondaryIndex(t *disk.Table, key int, clustered *index) *index {
	x := &index{name: t.Indexes[key].Name, fields: keyFields(t, &t.Indexes[key])}
	for _, f := range clustered.fields[:clustered.keyFieldCount] {
		if !x.hasColumn(f.column) {
			x.fields = append(x.fields, f)
		}
	}
	x.keyFieldCount = len(x.fields)
	x.buildLayouts()
	return x
}

// hasColumn reports whether the index holds a complete column, not just a prefix.
func (x *index) hasColumn(column int) bool {
	for _, f := range x.fields {
		if f.column == column && f.prefix == 0 {
			return true
		}
	}
	return false
}

func (x *index) buildLayouts() {
	for _, f := range x.fields {
		if f.Nullable {
			x.nulls++
		}
	}
	keys := make([]page.Field, x.keyFieldCount)
	for i := range keys {
		keys[i] = x.fields[i].Field
		keys[i].Target = i
	}
	x.keyLayout = page.NewLayout(keys, x.nulls)
	if f := &x.fields[0]; f.isInteger {
		x.intKeyBytes = f.Fixed
	}
	for x.intKeyFields < x.keyFieldCount && x.fields[x.intKeyFields].isInteger && (x.intKeyFields == 0 || !x.fields[x.intKeyFields].Nullable) {
		x.intKeyFields++
	}
	x.columnLayout = x.makeLayout(nil)
	x.fieldLayout = x.layoutOfAll(false)
}

// layout returns a Layout that parses the wanted columns (nil: all) into their positions in the table.
func (x *index) layout(wanted []bool) *page.Layout {
	if wanted == nil {
		return x.columnLayout
	}
	if last := x.lastLayout.Load(); last != nil && slices.Equal(last.wanted, wanted) {
		return last.layout
	}
	made := &cachedLayout{slices.Clone(wanted), x.makeLayout(wanted)}
	x.lastLayout.Store(made)
	return made.layout
}

// A cachedLayout is the most recently built layout; repeated lookups ask for the same columns.
type cachedLayout struct {
	wanted []bool
	layout *page.Layout
}

func (x *index) makeLayout(wanted []bool) *page.Layout {
	fields := make([]page.Field, len(x.fields))
	for i, f := range x.fields {
		fields[i] = f.Field
		if f.column >= 0 && f.prefix == 0 && (wanted == nil || wanted[f.column]) {
			fields[i].Target = f.column
		}
	}
	return page.NewLayout(fields, x.nulls)
}

// truncateBound turns a scan bound into a search key by cutting its values to the index's prefix lengths.
func (x *index) truncateBound(t *disk.Table, bound [][]byte) [][]byte {
	bound = bound[:min(len(bound), x.keyFieldCount)]
	whole := true
	for i := range bound {
		whole = whole && x.fields[i].prefix == 0
	}
	if whole {
		return bound
	}
	cut := make([][]byte, len(bound))
	for i := range cut {
		cut[i] = x.fields[i].truncate(t, bound[i])
	}
	return cut
}

func (f *field) truncate(t *disk.Table, value []byte) []byte {
	if f.prefix == 0 || f.column < 0 || value == nil {
		return value
	}
	return collation.CharsetOf(prefixCollation(&t.Columns[f.column])).Prefix(value, f.prefix)
}

func prefixCollation(c *disk.Column) uint16 {
	if c.IsText() {
		return c.Collation
	}
	return collation.Binary
}

// compareKey compares a record's key with a search key, which may be a prefix.
func (x *index) compareKey(record, key [][]byte) int {
	first := 0
	for ; first < len(key) && x.fields[first].isInteger; first++ {
		if c := compareIntegers(record[first], key[first]); c != 0 {
			return c
		}
	}
	for i := first; i < len(key); i++ {
		have, want := record[i], key[i]
		switch {
		case have == nil && want == nil:
			continue
		case have == nil:
			return -1
		case want == nil:
			return 1
		}
		if c := x.fields[i].compare(have, want); c != 0 {
			return c
		}
	}
	return 0
}
