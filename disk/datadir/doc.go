// Package datadir manages a MySQL data directory: its databases, its table files and their storage
// engines.
//
// The SQL server and the command line tools open a Dir and ask it for tables. The Dir reads a
// table's .frm file and passes the table to InnoDB, MyISAM, CSV or ARCHIVE. A Dir can also be a single
// directory of table files copied from elsewhere. A Name holds both a table's SQL name and the
// path of its files.
//
//   - initialize.go, ownerfs.go: a new directory, and the owner of new files
//   - ddl.go, drop.go: creating, dropping, renaming and truncating tables
//   - pending.go, ddllog.go, renamejournal.go, exchange.go, partition.go, alterpartitions.go: crash-safe DDL and its recovery
//   - partitionreserve.go: the space that dropping partitions needs on a full disk
//   - probe.go: telling a missing file from one that cannot be examined
//   - witness.go: the marks that show whether another server has used the directory since a crash
//   - mysqlddllog.go: changes of partitions that a crash of MySQL has interrupted
//   - transaction.go: one transaction across several engines; xa.go: prepared transactions
//   - open.go, mergetable.go: opening tables; package partitioned joins the parts of partitioned and MERGE tables
//   - descriptors.go: the cache of open file descriptors
//   - snapshot.go, snapshotfs.go: copy-on-write snapshots of all files, for backups
//   - snapshotcheck.go, snapshotwhole.go: the damage that makes a backup fail
//   - package inventory: the changes that other programs make to the files after a backup
//   - check.go: offline verification and repair
//   - damagedtable.go, protect.go: repairs in a server, and checksums for files that other programs wrote
//   - orphans.go: tables that have lost their .frm file
//   - aliases.go, leftovers.go: tables that links give two names, stray copies, and what MySQL has left behind
//   - scratch.go, scratchfs.go: a second directory without syncs, for temporary tables
//   - views.go, triggers.go, triggermove.go, schemafile.go: the files of views, triggers and databases
//
// # Crash-safe DDL
//
// An operation on an InnoDB table, a rename, or the replacement of a MyISAM table leaves a marker file beside the table
// while it runs (pending.go). DROP first sets the .frm file aside (drop.go).
// An operation on a partitioned table, or any other replacement, is recorded in a small log file.
// When the directory is next opened for writing, an interrupted operation is completed or undone and leftover files are
// removed. CREATE TABLE for another engine writes the .frm file under a temporary name first. After a crash, that name
// shows that the data files are leftovers. An error after the commit point of a rename or replacement counts as a crash
// (Options.Failed). A statement that renames several tables keeps a journal, from which recovery undoes them all.
// Open fails with ErrStaleRecovery if another server has used the directory since a journal or a log was written.
//
// After a crash, recovery first syncs every folder, because a killed server leaves its last changes unsynced.
//
// # Invariants
//
//  1. A .frm file without a marker or a log belongs to a table whose data exists.
//  2. Nothing in the directory is written, created or removed unless Options.Write is set.
//  3. A failure to open, list or read is an error. It never counts as a missing or an existing file.
package datadir
