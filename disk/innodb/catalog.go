package innodb

import (
	"bytes"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// The remaining system tables; the first two are in dictionary.go.
var (
	systemTableIDs = systemTable{"ID_IND", 2, 2} // secondary index of SYS_TABLES: ID and name
	systemColumns  = systemTable{"SYS_COLUMNS", 2, 9}
	systemFields   = systemTable{"SYS_FIELDS", 2, 5}
)

// A catalog changes the data dictionary within a mini-transaction.
type catalog struct {
	m      *mtr
	system *tablespace.Space
	page.Dictionary
	keyChanges []foreignKeyChange // for Engine.storedKeys
	keyOrder   map[string]int     // of the added keys; Engine.foreignKeyOrder changes only at the commit
}

func (m *mtr) catalog() (*catalog, error) {
	s := m.store.engine.system
	d, err := m.Modify(s, dictionaryPage)
	if err != nil {
		return nil, err
	}
	return &catalog{m: m, system: s, Dictionary: page.ParseDictionary(d.Data), keyOrder: map[string]int{}}, nil
}

// saveHeader stores the highest IDs in the dictionary header.
func (c *catalog) saveHeader() error {
	d, err := c.m.Modify(c.system, dictionaryPage)
	if err == nil {
		c.RowID = page.ParseDictionary(d.Data).RowID
		page.PutDictionary(d.Data, c.Dictionary)
	}
	return err
}

// tree returns a system table's B-tree, for modification.
func (t systemTable) tree(s *tablespace.Space, root uint32) *btree {
	x := &index{name: t.name, root: root, clustered: t.fields > t.unique, keyFieldCount: t.unique}
	for i := range t.fields {
		compare := bytes.Compare
		if t.isTextField(i) {
			compare = collation.Comparer(LatinSwedish)
		}
		x.fields = append(x.fields, field{column: i, compare: compare, Field: page.Field{Target: i}})
	}
	x.buildLayouts()
	return &btree{index: x, space: s}
}

// isTextField reports whether a field is ordered by a collation, as those of the foreign key tables are.
func (t systemTable) isTextField(field int) bool {
	switch t.name {
	case systemForeign.name, systemForeignOf.name, systemForeignTo.name:
		return true
	}
	return t.name == systemForeignColumns.name && field == 0
}

// insert adds a record. `values` omits DB_TRX_ID and DB_ROLL_PTR.
func (c *catalog) insert(t systemTable, root uint32, values ...[]byte) error {
	tree := t.tree(c.system, root)
	if tree.clustered {
		values = slices.Insert(values, t.unique, encodeUint(c.m.trxID, 6), encodeUint(noHistory, 7))
	}
	record, extra := tree.columnLayout.AppendRedundant(nil, values, nil)
	return c.m.insertTuple(&indexTuple{tree: *tree, layout: tree.columnLayout, record: page.Record{Bytes: record, Extra: extra}, key: values[:t.unique]})
}

// remove deletes all records that begin with a key, and returns copies of their values.
func (c *catalog) remove(t systemTable, root uint32, key ...[]byte) (removed [][][]byte, err error) {
	tree := t.tree(c.system, root)
	if removed, err = c.find(tree, key); err != nil {
		return nil, err
	}
	for _, values := range removed {
		if err = c.m.deleteRecord(tree, values[:t.unique]); err != nil {
			return nil, err
		}
	}
	return removed, nil
}

// find copies the records that begin with a key, as the transaction sees them.
func (c *catalog) find(t *btree, key [][]byte) (found [][][]byte, err error) {
	path, err := c.m.descend(t, key, false)
	if err != nil {
		return nil, err
	}
	scratch := make([][]byte, t.keyFieldCount)
	for no, more, left := path[len(path)-1], true, t.space.Pages(); more && no != page.None; left-- {
		if left == 0 { // the leaves form a cycle
			return nil, t.pageError(no, page.ErrList)
		}
		data, p, err := c.m.readPage(t, no)
		if err != nil {
			return nil, err
		}
		origin, ok, err := page.First(data)
		for ; ok && err == nil && more; origin, ok, err = page.NextRecord(data, origin, false) {
			if _, _, err = t.keyLayout.Parse(data, origin, false, scratch, nil); err != nil {
				break
			}
			order := t.compareKey(scratch, key)
			if more = order <= 0; order == 0 && !page.Deleted(data, origin, false) {
				values := make([][]byte, len(t.fields))
				if _, _, err = t.columnLayout.Parse(data, origin, false, values, nil); err != nil {
					break
				}
				for i := range values {
					values[i] = slices.Clone(values[i])
				}
				found = append(found, values)
			}
		}
		no = page.Next(data)
		releaseIfPinned(p)
		if err != nil {
			return nil, t.pageError(no, err)
		}
	}
	return found, nil
}

func encodeUint(n uint64, size int) []byte {
	return disk.FormIndex.AppendInt(nil, int64(n), size, false)
}
