package innodb

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// Commits draft their leaves with optimistic concurrency control. Before a transaction takes any lock, it applies its rows
// to drafts of the leaves. Its mini-transaction adopts the drafts of each index whose leaves have not changed since, and
// applies the rest under its locks: splits, merges, off-page values and contended leaves.

// preparedPagesMax limits the pages that one commit prepares, and preparedRowsMax its rows.
const preparedPagesMax, preparedRowsMax = 32, 256

// preparationsMax limits the commits that are prepared at a time. A small buffer pool lowers it.
const preparationsMax = 256

// contendedCommits is how many commits leave an index unprepared after a leader has met two conflicts in a row. It keeps the
// work that is wasted on a hot leaf small.
const contendedCommits = 8

// A preparation holds the drafts of one commit. They pin no pages.
type preparation struct {
	mtr     mtr
	tables  []*tableState
	indexes []preparedIndex
	drafts  []tablespace.Detached
	frees   uint64 // preparations.frees before the first descent
}

type preparedIndex struct {
	*indexState
	from, to int // in preparation.drafts
}

var sparePreparations = sync.Pool{New: func() any {
	p := &preparation{mtr: newMtr()}
	p.mtr.PatchesOnly, p.mtr.DiffPagesMax = true, 2*preparedPagesMax
	return p
}}

// preparations is what the mini-transactions and the preparing transactions share.
type preparations struct {
	room atomic.Int32 // how many more commits may be prepared; bounds their memory and their pins
	// A stripe keeps one unit of the room while more than keptAbove are free.
	keptAbove int32
	kept      [mvcc.StripesMax]keptRoom
	_         mvcc.Padding
	// trxID is the DB_TRX_ID of prepared records and of parallel commits: that of an earlier batch, or 0 if there is none. No
	// read view needs the exact ID, since it sees a change without an undo record through the row's versions.
	trxID     atomic.Uint64
	reshaping atomic.Uint64 // a sequence lock: odd while a commit publishes new pages
	frees     atomic.Uint64 // commits that have freed pages; a freed leaf keeps its contents and its LSN
}

type keptRoom struct {
	_ mvcc.Padding
	atomic.Bool
}

func (p *preparations) setRoom(room int32) {
	p.room.Store(room)
	p.keptAbove = room / 2
}

func (p *preparations) takeRoom(t *Transaction) bool {
	if p.kept[t.Guard.Stripe()].Swap(false) || p.room.Add(-1) >= 0 {
		return true
	}
	p.room.Add(1)
	return false
}

func (p *preparations) returnRoom(t *Transaction) {
	if p.room.Load() < p.keptAbove || p.kept[t.Guard.Stripe()].Swap(true) {
		p.room.Add(1)
	}
}

// prepare applies a commit's rows to drafts. It returns nil if all the work must be done under locks.
func (s *store) prepare(c *commitRequest) *preparation {
	shared := &s.preparations
	id := shared.trxID.Load()
	if id == 0 || len(c.rows) == 0 || len(c.rows) > preparedRowsMax || c.t.load != nil {
		return nil
	}
	if !shared.takeRoom(c.t) {
		return nil
	}
	p := sparePreparations.Get().(*preparation)
	p.frees, p.mtr.trxID, p.mtr.reader = shared.frees.Load(), id, c.t.Options.Connection
	p.mtr.trx = disk.FormIndex.AppendInt(p.mtr.trx[:0], int64(id), trxIDBytes, false)
	for i, row := range c.rows {
		ts := row.EngineTable().(*tableState)
		if slices.Contains(p.tables, ts) || ts.space.Compressed > 0 || ts.evicted.Load() {
			continue
		}
		p.tables = append(p.tables, ts)
		for _, o := range ts.indexStates {
			p.prepareIndex(shared, o, c.rows[i:])
		}
	}
	return p
}

