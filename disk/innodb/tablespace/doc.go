// Package tablespace manages InnoDB's data files: page I/O, space allocation, the doublewrite buffer and
// crash recovery.
//
// disk/innodb stores its B-trees in tablespaces. Page formats are in disk/innodb/page, the redo log is in
// disk/innodb/redo, and pages are cached in disk/buffer.
//
// # Types
//
//   - A Space is the system tablespace or a table's own tablespace, stored in Files (space.go).
//   - A Writer holds the copies of the pages that a mini-transaction modifies (pagecopy.go).
//   - Misses collects the disk accesses that an operation must not make while it holds a lock (miss.go).
//   - An Allocator allocates and frees pages, extents and segments by InnoDB's rules (allocate.go,
//     segment.go).
//
// # Write order and recovery
//
// The redo log is synced first. Doublewrite then writes a batch of pages to the doublewrite buffer in the
// system tablespace, syncs it, and writes the pages in place (doublewrite.go). After a crash, RecoverLog
// replays the redo log and repairs torn pages from the doublewrite buffer (recover.go).
//
// Earlier versions wrote a large commit through a file of its own, which RecoverLarge
// completes or discards (largecommit.go). Space.CheckClean detects an unclean shutdown (clean.go).
// In a replica, FindOutdated detects a table's file that was replaced by an older copy (lastwrites.go).
//
// # Invariants
//
//  1. A file is extended to the size in its header before the redo log refers to the new pages.
//  2. After RecoverLarge and RecoverLog the directory is in the state of a clean shutdown, except for
//     the undo logs of unfinished transactions.
package tablespace
