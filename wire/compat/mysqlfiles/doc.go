// Package mysqlfiles contains only tests. They check that the storage engines and MySQL 5.5.9 read
// the same data from the same files.
//
// The tests call disk/datadir and its engines as the command line and SQL do. The server comes from
// wire/compat/mysqld.
//
// # What is tested
//
//   - Random tables, with varied columns, keys, row formats and character sets, read through every
//     key and in ranges.
//   - Very long values, very many rows and empty tables.
//   - .frm files, SHOW CREATE TABLE, partitions, MERGE and packed tables, views and triggers.
//   - The order of collations.
//   - Files that panda writes and MySQL then reads, checks and recovers.
//   - Checksums: they find damage, but accept tables that other programs wrote, copied or left after a crash.
//   - Published sample databases. PANDA_SAKILA names their directory.
//
// TestFixture generates the data directory of disk/disktest. PANDA_TEST=long runs 1,000 tables, all
// characters of all collations, and tables of a million rows.
//
// # Invariants
//
//  1. The same seed generates the same tables.
//  2. Expected results always come from MySQL, never from this code.
package mysqlfiles
