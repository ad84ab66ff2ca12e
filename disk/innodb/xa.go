package innodb

import (
	"errors"
	"fmt"
	"io"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/undo"
	"github.com/pandabeardb/panda/internal/varbin"
)

// A prepared transaction has one of two forms in the files:
//
//   - If it has spilled, its undo logs are marked as prepared, as in MySQL.
//   - Otherwise its changes stay in memory, because a spill would take the fast paths of its tables from all other
//     transactions. It saves copies of its rows in a separate undo log. Any other server would discard that log, so a
//     shutdown converts the transaction to the first form.
//
// The caller's note follows in the same log, and the commit frees that log in the mini-transaction that commits the rows.
// Saved rows and notes are stored in pieces, as the keys of inserts into tables that do not exist.
const (
	noteTableID, savedRowsTableID = 1 << 47, 1<<47 + 1

	pieceBytes   = 4000
	piecesPerMtr = 16
)

func isPiece(tableID uint64) bool { return tableID == noteTableID || tableID == savedRowsTableID }

// preparedMax limits the prepared transactions. Each takes up to two of the rollback segment's 1,024 slots, which large
// transactions need too.
const preparedMax = 400

var (
	errTooManyPrepared = fmt.Errorf("%d XA transactions are prepared already", preparedMax)
	errJoinsCluster    = errors.New("the tables are about to be copied to a cluster")
)

// An xaState belongs to a transaction from Prepare to its end.
type xaState struct {
	xid   undo.XID
	saved undo.Logs // the copies of its rows; zero if its own logs are prepared
}

// Prepare implements disk.Preparer.
func (t *Transaction) Prepare(id disk.XID, writeNote func(io.Writer) error) (stored bool, err error) {
	if t.Ended != nil || t.Changes() == t.rewrites {
		return false, t.Ended
	}
	t.xa, t.Options.ReadOnly = &xaState{xid: undo.XID{Format: uint32(id.FormatID), GTRID: id.GTRID, BQual: id.BQual}}, true
	switch t.storeUnusedValues(); {
	case t.store.preparedCount.Add(1) > preparedMax:
		err = errTooManyPrepared
	case t.engine.refusesPrepare.Load():
		err = errJoinsCluster
	case t.ID != 0:
		err = t.prepareInPages(writeNote)
	default:
		err = t.prepareInMemory(writeNote)
	}
	if err == nil {
		err = t.syncDecision()
	}
	return err == nil, err
}

// prepareInPages spills the transaction and marks its logs. That replaces any saved rows.
func (t *Transaction) prepareInPages(writeNote func(io.Writer) error) error {
	if err := t.spill(); err != nil {
		return err
	}
	w := pieceWriter{store: t.store, logs: &t.logs, number: t.Spilled(), tableID: noteTableID}
	if err := writeNote(&w); err != nil {
		return err
	}
	err := w.flush(func(m *mtr, logs *undo.Logs) error {
		if err := m.undo.Free(t.xa.saved.Insert); err != nil {
			return err
		}
		return m.undo.Prepare(logs, t.xa.xid, false)
	})
	if err == nil {
		t.xa.saved = undo.Logs{}
	}
	return err
}

// prepareInMemory saves the table, the key and the new values of each change. The newest values would not suffice: a slave
// repeats every change, so the keys of the earlier ones must stay locked too.
func (t *Transaction) prepareInMemory(writeNote func(io.Writer) error) error {
	w := pieceWriter{store: t.store, logs: &t.xa.saved, tableID: savedRowsTableID}
	var encoded, lastRowID []byte
	for _, c := range t.Unspilled() {
		row, ts := c.Row, c.Row.EngineTable().(*tableState)
		if ts.clustered.fields[0].column == columnRowID && string(row.Key[0]) > string(lastRowID) {
			lastRowID = row.Key[0]
		}
		encoded = appendSavedValues(appendSavedValues(varbin.AppendUints(encoded[:0], ts.id), row.Key), c.Version.Values)
		if _, err := w.Write(encoded); err != nil {
			return err
		}
	}
	w.tableID = noteTableID
	if err := writeNote(&w); err != nil {
		return err
	}
	return w.flush(func(m *mtr, logs *undo.Logs) error {
		if lastRowID != nil {
			if err := m.persistRowID(lastRowID); err != nil {
				return err
			}
		}
		return m.undo.Prepare(logs, t.xa.xid, true)
	})
}

