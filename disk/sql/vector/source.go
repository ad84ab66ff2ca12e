package vector

import "github.com/pandabeardb/panda/disk"

const (
	// copiedRowsMin is how many rows are copied after a disk.BatchCursor declines a batch. The source then requests a
	// batch again. The number of copied rows doubles each time the cursor declines.
	copiedRowsMin = 16
	// copiedBytesMax limits a batch of copied rows, so that only a few large values are held at a time.
	copiedBytesMax = 64 << 10
)

// A source reads batches from any cursor. It copies the rows that the cursor cannot return in place.
type source struct {
	cursor  disk.Cursor
	columns []int // the columns that the scan reads
	width   int   // of the table
	copied  disk.Batch
	toCopy  int
	lazy    bool // rows are copied one at a time
	ended   bool
	failed  error // returned after the rows that precede it
}

func (s *source) reset(cursor disk.Cursor) { s.cursor, s.toCopy, s.ended = cursor, 0, false }

// next returns the next batch, or nil at the end.
func (s *source) next() (*disk.Batch, error) {
	if s.ended {
		return nil, s.failed
	}
	if batches, ok := s.cursor.(disk.BatchCursor); ok {
		if b, err := batches.NextBatch(); b != nil || err != nil {
			s.toCopy = 0
			return b, err
		}
	}
	if s.toCopy = min(max(2*s.toCopy, copiedRowsMin), disk.BatchRows); s.lazy {
		s.toCopy = 1
	}
	if s.copyRows(); s.copied.Rows == 0 {
		return nil, s.failed
	}
	return &s.copied, nil
}

func (s *source) copyRows() {
	b := &s.copied
	if b.Columns == nil {
		b.Columns = make([]disk.BatchColumn, s.width)
		for _, n := range s.columns {
			b.Columns[n] = disk.BatchColumn{Starts: new([disk.BatchRows]int32), Lengths: new([disk.BatchRows]int32)}
		}
	}
	for b.Data, b.Rows = b.Data[:0], 0; b.Rows < s.toCopy && len(b.Data) < copiedBytesMax; b.Rows++ {
		var row *disk.Row
		if row, s.failed = s.cursor.Next(); row == nil {
			s.ended = true
			break
		}
		for _, n := range s.columns {
			column, value := &b.Columns[n], row.Values[n]
			column.Starts[b.Rows], column.Lengths[b.Rows] = int32(len(b.Data)), int32(len(value))
			if value == nil {
				column.Lengths[b.Rows] = -1
			}
			b.Data = append(b.Data, value...)
		}
	}
	b.Data = append(b.Data, make([]byte, disk.BatchPadding)...)
}

// A rowStore holds copies of rows.
type rowStore struct {
	data      []byte
	cells     []cell  // for each row, one per column that the scan reads
	positions []int64 // of each row among those that its worker has read, from 1
}

// A cell locates a value in a rowStore. A negative length is NULL.
type cell struct{ start, length int }

const cellBytes = 16

func (s *rowStore) bytes() int { return len(s.data) + cellBytes*len(s.cells) }

func (s *rowStore) reset() { s.data, s.cells, s.positions = s.data[:0], s.cells[:0], s.positions[:0] }

func (s *rowStore) addValue(value []byte) cell {
	if value == nil {
		return cell{length: -1}
	}
	s.data = append(s.data, value...)
	return cell{len(s.data) - len(value), len(value)}
}

func (s *rowStore) value(c cell) []byte {
	switch {
	case c.length < 0:
		return nil
	case c.length == 0:
		return []byte{}
	}
	return s.data[c.start : c.start+c.length : c.start+c.length]
}

func (s *rowStore) add(b *disk.Batch, row uint8, columns []int, position int64) {
	for _, n := range columns {
		s.cells = append(s.cells, s.addValue(b.Columns[n].Value(b.Data, row)))
	}
	s.positions = append(s.positions, position)
}

// load sets the values of a stored row.
func (s *rowStore) load(row int, columns []int, values [][]byte) {
	for i, c := range s.cells[row*len(columns):][:len(columns)] {
		values[columns[i]] = s.value(c)
	}
}
