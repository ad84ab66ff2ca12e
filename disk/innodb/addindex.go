package innodb

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/extsort"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// An IndexBuild adds secondary indexes to a table while other transactions read and change it:
//
//  1. From BeginIndexBuild on, every change of a row logs the row's old and new entries for the new indexes, whether or
//     not the change commits. The caller waits for the transactions that changed the table earlier.
//  2. Run sorts the entries of a snapshot and builds the trees, which readers cannot reach yet.
//  3. CatchUp looks up the committed row of each logged entry, and inserts or deletes the entry accordingly. That is
//     idempotent, so the order of the log does not matter.
//  4. With all other transactions excluded, Engine.AttachIndexes catches up once more and enters the trees into the
//     dictionary.
type IndexBuild struct {
	state   *tableState
	options disk.TransactionOptions
	indexes []*newIndex
	columns []bool // the columns that the new indexes contain

	mu     sync.Mutex // guards the logs and the field `failed`
	failed error      // an error in writing a log; it fails the build, not the writer
}

// A newIndex is one index of an IndexBuild.
type newIndex struct {
	keyedIndex
	clusteredFields []int           // positions of the clustered key in its records
	log             *entrySorter    // nil: the build has ended
	suspects        *extsort.Sorter // entries that had the same unique key as another entry when they were inserted
}

const (
	changeLogBytes = 2 << 20 // a writer sorts this much when the log is full

	// CatchUp ends after catchUpRoundsMax rounds, or earlier if the logs have so few entries that the last round will
	// hardly delay writers.
	lastRoundEntries = 256
	catchUpRoundsMax = 16
	fixesPerStep     = 16 // each fix may change a different page
)

// BeginIndexBuild starts building the indexes that the new definition `now` adds to an open table; see CanAlterInPlace.
// It returns nil if there are none. The parameter o supplies the lock wait timeout and the means to kill the build. The
// caller must call Close.
func BeginIndexBuild(opened disk.OpenTable, now *disk.Table, o disk.TransactionOptions) *IndexBuild {
	r := opened.(*openTable)
	b := &IndexBuild{state: r.engine.stateOf(r), options: o, columns: make([]bool, len(now.Columns))}
	for i := range now.Indexes {
		if r.table.Index(now.Indexes[i].Name) >= 0 {
			continue
		}
		x := &newIndex{keyedIndex: keyedIndex{secondaryIndex(now, i, r.clustered), now, i}}
		x.compact, x.clusteredFields = r.clustered.compact, x.clusteredPositions(r.clustered)
		x.log, x.suspects = r.engine.newEntrySorter(x.keyedIndex, changeLogBytes), r.engine.newSorter(now, x.index, sortBytesMin)
		for _, f := range x.fields {
			if f.column >= 0 {
				b.columns[f.column] = true
			}
		}
		b.indexes = append(b.indexes, x)
	}
	if b.indexes == nil {
		return nil
	}
	b.state.build.Store(b)
	return b
}

// noteChange logs a row change for an IndexBuild or a ChangeLog. The transaction must have locked the row. `old` is nil for an
// insert, and `now` is nil for a delete. `id` is the row's DB_ROW_ID, if it has one.
func (ts *tableState) noteChange(old, now [][]byte, id []byte) {
	if b := ts.build.Load(); b != nil {
		b.logChange(old, now, id)
	}
	if l := ts.changeLog.Load(); l != nil {
		l.addRow(old)
		l.addRow(now)
	}
}

// noteRowChange is noteChange for a row that a locking read has returned.
func (ts *tableState) noteRowChange(row *disk.Row, now [][]byte) {
	const idLength = 2 // precedes the first field of disk.Row.ID
	ts.noteChange(row.Values, now, row.ID[idLength:])
}

func (b *IndexBuild) logChange(old, now [][]byte, id []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, x := range b.indexes {
		if x.log == nil || old != nil && now != nil && !slices.ContainsFunc(x.fields, func(f field) bool { return f.column >= 0 && !equalValues(old[f.column], now[f.column]) }) {
			continue
		}
		for _, values := range [...][][]byte{old, now} {
			if values != nil && b.failed == nil {
				b.failed = x.log.addRow(&rowImage{values: values, id: id})
			}
		}
	}
}

// begin starts a transaction for the build's own reads.
func (b *IndexBuild) begin(level disk.Isolation) (*Transaction, error) {
	o := b.options
	o.Isolation = level
	return b.state.engine.Begin(o)
}

