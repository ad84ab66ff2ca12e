// Package consensus replicates a state machine with etcd's Raft. It knows nothing of SQL.
//
// A node has one Host, and one Group for each shard of which it holds a replica. The shard's data directory is the
// group's StateMachine. The leader's state machine executes a transaction, calls Group.Propose and applies the result
// itself; the followers receive the transaction through Apply. cluster/raftlog stores the log.
//
// # Structure
//
// A core holds a replica's logic and takes its clock, disk, network and random numbers from outside. It produces writes
// for the log and tasks for the state machine, and receives their results later. A Group runs the writes and the tasks
// on two goroutines, so that neither a sync nor a long ALTER delays a heartbeat. The simulation runs the same core in
// virtual time.
//
//	election.go    timeouts, and the promise not to vote while a leader may hold a lease
//	leader.go      followers' progress, transfers
//	proposal.go    proposals and their pieces
//	read.go        the lease, and read indexes for followers
//	membership.go  learners, joint consensus, removal
//	hints.go       log retention for absent members, catch-up rate, lag
//	task.go        applying, leading, copying, trimming
//	link.go        the connection to another node
//
// # Copies
//
// Raft's snapshot carries only a position. A replica that receives one restarts its log at that position and
// acknowledges new entries at once, while it fetches the data from any replica, preferably a follower. The same
// mechanism therefore handles a new replica, a replica that was away for too long, and a replica with damaged data. The
// leader need not retain its log during a copy, which may take hours.
//
// # Invariants
//
//  1. A proposal enters the log only in the term that it names. If a proposal is reported as refused, it is certainly
//     not in the log.
//  2. Once a replica has confirmed a lease, it does not vote until that lease ends, even after a restart. A leader that
//     starts a transfer gives up its lease for the rest of its term. Clocks may differ in rate by a quarter, but must
//     not stop.
//  3. Followers learn of a commit only after the leader's readers can see it.
//  4. A replica's id is created with its log. A replica that loses its log is a new member, and its data is replaced.
//  5. The log is trimmed only up to the index that the state machine has synced.
//  6. A replica is Removed only by a committed configuration, or by a forced recovery elsewhere.
//  7. A failure of the log or the state machine halts one replica, which retries. It never ends the process.
//  8. If a leader contradicts a replica's committed entries, the replica halts until it is closed, and keeps its log
//     and data.
//
// # Tests
//
// TestSimulation checks histories under lost, late and reordered messages, crashes, torn writes, pauses, clock drift
// and changes of members. A failure prints the command that replays it. In the long tier, TestMutations removes each
// safeguard from the source in turn and expects a test to fail.
package consensus
