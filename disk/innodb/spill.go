package innodb

import (
	"errors"
	"syscall"

	"github.com/pandabeardb/panda/disk"
)

// spillIfLarge moves the transaction's changes to the pages if they take too much memory. ts is the table that was just
// changed. A replicated engine keeps the changes in memory until the commit, except for the copy that ALTER TABLE
// fills.
func (t *Transaction) spillIfLarge(ts *tableState) error {
	if !t.ShouldSpill() || !t.maySpill(ts.table) {
		return nil
	}
	return t.spill()
}

func (t *Transaction) maySpill(changed *disk.Table) bool {
	return t.load == nil && (!t.store.keepsChangesInMemory.Load() || disk.IsAlterCopy(changed.Name))
}

// ExpectRows announces more rows like those that the transaction has just inserted. If they would make it spill, it begins
// at once, because small pieces stay in the processor's cache.
func (t *Transaction) ExpectRows(opened disk.OpenTable, rows int) error {
	if t.store == nil || t.Ended != nil || !t.WillSpill(rows) || !t.maySpill(opened.Table()) {
		return nil
	}
	return t.spill()
}

// spill writes all changes that are in memory to the pages, each with an undo record. After an error the remaining
// ones are still in memory.
func (t *Transaction) spill() error {
	t.reads.Wait()
	for len(t.Unspilled()) > 0 {
		if err := t.store.runSlice(t.spillSlice); err != nil {
			return err
		}
	}
	return nil
}

func (t *Transaction) spillSlice(m *mtr) (publish func(), err error) {
	logs, n := t.logs, 0
	if t.ID == 0 {
		logs.TrxID = m.trxID
	}
	if t.spilledTo == nil {
		t.spilledTo = map[uint64]*tableState{}
	}
	var ts *tableState
	var last lastLeaf
	for _, c := range t.Unspilled() {
		if next := c.Row.EngineTable().(*tableState); next != ts {
			ts, t.spilledTo[next.id] = next, next
		}
		change := loggedChange{table: ts, key: c.Row.Key, old: c.Version.Older().Values, now: c.Version.Values, logs: &logs, number: t.Spilled() + n, last: &last}
		if err = m.applyLogged(&change); err != nil {
			return nil, ts.nameIfFull(err)
		}
		if n++; m.isFull() || m.Freed { // a long value must not get pages that this slice has freed
			break
		}
	}
	return func() {
		t.logs = logs
		t.MarkSpilled(n, logs.TrxID)
	}, nil
}

// nameIfFull adds the table's name to a disk-full error.
func (ts *tableState) nameIfFull(err error) error {
	if errors.Is(err, syscall.ENOSPC) {
		return &disk.FullError{Table: ts.table.Name, Err: err}
	}
	return err
}
