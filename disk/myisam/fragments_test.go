package myisam

import (
	"bytes"
	"testing"

	"github.com/pandabeardb/panda/disk"
)

// newFragmentedTable returns a table in which every row continues in a block at the end of the file.
func newFragmentedTable(t *testing.T, rows int) *smallTable {
	e, d := newTable(t, t.TempDir())
	s := &smallTable{T: t, engine: e, definition: d, model: map[int][][]byte{}}
	s.open()
	for _, size := range []int{2000, 2100} {
		for key := range rows {
			s.put(key, blobRow(key, size))
		}
	}
	return s
}

func TestFragmentedRows(t *testing.T) {
	const rows = 1000
	s := newFragmentedTable(t, rows)
	r := &s.rows.(*table).rows
	file := &callCounter{File: r.data}
	r.data = file
	if s.compare(-1); file.calls == 0 || file.calls > rows/10 {
		t.Errorf("a scan of %d rows makes %d reads", rows, file.calls)
	}
	r.data = file.File
	s.verify()

	must(t, s.engine.Optimize(s.definition, nil))
	s.open()
	if blocks := s.store().header.State.Places; blocks != rows {
		t.Errorf("after Optimize, %d rows have %d blocks", rows, blocks)
	}
	s.verify()
}

func TestSearchIsNotRepeatedForEveryChangedRow(t *testing.T) {
	const rows = 10 * searchesPerScan
	s := newFragmentedTable(t, rows)
	defer s.verify()
	var all []int64
	must(t, s.rows.(*table).Watch(nil, func(position int64, _ *disk.Row, _ bool) { all = append(all, position) }))
	searches := 0
	c, err := s.rows.(*table).ScanPositions(nil, func() ([]int64, bool) { searches++; return all[:rows], true })
	must(t, err)
	for key := range rows {
		row, err := c.Next()
		if must(t, err); row == nil || !bytes.Equal(row.Values[0], number(key)) {
			t.Fatalf("row %d is missing", key)
		}
		s.put(key, blobRow(key, 2099))
	}
	if row, err := c.Next(); row != nil || err != nil || searches > searchesPerScan+1 {
		t.Errorf("after the last row: %v, %v; %d searches", row, err, searches)
	}
}

func TestWatcherSkipsOtherColumns(t *testing.T) {
	s := newFragmentedTable(t, 1)
	defer s.verify()
	calls := 0
	must(t, s.rows.(*table).Watch([]bool{false, false, true}, func(int64, *disk.Row, bool) { calls++ }))
	if s.put(0, [][]byte{number(0), []byte("other"), s.model[0][2]}); calls != 1 {
		t.Errorf("%d calls for the existing row and a change of another column", calls)
	}
	if s.put(0, blobRow(0, 1)); calls != 3 {
		t.Errorf("%d calls after a change of the watched column", calls)
	}
}
