package sql

import (
	"errors"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql/dml"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// While ALTER TABLE copies a table, cascades can still change its rows, and so can any statement during an onlineCopy. The
// leader changes the copy too. A follower receives only the changes to the original table, so it must repeat
// them in its prepared copy.

var errCannotFollow = errors.New("the table's changes cannot be applied to its copy")

// RowChanged implements applier.RowHost.
func (f *follower) RowChanged(source *planner.Source, before, after [][]byte) error {
	if ps := &f.replica.preparations; ps.copies.Load() > 0 {
		ps.mu.Lock()
		p := ps.find(func(w *alterWork) bool {
			return w.Create != nil && w.Step.Name == source.Name && w.Step.Schema == source.Schema
		})
		if ps.mu.Unlock(); p != nil && p.pending.add(before, after) != nil {
			p.cancel()
		}
	}
	return f.rowHost.RowChanged(source, before, after)
}

// A copyPatcher applies changes to a copy, and maintains the copy's checksum. It finds rows by the copy's primary key,
// which makes the changes idempotent. Without such a key, it scans for rows by their values. A change that is applied
// twice then makes the checksum differ from the leader's, and the table is copied again when the entry is applied.
type copyPatcher struct {
	*follower
	old, made *planner.Source
	origin    []int
	sum       *rowSum
}

func (c *copyPatcher) apply(pending *pendingChanges) (err error) {
	changed := false
	for more := true; more; {
		if isClosed(c.session.evalSession.Killed) {
			return disk.ErrKilled
		}
		var changes []rowChange
		if changes, more, err = pending.take(c.old.Rows.Form()); len(changes) > 0 {
			changed, err = true, c.commitBatch(changes)
		}
		if err != nil {
			return err
		}
	}
	if !changed || c.hasKey() {
		return nil
	}
	sum, err := c.session.schemaChange().sumCopy(c.made)
	if err == nil {
		*c.sum = *sum
	}
	return err
}

func (c *copyPatcher) commitBatch(changes []rowChange) error {
	w, err := c.session.openWriter(c.session.newEvalContext(c.session.newPlanner(nil), nil), c.made, c.made.Name, mdl.SharedWrite, false)
	if err == nil && !c.hasKey() {
		changes, err = nil, c.applyByValues(w, changes)
	}
	for i := 0; i < len(changes) && err == nil; i++ {
		if err = firstError(c.remove(changes[i].before), c.remove(changes[i].after)); err == nil && changes[i].after != nil {
			err = c.insert(w, changes[i].after)
		}
	}
	if err != nil {
		return err
	}
	return c.session.txn.Commit()
}

// hasKey reports whether the copy has a primary key that consists of columns of the original table.
func (c *copyPatcher) hasKey() bool {
	t := c.made.Table
	return len(t.Indexes) > 0 && t.Indexes[0].Unique &&
		!slices.ContainsFunc(t.Indexes[0].Parts, func(p disk.KeyPart) bool { return c.origin[p.Column] < 0 || t.Columns[p.Column].Nullable() })
}

// applyByValues applies the net effect of the changes as deletes and inserts.
func (c *copyPatcher) applyByValues(w *dml.Writer, changes []rowChange) error {
	surplus, images := map[string]int{}, map[string]*disk.Row{}
	count := func(image *disk.Row, by int) (err error) {
		if image == nil {
			return nil
		}
		row := make([][]byte, len(c.origin))
		for i := 0; i < len(row) && err == nil; i++ {
			row[i], err = c.convert(image, i)
		}
		key := c.encode(row)
		surplus[key], images[key] = surplus[key]+by, image
		return err
	}
	for _, change := range changes {
		if err := firstError(count(change.before, 1), count(change.after, -1)); err != nil {
			return err
		}
	}
	unwanted, err := c.findSurplus(surplus)
	for i := 0; i < len(unwanted) && err == nil; i++ {
		err = c.session.txn.Delete(c.made.Rows, unwanted[i])
	}
	for key, n := range surplus {
		for ; n < 0 && err == nil; n++ {
			err = w.CopyRow(c.old, images[key], c.origin)
		}
	}
	return err
}

// findSurplus returns the rows to delete from the copy. `surplus` holds the number of excess duplicates of each row,
// and is decremented for each row found.
func (c *copyPatcher) findSurplus(surplus map[string]int) (found []*disk.Row, err error) {
	rows, err := c.session.txn.Scan(c.made.Rows, &disk.Scan{Index: -1, WithIDs: true}, disk.LockNone)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for !isClosed(c.session.evalSession.Killed) {
		row, err := rows.Next()
		if row == nil {
			return found, err
		}
		if key := c.encode(row.Values); surplus[key] > 0 {
			surplus[key]--
			found = append(found, row.Clone(nil))
		}
	}
	return nil, disk.ErrKilled
}

// encode returns equal strings for rows of the copy that were made from equal values.
func (c *copyPatcher) encode(row [][]byte) string {
	var b []byte
	for i, value := range row {
		if value == nil || c.origin[i] < 0 {
			b = append(b, 0)
		} else {
			b = binlog.AppendValue(append(b, 1), &c.made.Table.Columns[i], c.made.Rows.Form(), value)
		}
	}
	return string(b)
}

// convert returns the value of one of the copy's columns for a row image, or nil.
func (c *copyPatcher) convert(image *disk.Row, column int) ([]byte, error) {
	from := c.origin[column]
	if from < 0 {
		return nil, nil
	}
	old := &c.old.Table.Columns[from]
	v, t := values.FromColumn(old, image.Form, image.Values[from], c.session.evalSession.Zone), values.TypeOf(old)
	value, _, err := values.Store(nil, &v, &t, &c.made.Table.Columns[column], c.made.Rows.Form(), c.session.storeOptions())
	if err != nil {
		return nil, errCannotFollow
	}
	return value, nil
}

func (c *copyPatcher) remove(image *disk.Row) error {
	row, err := c.find(image)
	if row == nil {
		return err
	}
	c.sum.remove(c.made, row)
	return c.session.txn.Delete(c.made.Rows, row)
}

func (c *copyPatcher) insert(w *dml.Writer, image *disk.Row) error {
	if err := w.CopyRow(c.old, image, c.origin); err != nil {
		return err
	}
	row, err := c.find(image)
	if row == nil {
		return firstError(err, errCannotFollow)
	}
	c.sum.add(c.made, row)
	return nil
}

// find returns the row of the copy that was made from an image, or nil.
func (c *copyPatcher) find(image *disk.Row) (*disk.Row, error) {
	if image == nil {
		return nil, nil
	}
	var key [][]byte
	for _, p := range c.made.Table.Indexes[0].Parts {
		part, err := c.convert(image, p.Column)
		if err != nil || part == nil {
			return nil, errCannotFollow
		}
		key = append(key, part)
	}
	return c.session.schemaChange().lockCopiedRow(c.made, key)
}
