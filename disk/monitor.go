package disk

import "time"

// EngineStats are the counters and gauges of the transactional engine, for SHOW STATUS and monitoring.
type EngineStats struct {
	PoolPages, DataPages, DirtyPages int // the buffer pool's capacity, the pages in it, and those not yet flushed
	PoolMisses, PagesRead            uint64
	LSN                              uint64 // the end of the redo log

	UncommittedBytes int64 // memory of open transactions
	HistoryLength    int   // old row versions and undo logs that await purge
	Locks            LockStats
}

// LockStats count waits for row locks.
type LockStats struct {
	Waiting          int
	Waits, Deadlocks uint64
	Waited, Longest  time.Duration
}

// A LockWait is an edge of the wait-for graph, between two values of TransactionOptions.Connection.
type LockWait struct{ Waiter, Blocker uint64 }
