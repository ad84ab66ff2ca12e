package innodb

import (
	"errors"
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
)

// newBenchWorkload returns a workload whose engine has the default limits.
func newBenchWorkload(b *testing.B) *workload {
	w := newWorkload(b, 1)
	err := w.e.Close()
	if err == nil {
		w.e, err = Open(w.disk, buffer.New(0), Options{Write: true})
	}
	if err != nil {
		b.Fatal(err)
	}
	return w
}

// BenchmarkCommit inserts a row and commits it, on an in-memory disk.
func BenchmarkCommit(b *testing.B) {
	w := newBenchWorkload(b)
	rows, err := w.rows(0)
	if err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		tx, err := w.e.Begin(disk.TransactionOptions{})
		if err == nil {
			err = errors.Join(tx.Insert(rows, [][]byte{integer(i), integer(i * 7 % 1000), fmt.Appendf(nil, "row %d", i), nil}), tx.Commit())
		}
		if err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkLoad commits a thousand rows at once, and reports the time per row.
func BenchmarkLoad(b *testing.B) {
	w := newBenchWorkload(b)
	rows, err := w.rows(0)
	if err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	var tx *Transaction
	for i := 0; b.Loop(); i++ {
		if i%1000 == 0 {
			if tx != nil {
				err = tx.Commit()
			}
			tx, _ = w.e.Begin(disk.TransactionOptions{})
		}
		if err = errors.Join(err, tx.Insert(rows, [][]byte{integer(i), integer(i * 7919 % 100003), fmt.Appendf(nil, "row %080d", i), nil})); err != nil {
			b.Fatal(err)
		}
	}
	tx.Rollback()
}
