package innodb

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/internal/testenv"
)

// lockRow returns the first row with a key in one of the rig's indexes, locked, or disk.ErrNoRow.
func (p *player) lockRow(index int, key []byte) (*disk.Row, error) {
	c, err := p.Scan(p.g.r, &disk.Scan{Index: index, Low: [][]byte{key}, High: [][]byte{key}}, disk.LockExclusive)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	row, err := c.Next()
	if err != nil {
		return nil, err
	} else if row == nil {
		return nil, disk.ErrNoRow
	}
	return row.Clone(nil), nil
}

// One operation stops while it holds the partition of its row, and a lock request waits for its transaction. Writers of other
// rows must run to their end, so none of their steps may need that partition or the exclusive latch.
func TestWritersOfOtherRowsPass(t *testing.T) {
	g := newRig(t)
	for n := range 4 {
		x := g.begin(disk.RepeatableRead)
		x.must(errors.Join(x.change(10+n%2*10, 100+n%2*100, fmt.Sprint("v", 10+n%2*10)), x.Commit()))
	}
	g.e.store.SplitHandovers = math.MaxInt16
	stopped, waiter, waited := g.begin(disk.ReadCommitted), g.begin(disk.ReadCommitted), make(chan error)
	stopped.must(stopped.change(10, 100, "v10"))
	go func() { waited <- errors.Join(waiter.change(10, 1, "v10"), waiter.Commit()) }()
	for len(g.e.LockWaits()) == 0 {
		runtime.Gosched()
	}
	stopped.Guard.Enter()
	stopped.Guard.LatchKey(g.e.stateOf(g.r.(*openTable)).indexStates[0].Index, [][]byte{integer(10)})
	keys := NewKeyReader(g.r, nil, 1)
	update := func(x *player) func(*disk.Row, error) error {
		return func(row *disk.Row, err error) error {
			if err != nil {
				return err
			}
			return x.Update(g.r, row, [][]byte{row.Values[0], integer(int(disk.FormIndex.Int(row.Values[1])) + 1), row.Values[2]})
		}
	}
	for _, step := range []struct {
		name string
		run  func(x *player) error
	}{
		{"update by key", func(x *player) error { return update(x)(keys.Lock(x.Transaction, [][]byte{integer(30)})) }},
		{"update by index", func(x *player) error { return update(x)(x.lockRow(1, integer(301))) }},
		{"update by unique index", func(x *player) error { return update(x)(x.lockRow(2, []byte("v30"))) }},
		{"insert", func(x *player) error { return x.tryInsert(40, 400, "v40") }},
		{"duplicate", func(x *player) error {
			if _, ok := errors.AsType[*disk.DuplicateError](x.tryInsert(41, 400, "v40")); !ok {
				return errors.New("no duplicate")
			}
			return nil
		}},
		{"delete", func(x *player) error { return x.change(40, -1, "") }},
		{"rollback", func(x *player) error { return errors.Join(x.change(30, 1, "x"), x.Rollback()) }},
		{"snapshot", func(x *player) error { _, err := x.read(0, 30, 30, disk.LockNone); return err }},
		{"counter", func(x *player) error { _, err := x.ReserveAutoIncrement(g.r, 1, 1, 1); return err }},
	} {
		x, done := g.begin(disk.RepeatableRead), make(chan error, 1)
		go func() { done <- errors.Join(step.run(x), x.Commit()) }()
		select {
		case err := <-done:
			x.must(err)
		case <-time.After(time.Minute):
			t.Fatal(step.name, "waits for a writer of another row")
		}
	}
	stopped.Guard.Leave()
	stopped.commit()
	stopped.must(<-waited)
	g.begin(disk.RepeatableRead).sees(0, 0, 99, "10:1:v10 20:200:v20 30:303:v30")
}

// Between its publication and its end, a commit is visible as a whole to new snapshots only, and its rows stay locked.
func TestPublishedCommit(t *testing.T) {
	g := newRig(t)
	old, x := g.begin(disk.RepeatableRead), g.begin(disk.RepeatableRead)
	old.sees(0, 0, 99, all)
	x.must(errors.Join(x.change(10, 1, "a"), x.change(10, 101, "b"), x.change(20, -1, ""), x.tryInsert(25, 250, "c")))
	c := x.newRequest(nil, nil)
	g.e.store.passStages(c)
	for range 2 {
		for index := range 2 {
			old.sees(index, 0, 999, all)
			g.begin(disk.RepeatableRead).sees(index, 0, 999, "10:101:b 25:250:c 30:300:v30")
		}
		other := g.begin(disk.ReadCommitted)
		other.Options.LockWait = 0
		if err := other.change(25, 0, "d"); errors.Is(err, disk.ErrLockWaitTimeout) != (x.Ended == nil) {
			t.Errorf("the transaction has ended with %v, and a change of its new row with %v", x.Ended, err)
		}
		if other.Rollback(); x.Ended == nil {
			c.endIfPublished()
		}
	}
}

// A bank is a rig whose rows are accounts. The column v names an account, k is its balance, and its id changes.
type bank struct {
	*rig
	accounts, each int
}

func accountName(n int) []byte { return fmt.Appendf(nil, "account %040d", n) }

