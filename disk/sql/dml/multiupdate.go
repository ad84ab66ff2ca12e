package dml

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// A joinedUpdate is the state of an UPDATE of a join. It follows MySQL:
//
//  1. For each joined row, the assignments run table by table, in the order of planner.ModifyPlan.CompareFromOrder.
//     A row that matches several times keeps the values from its first match.
//  2. The table named by planner.ModifyPlan.UpdatedDuringJoin is written first. The others follow in that order.
//
// No row is written before the join has ended, so the statement's changes do not affect which rows match.
type joinedUpdate struct {
	*Update
	seen *spill.Set // rows whose new values have been computed

	first   *updateTarget // the table that is written first, or nil
	visible bool          // later assignments see the first table's new values
	atOnce  bool          // each row of the first table is written before the next assignment
	last    *disk.Row     // if visible and atOnce are set: the new version of the first table's last row, with the old ID
}

// runMultiTable is Run for several tables.
func (u *Update) runMultiTable() error {
	u.Searched = true
	slices.SortFunc(u.targets, func(a, b updateTarget) int { return u.plan.CompareFromOrder(a.table, b.table) })
	j := &joinedUpdate{Update: u, seen: spill.NewSet(expressions.SpillSpace(u.ctx))}
	defer j.seen.Close()
	first, visible := u.plan.UpdatedDuringJoin(u.triggerAssigns)
	for i := range u.targets {
		t := &u.targets[i]
		defer t.pending.close()
		if t.table == first {
			j.first, j.visible, j.atOnce = t, visible, visible && len(u.targets) > 1 || t.writer.runsPrograms()
		}
	}
	var err error
	if j.atOnce {
		err = j.assignAfterJoin()
	} else {
		err = j.assignDuringJoin()
	}
	for i := 0; i < len(u.targets) && err == nil; i++ {
		err = u.applyPending(&u.targets[i])
	}
	return err
}

// triggerAssigns reports whether a BEFORE trigger of an updated table names a column in NEW, and so may assign it.
func (u *Update) triggerAssigns(t *planner.Table, column int) bool {
	_, assignable := u.targets[0].writer.TriggerUses(t.Source, t.Table.Columns[column].Name)
	return assignable
}

// assignDuringJoin computes the new values as the rows are found, and then writes the first table.
func (j *joinedUpdate) assignDuringJoin() error {
	err := j.scan(j.assignRow)
	if !j.writesFirstAfter(err) {
		return err
	}
	return cmp.Or(j.applyPending(j.first), err)
}

// assignAfterJoin stores the joined rows, and then writes the first table while it computes the new values.
func (j *joinedUpdate) assignAfterJoin() error {
	found, rows := &executor.FoundRows{}, make([]*disk.Row, len(j.plan.Select.Tables))
	defer found.Close()
	searchErr := j.scan(func() error {
		if len(j.targets) == 1 { // only the first joined row for each target row counts
			if added, err := j.seen.Add(len(j.targets), j.ctx.Rows[j.first.table.Number].ID); !added {
				return err
			}
		}
		for i, t := range j.plan.Select.Tables {
			rows[i] = j.ctx.Rows[t.Number]
		}
		return found.Add(j.ctx, rows)
	})
	if !j.writesFirstAfter(searchErr) {
		return searchErr
	}
	for j.ctx.RowNumber = 0; ; {
		rows, err := found.Next()
		if rows == nil {
			return cmp.Or(err, searchErr)
		}
		j.restoreJoinedRows(rows)
		if j.last != nil && bytes.Equal(j.ctx.Rows[j.first.table.Number].ID, j.last.ID) {
			j.ctx.Rows[j.first.table.Number] = j.last
		}
		if err := j.assignRow(); err != nil {
			return err
		}
	}
}

// scan calls the callback for every joined row.
func (j *joinedUpdate) scan(each func() error) error {
	return executor.ScanJoin(j.ctx, j.plan.Select, func() bool {
		if err := each(); err != nil {
			j.ctx.Fail(err)
		}
		return j.ctx.Err == nil
	})
}

// writesFirstAfter reports whether the first table is still written after the join has ended with err. In a
// non-transactional table, the rows before the failing one stay changed.
func (j *joinedUpdate) writesFirstAfter(err error) bool {
	if j.first == nil || err != nil && (j.first.writer.transactional || !failsAtRow(err)) {
		return false
	}
	if err != nil {
		j.StrictError, j.ctx.Err = nil, nil // these errors belong to a later row
	}
	return true
}

// assignRow computes the new values for the current joined row.
func (j *joinedUpdate) assignRow() error {
	j.Row++
	for i := range j.targets {
		t := &j.targets[i]
		row := j.ctx.Rows[t.table.Number]
		if row == nil {
			continue
		}
		added, err := j.seen.Add(i, row.ID)
		switch {
		case err != nil:
		case added:
			err = j.assignNew(t, row.Clone(nil))
		case t != j.first: // the values are discarded, but computing them may raise a warning or an error
			_, err = j.evalNewRow(t, row, false)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// assignNew computes the values for a row that is found for the first time, and writes or queues them.
func (j *joinedUpdate) assignNew(t *updateTarget, row *disk.Row) error {
	changed, err := j.evalNewRow(t, row, t == j.first && j.visible)
	if err != nil {
		return err
	}
	if t != j.first || !j.atOnce {
		return t.pending.add(j.ctx, pendingUpdate{row, changed, j.rowsForChecks()}, t.sets)
	}
	if err = j.applyUpdate(t, row, changed); j.visible {
		j.last, j.ctx.Rows[t.table.Number] = changed, changed
	}
	return err
}

// rowsForChecks copies the current rows of the join, which a view's CHECK OPTION reads after the join has ended.
func (u *Update) rowsForChecks() []*disk.Row {
	if len(u.plan.Checks) == 0 {
		return nil
	}
	rows := make([]*disk.Row, len(u.plan.Select.Tables))
	for i, t := range u.plan.Select.Tables {
		if row := u.ctx.Rows[t.Number]; row != nil {
			rows[i] = row.Clone(nil)
		}
	}
	return rows
}

func (u *Update) restoreJoinedRows(rows []*disk.Row) {
	for i, row := range rows {
		u.ctx.Rows[u.plan.Select.Tables[i].Number] = row
	}
}
