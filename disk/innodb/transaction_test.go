package innodb

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
)

// A rig is a table t (id INT PRIMARY KEY, k INT, v VARCHAR(100), KEY k (k), UNIQUE u (v)) in a
// directory in memory, with the rows 10, 20 and 30.
type rig struct {
	t *testing.T
	e *Engine
	r disk.OpenTable
}

func newRig(t *testing.T) *rig {
	t.Helper()
	return newRigWith(t, buffer.New(0), Options{Write: true})
}

func newRigWith(t *testing.T, pool *buffer.Pool, o Options) *rig {
	t.Helper()
	m := diotest.New()
	if err := errors.Join(Bootstrap(m, LogSize{}), m.MakeFolder("d")); err != nil {
		t.Fatal(err)
	}
	e, err := Open(m, pool, o)
	if err != nil {
		t.Fatal(err)
	}
	e.store.SplitHandovers = 1 // all tests then cross the bounds of partitions
	number := disk.Column{Type: disk.TypeLong, Length: 11, Flags: disk.FlagSigned, Collation: 8}
	table := &disk.Table{Schema: "d", Name: "t", Path: "d/t", Engine: "InnoDB", Collation: 8,
		Columns: []disk.Column{number, number, {Type: disk.TypeVarChar, Length: 100, Flags: disk.FlagNullable, Collation: 8}},
		Indexes: []disk.Index{{Name: "PRIMARY", Unique: true, Parts: []disk.KeyPart{{Column: 0}}}, {Name: "k", Parts: []disk.KeyPart{{Column: 1}}},
			{Name: "u", Unique: true, Parts: []disk.KeyPart{{Column: 2}}}}}
	table.Columns[0].Name, table.Columns[1].Name, table.Columns[2].Name = "id", "k", "v"
	if err = frm.Layout(table, nil); err == nil {
		err = e.Create(table, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	g := &rig{t: t, e: e}
	if g.r, err = e.Open(table); err != nil {
		t.Fatal(err)
	}
	x := g.begin(disk.RepeatableRead)
	for _, id := range []int{10, 20, 30} {
		x.insert(id, id*10, fmt.Sprint("v", id))
	}
	x.commit()
	return g
}

// A player is a transaction whose errors fail the test, unless a method returns them.
type player struct {
	*Transaction
	g *rig
}

func (g *rig) begin(isolation disk.Isolation) *player {
	g.t.Helper()
	x, err := g.e.Begin(disk.TransactionOptions{Isolation: isolation, LockWait: 50 * time.Second})
	if err != nil {
		g.t.Fatal(err)
	}
	return &player{x, g}
}

func integer(n int) []byte { return disk.FormIndex.AppendInt(nil, int64(n), 4, true) }

func (p *player) must(err error) {
	p.g.t.Helper()
	if err != nil {
		p.g.t.Fatal(err)
	}
}

func (p *player) tryInsert(id, k int, v string) error {
	return p.Insert(p.g.r, [][]byte{integer(id), integer(k), []byte(v)})
}

func (p *player) insert(id, k int, v string) { p.g.t.Helper(); p.must(p.tryInsert(id, k, v)) }
func (p *player) commit()                    { p.g.t.Helper(); p.must(p.Commit()) }

// read returns the rows between two values of an index, as "id:k:v".
func (p *player) read(index, low, high int, lock disk.LockMode) (string, error) {
	s := &disk.Scan{Index: index, Low: [][]byte{integer(low)}, High: [][]byte{integer(high)}}
	c, err := p.Scan(p.g.r, s, lock)
	if err != nil {
		return "", err
	}
	defer c.Close()
	var rows []string
	for {
		row, err := c.Next()
		if err != nil || row == nil {
			return strings.Join(rows, " "), err
		}
		rows = append(rows, fmt.Sprintf("%d:%d:%s", disk.FormIndex.Int(row.Values[0]), disk.FormIndex.Int(row.Values[1]), row.Values[2]))
	}
}

func (p *player) sees(index, low, high int, want string) {
	p.g.t.Helper()
	have, err := p.read(index, low, high, disk.LockNone)
	if err != nil || have != want {
		p.g.t.Errorf("index %d: got %q (%v), want %q", index, have, err, want)
	}
}

// change sets k and v of a row; k < 0 deletes it.
func (p *player) change(id, k int, v string) error {
	c, err := p.Scan(p.g.r, &disk.Scan{Index: 0, Low: [][]byte{integer(id)}, High: [][]byte{integer(id)}}, disk.LockExclusive)
	if err != nil {
		return err
	}
	defer c.Close()
	row, err := c.Next()
	switch {
	case err != nil:
		return err
	case row == nil:
		return disk.ErrNoRow
	case k < 0:
		return p.Delete(p.g.r, row)
	}
	return p.Update(p.g.r, row, [][]byte{integer(id), integer(k), []byte(v)})
}

const all = "10:100:v10 20:200:v20 30:300:v30"

// TestIsolation checks what transactions see of each other at each isolation level.
func TestIsolation(t *testing.T) {
	const now = "10:100:v10 15:150:new 20:999:v20"
	for _, c := range []struct {
		level                   disk.Isolation
		uncommitted, committed  string
		byKUncommitted, byKDone string
	}{
		{disk.ReadUncommitted, now, now, "10:100:v10 15:150:new 20:999:v20", "10:100:v10 15:150:new 20:999:v20"},
		{disk.ReadCommitted, all, now, all, "10:100:v10 15:150:new 20:999:v20"},
		{disk.RepeatableRead, all, all, all, all},
	} {
		g := newRig(t)
		a, b := g.begin(c.level), g.begin(disk.RepeatableRead)
		a.sees(0, 0, 99, all)
		b.insert(15, 150, "new")
		b.must(b.change(20, 999, "v20"))
		b.must(b.change(30, -1, ""))
		b.sees(0, 0, 99, now)
		b.sees(1, 0, 999, now)
		a.BeginStatement()
		a.sees(0, 0, 99, c.uncommitted)
		a.sees(1, 0, 999, c.byKUncommitted)
		b.commit()
		a.BeginStatement()
		a.sees(0, 0, 99, c.committed)
		a.sees(1, 0, 999, c.byKDone)
		a.commit()
		last := g.begin(c.level)
		last.sees(0, 0, 99, now)
		last.commit()
		if ts := g.e.stateOf(g.r.(*openTable)); ts.HasVersions() || g.e.store.HistoryLength() != 0 {
			t.Errorf("rows (%v) and %d changes are still in memory", ts.HasVersions(), g.e.store.HistoryLength())
		}
	}
}

// TestUndo rolls back to a savepoint.
func TestUndo(t *testing.T) {
	g := newRig(t)
	a := g.begin(disk.RepeatableRead)
	a.must(a.change(10, 1, "first"))
	at := a.Savepoint()
	a.must(a.change(10, 2, "second"))
	a.must(a.change(20, -1, ""))
	a.insert(20, 5, "again")
	a.insert(40, 400, "v20")
	var duplicate *disk.DuplicateError
	if err := a.tryInsert(50, 1, "AGAIN "); !errors.As(err, &duplicate) || duplicate.Index != 2 {
		t.Errorf("a second row with the same v: %v", err)
	}
	a.must(a.Undo(at))
	a.sees(0, 0, 99, "10:1:first 20:200:v20 30:300:v30")
	a.sees(1, 0, 999, "10:1:first 20:200:v20 30:300:v30")
	a.commit()
	b := g.begin(disk.RepeatableRead)
	b.sees(1, 0, 999, "10:1:first 20:200:v20 30:300:v30")
	b.must(b.Rollback())
}

// TestLocks checks which operations block each other.
func TestLocks(t *testing.T) {
	for _, c := range []struct {
		name  string
		level disk.Isolation
		first func(a *player) error
		then  func(b *player) error
		waits bool
	}{
		{"two updates of the same row", disk.ReadCommitted, func(a *player) error { return a.change(10, 1, "a") }, func(b *player) error { return b.change(10, 2, "b") }, true},
		{"updates of different rows", disk.RepeatableRead, func(a *player) error { return a.change(10, 1, "a") }, func(b *player) error { return b.change(20, 2, "b") }, false},
		{"a phantom", disk.RepeatableRead, reads(0, 11, 25, disk.LockExclusive), inserts(15), true},
		{"a phantom before the first row", disk.RepeatableRead, reads(0, 15, 25, disk.LockExclusive), inserts(12), true},
		{"a phantom after the last row", disk.RepeatableRead, reads(0, 15, 25, disk.LockShared), inserts(27), true},
		{"an insert outside the range", disk.RepeatableRead, reads(0, 15, 25, disk.LockShared), inserts(5), false},
		{"a phantom in a secondary index", disk.RepeatableRead, reads(1, 150, 250, disk.LockShared), inserts(16), true},
		{"a phantom at READ COMMITTED", disk.ReadCommitted, reads(0, 11, 25, disk.LockExclusive), inserts(15), false},
		{"a lock on a missing row", disk.RepeatableRead, reads(0, 15, 15, disk.LockExclusive), inserts(17), true},
		{"a lock on a single row", disk.RepeatableRead, reads(0, 20, 20, disk.LockExclusive), inserts(17), false},
		{"two readers", disk.RepeatableRead, reads(0, 10, 10, disk.LockShared), reads(0, 10, 10, disk.LockShared), false},
		{"a reader and a writer", disk.RepeatableRead, reads(0, 10, 10, disk.LockShared), func(b *player) error { return b.change(10, 2, "b") }, true},
		{"a writer, and a reader through a secondary index", disk.RepeatableRead, reads(1, 100, 100, disk.LockShared), func(b *player) error { return b.change(10, 2, "b") }, true},
		{"a serializable reader and a writer", disk.Serializable, reads(0, 10, 10, disk.LockNone), func(b *player) error { return b.change(10, 2, "b") }, true},
		{"the same unique key", disk.RepeatableRead, func(a *player) error { return a.tryInsert(40, 1, "same") }, func(b *player) error { return b.tryInsert(50, 1, "same") }, true},
		{"a consistent read", disk.RepeatableRead, func(a *player) error { return a.change(10, 1, "a") }, reads(0, 0, 99, disk.LockNone), false},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := newRig(t)
			a, b := g.begin(c.level), g.begin(disk.RepeatableRead)
			a.must(c.first(a))
			done := make(chan error, 1)
			go func() { done <- c.then(b) }()
			synctest.Wait()
			if waits := len(done) == 0; waits != c.waits {
				t.Errorf("%s: waits: %v", c.name, waits)
			}
			a.must(a.Rollback())
			if err := <-done; err != nil {
				t.Errorf("%s: %v", c.name, err)
			}
			b.commit()
		})
	}
}

