package dml

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/point"
)

// An Update executes one UPDATE of one or several tables.
type Update struct {
	*Statement
	Matched, Changed uint64 // row counts
	Searched         bool   // the tables were searched, because rows could match

	ctx         *eval.Context
	plan        *planner.ModifyPlan
	key         *point.Key // nil unless the statement is a point write
	targets     []updateTarget
	buffersRows bool                     // all rows of a single table are found before any assignment is evaluated
	updatedRows map[rowIdentity][][]byte // current values of updated rows; nil unless a table has several aliases

	// Inline storage for the first elements of targets and of their assignments. Most statements need no more.
	firstTarget [1]updateTarget
	firstSets   [4]assignment
}

// An updateTarget is a table that an UPDATE changes.
type updateTarget struct {
	table   *planner.Table
	writer  *Writer
	sets    []assignment
	pending updateQueue

	rewrites, rewriteKnown bool // see keepUnchanged
}

// A rowIdentity identifies an updated row of a table that the statement updates under several aliases.
type rowIdentity struct {
	source *planner.Source
	id     string
}

// NewUpdate prepares the execution of a plan, with one Writer per updated table.
func (x *Execution) NewUpdate(plan *planner.ModifyPlan, key *point.Key, tables []*planner.Table, writers []*Writer) *Update {
	u, ctx := &x.update, &x.Context
	u.Statement, u.ctx, u.plan, u.key = writers[0].Statement, ctx, plan, key
	u.targets = u.firstTarget[:0]
	sets := u.firstSets[:0]
	u.StrictWriter = writers[0]
	ctx.ZeroOnOverflow = writers[0].ignore && len(plan.Select.Tables) > 1
	for i, t := range tables {
		for _, set := range plan.Assignments {
			if set.Table == t {
				sets = append(sets, assignment{set.Column, set.Value})
			}
		}
		u.targets, sets = append(u.targets, updateTarget{table: t, writer: writers[i], sets: sets}), sets[len(sets):]
		if slices.ContainsFunc(tables[:i], func(other *planner.Table) bool { return other.Source == t.Source }) {
			u.updatedRows = map[rowIdentity][][]byte{}
		}
	}
	return u
}

// Run updates the matching rows. It finds all of them first, unless a stored program could observe the difference. MySQL
// updates each row before it reads the next, provided that the update does not affect the scan order.
func (u *Update) Run() (err error) {
	defer u.applyStrictError(&err)
	if len(u.plan.Select.Tables) > 1 {
		return u.runMultiTable()
	}
	t, w := &u.targets[0], u.targets[0].writer
	w.updatesAlone = true
	switch row, err := w.lockByKey(u.key); {
	case err != nil:
		return err
	case row != nil:
		return u.updateLocked(t, row)
	case !u.plan.UpdatesDuringScan():
	case !w.runsPrograms():
		return u.runDuringScan(t)
	case !w.mayMoveInScan(t.table) && !u.movesToOtherPartition(t.table):
		return u.runRowByRow(t)
	}
	u.buffersRows = true
	if !w.EvalSession.Personality.RejectsInvalidValues() {
		u.StrictWriter = nil // the search phase evaluates expressions as a SELECT does
	}
	rows := executor.CollectRows(u.ctx, u.plan.Select, u.plan.Select.Tables)
	defer rows.Close()
	u.StrictWriter = w
	if u.ctx.Err != nil {
		return u.ctx.Err
	}
	u.Searched = rows.Count > 0 || rows.Searched && !u.plan.Select.Impossible()
	u.ctx.RowNumber = max(u.ctx.RowNumber, 1)
	for {
		found, err := rows.Next()
		if found == nil {
			return err
		}
		if err = u.updateRow(t, found[0]); err != nil {
			return err
		}
		u.ctx.RowNumber++ // a subquery among the values continues the row numbering
	}
}

