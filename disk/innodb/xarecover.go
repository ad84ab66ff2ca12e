package innodb

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/undo"
	"github.com/pandabeardb/panda/internal/varbin"
)

// Recovery turns prepared logs into a transaction again. It locks the rows that it has changed; its other row locks are lost.

var errPreparedReplica = errors.New("the directory has prepared XA transactions, which a cluster cannot keep; end them on a single server, or " +
	disk.RollBackPreparedAdvice)

// setPreparedAside keeps the rollback and the purge away from the recovered transactions that are prepared.
func (s *store) setPreparedAside() {
	s.Latch.Lock()
	defer s.Latch.Unlock()
	var active []undo.Logs
	for _, logs := range s.recovered {
		if !logs.Prepared {
			active = append(active, logs)
			continue
		}
		if s.recoveredPrepared = append(s.recoveredPrepared, logs); !logs.HasSavedRows {
			s.MarkActive(logs.TrxID)
		}
	}
	s.recovered = active
	s.preparedCount.Store(int32(len(s.recoveredPrepared)))
}

// ResumePrepared returns the transactions that Open has found prepared. It must be called once, after the recovery of DDL
// and before any row is read.
func (e *Engine) ResumePrepared() (all []*Transaction, err error) {
	if e.store == nil {
		return nil, nil
	}
	for _, logs := range e.store.recoveredPrepared {
		t := &Transaction{engine: e, store: e.store, Trx: e.store.NewTrx(disk.TransactionOptions{Isolation: disk.RepeatableRead, ReadOnly: true, Started: time.Now()})}
		if t.xa = new(xaState); logs.HasSavedRows {
			err = t.resumeInMemory(logs)
		} else {
			err = t.resumeInPages(logs)
		}
		if err != nil {
			return nil, fmt.Errorf("a prepared XA transaction cannot be recovered: %w; remove the cause, or %s", err, disk.RollBackPreparedAdvice)
		}
		all = append(all, t)
	}
	e.store.recoveredPrepared = nil
	return all, nil
}

// resumeTable opens a table unless `tables` has it, and takes the intention lock for which DDL waits. The result is nil for
// a table that only a cascade had reached, and that has been dropped or truncated since.
func (t *Transaction) resumeTable(tables map[uint64]*tableState, id uint64) (ts *tableState, err error) {
	ts, known := tables[id]
	if known {
		return ts, nil
	}
	if ts, err = t.engine.recoveredState(id); ts != nil {
		_, err = t.acquireTableLock(ts, false, true)
	}
	tables[id] = ts
	return ts, err
}

// resumeInPages makes a new transaction the owner of undo logs, and of the changes that they describe.
func (t *Transaction) resumeInPages(logs undo.Logs) error {
	t.logs, t.spilledTo = logs, map[uint64]*tableState{}
	changes := 0
	for _, log := range [...]*undo.Log{&logs.Insert, &logs.Update} {
		err := t.engine.eachUndoRecord(log, func(r *undo.Record, _ []byte, _ undo.Pointer) (err error) {
			if changes = max(changes, int(r.Number)+1); !isPiece(r.TableID) {
				_, err = t.resumeTable(t.spilledTo, r.TableID)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	var tables []*mvcc.TableVersions
	for _, ts := range t.spilledTo {
		if ts != nil {
			tables = append(tables, &ts.TableVersions)
		}
	}
	t.store.Latch.Lock()
	defer t.store.Latch.Unlock()
	t.ResumeSpilled(logs.TrxID, changes, tables)
	return nil
}

// resumeInMemory turns saved rows into versions. It checks no keys, since the transaction has held its locks until the crash.
func (t *Transaction) resumeInMemory(logs undo.Logs) error {
	var saved bytes.Buffer
	t.xa.saved, t.xa.xid = logs, logs.XID
	if err := t.engine.readPieces(&logs.Insert, savedRowsTableID, &saved); err != nil {
		return err
	}
	tables := map[uint64]*tableState{}
	for r := varbin.NewReader(saved.Bytes()); r.More(); {
		id, key, now := r.Uint(), readSavedValues(&r), readSavedValues(&r)
		ts, err := t.resumeTable(tables, id)
		switch {
		case err != nil:
		case r.Err() != nil || ts != nil && (len(key) != ts.clustered.keyFieldCount || now != nil && len(now) != len(ts.table.Columns)):
			err = undo.ErrCorrupt
		case ts != nil:
			ts.reserveValueOf(now)
			err = t.pushSavedRow(ts, key, now)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func readSavedValues(r *varbin.Reader) (values [][]byte) {
	for range r.Count() {
		var value []byte
		var present bool
		if r.Flags(&present); present {
			value = append([]byte{}, r.Bytes()...)
		}
		values = append(values, value)
	}
	return values
}

// reserveValueOf makes the AUTO_INCREMENT counter start above the value in a row that the pages lack.
func (ts *tableState) reserveValueOf(row [][]byte) {
	for i, value := range row {
		if c := &ts.table.Columns[i]; c.Check == disk.CheckAutoIncrement {
			given := c.CounterValue(value, disk.FormIndex)
			ts.counter.least = max(ts.counter.least, given+1, given)
		}
	}
}

func (t *Transaction) pushSavedRow(ts *tableState, key, now [][]byte) error {
	t.Guard.Enter()
	defer t.Guard.Leave()
	t.Guard.Upgrade()
	c, old, err := t.newestValues(ts, key)
	switch {
	case err != nil || old == nil && now == nil:
		return err
	case old == nil:
		c = ts.Track(&t.Guard, c, mvcc.SpareChain(), key, nil)
	default:
		if c, err = t.lockForWrite(ts, mvcc.SpareChain(), key, old); err != nil {
			return err
		}
	}
	return t.PushVersion(c, now)
}

// ReadNote implements disk.RecoveredTransaction.
func (t *Transaction) ReadNote(w io.Writer) error {
	log := t.logs.Insert
	if t.xa.saved.Prepared {
		log = t.xa.saved.Insert
	}
	return t.engine.readPieces(&log, noteTableID, w)
}

// readPieces copies the bytes that a pieceWriter has written under a table ID.
func (e *Engine) readPieces(log *undo.Log, tableID uint64, w io.Writer) error {
	return e.eachUndoRecord(log, func(r *undo.Record, p []byte, at undo.Pointer) (err error) {
		if r.TableID != tableID {
			return nil
		}
		if err = r.Parse(p, at, 1, 1); err == nil {
			_, err = w.Write(r.Key[0])
		}
		return err
	})
}

// SetClient implements disk.RecoveredTransaction.
func (t *Transaction) SetClient(connection uint64, c disk.Client) {
	t.store.Latch.Lock()
	defer t.store.Latch.Unlock()
	t.Options.Connection, t.Options.Client = connection, c
}

// eachUndoRecord calls `do` with the head, the page and the place of each record of a log that does not change meanwhile.
func (e *Engine) eachUndoRecord(log *undo.Log, do func(r *undo.Record, p []byte, at undo.Pointer) error) error {
	var r undo.Record
	step := func(from undo.Position) (undo.Position, error) {
		p, err := e.system.Get(from.Page())
		if err != nil {
			return from, err
		}
		defer p.Release()
		at, found, err := undo.Seek(p.Data, from)
		if !found {
			return at, err
		}
		if err = r.ParseHead(p.Data, at.Pointer); err != nil {
			return at, err
		}
		return undo.After(p.Data, at), do(&r, p.Data, at.Pointer)
	}
	var err error
	for at := log.Start(); log.Exists() && !at.IsZero() && err == nil; {
		at, err = step(at)
	}
	return err
}
