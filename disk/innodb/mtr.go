package innodb

import (
	"errors"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/redo"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
	"github.com/pandabeardb/panda/disk/innodb/undo"
)

// An mtr is a mini-transaction: it modifies private copies of pages, which store.commitPages logs and publishes
// atomically.
type mtr struct {
	store  *store
	trxID  uint64
	reader uint64 // of a preparation; see btree.pathToLeaf
	guard  *mvcc.Guard
	*tablespace.Writer
	group redo.Group
	end   uint64 // the LSN after the group, once that is appended

	isShared    bool // see parallelCommit and batchPart
	isLarge     bool // see sharing.large
	appendWatch mvcc.Stopwatch

	// Scratch buffers for one record: its bytes, a key, and the path from the root.
	record  []byte
	values  [][]byte
	scratch [][]byte
	pathBuf []uint32
	old     [][]byte // the fields of a record that is replaced
	parsed  [][]byte // the fields of a record whose off-page values are freed
	padding []byte   // the padded values of the row being applied

	places   []tablespace.PageID
	drafted  []*tablespace.Space // see draftParts
	counters []movedCounter
	commits  []*commitRequest // nil unless the mtr commits transactions

	trx, rollPointer []byte // DB_TRX_ID and DB_ROLL_PTR of the records that the mtr writes without undo

	// For changes with undo records, their rollback and their purge.
	horizon       mvcc.Horizon
	loggedID      uint64 // see commitRequest.loggedID
	rollsBack     uint64 // the transaction that the mtr rolls back
	undo          undo.Writer
	undoRecord    undo.Record
	batchUndo     batchUndo
	stored, probe storedVersion
	systemFields  [trxIDBytes + rollPointerBytes]byte
	purged        []*tableState // the tables from which the mtr removes records
	stepsLeft     int           // see isFull
	weighAt       int           // the slice cannot be full with fewer pages

	// The store's previous ID limits, which are restored if the commit fails.
	oldTrxIDLimit, oldRowIDLimit uint64
	committed                    bool

	durability      durability
	compressedTrees []btree             // see noteTree
	freedIn         []*tablespace.Space // tablespaces in which the mtr frees leaves
	keepsVersions   bool                // all its changes have uncommitted versions in memory, which hide them from readers
}

func newMtr() mtr {
	return mtr{Writer: tablespace.NewWriter(), rollPointer: encodeUint(noHistory, rollPointerBytes)}
}

// A durability says how far the redo of a mini-transaction gets before its pages are published.
type durability uint8

const (
	redoBuffered   durability = iota // the caller writes it, and syncs it if that is necessary
	redoSyncedSoon                   // buffered, and synced a moment later
	redoSynced                       // under store.writing
)

// commit logs and publishes the changes. For the callback `shown`, which may be nil, see store.commitPages.
func (m *mtr) commit(shown func()) error {
	err := m.store.commitPages(m, func() {
		if !m.isShared {
			m.store.SetIDLimit(m.store.nextTrxID)
		}
		for _, l := range m.purged {
			l.NotePagesChanged()
		}
		for _, s := range m.freedIn {
			s.FreedLeaves.Add(1)
		}
		if m.publishCounters(); shown != nil {
			shown()
		}
	})
	if m.committed = err == nil; m.committed && len(m.Postponed) > 0 {
		m.store.endAheadLog(m.Misses)
		m.store.freePostponed(m.Postponed)
	}
	return err
}

// freePostponed frees the remaining pages of large segments. After a failure, they just stay allocated. It releases
// store.writing before each step.
func (s *store) freePostponed(all []tablespace.Postponed) {
	for _, p := range all {
		var err error
		if s.withoutWriting(func() { err = s.throttle() }); err == nil {
			s.retryMtr(func(m *mtr) (func(), error) { return nil, p.Run(m.Writer) }, 1)
		}
	}
}

// Drop releases all pages. Without a commit it also restores the ID limits, which never reached the disk.
func (m *mtr) Drop() {
	if !m.isShared {
		if m.store.spareMtr = m; !m.committed {
			m.store.trxIDLimit, m.store.rowIDLimit = m.oldTrxIDLimit, m.oldRowIDLimit
		}
	}
	if m.Writer.Drop(); m.isLarge {
		m.store.sharing.large.Add(1)
	}
	m.compressedTrees, m.Misses, m.keepsVersions, m.commits, m.freedIn, m.isLarge = nil, nil, false, nil, nil, false
	clear(m.values)
	clear(m.old)
	clear(m.counters)
	clear(m.drafted)
	m.counters, m.drafted = m.counters[:0], m.drafted[:0]
	m.batchUndo, m.purged, m.undoRecord.Key = batchUndo{}, nil, nil
	clear(m.stored.blobs)
	clear(m.probe.blobs)
}

var errNoID = errors.New("BUG: innodb: attempt to change a row without an ID")

