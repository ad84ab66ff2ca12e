package accounts

import (
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Table holds the rows of a grant table as text. It does not change once a Source has returned it. nil is an empty
// table.
type Table struct {
	id         uint64
	columns    map[string]int
	width      int
	password   string // the name of the column Password, in the table's spelling; may be empty
	privileges []int  // the column of each element of privilegeNames; -1: none
	text       strings.Builder
	ends       []int // where each value ends in text
	scratch    []byte

	folding     sync.Once
	folded      *Table   // the table as FoldNames shows it
	respellings []Change // in such a table, the changes that make the stored rows equal to it
}

var lastTableID atomic.Uint64

// NewTable returns a table without rows.
func NewTable(columns []string) *Table {
	t := &Table{id: lastTableID.Add(1), columns: map[string]int{}, width: len(columns)}
	for i, name := range columns {
		if t.columns[name] = i; strings.EqualFold(name, "Password") {
			t.password = name
		}
	}
	for _, p := range privilegeNames {
		at, ok := t.columns[p.column]
		if !ok {
			at = -1
		}
		t.privileges = append(t.privileges, at)
	}
	return t
}

// Add appends a row.
func (t *Table) Add(row []values.Value) {
	t.scratch = t.scratch[:0]
	for i := range row {
		t.scratch = append(row[i].Text(t.scratch), 0)
		t.ends = append(t.ends, t.text.Len()+len(t.scratch))
	}
	t.text.Grow(len(t.scratch))
	t.text.Write(t.scratch)
}

// Text returns all values, each followed by a zero byte.
func (t *Table) Text() string {
	if t == nil {
		return ""
	}
	return t.text.String()
}

func (t *Table) identity() uint64 {
	if t == nil {
		return 0
	}
	return t.id
}

func (t *Table) count() int {
	if t == nil || t.width == 0 {
		return 0
	}
	return len(t.ends) / t.width
}

func (t *Table) record(i int) record { return record{t, i * t.width} }

// A record is a row of a Table.
type record struct {
	table *Table
	first int // the index of its first value
}

func (r record) at(column int) string {
	i, start := r.first+column, 0
	if i > 0 {
		start = r.table.ends[i-1]
	}
	return r.table.text.String()[start : r.table.ends[i]-1]
}

func (r record) has(column string) bool {
	_, ok := r.table.columns[column]
	return ok
}

// get returns a column's value, or "" if the table lacks the column.
func (r record) get(column string) string {
	if at, ok := r.table.columns[column]; ok {
		return r.at(at)
	}
	return ""
}

func (r record) number(column string) uint32 {
	n, _ := strconv.ParseUint(r.get(column), 10, 32)
	return uint32(n)
}

func (r record) name(prefix string) Name { return NewName(r.get(prefix+"USER"), r.get(prefix+"HOST")) }

func (r record) access() (p Privileges) {
	for i, column := range r.table.privileges {
		if column >= 0 {
			if value := r.at(column); value == "Y" || value == "y" {
				p |= 1 << i
			}
		}
	}
	return p
}
