package innodb

import (
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// RecordsInRange descends to both bounds and counts the records between them. The count is exact if both bounds are on
// one page. Otherwise it assumes that the pages in between have an average number of records.
func (r *openTable) RecordsInRange(scan *disk.Scan) (records int64) {
	if r.indexes[scan.Index] == nil {
		return 0
	}
	x := r.indexes[scan.Index]
	low, high := x.truncateBound(r.table, scan.Low), x.truncateBound(r.table, scan.High)
	r.engine.readLatched(func(misses *tablespace.Misses) {
		records = (&btree{x, r.space, misses}).recordsBetween(low, high, scan)
	})
	return records
}

// recordsBetween is RecordsInRange for the truncated bounds of a scan.
func (t *btree) recordsBetween(low, high [][]byte, scan *disk.Scan) int64 {
	record := make([][]byte, t.keyFieldCount)
	from, to := pathSlot{no: t.root}, pathSlot{no: t.root}
	between := 0.0 // pages
	for level := -1; ; level-- {
		if t.locate(&from, level, low, record, scan.LowOpen) != nil || t.locate(&to, level, high, record, !scan.HighOpen || len(high) == 0) != nil {
			return 0 // a scan reports the error
		}
		apart := 0.0
		if from.no == to.no {
			apart = float64(to.before - from.before)
		} else {
			apart = float64(from.records-from.before+to.before) + between*float64(from.records+to.records)/2
		}
		if level = from.level; level == 0 {
			return int64(max(apart, 0))
		}
		if from.no == to.no {
			between = float64(to.child - from.child - 1)
		} else {
			between = float64(from.records-1-from.child+to.child) + between*float64(from.records+to.records)/2
		}
		between = max(between, 0)
		from.no, to.no = from.below, to.below
	}
}

// seekAfter returns the leaf on which the records equal to a key end.
func (t *btree) seekAfter(key, record [][]byte) (*buffer.Page, error) {
	at := pathSlot{no: t.root}
	if err := t.locate(&at, -1, key, record, true); err != nil {
		return nil, err
	}
	for at.level > 0 {
		if at.no = at.below; at.level == 1 {
			break
		}
		if err := t.locate(&at, at.level-1, key, record, true); err != nil {
			return nil, err
		}
	}
	return t.page(at.no, 0, false)
}

// A pathSlot is the position of a key on one page of a B-tree descent.
type pathSlot struct {
	no, below       uint32 // the page, and the child page to descend to
	level           int
	records, before int
	child           int // position of the node pointer to that child
	last            int // origin of the preceding record; 0: none
	prev            uint32
}

// locate finds a key's position on a page. If `after` is set, the position follows the records equal to the key.
func (t *btree) locate(at *pathSlot, level int, key, record [][]byte, after bool) error {
	p, err := t.page(at.no, level, false)
	if err != nil {
		return err
	}
	defer p.Release()
	return t.locateOnPage(at, p.Data, key, record, after)
}

// leafBefore returns the leaf with the last record before a key, and that record's position; see locate. The leaf is pinned,
// since the position is not valid for its later versions. It is nil if there is no such record.
func (t *btree) leafBefore(key, record [][]byte, after bool) (*buffer.Page, pathSlot, error) {
	at := pathSlot{no: t.root}
	for level, left := -1, t.space.Pages(); left > 0; left-- {
		p, err := t.page(at.no, level, false)
		if err != nil {
			return nil, at, err
		}
		if err = t.locateOnPage(&at, p.Data, key, record, after); err == nil && at.level == 0 && at.last != 0 {
			return p, at, nil
		}
		switch p.Release(); {
		case err != nil || at.level == 0 && at.prev == page.None:
			return nil, at, err
		case at.level > 0:
			at.no, level = at.below, at.level-1
		default: // the leaf's first rows were deleted
			at.no, level, key, after = at.prev, 0, nil, true
		}
	}
	return nil, at, t.pageError(at.no, page.ErrList)
}

func (t *btree) locateOnPage(at *pathSlot, b []byte, key, record [][]byte, after bool) error {
	compact := page.Compact(b)
	at.level, at.records, at.prev = page.Level(b), page.ParseIndex(b).Records, page.Prev(b)
	less := func(origin int) (bool, error) {
		if len(key) == 0 {
			return after, nil
		}
		if page.IsMinRecord(b, origin, compact) {
			return true, nil
		}
		if _, _, err := t.keyLayout.Parse(b, origin, compact, record, nil); err != nil {
			return false, err
		}
		c := t.compareKey(record, key)
		return c < 0 || c == 0 && after, nil
	}
	low, high := 0, page.Slots(b)-1
	for high-low > 1 {
		middle := (low + high) / 2
		is, err := less(page.Slot(b, middle))
		if err != nil {
			return err
		}
		if is {
			low = middle
		} else {
			high = middle
		}
	}
	last := page.Slot(b, low)
	if at.before = page.RecordsThrough(b, low); low == 0 {
		last = 0
	}
	next, ok, err := page.First(b)
	if last != 0 {
		next, ok, err = page.NextRecord(b, last, compact)
	}
	for n := 0; ok && err == nil && n < recordsMax; n++ {
		is, failed := less(next)
		if failed != nil {
			return failed
		}
		if !is {
			break
		}
		last, at.before = next, at.before+1
		next, ok, err = page.NextRecord(b, next, compact)
	}
	if at.last = last; err != nil || at.level == 0 {
		return err
	}
	if at.child = at.before - 1; last == 0 {
		at.child, last = 0, next
	}
	at.below, err = t.keyLayout.Child(b, last, compact, record)
	return err
}

const (
	sampledLeaves = 8
	sampleAge     = 10 * time.Second
)

// indexStats holds the cardinality estimates sampled from some leaves of an index.
type indexStats struct {
	at            time.Time
	recordsPerKey []float64 // indexed by the number of leading columns, less one
}

// RecordsPerKey samples some leaves and caches the result for sampleAge.
func (r *openTable) RecordsPerKey(index, columns int) float64 {
	x := r.indexes[index]
	if x == nil {
		return 1
	}
	known := x.stats.Load()
	if known == nil || time.Since(known.at) > sampleAge {
		known = &indexStats{at: time.Now()}
		r.engine.readLatched(func(misses *tablespace.Misses) { known.recordsPerKey = (&btree{x, r.space, misses}).sampleLeaves() })
		x.stats.Store(known)
	}
	return known.recordsPerKey[min(columns, len(known.recordsPerKey))-1]
}

// sampleLeaves estimates the records per distinct key prefix, for each prefix length, from leaves across the index.
func (t *btree) sampleLeaves() []float64 {
	records, groups := 0, make([]int, t.keyFieldCount)
	last := uint32(page.None)
	for i := range sampledLeaves {
		no, ok := t.leafAt((float64(i) + 0.5) / sampledLeaves)
		if !ok || no == last {
			continue
		}
		last = no
		records += t.countGroups(no, groups)
	}
	alike := make([]float64, t.keyFieldCount)
	for i := range alike {
		alike[i] = float64(max(records, 1)) / float64(max(groups[i], 1))
	}
	return alike
}

// leafAt returns the leaf at a fraction of the index: 0 is the first, 1 is past the last.
func (t *btree) leafAt(part float64) (uint32, bool) {
	record := make([][]byte, t.keyFieldCount)
	for no, level := t.root, -1; ; level-- {
		p, err := t.page(no, level, false)
		if err != nil {
			return 0, false
		}
		b := p.Data
		if level = page.Level(b); level == 0 {
			p.Release()
			return no, true
		}
		compact, records := page.Compact(b), page.ParseIndex(b).Records
		part *= float64(records)
		which := min(int(part), records-1)
		part -= float64(which)
		origin, ok, err := page.First(b)
		for i := 0; i < which && ok && err == nil; i++ {
			origin, ok, err = page.NextRecord(b, origin, compact)
		}
		if ok && err == nil {
			no, err = t.keyLayout.Child(b, origin, compact, record)
		}
		p.Release()
		if err != nil || !ok {
			return 0, false
		}
	}
}

// countGroups adds a leaf's number of distinct key prefixes to `groups`, for each prefix length.
func (t *btree) countGroups(no uint32, groups []int) (records int) {
	p, err := t.page(no, 0, false)
	if err != nil {
		return 0
	}
	defer p.Release()
	compact := page.Compact(p.Data)
	this, before := make([][]byte, t.keyFieldCount), make([][]byte, t.keyFieldCount)
	origin, ok, err := page.First(p.Data)
	for ; ok && err == nil && records < recordsMax; records++ {
		if _, _, err = t.keyLayout.Parse(p.Data, origin, compact, this, nil); err != nil {
			break
		}
		same := 0
		for records > 0 && same < t.keyFieldCount && t.fields[same].same(before[same], this[same]) {
			same++
		}
		for i := same; i < t.keyFieldCount; i++ {
			groups[i]++
		}
		this, before = before, this
		origin, ok, err = page.NextRecord(p.Data, origin, compact)
	}
	return records
}

func (f *field) same(a, b []byte) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	return f.compare(a, b) == 0
}
