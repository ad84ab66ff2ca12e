package innodb

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
)

var _ disk.RowPrefetcher = (*openTable)(nil)

// IsCold implements disk.RowPrefetcher.
func (r *openTable) IsCold() bool {
	return r.engine.store != nil && r.space.IsCold() && r.canWrite() == nil
}

// PrefetchRow implements disk.RowPrefetcher.
func (r *openTable) PrefetchRow(values [][]byte, isNew bool) {
	f := prefetchers.Get().(*prefetcher)
	defer prefetchers.Put(f)
	var abandoned buffer.Prefetches
	for i, x := range r.indexes {
		if x == nil || x != r.clustered && !(isNew && r.table.Indexes[i].Unique) {
			continue
		}
		key := x.fillFields(resized(&f.key, x.keyFieldCount), r.table, &rowImage{values: values, id: highestRowID}, nil)
		if !slices.ContainsFunc(key, func(v []byte) bool { return v == nil }) {
			f.leaves(&btree{index: x, space: r.space}, key, &abandoned)
		}
	}
}
