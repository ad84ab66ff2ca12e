package applier

import (
	"errors"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql/computed"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/txn"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A rowWriter applies the row events of one statement to their tables. It fires no triggers: the master has logged
// their effects.
type rowWriter struct {
	*RowApplier
	txn        *txn.Txn
	idempotent bool // slave_exec_mode is IDEMPOTENT
	targets    []target
	*target    // the table of the current event

	raw, before, after, changed [][]byte // raw has one value per master column; the others have one per local column
	memory                      []byte   // backing memory for the before and after rows
	partial                     []int    // the columns of the after row that hold lists of JSON changes
	key                         [][]byte
	encoded, other              []byte
}

// A target is one of our tables, matched with a table map.
type target struct {
	mapped   *mappedTable
	source   *planner.Source
	table    *disk.Table
	form     disk.Form
	shared   int  // the number of leading columns that both servers have
	converts bool // some of the shared columns differ in type
	repeats  bool // the changes to this table may have been applied before a crash
	checked  bool // RowOptions.Checks
	search

	announced      bool // see announce
	hasExpressions bool
	evaluator      *computed.Evaluator // see computeMissing
}

func (w *rowWriter) begin(r *RowApplier) {
	clear(w.targets)
	w.RowApplier, w.txn, w.targets, w.target = r, r.host.Txn(), w.targets[:0], nil
	w.idempotent = r.options.Variables.Number("slave_exec_mode") != 0
}

// switchTo makes a mapped table the current one, and reports whether it is open.
func (w *rowWriter) switchTo(m *mappedTable) bool {
	for i := range w.targets {
		if w.target = &w.targets[i]; w.mapped == m {
			return true
		}
	}
	return false
}

// open makes a mapped table the current one, and opens it if necessary.
func (w *rowWriter) open(m *mappedTable) error {
	if w.switchTo(m) {
		return nil
	}
	source, err := w.host.OpenForRows(m.Schema, m.Name)
	if err != nil {
		return err
	}
	t := target{mapped: m, source: source, table: source.Table, form: source.Rows.Form(), shared: min(len(m.Columns), len(source.Table.Columns))}
	for w.options.Foreign && t.table.Columns[t.shared-1].Functional { // the master has further columns
		t.shared--
	}
	if err := checkGeneratedKey(m, t.table); err != nil {
		return err
	}
	t.repeats = w.applier != nil && w.applier.inDoubt() && !t.table.Transactional()
	t.hasExpressions = t.table.HasExpressions()
	t.checked = w.options.Checks != nil && w.options.Checks(t.table)
	if t.converts, err = checkColumns(m, t.table, w.options.Variables.Number("slave_type_conversions")); err != nil {
		return err
	}
	w.targets = append(w.targets, t)
	w.target = &w.targets[len(w.targets)-1]
	return nil
}

// announce tells the host of the statement's first change of the current table. Until then, a statement that meets a
// lock conflict in InnoDB can be repeated, even if it goes on to a MyISAM table.
func (w *rowWriter) announce() (err error) {
	if !w.announced {
		err = w.host.BeforeRows(w.source)
		w.announced = err == nil
	}
	return err
}

// checkRepeatable refuses an event for the current table that may have been applied before, and could then apply twice.
func (w *rowWriter) checkRepeatable(e *rowEvent) error {
	if w.repeats && w.table.KeyIndex() < 0 {
		return w.applier.refuseInDoubt("a change of the table " + w.table.String() + ", which has no primary key")
	}
	if w.repeats && e.Partial {
		return w.applier.refuseInDoubt("a partial JSON update of the table " + w.table.String())
	}
	return nil
}

// applyEvent applies the first of the given events. The other events are the rest of the same statement.
func (w *rowWriter) applyEvent(events []rowEvent) error {
	e := &events[0]
	for images := e.Images; ; {
		rest, err := w.readChange(e, images)
		if err != nil {
			return err
		}
		if err = w.applyChange(events, images); err != nil && !w.ignores(err) {
			return err
		}
		if images = rest; len(images) == 0 {
			return nil
		}
	}
}

// The method `ignores` reports whether a row that failed is skipped.
func (w *rowWriter) ignores(err error) bool {
	switch w.host.MySQLError(err).Code {
	case errno.KeyNotFound, errno.DupEntry, errno.NoReferencedRow2, errno.RowIsReferenced2:
		if w.idempotent || w.repeats {
			return true
		}
	}
	return w.skips(err)
}

// readChange decodes the images of one row into w.before and w.after.
func (w *rowWriter) readChange(e *rowEvent, images []byte) (rest []byte, err error) {
	w.memory, rest = w.memory[:0], images
	if e.Type != binlog.WriteRowsEvent {
		w.before, rest, err = w.readImage(w.before, rest, e.Before)
	}
	if w.partial = w.partial[:0]; e.Partial && err == nil {
		w.partial, rest, err = w.mapped.ReadPartialColumns(w.partial, rest)
	}
	if e.Type != binlog.DeleteRowsEvent && err == nil {
		w.after, rest, err = w.readImage(w.after, rest, e.After)
	}
	if err != nil || len(rest) == len(images) && len(rest) > 0 {
		return nil, errno.New(errno.SlaveCorruptEvent)
	}
	return rest, nil
}

// readImage decodes one image into a row of our table, in which absent columns are nil.
func (w *rowWriter) readImage(row [][]byte, images []byte, present binlog.Bitmap) (_ [][]byte, rest []byte, err error) {
	w.raw, row = resized(w.raw, len(w.mapped.Columns)), resized(row, len(w.table.Columns))
	if rest, err = w.mapped.ReadRow(images, present, w.raw); err != nil {
		return row, nil, err
	}
	if w.memory == nil {
		w.memory = make([]byte, 0, 256) // a non-nil buffer keeps empty values distinct from NULL
	}
	for i, value := range w.raw[:w.shared] {
		c, start := &w.table.Columns[i], len(w.memory)
		switch from := w.mapped.Columns[i]; {
		case value == nil && (c.Nullable() || !present.Has(i)):
			continue
		case value == nil:
			w.memory = w.appendDefault(w.memory, c)
		case w.converts && !sameType(from, binlog.TypeOf(c)):
			if w.memory, err = appendConverted(w.memory, from, value, c, w.form); err != nil {
				return row, nil, err
			}
		case c.Type.IsBlob():
			row[i] = value
			continue
		default:
			w.memory = binlog.AppendStored(w.memory, c, w.form, value)
		}
		row[i] = slices.Clip(w.memory[start:])
	}
	return row, rest, nil
}

// resized returns a row of n NULLs.
func resized(row [][]byte, n int) [][]byte {
	row = slices.Grow(row[:0], n)[:n]
	clear(row)
	return row
}

// appendDefault appends the default of a column whose default is not NULL.
func (w *rowWriter) appendDefault(dst []byte, c *disk.Column) []byte {
	var scratch [8]byte
	return binlog.AppendStored(dst, c, w.form, c.FromRow(w.table.Defaults, scratch[:0]))
}

// The method `has` reports whether a local column is included in images with the column bitmap `present`.
func (w *rowWriter) has(present binlog.Bitmap, column int) bool {
	return column < w.shared && present.Has(column)
}

// applyChange applies the row that readChange has decoded from the beginning of the slice `images`.
func (w *rowWriter) applyChange(events []rowEvent, images []byte) error {
	e := &events[0]
	if w.checked {
		return w.applyChecked(events, images)
	}
	if e.Type == binlog.WriteRowsEvent {
		return w.insertAfter(e)
	}
	row, err := w.findRow(events, images)
	if row != nil && w.options.Differs != nil && w.differs(row, e.Before) {
		w.options.Differs(w.table)
	}
	switch {
	case err != nil:
		return err
	case w.repeats && e.Type == binlog.UpdateRowsEvent && row == nil: // later changes may have moved or deleted the row
		return w.insertAfter(e)
	case row == nil:
		return errno.New(errno.KeyNotFound, w.table.Name)
	case e.Type == binlog.DeleteRowsEvent:
		return w.delete(row)
	}
	if err := w.completeDocuments(row.Values); err != nil {
		return err
	}
	w.changed = append(w.changed[:0], row.Values...)
	for i := range w.shared {
		if e.After.Has(i) {
			w.changed[i] = w.after[i]
		}
	}
	if err = w.computeMissing(e, w.changed, false); err != nil {
		return err
	}
	w.noteWritten(w.changed)
	err = w.update(row, w.changed)
	if w.repeats && errors.Is(err, disk.ErrDuplicate) {
		if err = w.delete(row); err == nil {
			err = w.replace(w.changed, e.After)
		}
	}
	return w.describeDuplicate(err, w.changed)
}

// insertAfter inserts the after image.
func (w *rowWriter) insertAfter(e *rowEvent) error {
	if err := w.completeAfter(e); err != nil {
		return err
	}
	if w.idempotent || w.repeats {
		return w.replace(w.after, e.After)
	}
	return w.describeDuplicate(w.insert(w.after), w.after)
}

// completeAfter fills in defaults for the columns that are missing from the after image.
func (w *rowWriter) completeAfter(e *rowEvent) error {
	for i := range w.table.Columns {
		c := &w.table.Columns[i]
		var scratch [8]byte
		switch {
		case c.Check == disk.CheckAutoIncrement:
			if err := w.applyAutoIncrement(i, w.has(e.After, i)); err != nil {
				return err
			}
		case w.has(e.After, i):
		case c.Check == disk.CheckTimestampInsert || c.Check == disk.CheckTimestampAlways:
			w.after[i] = values.AppendNow(nil, c, w.form, time.Unix(int64(e.header.Timestamp), 0))
		case c.FromRow(w.table.Defaults, scratch[:0]) != nil:
			w.after[i] = w.appendDefault([]byte{}, c)
		}
	}
	err := w.computeMissing(e, w.after, true)
	w.noteWritten(w.after)
	return err
}

// applyAutoIncrement moves the table's counter past the master's value, or generates a value if the master logged none.
func (w *rowWriter) applyAutoIncrement(column int, logged bool) error {
	c := &w.table.Columns[column]
	counter, ok := w.source.Rows.(disk.AutoIncrementer)
	if !ok {
		return errno.New(errno.AutoincReadFailed)
	}
	if !logged {
		n, err := counter.Reserve(1, 1, 1)
		if err != nil {
			return err
		}
		v := values.OfUint(n)
		if w.after[column], _, err = values.Store(nil, &v, &unsignedType, c, w.form, storeOptions); err != nil {
			return err
		}
	}
	if v := values.FromColumn(c, w.form, w.after[column], time.UTC); !v.IsNull() && (c.Unsigned() || v.Int() > 0) {
		counter.AdvancePast(v.Uint())
	}
	return nil
}

// replace inserts a row, or overwrites the rows that have one of its keys. When it overwrites, columns missing from the
// bitmap `logged` keep their values.
func (w *rowWriter) replace(row [][]byte, logged binlog.Bitmap) error {
	for {
		var duplicate *disk.DuplicateError
		err := w.insert(row)
		if !errors.As(err, &duplicate) {
			return err
		}
		old, _, err := w.lookUp(duplicate.Index, row, nil)
		if err != nil || old == nil {
			return errors.Join(err, errno.New(errno.KeyNotFound, w.table.Name))
		}
		merged := slices.Clone(row)
		for i := range merged {
			if !w.has(logged, i) {
				merged[i] = old.Values[i]
			}
		}
		err = w.update(old, merged) // unlike a delete, an update keeps the row's children
		if err == nil || !errors.Is(err, disk.ErrDuplicate) && w.host.MySQLError(err).Code != errno.RowIsReferenced2 {
			return err
		}
		if err = w.delete(old); err != nil {
			return err
		}
	}
}

func (w *rowWriter) describeDuplicate(err error, row [][]byte) error {
	if err == nil {
		return nil
	}
	var duplicate *disk.DuplicateError
	if !errors.As(err, &duplicate) {
		return err
	}
	x := &w.table.Indexes[duplicate.Index]
	return errno.New(errno.DupEntry, values.AppendKey(nil, w.table, x, w.form, row, time.Local), x.Name)
}

func (w *rowWriter) insert(row [][]byte) error {
	if err := w.txn.Insert(w.source.Rows, row); err != nil {
		return err
	}
	return w.host.RowChanged(w.source, nil, row)
}

func (w *rowWriter) update(old *disk.Row, row [][]byte) error {
	if err := w.txn.Update(w.source.Rows, old, row); err != nil {
		return err
	}
	return w.host.RowChanged(w.source, old.Values, row)
}

func (w *rowWriter) delete(old *disk.Row) error {
	if err := w.txn.Delete(w.source.Rows, old); errors.Is(err, disk.ErrNoRow) { // a cascade has deleted the row since the scan
		return errno.New(errno.KeyNotFound, w.table.Name)
	} else if err != nil {
		return err
	}
	return w.host.RowChanged(w.source, old.Values, nil)
}
