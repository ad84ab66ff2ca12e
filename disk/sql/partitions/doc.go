// Package partitions implements table partitioning by RANGE, LIST, HASH and KEY, as in MySQL 5.5.
//
// A Definition (definition.go) is a PARTITION BY clause, as stored in a table's .frm file. Package
// sql uses it to create partitioned tables, and Alter (alter.go) applies partition management
// statements to it. describe.go lists partitions for information_schema.
//
// A Router (router.go) evaluates the partitioning function for a row. AttachRouter gives each partitioned table a
// Router when the table is opened. Package `partitioned` uses the Router to choose the partition for each row that it
// writes. A pruner (prune.go) maps the ranges of a query's conditions to the partitions that can hold matching rows.
//
// Every row is stored in the partition in which MySQL would look for it, except in the cases that canPrune,
// mayMisplace and hashesUnlikeMySQL describe. To keep this guarantee for KEY partitioning on strings, a collation whose hash function is not
// known is rejected.
package partitions
