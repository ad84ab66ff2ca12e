package memory

import (
	"errors"

	"github.com/pandabeardb/panda/disk"
)

var errLimit = errors.New("it has reached max_heap_table_size")

// LimitOnce bounds the bytes of the table's values, unless they have a bound already: a MEMORY table keeps the
// max_heap_table_size that it was created with, or first written with after a start or TRUNCATE.
func (m *Table) LimitOnce(bytes uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.limit == 0 {
		m.limit = bytes
	}
}

// Limit returns the bound of LimitOnce, or 0.
func (m *Table) Limit() uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.limit
}

// SetLimit replaces that bound.
func (m *Table) SetLimit(bytes uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.limit = bytes
}

// checkSizeLimit rejects another row when the table is full. It counts only values, which is less than MySQL counts,
// so that every table that fits there fits here.
func (m *Table) checkSizeLimit() error {
	if m.limit > 0 && uint64(m.bytes-int64(m.rows.Len())*rowBytes) >= m.limit {
		return &disk.FullError{Table: m.definition.Name, Err: errLimit}
	}
	return nil
}
