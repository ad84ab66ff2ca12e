// Package sqlshard makes a MySQL data directory the state machine of a consensus group.
//
// A Shard is one node's replica: a folder with the data directory and the Raft log. The node's cluster code opens it,
// tells its Group where the replicas should be, and connects sessions to its Server. The work is divided like this:
//
//	cluster/consensus        agrees on the log, elects leaders, and asks for copies
//	sqlshard                 opens and replaces the directory, copies files, compares replicas
//	sql.Replica              leader terms, lease checks in statements, DDL marks, applying entries
//	disk/binlog/replicated   entries, the binary log's files, checkpoints
//
// # A commit
//
// InnoDB's group commit applies a batch to copies of its pages, and proposes the batch's row events. When a majority has the
// events on disk, InnoDB writes the redo group together with the entry's index. It does not sync the redo log. Followers
// apply many entries in one commit, and independent rows in parallel (innodb.Transaction.ApplyBatch).
//
// # DDL
//
// Followers apply entries strictly in order. A slow entry would delay all later ones. So before the leader proposes DDL, it
// asks the followers to copy rows, build indexes and wait for readers. These requests use a separate stream (ahead.go). They
// are only an optimization: the entry alone is sufficient, and the prepared work is neither durable nor visible until the
// entry is applied.
//
// # Unusable directories
//
// A directory is unusable if it is missing, if another server has run on it, if it cannot apply an entry, if it has DDL
// that the log lacks, if a table's file is outdated, or if a comparison has found it damaged or different from the majority.
// The replica then keeps its directory, its log and its vote, serves nothing, and fetches a copy. If an entry conflicts with
// the replica's rows, those rows may be the correct ones, so the replica first waits for a decision (dispute.go). A full or
// failing disk only halts the replica. The replica then reopens its directory and runs crash recovery.
//
// # Copies
//
// A copy consists of a copy-on-write snapshot (datadir.Snapshot) and the binary log up to the same point. No
// changed ranges need to be sent again, so commits never wait for a copy. The target runs crash recovery on the copy, and
// gets the later changes from the Raft log. The stream is a length-prefixed JSON header, the files' contents,
// and a CRC-32C of both. The source verifies the checksums of InnoDB's pages as it sends them.
//
// # The path of a commit
//
//  1. topology.MySQL.ShardOf maps a database to its shard, and the local Raft group or gossip names the leader.
//  2. The leader executes statements as a single server does. At commit it proposes the batch's row events
//     (consensus.Group.Propose) and waits for a majority of disks. Only then does it publish the pages. Followers apply
//     the same entries later, and write identical binary logs. replicated.Log.Append is InnoDB's commit log here. The
//     redo is not synced: it stores the entry's index, and sql.Replica.Apply reapplies any entries whose changes are lost in
//     a crash. Followers apply results instead of computing them. An entry also has the rows that foreign keys changed
//     (binlog.Cascade) and the files that DDL stored (sql.definitionStep); only the rows of ALTER TABLE are converted on
//     each replica, with the leader's settings, and checked against the leader's checksum. Followers do that work
//     (sql.preparation) and wait for their readers (sql.leaderStatement.fence) before the entry is proposed, so the ordered
//     log has no slow step. A follower halts if an entry conflicts with its rows (sql.DisputeError), and is replaced only if
//     a majority or the operator decides against it. DDL runs before it is proposed, under a replicated.Mark; if the marked
//     work is never committed, the replica undoes it or is replaced by a copy.
//  3. A statement needs the leader's lease (consensus.Group.Confirm). A leader that loses its term rolls everything
//     back, and the proxy rebuilds idle sessions on the next leader.
//
// A change to a memcached or Redis key is executed first and replicated afterwards, which suits data in memory. A change to
// a table goes through Raft first, because a deposed leader with uncommitted changes could be repaired only by a full copy.
// The topology holds only the intended placement: topology.State.PlanShards names each shard's target nodes, and a
// sqlcluster.keeper on each node opens, moves and deletes the local replica. The shard's own Raft configuration is
// authoritative, and gossip plays no part in elections. cluster/sqlcluster has the invariants.
//
// # Invariants
//
//  1. A directory is adopted only by the group's first replica, and only while its log is empty.
//  2. A directory is replaced only by a complete copy. An unusable directory is set aside, not deleted, when it is replaced
//     or when its replica leaves the node (storage.go).
//  3. A replica that differs is replaced automatically only if a majority has the leader's rows. Otherwise the operator
//     decides.
//  4. A repair names the nodes whose data is correct. The replica under repair accepts a copy only from those nodes, even
//     after a restart (repair.go).
package sqlshard
