// Package statistics keeps a sample of each table's rows for the optimizer.
//
// Package planner evaluates a query's conditions on the Sample to estimate their selectivity. This method covers
// correlated columns and LIKE as well as equalities. The planner also uses the Sample to estimate a column's number of
// distinct values. Index ranges are estimated by the engines (disk.RangeEstimator).
//
// A Table belongs to an open table and is shared by all sessions. It takes its sample on first use
// and keeps it until ANALYZE TABLE, or until a tenth of the rows has changed. The STATS_ options of the table can turn
// off that renewal, and the Store.
//
// A Store keeps the samples across restarts; package tablecache reads and writes its file. Samples
// affect only estimates, so the file may be lost or out of date. A sample is used only for a table
// with the same path and the same column definitions.
//
//	file    "panda statistics 1\n", tables, CRC-32 of all that (4 bytes, little-endian)
//	table   path, hash of the definition, row count, changes since the sample, rows as one string
//	row     disk.Form, and a string for each column
//
// Numbers are unsigned varints. A string is stored as its length plus one, followed by its bytes; a stored length of 0
// means NULL.
package statistics
