// Package slab is the in-memory keyspace: the shards, their hash index, and the slab allocator for items. It is
// independent of any protocol.
//
// Protocol sessions call it from the event loops:
//
//	k := h.Key(0, name)                // hash and slot, once per request
//	it, err := h.Reserve(&k, spec)     // allocate before locking; may evict
//	it.WriteAt(body, 0)
//	l := h.Lock(&k)                    // lock the key's shard
//	cas := l.Put(it, nowMS)            // or l.Find, then read or change the item
//	l.Unlock()                         // frees the replaced item
//
// # Types
//
//   - Store is the keyspace, and Handle is one event loop's access to it.
//   - Key is a key with its hash and slot. A key's identity is its database and its bytes.
//   - Locked is a locked shard with the operations on one key. Held is the set of shards that a
//     command has locked.
//   - Item is an item's memory, valid until Unlock.
//   - Tier receives values that are moved out of memory.
//   - Snapshot is a point-in-time view of the items. The store may change while a Snapshot is read.
//   - Effect describes a change, and EffectLog receives every Effect (see slab/effects).
//   - Observer learns which keys are written, while one is set.
//
// admit.go makes room before a Redis command, and sample.go, weights.go and frequency.go evict by Redis's policies.
// sparse.go speeds up searches for rare kinds of keys, and deadlines.go for expired keys.
// expired.go keeps the expired items that a replica or a recovery may still need.
// cachedb.go separates cache items from other keys, and shield.go keeps the two kinds from evicting each other.
// edit.go changes parts of strings. compact.go frees sparsely used runs, and census.go
// counts the keys of each database.
//
// # Locks
//
// A shard's lock guards its index and the items in it. A free list's lock guards the runs of one
// size class in one domain, the segment lock guards the index's memory, and the arena lock guards
// the unassigned runs. The lock order is: memory reclamation (Store.reclaiming), shard, free list
// or segments, arena.
//
// Loops that work on different keys share nothing:
//
//   - A shard's lock has a version, so a small string can be read without taking the lock (peek.go).
//   - Each Handle caches free chunks (chunkcache.go), and chooses its own victim run for eviction (Handle.reclaim).
//   - Scripts that lock only their declared keys run side by side (confine.go).
//
// A reserved item belongs to the caller that reserved it. The value of a pinned large item may be
// read without a lock. The Store owns one goroutine, the populator, which Close stops.
//
// # Invariants
//
//  1. An item's first word is nonzero if and only if the item is in the index. That word is written atomically, under
//     the shard lock.
//  2. Every change to a shard goes through `commit`, and is preceded by a call of `preserve` (snapshot.go).
//  3. Reclamation only try-locks shards, so a caller may allocate while it holds shard locks.
//     Allocating first is better, because other loops wait less.
//  4. A run keeps its size class while any of its chunks is in use or eviction is examining it.
//     Eviction moves an item only under the item's shard lock. It moves a piece of a large value only while the
//     value is not pinned.
//  5. The arena contains no Go pointers, so the garbage collector never scans it.
//  6. A memory file is used only if all its checksums match.
//
// # Memory layout
//
// The arena is address space divided into runs of 64 KiB. A run holds chunks of one size class, or
// index segments, or one piece of a large value. Small size classes are 8 bytes apart; larger ones grow by about an
// eighth, and the largest ones by a sixteenth. These sizes are rounded up so that they divide a run evenly. A large
// value fills whole runs, and the remainder (its tail) takes one or two chunks. An item is laid out as follows:
//
//	 0  stamp      8   slot sequence << 14 | slot
//	 8  lengths    4   value length (16 bits), group (6), heat (2), key length (8)
//	12  bits       4   14 bits (item.go), access time in seconds (18)
//	    large      8   reference count, value length; for values from 16 KiB
//	    cas        8   a token that the client chose
//	    expiry     6   milliseconds since the epoch; also present if the chunk has room
//	    flags      4   the client's flags
//	    db         2
//	    key            followed by the value, or by aligned references to its pieces
//
// A key of 255 bytes or more is preceded by its length in 4 bytes, and has 255 in the lengths field. A key of more
// than 16,000 bytes is stored outside the item (longkey.go). A container that is too large for its item is stored in
// nodes (node.go).
//
// With Config.File the arena is that file: run n is at byte n * 65536, and run 0 is unused. Save
// writes the remaining state to FILE.meta, whose format is in restart_metadata.go.
//
// # Limits
//
// Keys have up to 512 MiB and values up to 1 GiB. The arena addresses 8 TiB (40 bits, in units
// of 8 bytes). The access clock spans 3 days, so idle times are capped at 2 days.
//
// # Tests
//
// FuzzStore compares operations with a model. FuzzRestartMetadata runs faster with TMPDIR on a tmpfs. In race builds
// the arena is Go memory, so that the race detector sees every access. Peek is disabled in race builds and with a
// memory file, so its tests run in ordinary builds.
package slab
