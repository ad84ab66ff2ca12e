package innodb

import (
	"bytes"
	"compress/zlib"
	"errors"
	"fmt"
	"maps"
	"math/bits"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/redo"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// A table with ROW_FORMAT=COMPRESSED is changed like any other, in uncompressed pages. Before a mini-transaction commits,
// packPages compresses the index pages that the mini-transaction has changed, and splits those that do not fit. The redo
// log and the page cleaner then get the compressed images.

// compressedFlags returns the table flags for a definition that asks for compression, or 0.
func compressedFlags(t *disk.Table) uint32 {
	const defaultKB = 8
	kilobytes := t.KeyBlockSize
	if kilobytes > 16 || bits.OnesCount16(kilobytes) != 1 {
		kilobytes = 0
	}
	if kilobytes == 0 && t.RowFormat == disk.RowFormatCompressed {
		kilobytes = defaultKB
	}
	if kilobytes == 0 || t.RowFormat != disk.RowFormatCompressed && t.RowFormat != disk.RowFormatDefault {
		return 0
	}
	return tableDynamic | uint32(bits.Len16(kilobytes))<<1
}

// IsCompressed reports whether the table has compressed pages.
func (r *openTable) IsCompressed() bool { return r.space.Compressed > 0 }

// recordLimits returns two record sizes: the target size, above which values move off-page, and MySQL's limit.
func (x *index) recordLimits(s *tablespace.Space) (goal, most int) {
	if !x.compact {
		return recordGoal, redundantRecordMax
	}
	if s.Compressed == 0 {
		return recordGoal, recordMax
	}
	most = page.PackedRecordMax(s.Compressed, len(x.fields))
	return min(most, recordGoal), min(most, recordMax)
}

// rc1RecordLimit returns rc1RecordMax, or less for small compressed pages.
func (x *index) rc1RecordLimit(s *tablespace.Space) int {
	if s.Compressed == 0 {
		return rc1RecordMax
	}
	return min(page.PackedRecordMax(s.Compressed, len(x.fields)), rc1RecordMax)
}

// checkPackedKey returns an error unless two node pointers with a record's key fit a compressed page.
func (x *index) checkPackedKey(r *openTable, values [][]byte) error {
	const childBytes = 4
	if r.space.Compressed > 0 && 2*(x.recordSize(values[:x.keyFieldCount])+childBytes) > page.PackedRecordMax(r.space.Compressed, x.keyFieldCount) {
		return fmt.Errorf("%s: %w", r.table, disk.ErrRowTooLong)
	}
	return nil
}

// noteTree remembers a compressed tree whose pages the mini-transaction may change.
func (m *mtr) noteTree(t *btree) {
	if t.space.Compressed > 0 && !slices.Contains(m.compressedTrees, *t) {
		m.compressedTrees = append(m.compressedTrees, *t)
	}
}

var packers = sync.Pool{New: func() any { return new(page.Packer) }}

// pack compresses a page of the tree. If the result does not fit in a compressed page, `packed` is nil.
func (t *btree) pack(p []byte) (packed []byte, need int, err error) {
	layout, trx := t.fieldLayout, 0
	if page.Level(p) > 0 {
		layout = t.keyLayout
	} else if t.clustered {
		trx = t.keyFieldCount
	}
	if page.NeedsRebuild(p) {
		records, err := layout.Records(p)
		if err != nil || !page.Rebuild(p, records) {
			return nil, 0, errors.Join(ErrCorruptIndex, err)
		}
	}
	k := packers.Get().(*page.Packer)
	defer packers.Put(k)
	packed = make([]byte, t.space.Compressed)
	if need, err = k.Pack(packed, p, layout, trx); need > len(packed) {
		packed = nil
	}
	return packed, need, err
}

// packPages computes the compressed image of each changed index page of a compressed table. A split changes further
// pages, and Writer.Modify clears their images.
func (m *mtr) packPages() error {
	for again := len(m.compressedTrees) > 0; again; {
		again = false
		for _, at := range slices.SortedFunc(maps.Keys(m.Copies), tablespace.ComparePageIDs) {
			d := m.Copies[at]
			if at.Space.Compressed == 0 || d.Packed != nil || page.TypeOf(d.Data) != page.TypeIndex || d.IsUnchanged() {
				continue
			}
			sameRecords := d.Before != nil && page.SameRecords(d.Before.Data, d.Data)
			if err := m.packPage(at, d, sameRecords); err != nil && !(sameRecords && err == tablespace.ErrMiss) {
				return err
			}
			again = again || d.Packed == nil
		}
		if m.Misses.Missed() { // the pass has gone on to find all missing images
			return tablespace.ErrMiss
		}
	}
	return nil
}

// packPage compresses a page or splits it. A page whose records are unchanged keeps its compressed stream. Without that
// rule, a page that MySQL has filled might not fit when it is recompressed, and splitting it would change its neighbour
// in turn.
func (m *mtr) packPage(at tablespace.PageID, d *tablespace.PageCopy, sameRecords bool) (err error) {
	if sameRecords {
		if d.Packed, err = m.ReadPacked(at, page.LSN(d.Before.Data)); err == nil {
			page.CopyIndexHeader(d.Packed, d.Data)
		}
		return err
	}
	known := slices.IndexFunc(m.compressedTrees, func(t btree) bool { return t.space == at.Space && t.id == page.IndexID(d.Data) })
	if known < 0 {
		return fmt.Errorf("%s: page %d: %w: it belongs to no open index", at.Space.Name(), at.No, ErrCorruptIndex)
	}
	t, need := m.compressedTrees[known], 0
	if d.Packed, need, err = t.pack(d.Data); err == nil && d.Packed == nil {
		err = m.splitToFit(&t, at.No, d.Data, need)
	}
	if err != nil && err != ErrTooManyColumns { // which is no damage
		err = t.pageError(at.No, err)
	}
	return err
}

// packedFill is how much of a compressed page a build or an append fills.
func packedFill(s *tablespace.Space) int { return s.Compressed * 15 / 16 }

// splitToFit splits a page that does not fit when compressed. `need` is its compressed size.
func (m *mtr) splitToFit(t *btree, no uint32, p []byte, need int) error {
	layout, level, least := t.fieldLayout, page.Level(p), 1
	if level > 0 {
		layout, least = t.keyLayout, 2
	}
	records, err := layout.Records(p)
	if err != nil || len(records) <= least {
		return errors.Join(disk.ErrRowTooLong, err)
	}
	var key [][]byte // none for the first page of a level, since the key of a minimum record may lead to any page
	if page.Prev(p) != page.None {
		if key, err = t.firstKey(p); err != nil {
			return err
		}
	}
	path, err := m.descend(t, key, key != nil)
	if err != nil || len(path) <= level || path[len(path)-1-level] != no {
		return errors.Join(ErrCorruptIndex, err)
	}
	keep := len(records) * packedFill(t.space) / need
	if page.Next(p) != page.None { // later rows may be inserted into either half
		keep = min(keep, len(records)/2)
	}
	return m.splitPageAt(t, path[:len(path)-level], records, 0, min(max(keep, least), len(records)-1))
}

// countFitting returns how many of the leading records a build can put into one compressed page at the given level.
func (b *treeBuilder) countFitting(level int, records []page.Record) (n int, err error) {
	t, l := &b.tree, b.levels[level]
	trial := make([]byte, page.Size)
	page.NewIndex(trial, 0, 0, 0, level, true)
	for n = min(max(l.fitting, 2), len(records)); ; {
		if !page.Rebuild(trial, records[:n]) {
			n = n * 7 / 8
			continue
		}
		packed, need, err := t.pack(trial)
		switch estimate := n * packedFill(t.space) / max(need, 1); {
		case err != nil:
			return 0, err
		case packed != nil && (l.fitting > 0 || estimate <= n || n == len(records)):
			l.fitting = estimate
			return n, nil
		case packed != nil: // the level's first page, for which there was no estimate
			n, l.fitting = len(records), 1
		case n == 1:
			return 0, disk.ErrRowTooLong
		default:
			n, l.fitting = max(min(estimate, n-1), 1), 1
		}
	}
}

// storeDeflated is storeBlob for a compressed table: the whole value is one zlib stream, in a chain of pages.
func (m *mtr) storeDeflated(t *btree, a *tablespace.Allocator, leaves page.Segment, value []byte) ([]byte, error) {
	var stream bytes.Buffer
	z := deflaters.Get().(*zlib.Writer)
	z.Reset(&stream)
	z.Write(value) // a bytes.Buffer has no errors
	z.Close()
	z.Reset(nil)
	deflaters.Put(z)
	reference, kind := page.Reference{Space: t.space.ID, Offset: page.DeflatedOffset, Length: int64(len(value))}, page.TypeZBlob
	var last *tablespace.PageCopy
	for ; stream.Len() > 0; kind = page.TypeZBlobNext {
		no, err := a.AllocPage(leaves)
		if err != nil {
			return nil, err
		}
		if last == nil {
			reference.Page = no
		} else {
			page.SetNeighbours(last.Data, page.None, no)
		}
		last = m.InitPage(t.space, no, kind)
		last.Unlinked = !m.Freed
		page.SetNeighbours(last.Data, page.None, page.None)
		copy(last.Data[page.DataOffset:], stream.Next(t.space.Compressed-page.DataOffset))
	}
	return page.AppendReference(nil, reference), nil
}

var deflaters = sync.Pool{New: func() any { return zlib.NewWriter(nil) }}

// logPage adds the changes of a page to a redo group.
func logPage(g *redo.Group, at tablespace.PageID, d *tablespace.PageCopy) {
	switch {
	case !d.Redo.Empty():
		g.Add(&d.Redo)
	case d.Packed != nil:
		g.PackedPage(at.Space.ID, at.No, d.Packed, d.Fresh)
	case !d.Fresh:
		for from, to := range d.Ranges {
			g.Diff(at.Space.ID, at.No, d.Before.Data, d.Data, from, to)
		}
	default:
		g.InitPage(at.Space.ID, at.No, d.Data)
		if end := page.Size - page.TrailerSize; at.Space.Compressed == page.Size { // a compressed page has no trailer
			g.Write(at.Space.ID, at.No, end, d.Data[end:])
		}
	}
}
