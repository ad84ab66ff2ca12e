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
// The first change marks the table as open in its .MYI file, and closing the table clears the mark.
// If the mark is found later, the files are checked before they are changed. If they are
// inconsistent, they are rebuilt from the readable rows (repair.go), unless more than one row would be lost.
//
// # Limits
//
// Changing a table disables its FULLTEXT and SPATIAL indexes in the file, as DISABLE KEYS does.
// Searches use an index in memory instead, which table.Watch keeps up to date.
// ENABLE KEYS on a MySQL server rebuilds them.
//
// # Invariants
//
//  1. Corrupt files never cause a read outside a file or a row longer than its file. They give an
//     error with the file name and offset.
//  2. An offset in a .MYD file that once began a block always begins one, so scans stay valid while
//     rows change.
package myisam
