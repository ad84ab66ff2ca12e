package innodb

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/undo"
)

// A Transaction keeps its changes in memory as row versions until Commit writes them to the pages. A large transaction
// spills: it writes its changes earlier, with undo records.
type Transaction struct {
	mvcc.Trx
	engine *Engine
	store  *store // nil: the directory is read-only
	transactionState
}

// A transactionState is the part of a Transaction that Renew clears.
type transactionState struct {
	skipForeignKeys bool          // foreign_key_checks is off
	isApplier       bool          // see MarkAsApplier
	cascadeDepth    int           // nesting of the current cascade
	cascadedTo      []*tableState // the tables that the current statement's cascades have changed
	cascades        cascadeReport
	replacing       bool // a row with the same key as the new row will be changed
	rewrites        int  // the number of no-op updates at the start of the transaction

	movedCounters []*tableState  // see noteMovedCounter
	fewCounters   [2]*tableState // inline storage for movedCounters

	referenced bool // a cursor or an AUTO-INC lock may refer to the transaction even after its end
	request    commitRequest

	reads buffer.Prefetches // of the leaves that the changes will modify

	load         *Load         // a load whose pages the commit makes reachable; nil: none
	adoptedLoads []*tableState // see predatesLoad

	logs      undo.Logs              // set if the transaction has spilled
	spilledTo map[uint64]*tableState // by table ID

	xa *xaState // nil unless the transaction is prepared
}

var errEnded = fmt.Errorf("the transaction has ended")

// Begin begins a transaction.
func (e *Engine) Begin(o disk.TransactionOptions) (*Transaction, error) {
	t := &Transaction{engine: e, store: e.store}
	if t.Options = o; t.store != nil {
		t.Trx = t.store.NewTrx(o)
	}
	return t, nil
}

// Renew begins a new transaction in the memory of one that has ended. It returns false if that is not possible.
func (t *Transaction) Renew(o disk.TransactionOptions) bool {
	if t.store == nil || t.Ended != errEnded || t.referenced || t.ID != 0 || t.load != nil {
		return false
	}
	t.Trx.Renew(o)
	t.transactionState = transactionState{}
	return true
}

// BeginStatement starts the next statement. Below REPEATABLE READ it gets a new read view.
func (t *Transaction) BeginStatement() {
	t.cascadedTo = nil
	if t.store != nil && t.Options.Isolation < disk.RepeatableRead && t.HasView() {
		t.Guard.Enter()
		defer t.Guard.Leave()
		t.DropView()
	}
}

// writableState returns the state of an open table, or an error if the transaction cannot change it.
func (t *Transaction) writableState(opened disk.OpenTable) (*tableState, error) {
	r, ok := opened.(*openTable)
	switch {
	case t.Ended != nil:
		return nil, t.Ended
	case !ok || t.store == nil || t.Options.ReadOnly:
		return nil, fmt.Errorf("%s: %w", opened.Table(), disk.ErrReadOnly)
	}
	if err := r.canWrite(); err != nil {
		return nil, err
	}
	ts := t.engine.stateOf(r)
	t.adoptLoad(ts)
	return ts, nil
}

