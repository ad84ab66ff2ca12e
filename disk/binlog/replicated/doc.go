// Package replicated is a binary log that is fed by a consensus log, so that all replicas of a data directory write
// identical files.
//
// disk/sql uses a Log as the disk.ReplicatedLog of InnoDB's group commit. On the leader, Append gives a batch's events
// their final positions, proposes them, and writes them once they are committed. On a follower it writes the events of
// the entries whose rows are being committed. Rotation, purging and RESET MASTER are entries too.
//
// # Entries
//
//	kind 1 | control, as JSON
//	kind 2 | offset | source file | source offset | source mark | mark | note | events
//	kind 3 | offset | source file | source offset | source mark | mark | note | cascades | events
//
// Numbers are uvarints, and strings have a length prefix. `offset` is where the events belong in the active
// file. The source fields hold a slave's position, unless the source file is "=". A note carries disk/sql's data for
// the other replicas when a group changes anything besides InnoDB rows. Such a group has its own entry.
//
// The leader adds the GTID events. Entries have no event checksums; each replica adds them when it writes its file.
//
// An entry of kind 3 has results: the rows that foreign keys have changed (binlog.Cascade), and the files that DDL has
// stored. The files are in the entry's note. For kind 2, followers repeat cascades and DDL themselves. A leader sends
// kind 2 only while a node may run release 1.0.0-rc1.
//
// # Durability
//
// A commit syncs neither the files nor the redo log, because the consensus log is already synced. A checkpoint syncs
// both and then writes the State: an index, and the end of the binary log at that index. After a crash the files are
// cut back to that end, and the entries after the index are applied again. InnoDB stores the index of its last commit
// with the rows. Entries up to that index are only written to the binary log's files, and are not applied to the tables
// again (Replay).
//
// # Marks
//
// DDL and changes of MyISAM tables take effect before they are proposed, or before their index is stored. A checkpoint
// first stores a Mark in the State to announce such work. A mark is removed by the entry that names it.
//
// # Invariants
//
//  1. The files, the index and the marks change only in the serial stage of the commit pipeline.
//  2. State.Index is at most InnoDB's index, and the files are durable up to State.End.
//  3. After a proposal has failed, nothing more is proposed in the same term.
package replicated
