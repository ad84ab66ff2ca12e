package innodb

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
)

// A change's write set has its clustered keys, and the values that it adds to or removes from other unique indexes.

// A writtenKey is an element of a write set.
type writtenKey struct {
	key    [][]byte
	change int
}

// splitByWriteSet divides changes into sequences whose write sets are disjoint. It returns the first change of each
// sequence, and for each change the next one of its sequence, or -1.
func splitByWriteSet(changes []disk.RowChange, tables map[disk.OpenTable]*tableState) (first, next []int) {
	earlier := make([]int, len(changes)) // a union-find forest, in which a root is the first change of its sequence
	for i := range earlier {
		earlier[i] = i
	}
	root := func(i int) int {
		for ; earlier[i] != i; i = earlier[i] {
			earlier[i] = earlier[earlier[i]]
		}
		return i
	}
	for o, keys := range writtenKeys(changes, tables) { // only the index knows which keys are equal
		slices.SortFunc(keys, func(a, b writtenKey) int { return o.compareKeys(a.key, b.key) })
		for i := 1; i < len(keys); i++ {
			if o.compareKeys(keys[i-1].key, keys[i].key) == 0 {
				a, b := root(keys[i-1].change), root(keys[i].change)
				earlier[max(a, b)] = min(a, b)
			}
		}
	}
	first, next = make([]int, 0, len(changes)), slices.Repeat([]int{-1}, len(changes))
	for i := range slices.Backward(changes) {
		if head := root(i); head == i {
			first = append(first, i)
		} else {
			next[i], next[head] = next[head], i
		}
	}
	slices.Reverse(first)
	return first, next
}

// writtenKeys returns the write sets of all changes, by index.
func writtenKeys(changes []disk.RowChange, tables map[disk.OpenTable]*tableState) map[*indexState][]writtenKey {
	all, fields := map[*indexState][]writtenKey{}, make([][]byte, 0, len(changes))
	add := func(o *indexState, row [][]byte, change int) {
		if row == nil {
			return
		}
		fields = append(fields, make([][]byte, o.UniqueFields)...)
		if key := o.fillFields(fields[len(fields)-o.UniqueFields:], o.state.table, &rowImage{values: row}, nil); !hasNull(key) {
			all[o] = append(all[o], writtenKey{key, change})
		}
	}
	for i, c := range changes {
		for _, o := range tables[c.Table].indexStates {
			switch {
			case o.UniqueFields == 0:
			case c.Before == nil || c.After == nil || !o.hasSameKey(c.Before, c.After):
				add(o, c.Before, i)
				add(o, c.After, i)
			case o.position == 0:
				add(o, c.Before, i)
			}
		}
	}
	return all
}
