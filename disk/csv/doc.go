// Package csv implements MySQL's CSV storage engine.
//
// disk/datadir opens tables through Engine, which also creates and drops them. File I/O goes
// through disk/dio. The engine has no transactions: changes apply immediately and cannot be rolled
// back.
//
// # File format
//
// A table consists of a .CSV file with one line per row and a .CSM file, whose first 35 bytes hold a
// magic number, a version, the row count and an in-use flag.
//
//	1,"a \"b\"\n","2010-01-02"
//
// Numbers are unquoted. All other values are quoted, with the escapes \" \\ \n and \r; files
// written by hand may omit the quotes. Strings are in their column's character set, and a TIMESTAMP
// is in the machine's time zone.
//
// # Checksums
//
// MySQL writes zeros into 24 bytes of the .CSM file whenever it closes the table or begins to append. Panda stores a mark in
// those bytes, and appends its checksums after the first 35 bytes. The checksums are valid only while the mark is intact, that
// is, until another program writes the table.
//
// The checksums cover a prefix of the .CSV file. A user may therefore append lines, or fill an empty table by replacing its
// file; any other edit needs Engine.Repair. The whole file is verified before the first scan, and each scan that reaches the end
// verifies it again. Each statement saves the checksum of the rows that it has added, without a sync. After the host has
// restarted, only the checksum of the synced rows counts, since a power failure may have lost the other rows.
//
// # Invariants
//
//  1. A scan reads to the end of the file that it opened, whatever happens to the table meanwhile.
//  2. Inserts append to the file. Updates and deletes are held in memory until the statement ends.
//     Then a new file, which begins with the updated rows, atomically replaces the old one.
//  3. Whenever a crash occurs, the file's prefix matches the saved checksums.
package csv
