// Package replica replicates each slot from its owner to the other nodes that store the slot. It implements the change
// stream, full syncs, hinted handoff, slot handover, failover and anti-entropy.
//
// # Design
//
// Replication is primary-backup per slot: the owner executes all requests and gives each change the slot's
// next sequence number. Raft is used only for the slot table. cluster/member delivers each new table to
// Replicator.Follow and takes reports through Env.ReportSynced and Env.ReportStale. A replica is in sync
// while the table lists it.
//
//	owner                                                  replica
//	store --> effects.Queue
//	             |
//	      sender.run ------> follower ==== link ====> session --> effects.Players --> store
//	       |     |     |      ^   ^   <=== acks ====     |
//	       |     |     |      |   |                      +--> log of the data directory
//	       |     |     +- syncJob |   full sync               (persist.go)
//	       |     |                |   (fullsync.go)
//	       |     +--> hintSet ----+   hinted handoff, after the node returns
//	       |          (hint.Log)      (hints.go, hintbackup.go)
//	       v
//	      commitPoint --> Log releases the replies at level quorum (quorum.go)
//
// One goroutine, sender.run, takes groups of changes from the queue and sends each change to the nodes that have its
// slot. On the replica a session applies the frames (frame.go) on an event loop. It discards late and duplicate frames
// by sequence, epoch and round (rounds.go). If other nodes have served a slot without this node, this node's data for
// the slot is stale and is purged (stale.go).
//
// # Types
//
// A Replicator has three parts, each with its own rule for concurrent access:
//
//   - ownership (ownership.go) decides which slots this node may serve. Its mutex guards it; the checks made
//     for every request read only atomic sets.
//   - sender (sender.go) is the owner's side, and belongs to the goroutine sender.run. It adopts each new
//     state and computes the recipients of each slot from it (adopt.go).
//   - receiverState (rounds.go) is the replica's side. applyMu guards it, and is locked before ownership.mu.
//
// # Full sync
//
// The new replica deletes its data for the slot. The owner then scans its store and sends the items between
// groups of changes, so an item always precedes later changes to it. When everything is acknowledged, the
// voters add the replica to the table. throttle.go limits the rate, and flashcopy.go reads the values on flash.
//
// # Hinted handoff
//
// While a node is down, the changes meant for it go to a hint.Log instead of the `follower` that represents it. When the
// node returns, the owner asks for the node's sequence number in each slot (frameQuery). If the hints cover a slot's
// sequence, the owner sends the hints. Otherwise the slot gets a full sync. Once the log is drained, changes go to the
// follower again.
//
// # Handover and failover
//
// Both nodes learn of a new owner from the topology. The old owner refuses further requests, waits for its
// loops to end their turns, sends their changes, and releases the slot. Until then the slot is closed on the
// new owner (handover.go, ownership.go).
//
// If the old owner is dead, the new one proceeds without a release. It skips far ahead in the slot's sequence, so that
// no CAS token is issued twice. At level quorum it first waits out the lease of an owner that may still be running, and
// reconciles the replicas: it fetches any of the dead owner's last changes that it lacks, and sends the other replicas
// the changes that they lack (failover.go).
//
// Where one node owns all slots, a failover keeps each command whole (oneowner.go, torn.go), and puts back the
// jobs that clients have just popped (deliveries.go, deliverycopies.go, deliverylog.go, receipts.go).
// The failover prefers a replica that has evicted no keys on its own (evictions.go).
//
// # Expiry
//
// A replica removes an expired item only when the owner does, or when a watermark shows that the owner can no longer
// extend the item's TTL (expiry.go).
//
// # Anti-entropy
//
// Every ten minutes, and after a failover, the owner compares per-slot checksums with its replicas and resyncs the
// replicas that differ (antientropy.go).
//
// # Invariants
//
//  1. An owner's changes to a slot are applied once and in sequence order, whichever connection delivers them. The
//     items of a full sync are applied once, in the order in which the owner read them.
//  2. A replica that may have missed a change, or that the table has dropped, is not in sync until a new sync has ended.
//  3. At any time, at most one live node that knows the epoch executes a slot's requests.
//  4. A node does not process a frame from a sender with a newer table until it has that table, too.
//  5. A follower's own changes, such as evictions, are not replicated. An owner therefore replicates even a delete that
//     found nothing, since a replica may have the key.
//  6. Once a replica has applied a change from a slot's owner, it applies none from an earlier owner.
//  7. At level quorum, all in-sync replicas have the owner's data before the owner executes its first request. A flush
//     has no sequence: if an unacknowledged flush reached only some replicas, anti-entropy finds the difference.
//  8. A restarted process takes over no slot until the voters know that the node has lost its in-memory data.
//  9. Once other nodes have served a slot without this node, this node's old data for the slot is never served again,
//     unless no other copy is left.
//  10. Where replies wait for the disk at level quorum, every acknowledged change is on the disks of all in-sync
//     replicas.
//  11. A node's sequence for a slot covers only changes that the node has applied as a replica, or has queued for every
//     follower and hint set as the owner. A node that lacks other changes up to that sequence gets a full copy, or is
//     compared after a failover. sequences.go lists the events that advance a sequence.
//  12. A node neither applies nor acknowledges changes that follow a gap, such as a restart or a refused frame.
//  13. A former owner confirms its last changes only if every follower has acknowledged them.
//  14. A release opens a slot only on a node that has all of the slot's changes. A node that was declared dead releases
//     none of the slots that it has lost.
//
// TestRandomFaults runs whole clusters through overlapping faults, and checks what their clients see.
//
// # What can be lost
//
// At level one, replication is asynchronous. When an owner dies, the changes of its last milliseconds are
// lost: about flushEvery, or up to idleEvery after a pause, plus the network delay. At level quorum, a reply
// waits until all in-sync replicas have the changes that the reply reveals; see Log. stall.go bounds that wait, and
// refuses writes while too few replicas are in sync.
//
// The limits are the constants at the top of replicator.go and follower.go.
package replica
