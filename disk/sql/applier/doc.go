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
//
// An Applier belongs to one goroutine; only Interrupt may be called by others.
package applier