// startMtr begins a mini-transaction. The caller holds store.writing until mtr.Drop. `misses` may be nil.
func (s *store) startMtr(misses *tablespace.Misses) (*mtr, error) {
	if s.dropSuspended(); s.fatalError() != nil {
		return nil, s.fatalError()
	}
	if misses.Defers() && s.hasTooManyDirtyPages() {
		return nil, misses.Await(s.awaitCleaner)
	}
	if err := s.awaitCleaner(); err != nil {
		return nil, err
	}
	m := s.spareMtr
	if s.spareMtr = nil; m == nil {
		m = new(newMtr())
		m.store, m.guard = s, &s.guard
		m.undo = undo.Writer{Pages: m.Writer, System: s.engine.system, Rollback: s.rollbackSegment}
	}
	m.DiffPagesMax, m.ExtentsMax, m.oldTrxIDLimit, m.oldRowIDLimit = s.diffPagesMax, s.extentsMax, s.trxIDLimit, s.rowIDLimit
	m.committed, m.durability, m.rollsBack, m.Misses = false, redoBuffered, 0, misses
	var err error
	if m.trxID, err = m.newTrxID(); err != nil {
		m.Drop()
		return nil, err
	}
	m.trx = disk.FormIndex.AppendInt(m.trx[:0], int64(m.trxID), trxIDBytes, false)
	return m, nil
}

// newTrxID assigns a transaction ID.
func (m *mtr) newTrxID() (uint64, error) {
	s := m.store
	id := s.nextTrxID
	if s.nextTrxID++; id < s.trxIDLimit {
		return id, nil
	}
	d, err := m.Modify(s.engine.system, tablespace.TrxSystemPage)
	if err == nil { // after a restart, IDs resume at the stored ID plus transactionMargin
		page.AdvanceNextTransaction(d.Data, id)
		s.trxIDLimit = id + transactionMargin
	}
	return id, err
}

// fieldsOf returns all of a row's fields in an index. They are valid until the next call.
func (m *mtr) fieldsOf(t *disk.Table, x *index, row *rowImage) [][]byte {
	if len(m.values) < len(x.fields) {
		m.values = make([][]byte, len(x.fields))
	}
	return x.fillFields(m.values[:len(x.fields)], t, row, &m.padding)
}

// oldFieldsOf is like fieldsOf, for the first n fields of a record that is removed or replaced. It uses a separate
// buffer.
func (m *mtr) oldFieldsOf(t *disk.Table, x *index, row *rowImage, n int) [][]byte {
	if len(m.old) < len(x.fields) {
		m.old = make([][]byte, len(x.fields))
	}
	return x.fillFields(m.old[:n], t, row, &m.padding)
}

// keyBuffer returns scratch space for a key of t, valid until the next call.
func (m *mtr) keyBuffer(t *btree) [][]byte {
	if len(m.scratch) < t.keyFieldCount {
		m.scratch = make([][]byte, t.keyFieldCount)
	}
	return m.scratch[:t.keyFieldCount]
}

// readPage returns a page as the mini-transaction sees it. The caller must release p if it is not nil.
func (m *mtr) readPage(t *btree, no uint32) (data []byte, p *buffer.Page, err error) {
	if d := m.Copies[tablespace.PageID{Space: t.space, No: no}]; d != nil {
		return d.Whole(), nil, nil
	}
	if p, err = m.Misses.Get(t.space, no); err != nil {
		return nil, nil, err
	}
	if err = t.checkPage(p.Data, -1); err != nil {
		p.Release()
		return nil, nil, t.pageError(no, err)
	}
	return p.Data, p, nil
}

func releaseIfPinned(p *buffer.Page) {
	if p != nil {
		p.Release()
	}
}

// A rowImage is a row's values with InnoDB's system columns.
type rowImage struct {
	values               [][]byte
	id, trx, rollPointer []byte
}

// noHistory is the roll pointer of a record without an older version.
const noHistory = uint64(undo.NoHistory)

// fieldsOf returns the first n of a row's fields in an index.
func (x *index) fieldsOf(t *disk.Table, row *rowImage, n int) [][]byte {
	return x.fillFields(make([][]byte, n), t, row, nil)
}

// fillFields is like fieldsOf, with a slice supplied by the caller. `room` is passed to padColumn.
func (x *index) fillFields(values [][]byte, t *disk.Table, row *rowImage, room *[]byte) [][]byte {
	for i := range values {
		switch f := &x.fields[i]; f.column {
		case columnRowID:
			values[i] = row.id
		case columnTrxID:
			values[i] = row.trx
		case columnRollPointer:
			values[i] = row.rollPointer
		default:
			values[i] = f.truncate(t, padColumn(&t.Columns[f.column], row.values[f.column], x.compact, room))
			if f.Fixed > 0 && values[i] != nil {
				values[i] = values[i][:min(f.Fixed, len(values[i]))]
			}
		}
	}
	return values
}
