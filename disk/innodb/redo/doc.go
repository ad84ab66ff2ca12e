// Package redo writes and replays InnoDB's redo log, the write-ahead log (WAL), in a format that MySQL 5.5
// can recover from.
//
// disk/innodb appends one Group for each mini-transaction: the byte ranges that changed in each page
// (group.go). A Log is the circular set of files ib_logfile0, ib_logfile1 and so on, accessed through
// disk/dio. Appending, syncing and checkpoints are in log.go, and reading for crash recovery is in
// replay.go. fence.go restores the checkpoints that earlier versions invalidated during a large commit.
//
// # Layout
//
// A record consists of its type, the tablespace ID and page number in 1 to 5 bytes each, and the offset
// and bytes to write. A one-byte record ends a group; recovery ignores a group without it.
// disk/innodb/page describes blocks and checkpoints.
//
// # Invariants
//
//  1. A group is recovered as a whole, and never without the groups before it. It survives a process crash
//     once it is flushed, and a power failure once it is synced.
//  2. The log never overwrites records after its last checkpoint; Append returns ErrLogFull first.
//  3. A group is at most GroupMax bytes, because MySQL's recovery cannot parse longer ones.
//
// # Limits
//
// Only the record types that this package writes can be replayed. A log that MySQL left after a crash
// yields ErrForeign.
//
// As in MySQL, the last block is rewritten in place, so a write must not split its 512 bytes. Replay takes a last block
// with a wrong checksum for the end of the log, even if the block held synced groups.
package redo
