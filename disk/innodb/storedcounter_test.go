package innodb

import (
	"errors"
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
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

// The counters that parallel commits have stored cost no further mini-transaction, and are queued again when they move.
func TestStoredCountersLeaveTheQueue(t *testing.T) {
	g := newTextRig(t, true, nil)
	s := g.e.store
	var tables []*disk.Table
	for n := range 3 * countersPerMtr {
		table := *g.r.Table()
		table.Name, table.Path, table.Indexes = fmt.Sprint("t", n), fmt.Sprint("d/t", n), table.Indexes[:1]
		g.require(errors.Join(frm.Layout(&table, nil), writeDefinition(g.onDisk(), &table), g.e.Create(&table, nil)))
		tables = append(tables, &table)
	}
	for _, table := range tables {
		var err error
		g.r, err = g.e.Open(table)
		g.require(err)
		x := g.begin(disk.RepeatableRead)
		_, err = x.ReserveAutoIncrement(g.r, 1, 1, 1)
		x.must(errors.Join(err, x.tryInsert(1, 1, ""), x.Commit()))
	}
	if n := len(s.movedCounters.tables); n <= 2*countersPerMtr {
		t.Fatalf("only %d counters are queued", n)
	}
	before := s.nextTrxID
	s.writing.Lock()
	err := s.storeCounters(0)
	s.writing.Unlock()
	if err != nil || s.nextTrxID != before {
		t.Errorf("%d mini-transactions (%v)", s.nextTrxID-before, err)
	}
	x := g.begin(disk.RepeatableRead)
	_, err = x.ReserveAutoIncrement(g.r, 4, 1, 1)
	x.must(errors.Join(err, x.Rollback(), s.log.Sync()))
	again := openTextRig(t, g.onDisk().Crash(diotest.Tears(1)[0]), g.r.Table())
	if next, err := again.r.(disk.AutoIncrementer).Reserve(1, 1, 1); next != 6 || err != nil {
		t.Errorf("the next value is %d (%v), want 6", next, err)
	}
}
