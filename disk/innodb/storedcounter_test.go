package innodb

import (
	"errors"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

func TestCounterSurvivesCrash(t *testing.T) {
	g := newTextRig(t, true, &disk.Details{AutoIncrement: 50})
	expect := func(folder *diotest.FS, want uint64) {
		t.Helper()
		again := openTextRig(t, folder, g.r.Table())
		if next, err := again.r.(disk.AutoIncrementer).Reserve(1, 1, 1); next != want || err != nil {
			t.Errorf("the next value is %d (%v), want %d", next, err, want)
		}
	}
	crash := func() *diotest.FS { return g.onDisk().Crash(diotest.Tears(1)[0]) }
	expect(crash(), 50)

	x := g.begin(disk.RepeatableRead)
	x.insert(1, 1, "")
	row, err := x.takeJob(disk.Scan{Index: -1})
	x.must(err)
	x.must(x.Update(g.r, row, [][]byte{integer(70), integer(1), nil}))
	x.must(x.change(70, -1, ""))
	x.commit()
	expect(crash(), 71)

	x = g.begin(disk.RepeatableRead)
	_, err = x.ReserveAutoIncrement(g.r, 4, 1, 1)
	x.must(errors.Join(err, x.Rollback(), g.e.store.log.Sync()))
	expect(crash(), 75)

	g.r.(disk.AutoIncrementer).AdvancePast(90)
	g.require(errors.Join(g.r.Close(), g.e.Close()))
	expect(g.onDisk(), 91)
}
