package innodb

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
)

// A scan that is positioned again after each row enters most leaves twice. That must not be taken for a cycle in the
// list of leaves.
func TestRepositionedScanIsNoCycle(t *testing.T) {
	const rows, width = 1000, 7000 // two rows fill a leaf
	g := newRig(t)
	g.e.store.stopBackground()
	table := *g.r.Table()
	table.Name, table.Path, table.Columns, table.Indexes = "wide", "d/wide", slices.Clone(table.Columns), table.Indexes[:1]
	table.Columns[2].Length = width
	x := g.begin(disk.RepeatableRead)
	x.must(errors.Join(g.r.Close(), frm.Layout(&table, nil), writeDefinition(g.onDisk(), &table), g.e.Create(&table, nil)))
	opened, err := g.e.Open(&table)
	x.must(err)
	g.r = opened
	for id := range rows {
		x.insert(id, id, strings.Repeat("a", width))
	}
	x.commit()
	g.e.store.SpillBytes = 1 // each change starts a new epoch
	for _, lock := range []disk.LockMode{disk.LockNone, disk.LockExclusive} {
		x = g.begin(disk.RepeatableRead)
		c, err := x.Scan(g.r, &disk.Scan{Index: 0}, lock)
		x.must(err)
		for id := range rows {
			row, err := c.Next()
			if err != nil || row == nil || int(disk.FormIndex.Int(row.Values[0])) != id {
				t.Fatalf("lock mode %d: row %d is missing: %v", lock, id, err)
			}
			x.must(x.change(id, id, fmt.Sprintf("%*d", width, lock)))
		}
		if entered, all := c.(*mvccScan).pages.pages, g.r.(*openTable).space.Pages(); entered <= all {
			t.Errorf("the scan has entered only %d leaves, and the file has %d pages", entered, all)
		}
		c.Close()
		x.commit()
	}
}
