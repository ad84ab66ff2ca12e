package innodb

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

const wideRowBytes = 7000 // two rows fill a leaf

// newWideRig returns a rig whose table has wide rows with the IDs from 0, and no secondary index.
func newWideRig(t *testing.T, rows int) *rig {
	g := newRig(t)
	g.e.store.stopBackground()
	table := *g.r.Table()
	table.Name, table.Path, table.Columns, table.Indexes = "wide", "d/wide", slices.Clone(table.Columns), table.Indexes[:1]
	table.Columns[2].Length = wideRowBytes
	x := g.begin(disk.RepeatableRead)
	x.must(errors.Join(g.r.Close(), frm.Layout(&table, nil), writeDefinition(g.onDisk(), &table), g.e.Create(&table, nil)))
	opened, err := g.e.Open(&table)
	x.must(err)
	g.r = opened
	for id := range rows {
		x.insert(id, id, strings.Repeat("a", wideRowBytes))
	}
	x.commit()
	return g
}

// A leaf that links to an earlier one must end a scan with an error, before any row is repeated.
func TestLinkToEarlierLeafIsRefused(t *testing.T) {
	g := newWideRig(t, 40)
	from, to := g.leafOf(30), g.leafOf(10)
	g.require(g.e.store.runSlice(func(m *mtr) (func(), error) {
		d, err := m.Modify(from.Space, from.No)
		if err == nil {
			page.SetNeighbours(d.Data, page.Prev(d.Data), to.No)
		}
		return nil, err
	}))
	for _, lock := range []disk.LockMode{disk.LockNone, disk.LockExclusive} {
		g.reopenCold()
		x := g.begin(disk.RepeatableRead)
		c, err := x.Scan(g.r, &disk.Scan{Index: 0}, lock)
		for id := 0; err == nil; id++ {
			var row *disk.Row
			if row, err = c.Next(); err == nil && (row == nil || int(disk.FormIndex.Int(row.Values[0])) != id) {
				t.Fatalf("lock mode %d: no error before row %d", lock, id)
			}
		}
		if !errors.Is(err, page.ErrList) {
			t.Errorf("lock mode %d: %v", lock, err)
		}
		c.Close()
		x.commit()
	}
}

// A scan that is positioned again after each row enters most leaves twice. That must not be taken for a cycle in the
// list of leaves.
func TestRepositionedScanIsNoCycle(t *testing.T) {
	const rows = 1000
	g := newWideRig(t, rows)
	g.e.store.SpillBytes = 1 // each change starts a new epoch
	for _, lock := range []disk.LockMode{disk.LockNone, disk.LockExclusive} {
		x := g.begin(disk.RepeatableRead)
		c, err := x.Scan(g.r, &disk.Scan{Index: 0}, lock)
		x.must(err)
		for id := range rows {
			row, err := c.Next()
			if err != nil || row == nil || int(disk.FormIndex.Int(row.Values[0])) != id {
				t.Fatalf("lock mode %d: row %d is missing: %v", lock, id, err)
			}
			x.must(x.change(id, id, fmt.Sprintf("%*d", wideRowBytes, lock)))
		}
		if entered, all := c.(*mvccScan).pages.pages, g.r.(*openTable).space.Pages(); entered <= all {
			t.Errorf("the scan has entered only %d leaves, and the file has %d pages", entered, all)
		}
		c.Close()
		x.commit()
	}
}
