// Package tier is the cache's second tier: it stores values on flash, addressed by references that the owner keeps in
// memory.
//
// The keyspace appends values that do not fit in memory, and sessions read them back. The package
// calls disk/dio and depends on neither the keyspace nor a protocol.
//
// # Types
//
//   - Tier manages pages in files. Ref locates a value in 12 bytes.
//   - Read is a read in progress. Bucket groups values that should share pages.
//   - Owner reports which values are live when a page is compacted.
//   - Policy, Stats and PageStat are the operator's settings and statistics.
//
// # Concurrency
//
// Event loops call Append, Delete, Live and Read, none of which waits for the disk. Reads go to the
// kernel through the loop's own dio.Queue. Two dio.Pools perform all writes, as well as any reads that the kernel
// refuses. One goroutine compacts pages; Close stops that goroutine and the pools. One mutex guards everything except
// copying and checksums, and is never held while an Owner is called.
//
// A Read's memory is valid until Release or, after Keep, until Tier.Release.
//
// # Invariants
//
//  1. Read returns what Append stored, or an error. The checksum covers the header, key and value
//     and also the page, version and offset, so data in a reused page is never mistaken for the
//     value.
//  2. A page is opened with a version that no page had before, and a Ref with another version is
//     dead. A page is not reused while a write to it is in flight.
//  3. An I/O error only turns values into misses. After a failed write the file accepts no new values, but its other
//     values remain readable as long as the disk works.
//  4. ErrGone means that the value was dropped for lack of space. A value that the disk lost gives
//     ErrDamaged or the disk's error, and its page stays until the space is needed.
//
// The tier is not durable. It starts empty, unless the previous tier was closed with CloseKeeping and the owner passes
// the resulting mark (a token) to Open (keep.go).
//
// # File format
//
// A file is a sequence of pages, and a page is a sequence of flushed write buffers. Each buffer is
// aligned to a 4,096-byte block and padded with zeros. Zeros also precede a record if that small
// gap saves reading a block. Records are aligned to 8 bytes:
//
//	 0  checksum  4  CRC-32C of page, version, offset and all that follows
//	 4  value     4  its length
//	 8  key       2  its length, not 0
//	10  head      2  its length
//	12  head, key, value
//
// # Space management
//
// Each bucket fills one page at a time. Pages with few live values are compacted: their values are
// appended again and the owner is notified. If there is still no free page, the oldest is dropped
// with all its values.
//
// # Limits
//
// There are 8 write buffers, and a value with its key and header must fit in one. Up to 256 reads
// totalling 32 MB are in flight, and 8 MB of read buffers are kept for reuse. A tier has at most a
// million pages.
package tier
