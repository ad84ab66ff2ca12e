package innodb

import (
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/undo"
)

const (
	// sharedLogPages is the size at which small commits start a new undo log: a segment's single pages and one extent.
	sharedLogPages = page.InodeFragSlots + page.ExtentPages - 1
	purgeRetry     = 10 * time.Second // after an error
)

// An undoHistory is the history list: the undo logs of committed changes. store.writing guards it.
type undoHistory struct {
	logs      []committedLog // oldest first
	sharing   bool           // small commits append to the last log
	number    uint64         // the number of the shared log's next undo record
	position  undo.Position  // how far the first log has been purged; zero if its purge has not started
	purger    background
	notBefore time.Time // only the purger uses it
}

type committedLog struct {
	undo.Log
	seq    uint64   // its last visible commit
	hidden []uint64 // the transactions whose commits are not visible yet; no purge begins before they are
}

// A batchUndo holds the undo logs that a group commit adds to the history list.
type batchUndo struct {
	shared    undo.Log
	continues bool     // `shared` is the history's last log
	sharers   []uint64 // the transactions with records in `shared`
	committed []committedLog
}

// appendShared appends an undo record to the log that small commits share.
func (m *mtr) appendShared(r *undo.Record) (undo.Pointer, error) {
	h, b := &m.store.history, &m.batchUndo
	if !b.shared.Exists() {
		if b.continues = h.sharing && h.logs[len(h.logs)-1].Pages < sharedLogPages; b.continues {
			b.shared = h.logs[len(h.logs)-1].Log
		} else {
			id, err := m.newTrxID()
			if err == nil {
				b.shared, err = m.undo.CreateShared(id)
			}
			if err != nil {
				return 0, err
			}
		}
	}
	if n := len(b.sharers); n == 0 || b.sharers[n-1] != m.loggedID {
		b.sharers = append(b.sharers, m.loggedID)
	}
	r.Number = h.number
	h.number++
	return m.undo.Append(&b.shared, r)
}

// commitLogs commits a transaction whose changes are all in the pages. The transaction's insert log is needed only for
// a rollback.
func (m *mtr) commitLogs(logs undo.Logs) error {
	if err := m.undo.Free(logs.Insert); err != nil || !logs.Update.Exists() {
		return err
	}
	number, err := m.newTrxID()
	if err == nil {
		err = m.undo.Commit(&logs.Update, number)
	}
	m.batchUndo.committed = append(m.batchUndo.committed, committedLog{Log: logs.Update, hidden: []uint64{logs.TrxID}})
	return err
}

// addToHistory publishes the logs of a group commit. The latch is held.
func (s *store) addToHistory(b *batchUndo) {
	h := &s.history
	if b.shared.Exists() {
		if !b.continues {
			h.logs, h.sharing = append(h.logs, committedLog{}), true
		}
		last := &h.logs[len(h.logs)-1]
		last.Log, last.hidden = b.shared, append(last.hidden, b.sharers...)
	}
	for _, log := range b.committed {
		h.logs, h.sharing = append(h.logs, log), false
	}
	s.schedulePurge()
}

// showInHistory notes the commit of a transaction in its undo log, if it has one. store.writing and the latch are held, unless
// the ID is 0.
func (s *store) showInHistory(trxID, seq uint64) {
	if trxID == 0 {
		return
	}
	for i := len(s.history.logs) - 1; i >= 0; i-- {
		log := &s.history.logs[i]
		if at := slices.Index(log.hidden, trxID); at >= 0 {
			log.seq, log.hidden = seq, slices.Delete(log.hidden, at, at+1)
			break
		}
	}
	s.schedulePurge()
}

// schedulePurge arranges for the purger to be woken when no read view needs the oldest log. store.writing and the latch
// are held.
func (s *store) schedulePurge() {
	s.undoLogs.Store(int64(len(s.history.logs)))
	if len(s.history.logs) == 0 || len(s.history.logs[0].hidden) > 0 {
		s.CancelPurge()
	} else {
		s.PurgeAfter(s.history.logs[0].seq)
	}
}

// purgeInBackground is the purger's job.
func (s *store) purgeInBackground() {
	h := &s.history
	if !time.Now().After(h.notBefore) {
		return
	}
	if err := s.purge(h.purger.isStopped); err != nil {
		h.notBefore = time.Now().Add(purgeRetry)
		if warn := s.engine.onPurgeFailure; warn != nil {
			warn(err)
		}
	}
}

// A purge processes the undo logs that no read view needs any more. It removes the delete-marked records and old
// off-page values that the logs refer to, and then the logs themselves. Purging a record twice does no harm, so after a
// restart the purge begins at the start of the oldest log.
type purge struct {
	*store
	tables map[uint64]*tableState // by ID; nil: dropped
	wanted uint64                 // a table that must be opened before the next slice
	done   bool
}

// purge runs until nothing more can be purged, or until the callback `stops` returns true.
func (s *store) purge(stops func() bool) error {
	p := purge{store: s, tables: map[uint64]*tableState{}}
	for !p.done && !stops() {
		if p.wanted != 0 {
			p.tables[p.wanted], _ = s.engine.stateByID(p.wanted) // a table that cannot be opened keeps its delete marks
			p.wanted = 0
		}
		if err := s.runSlice(p.slice); err != nil {
			return err
		}
	}
	return nil
}