func reads(index, low, high int, lock disk.LockMode) func(*player) error {
	return func(p *player) error {
		_, err := p.read(index, low, high, lock)
		return err
	}
}

func inserts(id int) func(*player) error {
	return func(p *player) error { return p.tryInsert(id, id*10, fmt.Sprint("i", id)) }
}

// TestLockWait ends a lock wait by a timeout or a kill; the transaction continues.
func TestLockWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newRig(t)
		killed := make(chan struct{})
		a, b := g.begin(disk.RepeatableRead), g.begin(disk.RepeatableRead)
		a.must(a.change(10, 1, "a"))
		b.insert(5, 50, "five")
		start := time.Now()
		if err := b.change(10, 2, "b"); !errors.Is(err, disk.ErrLockWaitTimeout) || time.Since(start) != 50*time.Second {
			t.Errorf("%v after %v", err, time.Since(start))
		}
		b.Options.Killed = func() <-chan struct{} { return killed }
		close(killed)
		if err := b.change(10, 2, "b"); !errors.Is(err, disk.ErrKilled) {
			t.Error(err)
		}
		b.commit()
		a.must(a.Rollback())
		a = g.begin(disk.RepeatableRead)
		a.sees(0, 0, 99, "5:50:five "+all)
		a.commit()
	})
}

