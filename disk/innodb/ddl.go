package innodb

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

var (
	errInUse          = errors.New("the table is in use")
	errTableExists    = errors.New("InnoDB's dictionary already has a table with this name")
	errUnsupportedKey = errors.New("InnoDB in MySQL 5.5 does not support FULLTEXT or SPATIAL keys")

	errReadOnlyDirectory = fmt.Errorf("the directory: %w", disk.ErrReadOnly)
)

// Index types and table flags in the dictionary.
const (
	indexClustered = 1
	indexUnique    = 2
	indexWords     = 1 << 16 // a wordIndex; no release of MySQL uses this bit

	tableCompact       = 1
	tableDynamic       = 0x21 // also the tablespace's flags
	columnsCompactFlag = 1 << 31

	firstRootPage = 3 // pages of a tablespace before its first root
)

// tableFlags returns the dictionary flags for a table's row format. If the table asks for compression, tableFlags
// returns the flags of COMPACT; see disk.Details.MayCompress.
func tableFlags(t *disk.Table) uint32 {
	switch t.StoredRowFormat() {
	case disk.RowFormatRedundant:
		return 0
	case disk.RowFormatDynamic:
		return tableDynamic
	}
	return tableCompact
}

// spaceFlags converts table flags to the flags of the table's own tablespace.
func spaceFlags(flags uint32) uint32 {
	if flags == tableCompact {
		return 0
	}
	return flags
}

// Create creates an empty table in its own .ibd file.
func (e *Engine) Create(t *disk.Table, d *disk.Details) error {
	flags := tableFlags(t)
	if d != nil && d.MayCompress {
		flags = cmp.Or(compressedFlags(t), flags)
	}
	for i := range t.Indexes {
		if x := &t.Indexes[i]; x.Fulltext() && !e.personality.HasInnoDBFulltext() ||
			x.Flags&disk.IndexSpatial != 0 && !e.personality.HasStandardGeometry() { // a SPATIAL key gets a tree that stays empty
			return fmt.Errorf("%s: key %s: %w", t, t.Indexes[i].Name, errUnsupportedKey)
		}
	}
	if flags&tableCompact == 0 && len(clusteredIndex(t).fields) > page.RedundantFieldsMax {
		return fmt.Errorf("%s: %w", t, ErrTooManyColumns)
	}
	if e.store == nil {
		return errReadOnlyDirectory
	}
	if e.hasIbuf { // the dictionary could grow into a freed page that still has buffered changes
		return fmt.Errorf("%s: %w", t, errBufferedChanges)
	}
	e.store.defining.Lock()
	defer e.store.defining.Unlock()
	if e.dictionaryEntry(t.Path) != nil { // check under the DDL lock, so that an existing table's file is not overwritten
		return fmt.Errorf("%s: %w", t, errTableExists)
	}
	s, err := e.createFile(t.Path+".ibd", spaceFlags(flags), uint32(len(t.Indexes)+firstRootPage+1))
	if err != nil {
		return err
	}
	pages := s.Pages()
	err = e.changeDictionary(func(_ *mtr, c *catalog) (func(), error) {
		c.MaxSpace, c.TableID = s.ID, c.TableID+1
		entry := &tableEntry{id: c.TableID, space: s.ID, flags: flags}
		if d != nil {
			entry.autoIncrement, entry.pendingForeignKeys = d.AutoIncrement, slices.Clone(d.ForeignKeys)
			entry.pendingRenames, entry.lags = d.RenamedColumns, d.Lags
		}
		err := c.createTable(t, entry, s, pages)
		if err == nil && !disk.IsAlterCopy(t.Name) {
			err = c.addForeignKeys(t.Path, entry.pendingForeignKeys)
			entry.pendingForeignKeys = nil
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", t, err)
		}
		return func() {
			if e.tables[t.Path] = entry; !disk.IsAlterCopy(collation.TableName(path.Base(t.Path))) && (d == nil || !d.AddsPartitions) {
				e.refuseOpenSnapshots(entry)
			}
		}, nil
	})
	if err != nil && e.Failed() == nil { // after a fatal error the redo log may contain the table
		err = errors.Join(err, e.dropFile(t.Path+".ibd"), e.syncFolders(t.Path, t.Path))
	}
	return err
}

