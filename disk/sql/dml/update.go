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
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// An Update executes one UPDATE of one or several tables.
type Update struct {
	*Statement
	Matched, Changed uint64 // row counts
	Searched         bool   // the tables were searched, because rows could match

	f           *eval.Context
	plan        *planner.ModifyPlan
	tables      []*planner.Table
	writers     []*Writer
	updatedRows map[rowIdentity][][]byte // current values of updated rows; nil unless a table has several aliases
	found       []pendingUpdate          // the first rows that a scan has found
	foundBytes  int
	moreFound   *spill.RowQueue // the other ones; nil: there are none
	assigned    disk.Row        // scratch for moreFound

	// The first elements of tables, writers and found, which are all that a single-row UPDATE needs.
	firstTable  [1]*planner.Table
	firstWriter [1]*Writer
	firstFound  [1]pendingUpdate
}

// A rowIdentity identifies an updated row of a table that the statement updates under several aliases.
type rowIdentity struct {
	source *planner.Source
	id     string
}

// NewUpdate prepares the execution of a plan, with one Writer per updated table.
func NewUpdate(f *eval.Context, plan *planner.ModifyPlan, tables []*planner.Table, writers []*Writer) *Update {
	u := &Update{Statement: writers[0].Statement, f: f, plan: plan}
	u.tables, u.writers = append(u.firstTable[:0], tables...), append(u.firstWriter[:0], writers...)
	u.StrictWriter = writers[0]
	f.ZeroOnOverflow = writers[0].ignore && len(plan.Select.Tables) > 1
	for i, t := range tables {
		if slices.ContainsFunc(tables[:i], func(other *planner.Table) bool { return other.Source == t.Source }) {
			u.updatedRows = map[rowIdentity][][]byte{}
		}
	}
	return u
}

// Run changes the rows that match. It finds all of them first, unless a stored program could tell the difference from
// MySQL, which changes each row before it reads the next one if that leaves the order of the scan alone.
func (u *Update) Run() (err error) {
	defer u.applyStrictError(&err)
	if len(u.plan.Select.Tables) > 1 {
		return u.runMultiTable()
	}
	t, w := u.tables[0], u.writers[0]
	w.updatesAlone = true
	if u.plan.UpdatesDuringScan() {
		return u.runDuringScan(t, w)
	}
	u.StrictWriter = nil // what is found first is found as by a SELECT
	rows := executor.CollectRows(u.f, u.plan.Select, u.tables)
	defer rows.Close()
	u.StrictWriter = w
	if u.f.Err != nil {
		return u.f.Err
	}
	u.Searched = rows.Count > 0 || rows.Searched && !u.plan.Select.Impossible()
	u.f.RowNumber = max(u.f.RowNumber, 1)
	for {
		found, err := rows.Next()
		if found == nil {
			return err
		}
		if err = u.updateRow(w, t, found[0]); err != nil {
			return err
		}
		u.f.RowNumber++ // a subquery among the values counts on
	}
}

// updateRow computes and writes the new version of a row of a single table.
func (u *Update) updateRow(w *Writer, t *planner.Table, found *disk.Row) error {
	row, err := w.reread(found)
	if row == nil {
		return err
	}
	u.Row++
	u.f.Rows[t.Number] = row
	changed, err := u.evalNewRow(w, t, row, true)
	if err != nil {
		return err
	}
	return u.applyUpdate(w, t, row, changed)
}

// applyUpdate updates one row of one table.
func (u *Update) applyUpdate(w *Writer, t *planner.Table, row, changed *disk.Row) error {
	u.Matched++
	var few [8]assignment
	sets := u.appendAssignments(few[:0], t)
	u.f.Rows[t.Number] = changed
	defer func() { u.f.Rows[t.Number] = row }()
	now, err := u.mergeEarlierChanges(w, row, changed, sets)
	if err != nil {
		return err
	}
	return u.writeRow(w, t, now, changed.Values, sets)
}

