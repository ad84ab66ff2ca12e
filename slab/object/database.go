package object

import (
	"bytes"

	"github.com/pandabeardb/panda/slab"
)

// DatabasesMax is the number of databases that clients can select. Higher numbers are internal.
const DatabasesMax = slab.CacheDB

// These methods work on whole client databases. Except for Count, they require all keys to be locked. The caller must
// call Select again afterwards.

// Flush empties databases. Their memory is reclaimed later.
func (s *Space) Flush(dbs ...uint16) error {
	s.End()
	return s.moved(s.held.FlushDatabases(s.nowMS, dbs...))
}

// FlushInPlace is like Flush, but for a store with replicas. Replicas receive key removals, but not changes to the
// database mapping. FlushInPlace therefore removes the keys one by one. The caller has called LockEvery.
func (s *Space) FlushInPlace(dbs ...uint16) (err error) {
	var names [][]byte
	for _, db := range dbs {
		if s.Select(db); s.db == slab.CacheDB {
			err = s.Flush(db)
			continue
		}
		var count [1]slab.KeyCount
		s.Count(count[:], db, s.nowMS)
		for cursor, more := uint64(0), count[0].Keys > 0; more; more = cursor != 0 {
			names = names[:0]
			s.End()
			cursor = s.h.Scan(s.db, cursor, s.nowMS, 64, true, func(it slab.Item) { // Walk would skip hashes whose fields have all expired
				names = append(names, bytes.Clone(it.Key()))
			})
			for _, name := range names {
				s.Remove(name)
			}
		}
	}
	return err
}

// Swap swaps two databases.
func (s *Space) Swap(a, b uint16) error {
	s.End()
	return s.moved(s.held.SwapDatabases(a, b, s.nowMS))
}

func (s *Space) moved(err error) error {
	s.key = &noKey
	s.shared.SetDatabases(s.store.Databases())
	if err != nil {
		return ErrMemory
	}
	return nil
}

// Count fills counts for consecutive databases, starting at the number `first`. See slab.Store.CountKeys.
func (s *Space) Count(counts []slab.KeyCount, first uint16, nowMS int64) (exact bool) {
	if s.held.Any() {
		s.End()
	}
	return s.store.CountKeys(counts, first, nowMS, &s.held)
}

// LoadDatabases loads the database mapping from a restored store.
func (x *Shared) LoadDatabases(store *slab.Store) {
	store.LoadDatabases()
	x.SetDatabases(store.Databases())
}
