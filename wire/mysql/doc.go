// Package mysql implements the server side of MySQL 5.5's client/server protocol.
//
// netio/stream owns the connections and runs each command on a goroutine. An Engine, which the
// appliance builds from disk/sql, executes the statements. Result values are encoded directly into
// the connection's send buffer.
//
// # Types
//
//   - Server listens and holds the connections' shared state.
//   - conn is one connection: handshake, authentication, then the command loop.
//   - result is a results.Output that writes packets with text or binary rows.
//   - Engine, Session and Statement are the interfaces that the SQL engine implements.
//
// # Ownership
//
// A command runs on one goroutine, and an idle connection has no goroutine. A command's packet points into
// the connection's input buffer and is valid until the command ends. Receiving a file reuses that
// buffer, so a query that may ask for a file is copied first.
//
// The Greeting may select caching_sha2_password (sha2.go), and TLS with a self-signed certificate (certificate.go).
//
// # Invariants
//
//  1. Replies sent before successful authentication reveal nothing about accounts.
//  2. Sending a row does not allocate.
//  3. A client that stops reading delays others only through the locks that its statement holds.
package mysql
