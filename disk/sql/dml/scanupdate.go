package dml

import (
	"cmp"
	"errors"
	"slices"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// runDuringScan is Run for a single table that MySQL 5.5 updates during the scan: a row's values are computed before
// the next row is read.
func (u *Update) runDuringScan(target *updateTarget) error {
	t, w := target.table, target.writer
	defer target.pending.close()
	looked, err := executor.ScanForUpdate(u.ctx, u.plan.Select, func() bool {
		u.Row++
		row := u.ctx.Rows[t.Number].Clone(nil)
		changed, err := u.evalNewRow(target, row, true)
		if err == nil && u.StrictError == nil {
			err = target.pending.add(u.ctx, pendingUpdate{row: row, changed: changed}, target.sets)
		}
		if err != nil {
			u.ctx.Fail(err)
		}
		return u.ctx.Err == nil && u.StrictError == nil
	})
	if err == nil && u.StrictError != nil {
		err = u.StrictError
	}
	if err != nil && (w.table.Transactional() || !failsAtRow(err)) {
		return err
	}
	u.StrictError, u.ctx.Err = nil, nil // these errors belong to a later row
	u.Searched = len(target.pending.first) > 0 || looked && !u.plan.Select.Impossible()
	return cmp.Or(u.applyPending(target), err) // without transactions, the rows before the one that failed stay changed
}

// runRowByRow is like runDuringScan, but writes each row before it reads the next one, because the statement's stored
// programs can observe the order.
func (u *Update) runRowByRow(t *updateTarget) error {
	looked, err := executor.ScanForUpdate(u.ctx, u.plan.Select, func() bool {
		if err := u.updateRow(t, u.ctx.Rows[t.table.Number].Clone(nil)); err != nil {
			u.ctx.Fail(err)
		}
		return u.ctx.Err == nil
	})
	u.Searched = u.Row > 0 || looked && !u.plan.Select.Impossible()
	return err
}

// mayMoveInScan reports whether a scan could find a row again after its update, although the statement itself assigns no
// column that orders the scan.
func (w *Writer) mayMoveInScan(t *planner.Table) bool {
	order := t.PrimaryKeyColumns() // the primary key columns also determine the partition
	if t.Access.IndexMerge != nil || len(w.table.Partitions) > 0 && order == nil {
		return true
	}
	if t.Access.Index >= 0 {
		for _, part := range w.table.Indexes[t.Access.Index].Parts {
			order = append(order, part.Column)
		}
	}
	return slices.ContainsFunc(order, func(at int) bool {
		c := &w.table.Columns[at]
		assignable := c.UpdatesToNow() || c.IsGenerated()
		if !assignable && w.HasTriggers {
			_, assignable = w.TriggerUses(w.Source, c.Name)
		}
		return assignable
	})
}

// movesToOtherPartition reports whether the statement assigns the primary key of a partitioned table.
func (u *Update) movesToOtherPartition(t *planner.Table) bool {
	return len(t.Table.Partitions) > 0 && slices.ContainsFunc(u.plan.Assignments, func(a planner.Assignment) bool {
		return slices.Contains(t.PrimaryKeyColumns(), a.Column)
	})
}

// failsAtRow reports whether an error is caused by the values of a row, so that a slave fails at the same row.
func failsAtRow(err error) bool {
	var e *errno.Error
	return errors.As(err, &e) && !e.IsCircumstantial()
}
