// Package mysqlimport moves a running MySQL 5.5 to 8.4 or MariaDB server to panda. It copies the
// schema, the accounts and the rows of one snapshot, makes the target a slave of the source, and
// ends replication when the operator switches over.
//
// `panda import --from mysql://…` runs it. It talks to both servers in SQL, as an ordinary client.
//
//	read the schema ─ rehearse it ─ snapshot ─ copy ─ read back ─ CHANGE MASTER ─ switch over
//	└──────── the target is not changed ─────┘
//
// The rehearsal creates every definition and account in a temporary server inside this process.
// If an object cannot be created there, or its definition changes, the import fails and names the object.
//
// # Types
//
//   - Config describes an import. Run performs it and Verify compares the two servers.
//   - Progress reports how far they are, and Result describes what Run did.
//   - Endpoint is a server, given by its URL.
//
// # Invariants
//
//  1. Rows, accounts, GTIDs and the binlog position are from the same point in time, taken under the source's global
//     read lock. Metadata locks keep each table's definition until its rows are read.
//  2. Every table is read back from the target, and its checksum must equal that of the source's rows.
//  3. The database panda_import on the target lists what an unfinished import has created. Nothing
//     else is dropped or replaced without Config.Overwrite.
//  4. Events do not run on the target while it follows the source.
//  5. One import at a time changes the target: the one that holds its named lock (lock.go).
//  6. If a setting lets replication give the target different rows without an error, all tables are compared before the
//     switch-over (switchcheck.go).
//  7. A source that is a slave must be replicating, and have applied all that it has received, at the switch-over (chain.go).
//
// # Limits
//
// Each connection holds a few INSERT statements of 512 KiB, or a few copies of one larger row.
// The definitions and accounts of the source are held in memory.
//
// The import refuses to follow if the source's binlog-do-db or binlog-ignore-db, or the target's replicate-* options,
// exclude a copied table; if the target has replicate-do-db, replicate-ignore-db or replicate-rewrite-db;
// if the target has unprotected tables of its own in a database that was left out; if the
// source's master has the target's server-id; if a database is spread on the source; or if the source logs statements
// and the time zone, group_concat_max_len, div_precision_increment or default_week_format differs. It checks the filters
// only at its start, and cannot see masters further up a chain. A cluster stores MyISAM tables in InnoDB, where a
// rollback would undo what the source keeps, so it then needs row logging.
//
// With Config.Pause, the comparison before the switch-over may take a minute, or as long as the pause. A target with
// GTIDs commits each transaction separately; one that cannot keep up should import with gtid_mode=OFF. In cp932 and
// eucjpms, an ENUM member gets the usual one of two encodings, and the import fails if that would change a row.
package mysqlimport