// stateOf returns a table's in-memory state. A transaction that reached a table through a foreign key keeps the old
// state if the table is dropped. r.canWrite must have succeeded, because it determines the record format, and the state
// outlives r.
func (e *Engine) stateOf(r *openTable) *tableState {
	if ts := r.cachedState.Load(); ts != nil {
		return ts
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.stateOfLocked(r)
}

func (e *Engine) stateOfLocked(r *openTable) *tableState {
	ts := e.states[r.table.Path]
	if ts == nil {
		ts = newTableState(r)
		if entry := e.tables[r.table.Path]; entry != nil {
			ts.counter.least = entry.autoIncrement
			for _, o := range ts.indexStates {
				o.completeFrom = entry.completeFrom
			}
		}
		e.states[r.table.Path] = ts
	}
	r.cachedState.Store(ts)
	return ts
}

// Insert adds a row.
func (t *Transaction) Insert(opened disk.OpenTable, values [][]byte) error {
	ts, err := t.writableState(opened)
	if err != nil {
		return err
	}
	if len(t.cascades.changes) == 0 { // they may refer to the values of their parents
		t.RecycleSpilled()
	}
	spare := mvcc.SpareChain()
	row := &rowImage{values: spare.Clone(values)}
	if err = ts.checkRow(nil, row.values, t.isApplier); err != nil {
		return err
	}
	at := t.Savepoint()
	if err = t.insert(ts, row, spare); err == nil {
		ts.noteChange(nil, row.values, row.id)
		if err = t.tryReferences(ts, nil, row.values); err == mvcc.ErrWouldWait {
			err = t.redoAfterParents(ts, at, nil, row.values, func() error {
				err := t.insert(ts, row, mvcc.SpareChain())
				if err == nil {
					ts.noteChange(nil, row.values, row.id)
				}
				return err
			})
		}
		if err == nil {
			err = t.indexWords(ts, at)
		}
		err = t.finishChange(ts, at, ts.undoRisk.onInsert && !t.isApplier && t.maySpill(ts.table), err)
	}
	return err
}

// InsertForReplace is Insert for a caller that will change the row that has the same key.
func (t *Transaction) InsertForReplace(opened disk.OpenTable, values [][]byte) error {
	t.replacing = true
	defer func() { t.replacing = false }()
	return t.Insert(opened, values)
}

func (t *Transaction) insert(ts *tableState, row *rowImage, spare *mvcc.VersionChain) error {
	t.prefetchChange(ts, nil, row.values)
	if ts.clustered.fields[0].column == columnRowID {
		row.id = disk.FormIndex.AppendInt(spare.Bytes(6)[:0], int64(t.store.nextRowID.Add(1)-1), 6, false)
	}
	c := t.beginInsertion(ts, row, spare)
	defer c.end()
	c.searchAhead()
	t.Guard.Enter()
	defer t.Guard.Leave()
	return c.run(nil)
}

// finishChange completes the change of a row. The parameter `began` is the savepoint before the change, and err is the
// change's result. The change is rolled back if it failed, or if the spill after it fails. For mustSpill, see checkUndoSize.
func (t *Transaction) finishChange(ts *tableState, began disk.Savepoint, mustSpill bool, err error) error {
	if err == nil && mustSpill {
		err = t.spill()
	} else if err == nil {
		err = t.spillIfLarge(ts)
	}
	if err != nil {
		t.cascades.dropFrom(began)
		return cmp.Or(t.Undo(began), err)
	}
	return nil
}

func hasNull(key [][]byte) bool {
	return slices.ContainsFunc(key, func(v []byte) bool { return v == nil })
}

// Update changes a row that a scan returned.
func (t *Transaction) Update(opened disk.OpenTable, row *disk.Row, values [][]byte) error {
	ts, err := t.writableState(opened)
	if err != nil {
		return err
	}
	spare := mvcc.SpareChain()
	now := &rowImage{values: spare.Clone(values)}
	if err = ts.checkRow(row.Values, now.values, t.isApplier); err != nil {
		return err
	}
	mustSpill, err := t.checkUndoSize(ts, row.Values, now.values)
	if err != nil {
		return err
	}
	at, old := t.Savepoint(), row.Values
	if err = t.update(ts, row, now, spare); err == nil {
		ts.noteRowChange(row, now.values)
		checked := old
		if ts.changesPrimaryKey(old, now.values) { // InnoDB inserts the row again, and so checks all its parents
			checked = nil
		}
		if err = t.tryReferences(ts, checked, now.values); err == mvcc.ErrWouldWait {
			err = t.redoAfterParents(ts, at, checked, now.values, func() error {
				err := t.update(ts, row, now, mvcc.SpareChain())
				if err == nil { // an index build may have looked for the row during the wait
					ts.noteRowChange(row, now.values)
				}
				return err
			})
		}
		if err == nil {
			err = t.indexWords(ts, at)
		}
		if err == nil {
			err = t.cascade(ts, old, now.values)
		}
		if err = t.finishChange(ts, at, mustSpill, err); err == nil {
			t.passUpdatedValue(ts, old, now.values)
		}
	}
	return err
}

// Rewriting runs an update that leaves its row's values as they are. A transaction that has made no other change has nothing
// to commit.
func (t *Transaction) Rewriting(update func() error) error {
	first := t.Changes() == t.rewrites
	err := update()
	if first {
		t.rewrites = t.Changes()
	}
	return err
}

func (ts *tableState) changesPrimaryKey(old, now [][]byte) bool {
	return slices.ContainsFunc(ts.clustered.fields[:ts.clustered.keyFieldCount], func(f field) bool {
		return f.column >= 0 && !isSameValue(&ts.table.Columns[f.column], old[f.column], now[f.column])
	})
}

func (t *Transaction) update(ts *tableState, row *disk.Row, now *rowImage, spare *mvcc.VersionChain) error {
	t.prefetchChange(ts, row, now.values)
	if err := ts.initAutoIncrement(); err != nil { // first, or the row's old value could be reused
		return err
	}
	key, read, err := ts.copyRow(row, spare)
	if err != nil {
		return err
	}
	t.Guard.Enter()
	defer t.Guard.Leave()
	defer t.EndWait()
	c, err := t.lockForWrite(ts, spare, key, read)
	if err != nil {
		return err
	}
	if ts.clustered.fields[0].column == columnRowID {
		now.id = c.Key[0]
	}
	if ts.hasSameKeys(c.Newest().Values, now.values) {
		return t.PushWithSameKeys(c, now.values)
	}
	t.PinRow(c)
	defer t.UnpinRow(c)
	if ts.hasCollatedKey {
		if err = t.lockRespelledEntries(ts, c, now.values); err != nil {
			return err
		}
	}
	if err = t.WaitForOldKeys(c, now.values); err != nil {
		return err
	}
	moved := t.beginInsertion(ts, now, spare)
	defer moved.end()
	if ts.clustered.compareKeys(moved.Keys[0], c.Key) == 0 {
		return moved.run(c)
	}
	if err = t.PushVersion(c, nil); err != nil {
		return err
	}
	if err = moved.run(nil); err != nil && t.Ended == nil {
		t.Trx.Undo(t.Changes() - 1)
	}
	return err
}

// lockRespelledEntries locks the secondary index entries in which a value changes to an equal one, such as 'a' to 'A'.
// Both versions share such an entry, so the change does not lock it implicitly.
func (t *Transaction) lockRespelledEntries(ts *tableState, c *mvcc.VersionChain, now [][]byte) (err error) {
	old := c.Newest().Values
	isRespelled := func(f field) bool {
		at := f.column
		return at >= 0 && old[at] != nil && now[at] != nil && !isSameValue(&ts.table.Columns[at], old[at], now[at]) && f.compare(old[at], now[at]) == 0
	}
	for _, o := range ts.indexStates[1:] {
		if !slices.ContainsFunc(o.fields, isRespelled) {
			continue
		}
		key := o.keyOf(ts.table, ts.makeRow(old, c.Key))
		for free := false; !free; {
			if free, err = t.WaitForRow(o.Index, key, nil, true); err != nil {
				return err
			}
		}
		t.LockRecord(o.Index, key, true)
	}
	return nil
}

// Delete removes a row that a scan returned.
func (t *Transaction) Delete(opened disk.OpenTable, row *disk.Row) error {
	ts, err := t.writableState(opened)
	if err != nil {
		return err
	}
	mustSpill, err := t.checkUndoSize(ts, row.Values, nil)
	if err != nil {
		return err
	}
	at := t.Savepoint()
	if err = t.remove(ts, row); err == nil {
		ts.noteRowChange(row, nil)
		if err = t.indexWords(ts, at); err == nil {
			err = t.cascade(ts, row.Values, nil)
		}
		err = t.finishChange(ts, at, mustSpill, err)
	}
	return err
}

func (t *Transaction) remove(ts *tableState, row *disk.Row) error {
	t.prefetchChange(ts, row, nil)
	if err := ts.initAutoIncrement(); err != nil { // first, or the row's old value could be reused
		return err
	}
	spare := mvcc.SpareChain()
	key, read, err := ts.copyRow(row, spare)
	if err != nil {
		return err
	}
	t.Guard.Enter()
	defer t.Guard.Leave()
	defer t.EndWait()
	c, err := t.lockForWrite(ts, spare, key, read)
	if err != nil {
		return err
	}
	t.PinRow(c)
	defer t.UnpinRow(c)
	if err = t.WaitForOldKeys(c, nil); err == nil {
		err = t.PushVersion(c, nil)
	}
	return err
}

// copyRow copies the key and the values of a row that a scan returned.
func (ts *tableState) copyRow(row *disk.Row, to *mvcc.VersionChain) (key, values [][]byte, err error) {
	key, err = ts.splitRowID(to.Fields(ts.clustered.keyFieldCount)[:0], append(to.Bytes(len(row.ID))[:0], row.ID...))
	return key, to.Clone(row.Values), err
}

// lockForWrite locks a row exclusively and returns its version chain, which may keep the key and the values.
func (t *Transaction) lockForWrite(ts *tableState, spare *mvcc.VersionChain, key, read [][]byte) (_ *mvcc.VersionChain, err error) {
	defer t.EndWait()
	if rows := ts.indexStates[0].Index; !t.LockedLast(rows, key) {
		for now := false; !now; {
			if now, err = t.WaitForRow(rows, key, key, true); err != nil {
				return nil, err
			}
		}
		t.LockRecord(rows, key, true)
	}
	c, values := ts.Chain(&t.Guard, key), [][]byte(nil)
	switch {
	case c != nil && !c.Newest().InPages():
		values = c.Newest().Values
	case t.store.MayNeedUndo(&ts.TableVersions): // the row may have changed since it was read, and no version shows it
		if c, values, err = t.newestValues(ts, key); err != nil {
			return nil, err
		}
	default:
		values = read
	}
	if values == nil {
		return nil, fmt.Errorf("%s: %w", ts.table, disk.ErrNoRow)
	}
	return ts.Track(&t.Guard, c, spare, key, values), nil
}

// Savepoint returns the transaction's current position.
func (t *Transaction) Savepoint() disk.Savepoint { return disk.Savepoint(t.Changes()) }

// Undo rolls back to a savepoint. Locks are kept.
func (t *Transaction) Undo(to disk.Savepoint) error {
	if t.store == nil || t.Ended != nil || t.Changes() <= int(to) {
		return nil
	}
	t.rewrites = min(t.rewrites, int(to))
	t.Guard.Enter()
	t.Trx.Undo(int(to))
	t.Guard.Leave()
	if t.Spilled() <= int(to) {
		return nil
	}
	return t.undoSpilled(int(to))
}

// Rollback discards the changes. It must also be called for a transaction that an error has ended.
func (t *Transaction) Rollback() error {
	if t.xa != nil {
		return t.rollBackPrepared()
	}
	switch t.discardLoad(); {
	case t.Ended != nil:
	case t.store == nil:
		t.Ended = errEnded
	default:
		t.Guard.Enter()
		t.End(errEnded)
		t.Guard.Leave()
		t.storeUnusedValues()
	}
	if t.ID == 0 {
		return nil
	}
	return t.undoSpilled(0)
}

// Commit makes the changes durable and visible to other transactions.
func (t *Transaction) Commit() error {
	switch {
	case t.Ended == errEnded:
		return nil
	case t.Ended != nil:
		return errors.Join(t.Ended, t.Rollback())
	case t.Changes() == t.rewrites:
		return t.Rollback()
	}
	return t.commit(nil, nil)
}
