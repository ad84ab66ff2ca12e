package spill

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/extsort"
)

// A RowQueue stores groups of table rows, and returns each group once, in insertion order.
type RowQueue struct {
	space  Space
	tuples *extsort.Sorter
	tuple  [][]byte
	head   []byte
	memory []disk.Row
	rows   []*disk.Row
}

// rowQueueBytes limits the memory of a RowQueue. The buffer only needs to be large enough for efficient writes.
const rowQueueBytes = 1 << 20

const rowHeadBytes = 5

// NewRowQueue returns an empty RowQueue.
func NewRowQueue(space Space) *RowQueue {
	return &RowQueue{space: space, tuples: extsort.New(extsort.Options{Memory: min(space.Memory, rowQueueBytes),
		CreateFile: func() (extsort.File, error) { return space.createFile() }})}
}

// Add stores copies of some rows, which may be nil.
func (q *RowQueue) Add(rows ...*disk.Row) error {
	q.tuple, q.head = append(q.tuple[:0], nil), q.head[:0]
	for _, row := range rows { // the first field has rowHeadBytes for each row: its form plus one, and its width
		if row == nil {
			q.head = append(q.head, make([]byte, rowHeadBytes)...)
			continue
		}
		q.head = binary.BigEndian.AppendUint32(append(q.head, byte(row.Form)+1), uint32(len(row.Values)))
		q.tuple = append(append(q.tuple, row.ID), row.Values...)
	}
	q.tuple[0] = q.head
	if err := q.tuples.Add(q.tuple); err != nil {
		return toMySQLError(q.space.Dir, err)
	}
	return nil
}

// Next returns the rows of the oldest unread entry, or nil at the end. The rows are valid until the next call.
func (q *RowQueue) Next() ([]*disk.Row, error) {
	tuple, err := q.tuples.Next()
	if err != nil {
		return nil, toMySQLError(q.space.Dir, err)
	}
	if tuple == nil {
		return nil, nil
	}
	head, tuple := tuple[0], tuple[1:]
	if n := len(head) / rowHeadBytes; len(q.rows) != n {
		q.memory, q.rows = make([]disk.Row, n), make([]*disk.Row, n)
	}
	for i := range q.rows {
		if q.rows[i] = nil; head[rowHeadBytes*i] == 0 {
			continue
		}
		end := 1 + int(binary.BigEndian.Uint32(head[rowHeadBytes*i+1:]))
		q.memory[i] = disk.Row{Form: disk.Form(head[rowHeadBytes*i] - 1), ID: tuple[0], Values: tuple[1:end:end]}
		q.rows[i], tuple = &q.memory[i], tuple[end:]
	}
	return q.rows, nil
}

// Close releases the file. q may be nil.
func (q *RowQueue) Close() {
	if q != nil {
		q.tuples.Close()
	}
}
