package applier

import (
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// estimatedRows holds, for each index, the estimated number of rows per key.
type estimatedRows struct {
	disk.OpenTable
	disk.RangeEstimator
	perKey []int64
}

func (e estimatedRows) RecordsInRange(s *disk.Scan) int64 { return e.perKey[s.Index] }

// keylessWriter returns a writer for a table that has a non-unique index on each column.
func keylessWriter(perKey ...int64) *rowWriter {
	t := &target{table: &disk.Table{}, source: &planner.Source{Rows: estimatedRows{perKey: perKey}}, shared: len(perKey)}
	w := &rowWriter{RowApplier: &RowApplier{}, target: t}
	for i := range perKey {
		t.table.Indexes = append(t.table.Indexes, disk.Index{Parts: []disk.KeyPart{{Column: i}}})
		w.before = append(w.before, []byte{1})
	}
	return w
}

func TestMostSelectiveIndexIsChosen(t *testing.T) {
	w := keylessWriter(50000, 2, 300)
	if index, unique := w.chooseIndex(binlog.Bitmap{0b111}); index != 1 || unique {
		t.Errorf("with all columns: index %d, unique %v", index, unique)
	}
	if index, _ := w.chooseIndex(binlog.Bitmap{0b101}); index != 2 {
		t.Errorf("without the second column: index %d", index)
	}
}

// A DELETE of all rows with one key finds each row at the first read, but the engine must first skip all rows deleted
// so far.
func TestRepeatedKeyCountsAsWastedReads(t *testing.T) {
	w := keylessWriter(1)
	for i, step := range []struct {
		key  byte
		want int64
	}{{1, 0}, {2, 0}, {1, 1}, {1, 2}, {2, 1}} {
		w.setKey(0, [][]byte{{step.key}})
		if got := w.countLookup(); got != step.want {
			t.Errorf("lookup %d skips %d rows, want %d", i, got, step.want)
		}
	}
}
