// Package master serves a binary log to slaves and to other readers, such as mysqlbinlog.
//
// wire/mysql receives COM_REGISTER_SLAVE and COM_BINLOG_DUMP, package sql checks the privileges, and a Master does the
// rest. Each dump runs on its connection's goroutine and reads the files with its own descriptor, so a slow slave delays
// no other session.
//
// # The stream
//
//	ROTATE (artificial)    names the file and the position
//	FORMAT_DESCRIPTION     without its end position if the dump starts after it
//	events                 byte for byte as in the file, since slaves count their lengths
//	HEARTBEAT              while there are no events
//	ROTATE, ROTATE (artificial), FORMAT_DESCRIPTION ...    at the end of a file
//
// COM_BINLOG_DUMP_GTID starts at the beginning of a file, and gets one heartbeat in place of the groups that the slave has.
//
// # Semi-synchronous replication
//
// A dump asks a semi-synchronous slave to acknowledge the last event that is ready to be sent. Acknowledgements are
// cumulative and arrive on another goroutine, so one round trip releases many sessions. A session begins to wait only
// after its commit is visible and its locks are released. After a timeout, replication is asynchronous until a slave has
// caught up.
package master
