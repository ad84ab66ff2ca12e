package memory

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/disk"
)

// cursorBatchRows is how many rows a cursor takes from the tree at once.
const cursorBatchRows = 64

// A cursor reads a snapshot of a tree in batches.
type cursor struct {
	nextBatch func(room []*record) []*record // fetches the next batch
	batch     []*record
	at        int
	row       disk.Row
	id        [8]byte
	bytes     int64
}

// Scan starts reading a snapshot of the table.
func (m *Table) Scan(s *disk.Scan) (disk.Cursor, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := &cursor{row: disk.Row{Form: disk.FormIndex}}
	c.row.ID = c.id[:]
	if s.Index < 0 || m.indexes[s.Index].IsNil() {
		c.nextBatch = scanRows(Deref(m.rows).Clone(), s.FromID)
	} else {
		c.nextBatch = scanRange(m.keys[s.Index], Deref(m.indexes[s.Index]).Clone(), s, len(m.definition.Columns))
	}
	return c, nil
}

// scanRows returns a function that fetches batches in row number order.
func scanRows(rows *Tree[*record], fromID []byte) func([]*record) []*record {
	next := uint64(0)
	if len(fromID) == 8 {
		next = binary.BigEndian.Uint64(fromID)
	}
	return func(room []*record) []*record {
		rows.AscendGreaterOrEqual(&record{number: next}, func(r *record) bool {
			room = append(room, r)
			next = r.number + 1
			return len(room) < cursorBatchRows
		})
		return room
	}
}

// scanRange returns a function that fetches batches of the rows between the bounds of a scan.
func scanRange(k *indexKey, rows *Tree[indexEntry], s *disk.Scan, columns int) func([]*record) []*record {
	next := k.boundEntry(s.Low, columns, s.LowOpen)
	end := k.boundEntry(s.High, columns, !s.HighOpen)
	done := false
	return func(room []*record) []*record {
		if done {
			return room
		}
		done = true
		each := func(e indexEntry) bool {
			if end.parts > 0 && k.compare(e, end) > 0 {
				return false
			}
			if len(room) == cursorBatchRows {
				next, done = e, false
				return false
			}
			room = append(room, e.record)
			return true
		}
		if next.record == nil {
			rows.Ascend(each)
		} else {
			rows.AscendGreaterOrEqual(next, each)
		}
		return room
	}
}

// boundEntry builds a search entry from the leading values of a key.
func (k *indexKey) boundEntry(values [][]byte, columns int, after bool) indexEntry {
	if len(values) == 0 {
		return indexEntry{}
	}
	r := &record{values: make([][]byte, columns)}
	for i, v := range values {
		r.values[k.columns[i]] = v
	}
	return indexEntry{record: r, parts: len(values), after: after}
}

func (c *cursor) Next() (*disk.Row, error) {
	if c.at == len(c.batch) {
		c.batch, c.at = c.nextBatch(c.batch[:0]), 0
		if len(c.batch) == 0 {
			return nil, nil
		}
	}
	r := c.batch[c.at]
	c.at++
	c.bytes += r.size()
	c.row.Values = r.values
	binary.BigEndian.PutUint64(c.id[:], r.number)
	return &c.row, nil
}

func (c *cursor) Bytes() int64 { return c.bytes }
func (c *cursor) Close() {
	c.nextBatch, c.batch, c.at = func(r []*record) []*record { return nil }, nil, 0
}
