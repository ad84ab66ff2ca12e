// Package extsort is an external merge sort for tuples of byte strings. Without a sort order, it returns the tuples in
// the order in which they were added.
//
// disk/innodb sorts index entries and loaded rows with it, and the SQL executor uses it to buffer the rows that a
// statement will change.
//
// A Sorter collects tuples in memory. Whenever the memory is full, it sorts them and appends them to a temporary file
// as a run. The method Next then merges the runs. If a run continues the order of the previous run, the two are joined,
// so sorted input is written once and each tuple is compared only with its predecessor.
//
// # Layout
//
//	tuple   uvarint(length of the fields) field…
//	field   uvarint(length + 1) bytes, or a single 0 for NULL
//
// # Invariants
//
//  1. The sort is stable.
//  2. Memory use stays near Options.Memory regardless of the number of tuples, except that there is always room for at
//     least two tuples.
package extsort
