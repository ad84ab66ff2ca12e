// Package innodb is the InnoDB storage engine: transactional B-tree tables in MySQL 5.5's file format.
//
// disk/datadir opens an Engine on a data directory. The Engine holds the system tablespace (ibdata1 and
// its successors) with the data dictionary, and the tables' .ibd files.
//
// # Design
//
// The files are MySQL's, but a small transaction works differently. It writes no undo log, because its changes are in
// memory, as are the old row versions and all locks: a rollback drops versions, and recovery only replays redo.
//
//	Transaction.Insert, Update, Delete             Transaction.Scan
//	(transaction.go, foreign.go)                   (scan.go: mvccScan merges both sources)
//	        |                                          ^                ^
//	        v                                          |                |
//	+-- package mvcc, in memory --------------------------+             |
//	| MVCC: version chains, read views, purge             |             |
//	| locks: record, gap, table; deadlock detection       |             |
//	+-----------------------------------------------------+             |
//	        | Commit                                                    |
//	        v                                                           |
//	store.groupCommit (groupcommit.go, parallelcommit.go)               |
//	        |                                                           |
//	        v                                                           |
//	mini-transaction: an mtr modifies drafts of B-tree pages            |
//	(mtr.go, apply.go, insert.go, split.go, merge.go, blob.go)          |
//	        |                                                           |
//	        v                                                           |
//	store.commitPages (publish.go) - 2. publish ---> buffer pool (disk/buffer)
//	        | 1. append                                  | dirty pages, later:
//	        v                                            v the page cleaner (cleaner.go)
//	redo log (package redo)                      doublewrite buffer in ibdata1
//	ib_logfile0, ib_logfile1                     (tablespace.Doublewrite)
//	        |                                            | sync, then write in place
//	        |                                            v
//	        +--- crash recovery: Open calls -------> ibdata1, *.ibd
//	             tablespace.RecoverLog, which replays redo and
//	             repairs torn pages from the doublewrite buffer
//
// # Reads and locks
//
// A consistent read takes no locks. It walks the B-tree (btree.go, cursor.go), and for a row with
// versions in memory it returns the version that its read view sees. A locking read sees the latest committed
// rows and takes record locks; at REPEATABLE READ and above, it takes next-key and gap locks, too (scan.go).
// With a disk.WaitPolicy it fails at a locked row, or skips it (waitpolicy.go).
//
// Before it takes a shared lock, a statement reads the missing leaves that its searches and its commit will need, in
// parallel (prefetch.go). A search or a mini-transaction that needs the disk all the same releases its lock, makes the access,
// and tries again (attempt.go). That covers missing pages, the growth of a file, and room in the redo log or the pool. A
// commit leaves its batch meanwhile. DDL publishes its pages first, and then syncs and changes files under store.defining.
//
// # Commit and checkpoints
//
// A commit has three steps (groupcommit.go):
//
//  1. Without a lock, the transaction applies its rows to drafts of the leaves (prepare.go). A page.Draft copies only the
//     cache lines that it touches.
//  2. It locks those leaves, drafts again what has changed meanwhile, appends the differences to the buffer of the redo log,
//     the write-ahead log (WAL), and publishes the pages (parallelcommit.go). For a split, a merge or an off-page value it
//     locks its tablespaces instead. It holds store.writing only shared. Readers still see the old versions, in memory.
//  3. Transactions queue up, and the first one writes and syncs the log without a lock, and then publishes the commit
//     numbers. Each transaction releases its own locks. If the write fails, Options.Failed must stop the server.
//
// Commits that change more than their own tables queue up for step 2; package mvcc lists them. Their leader holds
// store.writing exclusively, and adopts all their drafts into one mini-transaction. Helpers split the pages of different
// tablespaces and copy the pages of a large batch in parallel (batchhelpers.go). With a commit log, the leader releases the lock
// while the batch's records go to that log (logcommit.go, replicated.go), and stores the end of that log, and a slave's
// position, in the transaction system page. A replicated batch is durable by then, and becomes visible in step 2.
//
// The page cleaner writes the oldest dirty pages in the background and then advances the checkpoint. Long work runs in
// short mini-transactions, and waits for the cleaner between them (slice.go), so that a commit waits for at most one of
// these mini-transactions. If the values of such work exceed one redo group (1.5 MB), it logs them ahead, and holds
// store.writing only shared for each page (longvalue.go). A commit with such values spills first.
//
// # Undo logs
//
// A logged change works as in MySQL: it writes an undo record (package undo) and only delete-marks the records that it
// replaces (logged.go). Its versions then leave memory. Changes are logged in three cases:
//
//   - A transaction outgrows a few megabytes, or its commit changes too many pages, or its redo exceeds one group. It
//     spills: it writes its changes uncommitted, under a transaction ID of its own (spill.go). Rollback and recovery apply
//     the undo records (rollback.go). An INSERT that announces enough rows spills from its start, and so does a change
//     whose undo record may be too long, so that its own statement gets the error (rowlimits.go).
//   - An old read view has filled the memory for old versions. Commits then append to a shared undo log.
//   - A commit replaces a record whose undo record is still needed by a read view.
//
// XA PREPARE marks a transaction's undo logs, or saves its rows in one (xa.go). Recovery resumes it (xarecover.go).
//
// While a table has logged changes that a read view must not see, a scan checks each record's transaction
// ID and rebuilds older versions (scanundo.go, storedversion.go). A spilled record locks its row implicitly.
// The purge removes undo logs and delete-marked records once the commits that left them are visible to all read views
// (purge.go).
//
// # Builds and compression
//
// New indexes (addindex.go) and loads into empty tables (load.go) are sorted and written bottom up
// (build.go). Until the root pages or dictionary rows of the new trees are committed, a record in the dictionary lets
// recovery free the trees' pages (unfinished.go). The pages of a COMPRESSED table are compressed at each commit
// (compress.go). While ALTER TABLE copies a table online, a ChangeLog names the rows that change (changelog.go).
//
// # FULLTEXT indexes
//
// A FULLTEXT index is a hidden table of (word, row ID) in the file of the indexed table (wordindex.go). Insert, Update and
// Delete change it in the same transaction, so versions, spills, rollback, purge and recovery treat it like any table. A
// search sorts the IDs under some words and looks up their rows (wordsearch.go); the caller ranks them. This is not
// MySQL's format, so only a directory that MySQL refuses can have such an index.
//
// # Dictionary
//
// SYS_TABLES and SYS_INDEXES give each table's tablespace and root pages (dictionary.go). DDL changes
// them in one mini-transaction (ddl.go, catalog.go). Without ibdata1 a table can still be read from its
// own file, whose first root is that of the clustered index. The record layout is derived from the table definition, by
// InnoDB's rules (index.go, keys.go). SYS_COLUMNS stores each column's MTYPE and PRTYPE, which must match the .frm file
// or MySQL refuses the table (datatype.go).
//
// Entries that MySQL left in the change buffer are merged while reading (ibuf.go). The optimizer's row
// estimates are in estimate.go, and the AUTO_INCREMENT counter is in autoincrement.go and storedcounter.go.
//
// # Invariants
//
//  1. A cursor pins one page, and a second one while it looks up rows through a secondary index.
//  2. Delete-marked records are skipped. Once Open has returned, every other record is committed or
//     belongs to an active transaction of this process.
//  3. A page pointer leads to a page of the same index and the expected level, or to an error that names
//     the file and the page. No list is followed beyond its maximum length.
//  4. A pinned page does not change. A mini-transaction replaces such a page, and its readers keep
//     the old one. These readers see the change through the row versions in memory. If those versions lack the change,
//     a new epoch makes the readers fetch the page again.
//  5. The lock order is store.defining (DDL), the logPipeline, store.writing, the locks of tablespaces and of pages,
//     store.Latch, Engine.mu (the set of tables). The page cleaner takes none of them.
//
// # Limits
//
// With Options.Replicated, a transaction's changes must fit in memory (Options.ChangesBytes). Open returns
// only after it has rolled back the transactions that a crash interrupted. All tables are read-only
// while the change buffer is not empty. Only pages with the same parent are merged, so an only
// child keeps its last record, delete-marked.
//
// Some disk access remains under store.writing. CommitPipeline.Pause and Close sync and flush under it, since they must stop
// all changes anyway. A mini-transaction stops deferring after an I/O error or deferredReadsMax tries, and flushes pages if all
// frames of the pool are pinned. The same fallback applies to reads under the latch. These reads are not deferred at all:
//
//   - the record and the undo records that show whether a transaction that has spilled locks a row (storedWriter);
//   - the leaf before a duplicate key, after a lock wait.
package innodb
