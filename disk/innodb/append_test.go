package innodb

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// An appender inserts mostly ascending keys into a deep rig, and knows which rows exist.
type appender struct {
	*rig
	r         *rand.Rand
	committed map[int]bool
	top       int
}

func appendedValue(id int) string { return deepValue(id)[:6+id%695] }

// insert adds a row to a transaction whose own rows are `own`. It must fail exactly if the key is taken.
func (a *appender) insert(x *player, own map[int]bool, id int) {
	err := x.tryInsert(id, id*7%50, appendedValue(id))
	duplicate, _ := errors.AsType[*disk.DuplicateError](err)
	if taken := own[id] || a.committed[id]; taken != (duplicate != nil && duplicate.Index == 0) || !taken && err != nil {
		a.t.Fatalf("row %d, taken %v: %v", id, taken, err)
	} else if !taken {
		own[id] = true
	}
}

// statement inserts rows, while other transactions commit keys just ahead of them. It may roll back to its start.
func (a *appender) statement(x *player, own map[int]bool) {
	start, before, rows := x.Savepoint(), maps.Clone(own), 1+a.r.IntN(60)
	for n := range rows {
		switch a.r.IntN(16) {
		case 0:
			a.insert(x, own, max(a.top-a.r.IntN(40), 0))
		case 1:
			if y, ahead := a.begin(disk.RepeatableRead), a.top+1+a.r.IntN(4); !a.committed[ahead] {
				a.insert(y, a.committed, ahead)
				y.commit()
			}
		default:
			a.top += 1 + a.r.IntN(2)
			a.insert(x, own, a.top)
		}
		if n == 3 {
			x.must(x.ExpectRows(a.rig.r, rows))
		}
	}
	if a.r.IntN(5) == 0 {
		x.must(x.Undo(start))
		maps.DeleteFunc(own, func(id int, _ bool) bool { return !before[id] })
	}
}

func (a *appender) check() {
	var want []string
	for _, id := range slices.Sorted(maps.Keys(a.committed)) {
		want = append(want, fmt.Sprintf("%d:%d:%s", id, id*7%50, appendedValue(id)))
	}
	x := a.begin(disk.RepeatableRead)
	have, err := x.read(0, 0, 1<<30, disk.LockNone)
	if x.must(errors.Join(err, x.Rollback())); have != strings.Join(want, " ") {
		a.t.Fatalf("the table has %d rows, want %d, or they differ", strings.Count(have, ":")/2, len(want))
	}
}

// TestAscendingInserts checks the shortcuts at the end of an index, beyondEnd and lastLeaf, against a set of keys.
func TestAscendingInserts(t *testing.T) {
	testenv.Slow(t)
	for i, format := range []disk.RowFormat{disk.RowFormatCompact, disk.RowFormatRedundant, disk.RowFormatCompressed} {
		a := &appender{rig: newDeepRig(t, format), r: rand.New(rand.NewPCG(testenv.Seed(t), uint64(i))), committed: map[int]bool{}}
		for round := range 18 {
			a.e.store.SpillBytes = []int64{1 << 30, 40_000, 160_000}[round%3]
			x, own := a.begin(disk.RepeatableRead), map[int]bool{}
			for range 3 {
				a.statement(x, own)
			}
			if a.check(); a.r.IntN(4) == 0 {
				x.must(x.Rollback())
			} else {
				x.commit()
				maps.Copy(a.committed, own)
			}
		}
		a.e.store.SpillBytes = 1
		x := a.begin(disk.RepeatableRead)
		a.statement(x, map[int]bool{})
		x.must(a.e.store.log.Sync())
		table, crashed := a.rig.r.Table(), a.onDisk().Crash(diotest.Tears(1)[0])
		var err error
		a.e, err = Open(crashed, buffer.New(0), Options{Write: true})
		x.must(err)
		a.rig.r, err = a.e.Open(table)
		x.must(errors.Join(err, checkFiles(a.e, table)))
		a.check()
	}
}

func TestExpectedRowsSpillEarly(t *testing.T) {
	for _, c := range []struct {
		rows          int
		inMemory, out bool
	}{{1000, false, false}, {10_000, false, true}, {10_000, true, false}} {
		g := newRig(t)
		g.e.AllowSpilling(!c.inMemory)
		x := g.begin(disk.RepeatableRead)
		x.insert(40, 1, "a")
		if x.must(x.ExpectRows(g.r, c.rows)); (x.Spilled() > 0) != c.out {
			t.Errorf("%+v: %d changes have spilled", c, x.Spilled())
		}
		x.must(x.Rollback())
		g.begin(disk.RepeatableRead).sees(0, 0, 100, all)
	}
}
