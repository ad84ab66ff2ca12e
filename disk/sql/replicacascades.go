package sql

import (
	"errors"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/dml"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// While ALTER TABLE copies a table, the foreign keys of other sessions can still change its rows. The leader's engine
// changes the copy too. A follower gets only the changes of the table, and so repeats them in the copy that it has prepared.

// pendingBytesMax bounds the changes that wait for a copy. With more, the entry copies the table again.
const pendingBytesMax = 32 << 20

var errCannotFollow = errors.New("the copy cannot follow the changes of its table")

// pendingChanges are the changes of a table that its copy may lack.
type pendingChanges struct {
	mu    sync.Mutex
	all   []rowChange
	bytes int
}

// A rowChange has nil for the missing side of an insert or a delete.
type rowChange struct{ before, after *disk.Row }

// RowChanged implements applier.RowHost.
func (f *follower) RowChanged(source *planner.Source, before, after [][]byte) error {
	if ps := &f.replica.preparations; ps.copies.Load() > 0 {
		ps.mu.Lock()
		p := ps.find(func(w *alterWork) bool {
			return w.Create != nil && w.Step.Name == source.Name && w.Step.Schema == source.Schema
		})
		if ps.mu.Unlock(); p != nil && !p.pending.add(source.Rows.Form(), before, after) {
			p.cancel()
		}
	}
	return f.rowHost.RowChanged(source, before, after)
}

// add reports false if there are too many.
func (c *pendingChanges) add(form disk.Form, before, after [][]byte) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	clone := func(image [][]byte) *disk.Row {
		const sliceBytes = 24
		for _, v := range image {
			c.bytes += sliceBytes + len(v)
		}
		if image == nil || c.bytes > pendingBytesMax {
			return nil
		}
		return (&disk.Row{Form: form, Values: image}).Clone(nil)
	}
	c.all = append(c.all, rowChange{clone(before), clone(after)})
	if c.bytes > pendingBytesMax {
		c.all = nil
	}
	return c.bytes <= pendingBytesMax
}

func (c *pendingChanges) take() (all []rowChange, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.bytes > pendingBytesMax {
		return nil, errCannotFollow
	}
	all, c.all, c.bytes = c.all, nil, 0
	return all, nil
}

// A copyPatcher repeats changes in a copy, and keeps its sum. It finds rows by the copy's primary key, so a change that the
// copy has already does no harm.
type copyPatcher struct {
	*follower
	old, made *planner.Source
	origin    []int
	sum       *rowSum
}

func (c *copyPatcher) apply(pending *pendingChanges) error {
	changes, err := pending.take()
	if len(changes) == 0 {
		return err
	}
	t := c.made.Table
	if len(t.Indexes) == 0 || !t.Indexes[0].Unique || slices.ContainsFunc(t.Indexes[0].Parts, func(p disk.KeyPart) bool { return c.origin[p.Column] < 0 || t.Columns[p.Column].Nullable() }) {
		return errCannotFollow
	}
	w, err := c.openWriter(c.newEvalContext(c.newPlanner(nil), nil), c.made, c.made.Name, mdl.SharedWrite, false)
	for i := 0; i < len(changes) && err == nil; i++ {
		if err = firstError(c.remove(changes[i].before), c.remove(changes[i].after)); err == nil && changes[i].after != nil {
			err = c.insert(w, changes[i].after)
		}
	}
	if err != nil {
		return err
	}
	return c.txn.Commit()
}

func (c *copyPatcher) remove(image *disk.Row) error {
	row, err := c.find(image)
	if row == nil {
		return err
	}
	c.sum.remove(c.made, row)
	return c.txn.Delete(c.made.Rows, row)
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
		column := &c.old.Table.Columns[c.origin[p.Column]]
		v, t := values.FromColumn(column, image.Form, image.Values[c.origin[p.Column]], c.evalSession.Zone), values.TypeOf(column)
		part, _, err := values.Store(nil, &v, &t, &c.made.Table.Columns[p.Column], c.made.Rows.Form(), c.storeOptions())
		if err != nil || part == nil {
			return nil, errCannotFollow
		}
		key = append(key, part)
	}
	rows, err := c.txn.Scan(c.made.Rows, &disk.Scan{Index: 0, Low: key, High: key}, disk.LockExclusive)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	row, err := rows.Next()
	if row == nil {
		return nil, err
	}
	return row.Clone(nil), nil
}
