package disk

import "time"

// EngineStats are the counters and gauges of the transactional engine, for SHOW STATUS and monitoring.
type EngineStats struct {
	PoolPages, DataPages, DirtyPages    int // the buffer pool's capacity, the pages in it, and those not yet flushed
	PoolRequests, PoolMisses, PagesRead uint64
	LSN                                 uint64 // the end of the redo log
	Unwritable                          bool   // MySQL has left entries in the change buffer, so all tables are read-only

	PagesWritten, PageBatches     uint64 // through the doublewrite buffer
	LogWrites, LogBytes, LogSyncs uint64

	UncommittedBytes int64 // memory of open transactions
	HistoryLength    int   // old row versions and undo logs that await purge
	Locks            LockStats
	SerialTime       time.Duration // an estimate of the time under the locks that all writers share
}

// LockStats count waits for row locks.
type LockStats struct {
	Waiting          int
	Waits, Deadlocks uint64
	Waited, Longest  time.Duration
}

// A LockWait is an edge of the wait-for graph, between two values of TransactionOptions.Connection.
type LockWait struct{ Waiter, Blocker uint64 }

// A Client is the session of a transaction. The engine holds its latch while it calls the Client.
type Client interface{ DescribeClient() ClientState }

// A ClientState says who runs a transaction, and which statement is running.
type ClientState struct{ User, Host, Statement string }

// A TransactionState describes an open transaction at one moment.
type TransactionState struct {
	ClientState
	Connection uint64
	Started    time.Time
	Isolation  Isolation
	Changes    int // number of row changes
	Locks      int // explicit locks; a range counts once, and a changed row may have none
	LockBytes  int64
	Tables     int          // number of locked tables
	Wait       *AwaitedLock // nil: the transaction is not waiting
}

// An AwaitedLock is a lock that a transaction waits for. Its modes are named as in INNODB_LOCKS.
type AwaitedLock struct {
	Schema, Table string
	Index, Key    string // empty for a lock on the table
	Mode          string
	Since         time.Time
	Blockers      []LockOwner
}

// A LockOwner is a transaction that has a lock, or is ahead in that lock's queue.
type LockOwner struct {
	Connection uint64
	Mode       string
}

// A Deadlock describes two transactions of a deadlock cycle. The first was waiting for the second, and the second
// closed the cycle.
type Deadlock struct {
	At           time.Time
	Transactions [2]TransactionState
	Victim       int // index in Transactions
}
