package innodb

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/internal/memlimit"
)

// A foreignKeyMap holds all foreign keys, by the paths of their child and parent tables.
type foreignKeyMap struct {
	byChild  map[string][]disk.ForeignKey
	byParent map[string][]reference
	states   sync.Map // path to *tableState; a cache that spares the writers Engine.mu
}

// A reference is a foreign key together with its child table.
type reference struct {
	table   string // the child table's path
	key     disk.ForeignKey
	created int // from Engine.foreignKeyOrder
}

// id returns the foreign key's name in the dictionary.
func (r *reference) id() string { return path.Dir(r.table) + "/" + r.key.Name }

// foreignKeys returns all foreign keys as of the last DDL. The latch must not be held.
func (e *Engine) foreignKeys() (*foreignKeyMap, error) {
	if f := e.foreignKeyCache.Load(); f != nil {
		return f, nil
	}
	// DDL commits and clears the cache under the exclusive latch. Without the shared latch, keys read before that
	// commit could be cached after it.
	stored, unlock, err := e.lockForeignKeys()
	if err != nil {
		return nil, err
	}
	defer unlock()
	f := &foreignKeyMap{byChild: maps.Clone(stored.byChild), byParent: maps.Clone(stored.byParent)}
	// An ALTER TABLE copy gets its keys only when it is renamed. Those keys come last, which matches the lock order of
	// LockForDDL.
	for path, entry := range e.tables {
		for _, key := range entry.pendingForeignKeys {
			if !entry.lags {
				to := pathOf(key.Schema, key.Table)
				f.byChild[path] = append(slices.Clip(f.byChild[path]), key)
				f.byParent[to] = append(slices.Clip(f.byParent[to]), reference{table: path, key: key})
			}
		}
	}
	e.foreignKeyCache.Store(f)
	return f, nil
}

// HasForeignKey reports whether a database has a foreign key of this name.
func (e *Engine) HasForeignKey(schema, name string) (bool, error) {
	stored, unlock, err := e.lockForeignKeys()
	if err != nil {
		return false, err
	}
	defer unlock()
	return stored.names[foldCase(collation.FileName(schema)+"/"+name)] > 0, nil
}

// ReferencedBy returns the foreign keys of other tables that reference a table.
func (e *Engine) ReferencedBy(t *disk.Table) (refused []*disk.ForeignKeyError, err error) {
	all, err := e.foreignKeys()
	if err != nil {
		return nil, err
	}
	path := cmp.Or(t.Path, pathOf(t.Schema, t.Name)) // the table need not exist yet
	for _, by := range all.byParent[path] {
		if by.table != path {
			schema, name, _ := strings.Cut(by.table, "/")
			refused = append(refused, &disk.ForeignKeyError{Schema: collation.TableName(schema), Table: collation.TableName(name), Key: cloneForeignKey(by.key), Parent: true})
		}
	}
	return refused, nil
}

func pathOf(schema, table string) string {
	return collation.FileName(schema) + "/" + collation.FileName(table)
}

func (f *foreignKeyMap) relatedTable(e *Engine, path string) (*tableState, error) {
	if cached, ok := f.states.Load(path); ok && !cached.(*tableState).evicted.Load() {
		return cached.(*tableState), nil
	}
	ts, err := e.relatedTable(path)
	if ts != nil {
		f.states.Store(path, ts)
	}
	return ts, err
}

// readDefinition returns the definition of a table or a partition that is in the dictionary.
func (e *Engine) readDefinition(path string) (*disk.Table, error) {
	table, _, isPartition := strings.Cut(path, "#P#")
	t, err := frm.ReadTable(e.disk, table)
	if errors.Is(err, fs.ErrNotExist) { // recovery undoes an interrupted DROP TABLE only after its rollbacks
		if dropped, failed := frm.ReadDropped(e.disk, table); !errors.Is(failed, fs.ErrNotExist) {
			t, err = dropped, failed
		}
	}
	if err == nil && isPartition {
		t.Path, t.Engine, t.Partitions = path, "InnoDB", nil
	}
	return t, err
}

