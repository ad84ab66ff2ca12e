// Package sqlshell implements `panda sql`, which sends statements to a server and prints the
// results.
//
// appliance/cli connects the shell to a node, or to a temporary server on a data directory.
// wire/mysql/client implements the protocol.
//
// # Types
//
//   - Shell reads input line by line and runs each complete statement.
//   - statements finds the end of a statement as the mysql client does, including DELIMITER.
//   - A format prints results as a table, as CSV, or as one JSON object per line.
//   - Terminal reads interactive input, with history and completion.
//
// # Invariants
//
//  1. Tables never contain control characters from the data, so data cannot move the cursor.
//  2. CSV and JSON match the output of `panda export`. Bytes that are not text are written as 0x….
package sqlshell