// runDDL calls changeDictionary, and then the functions in `files`. It excludes other DDL, but no commits.
func (e *Engine) runDDL(do func(m *mtr, c *catalog) (func(), error), files ...func() error) error {
	if e.store == nil {
		return errReadOnlyDirectory
	}
	e.store.defining.Lock()
	defer e.store.defining.Unlock()
	err := e.changeDictionary(do)
	for _, follow := range files {
		if err == nil {
			err = follow()
		}
	}
	return err
}

// changeDictionary runs one durable mini-transaction. The callback `do` may be retried, and returns a function that
// publishes the change. Whatever builds on the change before its sync comes later in the redo log. store.defining is held.
func (e *Engine) changeDictionary(do func(m *mtr, c *catalog) (func(), error)) error {
	e.store.writing.Lock()
	err := e.store.storeCounters(0) // the DDL may evict their tables
	if e.store.writing.Unlock(); err != nil {
		return err
	}
	return e.store.runDurably(func(m *mtr) (func(), error) {
		c, err := m.catalog()
		if err != nil {
			return nil, err
		}
		done, err := do(m, c)
		if err == nil {
			err = c.saveHeader()
		}
		return func() {
			e.definitions.Add(1)
			e.foreignKeyCache.Store(nil)
			e.mu.Lock()
			defer e.mu.Unlock()
			for _, k := range c.keyChanges {
				if k.removed {
					delete(e.foreignKeyOrder, k.id())
				} else { // a rename removes a key and adds it again
					e.foreignKeyOrder[k.id()] = k.created
				}
			}
			if e.storedKeys != nil && !e.storedKeys.apply(c.keyChanges) {
				e.storedKeys = nil
			}
			done()
		}, err
	})
}

// Has reports whether the dictionary contains a table.
func (e *Engine) Has(path string) bool { return e.dictionaryEntry(path) != nil }

// dictionaryEntry returns the dictionary's entry for a table, or nil.
func (e *Engine) dictionaryEntry(path string) *tableEntry {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.tables[path]
}

// createFile creates a tablespace file with the next ID, and only its first page initialized. store.defining is held.
func (e *Engine) createFile(name string, flags, pages uint32) (*tablespace.Space, error) {
	head, err := e.system.Get(dictionaryPage)
	if err == nil {
		defer head.Release()
		err = e.Failed() // recovery may find a table with this name or ID
	}
	if err != nil {
		return nil, err
	}
	const spaceIDMax = 0xffffffef // MySQL reserves the higher ones for its logs
	last := max(page.ParseDictionary(head.Data).MaxSpace, e.spaceIDAtOpen)
	if last >= spaceIDMax {
		return nil, errors.New("InnoDB's tablespace IDs are used up; dump the tables and load them into a new data directory")
	}
	s, err := tablespace.Create(e.pool, e.disk, name, page.SpaceHeader{Space: last + 1, Pages: pages, Flags: flags}, e.store.log.LSN())
	if err != nil {
		return nil, err
	}
	if !e.syncKeepsName {
		if err = e.disk.SyncFolder(path.Dir(name)); err != nil {
			return nil, errors.Join(err, s.Close(), e.disk.Remove(name))
		}
	}
	e.opening.Lock()
	defer e.opening.Unlock()
	e.mu.Lock()
	defer e.mu.Unlock()
	e.spaces[name] = &sharedSpace{Space: s}
	return s, nil
}

// closeFile closes a table's file. No further writes to it are allowed. Engine.opening is held.
func (e *Engine) closeFile(name string) error {
	e.mu.Lock()
	s := e.spaces[name]
	delete(e.spaces, name)
	e.mu.Unlock()
	if s == nil {
		return nil
	}
	e.store.dropDirtyPages(s.Space)
	return s.Close()
}

// dropFile closes and removes a table's file.
func (e *Engine) dropFile(name string) error {
	e.opening.Lock()
	defer e.opening.Unlock()
	err := e.closeFile(name)
	if failed := e.disk.Remove(name); !errors.Is(failed, fs.ErrNotExist) {
		err = errors.Join(err, failed)
	}
	return err
}

// createTable enters a table into the dictionary and creates its indexes in a new tablespace of the given size.
func (c *catalog) createTable(t *disk.Table, entry *tableEntry, s *tablespace.Space, pages uint32) error {
	if err := c.m.NewSpace(s, pages, spaceFlags(entry.flags)); err != nil {
		return err
	}
	if err := c.addTable(t, entry); err != nil {
		return err
	}
	if err := c.addIndexes(t, entry, s); err != nil || entry.autoIncrement <= 1 || !c.m.store.engine.personality.StoresAutoIncrement() {
		return err
	}
	root, err := c.m.Modify(s, entry.indexes[0].root)
	if err == nil {
		page.SetRootCounter(root.Data, entry.autoIncrement-1)
	}
	return err
}

