package innodb

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/redo"
)

// commitAsBatch commits transactions as one batch, in their order. Without a commit log, each has a slave's position.
func (s *store) commitAsBatch(commits []*player) (err error) {
	queue, lead := &s.logPipeline.queue, s.leadLogged
	record, source := disk.CommitRecord(fakeRecord{}), (*disk.SourcePosition)(nil)
	if s.logPipeline.log == nil && s.replicatedLog == nil {
		queue, lead, record, source = &s.queue, s.leadCommits, nil, &disk.SourcePosition{}
	}
	var batch []*commitRequest
	for _, x := range commits {
		batch = append(batch, x.newRequest(record, source))
		queue.join(batch[len(batch)-1])
	}
	if lead(); batch[0].bufferedTo != 0 {
		for _, c := range batch {
			c.done = false // as in commitQueue.await
		}
		err = s.syncBatch(batch)
	}
	for _, c := range batch {
		err = errors.Join(err, c.err)
		c.endIfPublished()
	}
	return err
}

// newTwins returns two rigs on one engine, whose tables have leafyRows rows each, and room to grow.
func newTwins(t *testing.T, log string, workers int) (twins []*rig) {
	g := newBlobRig(t)
	s := g.e.store
	s.stopBackground()
	s.SplitHandovers, s.helpers.workersMax, s.diffPagesMax = math.MaxInt16, workers, 100
	s.preparations.setRoom(8)
	for _, name := range []string{"one", "two"} {
		twin, table := *g, *g.r.Table()
		table.Name, table.Path = name, "d/"+name
		g.require(g.e.Create(&table, nil))
		var err error
		twin.r, err = g.e.Open(&table)
		g.require(errors.Join(err, twin.r.(*openTable).space.Extend(64)))
		twin.writeDefinition()
		x := twin.begin(disk.RepeatableRead)
		for id := range leafyRows {
			x.insert(id, id, leafyValue(id, "a"))
		}
		x.commit()
		twins = append(twins, &twin)
	}
	if log != "" {
		attachLog(t, g.e, log)
	}
	return twins
}

// reshape returns transactions that only change a leaf, split leaves, store an off-page value, and merge leaves.
func reshape(twins []*rig) (commits []*player) {
	for _, g := range twins {
		x, y, z := g.begin(disk.ReadCommitted), g.begin(disk.ReadCommitted), g.begin(disk.ReadCommitted)
		x.must(x.change(0, 0, leafyValue(0, "b")))
		y.insert(1000, 1000, strings.Repeat("x", 20000))
		for id := range 30 {
			y.insert(leafyRows+id, id, leafyValue(id, "c"))
			z.must(z.change(40+id, -1, ""))
		}
		commits = append(commits, x, y, z)
	}
	return commits
}

// Two tables of one batch are drafted at the same time, and the redo log is the one that the leader writes alone.
func TestTablespacesOfABatchAreDraftedInParallel(t *testing.T) {
	for _, log := range []string{"", "local", "replicated"} {
		var logs [][]byte
		for _, workers := range []int{1, 2} {
			twins := newTwins(t, log, workers)
			g, commits := twins[0], reshape(twins)
			s, proceed := g.e.store, make(chan struct{})
			partMtrs = sync.Pool{New: func() any { <-proceed; return newPartMtr() }}
			s.spareMtr = nil
			var running sync.WaitGroup
			running.Go(func() {
				if err := s.commitAsBatch(commits); err != nil {
					t.Error(err)
				}
			})
			if workers > 1 {
				g.awaitGoroutines(2, "(*mtr).draftPart")
			}
			close(proceed)
			running.Wait()
			partMtrs = sync.Pool{New: newPartMtr}
			if hasDrafted := s.spareMtr.pathBuf != nil; hasDrafted != (workers == 1) {
				t.Errorf("%q, %d workers: the leader's own mini-transaction has drafted rows: %v", log, workers, hasDrafted)
			}
			for _, twin := range twins {
				if twin.r.(*openTable).space.FreedLeaves.Load() == 0 {
					t.Errorf("%q, %d workers: cursors are not told of the freed leaves", log, workers)
				}
			}
			g.require(errors.Join(s.log.Sync(), checkFiles(g.e, g.r.Table(), twins[1].r.Table())))
			logs = append(logs, readFile(t, g.onDisk(), redo.FirstFile)[page.LogHead:])
		}
		if !bytes.Equal(logs[0], logs[1]) {
			t.Errorf("%q: the redo logs differ", log)
		}
	}
}

