// Package binlog reads and writes MySQL's binary log: its events, and the files that hold them. A relay log has the
// same format.
//
// # Events
//
// An event is a header of 19 bytes, a post-header whose length depends on the type, and a body.
// Integers are little-endian.
//
//	timestamp 4 | type 1 | server id 4 | size 4 | end position 4 | flags 2 | post-header | body
//
// Each AppendX function appends one event to a buffer and allocates nothing else. It sets the type
// and the size, and copies the other fields from the Header that it is given. Each Parse function
// takes one whole event, checks every length, and returns slices of that event.
//
// A TableMap describes a table's columns to the row events that follow it. A row image is a NULL bitmap followed by the
// non-NULL values in disk.FormRow. Strings have a length prefix.
//
// The encoders write the formats of 5.5 and 8.4 (Dialect). The decoders also read the events that MySQL 5.6 to 8.0 and
// MariaDB write in ROW format, once Format.StripChecksum has removed their checksums.
//
// # The log
//
// A session collects events in a Cache and commits them as a Group. Log implements disk.LocalLog,
// so InnoDB's group commit is its only writer:
//
//	Log.Append (write, sync) -> Log.Seal -> redo with the log's end (sync: the commit point) -> Log.Publish
//
// Readers see only what is published. After a crash, OpenLog removes the groups that InnoDB has not
// committed, and ends the file with a rotate event. If the log lacks committed changes, OpenLog writes an
// incident, which stops slaves. DDL cannot be rolled back, so an Intent is stored before each DDL statement, and
// ResolveIntents lets the server log the statement after a crash.
//
// # GTIDs
//
// In 8.4's format, Log.Number puts a GTID event before each group, and Publish adds its ID to the History. At a start,
// the executed IDs are the union of the last file's Previous_gtids, that file's committed groups, and the GTIDStore.
// They therefore agree with the tables whenever the log does. The store is written only while commits are paused and
// durable: when a file begins, at a stop, and for gtid_purged. It names the active file, whose loss after a crash is
// an incident too.
package binlog
