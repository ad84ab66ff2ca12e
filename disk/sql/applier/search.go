package applier

import (
	"bytes"
	"hash/maphash"
	"math"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
)

// wastedReadsMin limits the number of non-matching rows that a statement reads through a non-unique index of a small
// table.
// Beyond the limit, the statement switches to a single table scan.
const wastedReadsMin = 1000

var keySeed = maphash.MakeSeed()

// A search holds what one statement has learned about a table's rows, if no unique key identifies them.
type search struct {
	wastedReads int64
	lookups     map[uint64]int64    // lookup counts, by the hash of a non-unique key
	present     binlog.Bitmap       // the columns from which the keys of the map `wanted` were built
	wanted      map[string]*matches // by encoded before image; nil until the table is scanned
	cascades    uint64              // the result of countCascades at that scan
}

// The type `matches` holds the rows that equal a before image. They are interchangeable.
type matches struct {
	needed  int
	rows    []*disk.Row
	written bool // the statement has written such a row since the scan
}

// findRow finds and locks the row that matches the current before image. That image was read from the beginning of the
// slice `images`.
// The result is nil if no row matches.
func (w *rowWriter) findRow(events []rowEvent, images []byte) (*disk.Row, error) {
	if w.wanted != nil && w.cascades != w.countCascades() { // the log has no events for those changes
		w.search = search{}
	}
	present := events[0].Before
	index, unique := w.chooseIndex(present)
	if unique {
		row, _, err := w.lookUp(index, w.before, nil)
		return row, err
	}
	if index >= 0 && (w.wastedReads < wastedReadsMin || w.wastedReads < w.estimateRows()) {
		row, read, err := w.lookUp(index, w.before, present)
		w.wastedReads += max(read-1, 0) + w.countLookup()
		return row, err
	}
	if w.wanted == nil || !bytes.Equal(w.present, present) {
		if err := w.collectWanted(events, images); err != nil {
			return nil, err
		}
	}
	m := w.wanted[string(w.encode(&w.encoded, w.before, present))]
	if len(m.rows) == 0 && m.written {
		if err := w.scanForWanted(); err != nil {
			return nil, err
		}
	}
	if m.needed--; len(m.rows) == 0 {
		return nil, nil
	}
	row := m.rows[0]
	m.rows = m.rows[1:]
	return row, nil
}

// differs reports whether a row differs from the current before image.
func (w *rowWriter) differs(row *disk.Row, present binlog.Bitmap) bool {
	return !bytes.Equal(w.encode(&w.other, row.Values, present), w.encode(&w.encoded, w.before, present))
}

// countLookup returns how often the statement has already looked up the current key. The engine must skip the rows that
// were deleted or moved after those lookups, and skipping a row costs as much as reading it.
func (w *rowWriter) countLookup() int64 {
	var h maphash.Hash
	h.SetSeed(keySeed)
	for _, part := range w.key {
		h.Write(part)
		h.WriteByte(0)
	}
	if w.lookups == nil {
		w.lookups = map[uint64]int64{}
	}
	key := h.Sum64()
	w.lookups[key]++
	return w.lookups[key] - 1
}

func (w *rowWriter) countCascades() uint64 {
	if c, ok := w.source.Rows.(disk.CascadeCounter); ok {
		return c.CountCascades()
	}
	return 0
}

func (w *rowWriter) estimateRows() int64 {
	if e, ok := w.source.Rows.(disk.RowEstimator); ok {
		return e.Estimate()
	}
	return w.source.Rows.Count()
}

// chooseIndex returns the best index whose columns are all in the before image, or -1. The result `unique` means that
// at most one row has the image's key.
func (w *rowWriter) chooseIndex(present binlog.Bitmap) (index int, unique bool) {
	var buffer [8]int
	candidates := buffer[:0]
	for i := range w.table.Indexes {
		x := &w.table.Indexes[i]
		if !x.Ordered() || w.source.IsDisabled(x) || slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool { return !w.identifies(present, p.Column) }) {
			continue
		}
		if x.Unique && !slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool { return w.before[p.Column] == nil }) {
			if w.wanted != nil { // the rows that the scan has found may include this one
				return -1, false
			}
			return i, true
		}
		if !slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool { return p.Prefix }) {
			candidates = append(candidates, i)
		}
	}
	if len(candidates) == 0 || w.wanted != nil {
		return -1, false
	}
	return w.chooseSelective(candidates), false
}

