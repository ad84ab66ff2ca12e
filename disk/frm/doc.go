// Package frm reads and writes MySQL's .frm table definition files, and prints the definitions.
//
// disk/datadir passes it a file's bytes and gets a disk.Table, whose strings point into those
// bytes.
//
// # File format
//
// Integers are little-endian.
//
//	0      header, 64 bytes: format, engine, section offsets, table options
//	64     "//", 0, and the offset of the form
//	128    a checksum, if panda has written the file (checksum.go); MySQL leaves zeros here
//	4096   keys: flags, parts, names, comments
//	       a row with the column defaults
//	       engine name, partitioning, long comments
//	form   288 bytes: the number of columns and the lengths of their sections
//	       screens (obsolete)
//	       17 bytes per column, names, ENUM and SET values, comments
//	end    only in version 2 (records.go): records of tag (1), number (1), position (4), length (4) and text;
//	       then their total length (4) and a CRC-32 (4)
//
// The records hold what MySQL 5.5 lacks, such as CHECK constraints and generated columns. A file with an unknown
// version or record is refused.
//
// # Limits
//
// Files from MySQL 3.23 on can be read, unless they are encrypted.
package frm
