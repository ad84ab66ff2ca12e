package dml

import (
	"cmp"
	"errors"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/point"
)

// A Delete executes one DELETE from one or several tables.
type Delete struct {
	Context *eval.Context
	Plan    *planner.ModifyPlan
	Key     *point.Key // nil unless the statement is a point write
	Tables  []*planner.Table
	Writers []*Writer       // one for each table
	Ignored func(err error) // receives the errors that IGNORE turns into warnings

	Unconditional bool // the statement has neither WHERE nor LIMIT

	Deleted uint64 // the row count

	seen              *spill.Set // rows already seen; a join may find a row several times and under several aliases
	vanished, refused bool       // vanished: a found row was already deleted; refused: IGNORE has skipped a row
}

// Run deletes the matching rows. If a cascade removes a row after it was found, that row does not count towards LIMIT,
// so Run repeats the search.
func (d *Delete) Run() (err error) {
	if w := d.Writers[0]; w.EvalSession.Personality.RejectsInvalidValues() {
		w.StrictWriter = w
		defer w.applyStrictError(&err)
	}
	err = d.findAndDelete()
	for before := uint64(0); err == nil && d.Plan.Select.Limit != nil && d.vanished && !d.refused && d.Deleted > before; {
		d.vanished, before = false, d.Deleted
		err = d.deleteDuringScan()
	}
	if err == nil && d.Unconditional && d.Deleted > 0 {
		if r, ok := d.Writers[0].Source.Rows.(disk.RowOrderResetter); ok {
			err = r.ResetRowOrder()
		}
	}
	return err
}

func (d *Delete) deleteDuringScan() error {
	ctx := d.Context
	return executor.ScanForDelete(ctx, d.Plan.Select, d.Deleted, d.Writers[0].reread, func() bool {
		if err := d.deleteRow(d.Writers[0], ctx.Rows[d.Tables[0].Number].Clone(nil)); err != nil {
			ctx.Fail(err)
		}
		return ctx.Err == nil
	})
}

// findAndDelete finds all rows before it deletes any, unless a stored program could observe the difference. MySQL
// deletes each row of a single table before it reads the next one.
func (d *Delete) findAndDelete() error {
	if row, err := d.Writers[0].lockByKey(d.Key); err != nil {
		return err
	} else if row != nil {
		return d.deleteRow(d.Writers[0], row)
	}
	ctx, sel := d.Context, d.Plan.Select
	if len(sel.Tables) == 1 && d.Writers[0].runsPrograms() {
		return d.deleteDuringScan()
	}
	rows := executor.CollectRows(ctx, sel, d.Tables)
	defer rows.Close()
	searchErr := ctx.Err
	if searchErr != nil && !failsAtRow(searchErr) { // an earlier strict error must not hide a deadlock
		return searchErr
	}
	if err := d.Writers[0].StrictError; err != nil {
		return err
	}
	return cmp.Or(d.deleteFound(rows), searchErr) // without transactions, the rows before the one that failed stay deleted
}

// deleteFound deletes the found rows table by table, as MySQL does, so that children are deleted before their parent.
// If no table order achieves that, deleteFound retries the deletions that a foreign key prevented.
func (d *Delete) deleteFound(rows *executor.FoundRows) error {
	if len(d.Plan.Select.Tables) > 1 {
		d.seen = spill.NewSet(expressions.SpillSpace(d.Context))
		defer d.seen.Close()
	}
	if len(d.Tables) == 1 {
		return d.deleteFrom(0, rows, nil, nil)
	}
	order, err := d.tableOrder()
	refused := &executor.FoundRows{}
	defer refused.Close()
	for n := 0; n < len(order) && err == nil; n++ {
		var again *executor.FoundRows
		if n < len(order)-1 {
			again = &executor.FoundRows{}
			defer again.Close()
		}
		err, rows = d.deleteFrom(order[n], rows, again, refused), again
	}
	if err != nil {
		return err
	}
	return d.retry(refused, len(d.Tables)-1)
}

