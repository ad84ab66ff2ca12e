package myisam

import (
	"errors"
	"math/rand/v2"
	"os"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
)

var errInterrupted = errors.New("interrupted")

// A renameLimiter lets only a limited number of renames succeed.
type renameLimiter struct {
	dio.FS
	left int
}

func (l *renameLimiter) Rename(from, to string) error {
	if l.left--; l.left < 0 {
		return errInterrupted
	}
	return l.FS.Rename(from, to)
}

// TestOptimizeInterrupted stops Optimize before each of its renames, and after both. No row may be lost, and no deleted
// row may reappear.
func TestOptimizeInterrupted(t *testing.T) {
	for renames := range 3 {
		dir := t.TempDir()
		e, definition := newTable(t, dir)
		model := fillWithGaps(t, e, definition)
		before := dataSize(t, dir)
		err := Open(&renameLimiter{e.disk, renames}, Options{Write: true}).Optimize(definition, nil)
		if errors.Is(err, errInterrupted) != (renames < 2) || renames == 2 && err != nil {
			t.Fatalf("%d renames: %v", renames, err)
		}
		rows, err := openEngine(t, dir).Open(definition)
		if err != nil {
			t.Fatalf("%d renames: %v", renames, err)
		}
		compareRows(t, rows, model)
		if err := rows.Close(); err != nil {
			t.Error(err)
		}
		checkFiles(t, dir, definition, false)
		if after := dataSize(t, dir); renames == 2 && after >= before {
			t.Errorf("the data file had %d bytes before, and has %d now", before, after)
		}
	}
}

func dataSize(t *testing.T, dir string) int64 {
	t.Helper()
	info, err := os.Stat(dir + "/t.MYD")
	if err != nil {
		t.Fatal(err)
	}
	return info.Size()
}

// fillWithGaps inserts rows, deletes every third one, and returns the others.
func fillWithGaps(t *testing.T, e *Engine, definition *disk.Table) map[int][][]byte {
	t.Helper()
	rows, err := e.Open(definition)
	if err != nil {
		t.Fatal(err)
	}
	tx, _ := e.Begin(disk.TransactionOptions{})
	r := rand.New(rand.NewPCG(3, 3))
	model := map[int][][]byte{}
	for a := range 200 {
		model[a] = randomRow(r, a)
		err = errors.Join(err, tx.Insert(rows, model[a]))
	}
	for a := 0; a < 200; a += 3 {
		err = errors.Join(err, tx.Delete(rows, find(t, rows, a)))
		delete(model, a)
	}
	if err = errors.Join(err, tx.Commit(), rows.Close()); err != nil {
		t.Fatal(err)
	}
	return model
}
