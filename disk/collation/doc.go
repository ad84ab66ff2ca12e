// Package collation compares strings as MySQL 5.5's collations do, and converts them to UTF-8.
//
// Storage engines call Comparer to order their keys, disk/frm calls Lookup for character widths,
// and code that prints strings uses a Charset. The tables come from vitess, which no other package
// imports; the comparison code is our own.
//
// # Types
//
//   - Info is a collation's number, name and character set, as MySQL 5.5.9 lists them.
//   - Compare orders two strings.
//   - Charset converts strings to UTF-8.
//
// # Invariants
//
//  1. In every collation except binary, the shorter string is compared as if padded with spaces
//     (PAD SPACE).
//  2. Comparison does not allocate.
package collation