// TestLockWaitAgain checks that after a wait for a row that is then deleted, the next row gets the full timeout.
func TestLockWaitAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newRig(t)
		a, b, c := g.begin(disk.RepeatableRead), g.begin(disk.RepeatableRead), g.begin(disk.RepeatableRead)
		key := [][]byte{integer(100)}
		scan, err := a.Scan(g.r, &disk.Scan{Index: 1, Low: key, High: key, Columns: []bool{true, true, false}}, disk.LockShared)
		if err == nil {
			_, err = scan.Next()
		}
		a.must(err)
		scan.Close()
		c.must(c.change(20, 250, "c"))
		start := time.Now()
		done := make(chan error, 1)
		go func() { done <- b.change(10, -1, "") }()
		d := g.begin(disk.RepeatableRead)
		if d.Options.LockWait = 40 * time.Second; !errors.Is(d.change(20, 2, "d"), disk.ErrLockWaitTimeout) {
			t.Error("the row is not locked")
		}
		d.must(d.Rollback())
		a.commit()
		b.must(<-done)
		if err := b.change(20, 2, "b"); !errors.Is(err, disk.ErrLockWaitTimeout) || time.Since(start) != 90*time.Second {
			t.Errorf("%v after %v", err, time.Since(start))
		}
		b.commit()
		c.commit()
	})
}

