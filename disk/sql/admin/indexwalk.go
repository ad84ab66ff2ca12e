package admin

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An indexWalk resumes reading a table after a given row, even if the table has changed since that row was read. Rows
// with equal keys are ordered by the clustered key or else by their IDs, so that each row has a unique position.
type indexWalk struct {
	session   Session
	source    *planner.Source
	index     int // -1: storage order
	clustered int // InnoDB's primary key; -1: none
	step      int // 1 or -1
	zone      *time.Location
}

func newIndexWalk(s Session, source *planner.Source, index, step int, zone *time.Location) *indexWalk {
	w := &indexWalk{session: s, source: source, index: index, clustered: -1, step: step, zone: zone}
	if source.Table.Transactional() {
		w.clustered = source.Table.KeyIndex()
	}
	if index < 0 {
		w.index = w.clustered
	}
	return w
}

// The method `after` calls the callback for each row that follows the row `last`, or for every row if `last` is nil.
// The callback may keep the rows.
func (w *indexWalk) after(last *disk.Row, each func(*disk.Row) error) error {
	if w.index < 0 {
		return w.inStorageOrder(last, each)
	}
	var group []*disk.Row // rows that the scan returns in no defined order
	flush := func() (err error) {
		slices.SortFunc(group, func(a, b *disk.Row) int { return w.compare(a, b) * w.step })
		for i := 0; i < len(group) && err == nil; i++ {
			err = each(group[i])
		}
		group = group[:0]
		return err
	}
	scan := w.scanFrom(last)
	ordered := w.step > 0 || scan.Reverse
	err := w.session.ScanTable(w.source, scan, func(row *disk.Row) (err error) {
		if last != nil && w.compare(row, last)*w.step <= 0 {
			return nil
		}
		if ordered && len(group) > 0 && w.compareBy(w.index, row, group[0]) != 0 {
			err = flush()
		}
		group = append(group, row.Clone(nil))
		return err
	})
	if err != nil {
		return err
	}
	return flush()
}

// scanFrom returns the scan that begins at the key of a row.
func (w *indexWalk) scanFrom(row *disk.Row) *disk.Scan {
	_, reverses := w.source.Rows.(disk.ReverseScanner)
	scan := &disk.Scan{Index: w.index, Reverse: w.step < 0 && reverses, WithIDs: true}
	if row == nil {
		return scan
	}
	var key [][]byte
	for _, part := range w.source.Table.Indexes[w.index].Parts {
		key = append(key, row.Values[part.Column])
	}
	if w.step > 0 {
		scan.Low = key
	} else {
		scan.High = key
	}
	return scan
}

// inStorageOrder implements the method `after` for a table without a clustered key. If row IDs do not ascend, it
// identifies rows by their position in the scan instead.
func (w *indexWalk) inStorageOrder(last *disk.Row, each func(*disk.Row) error) error {
	t, scan := w.source.Table, &disk.Scan{Index: -1, WithIDs: true}
	ascending := slices.Contains([]disk.EngineKind{disk.InnoDB, disk.MyISAM, disk.Memory}, t.Kind())
	if ascending && last != nil {
		scan.FromID = last.ID
	}
	count := uint64(0)
	return w.session.ScanTable(w.source, scan, func(found *disk.Row) error {
		row := *found
		if count++; !ascending || row.ID == nil {
			row.ID = binary.BigEndian.AppendUint64(nil, count)
		}
		if last != nil && bytes.Compare(row.ID, last.ID) <= 0 {
			return nil
		}
		return each(row.Clone(nil))
	})
}

func (w *indexWalk) compare(a, b *disk.Row) int {
	order := w.compareBy(w.index, a, b)
	if order == 0 && w.clustered >= 0 {
		return w.compareBy(w.clustered, a, b)
	}
	return cmp.Or(order, bytes.Compare(a.ID, b.ID))
}

// compareBy orders two rows by the key of an index.
func (w *indexWalk) compareBy(index int, a, b *disk.Row) int {
	return w.compareParts(w.source.Table.Indexes[index].Parts, a, b)
}

func (w *indexWalk) compareParts(parts []disk.KeyPart, a, b *disk.Row) int {
	for _, part := range parts {
		c := &w.source.Table.Columns[part.Column]
		x, y := w.keyValue(c, &part, a), w.keyValue(c, &part, b)
		if order := compareNullsFirst(c, &x, &y); order != 0 {
			return order
		}
	}
	return 0
}

func (w *indexWalk) keyValue(c *disk.Column, part *disk.KeyPart, row *disk.Row) values.Value {
	stored := row.Values[part.Column]
	if part.Prefix && stored != nil {
		stored = collation.CharsetOf(max(c.Collation, 1)).Prefix(stored, part.Length)
	}
	v := values.FromColumn(c, row.Form, stored, w.zone)
	if !v.IsNull() && (c.Type == disk.TypeEnum || c.Type == disk.TypeSet) { // an index orders ENUM and SET values by number
		return v.AsInteger()
	}
	return v
}

func compareNullsFirst(c *disk.Column, a, b *values.Value) int {
	switch {
	case a.IsNull() && b.IsNull():
		return 0
	case a.IsNull():
		return -1
	case b.IsNull():
		return 1
	}
	return values.Compare(a, b, collation.Comparer(max(c.Collation, 1)))
}
