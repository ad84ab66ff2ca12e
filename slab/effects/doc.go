// Package effects is the store's change stream. It delivers every change, in atomic groups, to the code that logs,
// displays or replicates it.
//
// A Stream is the slab.EffectLog of its store. Its readers include the write-ahead log
// (disk/persist), `watch evictions` (wire/memcache), replication and notifications.
//
//	shard.commit ─ Append adds a record to the open group, in the source's buffer
//	Cut          ─ closes the group and collects it from every buffer ─ Reader.Take ─ Done
//
// # Types
//
//   - Stream is the change stream. Attach, Follow and Detach add and remove readers at any time.
//   - Reader receives groups. Queue is a buffering Reader for consumers that are slower than the
//     store.
//   - Source is one event loop's side of the stream. A Source can keep the changes of a turn in one
//     group.
//   - Batch collects records, from the stream or from a scan of the store.
//   - Players applies records to a store, for replication or recovery. Stream.Keep writes the applied records to that
//     store's log.
//
// # Copying a store
//
// A record (slab/effects/record) holds the state after a change, never the client's request. A
// running store can therefore be copied like this:
//
//	q := effects.NewQueue(64<<20, wake)
//	stream.Follow(q)                     // receives every later change
//	scan the store, Batch.Add each item  // need not be a point-in-time snapshot
//	players.Play(those records, false)
//	for { group, records, lost := q.Next(); players.Play(records, true) }
//
// A record older than the copy's state is ignored, so the scan may overlap the stream and records
// may arrive twice. The records of one slot have consecutive sequence numbers (Stamp is sequence <<
// 14 | slot), so a reader can filter by slot and detect gaps. flush_all is a record of KindFlushAll
// that gives, for each slot, the sequence up to which all keys are gone.
//
// # Closing groups
//
// The log's writer closes a group with Cut and Done, every 20 ms or when replies are waiting.
// Without a log, the event loops' ticks call Flush. A reader that cannot wait for a tick also calls Flush. With a log,
// Flush wakes the writer.
//
// # Invariants
//
//  1. An effect's group number is read under its buffer's lock. A loop may hold that lock for a whole turn, and Cut
//     takes the lock after closing the group. A collected group is therefore complete. If a client sees change A in a
//     reply and then makes change B, B is never in an earlier group than A.
//  2. All changes of one command are in one group.
//  3. No code waits for a reader under a shard lock. The lock order is shard, buffer, blocks.
//  4. Within a group the effects of one slot may be in any order. Players sorts them by sequence.
//  5. Without readers nothing is recorded, and a change costs one branch.
//
// # Why each loop has a buffer
//
// With one loop, a buffer and a shared ring both take 0.12 µs per record. With two loops and a
// writer on two cores, buffers take 0.3 µs and a ring 0.7 µs, because all loops contend for the ring's counter. A
// buffer can also pin large values instead of copying them, and has no fixed size that must fit every burst. The cost
// is that a slot's records must be sorted.
//
// # Slow readers
//
// Take must not block, and only borrows the bytes that it receives. The log applies backpressure to the loops through
// Source.Pending. A full Queue discards its content and reports the loss, and its reader starts over with a scan. The
// watch command drops lines and counts them.
package effects