// updateRow computes and writes the new version of a row of a single table.
func (u *Update) updateRow(t *updateTarget, found *disk.Row) error {
	row, err := t.writer.reread(found)
	if row == nil {
		return err
	}
	u.Row++
	u.ctx.Rows[t.table.Number] = row
	changed, err := u.evalNewRow(t, row, true)
	if err != nil {
		return err
	}
	return u.applyUpdate(t, row, changed)
}

// applyPending writes the queued updates of a table.
func (u *Update) applyPending(t *updateTarget) error {
	for {
		one, err := t.pending.next(t.sets)
		if one.row == nil {
			return err
		}
		u.restoreJoinedRows(one.joined)
		if err := u.applyUpdate(t, one.row, one.changed); err != nil {
			return err
		}
	}
}

// applyUpdate updates one row of one table.
func (u *Update) applyUpdate(t *updateTarget, row, changed *disk.Row) error {
	u.Matched++
	u.ctx.Rows[t.table.Number] = changed
	defer func() { u.ctx.Rows[t.table.Number] = row }()
	now, err := u.mergeEarlierChanges(t.writer, row, changed, t.sets)
	if err != nil {
		return err
	}
	return u.writeRow(t, now, changed.Values)
}

// evalNewRow computes the new version of a row. With inOrder, later assignments see the results of earlier ones.
func (u *Update) evalNewRow(t *updateTarget, row *disk.Row, inOrder bool) (*disk.Row, error) {
	changed := &disk.Row{Form: row.Form, Values: slices.Clone(row.Values), ID: row.ID}
	if inOrder {
		u.ctx.Rows[t.table.Number] = changed
		defer func() { u.ctx.Rows[t.table.Number] = row }()
	}
	return changed, t.writer.assign(changed.Values, t.sets)
}

// assign evaluates assignments and stores their values in an existing row. As in MySQL, if a column rejects its value,
// later expressions are still evaluated for their side effects, such as LAST_INSERT_ID(id). However, the later expressions
// are skipped if they may run a stored function, and always in MySQL 8.
func (w *Writer) assign(row [][]byte, sets []assignment) (refused error) {
	for _, set := range sets {
		var value []byte
		var err error
		if set.value == nil {
			value, err = w.explicitDefault(set.column, row)
		} else if v := set.value.Eval(w.ctx); w.ctx.Err != nil {
			if !failsAtRow(w.ctx.Err) { // a deadlock must not be hidden
				return w.ctx.Err
			}
			return cmp.Or(refused, w.ctx.Err)
		} else if w.StrictError != nil {
			err = w.StrictError
		} else {
			value, err = w.convertAssigned(set.column, row, set.value, &v)
		}
		if err == nil {
			row[set.column] = value
		} else if refused = cmp.Or(refused, err); w.CallsFunction() || w.EvalSession.Personality.RejectsInvalidValues() {
			break
		}
	}
	return refused
}

// mergeEarlierChanges returns the current version of a row. A cascade, or the update under another alias, may have
// modified the row since it was found. In the row `changed`, the columns that the statement does not assign receive
// their current values.
func (u *Update) mergeEarlierChanges(w *Writer, row, changed *disk.Row, sets []assignment) (*disk.Row, error) {
	now := row
	if known := u.updatedRows[rowIdentity{w.Source, string(row.ID)}]; known != nil {
		if w.hasMoved(row.Values, known) { // the row's old ID is no longer valid
			return nil, errno.New(errno.KeyNotFound, w.Source.Name)
		}
		now = &disk.Row{Form: row.Form, Values: known, ID: row.ID}
	}
	now, err := w.reread(now)
	if now == nil { // a cascade has changed the row's primary key
		return nil, cmp.Or(err, error(errno.New(errno.KeyNotFound, w.Source.Name)))
	}
	if now != row {
		merged := slices.Clone(now.Values)
		for _, set := range sets {
			merged[set.column] = changed.Values[set.column]
		}
		changed.Values = merged
	}
	return now, nil
}

