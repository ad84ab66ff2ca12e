// Package mysqlslave tests replication between server processes: panda and MySQL 5.5.9 in each pairing and
// binary log format, panda as the slave or master of newer servers, and the tools that read a binary log.
// It has only tests.
//
// The workload tests compare master and slave row by row, after concurrent writers and after kill -9. The gate
// runs a few short cases, and PANDA_TEST=long runs all of them. disk/sql/slave tests power failures and damaged
// events within one process.
package mysqlslave