// relatedTable returns the state of a table or a partition that a foreign key or an undo record names, or nil if there is none.
func (e *Engine) relatedTable(path string) (*tableState, error) {
	e.mu.Lock()
	ts := e.states[path]
	e.mu.Unlock()
	if ts != nil {
		return ts, nil
	}
	e.ddlMu.RLock()
	defer e.ddlMu.RUnlock()
	entry := e.dictionaryEntry(path)
	if entry == nil {
		return nil, nil
	}
	t, err := e.readDefinition(path)
	if err != nil {
		return nil, err
	}
	opened, err := e.Open(t)
	if err != nil {
		return nil, err
	}
	r := opened.(*openTable)
	if err = errors.Join(r.canWrite(), r.Close()); err != nil { // its file stays open
		return nil, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.tables[path] != entry { // the table was redefined meanwhile
		ts = newTableState(r)
		ts.markEvicted()
		return ts, nil
	}
	return e.stateOfLocked(r), nil
}

// errRedefined means that DDL committed during a foreign key check or cascade.
var errRedefined = errors.New("the foreign keys have changed")

// followKeys runs a check or a cascade, and retries it after concurrent DDL. It may hold no metadata lock, so a name may
// refer to a different table by the time it is used. Both operations are safe to repeat.
func (t *Transaction) followKeys(follow func(all *foreignKeyMap) error) error {
	for !t.skipForeignKeys {
		all, err := t.engine.foreignKeys()
		if err != nil {
			return err
		}
		err = follow(all)
		if err == nil || t.Ended != nil || errors.Is(err, disk.ErrLockWaitTimeout) || errors.Is(err, disk.ErrKilled) || t.engine.foreignKeyCache.Load() == all {
			return err
		}
	}
	return nil
}

// openRelated opens a table that a foreign key names, waiting for conflicting table locks. It returns nil if the
// table does not exist.
func (t *Transaction) openRelated(all *foreignKeyMap, path string, change bool) (*openTable, error) {
	l, err := all.relatedTable(t.engine, path)
	if l != nil && change && t.Options.Cascades != nil {
		err = t.Options.Cascades.LockChild(l.table)
	}
	if l != nil && err == nil {
		_, err = t.acquireTableLock(l, false, change)
	}
	if err == nil && t.engine.foreignKeyCache.Load() != all {
		err = errRedefined
	}
	if l == nil || err != nil {
		return nil, err
	}
	return l.openTable, nil
}

func (t *Transaction) acquireTableLock(ts *tableState, whole, exclusive bool) (waited bool, err error) {
	t.Guard.Enter()
	defer t.Guard.Leave()
	defer t.EndWait()
	return t.AcquireTable(&ts.TableVersions, whole, exclusive)
}

// LockTable prevents other transactions from changing a table's rows through foreign keys, until this transaction ends.
// If `exclusive` is set, it also prevents them from reading the rows that way.
func (t *Transaction) LockTable(opened disk.OpenTable, exclusive bool) error {
	ts, err := t.writableState(opened)
	if err == nil {
		_, err = t.acquireTableLock(ts, true, exclusive)
	}
	return err
}

// CheckForeignKeys turns foreign key checks and cascades on or off.
func (t *Transaction) CheckForeignKeys(check bool) { t.skipForeignKeys = !check }

func columnsOf(values [][]byte, columns []int) (picked [][]byte) {
	for _, at := range columns {
		picked = append(picked, values[at])
	}
	return picked
}

// scanMatching scans the rows whose columns equal the given values. A shared scan of a secondary index reads no
// column, so that it locks only the entries and not their rows.
func (t *Transaction) scanMatching(r *openTable, columns []int, values [][]byte, lock disk.LockMode) (disk.Cursor, error) {
	index, order := r.indexOn(columns)
	if index < 0 {
		return nil, fmt.Errorf("%s: %w: it has no key on those columns", r.table, disk.ErrForeignKey)
	}
	key := columnsOf(values, order)
	s := &disk.Scan{Index: index, Low: key, High: key}
	if lock == disk.LockShared { // the caller needs to know only that a row exists
		s.Columns = make([]bool, len(r.table.Columns))
	}
	return t.Scan(r, s, lock)
}

// checkReferences verifies that the parent rows of a new or changed row exist. `old` holds the row's previous values,
// or is nil for an insert.
func (t *Transaction) checkReferences(ts *tableState, old, now [][]byte) error {
	return t.followKeys(func(all *foreignKeyMap) error { return t.checkParents(all, ts, old, now) })
}

// tryReferences is like checkReferences, but returns mvcc.ErrWouldWait if a parent is locked.
func (t *Transaction) tryReferences(ts *tableState, old, now [][]byte) error {
	t.NoWait = true
	err := t.followKeys(func(all *foreignKeyMap) error { return t.checkParents(all, ts, old, now) })
	t.NoWait = false
	return err
}

// redoAfterParents undoes the change of a child row, waits for the locks on its parents, and calls `redo` to make the
// change again. A transaction that has locked a parent often locks its children next, and that would deadlock if the
// child row stayed in the indexes during the wait.
func (t *Transaction) redoAfterParents(ts *tableState, began disk.Savepoint, old, now [][]byte, redo func() error) error {
	err := t.Undo(began)
	if err == nil {
		err = t.checkReferences(ts, old, now)
	}
	if _, missing := errors.AsType[*disk.ForeignKeyError](err); err == nil || missing { // the row may be its own parent
		err = redo()
	}
	if err != nil {
		return err
	}
	return t.checkReferences(ts, old, now)
}

func (t *Transaction) checkParents(all *foreignKeyMap, ts *tableState, old, now [][]byte) error {
	for _, key := range all.byChild[ts.table.Path] {
		if key.Unchanged {
			continue
		}
		columns := ColumnPositions(ts.table, key.Columns)
		values := unpaddedColumns(ts.table, now, columns)
		if hasNull(values) || old != nil && keepsValues(ts.table, columns, old, now) {
			continue
		}
		refused := &disk.ForeignKeyError{Schema: ts.table.Schema, Table: ts.table.Name, Key: key}
		parent, err := t.openRelated(all, pathOf(key.Schema, key.Table), false)
		if err != nil {
			return err
		}
		if parent == nil {
			return refused
		}
		row, err := t.existsMatching(parent, ColumnPositions(parent.table, key.References), values, disk.LockShared)
		if err != nil {
			return err
		}
		if !row {
			return refused
		}
	}
	return nil
}

func (t *Transaction) existsMatching(r *openTable, columns []int, values [][]byte, lock disk.LockMode) (bool, error) {
	if endsInUnstorableSpace(r.table, columns, values) {
		return false, nil
	}
	c, err := t.scanMatching(r, columns, values, lock)
	if err != nil {
		return false, err
	}
	defer c.Close()
	row, err := c.Next()
	return row != nil, err
}

// cascade applies the ON UPDATE or ON DELETE actions to the children of a changed row. `now` is nil for a delete.
func (t *Transaction) cascade(ts *tableState, old, now [][]byte) error {
	return t.followKeys(func(all *foreignKeyMap) error { return t.cascadeToChildren(all, ts, old, now) })
}

func (t *Transaction) cascadeToChildren(all *foreignKeyMap, ts *tableState, old, now [][]byte) error {
	for _, by := range all.byParent[ts.table.Path] {
		columns := ColumnPositions(ts.table, by.key.References)
		values := unpaddedColumns(ts.table, old, columns)
		if columns == nil || hasNull(values) || now != nil && keepsValues(ts.table, columns, old, now) {
			continue
		}
		action := by.key.OnDelete
		if now != nil {
			action = by.key.OnUpdate
		}
		if now == nil && by.table == ts.table.Path && !disk.Cascades(action) && slices.EqualFunc(unpaddedColumns(ts.table, old, ColumnPositions(ts.table, by.key.Columns)), values, equalValues) {
			return &disk.ForeignKeyError{Schema: ts.table.Schema, Table: ts.table.Name, Key: by.key, Parent: true} // the row is its own child
		}
		child, err := t.openRelated(all, by.table, disk.Cascades(action))
		if child != nil {
			err = t.applyAction(child, &by.key, action, parentChange{ts.table, columns, old, now})
		}
		if err != nil {
			return err
		}
	}
	return t.engine.checkNoNewChild(all, ts.table.Path)
}

// checkNoNewChild returns errRedefined if a parent has gained a child table since the map `followed` was read. ALTER
// TABLE may have created a copy, and filled it with rows that a cascade had not locked yet. A copy that starts later
// waits for the cascade's locks.
func (e *Engine) checkNoNewChild(followed *foreignKeyMap, parent string) error {
	all, err := e.foreignKeys()
	if err != nil || all == followed {
		return err
	}
	for _, by := range all.byParent[parent] {
		if !slices.ContainsFunc(followed.byParent[parent], func(known reference) bool { return known.table == by.table }) {
			return errRedefined
		}
	}
	return nil
}

// CountCascades implements disk.CascadeCounter.
func (r *openTable) CountCascades() uint64 { return r.engine.stateOf(r).cascades.Load() }

func (t *Transaction) applyAction(child *openTable, key *disk.ForeignKey, action string, parent parentChange) error {
	refused := &disk.ForeignKeyError{Schema: child.table.Schema, Table: child.table.Name, Key: *key, Parent: true}
	columns, old := ColumnPositions(child.table, key.Columns), unpaddedColumns(parent.table, parent.old, parent.columns)
	if !disk.Cascades(action) {
		found, err := t.existsMatching(child, columns, old, disk.LockShared)
		if err == nil && found {
			err = refused
		}
		return err
	}
	if t.cascadeDepth++; t.cascadeDepth > disk.CascadeMax {
		if t.cascadeDepth = 0; t.engine.personality.ReportsCascadeDepth() {
			return disk.ErrCascadeTooDeep
		}
		return refused
	}
	defer func() { t.cascadeDepth = max(t.cascadeDepth-1, 0) }()
	found, err := t.lockMatching(child, columns, old)
	if err != nil {
		return err
	}
	if ts := t.engine.stateOf(child); len(found) > 0 {
		if ts.cascades.Add(1); !slices.Contains(t.cascadedTo, ts) {
			t.cascadedTo = append(t.cascadedTo, ts)
		}
	}
	for i := 0; i < len(found) && err == nil; i++ {
		var row *disk.Row
		if row, err = t.Reread(child, &found[i]); row == nil { // the cascade of an earlier row has deleted this row
			continue
		}
		if action == "CASCADE" && parent.now == nil {
			err = t.changeChild(child, row, nil)
			continue
		}
		changed := slices.Clone(row.Values)
		for j, at := range columns {
			if action != "CASCADE" {
				changed[at] = nil
			} else if value, isNew := parent.newValue(j); isNew {
				if changed[at] = value; !fitsChild(&child.table.Columns[at], value) {
					return refused
				}
			}
		}
		if err = t.regenerate(child.table, row.Values, changed); err == nil {
			err = t.changeChild(child, row, changed)
		}
	}
	return err
}

// changeChild updates a row for a cascade, or deletes it if `now` is nil.
func (t *Transaction) changeChild(child *openTable, row *disk.Row, now [][]byte) (err error) {
	at := t.Savepoint()
	if r := &t.cascades; t.Options.ReportsCascades {
		if !r.meter.Add(2 * row.Size()) {
			return disk.ErrTransactionTooLarge
		}
		r.changes, r.positions = append(r.changes, disk.CascadedChange{Table: child.table, Before: row.Values, After: now}), append(r.positions, at)
	}
	if now == nil {
		err = t.Delete(child, row)
	} else {
		err = t.Update(child, row, now)
	}
	if err != nil {
		t.cascades.dropFrom(at)
	}
	if duplicate, ok := errors.AsType[*disk.DuplicateError](err); ok { // otherwise the caller would mistake the index for an index of the parent table
		return &CascadeDuplicateError{Table: child.table.Name, Key: child.table.Indexes[duplicate.Index].Name}
	}
	return err
}

// A CascadeDuplicateError means that a cascade would give two rows of a child table the same unique key.
type CascadeDuplicateError struct{ Table, Key string }

func (e *CascadeDuplicateError) Error() string {
	return fmt.Sprintf("A foreign key's cascade would lead to a duplicate entry for key '%s' of table '%s'", e.Key, e.Table)
}

// A cascadeReport holds the changes for TakeCascades, and the transaction's position before each.
type cascadeReport struct {
	changes   []disk.CascadedChange
	positions []disk.Savepoint
	meter     memlimit.Meter
}

func (r *cascadeReport) dropFrom(position disk.Savepoint) {
	n, _ := slices.BinarySearch(r.positions, position)
	r.changes, r.positions = r.changes[:n], r.positions[:n]
}

// TakeCascades implements disk.CascadeReporter.
func (t *Transaction) TakeCascades() (changes []disk.CascadedChange) {
	changes, t.cascades = t.cascades.changes, cascadeReport{}
	return changes
}

// Reread implements disk.Rereader, for a table of any engine.
func (t *Transaction) Reread(opened disk.OpenTable, row *disk.Row) (*disk.Row, error) {
	r, ok := opened.(*openTable)
	if !ok || len(t.cascadedTo) == 0 || r.engine != t.engine {
		return row, nil
	}
	ts := t.engine.stateOf(r)
	if !slices.Contains(t.cascadedTo, ts) {
		return row, nil
	}
	key, err := ts.parseRowID(row.ID)
	if err != nil {
		return nil, err
	}
	t.Guard.Enter()
	defer t.Guard.Leave()
	_, values, err := t.newestValues(ts, key)
	if values == nil || err != nil {
		return nil, err
	}
	return &disk.Row{Form: disk.FormIndex, Values: values, ID: row.ID}, nil
}

// lockMatching locks and copies the rows whose columns equal the given values.
func (t *Transaction) lockMatching(r *openTable, columns []int, values [][]byte) (found []disk.Row, err error) {
	if endsInUnstorableSpace(r.table, columns, values) {
		return nil, nil
	}
	c, err := t.scanMatching(r, columns, values, disk.LockExclusive)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	var meter memlimit.Meter
	for {
		row, err := c.Next()
		if err != nil || row == nil {
			return found, err
		}
		if !meter.Add(row.Size()) {
			return nil, disk.ErrTransactionTooLarge
		}
		found = append(found, disk.Row{Form: row.Form, Values: mvcc.Clone(row.Values), ID: bytes.Clone(row.ID)})
	}
}