// appendSavedValues appends a key or a row. A deleted row has no values.
func appendSavedValues(dst []byte, values [][]byte) []byte {
	dst = varbin.AppendUints(dst, uint64(len(values)))
	for _, v := range values {
		if dst = varbin.AppendFlags(dst, v != nil); v != nil {
			dst = varbin.AppendBytes(dst, v)
		}
	}
	return dst
}

// LeavePrepared implements disk.Preparer. If the conversion fails, the saved rows remain valid.
func (t *Transaction) LeavePrepared() {
	if t.xa.saved.Prepared {
		t.prepareInPages(t.ReadNote)
	}
}

// rollBackPrepared frees the saved rows before it releases their locks, so that recovery cannot restore them over later
// changes.
func (t *Transaction) rollBackPrepared() error {
	if saved := t.xa.saved.Insert; saved.Exists() {
		if err := t.store.runSlice(func(m *mtr) (func(), error) { return nil, m.undo.Free(saved) }); err != nil {
			return t.store.failRollback(err)
		}
	}
	t.endPrepared()
	return errors.Join(t.Rollback(), t.syncDecision())
}

func (t *Transaction) endPrepared() {
	t.xa = nil
	t.store.preparedCount.Add(-1)
}

// syncDecision makes the redo of a prepare, or of its rollback, as durable as that of a commit.
func (t *Transaction) syncDecision() error {
	if t.Options.DelayedSync {
		t.store.log.SyncSoon()
		return nil
	}
	return t.store.checkLog(t.store.log.Sync())
}

// CountPrepared returns the number of prepared transactions in the files.
func (e *Engine) CountPrepared() int {
	if e.store == nil {
		return 0
	}
	return int(e.store.preparedCount.Load())
}

// RefusePrepare makes Prepare fail, or work again. CountPrepared then includes every transaction that can still become prepared.
func (e *Engine) RefusePrepare(refuse bool) { e.refusesPrepare.Store(refuse) }

// A pieceWriter appends bytes to an insert log.
type pieceWriter struct {
	store   *store
	logs    *undo.Logs
	tableID uint64 // of the next bytes
	number  int    // of the first pending record
	pending []undo.Record
}

func (w *pieceWriter) Write(p []byte) (written int, err error) {
	for written < len(p) {
		if last := len(w.pending) - 1; last < 0 || w.pending[last].TableID != w.tableID || len(w.pending[last].Key[0]) == pieceBytes {
			if len(w.pending) == piecesPerMtr {
				if err := w.flush(func(*mtr, *undo.Logs) error { return nil }); err != nil {
					return written, err
				}
			}
			w.pending = append(w.pending, undo.Record{Type: undo.Insert, TableID: w.tableID, Key: make([][]byte, 1)})
		}
		piece := &w.pending[len(w.pending)-1].Key[0]
		n := min(len(p)-written, pieceBytes-len(*piece))
		*piece, written = append(*piece, p[written:written+n]...), written+n
	}
	return written, nil
}

// flush writes the pending records, and calls `also` in the same mini-transaction.
func (w *pieceWriter) flush(also func(*mtr, *undo.Logs) error) error {
	return w.store.runSlice(func(m *mtr) (publish func(), err error) {
		logs := *w.logs
		if logs.TrxID == 0 {
			logs.TrxID = m.trxID
		}
		for i := range w.pending {
			if _, _, err := m.appendUndo(&loggedChange{logs: &logs, number: w.number + i}, &w.pending[i]); err != nil {
				return nil, err
			}
		}
		err = also(m, &logs)
		return func() { *w.logs, w.number, w.pending = logs, w.number+len(w.pending), w.pending[:0] }, err
	})
}