// TestDeadlock checks that the transaction that has done less work is the victim.
func TestDeadlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newRig(t)
		a, b := g.begin(disk.RepeatableRead), g.begin(disk.RepeatableRead)
		a.must(a.change(10, 1, "a"))
		a.insert(11, 1, "more")
		b.must(b.change(20, 2, "b"))
		waits := make(chan error, 1)
		go func() { waits <- b.change(10, 2, "b2") }()
		synctest.Wait()
		a.must(a.change(20, 1, "a2"))
		if err := <-waits; !errors.Is(err, disk.ErrDeadlock) {
			t.Errorf("the smaller transaction: %v", err)
		}
		a.commit()
		if err := b.Commit(); !errors.Is(err, disk.ErrDeadlock) {
			t.Error(err)
		}
		b = g.begin(disk.RepeatableRead)
		b.sees(0, 0, 99, "10:1:a 11:1:more 20:1:a2 30:300:v30")
		b.commit()
	})
}

// TestDeadlockHistory also checks the age of a lock wait.
func TestDeadlockHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const kept, extra = 100, 3
		g, began := newRig(t), time.Now()
		for range kept + extra {
			a, b := g.begin(disk.RepeatableRead), g.begin(disk.RepeatableRead)
			a.must(a.change(10, 1, "a"))
			b.must(b.change(20, 2, "b"))
			waits := make(chan error, 1)
			go func() { waits <- b.change(10, 2, "b2") }()
			if <-time.After(time.Millisecond); g.e.LongestLockWait() != time.Millisecond {
				t.Fatalf("the wait has lasted %v", g.e.LongestLockWait())
			}
			if err := errors.Join(a.change(20, 1, "a2"), <-waits); !errors.Is(err, disk.ErrDeadlock) || g.e.LongestLockWait() != 0 {
				t.Fatalf("%v, and a wait of %v", err, g.e.LongestLockWait())
			}
			a.Rollback()
			b.Rollback()
		}
		all := g.e.Deadlocks()
		if len(all) != kept || all[0].At.Sub(began) != (extra+1)*time.Millisecond || !all[kept-1].At.Equal(time.Now()) {
			t.Errorf("%d deadlocks, the first after %v", len(all), all[0].At.Sub(began))
		}
	})
}

// TestForeignKeys uses a self-referencing table, in which k references id.
func TestForeignKeys(t *testing.T) {
	for _, c := range []struct {
		onDelete string
		refused  bool
	}{{"", true}, {"NO ACTION", true}, {"CASCADE", false}, {"SET NULL", true}} { // k cannot be NULL
		g := newRig(t)
		table := *g.r.Table()
		table.Name, table.Path = "tree", "d/tree"
		key := disk.ForeignKey{Columns: []string{"k"}, Schema: "d", Table: "tree", References: []string{"id"}, OnDelete: c.onDelete}
		definition, err := frm.Append(nil, &table)
		if err != nil {
			t.Fatal(err)
		}
		f, err := g.e.disk.Open("d/tree.frm", dio.Create)
		if err == nil {
			_, err = f.WriteAt(definition, 0)
		}
		if err = errors.Join(err, g.e.Create(&table, &disk.Details{ForeignKeys: []disk.ForeignKey{key}})); err != nil {
			t.Fatal(err)
		}
		if g.r, err = g.e.Open(&table); err != nil {
			t.Fatal(err)
		}
		a := g.begin(disk.RepeatableRead)
		a.insert(1, 1, "a")
		a.insert(8, 1, "d")
		a.insert(3, 3, "c")
		var refused *disk.ForeignKeyError
		if err := a.tryInsert(4, 2, "b"); !errors.As(err, &refused) || refused.Parent || refused.Key.Name != "tree_ibfk_1" {
			t.Errorf("a row without a parent: %v", err)
		}
		a.CheckForeignKeys(false)
		a.insert(4, 2, "b")
		a.CheckForeignKeys(true)
		a.commit()
		a = g.begin(disk.RepeatableRead)
		if err := a.change(1, -1, ""); (err != nil) != c.refused {
			t.Errorf("ON DELETE %s: %v", c.onDelete, err)
		}
		if c.refused {
			a.sees(0, 0, 99, "1:1:a 3:3:c 4:2:b 8:1:d")
		} else {
			a.sees(0, 0, 99, "3:3:c 4:2:b")
		}
		a.commit()
	}
}

