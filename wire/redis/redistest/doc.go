// Package redistest runs the original servers for tests, and provides a client for them and for panda.
//
// Start runs Redis 7.0, the reference server for `make test`. StartLater runs Redis 7.2, Redis 8 or Valkey, which
// wire/compat/redis-later-peers.sh installs for the long test tier. Each server listens on its own unix socket and
// stops when the test ends. If the server is not installed, the test is skipped with a message that names the missing
// server.
//
// Client sends requests and returns the bytes of the replies. BlankProse removes the descriptions of commands from a
// reply, since panda words them differently.
package redistest
