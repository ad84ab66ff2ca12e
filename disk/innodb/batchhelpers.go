package innodb

import (
	"fmt"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// The leader of a batch of several commits shares its page work with other goroutines, while it holds store.writing:
//
//   - The changes that no commit has prepared, such as splits, are drafted and encoded per tablespace. Tablespaces have no
//     page in common, so the drafts are those that the leader would have made.
//   - Once the redo group is appended, the pages are copied to the buffer pool in runs.
//
// The batch remains one mini-transaction with one redo group. A helper never uses the disk and reports no error: it leaves
// whatever it cannot do to the leader.

// The type `helpers` holds the limits of that sharing. store.writing guards it.
type helpers struct {
	workersMax int // including the leader
	changesMin int // the fewest changes of index records that a worker drafts
	pagesMin   int // the length of a run
	parts      []batchPart
}

// These amounts of work take a few dozen microseconds, which outweighs the start of a goroutine.
const helperChangesMin, helperPagesMin = 16, 32

// run calls `do` with each number below n, and passes on a panic. The caller takes part, and does not wait for a helper that
// has yet to start.
func (h *helpers) run(n int, do func(int)) {
	var taken atomic.Int64
	var left sync.WaitGroup
	var panicked atomic.Pointer[string]
	call := func(i int) {
		defer left.Done()
		defer func() {
			if cause := recover(); cause != nil {
				panicked.Store(new(fmt.Sprintf("%v\n%s", cause, debug.Stack())))
			}
		}()
		do(i)
	}
	work := func() {
		for i := int(taken.Add(1)); i <= n; i = int(taken.Add(1)) {
			call(i - 1)
		}
	}
	left.Add(n)
	for range min(n, h.workersMax) - 1 {
		go work()
	}
	work()
	if left.Wait(); panicked.Load() != nil {
		panic(*panicked.Load())
	}
}

// A batchPart is the work of a batch in one tablespace.
type batchPart struct {
	space       *tablespace.Space
	changes     int // of index records, without the prepared ones
	needsLeader bool
	mtr         *mtr
	isDrafted   bool
}

var partMtrs = sync.Pool{New: newPartMtr}

func newPartMtr() any {
	m := new(newMtr())
	m.isShared = true // it changes nothing that store.writing guards
	return m
}

// listParts returns the parts of a batch that are worth a worker. They are valid until the next call.
func (m *mtr) listParts(batch []*commitRequest) []batchPart {
	h := &m.store.helpers
	// A batch that is tried again may lose one request in each try, so it must not draft all of them first.
	if len(batch) < 2 || h.workersMax < 2 || m.horizon.HistoryFull ||
		slices.ContainsFunc(batch, func(c *commitRequest) bool { return c.hasFailed || c.t.load != nil }) {
		return nil
	}
	h.parts = h.parts[:0]
	for _, c := range batch {
		for _, row := range c.rows {
			ts := row.EngineTable().(*tableState)
			p := h.partOf(ts.space)
			p.needsLeader = p.needsLeader || ts.HasUndoAfter(m.horizon.Seq) // see needsUndo
			for _, o := range ts.indexStates {
				if !c.prepared.covers(o) {
					p.changes++
				}
			}
		}
	}
	h.parts = slices.DeleteFunc(h.parts, func(p batchPart) bool {
		return p.needsLeader || p.changes < h.changesMin || p.space == m.store.engine.system || p.space.Compressed > 0
	})
	return h.parts
}

func (h *helpers) partOf(space *tablespace.Space) *batchPart {
	for i := len(h.parts) - 1; i >= 0; i-- {
		if h.parts[i].space == space {
			return &h.parts[i]
		}
	}
	h.parts = append(h.parts, batchPart{space: space})
	return &h.parts[len(h.parts)-1]
}

// draftParts drafts the rows of some tablespaces in parallel, and lists these in mtr.drafted. It follows mtr.adopt.
func (m *mtr) draftParts(batch []*commitRequest) {
	parts := m.listParts(batch)
	defer clear(parts)
	if len(parts) < 2 {
		return
	}
	room := (m.store.diffPagesMax - len(m.Copies)) / len(parts) // together they pin no more pages than the leader may
	defer m.joinParts(parts, batch)
	m.store.helpers.run(len(parts), func(i int) { m.draftPart(&parts[i], batch, room) })
}

// draftPart drafts one part, with at most `room` pages beyond the adopted ones. It only reads the leader's mtr.
func (m *mtr) draftPart(p *batchPart, batch []*commitRequest, room int) {
	own := partMtrs.Get().(*mtr)
	own.store, own.horizon, own.trxID, own.trx = m.store, m.horizon, m.trxID, append(own.trx[:0], m.trx...)
	own.Borrow(m.Writer, p.space)
	p.mtr, own.DiffPagesMax, own.Misses = own, len(own.Copies)+room, &tablespace.Misses{Left: 1}
	for _, c := range batch {
		for _, row := range c.rows {
			if row.EngineTable().(*tableState).space != p.space {
				continue
			}
			if own.applyRow(row, c.prepared) != nil || own.Misses.Deferred() || len(own.Copies) > own.DiffPagesMax {
				return
			}
		}
	}
	for at, d := range own.Copies {
		if d.Redo.Empty() {
			logPage(&d.Redo, at, d)
		}
	}
	p.isDrafted = true
}

// joinParts takes over the drafts of the parts. A part that has failed takes the adopted drafts of its tablespace with it.
func (m *mtr) joinParts(parts []batchPart, batch []*commitRequest) {
	for _, p := range parts {
		if p.mtr == nil { // after a panic
			continue
		}
		if m.Forget(p.space); p.isDrafted {
			m.Absorb(p.mtr.Writer)
			m.drafted, m.freedIn = append(m.drafted, p.space), append(m.freedIn, p.mtr.freedIn...)
		} else {
			for _, c := range batch {
				c.prepared.forgetIndexesIn(p.space)
			}
		}
		p.mtr.Drop()
		p.mtr.store, p.mtr.horizon = nil, mvcc.Horizon{}
		partMtrs.Put(p.mtr)
	}
}

// publishRuns publishes the pages of a large batch in parallel. It returns those that it has left to the leader.
func (m *mtr) publishRuns(places []tablespace.PageID, logged *unpublishedGroup) []tablespace.PageID {
	if len(m.commits) < 2 { // only a leader has more
		return places
	}
	h := &m.store.helpers
	runs := len(places) / h.pagesMin
	if runs < 2 || h.workersMax < 2 {
		return places
	}
	h.run(runs, func(i int) {
		run := places[i*len(places)/runs : (i+1)*len(places)/runs]
		for j, at := range run {
			if at.Space.Compressed == 0 && m.publishPage(at, logged) == nil {
				run[j].Space = nil
			}
		}
	})
	return slices.DeleteFunc(places, func(at tablespace.PageID) bool { return at.Space == nil })
}
