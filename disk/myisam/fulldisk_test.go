package myisam

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
)

// A change that finds the disk full has no effect, and the open table stays usable.
func TestFullDiskDoesNoDamage(t *testing.T) {
	for _, columns := range []int{1, 3} { // fixed and dynamic rows
		_, definition := newMemoryTable(t)
		if columns == 1 {
			definition.Columns, definition.Indexes, definition.Options = definition.Columns[:1], definition.Indexes[:1], 0
			must(t, frm.Layout(definition, nil))
		}
		m := diotest.New()
		e := Open(m, Options{Write: true})
		must(t, e.Create(definition, nil))
		rows, err := e.Open(definition)
		must(t, err)
		tx, err := e.Begin(disk.TransactionOptions{})
		must(t, err)
		rows.(*table).store.trees[0].most = 2 // readers, too, find the cache full
		r, model, refused, unflushed := rand.New(rand.NewPCG(1, 1)), map[int][][]byte{}, 0, 0
		for step := range 3000 {
			isFull := step%100 < 70
			if m.SetSpace(0); isFull {
				files, _ := m.List(".")
				space := max(r.Int64N(1000)-500, 0)
				for _, f := range files {
					space += f.Size()
				}
				m.SetSpace(space)
			}
			key := r.IntN(600)
			old, values := find(t, rows, key), randomRow(r, key)[:columns]
			if (old != nil) != (model[key] != nil) || old != nil && !slices.EqualFunc(old.Values, model[key], bytes.Equal) {
				t.Fatalf("step %d: row %d is %v, want %v", step, key, old, model[key])
			}
			switch {
			case old == nil:
				err = tx.Insert(rows, values)
			case r.IntN(4) > 0:
				err = tx.Update(rows, old, values)
			default:
				err, values = tx.Delete(rows, old), nil
			}
			if err == nil {
				model[key] = values
			} else if refused++; !isFull || !isDiskFull(err) {
				t.Fatalf("step %d: %v", step, err)
			}
			if tx.Commit() != nil {
				unflushed++
			}
		}
		if must(t, rows.Close()); refused == 0 || unflushed == 0 {
			t.Errorf("%d changes and %d commits failed", refused, unflushed)
		}
		must(t, checkCopy(t, m))
		_, err = e.Verify(definition, func(err error) { t.Error(err) })
		must(t, err)
	}
}

// shiftKeys moves each of n rows to a higher key in one statement, until a change fails. That splits pages, and merges
// them again before they were flushed.
func shiftKeys(t *testing.T, tx disk.Transaction, rows disk.OpenTable, n int) (moved int, err error) {
	for ; moved < n; moved++ {
		if err = tx.Update(rows, find(t, rows, moved), blobRow(moved+100000, 16)); err != nil {
			break
		}
	}
	return moved, err
}

// TestFailuresInLongStatements fills the disk, or fails one write of the index file, during a statement that changes
// many keys. A full disk does no damage. After an I/O error, recovery finds every row, with its old or its new key.
func TestFailuresInLongStatements(t *testing.T) {
	for round := range 24 {
		m, definition := newMemoryTable(t)
		e, n, isFull := Open(m, Options{Write: true}), 300+round*19, round%2 == 0
		rows, err := e.Open(definition)
		must(t, err)
		tx, err := e.Begin(disk.TransactionOptions{})
		must(t, err)
		for key := range n {
			must(t, tx.Insert(rows, blobRow(key, 20)))
		}
		must(t, tx.Commit())
		if pages := 0; isFull {
			m.SetSpace(1)
		} else {
			m.Before(func(e diotest.Event) error {
				if e.Call == "write" && e.Name == "t.MYI" && e.Size == keyBlockUnit {
					if pages++; pages == 1+round/2%4 {
						return syscall.EIO
					}
				}
				return nil
			})
		}
		moved, err := shiftKeys(t, tx, rows, n)
		err = errors.Join(err, tx.Commit())
		if isFull && (moved < n || find(t, rows, 100000) == nil) || !isFull && !errors.Is(err, syscall.EIO) {
			t.Fatalf("round %d: %d of %d rows were moved: %v", round, moved, n, err)
		}
		m.SetSpace(0)
		must(t, rows.Close())
		if isFull {
			_, err = e.Verify(definition, func(err error) { t.Error(err) })
			must(t, err)
		}
		have := blobsByKey(t, e, definition)
		for key := range n {
			_, isOld := have[key]
			_, isNew := have[key+100000]
			if isOld == isNew || key < moved && isOld || key > moved && isNew {
				t.Fatalf("round %d: %d rows were moved, and row %d is old: %v, new: %v", round, moved, key, isOld, isNew)
			}
		}
	}
}

// TestPagesFreedOnFullDisk frees pages that were never written. They reach the file once there is space. If the table fails
// before that, it can be closed without them.
func TestPagesFreedOnFullDisk(t *testing.T) {
	const n = 500
	for _, fails := range []bool{false, true} {
		m, definition := newMemoryTable(t)
		e := Open(m, Options{Write: true})
		rows, err := e.Open(definition)
		must(t, err)
		tx, err := e.Begin(disk.TransactionOptions{})
		must(t, err)
		for key := range n {
			must(t, tx.Insert(rows, blobRow(key, 20)))
		}
		m.SetSpace(1)
		for key := n - 1; key >= 10; key-- {
			must(t, tx.Delete(rows, find(t, rows, key)))
		}
		s := rows.(*table).store
		if err = tx.Commit(); !isDiskFull(err) || len(s.unwritten) == 0 {
			t.Fatalf("%d free pages wait, and the commit returns %v", len(s.unwritten), err)
		}
		if fails {
			s.fail(syscall.EIO)
		} else {
			m.SetSpace(0)
		}
		must(t, rows.Close())
		m.SetSpace(0)
		if have := blobsByKey(t, e, definition); len(have) != 10 {
			t.Errorf("%d rows are left", len(have))
		}
		_, err = e.Verify(definition, func(err error) { t.Error(err) })
		must(t, err)
	}
}