// add changes a balance in one of several ways.
func (b bank) add(x *player, r *rand.Rand, keys *KeyReader, account, amount int) error {
	name := accountName(account)
	var row *disk.Row
	var err error
	if r.IntN(2) == 0 { // the id is usually the first one
		if row, err = keys.Lock(x.Transaction, [][]byte{integer(4 * account)}); err != nil {
			return err
		}
	}
	if row == nil || string(row.Values[2]) != string(name) {
		if row, err = x.lockRow(2, name); err != nil {
			return err
		}
	}
	now := [][]byte{row.Values[0], integer(int(disk.FormIndex.Int(row.Values[1])) + amount), name}
	switch r.IntN(8) {
	case 0:
		now[0] = integer(4*account + r.IntN(2)*r.IntN(12)) // may be taken
	case 1:
		now[0] = integer(4 * account)
		return errors.Join(x.Delete(b.r, row), x.Insert(b.r, now))
	case 2:
		if err = x.tryInsert(1<<20+r.IntN(1000), 1, string(accountName(r.IntN(b.accounts)))); err == nil {
			return errors.New("a duplicate was accepted")
		} else if _, taken := errors.AsType[*disk.DuplicateError](err); !taken {
			return err
		}
	}
	return x.Update(b.r, row, now)
}

// audit reads all accounts through one index, or else locks a range and reads it twice.
func (b bank) audit(x *player, r *rand.Rand) error {
	index := r.IntN(4)
	if index < 3 {
		rows, sum, err := x.total(index)
		if err == nil && (rows != b.accounts || sum != b.accounts*b.each) {
			err = fmt.Errorf("index %d: %d rows with a total of %d", index, rows, sum)
		}
		return err
	}
	low := r.IntN(4 * b.accounts)
	high := low + 40
	if index = r.IntN(2); index == 1 {
		low, high = b.each+2, b.each+3
	}
	first, err := x.read(index, low, high, disk.LockShared)
	if err != nil {
		return err
	}
	second, err := x.read(index, low, high, disk.LockShared)
	if err == nil && first != second {
		err = fmt.Errorf("a locked range of index %d has changed from %s to %s", index, first, second)
	}
	return err
}

// TestTransfersAcrossPartitions runs writers, snapshots and range locks at once, while the partitions keep being split and
// merged. A lost update, a missed duplicate, a phantom, a half-visible commit or a lost wake-up fails it.
func TestTransfersAcrossPartitions(t *testing.T) {
	const writers, auditors = 8, 3
	b, seed := bank{newRig(t), 150, 1000}, testenv.Seed(t)
	x := b.begin(disk.RepeatableRead)
	for _, id := range []int{10, 20, 30} {
		x.must(x.change(id, -1, ""))
	}
	for n := range b.accounts {
		x.insert(4*n, b.each, string(accountName(n)))
	}
	x.commit()
	finish := func(x *player, err error) {
		_, taken := errors.AsType[*disk.DuplicateError](err)
		if x.Rollback(); err != nil && !taken && !errors.Is(err, disk.ErrDeadlock) {
			t.Error(err)
		}
	}
	var writing, auditing sync.WaitGroup
	var done atomic.Bool
	for n := range uint64(writers) {
		writing.Go(func() {
			r, keys := rand.New(rand.NewPCG(seed, n)), NewKeyReader(b.r, nil, n)
			for i := 0; i < testenv.Scale(100, 5000) && !t.Failed(); i++ {
				x, err := b.begin(disk.ReadCommitted+disk.Isolation(r.IntN(2))), error(nil)
				for left := []int{1, 1, 1, 5}[r.IntN(4)]; left > 0 && err == nil; left-- {
					if err = b.add(x, r, keys, r.IntN(b.accounts), -1); err == nil {
						err = b.add(x, r, keys, r.IntN(b.accounts), 1)
					}
				}
				if err == nil && r.IntN(8) > 0 {
					err = x.Commit()
				}
				finish(x, err)
			}
		})
	}
	for n := range uint64(auditors) {
		auditing.Go(func() {
			r := rand.New(rand.NewPCG(seed, writers+n))
			for i := 0; i < testenv.Scale(200, 10_000) && !done.Load() && !t.Failed(); i++ {
				x := b.begin(disk.RepeatableRead)
				finish(x, b.audit(x, r))
			}
		})
	}
	writing.Wait()
	done.Store(true)
	auditing.Wait()
	x = b.begin(disk.RepeatableRead)
	for index := range 3 {
		if rows, sum, err := x.total(index); err != nil || rows != b.accounts || sum != b.accounts*b.each {
			t.Errorf("index %d: %d rows with a total of %d (%v)", index, rows, sum, err)
		}
	}
	x.commit()
	ts := b.e.stateOf(b.r.(*openTable))
	if stats := b.e.Stats(); ts.HasVersions() || stats.UncommittedBytes != 0 || stats.HistoryLength != 0 {
		t.Errorf("versions (%v), %d bytes and %d changes are left", ts.HasVersions(), stats.UncommittedBytes, stats.HistoryLength)
	}
	for _, o := range ts.indexStates {
		if o.HasLocks() || o.Partitions() < 8 {
			t.Errorf("index %s has locks (%v) and %d partitions", o.name, o.HasLocks(), o.Partitions())
		}
	}
}
