// Package namecase converts the names of databases and tables to lower case, for lower_case_table_names=1.
//
// The result decides a table's file name and a database's shard, so it must be the same in every release. Go's own case
// mapping grows with each version of Unicode; this one stays at Unicode 15.
package namecase
