package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/planner/keyrange"
)

// isStored reports whether an engine holds the table's rows, which is not so for a derived table or a view.
func (t *Table) isStored() bool { return t.Derived == nil && t.Source != nil && t.Source.Rows != nil }

// isVirtual reports whether the rows are generated when they are read. The indexes of such a table have no order.
func (t *Table) isVirtual() bool {
	_, virtual := t.Source.Rows.(disk.VirtualTable)
	return virtual
}

func (t *Table) isClustered() bool { return t.isStored() && t.Table.Transactional() }

// isIndexed reports whether a column is a part of some index.
func (t *Table) isIndexed(column int) bool {
	for i := range t.Table.Indexes {
		for _, p := range t.Table.Indexes[i].Parts {
			if p.Column == column {
				return t.isStored()
			}
		}
	}
	return false
}

// isHashIndex reports whether an index is unordered and finds rows only by complete keys.
func (t *Table) isHashIndex(x *disk.Index) bool {
	const btree = 1
	return t.Table.Kind() == disk.Memory && x.Algorithm != btree && !t.isVirtual()
}

// canScanReverse reports whether the table's indexes can be read in descending order.
func (t *Table) canScanReverse() bool {
	_, ok := t.Source.Rows.(disk.ReverseScanner)
	return ok
}

// clusteredIndex returns the index whose leaves are the table's rows, or -1.
func (t *Table) clusteredIndex() int {
	if !t.isClustered() {
		return -1
	}
	return t.Table.KeyIndex()
}

// primaryKey returns the table's PRIMARY KEY, or nil.
func (t *Table) primaryKey() *disk.Index {
	if at := slices.IndexFunc(t.Table.Indexes, func(x disk.Index) bool { return x.Primary() }); at >= 0 {
		return &t.Table.Indexes[at]
	}
	return nil
}

// PrimaryKeyColumns returns the columns of the table's primary key.
func (t *Table) PrimaryKeyColumns() []int {
	if x := t.primaryKey(); x != nil {
		return indexColumns(x)
	}
	return nil
}

// extendedParts returns the parts by which an index orders its entries. In InnoDB they end with the primary key. The
// result `unique` reports that no two rows have the same values in these parts.
func (t *Table) extendedParts(x *disk.Index) (parts []disk.KeyPart, unique bool) {
	primary := t.primaryKey()
	if !t.isClustered() || primary == nil || primary == x || slices.ContainsFunc(primary.Parts, func(p disk.KeyPart) bool { return p.Prefix }) {
		return x.Parts, x.Unique && !slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool { return t.Table.Columns[p.Column].Nullable() })
	}
	parts = slices.Clip(x.Parts)
	for _, p := range primary.Parts {
		if !hasWholeColumn(x.Parts, p.Column) {
			parts = append(parts, p)
		}
	}
	return parts, true
}

func hasWholeColumn(parts []disk.KeyPart, column int) bool {
	return slices.ContainsFunc(parts, func(p disk.KeyPart) bool { return p.Column == column && !p.Prefix })
}

// keyParts returns the parts of an index that conditions can restrict.
func (t *Table) keyParts(x *disk.Index) []keyrange.Part {
	parts := x.Parts
	if !x.Unique {
		parts, _ = t.extendedParts(x)
	}
	made := make([]keyrange.Part, len(parts))
	for i, p := range parts {
		made[i] = keyrange.NewPart(t.Table, p, t.form())
	}
	return made
}

// hintsAllow reports whether USE, FORCE and IGNORE INDEX permit an index for a purpose: "join", "order by" or
// "group by". A disabled or invisible index is never permitted.
func (t *Table) hintsAllow(x *disk.Index, purpose string) bool {
	listed, used := false, false
	for _, h := range t.hints {
		if h.For != "" && h.For[0] != purpose[0] {
			continue
		}
		named := slices.ContainsFunc(h.Names, func(n string) bool { return sameName(n, x.Name) })
		if h.Ignore && named {
			return false
		}
		listed, used = listed || !h.Ignore, used || !h.Ignore && named
	}
	return (used || !listed) && !x.Invisible && !t.Source.IsDisabled(x)
}

// canSearch reports whether the optimizer may find rows through an index.
func (t *Table) canSearch(x *disk.Index) bool {
	return x.Ordered() && t.isStored() && t.hintsAllow(x, "join")
}

func (t *Table) forcesIndex() bool {
	return slices.ContainsFunc(t.hints, func(h ast.IndexHint) bool { return h.Force })
}

// IsCoveringIndex reports whether an index contains every column that is read from the table. An InnoDB index also
// contains the primary key; a MEMORY index holds only row positions.
func (t *Table) IsCoveringIndex(x *disk.Index) bool {
	if t.Table.Kind() == disk.Memory {
		return false
	}
	primary := t.primaryKey()
	for i, used := range t.Used {
		if used && !hasWholeColumn(x.Parts, i) && !(t.isClustered() && primary != nil && hasWholeColumn(primary.Parts, i)) {
			return false
		}
	}
	return true
}

// shortestCoveringIndex returns the covering index that a full scan reads instead of the rows, or -1. MySQL does the
// same, and applications rely on the resulting row order.
func (t *Table) shortestCoveringIndex() int {
	if !t.isStored() || t.isVirtual() || t.scansRows {
		return -1
	}
	best, primary := -1, -1
	for i := range t.Table.Indexes {
		switch x := &t.Table.Indexes[i]; {
		case !t.canSearch(x) || !t.IsCoveringIndex(x):
		case x.Primary() && t.isClustered():
			primary = i
		case best < 0 || x.Length < t.Table.Indexes[best].Length:
			best = i
		}
	}
	switch {
	case primary < 0 || best >= 0 && len(t.Table.Indexes[best].Parts) < len(t.Table.Columns): // otherwise the table is no larger than the index
		return best
	case len(t.Table.Partitions) > 0: // a partitioned table is not stored in primary key order
		return primary
	}
	return -1
}

func indexColumns(x *disk.Index) (columns []int) {
	for _, p := range x.Parts {
		columns = append(columns, p.Column)
	}
	return columns
}