// chooseSelective returns the index in which the fewest rows have the key of the before image. The master may have used
// any of the indexes, and the first may be on a low-cardinality column.
func (w *rowWriter) chooseSelective(indexes []int) int {
	engine, ok := w.source.Rows.(disk.RangeEstimator)
	if !ok || len(indexes) == 1 {
		return indexes[0]
	}
	best, fewest := indexes[0], int64(math.MaxInt64)
	for _, index := range indexes {
		w.setKey(index, w.before)
		if rows := engine.RecordsInRange(&disk.Scan{Index: index, Low: w.key, High: w.key}); rows < fewest {
			best, fewest = index, rows
		}
	}
	return best
}

func (w *rowWriter) setKey(index int, image [][]byte) {
	w.key = w.key[:0]
	for _, p := range w.table.Indexes[index].Parts {
		w.key = append(w.key, image[p.Column])
	}
}

// lookUp searches an index for the key of a row image. It returns the first row that also matches the image in the
// columns marked in `compared`, and the number of rows read.
func (w *rowWriter) lookUp(index int, image [][]byte, compared binlog.Bitmap) (_ *disk.Row, read int64, err error) {
	w.setKey(index, image)
	c, err := w.txn.Scan(w.source.Rows, &disk.Scan{Index: index, Low: w.key, High: w.key}, disk.LockExclusive)
	if err != nil {
		return nil, 0, err
	}
	defer c.Close()
	if compared != nil {
		w.encode(&w.encoded, image, compared)
	}
	for {
		row, err := c.Next()
		if row == nil || err != nil {
			return nil, read, err
		}
		if read++; compared == nil || bytes.Equal(w.encode(&w.other, row.Values, compared), w.encoded) {
			return row.Clone(nil), read, nil
		}
	}
}

// identifies reports whether a column of the before image helps to find the row. MySQL computes a virtual column anew for
// each image, so its value may differ from the one that is stored here.
func (w *rowWriter) identifies(present binlog.Bitmap, column int) bool {
	return w.has(present, column) && !(w.options.Foreign && w.table.Columns[column].Generation == disk.GeneratedVirtual)
}

// encode writes the present columns of a row to *buffer, such that equal rows get equal bytes.
func (w *rowWriter) encode(buffer *[]byte, row [][]byte, present binlog.Bitmap) []byte {
	b := (*buffer)[:0]
	for i := range w.shared {
		switch {
		case !w.identifies(present, i):
		case row[i] == nil:
			b = append(b, 0)
		case w.options.Foreign && w.table.Columns[i].Type == disk.TypeJSON:
			b = appendDocumentKey(append(b, 1), row[i])
		default:
			b = binlog.AppendValue(append(b, 1), &w.table.Columns[i], w.form, row[i])
		}
	}
	*buffer = b
	return b
}

// collectWanted hashes the statement's remaining before images for the table, starting at the slice `images`, and scans
// the table for them.
func (w *rowWriter) collectWanted(events []rowEvent, images []byte) error {
	w.wanted, w.present, w.cascades = map[string]*matches{}, events[0].Before, w.countCascades()
	for i := range events {
		e, rest := &events[i], events[i].Images
		if e.table != w.mapped || e.Type == binlog.WriteRowsEvent || !bytes.Equal(e.Before, w.present) {
			continue
		}
		if i == 0 {
			rest = images
		}
		for len(rest) > 0 {
			var err error
			if rest, err = w.readChange(e, rest); err != nil {
				return err
			}
			key := w.encode(&w.encoded, w.before, w.present)
			if w.wanted[string(key)] == nil {
				w.wanted[string(key)] = &matches{}
			}
			w.wanted[string(key)].needed++
		}
	}
	if _, err := w.readChange(&events[0], images); err != nil { // decode the current row again
		return err
	}
	return w.scanForWanted()
}

func (w *rowWriter) scanForWanted() error {
	missing := 0
	for _, m := range w.wanted {
		m.rows, m.written = nil, false
		missing += m.needed
	}
	c, err := w.txn.Scan(w.source.Rows, &disk.Scan{Index: -1}, disk.LockExclusive)
	if err != nil {
		return err
	}
	defer c.Close()
	for missing > 0 {
		row, err := c.Next()
		if row == nil || err != nil {
			return err
		}
		if m := w.wanted[string(w.encode(&w.other, row.Values, w.present))]; m != nil && len(m.rows) < m.needed {
			m.rows = append(m.rows, row.Clone(nil))
			missing--
		}
	}
	return nil
}

// noteWritten records a row written after the scan, because it may match a later before image. That happens when a
// trigger changes one row repeatedly.
func (w *rowWriter) noteWritten(row [][]byte) {
	if w.wanted == nil {
		return
	}
	if m := w.wanted[string(w.encode(&w.other, row, w.present))]; m != nil {
		m.written = true
	}
}
