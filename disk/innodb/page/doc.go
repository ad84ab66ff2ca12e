// Package page encodes and decodes InnoDB's on-disk pages and redo log blocks.
//
// disk/innodb and its subpackages use it to read and write tables, and the command line uses it to display pages
// (notes.go). It does no I/O and imports no other package of this module.
//
// # Layout
//
//	0      4  checksum                    24  2  type
//	4      4  page number                 26  8  flush LSN (first page of an ibdata file)
//	8      4  previous page of the level  34  4  tablespace ID
//	12     4  next page of the level      38     data
//	16     8  LSN of the newest change    16376  old checksum, and the LSN's low half
//
// Integers are big endian. An index page (index.go) holds a list of records in key order, from the infimum
// to the supremum record. The directory at the end of the page points to every fourth to eighth record.
//
// COMPACT and REDUNDANT records are read in record.go and written in write.go and delete.go, through a Draft
// (draft.go). Checksums
// are in checksum.go, compressed pages in zip.go, off-page columns in blob.go, extents and segments in
// extent.go and space.go, and log blocks and checkpoints in log.go.
//
// # Ownership
//
// Functions borrow a page's bytes, and the slices that they return point into the page.
//
// # Invariants
//
//  1. No function reads outside the page, whatever it contains. Bad offsets produce an error.
package page