// addName adds a table's name and ID to the dictionary.
func (c *catalog) addName(name string, entry *tableEntry, columns int) error {
	count, kind := uint64(columns), uint64(1)
	if entry.flags&tableCompact != 0 {
		count |= columnsCompactFlag
	}
	if entry.flags > tableCompact {
		kind = uint64(entry.flags)
	}
	id := encodeUint(entry.id, 8)
	err := c.insert(systemTables, c.Tables, []byte(name), id, encodeUint(count, 4), encodeUint(kind, 4), encodeUint(0, 8), encodeUint(0, 4), nil, encodeUint(uint64(entry.space), 4))
	if err == nil {
		err = c.insert(systemTableIDs, c.TableIDs, id, []byte(name))
	}
	return err
}

func (c *catalog) addTable(t *disk.Table, entry *tableEntry) error {
	id := encodeUint(entry.id, 8)
	entry.columns = storedColumns(t)
	err := c.addName(t.Path, entry, len(t.Columns))
	for i := range t.Columns {
		if err != nil {
			return err
		}
		column := describeColumn(&t.Columns[i])
		err = c.insert(systemColumns, c.Columns, id, encodeUint(uint64(i), 4), []byte(t.Columns[i].Name), encodeUint(column.kind, 4), encodeUint(column.precise, 4), encodeUint(column.length, 4), encodeUint(0, 4))
	}
	return err
}

// A columnEntry is how SYS_COLUMNS describes a column: MTYPE, PRTYPE and LEN.
type columnEntry struct{ kind, precise, length uint64 }

func describeColumn(c *disk.Column) (e columnEntry) {
	e.kind, e.precise = ColumnType(c)
	if e.length = uint64(c.Pack); c.Type == disk.TypeVarChar {
		e.length = uint64(c.Length)
	}
	return e
}

// addIndexes creates a table's clustered index, and then its secondary indexes in order.
func (c *catalog) addIndexes(t *disk.Table, entry *tableEntry, s *tablespace.Space) error {
	clustered := ClusteredKey(t)
	if clustered < 0 {
		if err := c.addIndex(entry, s, "GEN_CLUST_INDEX", indexClustered, nil); err != nil {
			return err
		}
	} else if err := c.addKey(t, clustered, indexClustered, entry, s); err != nil {
		return err
	}
	for i := range t.Indexes {
		if i == clustered {
			continue
		}
		if err := c.addKey(t, i, 0, entry, s); err != nil {
			return err
		}
	}
	if s.Compressed > 0 { // even an empty page describes its fields
		rows := clusteredIndex(t)
		for _, made := range entry.indexes {
			x := rows
			if made.kind&indexWords != 0 {
				x = clusteredIndex(wordTable(t, &t.Indexes[t.Index(made.name)]))
			} else if made.kind&indexClustered == 0 {
				x = secondaryIndex(t, t.Index(made.name), rows)
			}
			x.id, x.root, x.compact = made.id, made.root, true
			c.m.noteTree(&btree{index: x, space: s})
		}
	}
	return nil
}

// addKey creates the index for one key of a table.
func (c *catalog) addKey(t *disk.Table, key int, kind uint32, entry *tableEntry, s *tablespace.Space) error {
	unique, fields := describeKey(t, key)
	return c.addIndex(entry, s, t.Indexes[key].Name, kind|unique, fields)
}

// describeKey returns a secondary index's type in SYS_INDEXES, and the POS and COL_NAME values of the index's rows in
// SYS_FIELDS.
func describeKey(t *disk.Table, key int) (kind uint32, fields [][2][]byte) {
	x := &t.Indexes[key]
	if x.Unique {
		kind = indexUnique
	} else if x.Fulltext() {
		kind = indexWords
	}
	prefixes := false
	for _, p := range x.Parts {
		prefixes = prefixes || p.Prefix
	}
	fields = make([][2][]byte, len(x.Parts))
	for i, p := range x.Parts {
		position := uint64(i)
		if prefixes {
			position <<= 16
			if p.Prefix {
				position |= uint64(p.Length)
			}
		}
		fields[i] = [2][]byte{encodeUint(position, 4), []byte(t.Columns[p.Column].Name)}
	}
	return kind, fields
}

