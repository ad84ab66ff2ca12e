// Package applier applies binary log events to a SQL session. It knows nothing of where they come
// from: disk/sql/slave feeds it from a relay log, and point-in-time recovery from binary log files.
//
// # Types
//
//   - Applier follows the groups of a log (transactions and single statements), runs statements in
//     their logged context, and commits the log position together with the rows.
//   - RowApplier applies table maps and row events. The BINLOG statement uses it without an Applier.
//   - Filter holds the replicate-* rules, and ErrorSet is slave_skip_errors.
//   - Host and RowHost are interfaces to the session, which package sql provides. In a cluster the host is also a
//     Forwarder, which passes the changes of spread databases to their shards.
//
// # Invariants
//
//  1. The stored position is the end of a group, and InnoDB holds the changes of exactly the groups
//     before it. Several complete groups may share one commit.
//  2. Before a group makes a durable change that cannot be rolled back (DDL, MyISAM), a mark is stored
//     with the position. After a crash the marked group may or may not have been applied. The applier repeats the group
//     if that is harmless. Otherwise it stops and reports the group.
//  3. A row is found by a unique key, else by another index, else by one scan for all rows of its
//     statement.
//  4. If a newer master's DDL is known to produce different rows on this server, the applier corrects the rows or stops
//     (newer.go, newercheck.go). The personality 8.4 rewrites the DDL of an older master (translate.go).
//  5. Groups that share a commit stay separate in the server's own log, each with its GTID. A group whose GTID is
//     executed is skipped.
//  6. Workers (queue.go) change neither the result nor the log. A transaction that has used them makes no irreversible
//     change, and is repeated without them after any error.
//  7. A group that takes AUTO_INCREMENT values from a table's counter is not rolled back for the sake of other groups,
//     unless that table is in another shard.
//
// An Applier belongs to one goroutine; only Interrupt may be called by others.
//
// # DDL of a newer master
//
// Under the personality 5.5, the applier stops with error 1235 in these cases:
//
//   - ALTER TABLE turns stored dates or times into numbers other than DECIMAL, or times into dates, or drops fractional
//     seconds that only one of the servers would round.
//   - MariaDB's ALTER TABLE replaces NULL in a TIMESTAMP column.
//   - MariaDB's REFERENCES clause in a column definition of an InnoDB table has CASCADE or SET NULL.
//   - TRUNCATE PARTITION names a partition of a table that has rows and is partitioned by KEY of a temporal column.
//   - ALTER TABLE adds a TIMESTAMP DEFAULT CURRENT_TIMESTAMP to a table that has rows and is in a spread database.
//
// In other databases, the applier adds that column and then sets it to the master's time in one transaction. If that
// fails, the error has the time, and START SLAVE updates the remaining rows. The operator must update them and skip the
// statement if it also adds an unnamed key or changes a foreign key, or if the rows exceed a cluster's 256 MB.
//
// Under 5.5, the applier adds utf8mb4_unicode_520_ci where a database, table or column of MySQL 8 names only utf8mb4. In
// casts and routines, utf8mb4 still means utf8mb4_general_ci.
//
// The applier runs the version comments that the master ran. It skips one that has only options such as ALGORITHM or
// LOCK, and stops if the statement fails without it.
//
// Under 8.4, an older master's GRANT creates accounts, its SET PASSWORD takes a hash, its utf8mb4 means
// utf8mb4_general_ci, and MySQL's CHECK is dropped. Statements that the applier adds get the replica's own GTIDs.
//
// # Workers
//
// Workers find, lock and change rows; there are up to 16 times as many if the table is not in memory. The SQL thread
// itself applies statements, partial row images, and tables with foreign keys, partitions, FULLTEXT indexes or virtual
// columns, without a primary key on whole columns, or of other engines than InnoDB.
package applier