// TestTransfers moves amounts between rows concurrently, while readers check the sum through each index.
func TestTransfers(t *testing.T) {
	const accounts, each, workers, rounds = 30, 1000, 6, 60
	g := newRig(t)
	a := g.begin(disk.RepeatableRead)
	for id := range accounts {
		a.must(a.put(id, each))
	}
	a.commit()
	sum := func(index int) (total int64, err error) {
		x, err := g.e.Begin(disk.TransactionOptions{Isolation: disk.RepeatableRead, ReadOnly: true})
		if err != nil {
			return 0, err
		}
		defer x.Rollback()
		c, err := x.Scan(g.r, &disk.Scan{Index: index}, disk.LockNone)
		if err != nil {
			return 0, err
		}
		defer c.Close()
		for {
			row, err := c.Next()
			if err != nil || row == nil {
				return total, err
			}
			total += disk.FormIndex.Int(row.Values[1])
		}
	}
	want, err := sum(0)
	if err != nil {
		t.Fatal(err)
	}
	var group sync.WaitGroup
	for worker := range workers {
		group.Go(func() {
			r := rand.New(rand.NewPCG(uint64(worker), 1))
			for range rounds {
				if total, err := sum(r.IntN(2)); err != nil || total != want {
					t.Errorf("the sum is %d (%v), want %d", total, err, want)
					return
				}
				x := g.begin(disk.Isolation(r.IntN(3)))
				from, to, amount := r.IntN(accounts), r.IntN(accounts), r.IntN(50)
				err := x.addTo(from, -amount)
				if err == nil {
					err = x.addTo(to, amount)
				}
				if err == nil && r.IntN(5) > 0 {
					err = x.Commit()
				} else {
					x.Rollback()
				}
				if err != nil && !errors.Is(err, disk.ErrDeadlock) {
					t.Error(err)
				}
			}
		})
	}
	group.Wait()
	for index := range 3 {
		if total, err := sum(index); err != nil || total != want {
			t.Errorf("the final sum through index %d is %d (%v), want %d", index, total, err, want)
		}
	}
	if ts := g.e.stateOf(g.r.(*openTable)); ts.HasVersions() || ts.indexStates[0].HasLocks() {
		t.Errorf("rows (%v) and locks (%v) are left", ts.HasVersions(), ts.indexStates[0].HasLocks())
	}
}

// put inserts or updates a row with an amount.
func (p *player) put(id, amount int) error {
	if err := p.change(id, amount, fmt.Sprint("account ", id)); !errors.Is(err, disk.ErrNoRow) {
		return err
	}
	return p.tryInsert(id, amount, fmt.Sprint("account ", id))
}

// addTo adds to a row's amount.
func (p *player) addTo(id, amount int) error {
	c, err := p.Scan(p.g.r, &disk.Scan{Index: 0, Low: [][]byte{integer(id)}, High: [][]byte{integer(id)}}, disk.LockExclusive)
	if err != nil {
		return err
	}
	defer c.Close()
	row, err := c.Next()
	if err != nil || row == nil {
		return errors.Join(err, disk.ErrNoRow)
	}
	return p.Update(p.g.r, row, [][]byte{row.Values[0], integer(int(disk.FormIndex.Int(row.Values[1])) + amount), row.Values[2]})
}

// TestOwnChanges checks that a statement's scan does not see that statement's changes, through any index.
func TestOwnChanges(t *testing.T) {
	for index := range 2 {
		g := newRig(t)
		a := g.begin(disk.RepeatableRead)
		c, err := a.Scan(g.r, &disk.Scan{Index: index}, disk.LockExclusive)
		if err != nil {
			t.Fatal(err)
		}
		n := 0
		for ; n < 9; n++ {
			row, err := c.Next()
			a.must(err)
			if row == nil {
				break
			}
			id := int(disk.FormIndex.Int(row.Values[0]))
			a.must(a.Update(g.r, row, [][]byte{integer(id), integer(1000 + id), row.Values[2]}))
			a.insert(id+5, 2000+id, fmt.Sprint("new ", id))
		}
		c.Close()
		if n != 3 {
			t.Errorf("by index %d: %d rows", index, n)
		}
		a.sees(0, 0, 99, "10:1010:v10 15:2010:new 10 20:1020:v20 25:2020:new 20 30:1030:v30 35:2030:new 30")
		a.commit()
	}
}