// deleteFrom deletes the found rows of one table. If the parameter `again` is not nil, the found rows of the other
// tables are added to it.
func (d *Delete) deleteFrom(table int, rows, again, refused *executor.FoundRows) error {
	firstAlias := slices.IndexFunc(d.Tables, func(t *planner.Table) bool { return t.Source == d.Tables[table].Source })
	for {
		found, err := rows.Next()
		if found == nil {
			return err
		}
		row := found[table]
		first := row != nil
		if found[table] = nil; again != nil {
			err = again.Add(d.Context, found)
		}
		if first && d.seen != nil && err == nil {
			first, err = d.seen.Add(firstAlias, row.ID)
		}
		if first && err == nil {
			err = d.deleteOrPostpone(table, row, refused)
		}
		if err != nil {
			return err
		}
	}
}

// deleteOrPostpone deletes a row. If a foreign key prevents the deletion and `refused` is not nil, the row is added to
// `refused`.
func (d *Delete) deleteOrPostpone(table int, row *disk.Row, refused *executor.FoundRows) error {
	w := d.Writers[table]
	err := d.deleteRow(w, row)
	if refused == nil || w.HasTriggers || !errors.Is(err, disk.ErrForeignKey) { // a trigger must not run twice
		return err
	}
	alone := make([]*disk.Row, len(d.Tables))
	alone[table] = row
	return refused.Add(d.Context, alone)
}

// retry tries again to delete the rows whose deletion a foreign key prevented. It makes at most `tries` attempts.
func (d *Delete) retry(rows *executor.FoundRows, tries int) error {
	var refused *executor.FoundRows
	if tries > 1 {
		refused = &executor.FoundRows{}
		defer refused.Close()
	}
	for {
		found, err := rows.Next()
		if found == nil && err == nil && refused != nil {
			return d.retry(refused, tries-1)
		} else if found == nil {
			return err
		}
		table := slices.IndexFunc(found, func(row *disk.Row) bool { return row != nil })
		if err = d.deleteOrPostpone(table, found[table], refused); err != nil {
			return err
		}
	}
}

// tableOrder returns the positions of the tables in the order of FROM. However, a child table precedes its parent if
// the child's foreign key would prevent deletions from the parent, or if a cascade would bypass the child's DELETE
// triggers. In MySQL the order depends on the plan.
func (d *Delete) tableOrder() (order []int, err error) {
	left, keys := make([]int, len(d.Tables)), make([][]disk.ForeignKey, len(d.Tables))
	for i, t := range d.Tables {
		left[i] = i
		if describer, ok := t.Source.Rows.(disk.Describer); ok && t.Table.Transactional() {
			details, err := describer.Details()
			if err != nil {
				return nil, err
			}
			keys[i] = details.ForeignKeys
		}
	}
	isFree := func(parent int) bool {
		p := d.Tables[parent].Source
		return !slices.ContainsFunc(left, func(child int) bool {
			w := d.Writers[child]
			triggered := w.HasTriggers && w.EvalSession.Personality.DeletesTriggeredChildrenFirst() && w.HasDeleteTrigger(w.Source)
			return w.Source != p && slices.ContainsFunc(keys[child], func(k disk.ForeignKey) bool {
				return k.Schema == p.Schema && k.Table == p.Name && (triggered || !disk.Cascades(k.OnDelete))
			})
		})
	}
	slices.SortFunc(left, func(a, b int) int { return cmp.Compare(d.Tables[a].Number, d.Tables[b].Number) })
	for len(left) > 0 {
		next := max(slices.IndexFunc(left, isFree), 0)
		order = append(order, left[next])
		left = slices.Delete(left, next, next+1)
	}
	return order, nil
}

func (d *Delete) deleteRow(w *Writer, row *disk.Row) error {
	if err := w.checkKilled(); err != nil {
		return err
	}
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

// deleteRow deletes a row and fires its triggers. The result `deleted` is false if the statement has removed the row
// already, through a cascade or under another alias.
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
	case w.HasTriggers: // the triggers have already run under the other alias
		if err = w.Transaction.Undo(before); !errors.Is(err, disk.ErrNotUndone) {
			return false, err
		}
	}
	return false, nil
}
