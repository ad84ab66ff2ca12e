// Package backup copies a running node or cluster into a directory, keeps an archive of copies and logs, and
// verifies and restores both.
//
// A node runs a Service. `panda backup` and `panda restore` call Take, Open and Backup's methods, which
// reach the Service through a Unix socket that admits only root and the node's own user. That node relays requests to the other
// members of its cluster.
//
//	Take ── socket ──> Service ── control port ──> the Service of each other node
//
// # One moment
//
// Each node scans the keys of the slots that it owns, and sends the effects that happen meanwhile. When all
// scans have ended, the local node takes the global read lock, begins a copy-on-write snapshot of the MySQL
// files, closes the current group of effects, and unlocks. The other nodes then close their groups.
//
// # Layout
//
//	BACKUP                  written last: "panda backup", the format version, the SHA-256 of the
//	                        Manifest, and the Manifest as JSON, which lists every file with its SHA-256
//	keys/NODE-NUMBER.keys   frames: 'S' scanned records or 'C' one group of effects, a length of 4 bytes,
//	                        and records of slab/effects/record
//	mysql/                  the data directory, as after a kill of the server; in a cluster, the home shard
//	mysql-shards/NUMBER/    each other shard of a cluster, copied at its own, later moment
//
// A key file has all records of some slots, about 128 MiB. A restore replays one file at a time in a
// temporary store, and takes the resulting items from there.
//
// # The archive
//
// An Archiver is a client of its own node's Service. Each of its jobs writes one series: a full copy, and
// the log that continues it. Each series is self-contained, so retention deletes whole directories.
//
//	ARCHIVE                         the version, and an id that is also stored with the data; locked by the writer
//	WRITER                          the host and the data folder that are being archived, as JSON
//	keys/REACH, tables/REACH        the latest time that the part has covered, used to detect truncation
//	tables/TIME/                    a backup of the tables, with JOURNAL and binlog/shard-NUMBER/
//	keys/TIME-nodeNUMBER/changes    of some slots: frames 'S', 'T' a group with its time, and 'J' a keyState
//	keys/TIME-nodeNUMBER/JOURNAL    a line each second: the time up to which the files are complete, and the files' sizes and sums
//
// The journal of the tables also records the states of scheduled events, which the binary log lacks (eventstates.go).
// A replay of tables stops at a commit time from the journal; event timestamps are used only between two journal
// entries. For keys, a restore picks a series for each slot, and turns the chosen series into a temporary backup.
// The first series of keys after a restart copies the data folder's snapshot and log, and so begins where the
// previous one ends (sendhistory.go). A clock that is set back begins a new era of series (clock.go).
// Each series names a time that its predecessors had reached, so Archive.Verify can tell a lost series from an interrupted log.
//
// # Invariants
//
//  1. A directory without BACKUP is not a backup. All other files are durable before BACKUP is written.
//  2. A restore uses no file whose checksum is wrong, and none that the manifest does not list.
//  3. Writers never wait for the client. If it falls too far behind, the backup fails.
//  4. A node's own tables are served only to the local socket. Other members get only the cluster's shards.
//  5. A backup fails if one of the slots changes its owner meanwhile. The voters confirm the owners after the cut, and
//     before each entry of a series of keys. Without their answer, the backup or the entry is marked as unconfirmed.
//     A later confirmed entry also confirms the earlier ones of its series.
//  6. A directory without JOURNAL is marked as unfinished, or is damaged. An entry is written only after its data is
//     durable.
//  7. A series ends only when a newer series has taken over, or when its own log cannot be continued.
//  8. A restore that may differ from the server's data goes through restorer.inexact.
//
// # One moment for keys and tables
//
// A backup holds a scan of the keys with the effects that happened meanwhile, and the MySQL files of the same moment.
// datadir.Dir.Snapshot preserves the files as of that moment by copy-on-write below the storage engines, so a restore is a
// crash recovery.
// A backup.Archiver continues such copies with the effects and the binary logs, and once a second it records the time up to
// which they are complete.
//
// # Limits of a replay
//
//   - The archiver reads the scheduled events once a second. It misses the status of one that changes just before the
//     target time and is altered or dropped before the next reading; Verify does not report such times. LAST_EXECUTED
//     of a recurring event can be a minute early, or be that of the full copy.
//   - Without an archive, a recurring event keeps the LAST_EXECUTED of the backup, and stays enabled after its ENDS.
//   - A restore to a time at which the node was down has the Redis users of its next start.
//   - INSTALL PLUGIN is not logged, so a restored server has the plugins of the full copy.
//   - SET GLOBAL of automatic_sp_privileges, ft_boolean_syntax, innodb_file_format, innodb_large_prefix or
//     panda_reported_version makes a replay inexact.
//   - A cluster sorts the rows before ALTER TABLE generates AUTO_INCREMENT values or drops duplicates. The replay can
//     still differ if the only NOT NULL unique keys are on column prefixes, or if 1.0.0-rc1 took the backup. An archive
//     takes no new copy for that, and Verify may not report it.
//   - Each group commit appends 24 bytes to the log's checksum file, normally without a sync. Crash recovery recomputes
//     the lost ones from the log. A sector of 512 zero bytes there counts as damage, except in committed transactions
//     under sync_binlog=1. Events that are sent to slaves are not checked.
//   - A binary log outside the data directory belongs to the last directory whose server wrote to it. Other servers
//     refuse it while that directory exists.
//   - The tables of the general and the slow query log are copied unchecked.
package backup
