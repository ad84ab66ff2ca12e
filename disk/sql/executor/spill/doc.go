// Package spill buffers rows for a statement, in memory and then in a temporary file. It provides
// the external merge sort behind filesort.
//
// Package executor uses it for sorting, for derived tables, and for groups and distinct rows that
// do not fit in memory.
//
// A Space gives the memory budget and the directory for files. A Buffer accepts rows and can then
// be read any number of times, each time through a Reader. A HashTable stores the build side of a hash
// join, or the rows of an IN subquery. A RowQueue stores the rows that an UPDATE or DELETE has found, and a Set stores
// their IDs. Chains stores the input of DISTINCT aggregates and GROUP_CONCAT. Window functions sort with a Sorter, and
// keep a partition in a List.
//
// # The file
//
// Whenever the memory is full, the rows in memory are sorted and appended to the file as a run. A Reader
// merges the runs and the rows still in memory. The file is unlinked when it is created, so it
// disappears when it is closed or the process ends.
//
// # Order of equal rows
//
// The sort is stable, so that the pages of an ORDER BY … LIMIT neither overlap nor miss a row.
package spill