func (p *purge) slice(m *mtr) (publish func(), err error) {
	h := &p.history
	if p.done = len(h.logs) == 0 || len(h.logs[0].hidden) > 0 || h.logs[0].seq > m.horizon.Seq; p.done {
		return nil, nil
	}
	log, at := h.logs[0].Log, h.position
	if h.sharing = h.sharing && len(h.logs) > 1; at.IsZero() && log.NeedsPurge {
		at = log.Start()
	}
	for full := false; !at.IsZero() && p.wanted == 0 && !full; full = m.isFull() {
		if at, err = p.step(m, at); err != nil {
			return nil, err
		}
	}
	if !at.IsZero() {
		return func() { h.position = at }, nil
	}
	return func() {
		h.logs, h.position = h.logs[1:], undo.Position{}
		p.schedulePurge()
	}, m.undo.Free(log)
}

// step purges the record at a position of a log, and returns the next position, which is zero at the end.
func (p *purge) step(m *mtr, from undo.Position) (next undo.Position, err error) {
	data, pinned, err := m.Read(p.engine.system, from.Page())
	if err != nil {
		return next, err
	}
	defer releaseIfPinned(pinned)
	at, found, err := undo.Seek(data, from)
	if !found {
		return at, err
	}
	r := &m.undoRecord
	if err = r.ParseHead(data, at.Pointer); err != nil {
		return next, err
	}
	if r.NeedsPurge() {
		l, known := p.tables[r.TableID]
		if !known || l != nil && l.evicted.Load() {
			p.wanted = r.TableID
			return at, nil
		}
		if l != nil {
			err = m.purgeRecord(l, data, at.Pointer)
			if !slices.Contains(m.purged, l) {
				m.purged = append(m.purged, l)
			}
		}
	}
	return undo.After(data, at), err
}

// purgeRecord removes the obsolete data of the change that an undo record describes. p is the record's page.
func (m *mtr) purgeRecord(ts *tableState, p []byte, pointer undo.Pointer) error {
	t, r := &btree{index: ts.clustered, space: ts.space}, &m.undoRecord
	if r.OffPage { // freeing a value clears its reference in the undo record
		d, err := m.Modify(ts.engine.system, pointer.Page())
		if err != nil {
			return err
		}
		p = d.Data
	}
	err := r.Parse(p, pointer, t.keyFieldCount, len(t.fields))
	if err == nil && len(r.Indexed) > 0 {
		err = m.purgeEntries(ts, r)
	}
	for _, f := range r.Changed {
		if f.OffPage && err == nil {
			err = m.freeBlob(t, f.Value)
		}
	}
	if err != nil || r.Type != undo.DeleteMark {
		return err
	}
	at, err := m.locate(t, r.Key)
	if err != nil || !at.found || !page.Deleted(at.page.Data, at.origin, t.compact) {
		return err
	}
	id, err := t.writerOf(at.page.Data, at.origin, m.keyBuffer(t))
	if err != nil || id == 0 || !m.isSeenByAll(id) { // the row was inserted and deleted again
		return err
	}
	return m.remove(t, at)
}

// purgeEntries removes the secondary index entries of a row's old version, unless a newer version has them.
func (m *mtr) purgeEntries(ts *tableState, r *undo.Record) error {
	row, known := rowImage{values: make([][]byte, len(ts.table.Columns)), id: r.Key[0]}, make([]bool, len(ts.table.Columns))
	for _, f := range r.Indexed {
		if column := ts.clustered.fields[f.Position].column; column >= 0 {
			row.values[column], known[column] = f.Value, true
		}
	}
	for _, o := range ts.indexStates[1:] {
		if slices.ContainsFunc(o.fields, func(f field) bool { return f.column >= 0 && !known[f.column] }) {
			continue // the index is newer than the change
		}
		t, key := &btree{index: o.index, space: ts.space}, o.keyOf(ts.table, &row)
		at, err := m.locate(t, key)
		if err != nil {
			return err
		}
		if !at.found || !page.Deleted(at.page.Data, at.origin, t.compact) {
			continue
		}
		needed, err := m.isEntryNeeded(o, r.Key, key)
		if err == nil && !needed {
			err = m.remove(t, at)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// isEntryNeeded reports whether a secondary index entry belongs to any version of a row that a reader or a rollback can
// still reach. Each version that it passes counts as a step of the slice, since a row may have any number of them.
func (m *mtr) isEntryNeeded(o *indexState, row, key [][]byte) (needed bool, err error) {
	v := m.probe.bind(o.state, m.Writer)
	exists, err := v.find(row)
	for ; exists && err == nil; exists, err = v.toPrevious() {
		if needed, err = v.hasEntry(o, key); needed || err != nil || m.isSeenByAll(v.trxID()) {
			break
		}
		m.stepsLeft--
	}
	return needed, err
}

// stateByID returns the state of the table with the given ID, or nil if the table has been dropped.
func (e *Engine) stateByID(id uint64) (*tableState, error) {
	for path := e.pathOfID(id); path != ""; {
		l, err := e.relatedTable(path)
		if l = l.withID(id); l != nil {
			return l, nil
		}
		now := e.pathOfID(id)
		if now == path {
			return nil, err
		}
		path = now // it has been renamed meanwhile
	}
	return nil, nil
}

func (e *Engine) pathOfID(id uint64) string {
	e.mu.Lock()
	defer e.mu.Unlock()
	for path, entry := range e.tables {
		if entry.id == id || id&wordTableFlag != 0 && entry.hasIndex(id&^wordTableFlag) {
			return path
		}
	}
	return ""
}
