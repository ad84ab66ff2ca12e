// Package buffer is the buffer pool: a scan-resistant cache for the pages of MySQL's data files.
//
// disk/innodb and disk/myisam get their pages from the pool, which reads through disk/dio. The pool never writes:
// InnoDB changes pages with File.BeginEdit or File.Replace, keeps them pinned while they are dirty, and
// flushes them itself.
//
// A Pool is the memory for all files, split into shards with one lock each. A File is one file's pages:
// Get serves point lookups, and Scan serves sequential access with read-ahead (file.go). Prefetch loads
// a page that a Get will need. Eviction is in pool.go: a new page enters a probation list and moves to a protected list only if a lookup uses
// it again.
//
// # Ownership
//
// A Page is pinned until its Release, which the caller calls exactly once. It does not change while a reader uses it.
// A Reader protects its page with a hazard pointer instead (hazard.go).
// Several goroutines may use a File; if two of them request a page at the same time, the page is read just once.
//
// # Invariants
//
//  1. The pool never exceeds its configured size, which is at least PagesMin pages.
//  2. A page is verified once, when it is read. Every request for a damaged page returns an error that
//     names the file and the page. An error of the operating system is not cached.
//  3. Pages that only a scan has read are evicted first.
//
// # Limits
//
// A cursor pins at most two pages. If all pages of a shard are pinned, a read fails with ErrFull.
package buffer
