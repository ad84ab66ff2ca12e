package memory

import (
	"errors"

	"github.com/pandabeardb/panda/disk"
)

var errLimit = errors.New("it has reached max_heap_table_size")

// LimitOnce limits the total size of the table's values, unless a limit is already set. A MEMORY table keeps the
// max_heap_table_size that was in effect when it was created, or at its first write after a restart or TRUNCATE.
func (m *Table) LimitOnce(bytes uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.limit == 0 {
		m.limit = bytes
	}
}

// Limit returns the limit that LimitOnce set, or 0.
func (m *Table) Limit() uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.limit
}

// SetLimit replaces the table's size limit.
func (m *Table) SetLimit(bytes uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.limit = bytes
}

// checkSizeLimit rejects another row when the table is full. It counts only the values, whereas MySQL counts more, so
// every table that fits in MySQL also fits here.
func (m *Table) checkSizeLimit() error {
	if m.limit > 0 && uint64(m.bytes-int64(Deref(m.rows).Len())*rowBytes) >= m.limit {
		return &disk.FullError{Table: m.definition.Name, Err: errLimit}
	}
	return nil
}
