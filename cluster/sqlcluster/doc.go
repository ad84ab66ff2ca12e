// Package sqlcluster runs a node's part of MySQL in the cluster: it keeps the local replicas in line with the topology,
// tells the proxy where each shard is, and executes the operator's commands.
//
// appliance opens a Node beside the membership and gives it a Server, which owns MySQL's listeners and options.
//
//	topology ──> Node.run ──> one keeper per shard ──> sqlshard.Shard ──> consensus.Group
//	gossip ────> view ──────> directory ─────────────> sqlproxy.Front ──> clients
//
// The topology names each shard's target nodes; the shard's own Raft configuration is authoritative. A keeper opens the
// local replica, passes the target to its group, hands leadership to the first target, and deletes the replica once
// the group has removed it (keeper.go). Leaders report their voters back to the topology, so that a leaving node stays
// a member until no shard needs its vote.
//
// The node that leads the home shard also moves existing databases to their shards (mover.go). The record of those
// moves is in that shard's log, and the topology is updated from that record; disk/sql/move.go has the protocol.
//
// # Consent
//
// A node serves the cluster's MySQL only after root or the node's user has enabled it on that node (enable.go). A topology alone
// cannot enable it. Otherwise any local user could join the node to a cluster of their own and read the node's tables and files.
// Once enabled, the node never returns to its own data directory by itself, not even after it has left the cluster: clients would
// get outdated rows.
//
// # The path of a move
//
//  1. panda cluster spread records the database as waiting in the home shard's sql.Moves. sqlcluster.membership.makeMoves
//     runs on whichever node leads that shard.
//  2. sql.Mover.Move sends the definitions and a snapshot to a sql.Receiver on the target's leader. Later entries of
//     the log collect in a sql.spool, and are sent after the snapshot.
//  3. sql.departure.trySwitch locks the database, sends the rest, and commits the move with one entry of the home
//     shard's log. The topology records the move afterwards, and the original is dropped.
//
// # Invariants
//
//  1. The node's own tables are only read; lost.go marks their directory as outdated. The home shard starts as a copy of that
//     directory.
//  2. A Raft group is bootstrapped only once. Its Bootstrap names the node and the disk to use, and that node records the bootstrap
//     on the disk beforehand (bootstrap.go).
//  3. A replica is deleted in only three cases: a committed configuration excludes it, it never joined its group, or no client can
//     have used that group. Any other folder is left alone and reported. The directory of a halted replica is set aside first.
//  4. Clients reach a shard only once the topology marks it as ready.
//
// # Files
//
//	cluster.dir/mysql.json           the consent, and the last known patterns and groups
//	cluster.mysql_dir/disk.json      the disk's identity, and the groups that it has bootstrapped
//	cluster.mysql_dir/probe          a file that is written to detect a hung disk (watchdog.go)
//	cluster.mysql_dir/shard-N-GROUP  a replica; with the suffix .lost, the entries that its recovery has discarded;
//	                                 with .kept, the directories that it set aside before it left the node
package sqlcluster
