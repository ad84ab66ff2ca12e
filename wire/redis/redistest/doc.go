// Package redistest runs the original servers for tests, and has a client for them and for panda.
//
// Start runs Redis 7.0, which the gate compares with. StartLater runs Redis 7.2, Redis 8 or Valkey, which
// wire/compat/redis-later-peers.sh installs for the long tier. Each listens at a unix socket of its own and ends with
// the test. A test is skipped, by name, where its server is not installed.
//
// Client sends requests and returns the bytes of the replies. BlankProse removes the sentences from a reply that
// describes commands, since panda has its own.
package redistest
