package innodb

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// A tableState is a table's in-memory state in addition to its pages: recent changes, old versions for read views, and
// locks.
type tableState struct {
	*openTable
	mvcc.TableVersions
	builds
	indexStates    []*indexState  // the clustered index first
	fieldOf        []int          // by column: the field of the clustered index with its whole value
	indexedFields  []indexedField // the clustered index's fields for the columns that are in any index
	hasCollatedKey bool           // values with different bytes can compare equal in some indexed column
	undoRisk       undoRisk
	cascades       atomic.Uint64 // see CountCascades
	dropped        bool          // its rows are gone; guarded by store.writing
	evicted        atomic.Bool   // the engine has dropped this state, so a foreign key lookup must get a new one
	hasCounter     atomic.Bool   // the counter is initialized; updates read this field instead of the counter's cache line
	probeMu        sync.Mutex    // taken last
	probe          storedVersion // for lookups of rows that may have undo records, and of FULLTEXT entries
	counter        autoIncrement
}

// An indexState is an index together with its row versions and locks.
type indexState struct {
	*index
	*mvcc.Index
	state           *tableState
	position        int          // in tableState.indexStates
	number          int          // position in the table's Indexes; -1: the hidden clustered index
	clusteredFields []int        // positions of the clustered key in its records
	completeFrom    uint64       // snapshots from before this commit would miss entries
	contended       atomic.Int32 // see contendedCommits
	conflicted      bool         // the last drafts could not be adopted; guarded by store.writing
}

func newTableState(r *openTable) *tableState {
	ts := &tableState{openTable: r}
	ts.EngineTable = ts
	ts.addIndex(r.clustered, ClusteredKey(r.table))
	for i, x := range r.indexes {
		if x != nil && x != r.clustered {
			ts.addIndex(x, i)
		}
	}
	for _, w := range r.wordIndexes {
		w.cachedState.Store(newTableState(w.openTable))
	}
	ts.StoredWriter, ts.fieldOf = ts.storedWriter, make([]int, len(r.table.Columns))
	for i, f := range r.clustered.fields {
		if f.prefix == 0 && f.column >= 0 {
			ts.fieldOf[f.column] = i
		}
		if length := ts.indexedLength(f.column); f.prefix == 0 && length > 0 {
			ts.indexedFields = append(ts.indexedFields, indexedField{i, length})
			ts.hasCollatedKey = ts.hasCollatedKey || f.column >= 0 && !sortsByBytes(&r.table.Columns[f.column])
		}
	}
	ts.undoRisk = ts.findUndoRisk()
	return ts
}

func (ts *tableState) addIndex(x *index, number int) {
	o := &indexState{index: x, state: ts, position: len(ts.indexStates), number: number, clusteredFields: x.clusteredPositions(ts.clustered)}
	distinct := 0
	switch {
	case x.clustered && number < 0:
		distinct = 1
	case x.clustered || ts.table.Indexes[number].Unique:
		distinct = len(ts.table.Indexes[number].Parts)
	}
	o.Index = ts.TableVersions.AddIndex(distinct, x.compareKeys, func(values [][]byte, row *mvcc.VersionChain) [][]byte {
		return x.keyInChain(ts.table, ts.makeRow(values, row.Key), row)
	})
	o.BytewiseWidths = bytewiseWidths(ts.table, x)
	ts.indexStates = append(ts.indexStates, o)
}

// An indexedField is a field of the clustered index, and the number of its bytes that index keys use.
type indexedField struct{ position, length int }

// indexedLength returns how many bytes of a column suffice to build all index keys. It is 0 if no key has the column.
func (ts *tableState) indexedLength(column int) (length int) {
	for _, o := range ts.indexStates {
		for _, f := range o.fields[:o.keyFieldCount] {
			if f.column == column {
				length = max(length, cmp.Or(f.prefix, indexedBytesMax))
			}
		}
	}
	return length
}

// clusteredPositions returns the positions of the clustered key's fields in this index's key.
func (x *index) clusteredPositions(clustered *index) (places []int) {
	keys := x.fields[:x.keyFieldCount] // if the key has only a prefix of a column, the whole column follows the key
	for _, f := range clustered.fields[:clustered.keyFieldCount] {
		at := slices.IndexFunc(keys, func(g field) bool { return g.column == f.column && g.prefix == 0 })
		if at < 0 {
			at = slices.IndexFunc(keys, func(g field) bool { return g.column == f.column && g.prefix == f.prefix })
		}
		places = append(places, at)
	}
	return places
}