func (c *catalog) addIndex(entry *tableEntry, s *tablespace.Space, name string, kind uint32, fields [][2][]byte) error {
	c.IndexID++
	a := tablespace.Allocator{W: c.m.Writer, Space: s}
	root, err := a.CreateTree(c.IndexID, entry.flags&tableCompact != 0)
	if err != nil {
		return err
	}
	return c.enterIndex(entry, indexEntry{id: c.IndexID, name: name, kind: kind, space: s.ID, root: root}, fields)
}

// enterIndex adds an index to the dictionary and to a table's entry. The index's tree must already exist.
func (c *catalog) enterIndex(entry *tableEntry, x indexEntry, fields [][2][]byte) error {
	entry.indexes = append(entry.indexes, x)
	err := c.insertIndex(entry.id, &x, len(fields))
	for _, f := range fields {
		if err == nil {
			err = c.insert(systemFields, c.Fields, encodeUint(x.id, 8), f[0], f[1])
		}
	}
	return err
}

// insertIndex adds a row to SYS_INDEXES.
func (c *catalog) insertIndex(table uint64, x *indexEntry, fields int) error {
	return c.insert(systemIndexes, c.Indexes, encodeUint(table, 8), encodeUint(x.id, 8), []byte(x.name),
		encodeUint(uint64(fields), 4), encodeUint(uint64(x.kind), 4), encodeUint(uint64(x.space), 4), encodeUint(uint64(x.root), 4))
}

// Drop removes a table.
func (e *Engine) Drop(t *disk.Table) error {
	if err := e.DropUnsynced(t); err != nil {
		return err
	}
	return e.syncFolders(t.Path, t.Path)
}

// syncFolders syncs the folders of two files, so that changes to their names are durable.
func (e *Engine) syncFolders(a, b string) error {
	err := e.disk.SyncFolder(path.Dir(a))
	if err == nil && path.Dir(a) != path.Dir(b) {
		err = e.disk.SyncFolder(path.Dir(b))
	}
	return err
}

// DropUnsynced is Drop for a caller that syncs the table's folder afterwards.
func (e *Engine) DropUnsynced(t *disk.Table) error {
	entry, err := e.unusedEntry(t)
	if err != nil {
		return err
	}
	return e.runDDL(func(_ *mtr, c *catalog) (func(), error) {
		return func() { e.evictDroppedTable(t.Path) }, c.dropAll(t.Path, entry)
	}, func() error {
		if entry.space == 0 {
			return nil
		}
		return e.dropFile(t.Path + ".ibd")
	})
}

// dropAll removes a table and its foreign keys from the dictionary. It also frees the table's pages if they are in
// the system tablespace.
func (c *catalog) dropAll(path string, entry *tableEntry) error {
	err := c.drop(path, entry)
	if err == nil {
		_, err = c.removeConstraints(path, false)
	}
	for _, x := range entry.indexes {
		if entry.space == 0 && err == nil {
			a := tablespace.Allocator{W: c.m.Writer, Space: c.system}
			err = a.DropTree(x.root)
		}
	}
	return err
}

// evictTable drops a table's state from memory. mu is held.
func (e *Engine) evictTable(path string) {
	if ts := e.states[path]; ts != nil {
		ts.markEvicted()
	}
	delete(e.tables, path)
	delete(e.states, path)
}

// evictDroppedTable is evictTable for a table whose rows are gone. Uncommitted changes that reached the table through a
// foreign key are discarded, too. store.writing and mu are held.
func (e *Engine) evictDroppedTable(path string) {
	if s := e.spaces[path+".ibd"]; s != nil {
		s.Retire()
	}
	if ts := e.states[path]; ts != nil {
		ts.dropped = true
		for _, w := range ts.wordIndexes {
			w.state().dropped = true
		}
	}
	e.evictTable(path)
}

// unusedEntry returns the entry of a table, or an error if the table is open.
func (e *Engine) unusedEntry(t *disk.Table) (*tableEntry, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	entry, s := e.tables[t.Path], e.spaces[t.Path+".ibd"]
	switch {
	case entry == nil:
		return nil, fmt.Errorf("%s: %w", t, ErrNotInDictionary)
	case s != nil && s.users > 0:
		return nil, fmt.Errorf("%s: %w", t, errInUse)
	}
	return entry, nil
}

const ddlLockWait = 50 * time.Second // the same as for a row lock

