package myisam

import (
	"bytes"
	"math/rand/v2"
	"slices"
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
