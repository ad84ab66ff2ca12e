// Package sqlshard makes a MySQL data directory the state machine of a consensus group.
//
// A Shard is one node's replica: a folder with the data directory and the Raft log. The node's cluster code opens it,
// tells its Group where the replicas should be, and connects sessions to its Server. The work is divided like this:
//
//	cluster/consensus        agrees on the log, elects, and asks for copies
//	sqlshard                 opens and replaces the directory, copies files, compares replicas
//	sql.Replica              tenures, the lease in statements, DDL's marks, applying entries
//	disk/binlog/replicated   entries, the binary log's files, checkpoints
//
// # A commit
//
// InnoDB's group commit applies a batch to copies of its pages, and proposes its row events. When a majority has them on
// disk, it writes the redo group, unsynced, with the entry's index. Followers apply many entries in one commit.
//
// # DDL
//
// Followers apply entries strictly in order. So that none takes long, a leader's statement first has them copy rows, build
// indexes and wait for readers, on a stream of its own (ahead.go). That is only an optimization: the entry is complete, and
// nothing prepared is durable or visible before it.
//
// # Unusable directories
//
// A directory is unusable if it is missing, if another server has run on it, if it cannot apply an entry, if it has DDL
// that the log lacks, if a table's file is outdated, or if a comparison has found it damaged or outvoted. The replica then
// keeps its directory, its log and its vote, serves nothing, and fetches a copy. If an entry does not fit its rows, it may
// be the one that is right, and it first waits for a decision (dispute.go). A full or failing disk only halts it: the
// directory is opened again, which is a crash recovery.
//
// # Copies
//
// A copy is a datadir.Snapshot, which keeps one moment by copy-on-write, together with the binary log up to that
// moment. So no commit waits for a last round of copying, as it would if changed ranges were sent again; the target
// recovers as after a crash, and the log supplies the rest. The stream is a header in JSON with its length before it,
// the files' contents, and a CRC-32C of both. The source verifies the checksums of InnoDB's pages on the way.
//
// # Invariants
//
//  1. A directory is adopted only by the group's first replica, and only while its log is empty.
//  2. A directory is replaced only by a complete copy, and an unusable one is then set aside (storage.go).
//  3. Unless a majority has the leader's rows, a difference replaces no replica. The operator decides that.
//  4. A repair names the nodes that are right, and its replica takes a copy from no other, even after a restart (repair.go).
package sqlshard