// LockForDDL waits until no transaction has uncommitted changes in the tables, and blocks new changes until `release`
// is called. Rename and Replace need this lock, because foreign keys let a transaction change tables that it has not
// opened. Drop needs no such lock, because it discards such changes.
func (e *Engine) LockForDDL(tables ...*disk.Table) (release func(), err error) {
	tx, err := e.Begin(disk.TransactionOptions{LockWait: ddlLockWait})
	for kept := map[*tableState]bool{}; err == nil; {
		e.ddlMu.Lock()
		var reached *tableState
		e.mu.Lock()
		for _, t := range tables {
			if ts := e.states[t.Path]; reached == nil && ts != nil && !kept[ts] {
				reached = ts
			}
		}
		e.mu.Unlock()
		if reached == nil {
			return func() {
				e.ddlMu.Unlock()
				tx.Rollback()
			}, nil
		}
		e.ddlMu.Unlock()
		_, err = tx.acquireTableLock(reached, true, false)
		kept[reached] = true
	}
	return nil, errors.Join(err, tx.Rollback())
}

// drop removes a table from the dictionary.
func (c *catalog) drop(name string, entry *tableEntry) error {
	id := encodeUint(entry.id, 8)
	_, err := c.remove(systemTables, c.Tables, []byte(name))
	if err == nil {
		_, err = c.remove(systemTableIDs, c.TableIDs, id)
	}
	if err == nil {
		_, err = c.remove(systemColumns, c.Columns, id)
	}
	if err == nil {
		err = c.dropIndexes(entry)
	}
	return err
}

func (c *catalog) dropIndexes(entry *tableEntry) error {
	_, err := c.remove(systemIndexes, c.Indexes, encodeUint(entry.id, 8))
	if err == nil {
		err = c.forgetUnfinished(entry)
	}
	for _, x := range entry.indexes {
		if err == nil {
			_, err = c.remove(systemFields, c.Fields, encodeUint(x.id, 8))
		}
	}
	return err
}

// Rename gives t the path of the table `to`.
func (e *Engine) Rename(t, to *disk.Table) error {
	if err := e.RenameUnsynced(t, to); err != nil {
		return err
	}
	return e.syncFolders(to.Path, t.Path)
}

// RenameUnsynced is Rename for a caller that syncs both folders afterwards.
func (e *Engine) RenameUnsynced(t, to *disk.Table) error {
	if e.dictionaryEntry(to.Path) != nil {
		return fmt.Errorf("%s: %w", to, errTableExists)
	}
	return e.rename(t, to, nil)
}

// Replace drops a table and puts another in its place. Foreign keys that referenced the old table then reference
// the new one. The caller syncs the folder.
func (e *Engine) Replace(old, by *disk.Table) error {
	entry, err := e.unusedEntry(old)
	if err != nil {
		return err
	}
	return e.rename(by, old, entry)
}

// rename implements Rename and Replace. The parameter `gone` is the entry of the replaced table.
func (e *Engine) rename(t, to *disk.Table, gone *tableEntry) error {
	entry, err := e.unusedEntry(t)
	if err != nil {
		return err
	}
	return e.runDDL(func(m *mtr, c *catalog) (func(), error) {
		var err error
		if gone != nil {
			err = c.dropAll(to.Path, gone)
		}
		if err == nil {
			err = c.rename(t.Path, to, entry)
		}
		if err != nil {
			return nil, err
		}
		var renamed *openTable
		if gone == nil {
			renamed = m.openRenamed(t, to, entry)
		}
		return func() {
			old := e.states[t.Path]
			if old != nil {
				entry.autoIncrement = max(entry.autoIncrement, old.counter.next.Load())
			}
			if disk.IsAlterCopy(collation.TableName(path.Base(t.Path))) {
				entry.completeFrom = e.copyCompleteFrom(to.Path, gone)
			}
			e.evictTable(t.Path)
			e.evictDroppedTable(to.Path)
			e.tables[to.Path] = entry
			entry.pendingForeignKeys, entry.pendingRenames = nil, nil
			if old != nil && renamed != nil {
				e.inheritState(old, renamed)
			}
		}, nil
	}, func() error {
		if entry.space != 0 {
			return e.replaceFile(t.Path+".ibd", to.Path+".ibd")
		}
		if gone != nil && gone.space != 0 {
			return e.dropFile(to.Path + ".ibd")
		}
		return nil
	})
}

