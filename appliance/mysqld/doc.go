// Package mysqld assembles the MySQL server from a data directory, the SQL engine and the wire
// protocol.
//
// The appliance runs a Server alone (`panda mysqld`) or beside the other protocols (`panda serve`).
// disk/sql and wire/mysql do not import each other; engine.go adapts one to the other.
//
// # Types
//
//   - Config holds mysqld's options, and Read parses them.
//   - Server serves one data directory.
//   - Service is MySQL within `panda serve`: the node's own Server, or the listeners of a cluster's proxy
//     with one Server for each local replica.
//   - Log is the error log, which logrotate may move.
//
// # Invariants
//
//  1. Every option is on one of the lists in Support. An unsupported option is reported by name.
//  2. Read and ReadBeside open no socket, and read only the personality from the data directory.
package mysqld
