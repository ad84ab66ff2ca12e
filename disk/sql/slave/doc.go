// Package slave makes the server a replication slave of MySQL 5.5 or of panda, or of a newer server
// that logs rows.
//
//	master ── receiver (I/O thread) ── relay log ── SQL thread ── disk/sql/applier ── tables
//
// Package sql executes the replication statements through a Slave and provides the Slave's sessions. appliance/mysqld
// provides the connection to the master.
//
// # Files
//
// master.info (the connection, and how far the log was received), relay-log.info (how far it was
// applied), the relay logs and their index have the formats of MySQL 5.5. Either server can continue with
// the files of the other after a clean stop.
//
// # Crash safety
//
// While a thread runs, none of these files is kept durable. The applied position is instead stored in
// InnoDB with each commit. A stored position therefore means that the slave did not stop cleanly: it
// overrides the files, and the relay log is fetched again. When both threads have stopped, the files are
// synced and the stored position is cleared.
//
// With MASTER_AUTO_POSITION the master chooses the position, from the GTIDs that are executed or in the relay log. A
// group that a lost connection has cut off is rolled back, and arrives again.
//
// # Locks
//
// Slave.control serializes the statements that start, stop or reconfigure the slave. relayLog.mu is held
// while the relay log is written. Slave.mu guards the state that SHOW SLAVE STATUS reads, and is taken last.
//
// # The path of a transaction
//
//  1. The slave's I/O thread checks each event from the master (slave.dump.queue) and appends batches to the relay log.
//  2. The SQL thread passes them to applier.Applier.Apply. A statement runs through sql.replicator.RunQuery with its
//     logged context. Row events are collected until their statement ends, and applier.rowWriter.applyChange writes
//     them straight to the txn.Txn. During a backlog they are queued for innodb.Transaction.ApplyBatch instead.
//  3. slave.sqlThread.betweenGroups commits, or lets the next transaction join the same commit while there is a
//     backlog. The master's position is stored in the same redo group, so the commit need not wait for a sync: events
//     lost in a crash are fetched again. If the slave has a binary log, recorder.Recorder.EndGroup keeps the
//     transactions apart, and the whole batch shares the syncs, or one entry of a cluster's log.
//
// In a cluster, sql.forwarder passes the events of spread databases to a sql.Receiver in their shard. Those shards
// commit first, each with the position of its last event, so that they can skip the events that the slave repeats after
// a failure.
package slave