// rename renames a table in the dictionary and adds its pending foreign keys.
func (c *catalog) rename(from string, to *disk.Table, entry *tableEntry) error {
	removed, err := c.remove(systemTables, c.Tables, []byte(from))
	if err == nil {
		_, err = c.remove(systemTableIDs, c.TableIDs, encodeUint(entry.id, 8))
	}
	if err != nil || len(removed) != 1 {
		return errors.Join(err, ErrNotInDictionary)
	}
	values := append([][]byte{[]byte(to.Path)}, removed[0][3:]...)
	if err = c.insert(systemTables, c.Tables, values...); err == nil {
		err = c.insert(systemTableIDs, c.TableIDs, encodeUint(entry.id, 8), []byte(to.Path))
	}
	if err == nil {
		err = c.renameForeignKeys(from, to.Path)
	}
	if err == nil && !disk.IsAlterCopy(to.Name) {
		if err = c.addForeignKeys(to.Path, entry.pendingForeignKeys); err == nil {
			err = c.renameKeyColumns(to.Path, parentSide, entry.pendingRenames)
		}
	}
	return err
}

// replaceFile gives a table's file the name that the dictionary now has. It overwrites the file of a replaced table.
func (e *Engine) replaceFile(from, to string) error {
	e.opening.Lock()
	closed, err := e.closeFile(to), e.renameFile(from, to)
	if e.opening.Unlock(); err != nil { // only recovery finds a file that the dictionary has under another name
		e.store.writing.Lock()
		defer e.store.writing.Unlock()
		e.store.fail(err)
		e.store.reportFailure()
	}
	return errors.Join(closed, err)
}

// renameFile renames a table's file, which may be open.
func (e *Engine) renameFile(from, to string) error {
	err := e.disk.Rename(from, to)
	if err != nil {
		return err
	}
	e.mu.Lock()
	if s := e.spaces[from]; s != nil {
		delete(e.spaces, from)
		e.spaces[to] = s
	}
	e.mu.Unlock()
	return nil
}

// Truncate empties a table by recreating its indexes.
func (e *Engine) Truncate(t *disk.Table) error {
	entry, err := e.unusedEntry(t)
	if err == nil {
		err = e.CheckTruncate(t)
	}
	if err != nil {
		return err
	}
	name := t.Path + ".ibd"
	s := e.system
	if entry.space != 0 {
		if s, err = e.acquire(name); err != nil {
			return err
		}
		defer e.release(name)
	}
	pages := uint32(len(t.Indexes) + firstRootPage + 1)
	return e.runDDL(func(m *mtr, c *catalog) (func(), error) {
		c.TableID++ // undo records of the old rows must not apply to the new ones
		fresh := *entry
		fresh.id, fresh.indexes, fresh.autoIncrement = c.TableID, nil, 0
		err := c.drop(t.Path, entry)
		if err == nil {
			err = c.addTable(t, &fresh)
		}
		if entry.space != 0 && err == nil {
			err = m.NewSpace(s, pages, spaceFlags(entry.flags))
		}
		for _, x := range entry.indexes {
			if entry.space == 0 && err == nil {
				a := tablespace.Allocator{W: m.Writer, Space: s}
				err = a.DropTree(x.root)
			}
		}
		if err == nil {
			err = c.addIndexes(t, &fresh, s)
		}
		return func() {
			e.evictDroppedTable(t.Path)
			e.refuseOpenSnapshots(&fresh)
			e.tables[t.Path] = &fresh
		}, err
	}, func() error {
		if entry.space == 0 || s.Pages() < pages+page.ExtentPages { // the space to reclaim is not worth the effort
			return nil
		}
		if err := e.store.checkpointPast(e.store.publishedLSN()); err != nil { // on failure, the file just keeps its size
			return nil
		}
		return s.Shrink(writersLock{e.store})
	})
}

// A writersLock excludes all mini-transactions, including a suspended one.
type writersLock struct{ *store }

func (l writersLock) Lock() {
	l.writing.Lock()
	l.dropSuspended()
}

func (l writersLock) Unlock() { l.writing.Unlock() }

// recoverFileNames renames table files to match the dictionary after a crash.
func (e *Engine) recoverFileNames() error {
	names, err := tablespace.FileNames(e.disk)
	for at, entry := range e.tables {
		if have := names[entry.space]; entry.space != 0 && have != "" && have != at+".ibd" && err == nil {
			err = errors.Join(e.renameFile(have, at+".ibd"), e.syncFolders(at, have))
		}
	}
	return err
}
