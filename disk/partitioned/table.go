package partitioned

import (
	"errors"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
)

// A Table stores its rows in other tables. Without parts it represents a table that has no data files.
type Table struct {
	table      *disk.Table
	parts      []disk.OpenTable
	all        []int                                       // the numbers of all parts
	union      *frm.Union                                  // nil unless it is a MERGE table
	openErr    error                                       // the reason why the table cannot be used
	route      func(values [][]byte) (part int, err error) // nil if rows cannot be inserted
	routeFinds func(values [][]byte) bool                  // whether `route` also finds an existing row; may be nil
	sharedAutoIncrement
}

// New returns a table with the given partitions, and takes responsibility for closing them. The table is read-only
// until Route is called.
func New(t *disk.Table, parts []disk.OpenTable) disk.OpenTable {
	return newTable(t, parts).withAbilities()
}

// NewMerge returns a MERGE table over its open members.
func NewMerge(t *disk.Table, members []disk.OpenTable, union *frm.Union) disk.OpenTable {
	m := newTable(t, members)
	m.union = union
	m.route = func([][]byte) (int, error) {
		switch {
		case len(members) == 0 || union.Insert == "":
			return 0, disk.ErrReadOnly
		case union.Insert == "FIRST":
			return 0, nil
		}
		return len(members) - 1, nil
	}
	return m.withAbilities()
}

// NewUnusable returns a table that can be listed, altered and dropped, but whose reads and writes fail with err. The
// parameter `union` is nil except for a MERGE table.
func NewUnusable(t *disk.Table, union *frm.Union, err error) disk.OpenTable {
	return &Table{table: t, union: union, openErr: err}
}

func newTable(t *disk.Table, parts []disk.OpenTable) *Table {
	all := make([]int, len(parts))
	for i := range all {
		all[i] = i
	}
	return &Table{table: t, parts: parts, all: all}
}

// Route implements disk.Partitioned.
func (t *Table) Route(place func(values [][]byte) (part int, err error), finds func(values [][]byte) bool) {
	t.route, t.routeFinds = place, finds
}

// Parts returns the tables that store the rows.
func (t *Table) Parts() []disk.OpenTable { return t.parts }

// A sharedAutoIncrement is the AUTO_INCREMENT counter of all parts together.
type sharedAutoIncrement struct {
	mu    sync.Mutex
	last  uint64
	known bool
}

// Reserve reserves AUTO_INCREMENT values that no part has used.
func (t *Table) Reserve(n int, offset, step uint64) (first uint64, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.known || t.union != nil { // the members of a MERGE table can also be changed directly
		for _, p := range t.parts {
			d, ok := p.(disk.Describer)
			if !ok {
				continue
			}
			details, err := d.Details()
			if err != nil {
				return 0, err
			}
			t.last = max(t.last, max(details.AutoIncrement, 1)-1)
		}
		t.known = true
	}
	first = disk.NextAutoIncrement(t.last, offset, step)
	t.last = first + uint64(n-1)*step
	t.advanceParts(t.last)
	return first, nil
}

// ReserveWithin implements disk.GroupAutoIncrementer: the numbering of a key group continues after the group's highest
// value in any part.
func (t *Table) ReserveWithin(row [][]byte, offset, step uint64) (next uint64, ok bool, err error) {
	for _, p := range t.parts {
		g, grouped := p.(disk.GroupAutoIncrementer)
		if !grouped {
			return 0, false, nil
		}
		n, grouped, err := g.ReserveWithin(row, offset, step)
		if !grouped || err != nil {
			return 0, false, err
		}
		next, ok = max(next, n), true
	}
	return next, ok, nil
}

// AdvancePast raises the counter to a value that a row supplied.
func (t *Table) AdvancePast(number uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.last = max(t.last, number)
	t.advanceParts(number)
}

// advanceParts raises the counter of each part, because MySQL derives the table's counter from the parts' counters.
func (t *Table) advanceParts(number uint64) {
	for i, p := range t.parts {
		if c, ok := p.(disk.CounterFollower); ok && i > 0 { // a commit need not write to every part
			c.FollowCounter(number)
		} else if c, ok := p.(disk.AutoIncrementer); ok {
			c.AdvancePast(number)
		}
	}
}

func (t *Table) Table() *disk.Table { return t.table }

// Form returns the storage format of the parts, which share one engine.
func (t *Table) Form() disk.Form {
	if len(t.parts) == 0 {
		return disk.FormRow
	}
	return t.parts[0].Form()
}

func (t *Table) Count() (total int64) {
	for _, p := range t.parts {
		n := p.Count()
		if n < 0 {
			return -1
		}
		total += n
	}
	return total
}

// Estimate returns the approximate row count, for parts that keep no exact count.
func (t *Table) Estimate() (total int64) {
	for _, p := range t.parts {
		total += disk.EstimateRows(p)
	}
	return total
}

func (t *Table) Bytes() (total int64) {
	for _, p := range t.parts {
		total += p.Bytes()
	}
	return total
}

// IndexBytes sums over the partitions. A MERGE table has no index of its own.
func (t *Table) IndexBytes() (total int64) {
	if t.union != nil {
		return 0
	}
	for _, p := range t.parts {
		total += disk.IndexBytesOf(p)
	}
	return total
}

func (t *Table) Close() (err error) {
	for _, p := range t.parts {
		err = errors.Join(err, p.Close())
	}
	return err
}

// IsKeyDisabled implements disk.KeyDisabler.
func (t *Table) IsKeyDisabled(index int) bool {
	for _, p := range t.parts {
		if d, ok := p.(disk.KeyDisabler); ok && d.IsKeyDisabled(index) {
			return true
		}
	}
	return false
}

// Details returns the details of the first part, with the highest AUTO_INCREMENT value of all parts.
func (t *Table) Details() (*disk.Details, error) {
	all := &disk.Details{}
	if t.union != nil {
		all.Options, all.Union, all.InsertInto = t.union.Options(), t.union.Tables, t.union.Insert
	}
	for i, p := range t.parts {
		describer, ok := p.(disk.Describer)
		if !ok {
			continue
		}
		d, err := describer.Details()
		if err != nil {
			return nil, err
		}
		if i == 0 {
			all.KeyBlocks = d.KeyBlocks
		}
		if t.union == nil { // a MERGE table has no AUTO_INCREMENT value of its own
			all.AutoIncrement = max(all.AutoIncrement, d.AutoIncrement)
		}
	}
	return all, nil
}

// AppendsAtEnd reports whether every part stores new rows after its existing ones.
func (t *Table) AppendsAtEnd() bool {
	return !slices.ContainsFunc(t.parts, func(p disk.OpenTable) bool {
		g, ok := p.(disk.ConcurrentInserter)
		return !ok || !g.AppendsAtEnd()
	})
}

// CurrentRows returns a table that has only the rows that exist now.
func (t *Table) CurrentRows() disk.OpenTable {
	now := &Table{table: t.table, all: t.all, union: t.union, openErr: t.openErr, route: t.route, routeFinds: t.routeFinds}
	for _, p := range t.parts {
		now.parts = append(now.parts, p.(disk.ConcurrentInserter).CurrentRows())
	}
	return now.withAbilities()
}