// hasMoved reports whether an update has taken a row to another partition, or to another place in InnoDB's clustered index.
func (w *Writer) hasMoved(old, now [][]byte) bool {
	if parts, ok := w.Source.Rows.(disk.PartLocator); ok && !parts.InSamePart(old, now) {
		return true
	}
	at := w.table.KeyIndex()
	return w.transactional && at >= 0 &&
		slices.ContainsFunc(w.table.Indexes[at].Parts, func(p disk.KeyPart) bool { return !bytes.Equal(old[p.Column], now[p.Column]) })
}

// writeRow writes an updated row and fires its triggers.
func (u *Update) writeRow(t *updateTarget, row *disk.Row, changed [][]byte) error {
	w := t.writer
	if w.StrictError != nil {
		return w.StrictError
	}
	if err := w.checkKilled(); err != nil {
		return err
	}
	if done, err := w.beforeUpdate(row.Values, changed, t.sets); err != nil {
		return err
	} else if done || w.HasTriggers && w.transactional && w.rowsEqual(row.Values, changed) { // InnoDB notices if the automatic timestamp undoes a trigger's change
		// Unlike ON DUPLICATE KEY UPDATE, UPDATE fires the triggers for an unchanged row.
		if err := u.keepUnchanged(t, row); err != nil {
			return err
		}
		return w.fireTriggers("AFTER", "UPDATE", row.Values, changed)
	}
	if refused := u.checkViewOptions(t.table); refused != nil {
		if u.ctx.Err != nil {
			return u.ctx.Err
		}
		if w.ignore {
			w.Warn("Warning", refused)
			u.Matched--
			return nil
		}
		return refused
	}
	if ok, err := w.satisfiesChecks(changed); !ok {
		return err
	}
	err := w.update(row, changed)
	if err != nil {
		if duplicate, ok := errors.AsType[*disk.DuplicateError](err); ok {
			sqlErr := w.duplicateKeyError(duplicate, changed)
			if !w.ignore {
				return sqlErr
			}
			w.warnOfDuplicate(duplicate, changed)
			return nil
		}
		if w.ignore && (w.skipsMisplaced(err) || w.skipsOrphan(err)) {
			return nil
		}
		return err
	}
	u.Changed++
	if u.updatedRows != nil {
		u.updatedRows[rowIdentity{w.Source, string(row.ID)}] = (&disk.Row{Values: changed}).Clone(nil).Values
	}
	return w.fireTriggers("AFTER", "UPDATE", row.Values, changed)
}

// checkViewOptions returns the error for a row that violates the CHECK OPTION of the view through which it is updated.
func (u *Update) checkViewOptions(t *planner.Table) *errno.Error {
	for _, c := range u.plan.Checks {
		if !c.AppliesTo(t) {
			continue
		}
		if v := c.Where.Eval(u.ctx); u.ctx.Err != nil || !u.ctx.IsTrue(&v) {
			return errno.New(errno.ViewCheckFailed, c.View.Schema, c.View.Name)
		}
	}
	return nil
}

// beforeUpdate fires the BEFORE UPDATE triggers, and sets the automatic timestamp and the generated columns.
// The result `done` reports that the row is unchanged.
func (w *Writer) beforeUpdate(old, changed [][]byte, sets []assignment) (done bool, err error) {
	stampsFirst := w.HasTriggers && w.EvalSession.Personality.StampsBeforeTriggers()
	if stampsFirst && !w.isUnchanged(old, changed) {
		w.setOnUpdateTimestamp(old, changed, sets)
	}
	if w.HasTriggers {
		if err := w.fireBefore("UPDATE", old, changed, nil); err != nil {
			return false, err
		}
		w.restoreGenerated(old, changed)
	}
	if w.isUnchanged(old, changed) {
		if w.rowsEqual(old, changed) {
			return true, nil
		}
		if err := w.generate(changed); err != nil || w.isUnchanged(old, changed) { // a generated column can tell 1 from 1.0
			return err == nil, err
		}
	}
	if !stampsFirst {
		w.setOnUpdateTimestamp(old, changed, sets)
	}
	return false, w.generate(changed)
}