// compareKeys orders keys by the fields that both have.
func (x *index) compareKeys(a, b [][]byte) int {
	if len(b) > len(a) {
		b = b[:len(a)]
	}
	return x.compareKey(a, b)
}

// rowKey extracts the clustered key from a record's key.
func (o *indexState) rowKey(record, key [][]byte) [][]byte {
	key = key[:0]
	for i, at := range o.clusteredFields {
		key = append(key, o.state.clustered.fields[i].truncate(o.state.table, record[at]))
	}
	return key
}

// keyOf is a row's key in an index.
func (x *index) keyOf(t *disk.Table, row *rowImage) [][]byte {
	return x.fieldsOf(t, row, x.keyFieldCount)
}

// keyInChain is like keyOf, but uses the memory of a version chain.
func (x *index) keyInChain(t *disk.Table, row *rowImage, c *mvcc.VersionChain) [][]byte {
	return x.fillFields(c.Fields(x.keyFieldCount), t, row, nil)
}

// hasSameKeys reports whether two versions of a row have the same bytes in every indexed column.
func (ts *tableState) hasSameKeys(a, b [][]byte) bool {
	for _, o := range ts.indexStates {
		if !o.hasSameKey(a, b) {
			return false
		}
	}
	return true
}

func (x *index) hasSameKey(a, b [][]byte) bool {
	for i := range x.keyFieldCount {
		if column := x.fields[i].column; column >= 0 && !equalValues(a[column], b[column]) {
			return false
		}
	}
	return true
}

// makeRow wraps a version's values for building index records. `key` is the row's clustered key.
func (ts *tableState) makeRow(values, key [][]byte) *rowImage {
	row := &rowImage{values: values}
	if ts.clustered.fields[0].column == columnRowID {
		row.id = key[0]
	}
	return row
}

// appendRowID appends the encoded clustered key, which is disk.Row.ID.
func appendRowID(dst []byte, key [][]byte) []byte {
	for _, v := range key {
		n := len(v) + 1
		if v == nil {
			n = 0
		}
		dst = append(append(dst, byte(n>>8), byte(n)), v...)
	}
	return dst
}

// parseRowID decodes what appendRowID wrote.
func (ts *tableState) parseRowID(id []byte) ([][]byte, error) {
	return ts.splitRowID(make([][]byte, 0, ts.clustered.keyFieldCount), bytes.Clone(id))
}

// splitRowID is like parseRowID, but appends parts of the ID to an empty key.
func (ts *tableState) splitRowID(key [][]byte, id []byte) ([][]byte, error) {
	for len(id) >= 2 {
		n := int(id[0])<<8 | int(id[1])
		if id = id[2:]; n == 0 {
			key = append(key, nil)
			continue
		}
		if n--; n > len(id) {
			break
		}
		key, id = append(key, id[:n:n]), id[n:]
	}
	if len(key) != ts.clustered.keyFieldCount || len(id) > 0 {
		return nil, fmt.Errorf("%s: %w", ts.table, errNoID)
	}
	return key, nil
}

// gapStart returns the key of the last row before `key`, or at `key` if `open` is set. A gap lock begins there. The
// result is nil if there is no such row. The Guard may miss a partition.
func (o *indexState) gapStart(g *mvcc.Guard, key [][]byte, open bool, misses *tablespace.Misses) (last [][]byte, err error) {
	if len(key) == 0 {
		return nil, nil
	}
	t := btree{o.index, o.state.space, misses}
	scratch := make([][]byte, t.keyFieldCount)
	p, at, err := t.leafBefore(key, scratch, open)
	if err != nil {
		return nil, err
	}
	if p != nil {
		defer p.Release()
		if _, _, err = t.keyLayout.Parse(p.Data, at.last, t.compact, scratch, nil); err != nil {
			return nil, err
		}
		last = mvcc.Clone(scratch)
	}
	return o.Preceding(g, key, open, last), nil
}
