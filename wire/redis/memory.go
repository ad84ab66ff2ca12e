package redis

import (
	"cmp"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/pandabeardb/panda/internal/memlimit"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// Memory is checked once, before a command, transaction or script starts. The request then runs to completion. The
// store enforces maxmemory in steps of whole slab runs (slab.Handle.Admit). A limit that is small compared with such a
// step is enforced here instead. Before each command, the small limit is compared with the bytes that the keys occupy.

const (
	// SmallestLimit is the smallest limit that the store is given. A smaller maxmemory is enforced by this package
	// instead.
	SmallestLimit = 32 << 20

	victims = 10 // keys sampled per eviction; as accurate as Redis's 5 samples with its eviction pool
	// victimsPerPlace limits the samples from one position in the index, because neighbors may share a hash tag and so
	// be similar.
	victimsPerPlace = 2
)

// smallLimit is a maxmemory below SmallestLimit. A change of settings replaces the whole struct, so a loop that is
// still enforcing the old limit cannot mark the new limit as exceeded.
type smallLimit struct {
	bytes  int64
	policy string
	full   atomic.Bool // the limit is exceeded, and nothing may be evicted
	// searchedAt records the last search that found nothing to evict. It holds the server's change count at that time plus
	// 1, or 0 to force a new search. A search reads the whole index, so it is repeated only after a change or a tick.
	searchedAt atomic.Int64
}

func (l *smallLimit) isFull() bool { return l != nil && l.full.Load() }

// admit makes room for a request that may store data, and sets worker.oom. `flags` holds the request's flags or, for
// EXEC, the flags of the queued commands. A master's commands are never refused.
func (s *session) admit(row *command.Spec, flags command.Flags, args [][]byte) {
	w := s.worker
	stores, bytes := flags&command.DenyOOM != 0 || row.Scripts, 0
	if s.tx != nil && row.Name == "exec" {
		stores, bytes = stores || s.tx.scripts, s.tx.bytes
	} else if stores && s.tx == nil {
		bytes = storedBytes(args)
	}
	w.oom = w.server.knobs.smallLimit.Load().isFull() || stores && w.server.exceedsLimit(args)
	if !w.oom && stores && !w.server.pause.active(w.SeenMS) { // the data must not change during a pause
		w.oom = !w.Handle.Admit(bytes)
	}
	w.oom = w.oom && !s.follows
}

// overdraftMin is the minimum allowance for transactions that store data beyond the limit. A transaction can exceed the
// limit if its first change needed no memory. Without a bound, a series of such transactions would never be refused.
// Once the allowance is used up, they are refused before their first change.
const overdraftMin = 16 << 20

// isNearLimit reports whether the excess over the memory limit is still small, and the machine has room for more. Small
// means less than an eighth of the limit, or less than overdraftMin.
func (srv *Server) isNearLimit() bool {
	used, limit := srv.env.Store.MemoryBytes()
	if small := srv.knobs.smallLimit.Load(); small != nil {
		limit = small.bytes
	}
	return used < limit+max(limit/8, overdraftMin) && !srv.env.Store.IsNearCapacity()
}

// exceedsLimit reports whether one argument is larger than the store's limit. The store would refuse that argument
// anyway, so nothing is evicted.
func (srv *Server) exceedsLimit(args [][]byte) bool {
	const belowAnyLimit = 1 << 20
	return slices.ContainsFunc(args, func(a []byte) bool {
		if len(a) < belowAnyLimit {
			return false
		}
		_, limit := srv.env.Store.MemoryBytes()
		return int64(len(a)) > limit
	})
}

// storedBytes estimates the memory that a request's arguments take in the store.
func storedBytes(args [][]byte) (bytes int) {
	const overhead = 16
	for _, a := range args[1:] {
		bytes += len(a) + overhead
	}
	return bytes
}

// applyMemory passes maxmemory to the store. The caller holds knobs.mu.
func (srv *Server) applyMemory() error {
	limit := srv.conf.Int("maxmemory")
	if srv.replica.Active() && srv.conf.On("replica-ignore-maxmemory") {
		limit = 0 // the master enforces its own limit and replicates its evictions
	}
	var small *smallLimit
	if limit > 0 && limit < SmallestLimit {
		small = &smallLimit{bytes: limit, policy: srv.conf.Text("maxmemory-policy")}
	}
	srv.knobs.smallLimit.Store(small)
	if srv.env.SetLimit != nil {
		return srv.env.SetLimit(limit)
	}
	return nil
}

// holdLimit evicts keys until memory use is within the limit, or until the limit is replaced. It records whether the
// limit is still exceeded.
func (w *worker) holdLimit(limit *smallLimit) {
	srv := w.server
	if srv.pause.active(w.SeenMS) { // the data must not change
		return
	}
	over := w.usedMemory() > limit.bytes
	if over && !w.locked && srv.oldestScript() == nil && w.Handle.RemoveFlushed(w.SeenUnixMS()) {
		over = w.usedMemory() > limit.bytes
	}
	for over && limit.policy != "noeviction" && srv.knobs.smallLimit.Load() == limit {
		if at := 1 + srv.changes(); at == limit.searchedAt.Load() || !w.evictOne(limit.policy) {
			limit.searchedAt.Store(at)
			break
		}
		over = w.usedMemory() > limit.bytes
	}
	limit.full.Store(over)
}

// releaseBuffers frees the loop's buffers that large values have enlarged.
func (w *worker) releaseBuffers() {
	if w.current == nil {
		memlimit.NoteLarge(w.space.ReleaseBuffers())
	}
}

// victim is a key that may be evicted.
type victim struct {
	db   uint16 // the client database number
	name []byte
	rank int64 // the lowest rank is evicted first
}

// evictOne evicts one key according to policy. It returns false if no key may be evicted.
func (w *worker) evictOne(policy string) bool {
	list := w.victims(policy)
	if len(list) == 0 {
		return false
	}
	for i := range list {
		v := &list[i]
		w.space.Select(v.db)
		w.space.Lock(v.name, w.SeenUnixMS())
		v.rank = w.space.EvictionRank(v.name)
		w.space.Unlock()
	}
	v := slices.MinFunc(list, func(a, b victim) int { return cmp.Compare(a.rank, b.rank) })
	w.space.Select(v.db)
	w.space.Lock(v.name, w.SeenUnixMS())
	gone := w.space.Remove(v.name)
	w.space.End()
	if srv := w.server; gone && srv.tracking.Any() {
		w.noteChanges(w.space.Changes())
	}
	if gone {
		w.notifyIn(v.db, []command.Event{{Class: command.ClassEvicted, Name: "evicted", Key: v.name}})
	}
	w.space.Unlock()
	if w.current != nil { // nil during a tick
		w.space.Select(w.current.db)
	}
	if gone {
		w.server.counts.evicted.Add(1)
		w.sendInvalidations()
	}
	return true
}

// The method `victims` samples the keys that the policy covers. A key may be listed more than once.
func (w *worker) victims(policy string) (list []victim) {
	for want := victimsPerPlace; want <= victims; want += victimsPerPlace {
		if list = w.appendVictims(list, want, strings.HasPrefix(policy, "volatile")); len(list) < want {
			break
		}
	}
	return list
}

// appendVictims appends keys, starting at a random position in the index, until the list has the given number of
// entries.
func (w *worker) appendVictims(list []victim, want int, volatile bool) []victim {
	look := func(it slab.Item) bool {
		if (!volatile || it.ExpiresAtMS() != 0) && it.DB() != slab.CacheDB {
			list = append(list, victim{db: w.server.clientDB(it.DB()), name: slices.Clone(it.Key())})
		}
		return len(list) < want
	}
	cursor := w.Handle.EvictionCursor()
	for range 2 { // wrap around to the keys before the random position
		for len(list) < want && !w.Handle.Walk(&cursor, w.SeenUnixMS(), walkBuckets, look) {
		}
		if len(list) >= want {
			break
		}
		cursor = slab.Cursor{}
	}
	return list
}
