package consensus

import "errors"

var (
	// ErrNotLeader means that the replica does not lead in the given term. A proposal was certainly not committed.
	ErrNotLeader = errors.New("this replica is not the leader")
	// ErrUnknown means that leadership ended while a proposal was in flight. The proposal may still be committed.
	ErrUnknown = errors.New("leadership was lost; the outcome of the commit is unknown")
	// ErrUnusable means that the replica has no usable data, and waits for a copy.
	ErrUnusable = errors.New("this replica has no usable copy of the data")
	// ErrForked means that the leader contradicts entries that the replica knows to be committed.
	ErrForked = errors.New("it has commits that the leader lacks, for example because a node was started from an old copy; save its rows, and delete its folder")
	// ErrClosed means that the group was closed.
	ErrClosed = errors.New("this replica is closed")

	errNoSuccessor  = errors.New("no other voter is alive and up to date")
	errTransferring = errors.New("a transfer of leadership is in progress")
	errNoSource     = errors.New("no other replica can supply a copy")
	errBadMessage   = errors.New("malformed Raft message")
	errRecovering   = errors.New("a forced recovery is in progress")
)
