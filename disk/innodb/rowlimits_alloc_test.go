package innodb

import (
	"errors"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/internal/alloctest"
)

func TestRowChecksDoNotAllocate(t *testing.T) {
	alloctest.SkipUnderRace(t)
	g := newRig(t)
	g.require(g.create(shape{format: disk.RowFormatCompressed, column: blobColumn, columns: 40, keys: 6, keyBytes: 3072}))
	ts, x := g.e.stateOf(g.r.(*openTable)), g.begin(disk.RepeatableRead)
	old, now := rowOf(1, 'a', times(40, 10)...), rowOf(1, 'b', times(40, 10)...)
	if n := testing.AllocsPerRun(10, func() {
		_, err := x.checkUndoSize(ts, old, now)
		x.must(errors.Join(err, ts.checkRow(old, now, false)))
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