// evalNewRow computes the new version of a row. With atOnce, later assignments see the results of earlier ones.
func (u *Update) evalNewRow(w *Writer, t *planner.Table, row *disk.Row, atOnce bool) (changed *disk.Row, err error) {
	changed = &disk.Row{Form: row.Form, Values: slices.Clone(row.Values), ID: row.ID}
	if atOnce {
		u.f.Rows[t.Number] = changed
		defer func() { u.f.Rows[t.Number] = row }()
	}
	for _, set := range u.plan.Assignments {
		if set.Table != t {
			continue
		}
		if set.Value == nil {
			if changed.Values[set.Column], err = w.explicitDefault(set.Column); err != nil {
				return nil, err
			}
			continue
		}
		v := set.Value.Eval(u.f)
		if u.f.Err != nil {
			return nil, u.f.Err
		}
		if u.StrictError != nil {
			return nil, u.StrictError
		}
		if changed.Values[set.Column], err = w.convertAssigned(set.Column, changed.Values, set.Value, &v); err != nil {
			return nil, err
		}
	}
	return changed, nil
}

// mergeEarlierChanges returns the current version of a row that a cascade, or the update under another alias, may have
// changed since it was found. Its values replace those of changed that the statement does not assign.
func (u *Update) mergeEarlierChanges(w *Writer, row, changed *disk.Row, sets []assignment) (*disk.Row, error) {
	now := row
	if known := u.updatedRows[rowIdentity{w.Source, string(row.ID)}]; known != nil {
		if w.hasMoved(row.Values, known) { // its ID no longer finds it
			return nil, errno.New(errno.KeyNotFound, w.Source.Name)
		}
		now = &disk.Row{Form: row.Form, Values: known, ID: row.ID}
	}
	now, err := w.reread(now)
	if now == nil { // a cascade has changed its primary key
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
	return w.transactional && slices.ContainsFunc(w.table.Indexes, func(x disk.Index) bool {
		return x.Primary() && slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool { return !bytes.Equal(old[p.Column], now[p.Column]) })
	})
}

// writeRow writes an updated row and fires its triggers.
func (u *Update) writeRow(w *Writer, t *planner.Table, row *disk.Row, changed [][]byte, sets []assignment) error {
	if w.StrictError != nil {
		return w.StrictError
	}
	if done, err := w.beforeUpdate(row.Values, changed, sets); err != nil {
		return err
	} else if done { // unlike ON DUPLICATE KEY UPDATE, it fires the triggers of an unchanged row
		return w.fireTriggers("AFTER", "UPDATE", row.Values, changed)
	}
	if refused := u.checkViewOptions(t); refused != nil {
		if w.ignore {
			w.Warn("Warning", refused)
			u.Matched--
			return nil
		}
		return refused
	}
	err := w.update(row, changed)
	if err != nil {
		var duplicate *disk.DuplicateError
		if errors.As(err, &duplicate) {
			told := w.duplicateKeyError(duplicate, changed)
			if !w.ignore {
				return told
			}
			return nil
		}
		if w.ignore && isNoPartitionError(err) {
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
		if v := c.Where.Eval(u.f); !u.f.IsTrue(&v) {
			return errno.New(errno.ViewCheckFailed, c.View.Schema, c.View.Name)
		}
	}
	return nil
}

// beforeUpdate fires the BEFORE UPDATE triggers, and then sets the automatic timestamp, whatever they have assigned to it.
// done reports that the row is unchanged.
func (w *Writer) beforeUpdate(old, changed [][]byte, sets []assignment) (done bool, err error) {
	if w.HasTriggers {
		if err := w.fireBefore("UPDATE", old, changed); err != nil {
			return false, err
		}
	}
	if w.rowsEqual(old, changed) {
		return true, nil
	}
	w.setOnUpdateTimestamp(old, changed, sets)
	return false, nil
}