// A helper that misses a page leaves its whole tablespace to the leader, including the drafts that were prepared.
func TestLeaderDraftsWhatAHelperCannot(t *testing.T) {
	twins := newTwins(t, "local", 2)
	g, commits := twins[0], reshape(twins)
	s, space := g.e.store, g.r.(*openTable).space
	var batch []*commitRequest
	for _, x := range commits {
		batch = append(batch, x.newRequest(fakeRecord{}, nil))
	}
	header, err := space.Get(0)
	g.require(errors.Join(err, s.checkpointPast(s.publishedLSN())))
	if !space.BeginEdit(header, 1) {
		t.Fatal("the header is in use")
	}
	s.writing.Lock()
	m, err := s.startMtr(nil)
	g.require(err)
	m.horizon = s.Horizon()
	for _, c := range batch {
		m.adopt(c.prepared)
	}
	m.draftParts(batch)
	header.EndEdit()
	header.Release()
	if len(m.drafted) != 1 || m.drafted[0] == space {
		t.Errorf("%d tablespaces are drafted", len(m.drafted))
	}
	for _, c := range batch {
		g.require(m.applyRequest(c))
	}
	g.require(m.commitBatch(batch, disk.LogPosition{}))
	m.Drop()
	s.writing.Unlock()
	g.require(s.syncBatch(batch))
	have, err := found(g.onDisk().Crash(diotest.Tears(1)[0]), []*disk.Table{g.r.Table(), twins[1].r.Table()})
	g.require(err)
	if want := 2 * (leafyRows + 1); len(have) != want {
		t.Fatalf("%d rows are recovered, want %d", len(have), want)
	}
	for key, row := range have {
		if id, ok := strings.CutPrefix(key, "two "); ok && have["one "+id] != row {
			t.Fatalf("the tables differ in %s", key)
		}
	}
}

// Two goroutines copy the leaves of one table and one batch, which readers see only afterwards.
func TestPagesOfABatchAreCopiedInParallel(t *testing.T) {
	for _, log := range []string{"", "local", "replicated"} {
		g, ids := newLeafyRig(t), []int{0, 30, 60, 99}
		s := g.e.store
		if s.helpers.workersMax, s.helpers.pagesMin = 2, 2; log != "" {
			attachLog(t, g.e, log)
		}
		var commits []*player
		for _, id := range ids {
			x := g.begin(disk.RepeatableRead)
			x.must(x.change(id, id, leafyValue(id, "b")))
			commits = append(commits, x)
		}
		resume := g.stallLeaves(ids...)
		var running sync.WaitGroup
		running.Go(func() {
			if err := s.commitAsBatch(commits); err != nil {
				t.Error(err)
			}
		})
		g.awaitGoroutines(2, "(*pageTable).edit")
		g.expectRewritten()
		resume()
		running.Wait()
		g.expectRewritten(ids...)
		g.require(s.log.Sync())
		g.afterCrash().expectRewritten(ids...)
		g.require(s.checkpointPast(s.publishedLSN()))
		g.afterCrash().expectRewritten(ids...)
	}
}

func TestHelpersFinishBeforeAPanicIsPassedOn(t *testing.T) {
	done := make([]bool, 5)
	defer func() {
		if cause := fmt.Sprint(recover()); !strings.HasPrefix(cause, "part 2") || slices.Contains(done, false) {
			t.Errorf("%.20s, after %v", cause, done)
		}
	}()
	(&helpers{workersMax: 3}).run(len(done), func(i int) {
		if done[i] = true; i == 2 {
			panic("part 2")
		}
	})
}
