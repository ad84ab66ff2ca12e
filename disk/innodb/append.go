package innodb

import "github.com/pandabeardb/panda/disk/innodb/page"

// A lastLeaf is the place that a mini-transaction has located last in a clustered index, if that is the index's last leaf.
// Its path stays valid until the leaf is split, provided that the mini-transaction changes the index nowhere else.
type lastLeaf struct {
	index *index // nil: none
	place
}

// locateAfter is locate with a shortcut for ascending inserts, which needs no descent. `last` may be nil.
func (m *mtr) locateAfter(last *lastLeaf, t *btree, key [][]byte) (place, error) {
	if last == nil {
		return m.locate(t, key)
	}
	if last.index == t.index && last.page.Base() == nil && isLastLeaf(last.page.Data) {
		if newest := page.LastInsert(last.page.Data, t.compact); newest != 0 {
			if less, err := t.less(last.page.Data, newest, key, m.keyBuffer(t), t.compact); less && err == nil {
				return place{path: last.path, no: last.no, page: last.page, previous: newest}, nil
			}
		}
	}
	at, err := m.locate(t, key)
	if last.index = nil; err == nil && isLastLeaf(at.page.Data) {
		last.index, last.place = t.index, place{path: append(last.path[:0], at.path...), no: at.no, page: at.page}
	}
	return at, err
}

func isLastLeaf(p []byte) bool { return page.Level(p) == 0 && page.Next(p) == page.None }
