package innodb

import (
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// The maximum record sizes are MySQL's: less than half of the free space of an empty page.
const recordMax, redundantRecordMax = 8125, 8122

// rc1RecordMax is the limit of releases up to 1.0.0-rc1, which did not count the second length byte that a short value
// gains when it moves off-page. The pages accept such records; checkRow decides who may write them.
const rc1RecordMax = 8126

// recordGoal is the target size of a record. Values are moved off-page, if possible, until the record fits in this size.
const recordGoal = redundantRecordMax

// An indexTuple is a record to be inserted into an index.
type indexTuple struct {
	tree   btree
	layout *page.Layout
	record page.Record
	key    [][]byte
}

// A record must be shorter than half a page. Otherwise its longest values are stored off-page.
const (
	blobPrefixBytes = 768 // bytes of an off-page value that COMPACT and REDUNDANT records keep
	offPageMin      = 2 * page.ReferenceLen
)

// chooseOffPage selects the values of a row to store off-page: the longest ones, until the record fits.
func (x *index) chooseOffPage(r *openTable, values [][]byte) (apart []bool, err error) {
	return x.chooseMoreOffPage(r, values, nil)
}

// chooseMoreOffPage is like chooseOffPage, but some values may already be off-page references. The slice `apart` marks
// those values, and may be nil.
func (x *index) chooseMoreOffPage(r *openTable, values [][]byte, apart []bool) (_ []bool, err error) {
	total, uncounted := x.recordSize(values), 0 // see rc1RecordMax
	for i := range apart {
		if apart[i] && x.compact && len(values[i]) <= 0x7f { // the length of a reference takes two bytes
			total, uncounted = total+1, uncounted+1
		}
	}
	keep := keptPrefix(r.space)
	if err = x.checkPackedKey(r, values); err != nil {
		return nil, err
	}
	goal, _ := x.recordLimits(r.space)
	for total > goal {
		longest := -1
		for i := x.keyFieldCount; i < len(values); i++ {
			if x.mayStoreOffPage(i, values[i], keep) && (apart == nil || !apart[i]) && (longest < 0 || len(values[i]) > len(values[longest])) {
				longest = i
			}
		}
		if longest < 0 && total-uncounted <= x.rc1RecordLimit(r.space) {
			break
		}
		if longest < 0 {
			return nil, x.rowTooLongError(r)
		}
		if apart == nil {
			apart = make([]bool, len(values))
		}
		apart[longest] = true
		total -= len(values[longest]) - keep - page.ReferenceLen
		if x.compact && len(values[longest]) <= 0x7f { // its length took one byte
			total, uncounted = total+1, uncounted+1
		}
	}
	return apart, nil
}

func (x *index) rowTooLongError(r *openTable) error {
	if !x.compact {
		return fmt.Errorf("%s: %w", r.table, ErrRedundantRowTooLong)
	}
	return fmt.Errorf("%s: %w", r.table, disk.ErrRowTooLong)
}

// keptPrefix returns how many bytes of an off-page value stay in the record.
func keptPrefix(s *tablespace.Space) int {
	if s.Flags&tableDynamic == tableDynamic {
		return 0
	}
	return blobPrefixBytes
}

// mayStoreOffPage reports whether the value of a field can be moved off-page. `keep` is the keptPrefix.
func (x *index) mayStoreOffPage(i int, value []byte, keep int) bool {
	f := &x.fields[i]
	return i >= x.keyFieldCount && f.Fixed == 0 && f.Wide && len(value) > max(keep+page.ReferenceLen, offPageMin)
}

// recordSize returns the size of a record including its header.
func (x *index) recordSize(values [][]byte) int {
	total := 0
	for i, v := range values {
		total += len(v)
		if v == nil && !x.compact {
			total += x.fields[i].Null
		}
	}
	if !x.compact {
		size := 1
		if total > 0x7f {
			size = 2
		}
		return total + size*len(values) + 6
	}
	for i, v := range values {
		if v == nil || x.fields[i].Fixed > 0 {
			continue
		}
		if total++; x.fields[i].Wide && len(v) > 0x7f {
			total++
		}
	}
	return total + x.columnLayout.NullBytes + 5
}

// insertTuple inserts a record into the leaf to which it belongs, or replaces the one with the same key.
func (m *mtr) insertTuple(e *indexTuple) error {
	t := &e.tree
	at, err := m.locate(t, e.key)
	if err == nil && at.found && t.clustered {
		err = m.freeBlobs(t, at.page.Data, at.origin)
	}
	if err != nil {
		return err
	}
	return m.put(t, at, e.layout, e.record)
}

// A place is the position of a key, or its insertion point, in a page that is being modified.
type place struct {
	path             []uint32 // from the root to the page; valid until the next descent
	no               uint32
	page             *tablespace.PageCopy // perhaps only its headers and the found record are valid
	previous, origin int                  // the last record before the key, and the found one
	found            bool                 // the record at origin has the key; it may be delete-marked
}

// locate returns the place of a key among the leaves.
func (m *mtr) locate(t *btree, key [][]byte) (place, error) {
	path, err := m.descend(t, key, true)
	if err != nil {
		return place{}, err
	}
	return m.locateIn(t, path, key)
}

// locateIn returns the place of a key in the last page of a path.
func (m *mtr) locateIn(t *btree, path []uint32, key [][]byte) (at place, err error) {
	at.path, at.no = path, path[len(path)-1]
	if at.page, err = m.Patch(t.space, at.no); err != nil {
		return at, err
	}
	if m.isPreparation() { // without the lock, the page may have changed since the descent
		err = t.checkPage(at.page.Data, 0)
	}
	if err == nil {
		err = t.searchDraft(&at, key, m.keyBuffer(t))
	}
	if err != nil {
		err = t.pageError(at.no, err)
	}
	return at, err
}

// searchDraft finds the place of a key in at.page. The draft of a leaf stays partial if possible.
func (t *btree) searchDraft(at *place, key, scratch [][]byte) (err error) {
	d := at.page
	if d.Base() != nil && page.Level(d.Data) == 0 {
		if at.previous, at.origin, at.found, err = t.searchExact(d.Base(), key, scratch); err != nil {
			return err
		}
		if previous, kept, ok := d.Relocate(at.previous); ok {
			if at.previous, at.found = previous, at.found && kept; at.found {
				_, _, err = d.LoadRecord(t.fieldLayout, at.origin)
			}
			return err
		}
	}
	at.previous, at.origin, at.found, err = t.searchExact(d.Whole(), key, scratch)
	return err
}

// searchExact returns the last record of a page that sorts before `key`. It also returns the next record, and whether
// the next record has the key.
func (t *btree) searchExact(p []byte, key, scratch [][]byte) (previous, origin int, found bool, err error) {
	if previous, err = t.previous(p, key, scratch); err == nil {
		origin, found, err = page.NextRecord(p, previous, t.compact)
	}
	if found {
		_, _, err = t.keyLayout.Parse(p, origin, t.compact, scratch, nil)
		found = err == nil && t.compareKey(scratch, key) == 0
	}
	return previous, origin, found, err
}

// descend returns the path from the root to a leaf. If `exact` is set, that is the leaf to which `key` belongs;
// otherwise it is the leaf with the records that follow `key`. The next call reuses the slice.
func (m *mtr) descend(t *btree, key [][]byte, exact bool) (path []uint32, err error) {
	m.noteTree(t)
	scratch := m.keyBuffer(t)
	if path = m.pathBuf[:0]; m.isPreparation() {
		m.pathBuf, err = t.pathToLeaf(path, m.reader, key, scratch, exact)
		return m.pathBuf, err
	}
	no := t.root
	for range levelMax {
		path = append(path, no)
		if d := m.Copies[tablespace.PageID{Space: t.space, No: no}]; d != nil && page.Level(d.Data) == 0 { // readPage would copy the rest
			m.pathBuf = path
			return path, nil
		}
		data, p, err := m.readPage(t, no)
		if err != nil {
			return nil, err
		}
		if page.Level(data) == 0 {
			releaseIfPinned(p)
			m.pathBuf = path
			return path, nil
		}
		child, err := t.childFor(data, key, scratch, exact)
		releaseIfPinned(p)
		if err != nil {
			return nil, t.pageError(no, err)
		}
		no = child
	}
	return nil, t.pageError(no, ErrCorruptIndex)
}

func (t *btree) childFor(p []byte, key, scratch [][]byte, exact bool) (uint32, error) {
	origin, _, err := t.searchForInsert(p, key, scratch)
	if err != nil {
		return 0, err
	}
	next, ok, err := page.NextRecord(p, origin, t.compact)
	if ok && exact {
		if _, _, err = t.keyLayout.Parse(p, next, t.compact, scratch, nil); err == nil && t.compareKey(scratch, key) == 0 {
			origin = next
		}
	}
	if err != nil {
		return 0, err
	}
	return t.keyLayout.Child(p, origin, t.compact, scratch)
}

// insertAt inserts a record into the last page of a path, splitting the page if it is full.
func (m *mtr) insertAt(t *btree, path []uint32, layout *page.Layout, record page.Record, key [][]byte) error {
	at, err := m.locateIn(t, path, key)
	if err != nil {
		return err
	}
	return m.put(t, at, layout, record)
}

// put stores a record at its place, replacing any record with the same key.
func (m *mtr) put(t *btree, at place, layout *page.Layout, record page.Record) error {
	records, position, err := t.insert(at, layout, record)
	if err != nil {
		return t.pageError(at.no, err)
	}
	if records != nil {
		return m.splitPage(t, at.path, records, position)
	}
	return m.noteLeafChange(t, at.no, at.page)
}

// noteLeafChange updates PAGE_MAX_TRX_ID and the change buffer bitmap for a modified secondary index leaf.
func (m *mtr) noteLeafChange(t *btree, no uint32, d *tablespace.PageCopy) error {
	if t.clustered || page.Level(d.Data) > 0 {
		return nil
	}
	page.SetMaxTransaction(d.Data, m.trxID)
	entry := page.BitmapEntryOf(no, t.space.Files.PageSize())
	at := tablespace.PageID{Space: t.space, No: entry.Page}
	if m.Copies[at] == nil { // usually the bitmap is already right and needs no change
		if has, err := m.bitmapHasRoom(at, entry); !has || err != nil {
			return err
		}
	}
	bitmap, err := m.Modify(t.space, at.No)
	if err == nil {
		entry.SetNoRoom(bitmap.Data)
	}
	return err
}

func (m *mtr) bitmapHasRoom(at tablespace.PageID, entry page.BitmapEntry) (bool, error) {
	if m.isPreparation() { // all writers of the table would share the count of pins
		pages := at.Space.NewReader(m.reader)
		defer pages.Release()
		bitmap, err := pages.Read(at.No)
		return err == nil && entry.HasRoom(bitmap), err
	}
	bitmap, p, err := m.Read(at.Space, at.No)
	defer releaseIfPinned(p)
	return err == nil && entry.HasRoom(bitmap), err
}

// rebuildGainMin is the least free space for which a full page is rebuilt instead of split. With less free space, the
// next insert would have to rebuild the page again.
const rebuildGainMin = page.Size / 16

// insert adds a record to a page, replacing the one with the same key. If the page must be split, insert returns all
// the page's records in order, including the new one.
func (t *btree) insert(at place, layout *page.Layout, record page.Record) (records []page.Record, position int, err error) {
	d, p, isLeaf := at.page, at.page.Data, page.Level(at.page.Data) == 0
	if at.found && isLeaf {
		if done, err := d.Overwrite(layout, at.origin, record.Bytes, record.Extra); done || err != nil {
			return nil, 0, err
		}
		if page.ParseIndex(p).Records > 1 {
			if err = d.Delete(layout, at.previous, at.origin); err != nil {
				return nil, 0, err
			}
			at.found = false
		}
	}
	if !at.found && (isLeaf && d.InsertInFreed(layout, at.previous, record.Bytes, record.Extra) || d.Insert(at.previous, record.Bytes, record.Extra)) {
		return nil, 0, nil
	}
	if records, err = layout.Records(d.Whole()); err != nil {
		return nil, 0, err
	}
	for origin, ok := page.Infimum(p), false; origin != at.previous; position++ {
		if origin, ok, err = page.NextRecord(p, origin, t.compact); err != nil || !ok {
			return nil, 0, page.ErrList
		}
	}
	if at.found {
		records = slices.Delete(records, position, position+1)
	}
	records = slices.Insert(records, position, record)
	const few = 8 // splitting a page of long records would waste much of it
	if (len(records) <= few || page.RoomAfterRebuild(p, records) >= rebuildGainMin) && page.Rebuild(p, records) {
		return nil, 0, nil
	}
	return records, position, nil
}

// previous returns the last record of a leaf that is less than `key`, or the infimum.
func (t *btree) previous(p []byte, key, scratch [][]byte) (int, error) {
	if page.ParseIndex(p).Records == 0 {
		return page.Infimum(p), nil
	}
	last, found, err := t.searchForInsert(p, key, scratch)
	if err != nil || found {
		return last, err
	}
	return page.Infimum(p), nil
}

// containsPrefix reports whether a leaf has a record that begins with `key`. The result `more` means that the next leaf
// may have one.
// Each matching record is decoded into `scratch`, and is skipped if the callback `pass` returns true.
func (t *btree) containsPrefix(p []byte, key, scratch [][]byte, pass func(deleted bool) bool) (found, more bool, err error) {
	origin, err := t.previous(p, key, scratch)
	if err != nil {
		return false, false, err
	}
	origin, ok, err := page.NextRecord(p, origin, t.compact)
	for ; ok && err == nil; origin, ok, err = page.NextRecord(p, origin, t.compact) {
		if _, _, err = t.keyLayout.Parse(p, origin, t.compact, scratch, nil); err != nil {
			break
		}
		if c := t.compareKey(scratch, key); c > 0 || c == 0 && !pass(page.Deleted(p, origin, t.compact)) {
			return c == 0, false, nil
		}
	}
	return false, true, err
}
