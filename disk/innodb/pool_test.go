package innodb

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/internal/testenv"
)

// widen switches to a table with three rows per page and no secondary indexes.
func (g *rig) widen() *disk.Table {
	g.t.Helper()
	table := *g.r.Table()
	table.Name, table.Path, table.Indexes = "wide", "d/wide", table.Indexes[:1]
	table.Columns = append([]disk.Column(nil), table.Columns...)
	table.Columns[2].Length = 5000
	err := frm.Layout(&table, nil)
	if err = errors.Join(err, g.r.Close(), g.e.Create(&table, nil), g.onDisk().SyncFolder("d"), g.onDisk().SyncFolder(".")); err != nil {
		g.t.Fatal(err)
	}
	if g.r, err = g.e.Open(&table); err != nil {
		g.t.Fatal(err)
	}
	return &table
}

// TestMoreChangesThanPool fills the pool with dirty pages before the log is full. All rows must stay readable and
// writable, and survive a crash.
func TestMoreChangesThanPool(t *testing.T) {
	testenv.Slow(t)
	const count, changes = 5000, 3000 // three rows per page: more pages than the smallest pool has
	g := newRig(t)
	table := g.widen()
	long := strings.Repeat("x", 5000)
	want := make([]int, count)
	for id := range count {
		x := g.begin(disk.RepeatableRead)
		x.insert(id, 0, long)
		x.commit()
	}
	r := rand.New(rand.NewPCG(1, 1))
	for n := range changes {
		id := r.IntN(count)
		x := g.begin(disk.RepeatableRead)
		if err := x.change(id, n, long); err != nil {
			t.Fatalf("change %d: %v", n, err)
		}
		x.commit()
		want[id] = n
	}
	x := g.begin(disk.RepeatableRead) // all pages at once
	for id := range count {
		x.must(x.change(id, 10000+id, long))
		want[id] = 10000 + id
	}
	x.commit()
	g.r.Close()
	e, err := Open(g.onDisk().Crash(diotest.Tears(1)[0]), buffer.New(0), Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	again := &rig{t: t, e: e}
	if again.r, err = e.Open(table); err != nil {
		t.Fatal(err)
	}
	x = again.begin(disk.RepeatableRead)
	wrong := 0
	for id, k := range want {
		have, err := x.read(0, id, id, disk.LockNone)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(have, fmt.Sprintf("%d:%d:", id, k)) {
			wrong++
		}
	}
	if wrong > 0 {
		t.Errorf("after a crash, %d of %d rows differ from their committed values", wrong, count)
	}
	x.commit()
	if err := errors.Join(again.r.Close(), e.Close()); err != nil {
		t.Error(err)
	}
}

// TestForgottenReader checks that an abandoned read view does not fill memory with old versions, and that the view
// still sees its rows.
func TestForgottenReader(t *testing.T) {
	g := newRig(t)
	g.e.store.MaxBytes = 1 << 20
	old, other := g.begin(disk.RepeatableRead), g.begin(disk.RepeatableRead)
	old.sees(0, 0, 100, all)
	c, err := other.Scan(g.r, &disk.Scan{Index: 0}, disk.LockNone)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	most := 0
	for n := range 5000 {
		x := g.begin(disk.RepeatableRead)
		x.must(x.change(10, n, fmt.Sprint("w", n)))
		x.commit()
		most = max(most, g.e.store.HistoryLength())
	}
	if most > 1000 {
		t.Errorf("%d changes are still in memory", most)
	}
	old.sees(0, 0, 100, all)
	old.sees(1, 0, 10000, all)
	if row, err := c.Next(); err != nil || string(row.Values[2]) != "v10" {
		t.Errorf("the open cursor returns %v, %v", row, err)
	}
	old.must(old.Rollback())
	g.begin(disk.RepeatableRead).sees(0, 10, 10, "10:4999:w4999")
}

// TestChangesFarApart checks that a commit succeeds if its rows are small but span too many pages for one
// mini-transaction.
func TestChangesFarApart(t *testing.T) {
	const count, apart = 600, 6 // rows, and rows per page
	g := newRig(t)
	g.widen()
	x := g.begin(disk.RepeatableRead)
	for id := range count {
		x.insert(id, 0, strings.Repeat("x", 2500))
	}
	x.commit()
	g.e.store.diffPagesMax = count / apart / 2
	x = g.begin(disk.RepeatableRead)
	for id := 0; id < count; id += apart {
		x.must(x.change(id, 1, "short"))
	}
	x.commit()
	for _, id := range []int{0, count - apart} {
		g.begin(disk.RepeatableRead).sees(0, id, id, fmt.Sprint(id, ":1:short"))
	}
}

// TestDeleteOffPageValue checks that deleting an off-page value reads its pages without modifying them.
func TestDeleteOffPageValue(t *testing.T) {
	g := newBlobRig(t)
	x := g.begin(disk.RepeatableRead)
	x.insert(1, 1, strings.Repeat("x", 4<<20))
	x.insert(2, 2, "short")
	x.commit()
	x = g.begin(disk.RepeatableRead)
	if have, err := x.read(0, 1, 1, disk.LockNone); err != nil || have != "1:1:"+strings.Repeat("x", 4<<20) {
		t.Fatalf("%d bytes, %v", len(have), err)
	}
	x.commit()
	lsn := g.e.store.log.LSN()
	x = g.begin(disk.RepeatableRead)
	x.must(x.change(1, -1, ""))
	x.commit()
	if logged := g.e.store.log.LSN() - lsn; logged > 16<<10 {
		t.Errorf("the delete wrote %d bytes of redo", logged)
	}
}

// newBlobRig returns a rig with an empty table whose column v is a LONGBLOB.
func newBlobRig(t *testing.T) *rig { return newRig(t).withBlobs() }

func (g *rig) withBlobs() *rig {
	t := g.t
	table := *g.r.Table()
	table.Name, table.Path, table.Indexes = "long", "d/long", table.Indexes[:2]
	table.Columns = append([]disk.Column(nil), table.Columns...)
	table.Columns[2] = disk.Column{Name: "v", Type: disk.TypeLongBlob, Length: 1<<32 - 1, Flags: disk.FlagNullable | disk.FlagBlob, Collation: 63}
	err := frm.Layout(&table, nil)
	if err = errors.Join(err, g.r.Close(), g.e.Create(&table, nil)); err != nil {
		t.Fatal(err)
	}
	if g.r, err = g.e.Open(&table); err != nil {
		t.Fatal(err)
	}
	return g
}
