// Package snapshot implements the file format of keyspace snapshots: a header, frames of records,
// and a trailer. It does not depend on the keyspace itself.
//
// disk/persist scans the items while writes continue, and passes their records to a Writer. At the
// next start it loads them with Newest and Read, and replays the log on top with
// effectlog.ReadOptions.After = Header.Begin. Records are encoded as in the log
// (slab/effects/record).
//
// # Types
//
//   - Writer is used as Create, Append, Finish and Publish, or is cancelled with Abandon.
//   - Newest finds the latest published snapshot, and Read returns its records in batches.
//   - Header and Trailer identify the snapshot and summarize its content.
//   - Inspect lists the frames of any file, even a damaged one.
//   - DamageError identifies a corrupt record by file and offset.
//
// # Ownership
//
// One goroutine calls a Writer, and only one Writer at a time works in a directory. The Writer
// copies its input and writes it on a goroutine of its own, which Finish and Abandon stop. Append
// waits for at most one write of 1 MiB per MiB of input. Read stops its goroutines before it
// returns. A Batch is valid until the visitor returns.
//
// # Invariants
//
//  1. A file is complete and durable before it gets its published name. Its records include all
//     effects up to Begin and some of those up to End.
//  2. Older snapshots are removed only after the new name is durable, so a crash leaves the old or
//     the new snapshot. Once Publish has returned nil, the log up to Begin may be deleted.
//  3. A Writer that fails removes its own file immediately and touches no other.
//  4. Read succeeds only on exactly the bytes that Finish wrote. If the newest snapshot was
//     deleted, this package cannot detect it. effectlog.Read detects it if the log has been trimmed: the
//     log then begins too late for the older snapshot.
//
// # File format
//
// A snapshot is named <serial>.snapshot, and <serial>.snapshot.temporary until it is published.
// Integers are little-endian.
//
//	header  4096   magic "PNDSNAP1", CRC-32C of the rest 4, version 4, serial 8,
//	               identity 8, begin group 8, creation 8 (milliseconds since 1970),
//	               logged group 8 (0: unknown), zeros
//	frames         each aligned to 4096 bytes and padded with zeros
//	trailer        the last frame
//
//	frame     64   magic "PNDSFRM1", CRC-32C of the rest 4, bytes of records 4, identity
//	               of the file 8, number 8 (from 0), records before it 8, records 4,
//	               CRC-32C of its records 4, flags 4 (1: trailer), zeros 12
//	records        as effectlog has them, each with its checksum
//
//	trailer        begin group 8, end group 8, creation 8, serial 8, frames 8, bytes of
//	131128         records 8, CRC-32C of the checksums of head and frames in order 4,
//	               slots 4 (16384), the last sequence of each slot 8
//
// An unknown version is rejected and never salvaged. The header's magic, checksum and version have
// the same offsets in all versions.
//
// # Limits
//
// One Append takes up to 8 MiB, or one larger record. A Writer uses 3 MiB of memory. A reader with n verifying
// goroutines (at most 8) uses 5 × (n + 3) + 1 MiB, which is 26 MiB with 2 processors. It also needs memory for the
// largest frame, if that exceeds 1 MiB. A frame is as large as the Append that wrote it.
//
// # Tests
//
// `go test -run TestLayout -rewrite` regenerates testdata. FuzzRead fuzzes the reader.
package snapshot
