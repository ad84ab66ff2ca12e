package object

import (
	"bytes"

	"github.com/pandabeardb/panda/slab"
)

// DatabasesMax is how many databases clients can select. The numbers above are the store's own.
const DatabasesMax = slab.CacheDB

// These concern whole databases of the clients. All keys are locked, but for Count. Select comes after them.

// Flush empties databases. Their memory is given back later.
func (s *Space) Flush(dbs ...uint16) error {
	s.End()
	return s.moved(s.held.FlushDatabases(s.nowMS, dbs...))
}

// FlushInPlace is Flush for a store with replicas, which follow removals but not a change of where a database is
// stored. It removes the keys one by one. LockEvery holds.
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
			cursor = s.h.Scan(s.db, cursor, s.nowMS, 64, true, func(it slab.Item) { // Walk would skip hashes of expired fields
				names = append(names, bytes.Clone(it.Key()))
			})
			for _, name := range names {
				s.Remove(name)
			}
		}
	}
	return err
}

// Swap has two databases change places.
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

// Count fills counts for the databases from first on: see slab.Store.CountKeys.
func (s *Space) Count(counts []slab.KeyCount, first uint16, nowMS int64) (exact bool) {
	if s.held.Any() {
		s.End()
	}
	return s.store.CountKeys(counts, first, nowMS, &s.held)
}

// LoadDatabases takes from a store which database is which, after it was restored.
func (x *Shared) LoadDatabases(store *slab.Store) {
	store.LoadDatabases()
	x.SetDatabases(store.Databases())
}
