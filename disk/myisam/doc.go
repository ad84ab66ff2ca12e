// Package myisam implements MySQL's MyISAM storage engine on its .MYD and .MYI files.
//
// disk/datadir opens tables with it, and file I/O goes through disk/dio.
//
// # Types
//
//   - Header is the start of a .MYI file: the table's state and the layout of its rows and keys.
//   - cursor scans a .MYD file.
//   - store is a writable table, shared by all sessions that have it open. Each index is a B-tree
//     whose pages stay in memory, unpacked, until a commit writes them.
//   - transaction applies changes immediately and cannot roll back.
//   - guard has the checksums of an open table, and checkedFile verifies and updates those of one file.
//   - CopyCheck verifies the checksums for a backup.
//   - plan computes the header of a new table.
//
// # Row formats
//
// Fixed-length rows are stored back to back, and a deleted one begins with a zero byte. A dynamic
// row is a chain of blocks. Each block has a header of 3 to 20 bytes with its length and the
// position of the next block, followed by data without padding spaces and zeros. Rows compressed by
// myisampack are bit streams; packed.go describes them.
//
// # Crash recovery
//
// The first change marks the table as open in its .MYI file, and closing the table or Engine.Sync clears the mark.
// If the mark is found later, the files are checked before they are changed. If they are
// inconsistent, they are rebuilt from the readable rows (repair.go), unless more than one row would be lost.
//
// An update replaces a row with a single write, so a crash between writes leaves the old or the new row. The exception is
// a row that already has several blocks: as in MySQL, the update reuses them, and a crash can lose the row. A crash can
// also tear a write that spans several pages or sectors.
//
// Accounts and stored programs must survive both, so the update of a catalog's row first appends an undo record to the
// .MYI file. It removes the record once the new row is synced. On a full disk, the update runs without the record.
// Recovery applies a record that has the header's stamp (see below). The numbers are big-endian:
//
//	stamp (8) | size of the .MYD (8) | for each block to be overwritten: offset (8), length (8), its bytes
//	length of all this (8) | its CRC-32C (4) | "\xffUN1"
//
// # Checksums
//
// MySQL's formats have no checksums, so TABLE.crc.opt has a copy of the header, and a CRC-32C for each 4 KiB of the
// .MYD file and each 1 KiB of the .MYI file. The checksums are kept in memory while the table is open. Every read verifies
// them, every write updates them, and closing a changed table saves them without a sync. The numbers are big-endian:
//
//	"PCRC" | version 1 (4) | size of the .MYD (8) | size of the .MYI (8) | size of the header (4) | the header
//	the .MYD's CRCs | the .MYI's CRCs | CRC of all this (4)
//
// The checksums apply only while the table's header shows that no other program has written to the table:
//
//   - The header's stamp matches the one in the saved copy of the header. The stamp is a random number that is renewed after
//     each period of writing. MySQL, myisamchk and earlier releases overwrite it whenever they finish a change, and files
//     from a backup have a different stamp.
//   - The header's flag stateChanged is clear. Those programs set it before they begin a change, so the flag stays set if
//     such a program crashes.
//
// Otherwise the checksums are ignored, as is a checksum file that is missing, damaged or of another version. Blocks
// then get checksums as they are read or written. Engine.Protect and crash recovery read all blocks.
//
// While a table is marked as open, the saved checksums describe its earlier rows. Before the store overwrites those rows, it
// sets the bit for their region, one of 32 bits in the header, and syncs the header. After a crash, the checksums of the
// other regions still apply.
//
// A digest covers the whole .MYD file of a table that is marked as open. It is the sum of the blocks' CRCs, each multiplied
// by an odd number.
// A statement ends by writing the digest into the header, and the next statement clears the digest before changing a row.
// Neither write is synced, so a tag ties the digest to the stamp and to dio.Boot. The digest thus applies after a crash of
// the process between two statements, and not after a power failure. A table has a digest only if all its blocks have
// checksums.
//
// # Limits
//
// Changing a table disables its FULLTEXT and SPATIAL indexes in the file, as DISABLE KEYS does.
// Searches use an index in memory instead, which table.Watch keeps up to date.
// ENABLE KEYS on a MySQL server rebuilds the disabled indexes.
//
// A change that would take a file beyond the range of its pointers fails with disk.ErrFull, and has no effect. A table
// whose data file is already beyond that range can only be scanned, until a repair gives it longer pointers.
//
// # Invariants
//
//  1. Corrupt files never cause a read outside a file, and never yield a row longer than its file. They give an
//     error with the file name and offset.
//  2. A block boundary in a .MYD file remains a block boundary forever, so scans stay valid while
//     rows change.
//  3. Saved checksums apply only to bytes that no program has changed since. Losing them never fails a statement.
//  4. Only an explicit repair accepts rows that do not match their checksums.
//  5. Opening and reading a table that was closed properly changes no file.
package myisam
