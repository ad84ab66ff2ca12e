// Package mvcc implements InnoDB's multi-version concurrency control (MVCC) and its locks, in memory.
//
// disk/innodb adds row versions here, writes the newest ones to the pages at commit, and merges both
// sources when it reads. This package does no I/O.
//
// # Types
//
//   - Store is the state that all transactions share, and Trx is the state of one transaction (trx.go).
//   - TableVersions holds a table's changed rows. An Index orders them like one of the table's indexes
//     and holds that index's locks (versions.go).
//   - A VersionChain holds one row's versions, from the newest back to the stored one (row.go), and their
//     memory (rowmemory.go).
//   - A ReadView is a reader's snapshot. Purge drops the versions that no view can see (readview.go).
//   - A Snapshot is a read view in terms of transaction IDs, for changes that were written to the pages with undo
//     records. Such changes leave memory, and a version marked InPages redirects readers to the pages (spill.go).
//
// # Locks
//
// A record lock covers one row. A RangeLock covers consecutive rows and the gaps between them, and serves
// as next-key and gap lock (lock.go). An uncommitted version locks its row implicitly. Table locks and
// intention locks are in tablelock.go. The lock queue, the lock wait timeout, duplicate key checks and
// deadlock detection are in lockwait.go, and lock escalation is in escalate.go.
//
// # Invariants
//
//  1. Store.Latch guards everything. The caller holds it, at least shared, unless a method says
//     otherwise. A lock wait releases it temporarily.
//  2. The oldest version of a chain is committed, and no reader needs an older one.
//  3. A key consists of the index fields that identify a record. A shorter key matches all keys that
//     begin with it.
//
// # Limits
//
// SpillBytes, HistoryBytes and LockBytes bound the memory of a transaction's changes, of old versions and of a
// transaction's locks. If a transaction still exceeds Store.MaxBytes, it is rolled back.
package mvcc
