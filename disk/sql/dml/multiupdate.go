package dml

import (
	"cmp"
	"errors"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// A pendingUpdate is a row that an UPDATE has found, with its new values.
type pendingUpdate struct {
	writer       int
	row, changed *disk.Row
	joined       []*disk.Row // the row of each table of the join, if a CHECK OPTION may read them
}

// runMultiTable is Run for several tables. As in MySQL 5.5, new values are computed when a row is found, and the
// first ones for a row win. The rows are written after the join ends.
func (u *Update) runMultiTable() error {
	u.Searched = true
	seen := spill.NewSet(expressions.SpillSpace(u.f))
	defer seen.Close()
	defer func() { u.moreFound.Close() }()
	err := executor.ScanJoin(u.f, u.plan.Select, func() bool {
		u.Row++
		for i, t := range u.tables {
			row := u.f.Rows[t.Number]
			if row == nil {
				continue
			}
			added, err := seen.Add(i, row.ID)
			if err != nil {
				u.f.Fail(err)
				return false
			}
			again := !added
			if again && u.plan.UpdatesDuringJoin(t) {
				continue
			}
			if !again {
				row = row.Clone(nil)
			}
			changed, err := u.evalNewRow(u.writers[i], t, row, u.plan.UpdatesDuringJoin(t))
			if err != nil {
				u.f.Fail(err)
				return false
			}
			if !again && !u.addFound(pendingUpdate{i, row, changed, u.rowsForChecks()}) {
				return false
			}
		}
		return true
	})
	if err != nil && !failsAtRow(err) {
		return err
	}
	if err != nil {
		u.StrictError, u.f.Err = nil, nil // they belong to a later row
	}
	return cmp.Or(u.applyFound(err != nil), err)
}

// rowsForChecks copies the current rows of the join, which a view's CHECK OPTION reads after the join has ended.
func (u *Update) rowsForChecks() []*disk.Row {
	if len(u.plan.Checks) == 0 {
		return nil
	}
	rows := make([]*disk.Row, len(u.plan.Select.Tables))
	for i, t := range u.plan.Select.Tables {
		if row := u.f.Rows[t.Number]; row != nil {
			rows[i] = row.Clone(nil)
		}
	}
	return rows
}

// addFound keeps a pending update until the scan ends, and reports whether the statement goes on. In the file, its new
// version has only the assigned columns.
func (u *Update) addFound(one pendingUpdate) bool {
	const rowBytes, valueBytes = 256, 48
	if u.foundBytes < executor.FoundRowsInMemory(u.f) {
		u.found, u.foundBytes = append(u.found, one), u.foundBytes+rowBytes+valueBytes*len(one.row.Values)+one.row.Size()+one.changed.Size()
		for _, row := range one.joined {
			if row != nil {
				u.foundBytes += rowBytes + valueBytes*len(row.Values) + row.Size()
			}
		}
		return u.f.Err == nil
	}
	if u.moreFound == nil {
		u.moreFound = spill.NewRowQueue(expressions.SpillSpace(u.f))
	}
	u.assigned.Values = u.assigned.Values[:0]
	for _, set := range u.plan.Assignments {
		if set.Table == u.tables[one.writer] {
			u.assigned.Values = append(u.assigned.Values, one.changed.Values[set.Column])
		}
	}
	if err := u.moreFound.Add(one.writer, append([]*disk.Row{one.row, &u.assigned}, one.joined...)...); err != nil {
		u.f.Fail(err)
	}
	return u.f.Err == nil
}

// nextFound returns the next pending update, or one without a row.
func (u *Update) nextFound() (one pendingUpdate, err error) {
	if len(u.found) > 0 {
		one, u.found = u.found[0], u.found[1:]
		return one, nil
	}
	if u.moreFound == nil {
		return one, nil
	}
	writer, rows, err := u.moreFound.Next()
	if rows == nil {
		return one, err
	}
	row, assigned := rows[0], rows[1].Values
	u.assigned = disk.Row{Form: row.Form, ID: row.ID, Values: append(u.assigned.Values[:0], row.Values...)}
	for _, set := range u.plan.Assignments {
		if set.Table == u.tables[writer] {
			u.assigned.Values[set.Column], assigned = assigned[0], assigned[1:]
		}
	}
	return pendingUpdate{writer, row, &u.assigned, rows[2:]}, nil
}

// applyFound writes the pending updates. After a failed join, only those are written that MySQL would have written during
// it and could not roll back.
func (u *Update) applyFound(joinFailed bool) error {
	for {
		one, err := u.nextFound()
		if one.row == nil {
			return err
		}
		w, t := u.writers[one.writer], u.tables[one.writer]
		if joinFailed && (w.transactional || !u.plan.UpdatesDuringJoin(t)) {
			continue
		}
		for i, row := range one.joined {
			u.f.Rows[u.plan.Select.Tables[i].Number] = row
		}
		if err := u.applyUpdate(w, t, one.row, one.changed); err != nil {
			return err
		}
	}
}

// runDuringScan is Run for a single table that MySQL 5.5 updates during the scan: a row's values are computed before
// the next row is read.
func (u *Update) runDuringScan(t *planner.Table, w *Writer) error {
	if w.runsPrograms() && !w.mayMoveInScan(t) && !u.movesToOtherPartition(t) {
		return u.runRowByRow(t, w)
	}
	u.found = u.firstFound[:0]
	defer func() { u.moreFound.Close() }()
	looked, err := executor.ScanForUpdate(u.f, u.plan.Select, func() bool {
		u.Row++
		row := u.f.Rows[t.Number].Clone(nil)
		changed, err := u.evalNewRow(w, t, row, true)
		if err != nil {
			u.f.Fail(err)
			return false
		}
		if u.StrictError != nil {
			return false
		}
		return u.addFound(pendingUpdate{row: row, changed: changed})
	})
	if err == nil && u.StrictError != nil {
		err = u.StrictError
	}
	if err != nil && (w.table.Transactional() || !failsAtRow(err)) {
		return err
	}
	u.StrictError, u.f.Err = nil, nil // they belong to a later row
	u.Searched = len(u.found) > 0 || looked && !u.plan.Select.Impossible()
	return cmp.Or(u.applyFound(false), err) // without transactions, the rows before the one that failed stay changed
}

// runRowByRow is runDuringScan for a statement whose stored programs can see that each row is written before the next
// one is read.
func (u *Update) runRowByRow(t *planner.Table, w *Writer) error {
	looked, err := executor.ScanForUpdate(u.f, u.plan.Select, func() bool {
		if err := u.updateRow(w, t, u.f.Rows[t.Number].Clone(nil)); err != nil {
			u.f.Fail(err)
		}
		return u.f.Err == nil
	})
	u.Searched = u.Row > 0 || looked && !u.plan.Select.Impossible()
	return err
}

// mayMoveInScan reports whether a scan could find a row again after its update, although the statement itself assigns no
// column that orders the scan.
func (w *Writer) mayMoveInScan(t *planner.Table) bool {
	order := t.PrimaryKeyColumns() // they also choose the partition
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
		return c.UpdatesToNow() || w.HasTriggers && w.TriggerAssigns(w.Source, c.Name)
	})
}

// movesToOtherPartition reports whether the statement assigns the primary key of a partitioned table.
func (u *Update) movesToOtherPartition(t *planner.Table) bool {
	return len(t.Table.Partitions) > 0 && slices.ContainsFunc(u.plan.Assignments, func(a planner.Assignment) bool {
		return slices.Contains(t.PrimaryKeyColumns(), a.Column)
	})
}

// failsAtRow reports whether an error comes from the values of a row, so that a slave meets it at the same row.
func failsAtRow(err error) bool {
	var e *errno.Error
	return errors.As(err, &e) && e.Code != errno.QueryInterrupted
}

// appendAssignments appends the assignments to one table.
func (u *Update) appendAssignments(sets []assignment, t *planner.Table) []assignment {
	for _, set := range u.plan.Assignments {
		if set.Table == t {
			sets = append(sets, assignment{column: set.Column})
		}
	}
	return slices.Clip(sets)
}
