package innodb

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/pandabeardb/panda/disk"
)

// storedForeignKeys mirrors the foreign keys in the dictionary, so that DDL need not read them all again. Each list is in the
// order of creation. A foreignKeyMap shares the lists, so their elements never change.
type storedForeignKeys struct {
	byChild  map[string][]disk.ForeignKey
	created  map[string][]int // reference.created of each key in byChild
	byParent map[string][]reference
	names    map[string]int // the number of keys with each ID, after foldCase
}

// A foreignKeyChange is a foreign key that DDL has added to the dictionary, or removed from it.
type foreignKeyChange struct {
	reference
	removed bool
}

// lockForeignKeys returns the stored foreign keys. It holds the shared latch and Engine.mu until unlock is called.
func (e *Engine) lockForeignKeys() (stored *storedForeignKeys, unlock func(), err error) {
	unlatch := e.latchShared()
	if e.mu.Lock(); e.storedKeys == nil {
		e.mu.Unlock()
		unlatch()
		var all []reference
		if all, unlatch, err = e.latchForeignKeys(); err != nil {
			unlatch()
			return nil, nil, err
		}
		e.mu.Lock()
		e.storedKeys = newStoredForeignKeys(all, e.foreignKeyOrder)
	}
	return e.storedKeys, func() {
		e.mu.Unlock()
		unlatch()
	}, nil
}

func newStoredForeignKeys(all []reference, order map[string]int) *storedForeignKeys {
	s := &storedForeignKeys{map[string][]disk.ForeignKey{}, map[string][]int{}, map[string][]reference{}, map[string]int{}}
	for i := range all {
		all[i].created = order[all[i].id()]
	}
	slices.SortStableFunc(all, func(a, b reference) int { return cmp.Compare(a.created, b.created) })
	for _, r := range all {
		s.add(r)
	}
	return s
}

// apply makes the changes of one DDL commit. It returns false if a removed key is unknown; s is then unusable.
func (s *storedForeignKeys) apply(changes []foreignKeyChange) bool {
	for _, c := range changes {
		if !c.removed {
			s.add(c.reference)
		} else if !s.remove(c.reference) {
			return false
		}
	}
	return true
}

func (s *storedForeignKeys) add(r reference) {
	at, _ := slices.BinarySearch(s.created[r.table], r.created+1)
	insertShared(s.byChild, r.table, at, r.key)
	insertShared(s.created, r.table, at, r.created)
	parent := pathOf(r.key.Schema, r.key.Table)
	at, _ = slices.BinarySearchFunc(s.byParent[parent], r.created+1, func(other reference, n int) int { return cmp.Compare(other.created, n) })
	insertShared(s.byParent, parent, at, r)
	s.names[foldCase(r.id())]++
}

func (s *storedForeignKeys) remove(r reference) (found bool) {
	parent, name := pathOf(r.key.Schema, r.key.Table), foldCase(r.id())
	inChild := slices.IndexFunc(s.byChild[r.table], func(key disk.ForeignKey) bool { return key.Name == r.key.Name })
	inParent := slices.IndexFunc(s.byParent[parent], func(other reference) bool { return other.table == r.table && other.key.Name == r.key.Name })
	if inChild < 0 || inParent < 0 {
		return false
	}
	deleteShared(s.byChild, r.table, inChild)
	deleteShared(s.created, r.table, inChild)
	deleteShared(s.byParent, parent, inParent)
	if s.names[name]--; s.names[name] == 0 {
		delete(s.names, name)
	}
	return true
}

// insertShared inserts into one of the lists, without a change of the elements that its readers see.
func insertShared[T any](lists map[string][]T, path string, at int, item T) {
	list := lists[path]
	if at < len(list) {
		list = slices.Clone(list)
	}
	lists[path] = slices.Insert(list, at, item)
}

// deleteShared is the reverse of insertShared.
func deleteShared[T any](lists map[string][]T, path string, at int) {
	if list := lists[path]; len(list) > 1 {
		lists[path] = slices.Concat(list[:at], list[at+1:])
	} else {
		delete(lists, path)
	}
}

// foldCase returns the same string for all names that strings.EqualFold finds equal.
func foldCase(name string) string {
	return strings.Map(func(r rune) rune {
		lowest := r
		for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
			lowest = min(lowest, other)
		}
		return lowest
	}, name)
}

// cloneForeignKey copies a key for a caller outside the engine, which may change it.
func cloneForeignKey(key disk.ForeignKey) disk.ForeignKey {
	key.Columns, key.References = slices.Clone(key.Columns), slices.Clone(key.References)
	return key
}
