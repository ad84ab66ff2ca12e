package innodb

import (
	"bytes"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// Details returns the next AUTO_INCREMENT value and the foreign keys.
func (r *openTable) Details() (*disk.Details, error) {
	d := &disk.Details{}
	next, err := uint64(0), error(nil)
	r.engine.readLatched(func(misses *tablespace.Misses) { next, err = r.storedAutoIncrement(misses) })
	if err != nil {
		return nil, err
	}
	d.AutoIncrement = r.engine.nextAutoIncrement(r.table.Path, next)
	if r.engine.system != nil {
		foreign, err := r.engine.foreignKeys()
		if err != nil {
			return nil, err
		}
		for _, key := range foreign.byChild[r.table.Path] {
			d.ForeignKeys = append(d.ForeignKeys, cloneForeignKey(key))
		}
	}
	return d, nil
}

// storedAutoIncrement returns one more than the highest value in the rows and in the stored counter. It
// returns 0 if the table has no AUTO_INCREMENT column.
func (r *openTable) storedAutoIncrement(misses *tablespace.Misses) (uint64, error) {
	for i, x := range r.indexes {
		if x == nil || r.table.Columns[r.table.Indexes[i].Parts[0].Column].Check != disk.CheckAutoIncrement {
			continue
		}
		last, err := r.lastKeyValue(x, misses)
		given := uint64(0)
		if err == nil && r.engine.personality.StoresAutoIncrement() {
			given, err = r.rootCounter(misses)
		}
		if err != nil || last == nil && given == 0 {
			return 0, err
		}
		highest := max(given, r.table.Columns[r.table.Indexes[i].Parts[0].Column].CounterValue(last, disk.FormIndex))
		return max(highest+1, highest), nil // the largest value means that the counter is exhausted
	}
	return 0, nil
}

// hasRecoveredChanges reports whether the pages have uncommitted changes that are older than the AUTO_INCREMENT counter. Only a
// prepared transaction leaves such changes.
func (r *openTable) hasRecoveredChanges() bool {
	r.engine.mu.Lock()
	defer r.engine.mu.Unlock()
	ts := r.engine.states[r.table.Path]
	return ts != nil && ts.counter.next.Load() == 0 && ts.HasUndoAfter(mvcc.Latest)
}

// lastKeyValue returns the first field of an index's last record, or nil. It skips delete-marked records, unless a prepared
// transaction may bring them back.
func (r *openTable) lastKeyValue(x *index, misses *tablespace.Misses) (value []byte, err error) {
	t := btree{x, r.space, misses}
	no, level, withDeleted := x.root, -1, r.hasRecoveredChanges()
	record := make([][]byte, x.keyFieldCount)
	for range t.space.Pages() {
		p, err := t.page(no, level, false)
		if err != nil {
			return nil, err
		}
		end, found := 0, 0
		compact := page.Compact(p.Data)
		origin, ok, err := page.First(p.Data)
		for n := 0; ok && err == nil && n < page.Size; n++ {
			if withDeleted || page.Level(p.Data) > 0 || !page.Deleted(p.Data, origin, compact) { // MySQL leaves meaningless delete marks in node pointers
				found = origin
			}
			origin, ok, err = page.NextRecord(p.Data, origin, compact)
		}
		level = page.Level(p.Data)
		previous := page.Prev(p.Data)
		if err == nil && found > 0 {
			if _, end, err = t.keyLayout.Parse(p.Data, found, compact, record, nil); err == nil && level > 0 {
				no, err = page.Child(p.Data, found, end, compact)
				level--
			} else if err == nil {
				value = append([]byte{}, record[0]...)
			}
		} else if err == nil {
			no = previous
		}
		at := p.No
		if p.Release(); err != nil {
			return nil, t.pageError(at, err)
		}
		if value != nil || no == page.None {
			return value, nil
		}
	}
	return nil, t.pageError(no, page.ErrList)
}

var (
	systemForeign        = systemTable{"SYS_FOREIGN", 1, 6}
	systemForeignColumns = systemTable{"SYS_FOREIGN_COLS", 2, 6}
)

// latchForeignKeys returns all foreign keys, and keeps DDL from changing them until unlatch is called. It reads the
// dictionary before it takes the latch, and again only if DDL has committed in between.
func (e *Engine) latchForeignKeys() (foreign []reference, unlatch func(), err error) {
	before := e.definitions.Load()
	foreign, err = e.readForeignKeys()
	if unlatch = e.latchShared(); e.definitions.Load() != before {
		foreign, err = e.readForeignKeys()
	}
	return foreign, unlatch, err
}

// readForeignKeys returns all foreign keys. If DDL commits meanwhile, it may read pages that have been freed or reused, and
// neither its result nor its error means anything.
func (e *Engine) readForeignKeys() (foreign []reference, err error) {
	columns := map[string][][2][]byte{}
	table, list := e.dictionaryEntry(systemForeign.name), e.dictionaryEntry(systemForeignColumns.name)
	if table == nil || list == nil || len(table.indexes) == 0 || len(list.indexes) == 0 {
		return nil, nil // no foreign key was ever created
	}
	err = scanSystemTable(e.system, systemForeignColumns, list.indexes[0].root, func(v [][]byte) error {
		id := string(v[0])
		columns[id] = append(columns[id], [2][]byte{bytes.Clone(v[4]), bytes.Clone(v[5])})
		return nil
	})
	if err != nil {
		return nil, err
	}
	err = scanSystemTable(e.system, systemForeign, table.indexes[0].root, func(v [][]byte) error {
		k := constraint{id: v[0], child: v[3], parent: v[4], kind: v[5], columns: columns[string(v[0])]}
		foreign = append(foreign, k.decode())
		return nil
	})
	return foreign, err
}
