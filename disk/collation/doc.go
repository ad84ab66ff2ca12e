// Package collation compares strings as MySQL's collations do, and converts them to UTF-8.
//
// Storage engines call Comparer to order their keys, disk/frm calls Lookup for character widths,
// and code that prints strings uses a Charset. The tables come from vitess, which also
// compares non-ASCII text in the 0900 collations.
//
// # Types
//
//   - Info is a collation's number, name and character set, as MySQL 5.5.9 lists them.
//   - Compare orders two strings.
//   - Charset converts strings to UTF-8.
//
// # Invariants
//
//  1. In every collation except binary and the 0900 collations (IsNoPad), the shorter string is compared
//     as if padded with spaces (PAD SPACE). Engines pad CHAR values, so they use StoredComparer.
//  2. Comparison does not allocate.
//  3. Numbers and stored names mean the same in every personality. Names from users go through
//     Resolve and DefaultFor.
package collation
