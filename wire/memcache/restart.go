package memcache

import (
	"fmt"
	"strconv"

	"github.com/pandabeardb/panda/slab"
)

// Besides the items, a warm restart keeps the same state as in memcached: the start time, a pending flush_all, the
// number of the last log line, and the reported size of the hash table. The restart resets the counters, and any
// settings that commands have changed.
const (
	stateStarted = "process_started_ms"
	stateFlush   = "flush_second"
	stateOldest  = "oldest_live_ms"
	stateGID     = "logger_gid"
	stateHash    = "hashpower"
)

// RestartSettings returns the settings that a saved store must match. The fields use memcached's names.
func RestartSettings(c Config) []slab.Field {
	set := &c.Settings
	return []slab.Field{
		{Name: "slab_config", Value: strconv.FormatFloat(set.GrowthFactor, 'g', -1, 64)},
		{Name: "chunk_size", Value: strconv.Itoa(set.ChunkSize)},
		{Name: "item_size_max", Value: strconv.Itoa(c.ItemSizeMax)},
		{Name: "slab_chunk_size_max", Value: strconv.Itoa(set.SlabChunkMax)},
		{Name: "use_cas", Value: strconv.FormatBool(!c.CASDisabled)},
	}
}

// State returns the fields that the next process receives in Env.Restored after a restart. All loops must have stopped.
func (s *Server) State() []slab.Field {
	field := func(name string, n int64) slab.Field {
		return slab.Field{Name: name, Value: strconv.FormatInt(n, 10)}
	}
	return append([]slab.Field{
		field(stateStarted, s.env.UnixMS(s.env.StartedAtMS)),
		field(stateFlush, s.flushSecond.Load()),
		field(stateOldest, s.oldestMS.Load()),
		field(stateGID, int64(s.trace.number.Load())),
		field(stateHash, s.hashPower(s.env.Store.Stats().Items)),
	}, s.cacheState()...)
}

// restore applies the fields from State. It skips unknown names, which come from other versions.
func (s *Server) restore(state []slab.Field) error {
	take := map[string]func(n int64){
		stateStarted: func(n int64) { s.env.StartedAtMS = min(n, s.env.StartedAtMS) }, // the clock may have been set back
		stateFlush:   s.flushSecond.Store,
		stateOldest:  s.oldestMS.Store,
		stateGID:     func(n int64) { s.trace.number.Store(uint64(n)) },
		stateHash:    s.hashPowerMax.Store,
		stateCacheDB: func(int64) { s.env.Store.NoteCacheDB() },
	}
	for _, f := range state {
		if f.Name == stateCacheMarks {
			if err := s.restoreCacheMarks(f.Value); err != nil {
				return fmt.Errorf("memcache: invalid %s in the saved state: %w", f.Name, err)
			}
		}
		if take[f.Name] == nil {
			continue
		}
		n, err := strconv.ParseInt(f.Value, 10, 64)
		if err != nil {
			return fmt.Errorf("memcache: invalid %s in the saved state: %w", f.Name, err)
		}
		take[f.Name](n)
	}
	return nil
}

// hashPowerFirst is the initial hash power of memcached's table (HASHPOWER_DEFAULT).
const hashPowerFirst = 16

// hashPower emulates hash_power_level: the binary logarithm of the number of buckets that memcached would have for this
// many items. memcached's table doubles when it has more than 1.5 items per bucket, and never shrinks. The store's own
// index grows in small steps, at points that depend on its random hash seed; hash_bytes reports the real size of that
// index.
func (s *Server) hashPower(items int64) int64 {
	now := int64(max(hashPowerFirst, s.config.Settings.HashpowerInit))
	for items > 3<<(now-1) {
		now++
	}
	for {
		most := s.hashPowerMax.Load()
		if now <= most {
			return most
		}
		if s.hashPowerMax.CompareAndSwap(most, now) {
			return now
		}
	}
}
