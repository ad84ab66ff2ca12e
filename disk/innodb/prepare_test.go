package innodb

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
	"github.com/pandabeardb/panda/internal/testenv"
)

// Several transactions prepare their drafts, and then commit one by one or in one batch. The earlier ones change, split
// and free the leaves of the later ones, while the table grows and shrinks.
func TestStalePreparations(t *testing.T) {
	const first, ids, writers, rounds = 100, 3000, 4, 240
	g, random := newRig(t), rand.New(rand.NewPCG(testenv.Seed(t), 0))
	s, stored, prepared := g.e.store, map[int]string{}, 0
	for round := range rounds {
		var batch []*commitRequest
		for writer := range writers {
			x, from := g.begin(disk.ReadCommitted), first+random.IntN(ids/writers)*writers+writer
			for id, n := from, 1<<random.IntN(7); n > 0; id, n = id+writers, n-1 {
				k, v := random.IntN(50), fmt.Sprintf("%05d%*s.", id, 60+random.IntN(30), "")
				switch shrinks := round/60%2 == 1; {
				case shrinks && stored[id] != "":
					x.must(x.change(id, -1, ""))
					delete(stored, id)
					continue
				case shrinks && n > 1:
					continue
				case stored[id] != "":
					x.must(x.change(id, k, v))
				default:
					x.insert(id, k, v)
				}
				stored[id] = fmt.Sprintf("%d:%d:%s", id, k, v)
			}
			for _, o := range g.e.stateOf(g.r.(*openTable)).indexStates {
				o.contended.Store(0)
			}
			if batch = append(batch, x.newRequest(nil, nil)); batch[writer].prepared != nil {
				prepared += len(batch[writer].prepared.indexes)
			}
		}
		for part := range slices.Chunk(batch, 1+random.IntN(writers)) {
			for ; len(part) > 0; part = slices.DeleteFunc(slices.Clone(part), func(c *commitRequest) bool { return c.err != tablespace.ErrMiss }) {
				for _, c := range part {
					c.attempt.fetch()
				}
				s.writing.Lock()
				s.writeBatch(part)
				s.writing.Unlock()
			}
		}
		for _, c := range batch {
			if s.syncQueue.await(c) && c.err == nil {
				s.leadSync()
			}
			c.endIfPublished()
			if s.dropPreparation(c); c.err != nil {
				t.Fatalf("round %d: %v", round, c.err)
			}
		}
		if round%20 == 19 {
			g.checkIndexes(first, slices.Sorted(maps.Values(stored)))
		}
	}
	if prepared < rounds*writers {
		t.Errorf("only %d indexes were prepared", prepared)
	}
}

// Writers move rows to higher keys, so that leaves split and merge during their searches without the latch. A missed
// duplicate or a draft of the wrong leaf would change the number of rows.
func TestConcurrentMoves(t *testing.T) {
	const rows, writers, first = 900, 6, 100
	g, seed := newRig(t), testenv.Seed(t)
	x, ids := g.begin(disk.ReadCommitted), make([][]int, writers)
	for id := first; id < first+rows; id++ {
		x.insert(id, 0, paddedValue(id))
		ids[id%writers] = append(ids[id%writers], id)
	}
	x.commit()
	var running sync.WaitGroup
	for writer, own := range ids {
		running.Go(func() {
			random, reader := rand.New(rand.NewPCG(seed, uint64(writer))), NewKeyReader(g.r, nil, uint64(writer))
			for n := 0; n < testenv.Scale(400, 20_000) && !t.Failed(); n++ {
				x, id := g.begin(disk.ReadCommitted), &own[n%len(own)]
				to := *id + 1 + random.IntN(rows)
				row, err := reader.Lock(x.Transaction, [][]byte{integer(*id)})
				if row != nil {
					if err = x.Update(g.r, row, [][]byte{integer(*id), integer(n), row.Values[2]}); err == nil {
						err = x.tryInsert(to, 0, paddedValue(to))
					}
					if err == nil {
						err = x.change(*id, -1, "")
					}
					if err == nil {
						*id, err = to, x.Commit()
					}
				}
				if _, taken := errors.AsType[*disk.DuplicateError](err); err != nil && !taken && !errors.Is(err, disk.ErrDeadlock) {
					t.Error(err)
				}
				if x.Rollback(); n%100 == 0 {
					x = g.begin(disk.RepeatableRead)
					if count, _, err := x.total(n % 3); count != rows+3 || errors.Join(err, x.Rollback()) != nil {
						t.Errorf("index %d has %d rows (%v)", n%3, count, err)
					}
				}
			}
		})
	}
	running.Wait()
	var want []string
	for _, id := range slices.Concat(ids...) {
		want = append(want, fmt.Sprintf("%d:0:%s", id, paddedValue(id)))
	}
	slices.Sort(want)
	if g.checkIndexes(first, want); g.e.store.preparations.frees.Load() == 0 {
		t.Error("no leaf was freed")
	}
}

// checkIndexes compares the rows from an ID on with the sorted list `want`, through each index.
func (g *rig) checkIndexes(from int, want []string) {
	g.t.Helper()
	for index := range g.r.Table().Indexes {
		c, err := g.r.Scan(&disk.Scan{Index: index})
		var have []string
		for row := (*disk.Row)(nil); err == nil; {
			if row, err = c.Next(); row == nil {
				c.Close()
				break
			}
			if id := disk.FormIndex.Int(row.Values[0]); id >= int64(from) {
				have = append(have, fmt.Sprintf("%d:%d:%s", id, disk.FormIndex.Int(row.Values[1]), row.Values[2]))
			}
		}
		if slices.Sort(have); err != nil || !slices.Equal(have, want) {
			g.t.Fatalf("index %d differs: %d rows (%v), want %d", index, len(have), err, len(want))
		}
	}
}

// While a commit waits for the disk, and after that has failed, no reader sees it, although the pages have it.
func TestCommitIsInvisibleUntilItIsDurable(t *testing.T) {
	for _, failure := range []error{nil, syscall.EIO} {
		g := newDeepRig(t, disk.RowFormatCompact)
		x := g.begin(disk.RepeatableRead)
		x.insert(1, 1, "a")
		x.insert(2, 2, "b")
		before, err := x.read(0, 0, 9, disk.LockNone)
		x.must(errors.Join(err, x.Commit()))
		checks := 0
		check := func() {
			checks++
			reader := g.begin(disk.ReadCommitted)
			reader.sees(0, 0, 9, before)
			reader.sees(1, 0, 9, before)
			if row, ok := NewKeyReader(g.r, nil, 0).Read(nil, [][]byte{integer(3)}); ok && row != nil {
				t.Error("a point read finds the new row")
			}
			reader.commit()
		}
		g.onDisk().Before(func(e diotest.Event) error {
			if e.Call != "sync" {
				return nil
			}
			check()
			return failure
		})
		x = g.begin(disk.RepeatableRead)
		x.must(errors.Join(x.change(1, 5, "c"), x.change(2, -1, ""), x.tryInsert(3, 3, "d")))
		if err = x.Commit(); !errors.Is(err, failure) || checks == 0 {
			t.Fatal(checks, err)
		}
		if g.onDisk().Before(nil); failure != nil {
			check()
		}
	}
}