// prepareIndex applies the rows of one table to one of its indexes. It ignores errors, which the commit will meet again.
func (p *preparation) prepareIndex(shared *preparations, o *indexState, rows []*mvcc.VersionChain) {
	if o.contended.Load() > 0 {
		o.contended.Add(-1)
		return
	}
	m, shape := &p.mtr, shared.reshaping.Load()
	defer m.Writer.Drop()
	for _, row := range rows {
		if row.EngineTable() == o.state && (m.applyToIndex(o, row) != nil || len(p.drafts)+len(m.Copies) > preparedPagesMax) {
			m.prefetchSiblings()
			return
		}
	}
	if shape%2 == 0 && shared.reshaping.Load() == shape { // otherwise a descent may have missed a split
		from := len(p.drafts)
		p.drafts = m.Detach(p.drafts, logPage)
		p.indexes = append(p.indexes, preparedIndex{o, from, len(p.drafts)})
	}
}

// isPreparation reports whether a mini-transaction drafts without any lock.
func (m *mtr) isPreparation() bool { return m.store == nil }

// prefetchSiblings reads the pages that a split of the drafted leaves would link to.
func (m *mtr) prefetchSiblings() {
	for at, d := range m.Copies {
		at.Space.Prefetch(page.Prev(d.Data), nil) // ignores page.None
		at.Space.Prefetch(page.Next(d.Data), nil)
	}
}

// adopt takes over the drafts that are still valid, and removes the other indexes from the preparation. It must precede
// all other changes of B-trees in the mini-transaction.
func (m *mtr) adopt(p *preparation) {
	if p == nil {
		return
	}
	stale := m.horizon.HistoryFull || p.frees != m.store.preparations.frees.Load()
	p.indexes = slices.DeleteFunc(p.indexes, func(x preparedIndex) bool {
		if stale || x.state.dropped || x.state.HasUndoAfter(m.horizon.Seq) { // see needsUndo
			return true
		}
		conflict := !m.Attach(p.drafts[x.from:x.to])
		if m.isShared { // it needs the drafts to know which leaves to lock
			return conflict
		}
		if conflict && x.conflicted {
			x.contended.Store(contendedCommits)
		}
		if x.conflicted != conflict { // every writer reads this cache line
			x.conflicted = conflict
		}
		return conflict
	})
}

// covers reports whether the preparation has all changes of an index.
func (p *preparation) covers(o *indexState) bool {
	return p != nil && slices.ContainsFunc(p.indexes, func(x preparedIndex) bool { return x.indexState == o })
}

// coversAll reports whether the preparation has all changes of some tables, apart from their AUTO_INCREMENT counters.
func (p *preparation) coversAll(tables []*tableState) bool {
	indexes := 0
	for _, ts := range tables {
		if indexes += len(ts.indexStates); len(ts.wordIndexes) > 0 { // see countRow
			return false
		}
	}
	return p != nil && len(p.indexes) == indexes
}

// forgetIndexes keeps another mini-transaction from adopting any drafts.
func (p *preparation) forgetIndexes() {
	if p != nil {
		clear(p.indexes)
		p.indexes = p.indexes[:0]
	}
}

// forgetIndexesIn removes the indexes of a tablespace whose adopted drafts have been dropped.
func (p *preparation) forgetIndexesIn(space *tablespace.Space) {
	if p != nil {
		p.indexes = slices.DeleteFunc(p.indexes, func(x preparedIndex) bool { return x.state.space == space })
	}
}

// dropPreparation discards what is left of a request's preparation.
func (s *store) dropPreparation(c *commitRequest) {
	p := c.prepared
	if p == nil {
		return
	}
	tablespace.DropDetached(p.drafts)
	clear(p.tables)
	clear(p.indexes)
	clear(p.mtr.values)
	clear(p.mtr.old)
	c.prepared, p.tables, p.indexes, p.drafts = nil, p.tables[:0], p.indexes[:0], p.drafts[:0]
	sparePreparations.Put(p)
	s.preparations.returnRoom(c.t)
}
