package dml

import (
	"cmp"
	"errors"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// A Delete executes one DELETE from one or several tables.
type Delete struct {
	Context *eval.Context
	Plan    *planner.ModifyPlan
	Tables  []*planner.Table
	Writers []*Writer       // one for each table
	Ignored func(err error) // receives the errors that IGNORE turns into warnings

	Deleted uint64 // the row count

	vanished, refused bool // a row that was found was gone already; IGNORE has kept one
}

// Run deletes the rows that match. A row that a cascade has removed since it was found does not count towards LIMIT, so
// the search is then repeated.
func (d *Delete) Run() error {
	err := d.findAndDelete()
	for before := uint64(0); err == nil && d.Plan.Select.Limit != nil && d.vanished && !d.refused && d.Deleted > before; {
		d.vanished, before = false, d.Deleted
		err = d.deleteDuringScan()
	}
	return err
}

func (d *Delete) deleteDuringScan() error {
	f := d.Context
	return executor.ScanForDelete(f, d.Plan.Select, d.Deleted, func() bool {
		if err := d.deleteRow(d.Writers[0], f.Rows[d.Tables[0].Number].Clone(nil)); err != nil {
			f.Fail(err)
		}
		return f.Err == nil
	})
}

// findAndDelete finds all rows first, unless a stored program could tell the difference from MySQL, which deletes each
// row of a single table before it reads the next one.
func (d *Delete) findAndDelete() error {
	f, sel := d.Context, d.Plan.Select
	if len(sel.Tables) == 1 && d.Writers[0].runsPrograms() {
		return d.deleteDuringScan()
	}
	rows := executor.CollectRows(f, sel, d.Tables)
	defer rows.Close()
	searchErr := f.Err
	if searchErr != nil && !failsAtRow(searchErr) {
		return searchErr
	}
	return cmp.Or(d.deleteFound(rows), searchErr) // without transactions, the rows before the one that failed stay deleted
}

func (d *Delete) deleteFound(rows *executor.FoundRows) error {
	var seen *spill.Set // a join may find a row several times
	if len(d.Plan.Select.Tables) > 1 {
		seen = spill.NewSet(expressions.SpillSpace(d.Context))
		defer seen.Close()
	}
	for {
		found, err := rows.Next()
		if found == nil {
			return err
		}
		for i, row := range found {
			first := row != nil
			if first && seen != nil {
				first, err = seen.Add(i, row.ID)
			}
			if first && err == nil {
				err = d.deleteRow(d.Writers[i], row)
			}
			if err != nil {
				return err
			}
		}
	}
}

func (d *Delete) deleteRow(w *Writer, row *disk.Row) error {
	deleted, err := w.deleteRow(row)
	if deleted {
		d.Deleted++
	} else if err == nil {
		d.vanished = true
	}
	if w.ignore && errors.Is(err, disk.ErrForeignKey) {
		d.refused = true
		d.Ignored(err)
		return nil
	}
	return err
}

// deleteRow deletes a row and fires its triggers. deleted is false if the statement has removed the row already,
// through a cascade or under another alias.
func (w *Writer) deleteRow(row *disk.Row) (deleted bool, err error) {
	if row, err = w.reread(row); row == nil {
		return false, err
	}
	var before disk.Savepoint
	if w.HasTriggers {
		before = w.Transaction.Savepoint()
		if err = w.FireTriggers(w, "BEFORE", "DELETE", row.Values, nil); err != nil {
			return false, err
		}
		if row, err = w.reread(row); row == nil {
			return false, err
		}
	}
	switch err = w.remove(row); {
	case err == nil:
		err = w.fireTriggers("AFTER", "DELETE", row.Values, nil)
		return err == nil, err
	case !errors.Is(err, disk.ErrNoRow):
		return false, err
	case w.HasTriggers: // they have run under the other alias
		if err = w.Transaction.Undo(before); !errors.Is(err, disk.ErrNotUndone) {
			return false, err
		}
	}
	return false, nil
}
