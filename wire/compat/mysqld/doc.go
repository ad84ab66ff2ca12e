// Package mysqld starts servers for tests: a real MySQL 5.5.9, or panda behind the same interface.
//
// Tests of SQL and of MySQL's file formats import this package; the product never does. mysql-peers.sh
// installs the server.
//
// # Types
//
//   - Server is a running mysqld or panda with a data directory and a socket in a private
//     directory.
//   - Answer is a result with its column metadata.
//   - Conn wraps a connection of wire/mysql/client. Values are the bytes that the server sent, and nil
//     is NULL.
//
// # Invariants
//
//  1. A server stops when its test ends, or earlier through Stop or Kill.
//  2. A server listens on no TCP port.
package mysqld