// Run builds the trees from a snapshot. All transactions that changed the table before BeginIndexBuild must have ended.
func (b *IndexBuild) Run() error {
	r := b.state.openTable
	var sorters []*entrySorter
	for _, x := range b.indexes {
		s := r.engine.newEntrySorter(x.keyedIndex, sortBytes/len(b.indexes))
		defer s.Close()
		sorters = append(sorters, s)
	}
	if err := b.sortEntries(sorters); err != nil {
		return err
	}
	for _, s := range sorters {
		if err := b.createTree(s.index); err != nil {
			return err
		}
		built, err := s.buildSecondary(r, s.Sorter, &b.options)
		if err == nil {
			err = r.engine.store.changePages(built.writeRoot)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// sortEntries reads all rows of a snapshot, and adds their index entries to the sorters.
func (b *IndexBuild) sortEntries(sorters []*entrySorter) error {
	t, err := b.begin(disk.RepeatableRead)
	if err != nil {
		return err
	}
	defer t.Rollback()
	c, err := t.Scan(b.state.openTable, &disk.Scan{Index: -1, Columns: b.columns}, disk.LockNone)
	if err != nil {
		return err
	}
	defer c.Close()
	hasRowID := b.state.clustered.fields[0].column == columnRowID
	var image rowImage
	for n := 1; ; n++ {
		row, err := c.Next()
		if err != nil || row == nil {
			return err
		}
		if image.values = row.Values; hasRowID {
			image.id, err = c.(*mvccScan).hiddenRowID()
		}
		for i := 0; i < len(sorters) && err == nil; i++ {
			err = sorters[i].addRow(&image)
		}
		if err == nil && n%killCheckTuples == 0 {
			err = checkKilled(&b.options)
		}
		if err != nil {
			return err
		}
	}
}

// hiddenRowID returns DB_ROW_ID of the row that a scan of the clustered index returned last.
func (c *mvccScan) hiddenRowID() ([]byte, error) {
	if !c.onPage {
		return c.last[0], nil
	}
	err := c.pages.readKey()
	return c.pages.record[0], err
}

// createTree gives an index its ID and its root.
func (b *IndexBuild) createTree(x *index) error {
	s := b.state.space
	return b.state.engine.store.changeCatalog(func(c *catalog) (err error) {
		c.IndexID++
		a := tablespace.Allocator{W: c.m.Writer, Space: s}
		if x.root, err = a.CreateTree(c.IndexID, x.compact); err != nil {
			return err
		}
		x.id = c.IndexID
		c.m.noteTree(&btree{index: x, space: s})
		return c.addUnfinished(unfinishedIndex, s.ID, x)
	})
}

// CatchUp applies the changes that were made since BeginIndexBuild, until few remain.
func (b *IndexBuild) CatchUp() error {
	for range catchUpRoundsMax {
		if n, err := b.applyLogs(); err != nil || n <= lastRoundEntries {
			return err
		}
	}
	return nil
}

// applyLogs replaces the logs with empty ones, and applies the old logs. It returns the number of entries in the old
// logs.
func (b *IndexBuild) applyLogs() (entries int64, err error) {
	for _, x := range b.indexes {
		b.mu.Lock()
		log := x.log
		x.log, err = b.state.engine.newEntrySorter(x.keyedIndex, changeLogBytes), b.failed
		b.mu.Unlock()
		if entries += log.Len(); err == nil {
			err = b.applyLog(x, log.Sorter)
		}
		if log.Close(); err != nil {
			break
		}
	}
	return entries, err
}

// A fix specifies the entry that an index must contain for a key.
type fix struct {
	key     [][]byte
	current [][]byte // the entry, which may differ from `key` in letter case; nil: none
}

func (b *IndexBuild) applyLog(x *newIndex, log *extsort.Sorter) error {
	var fixes []fix
	var previous [][]byte
	for {
		key, err := log.Next()
		if err == nil && len(fixes) > 0 && (key == nil || len(fixes) == fixesPerStep) {
			err = errors.Join(b.applyFixes(x, fixes), checkKilled(&b.options))
			fixes = fixes[:0]
		}
		if err != nil || key == nil {
			return err
		}
		if previous != nil && x.compareKey(previous, key) == 0 {
			continue
		}
		previous = mvcc.Clone(key)
		current, err := b.committedEntry(x, previous)
		for errors.Is(err, disk.ErrDeadlock) { // the read held no lock, so nothing is lost
			current, err = b.committedEntry(x, previous)
		}
		if err != nil {
			return err
		}
		fixes = append(fixes, fix{previous, current})
	}
}

// committedEntry waits until the row of a logged entry has no uncommitted change, and returns the row's current entry
// if it equals the logged entry.
func (b *IndexBuild) committedEntry(x *newIndex, logged [][]byte) ([][]byte, error) {
	t, err := b.begin(disk.ReadCommitted)
	if err != nil {
		return nil, err
	}
	defer t.Rollback()
	key := columnsOf(logged, x.clusteredFields)
	c, err := t.Scan(b.state.openTable, &disk.Scan{Index: -1, Columns: b.columns, Low: key, High: key}, disk.LockShared)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	row, err := c.Next()
	if err != nil || row == nil {
		return nil, err
	}
	if entry := x.keyOf(x.table, b.state.makeRow(row.Values, key)); x.compareKey(entry, logged) == 0 {
		return mvcc.Clone(entry), nil
	}
	return nil, nil
}

// applyFixes changes the tree, and remembers the entries that may be duplicates. A duplicate is certain only in the
// last round, because the other entry may be about to be deleted.
func (b *IndexBuild) applyFixes(x *newIndex, fixes []fix) error {
	r := b.state.openTable
	err := r.engine.store.changePages(func(m *mtr) (err error) {
		for i := 0; i < len(fixes) && err == nil; i++ {
			if f := &fixes[i]; f.current != nil {
				err = m.insertRecord(r, x.index, f.current) // replaces a record with an equal key
			} else if err = m.deleteRecord(&btree{index: x.index, space: r.space}, f.key); errors.Is(err, disk.ErrNoRow) {
				err = nil
			}
		}
		return err
	})
	for _, f := range fixes {
		shared := false
		if err == nil && f.current != nil {
			shared, err = x.sharesUniqueKey(r.space, f.current)
		}
		if shared {
			err = x.suspects.Add(f.current)
		}
	}
	return err
}

// sharesUniqueKey reports whether the tree has several records with the unique key of an entry.
func (x *newIndex) sharesUniqueKey(s *tablespace.Space, entry [][]byte) (bool, error) {
	prefix := x.uniquePrefix(entry)
	if prefix == nil {
		return false, nil
	}
	t, scratch, seen := btree{index: x.index, space: s}, make([][]byte, x.keyFieldCount), 0
	p, err := t.seek(prefix, scratch)
	for left := s.Pages(); err == nil; left-- {
		found, more, failed := t.containsPrefix(p.Data, prefix, scratch, func(deleted bool) bool {
			if !deleted {
				seen++
			}
			return seen < 2
		})
		no, next := p.No, page.Next(p.Data)
		p.Release()
		switch {
		case failed != nil || left == 0:
			return false, t.pageError(no, cmp.Or(failed, page.ErrList))
		case found || !more || next == page.None:
			return found, nil
		}
		p, err = t.page(next, 0, false)
	}
	return false, err
}

// finish applies the last changes, and fails if a unique index has a duplicate.
func (b *IndexBuild) finish() error {
	if _, err := b.applyLogs(); err != nil {
		return err
	}
	for _, x := range b.indexes {
		err := x.eachSorted(x.suspects, &b.options, func(entry [][]byte, _ bool) error {
			shared, err := x.sharesUniqueKey(b.state.space, entry)
			if shared {
				return x.duplicateError(entry)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// AttachIndexes completes a build and adds its indexes to the dictionary. The caller must hold LockForDDL, and the
// table must be closed. Afterwards the caller calls MatchDefinition, passing the old definition if the new one could
// not be installed.
func (e *Engine) AttachIndexes(t *disk.Table, b *IndexBuild) error {
	entry, err := e.unusedEntry(t)
	if err == nil {
		err = b.finish()
	}
	if err != nil {
		return err
	}
	return e.runDDL(func(_ *mtr, c *catalog) (func(), error) {
		changed := *entry
		changed.indexes = slices.Clone(entry.indexes)
		for _, x := range b.indexes {
			if slices.ContainsFunc(entry.indexes, func(old indexEntry) bool { return old.name == x.name }) {
				return nil, fmt.Errorf("%s: the dictionary has an index %s already: %w", t, x.name, ErrCorruptIndex)
			}
			if _, err := c.removeUnfinished(x.id); err != nil {
				return nil, err
			}
			kind, fields := describeKey(x.table, x.number)
			if err := c.enterIndex(&changed, indexEntry{id: x.id, name: x.name, kind: kind, space: entry.space, root: x.root}, fields); err != nil {
				return nil, err
			}
		}
		return func() { e.tables[t.Path] = &changed }, nil
	})
}

// Close ends the build, and frees the trees that AttachIndexes has not taken.
func (b *IndexBuild) Close() error {
	b.state.build.Store(nil)
	b.mu.Lock()
	for _, x := range b.indexes {
		x.log.Close()
		x.suspects.Close()
		x.log = nil
	}
	b.mu.Unlock()
	return b.state.engine.store.changeCatalog(func(c *catalog) (err error) {
		for i := 0; i < len(b.indexes) && err == nil; i++ {
			err = c.discardUnfinished(unfinishedIndex, b.state.space, b.indexes[i].id, b.indexes[i].root)
		}
		return err
	})
}
