// Package results defines what a statement returns to its client: column metadata, rows and a
// final status.
//
// Package sql sends the results of each statement to an Output. Package wire/mysql has an Output that writes protocol
// packets. Collector and Discard are Outputs for the server's internal statements.
//
// A Column is the metadata of one result column, and ColumnsOf (column.go) derives it from a query
// plan. A Status carries the affected rows, the insert id, the warning count and the status flags.
//
// Flags have the numeric values of the MySQL protocol, and each column gets the flags that
// MySQL 5.5.9 gives it.
package results
