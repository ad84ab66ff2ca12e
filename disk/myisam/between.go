package myisam

import (
	"sort"
	"time"

	"github.com/pandabeardb/panda/disk"
)

// RecordsInRange estimates the position of each bound as a fraction of the index, and rounds as MySQL 5.5 does.
func (t *table) RecordsInRange(s *disk.Scan) int64 {
	t.store.mu.RLock()
	defer t.store.mu.RUnlock()
	x := t.store.trees[s.Index]
	if x == nil {
		return t.header.State.Records
	}
	w := newKeyWay(x, t.table, s)
	all := t.header.State.Records
	from, to := int64(0), all+1
	if len(w.low) > 0 {
		from = int64(x.part(func(key []byte) bool { d := x.bound(key, w.low); return d < 0 || d == 0 && w.lowOpen })*float64(all) + 0.5)
	}
	if len(w.high) > 0 {
		to = int64(x.part(func(key []byte) bool { d := x.bound(key, w.high); return d < 0 || d == 0 && !w.highOpen })*float64(all) + 0.5)
	}
	return max(to-from, 1)
}

// A sample holds statistics from the first keys of a tree.
type sample struct {
	changes uint64 // the store's change count when the sample was taken
	at      time.Time
	alike   []float64 // indexed by the number of leading columns, minus one
}

const (
	sampledKeys = 4096
	sampleAge   = 10 * time.Second // for a large tree; a small one is recounted after each change
)

// RecordsPerKey estimates how many keys share a value of the leading columns. MySQL 5.5 computes this during a bulk
// load and in ANALYZE.
func (t *table) RecordsPerKey(index, columns int) float64 {
	t.store.mu.RLock()
	defer t.store.mu.RUnlock()
	x := t.store.trees[index]
	if x == nil || t.header.State.Records == 0 {
		return 0
	}
	known := x.sample.Load()
	if known == nil || known.changes != t.store.changes && (t.header.State.Records <= sampledKeys || time.Since(known.at) > sampleAge) {
		known = &sample{t.store.changes, time.Now(), x.count()}
		x.sample.Store(known)
	}
	return known.alike[min(columns, len(known.alike))-1]
}

// count samples the first keys. NULLs count as distinct values.
func (t *tree) count() []float64 {
	groups, keys := make([]int, len(t.key.Segments)), 0
	var last []byte
	t.walk(t.root(), 0, func(key []byte) bool {
		a, b, changed := last, key, last == nil
		for i := range t.key.Segments {
			s := &t.key.Segments[i]
			var x, y []byte
			if y, b, _ = s.take(b); !changed {
				x, a, _ = s.take(a)
				changed = x == nil || y == nil || t.compare[i](x, y) != 0
			}
			if changed {
				groups[i]++
			}
		}
		keys++
		last = append(last[:0], key...)
		return keys < sampledKeys
	})
	alike := make([]float64, len(groups))
	for i := range alike {
		alike[i] = float64(keys) / float64(max(groups[i], 1))
	}
	return alike
}

// walk calls the function `each` for the keys of a subtree, in order, until `each` returns false.
func (t *tree) walk(offset int64, level int, each func(key []byte) bool) bool {
	if offset < 0 || level == keyLevelsMax {
		return false
	}
	n, err := t.node(offset)
	if err != nil {
		return false
	}
	for i := range len(n.ends) + 1 {
		if n.children != nil && !t.walk(n.children[i], level+1, each) || i < len(n.ends) && !each(n.key(i)) {
			return false
		}
	}
	return true
}

// part estimates the fraction of the tree's keys for which the predicate `before` is true.
func (t *tree) part(before func(key []byte) bool) (part float64) {
	width := 1.0
	for offset, level := t.root(), 0; offset >= 0 && level < keyLevelsMax; level++ {
		n, err := t.node(offset)
		if err != nil || len(n.ends) == 0 {
			return part
		}
		i := sort.Search(len(n.ends), func(i int) bool { return !before(n.key(i)) })
		if n.children == nil {
			return part + width*float64(i+1)/float64(len(n.ends)+1)
		}
		width /= float64(len(n.children))
		part += width * float64(i)
		offset = n.children[i]
	}
	return part
}
