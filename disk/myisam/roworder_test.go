package myisam

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
)

// A callCounter counts the reads and writes of a file.
type callCounter struct {
	dio.File
	calls int
}

func (f *callCounter) ReadAt(p []byte, offset int64) (int, error) {
	f.calls++
	return f.File.ReadAt(p, offset)
}

func (f *callCounter) WriteAt(p []byte, offset int64) (int, error) {
	f.calls++
	return f.File.WriteAt(p, offset)
}

// The cost of ResetRowOrder depends on the deleted rows, not on the file's size, and the result is that of a full pass.
func TestResetRowOrderSkipsUnusedBlocks(t *testing.T) {
	for _, columns := range []int{1, 3} { // fixed and dynamic rows
		_, definition := newMemoryTable(t)
		if columns == 1 {
			definition.Columns, definition.Indexes, definition.Options = definition.Columns[:1], definition.Indexes[:1], 0
			must(t, frm.Layout(definition, nil))
		}
		e := Open(diotest.New(), Options{Write: true})
		must(t, e.Create(definition, nil))
		rows, err := e.Open(definition)
		must(t, err)
		tx, err := e.Begin(disk.TransactionOptions{})
		must(t, err)
		s, r := rows.(*table).store, rand.New(rand.NewPCG(1, 1))
		reset := func() (content []byte, calls int) {
			file := &callCounter{File: s.data}
			s.data = file
			must(t, rows.(*table).ResetRowOrder())
			s.data, content = file.File, make([]byte, s.header.State.DataBytes)
			_, err := s.data.ReadAt(content, 0)
			must(t, err)
			return content, file.calls
		}
		for _, count := range []int{5, 3000, 1, 7, 200, 2} {
			for key := range count {
				must(t, tx.Insert(rows, randomRow(r, key)[:columns]))
			}
			for _, key := range r.Perm(count) {
				must(t, tx.Delete(rows, find(t, rows, key)))
			}
			got, calls := reset()
			s.wasSorted = false
			if want, _ := reset(); !bytes.Equal(got, want) || calls > 2+count/4 {
				t.Errorf("%d rows of %d columns: %d calls; same as a full pass: %t", count, columns, calls, bytes.Equal(got, want))
			}
		}
		must(t, rows.Close())
		_, err = e.Verify(definition, func(err error) { t.Error(err) })
		must(t, err)
	}
}
