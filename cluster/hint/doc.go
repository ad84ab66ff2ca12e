// Package hint is the queue for hinted handoff: it stores the changes that a node misses while the node is absent.
//
// cluster/replica opens a Log for each absent node and adds the changes of the slots that the node
// replicates. The changes are later sent in the same order:
//
//	sender.send --> Log.Add --> memory --> segments (disk/effectlog) --> Log.Next --> follower
//
// # Ownership
//
// One goroutine calls Add and Next, which never wait for the disk; a background goroutine writes and reads.
// Add borrows its argument, and the result of Next belongs to the caller.
//
// # Invariants
//
//  1. Records come out in the order in which they were added.
//  2. When Next reports that the log is drained, nothing is left. The caller sends later changes itself.
//  3. After an overflow or a disk failure, the Log is empty, and the node needs a full sync.
//
// # Layout
//
// A Log is a folder of volumes numbered from 1, each a folder with a complete effectlog. The oldest volume is
// read while the newest is written. A volume is removed once it has been read. Hints do not survive a restart: other
// nodes own the slots by then and have hints of their own, so leftovers are removed at startup.
package hint
