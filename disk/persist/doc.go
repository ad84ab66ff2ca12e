// Package persist makes the keyspace (a slab.Store) durable with a write-ahead log of its effects, snapshots that keep
// the log short, and recovery from both.
//
// The appliance opens a Keyspace before the event loops start. Open recovers the store, and Close
// makes all changes durable. Mode and Fsync select the durability guarantee, and Recovery reports
// what Open found. Each event loop has a Loop, which tells sessions whether a reply must wait for the
// log. The file formats are in disk/effectlog and disk/snapshot.
//
// # Group commit
//
//	under the shard lock   effects.Stream.Append adds the effect to the open group, in the loop's buffer
//	writer goroutine       Stream.Cut closes the group ─ Writer.Write ─ Sync
//	                       ─ Released advances ─ Passed lets the loops send the waiting replies
//
// A group stays open until the writer wakes up. That happens after a batch of events that left
// replies waiting, when a loop has buffered 512 KiB, and otherwise every 20 ms. Just after a write,
// the writer waits on a dio.Bell, which wakes it sooner than Go's scheduler would.
//
// Besides the writer, one goroutine takes snapshots, and one updates the KEYSPACE file and checks
// the free disk space. Close stops all three.
//
// # Invariants
//
//  1. Groups are atomic, and they preserve causality. If a client sees change A in a reply and then makes change B, B
//     is never in an earlier group than A. A crash leaves a prefix of complete groups.
//  2. With FsyncAlways, no reply reveals an effect that is not yet durable, whichever client caused
//     it. A read is delayed only if it saw such an effect.
//  3. No code waits for the log while it holds a lock. A loop whose buffer is full runs no write
//     request until the writer has emptied the buffer.
//  4. A snapshot is published only when every effect that its scan may have seen is durable in the
//     log. Only then is the log before the snapshot's start deleted.
//  5. Evictions and expirations are logged, so recovery does not bring removed keys back.
//  6. After a restart, CAS tokens continue above all that were ever issued. The directory records
//     that bound.
//
// # Directory layout
//
//	KEYSPACE              text: version, sequence base, last segment, snapshot
//	LOCK                  locked by the process that uses the directory
//	<number>.log          see disk/effectlog
//	<number>.snapshot     see disk/snapshot
//
// # Limits
//
// A loop buffers up to Config.LoopBytes of effects, plus those of the requests that are running
// when the buffer fills. Large values count toward the limit, but are pinned in place rather than
// copied.
//
// # Tests
//
// The crash tests stop the simulated disk at a sample of its calls, also during recovery. With
// -every-crash they try every call with every kind of torn write, which takes half an hour.
package persist
