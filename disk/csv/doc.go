// Package csv implements MySQL's CSV storage engine.
//
// disk/datadir opens tables through Engine, which also creates and drops them. File I/O goes
// through disk/dio. The engine has no transactions: changes apply immediately and cannot be rolled
// back.
//
// # File format
//
// A table consists of a .CSV file with one line per row and a .CSM file of 35 bytes, which holds a
// magic number, a version, the row count and an in-use flag.
//
//	1,"a \"b\"\n","2010-01-02"
//
// Numbers are unquoted. All other values are quoted, with the escapes \" \\ \n and \r; files
// written by hand may omit the quotes. Strings are in their column's character set, and a TIMESTAMP
// is in the machine's time zone.
//
// Users edit and replace these files, so only two kinds of damage can be detected: a line that is no row, and a
// file that has become shorter and ends inside a line.
//
// # Invariants
//
//  1. A scan reads the file that it opened to its end, whatever happens to the table meanwhile.
//  2. Inserts append to the file. Updates and deletes are held in memory until the statement ends.
//     Then a new file, which begins with the updated rows, atomically replaces the old one.
package csv
