// Package effectlog implements the file format of the keyspace's write-ahead log: records in frames, and frames in
// segment files. It does not depend on the keyspace itself.
//
// disk/persist passes the effects that the event loops collected to a Writer, and replays the
// batches from Read at the next start. File I/O goes through disk/dio.
//
// # Types
//
//   - Writer appends groups, syncs them, and creates and deletes segments.
//   - Read iterates over the log, Tail describes where it ends, and Repair truncates it there.
//   - Inspect reports the content of the files, even while the log is in use.
//   - DamageError identifies a corrupt record by file and offset.
//
// # Ownership
//
// One goroutine uses a Writer, which borrows chunks until Write returns. A background goroutine,
// which Close stops, creates and removes files. The functions Read and Inspect prefetch data on their own goroutines
// and call the visitor on the caller's goroutine. A Batch is valid until the visitor returns.
//
// # Invariants
//
//  1. Read visits complete groups in order, up to Tail.Group. A frame with several groups is
//     visited completely or not at all.
//  2. Read visits every group that Durable has reported.
//  3. Only the last segment can have a torn end. A segment's end is durable before the next segment
//     is written, and Repair closes the last segment before a Writer continues. A trailing segment with
//     only a header was preallocated, and is not damage.
//  4. A group never spans segments. Within a group, the effects of one slot may be in any order.
//  5. An incomplete frame is corruption if a later frame records that the log was durable beyond the incomplete frame.
//     Otherwise it counts as a torn write. The method Note writes such a later frame for the last group. Tail.Ends
//     reveals missing segments, and the preallocated size reveals a truncated last segment.
//
// # File format
//
// A segment is named <serial>.log. Integers are little-endian.
//
//	header  4096   magic "PNDALOG1", CRC-32C of the rest 4, version 4, serial 8,
//	               identity 8, lower bound of the groups 8, preallocated size 8, zeros
//	frames         each aligned to 4096 bytes and padded with zeros
//	zeros          preallocated space
//
//	frame     64   magic "PNDFRAM1", CRC-32C of the rest 4, bytes of records 4, identity
//	               of the segment 8, last group 8, durable group 8, records 4, flags 4 (1:
//	               the last group ends, 2: the segment ends, 4: only a note of what is
//	               durable), first group 8 (the previous frame's last group plus 1), time 8
//	records        see slab/effects/record
//
// # Limits
//
// A Writer buffers 1 MiB of groups until Flush or Sync. A frame of one group holds up to 8 MiB, or
// one larger record. A reader holds 20 MiB, plus one larger frame and one group that spans frames.
//
// # Tests
//
// `go test -run TestLayout -rewrite` regenerates testdata. FuzzRead fuzzes the reader.
package effectlog