// TestEqualKeys checks that index lookups and unique checks find all recently changed rows with the same key.
func TestEqualKeys(t *testing.T) {
	g := newRig(t)
	a := g.begin(disk.RepeatableRead)
	var want []string
	for id := 100; id < 200; id++ {
		a.insert(id, 7, fmt.Sprint("v", id))
		a.insert(id+1000, 6+id%2*2, fmt.Sprint("w", id)) // neighbouring keys
		want = append(want, fmt.Sprintf("%d:7:v%d", id, id))
	}
	for _, lock := range []disk.LockMode{disk.LockNone, disk.LockShared, disk.LockExclusive} {
		have, err := a.read(1, 7, 7, lock)
		if err != nil || have != strings.Join(want, " ") {
			t.Errorf("lock %d: %v, got %s", lock, err, have)
		}
	}
	a.insert(3, 1, "once")
	a.must(a.change(3, -1, ""))
	a.insert(2, 1, "once")
	if err := a.tryInsert(4, 1, "once"); !errors.Is(err, disk.ErrDuplicate) {
		t.Errorf("inserting a duplicate unique key: %v", err)
	}
	a.commit()
}

// TestTinyRows fills pages with as many records as they hold.
func TestTinyRows(t *testing.T) {
	g := newRig(t)
	for round := range 3 {
		a := g.begin(disk.RepeatableRead)
		for i := range 4000 {
			a.must(a.Insert(g.r, [][]byte{integer(1000 + round*4000 + i), integer(i * round), nil}))
		}
		a.commit()
	}
	for index := range 3 {
		a := g.begin(disk.RepeatableRead)
		c, err := a.Scan(g.r, &disk.Scan{Index: index, Columns: []bool{true, false, false}}, disk.LockNone)
		a.must(err)
		n := 0
		for row, err := c.Next(); row != nil; row, err = c.Next() {
			a.must(err)
			n++
		}
		c.Close()
		if n != 12003 {
			t.Errorf("by index %d: %d rows", index, n)
		}
		a.commit()
	}
}

// TestLongRecords splits pages whose records are nearly half a page long.
func TestLongRecords(t *testing.T) {
	w := newWorkload(t, 6)
	rows, err := w.rows(0)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 300 {
		tx, err := w.e.Begin(disk.TransactionOptions{})
		if err == nil {
			long := []int{7900, 60, 7000, 300, 3900}[w.r.IntN(5)]
			err = tx.Insert(rows, [][]byte{integer(i * 7919 % 1009), integer(i), nil, make([]byte, long)})
		}
		if err == nil {
			err = tx.Commit()
		}
		if err != nil {
			t.Fatalf("row %d: %v", i, err)
		}
	}
	if have, err := seen(w.e, w.tables); err != nil || len(have) != 300 {
		t.Errorf("%d rows, %v", len(have), err)
	}
}

// A writer must respect a lock that a reader took on an old index entry while the writer was waiting for another lock.
func TestEntryLockedWhileWriterWaits(t *testing.T) {
	lockEntry := func(p *player, index int, key []byte) {
		c, err := p.Scan(p.g.r, &disk.Scan{Index: index, Low: [][]byte{key}, High: [][]byte{key}, Columns: make([]bool, 3)}, disk.LockShared)
		p.must(err)
		defer c.Close()
		_, err = c.Next()
		p.must(err)
	}
	for _, c := range []struct {
		name  string
		index int
		key   []byte
		newK  int
	}{{"an update waits for a gap", 1, integer(250), 250}, {"a delete waits for a later index", 2, []byte("v10"), -1}} {
		synctest.Test(t, func(t *testing.T) {
			g := newRig(t)
			blocker, writer, reader := g.begin(disk.RepeatableRead), g.begin(disk.RepeatableRead), g.begin(disk.RepeatableRead)
			lockEntry(blocker, c.index, c.key)
			done := make(chan error, 1)
			go func() { done <- writer.change(10, c.newK, "v10") }()
			synctest.Wait()
			lockEntry(reader, 1, integer(100))
			blocker.commit()
			if synctest.Wait(); len(done) > 0 {
				t.Errorf("%s: the writer removed a locked entry", c.name)
			}
			reader.commit()
			writer.must(<-done)
			writer.commit()
		})
	}
}
