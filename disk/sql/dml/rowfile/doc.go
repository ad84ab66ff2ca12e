// Package rowfile reads and writes rows as delimited text, for LOAD DATA and
// SELECT … INTO OUTFILE.
//
// The caller checks privileges and stores or supplies the values. This package handles the file
// format, and offers the checks on a file's path and permissions (Open, IsInsideDir).
//
// A Format holds the FIELDS and LINES options with their defaults. A Writer turns rows into lines.
// A Reader splits lines into Fields, each of which is a string or NULL. It treats a byte order mark
// as data; see SkipByteOrderMark.
//
// If a Format has an escape character, a Reader returns exactly the values that a Writer with the
// same Format wrote.
package rowfile
