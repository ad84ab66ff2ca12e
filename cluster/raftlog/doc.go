// Package raftlog stores one replica's Raft log in segment files.
//
// cluster/consensus appends batches of entries together with its own state (term, vote, configuration), which
// this package does not interpret. A batch costs one write and one sync, and survives a crash whole or not at all.
// The log also holds the hints for absent replicas, so it can be much larger than memory: Open reads only the
// header of each segment and the contents of the last one.
//
// # Ownership
//
// One goroutine at a time calls Append. Any goroutine may call the other methods meanwhile. The data of an entry
// is immutable: Append retains the data, and Entries may return it to several callers.
//
// # Layout
//
// A segment is named by its sequence number, and is a series of records followed by zeros. Integers are little
// endian. The CRC-32C covers the rest of the record. In every record but the header, the CRC is seeded with the owner
// and the sequence number, so that user data cannot pass for a record.
//
//	record  crc u32 | length u32 | kind u8 | payload
//	header  "pandarl1" | owner u64 | oldest segment u64 | first index u64 | created i64 | (index u64 | term u64)...
//	entry   index u64 | term u64 | type u8 | data
//	end     "bEnd" | batch number u64 | state
//
// An entry replaces all earlier entries with the same or a higher index. The pairs in the header give the terms of
// all entries before the segment.
//
// # Invariants
//
//  1. A segment gets its name only when its header and first batch are durable.
//  2. A batch is stored in one segment and counts only if its end record is intact.
//  3. Only the last batch can be torn. A bad record before a later batch is reported as ErrDamaged.
//  4. No entry in a segment has an index below the segment's first index.
package raftlog
