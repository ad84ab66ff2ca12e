package innodb

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
)

// CanAlterInPlace reports whether a table can get a new definition without a change to its rows. The columns must have
// the same storage format in both definitions. An index that keeps its name must keep its fields.
func CanAlterInPlace(opened disk.OpenTable, now *disk.Table) bool {
	r, ok := opened.(*openTable)
	if !ok || r.engine.store == nil || r.canWrite() != nil || len(now.Columns) != len(r.table.Columns) || now.StoredRowFormat() != r.table.StoredRowFormat() {
		return false
	}
	for i := range now.Columns {
		if describeColumn(&now.Columns[i]) != describeColumn(&r.table.Columns[i]) || !now.Columns[i].SameGeometry(&r.table.Columns[i]) {
			return false
		}
	}
	if clusteredIndex(now).name != r.clustered.name {
		return false
	}
	return !slices.ContainsFunc(now.Indexes, func(x disk.Index) bool {
		at := r.table.Index(x.Name)
		if at < 0 {
			return !x.Ordered() || checkOrder(now, &x) != nil
		}
		old := &r.table.Indexes[at]
		return old.Name != x.Name || old.Unique != x.Unique || old.Ordered() != x.Ordered() || old.Words != x.Words ||
			!slices.Equal(old.Parser, x.Parser) || !slices.EqualFunc(old.Parts, x.Parts, func(a, b disk.KeyPart) bool {
			return a.Column == b.Column && a.Length == b.Length && a.Prefix == b.Prefix
		})
	})
}

// MatchDefinition updates the dictionary to match a table's definition after an in-place ALTER TABLE, or after a crash
// during such a statement. It drops the indexes that the definition lacks, and copies the column names. It reads no
// rows.
func (e *Engine) MatchDefinition(t *disk.Table) error {
	entry, err := e.unusedEntry(t)
	if err != nil {
		return err
	}
	s, err := e.spaceOf(t.Path, entry)
	if err != nil {
		return err
	}
	changed := *entry
	changed.columns = slices.Clone(entry.columns)
	for i := range min(len(changed.columns), len(t.Columns)) {
		changed.columns[i].name = t.Columns[i].Name
	}
	return e.runDDL(func(m *mtr, c *catalog) (func(), error) {
		changed.indexes = nil
		renamed, err := c.renameColumns(t, entry)
		for _, x := range entry.indexes {
			switch at := t.Index(x.name); {
			case err != nil:
			case at < 0 && x.kind&indexClustered != 0:
				changed.indexes = append(changed.indexes, x)
			case at < 0:
				err = errors.Join(c.removeIndex(entry, x.id), c.freeTree(s, x.root))
			case renamed:
				_, fields := describeKey(t, at)
				err = errors.Join(c.removeIndex(entry, x.id), c.enterIndex(&changed, x, fields))
			default:
				changed.indexes = append(changed.indexes, x)
			}
		}
		r := &openTable{engine: e, table: t, file: t.Path + ".ibd", space: s}
		if err == nil && !m.openForWriting(r, &changed) { // the error is reported when the table is used
			r = nil
		}
		return func() { e.replaceState(t.Path, &changed, r) }, err
	})
}

// ErrIndexTooNew means that a snapshot needs old row versions that an index lacks, because the index or its whole table
// was built after the snapshot was taken.
var ErrIndexTooNew = errors.New("the index is newer than the transaction's snapshot")

// replaceState publishes a table's new dictionary entry. Unless r is nil, it creates a state for r. That state inherits
// the AUTO_INCREMENT counter and the old row versions. The latch and mu are held.
func (e *Engine) replaceState(path string, entry *tableEntry, r *openTable) {
	old := e.states[path]
	e.evictTable(path)
	if e.tables[path] = entry; old != nil && r != nil {
		e.inheritState(old, r)
	}
}

// openRenamed opens a table under its new name, for inheritState. It returns nil if there is nothing to inherit,
// because the table has no state or is the copy that ALTER TABLE has filled.
func (m *mtr) openRenamed(t, to *disk.Table, entry *tableEntry) *openTable {
	e := m.store.engine
	e.mu.Lock()
	old := e.states[t.Path]
	e.mu.Unlock()
	if old == nil || disk.IsAlterCopy(old.table.Name) || disk.IsAlterCopy(to.Name) {
		return nil
	}
	renamed := *old.table
	renamed.Schema, renamed.Name, renamed.Path = cmp.Or(to.Schema, renamed.Schema), to.Name, to.Path // a partition has no schema
	r := &openTable{engine: e, table: &renamed, file: to.Path + ".ibd", space: old.space}
	if !m.openForWriting(r, entry) {
		return nil
	}
	return r
}

