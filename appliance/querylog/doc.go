// Package querylog writes the general query log and the slow query log in the formats of MySQL 5.5.
//
// appliance/mysqld reports each client command to this package. The package writes to files, or produces the
// statements that fill the tables mysql.general_log and mysql.slow_log.
//
// # Types
//
//   - Settings holds the system variables that control logging.
//   - Client identifies the sender of a command.
//   - Log writes both logs.
//
// # Invariants
//
//  1. While both logs are off, the cost per command is reading one integer.
//  2. A failure to write a log never keeps a statement from running.
//  3. While the log tables are locked, entries wait in memory, in order. Clients wait for the attempt that first meets
//     the lock. After the lock has ended, they wait only if the queue is full.
package querylog
