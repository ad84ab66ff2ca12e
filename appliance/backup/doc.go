// Package backup copies a running node or cluster into a directory, verifies such a backup, and restores it.
//
// A node runs a Service. `panda backup` and `panda restore` call Take, Open and Backup's methods, which
// reach the Service through a Unix socket that admits only root and the node's own user. That node relays
// to the other members of its cluster.
//
//	Take ── socket ──> Service ── control port ──> the Service of each other node
//
// # One moment
//
// Each node scans the keys of the slots that it owns, and sends the effects that happen meanwhile. When all
// scans have ended, the local node takes the global read lock, begins a copy-on-write snapshot of the MySQL
// files, closes the current group of effects, and unlocks. The other nodes then close theirs.
//
// # Layout
//
//	BACKUP                  written last: "panda backup", the format version, the SHA-256 of the
//	                        Manifest, and the Manifest as JSON, which lists every file with its SHA-256
//	keys/NODE-NUMBER.keys   frames: 'S' scanned records or 'C' one group of effects, a length of 4 bytes,
//	                        and records of slab/effects/record
//	mysql/                  the data directory, as after a kill of the server; in a cluster, the home shard
//	mysql-shards/NUMBER/    each further shard of a cluster, of a later moment of its own
//
// A key file has all records of some slots, about 128 MiB. A restore replays one file at a time in a
// temporary store, and takes the resulting items from there.
//
// # Invariants
//
//  1. A directory without BACKUP is no backup. Every other file is durable before it is written.
//  2. A restore uses no file whose checksum is wrong, and none that the manifest does not list.
//  3. Writers never wait for the client. If it falls too far behind, the backup fails.
//  4. A node's own tables are served only to the local socket. Other members get only the cluster's shards.
//  5. A backup fails if one of the slots changes its owner meanwhile.
package backup