// openForWriting opens a table with its new dictionary entry, and reports whether the table is writable.
func (m *mtr) openForWriting(r *openTable, entry *tableEntry) bool {
	for _, x := range entry.indexes {
		if x.kind&(indexClustered|indexWords) == 0 {
			continue
		}
		if root, err := m.Misses.Get(r.space, x.root); err == nil { // canWrite reads these roots
			defer root.Release()
		}
	}
	return !m.Misses.Missed() && r.open(entry) == nil && r.canWrite() == nil
}

// copyCompleteFrom returns the oldest snapshot that may read ALTER TABLE's copy of the table at the given path. The
// copy has only the latest rows. `original` is nil if the original table has already been dropped. The latch and mu are
// held.
func (e *Engine) copyCompleteFrom(path string, original *tableEntry) uint64 {
	if original == nil {
		return e.store.Seq()
	}
	if ts := e.states[path]; ts != nil {
		return max(original.completeFrom, ts.ChangedSeq())
	}
	return original.completeFrom
}

// refuseOpenSnapshots keeps the snapshots that are open from reading a table that has just been created or truncated, if the
// personality asks for that. They would find it empty, whatever rows its name stood for. The latch and mu are held.
func (e *Engine) refuseOpenSnapshots(entry *tableEntry) {
	if e.personality.RefusesSnapshotsOlderThanTable() {
		entry.completeFrom = e.store.NextSeq()
	}
}

// inheritState creates the state of r from the table's evicted state, so that open snapshots stay valid. The latch and
// mu are held.
func (e *Engine) inheritState(old *tableState, r *openTable) {
	ts := e.stateOfLocked(r)
	ts.counter.next.Store(old.counter.next.Load())
	ts.counter.least = old.counter.least
	ts.loadedSeq.Store(old.loadedSeq.Load())
	for _, w := range ts.wordIndexes {
		if was := old.withID(w.id); was != nil {
			w.state().Adopt(&was.TableVersions)
		}
	}
	loggedSeq := ts.Adopt(&old.TableVersions)
	for _, o := range ts.indexStates {
		o.completeFrom = max(o.completeFrom, loggedSeq)
		if at := slices.IndexFunc(old.indexStates, func(was *indexState) bool { return was.id == o.id }); at >= 0 {
			o.completeFrom = old.indexStates[at].completeFrom
		}
	}
}

// renameColumns updates the names in SYS_COLUMNS from a definition, matching the columns by position.
func (c *catalog) renameColumns(t *disk.Table, entry *tableEntry) (renamed bool, err error) {
	const nameField = 4
	rows, err := c.find(systemColumns.tree(c.system, c.Columns), [][]byte{encodeUint(entry.id, 8)})
	if err == nil && len(rows) != len(t.Columns) {
		err = fmt.Errorf("%s: %w: the dictionary's table of that name has %d columns", t, ErrNotInDictionary, len(rows))
	}
	var renames disk.Renames
	for i := 0; i < len(rows) && err == nil; i++ {
		if v := rows[i]; string(v[nameField]) != t.Columns[i].Name {
			renames.Add(string(v[nameField]), t.Columns[i].Name)
			v[nameField], renamed = []byte(t.Columns[i].Name), true
			err = c.insert(systemColumns, c.Columns, slices.Delete(v, systemColumns.unique, nameField)...) // replaces the row
		}
	}
	for side := childSide; side <= parentSide && err == nil && c.m.store.engine.personality.TracksForeignKeys(); side++ {
		err = c.renameKeyColumns(t.Path, side, renames)
	}
	return renamed, err
}

// removeIndex removes an index from the dictionary.
func (c *catalog) removeIndex(entry *tableEntry, id uint64) error {
	_, err := c.remove(systemIndexes, c.Indexes, encodeUint(entry.id, 8), encodeUint(id, 8))
	if err == nil {
		_, err = c.remove(systemFields, c.Fields, encodeUint(id, 8))
	}
	return err
}
