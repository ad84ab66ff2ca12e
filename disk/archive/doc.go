// Package archive implements MySQL's ARCHIVE storage engine: compressed rows that can be read and appended to, but not
// changed.
//
// disk/datadir opens tables through Engine, which also creates and drops them. The engine has no transactions.
//
// # File format
//
// A .ARZ file begins with a header of 78 bytes (header.go), optionally followed by an embedded .frm file and a comment.
// The rest is a sequence of raw deflate streams, each followed by the CRC-32 and the length of its content. MySQL writes
// one stream between opening and closing the table; panda also begins a new one after each megabyte, so that a scan can
// verify rows before it returns them. The content is a sequence of rows. Each row has a length of 4 bytes, the NULL
// bitmap of the server's row buffer, and the values that are not NULL. Strings have a length prefix. Integers are
// little-endian.
//
// Eight unused bytes of the header hold a checksum. In a clean file it covers the header, and in a dirty file it covers
// the added rows (checksum.go).
//
// # Invariants
//
//  1. The header says "dirty" on disk before a stream begins, and "clean" only after the stream has ended and is on disk.
//  2. The rows of a statement are written to the file before the statement ends, so they survive a crash of the process.
//  3. When a dirty file is next opened for writing, it is replaced by a new file with all its complete rows. MySQL would
//     demand REPAIR TABLE. Panda demands REPAIR TABLE only if the file has lost rows and a power failure cannot explain
//     the loss.
//  4. A scan reads the rows that existed when it began.
package archive
