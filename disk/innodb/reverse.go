package innodb

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// The records per chunk of a descending scan. Chunks grow, so that a LIMIT reads little and a long scan seeks rarely.
const reverseChunkMin, reverseChunkMax = 8, 512

// ScansInReverse marks the table as a disk.ReverseScanner.
func (r *openTable) ScansInReverse() {}

// A reverseScan reads an index range in descending order. It takes chunks from the end of the range and reads each of
// them forwards. A locking scan takes one record at a time, so that it locks no row before the caller asks for it.
type reverseScan struct {
	table *openTable
	open  func(*disk.Scan) (disk.Cursor, error)
	rest  disk.Scan // the part of the range that has not been read
	locks bool
	size  int // of the next chunk
	done  bool

	rows     []disk.Row // of the current chunk, not yet returned
	values   [][]byte   // backing memory for rows
	memory   []byte
	unlocker disk.RowUnlocker // can unlock the row returned last; nil if that is not possible
}

func (r *openTable) newReverseScan(s *disk.Scan, locks bool, open func(*disk.Scan) (disk.Cursor, error)) *reverseScan {
	c := &reverseScan{table: r, open: open, rest: *s, locks: locks, size: reverseChunkMin}
	c.rest.Reverse = false
	if locks {
		c.size = 1
	}
	return c
}

// scanInReverse is Scan for a descending scan, which makes no semi-consistent reads.
func (t *Transaction) scanInReverse(r *openTable, s *disk.Scan, lock disk.LockMode) disk.Cursor {
	lock = min(lock, disk.LockExclusive)
	locks := lock != disk.LockNone || t.Options.Isolation == disk.Serializable && !t.Options.ReadOnly
	return r.newReverseScan(s, locks, func(chunk *disk.Scan) (disk.Cursor, error) {
		c, err := t.Scan(r, chunk, lock)
		if scan, ok := c.(*mvccScan); ok {
			scan.equality = true // only the gap above the chunk is locked, not the row after it
		}
		return c, err
	})
}

// Next returns the preceding row.
func (c *reverseScan) Next() (*disk.Row, error) {
	c.unlocker = nil
	for len(c.rows) == 0 {
		if c.done {
			return nil, nil
		}
		if err := c.readChunk(); err != nil {
			c.Close()
			return nil, err
		}
	}
	row := &c.rows[len(c.rows)-1]
	c.rows = c.rows[:len(c.rows)-1]
	return row, nil
}

// readChunk reads the last records of the remaining range.
func (c *reverseScan) readChunk() error {
	from, err := c.table.chunkStart(&c.rest, c.size)
	if err != nil {
		return err
	}
	chunk := c.rest
	if c.done = from == nil; !c.done {
		chunk.Low, chunk.LowOpen = from, false
		c.rest.High, c.rest.HighOpen = from, true
	}
	forward, err := c.open(&chunk)
	if err != nil {
		return err
	}
	defer forward.Close()
	c.values, c.memory = c.values[:0], c.memory[:0]
	for {
		row, err := forward.Next()
		if err != nil {
			return err
		}
		if row == nil {
			break
		}
		at := len(c.values)
		for _, v := range row.Values {
			c.values = append(c.values, c.retain(v))
		}
		c.rows = append(c.rows, disk.Row{Form: row.Form, Values: slices.Clip(c.values[at:]), ID: c.retain(row.ID)})
	}
	c.unlocker, _ = forward.(disk.RowUnlocker)
	const chunkBytes = 1 << 20 // long rows keep the chunks short
	if !c.locks && len(c.memory) < chunkBytes {
		c.size = min(2*c.size, reverseChunkMax)
	}
	return nil
}

// retain copies a value into the chunk's memory.
func (c *reverseScan) retain(v []byte) []byte {
	if len(v) == 0 {
		return v[:0:0]
	}
	at := len(c.memory)
	c.memory = append(c.memory, v...)
	return slices.Clip(c.memory[at:])
}

// UnlockRow releases the last row's lock at the isolation levels that lock only matching rows.
func (c *reverseScan) UnlockRow() {
	if c.unlocker != nil {
		c.unlocker.UnlockRow()
	}
}

// RereadLocked is never needed, because no row comes from a semi-consistent read.
func (c *reverseScan) RereadLocked() {}

func (c *reverseScan) Bytes() int64 { return 0 }
func (c *reverseScan) Close()       { c.done, c.rows = true, nil }

// chunkStart returns the first key of the next chunk. That key is at most n records before the end of the range, on the
// last leaf that has records in the range. It returns nil if the chunk reaches the start of the range.
func (r *openTable) chunkStart(s *disk.Scan, n int) (key [][]byte, err error) {
	r.engine.readLatched(func(misses *tablespace.Misses) { key, err = r.findChunkStart(s, n, misses) })
	return key, err
}

func (r *openTable) findChunkStart(s *disk.Scan, n int, misses *tablespace.Misses) ([][]byte, error) {
	if r.indexes[s.Index] == nil {
		return nil, nil // the scan reports the error
	}
	t := btree{r.indexes[s.Index], r.space, misses}
	low, high := t.truncateBound(r.table, s.Low), t.truncateBound(r.table, s.High)
	record, after := make([][]byte, t.keyFieldCount), !s.HighOpen || len(high) == 0
	p, at, err := t.leafBefore(high, record, after)
	if p == nil {
		return nil, err
	}
	defer p.Release()
	from, err := t.keyAt(p, max(at.before-n, 0), record)
	if err != nil {
		return nil, err
	}
	if len(high) > 0 && !after && t.compareKey(from, high) >= 0 { // the scan would never end
		return nil, t.pageError(at.no, ErrCorruptIndex)
	}
	if order := t.compareKey(from, low); len(low) > 0 && (order < 0 || order == 0 && s.LowOpen) {
		return nil, nil
	}
	return from, nil
}

// keyAt returns a copy of the key of a leaf's n-th record.
func (t *btree) keyAt(p *buffer.Page, n int, record [][]byte) ([][]byte, error) {
	compact := page.Compact(p.Data)
	origin, ok, err := page.First(p.Data)
	for ; n > 0 && ok && err == nil; n-- {
		origin, ok, err = page.NextRecord(p.Data, origin, compact)
	}
	if err == nil && !ok {
		err = page.ErrList
	}
	if err == nil {
		_, _, err = t.keyLayout.Parse(p.Data, origin, compact, record, nil)
	}
	if err != nil {
		return nil, t.pageError(p.No, err)
	}
	return mvcc.Clone(record), nil
}
