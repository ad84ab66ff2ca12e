// Package sqlshard makes a MySQL data directory the state machine of a consensus group.
//
// A Shard is one node's replica: a folder with the data directory and the Raft log. The node's cluster code opens it,
// tells its Group where the replicas should be, and connects sessions to its Server. The work is divided like this:
//
//	cluster/consensus        agrees on the log, elects, and asks for copies
//	sqlshard                 opens and replaces the directory, copies files, compares replicas
//	sql.Replica              leader terms, the lease in statements, DDL's marks, applying entries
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
// # The path of a commit
//
//  1. topology.MySQL.ShardOf maps a database to its shard, and the local Raft group or gossip names the leader.
//  2. The leader executes as a single server does. At commit it proposes the batch's row events
//     (consensus.Group.Propose) and waits for a majority of disks. Only then does it publish the pages. Followers apply
//     the same entries later, and write identical binary logs. replicated.Log.Append is InnoDB's commit log here. The
//     redo is not synced: it stores the entry's index, and sql.Replica.Apply repeats what a crash loses. Followers
//     decide nothing. An entry also has the rows that foreign keys changed (binlog.Cascade) and the files that DDL
//     stored (sql.definitionStep); only the rows of ALTER TABLE are converted on each replica, with the leader's
//     settings, and checked against the leader's sum. Followers do that work (sql.preparation) and wait for their
//     readers (sql.leaderStatement.fence) before the entry is proposed, so the ordered log has no slow step. A follower
//     halts if an entry conflicts with its rows (sql.DisputeError), and is replaced only if a majority or the operator
//     says so. DDL runs before it is proposed, under a replicated.Mark; a replica whose marked work is never committed
//     undoes it or is replaced by a copy.
//  3. A statement needs the leader's lease (consensus.Group.Confirm). A leader that loses its term rolls everything
//     back, and the proxy rebuilds idle sessions on the next one.
//
// Keys are executed first and shipped afterwards, which suits memory. Tables agree first, because a deposed leader
// could be repaired only by a copy. The topology holds only intentions: topology.State.PlanShards names each shard's
// target nodes, and a sqlcluster.keeper on each node opens, moves and deletes the local replica. The shard's own Raft
// configuration is the truth, and gossip never elects. cluster/sqlcluster has the invariants.
//
// # Invariants
//
//  1. A directory is adopted only by the group's first replica, and only while its log is empty.
//  2. A directory is replaced only by a complete copy, and an unusable one is then set aside, as it is when its
//     replica leaves the node (storage.go).
//  3. Unless a majority has the leader's rows, a difference replaces no replica. The operator decides that.
//  4. A repair names the nodes that are right, and its replica takes a copy from no other, even after a restart (repair.go).
package sqlshard
