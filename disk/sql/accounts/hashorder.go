package accounts

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
)

// A slot is an element of MySQL's linear hash table: the first entry of a bucket, or a later one in its chain. MySQL
// stores table and column grants in such tables, which grow by one bucket per entry, and lists them in slot order.
type slot struct {
	entry int
	hash  uint32
	next  int // next slot in the chain; -1: none
}

// hashOrder returns the order in which MySQL's hash table lists n entries that were inserted one by one.
func hashOrder(n int, hash func(i int) uint32) []int {
	slots, size := make([]slot, 0, n), 1 // size is the power of two that the bucket count is growing towards
	for i := range n {
		count := len(slots)
		slots = append(slots, slot{next: -1})
		free := count
		if half := size / 2; half > 0 && bucket(slots[count-half].hash, size, count) == count-half {
			free = splitBucket(slots, count-half, half)
		}
		h := hash(i)
		at := bucket(h, size, count+1)
		next := -1
		if at != free { // the occupant is moved
			slots[free] = slots[at]
			if owner := bucket(slots[at].hash, size, count+1); owner == at {
				next = free
			} else {
				for slots[owner].next != at {
					owner = slots[owner].next
				}
				slots[owner].next = free
			}
		}
		slots[at] = slot{i, h, next}
		if count+1 == size {
			size *= 2
		}
	}
	order := make([]int, n)
	for i, s := range slots {
		order[i] = s.entry
	}
	return order
}

// bucket returns the bucket of a hash when there are count buckets.
func bucket(hash uint32, size, count int) int {
	if at := int(hash) & (size - 1); at < count {
		return at
	}
	return int(hash) & (size/2 - 1)
}

// splitBucket divides a bucket's chain between that bucket and the new last bucket. The first entry of each chain moves
// to its bucket's slot; the other entries stay in place. splitBucket returns the slot that becomes free.
func splitBucket(slots []slot, first, half int) (free int) {
	last := len(slots) - 1
	free = last
	ends := [2]int{-1, -1}
	heads := [2]int{first, last}
	for at := first; at >= 0; {
		s := slots[at]
		to := 0
		if int(s.hash)&half != 0 {
			to = 1
		}
		place := at
		if ends[to] >= 0 {
			slots[ends[to]].next = at
		} else if place = heads[to]; place != at {
			free = at
		}
		slots[place] = slot{s.entry, s.hash, -1}
		ends[to] = place
		at = s.next
	}
	return free
}

// sortByHashOrder returns entries in the order in which MySQL lists them.
func sortByHashOrder[T any](all []T, collated uint16, key func(*T) string) []T {
	if len(all) < 2 {
		return all
	}
	sorted := make([]T, len(all))
	for i, from := range hashOrder(len(all), func(i int) uint32 {
		h := collation.NewHash()
		h.Text(collated, []byte(key(&all[i])))
		return h.Value()
	}) {
		sorted[i] = all[from]
	}
	return sorted
}

// A loadOrder holds the order in which table or routine grants were first seen.
type loadOrder map[string]int

// arrange returns table, function or procedure grants in the order in which MySQL lists them, and records their load
// order. MySQL loads them in key order and inserts later grants as they are made. `before` is nil for a full reload.
func (order loadOrder) arrange(all []objectGrant, before loadOrder) []objectGrant {
	type entry struct {
		key         string
		loaded, row int
	}
	entries := make([]entry, len(all))
	for i, o := range all {
		e := entry{key: strings.Join([]string{routineType(o.function), o.host, o.schema, o.user, o.name}, "\x00"), loaded: math.MaxInt, row: i}
		if at, ok := before[e.key]; ok {
			e.loaded = at
		}
		entries[i] = e
	}
	slices.SortFunc(entries, func(x, y entry) int {
		if before == nil {
			return cmp.Or(strings.Compare(x.key, y.key), x.row-y.row)
		}
		return cmp.Or(cmp.Compare(x.loaded, y.loaded), x.row-y.row)
	})
	loaded := make([]objectGrant, len(all))
	for i, e := range entries {
		loaded[i], order[e.key] = all[e.row], i
	}
	return sortByHashOrder(loaded, collation.ByName("utf8_bin"), func(o *objectGrant) string { return o.user + "\x00" + o.schema + "\x00" + o.name + "\x00" })
}
