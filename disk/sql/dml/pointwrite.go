package dml

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/point"
)

// lockByKey finds the only row of a point write without the executor. It returns nil if the plan must run.
func (w *Writer) lockByKey(key *point.Key) (*disk.Row, error) {
	if key == nil || w.runsPrograms() {
		return nil, nil
	}
	row, err := key.Lock(w.Transaction, w.ctx.Parameters)
	if row == nil || err != nil {
		return nil, err
	}
	w.ctx.Reads.Key++
	w.ctx.Reads.InnodbRows++
	return row, nil
}

// updateLocked is runDuringScan for the row that lockByKey has found.
func (u *Update) updateLocked(t *updateTarget, row *disk.Row) error {
	changed := t.writer.reuseRow()
	changed.Values, changed.ID = append(changed.Values, row.Values...), row.ID
	u.Row++
	u.Searched, u.ctx.RowNumber, u.ctx.Rows[t.table.Number] = true, max(u.ctx.RowNumber, 1), changed
	if err := t.writer.assign(changed.Values, t.sets); err != nil {
		return err
	}
	return u.applyUpdate(t, row, changed)
}
