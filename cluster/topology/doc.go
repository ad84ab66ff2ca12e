// Package topology replicates the cluster's configuration with Raft: its members, the slot table and the
// intended placement.
//
// cluster/member opens a Log on every node and publishes the Log's State to the router. The package opens no
// sockets; messages between voters go through Config.Send and Log.Step.
//
//	Log.Update --> Raft --> majority of voters --> State.apply on each --> Config.Changed
//
// A State is immutable: each change produces a new one with the next epoch (state.go). A Member is a node
// with its location and addresses. A Log is the Raft node of a voter, or of a node that may become one
// (log.go). plan.go turns membership changes into slot changes: rebalancing, failover, and adding or
// removing replicas.
//
// MySQL is the part of the state that describes MySQL's shards (shards.go). A MySQLChange modifies it
// (shardchange.go), and State.PlanShards places the replicas and leaders (shardplan.go).
//
// # Ownership
//
// One goroutine owns the Raft state machine and the file, and other goroutines send it calls. The owning goroutine
// calls Config.Changed, which must not block.
//
// # Invariants
//
//  1. A change is computed for one epoch and applies only to that epoch. Of two concurrent changes, the
//     second is computed again.
//  2. A change is on the disks of a majority before any node acts on it.
//  3. Without a majority nothing changes, and Log.State keeps returning the last committed state.
//  4. A snapshot is always of the current state, because a new voter ignores a snapshot unless it is listed there as a
//     member.
//
// # Layout
//
// The log is one bbolt file (store.go). Bucket "log" holds the entries by big-endian index. Bucket "raft"
// holds "state", which is Raft's hard state, and "snapshot". Entries and snapshots contain JSON, with the
// slot tables in binary form.
package topology
