// Package memcache implements memcached's text, meta and binary protocols on the slab store.
//
// netio's event loops drive it through wire.Session, and the appliance assembles it. A connection's
// first byte selects the protocol. wire/memcache/ascii parses lines and wire/memcache/binary parses
// packets.
//
//	Session.Feed -> line, body or list -> row of table       -> shard -> Out
//	             -> request or body    -> row of packetTable -/
//
// # Types
//
//   - Config and Settings hold memcached's options, and Env holds the server's dependencies.
//   - Server creates sessions and holds their shared state.
//   - session is the state of one connection between calls.
//   - worker is the state that the sessions of one event loop share: a worker.Loop, counters, and scratch
//     memory for the running command.
//   - trace, tracer and watcher implement the watch command. connection holds the details that `stats conns` shows.
//   - row is a text command; table.go is the only place that names it. packetRow is a binary
//     opcode. Both use the same functions to look up, store and count, and differ only in encoding.
//
// # Ownership
//
// A worker and its sessions belong to one event loop's goroutine; loops communicate through atomics
// in Server. A request's tokens are borrowed from the input until its handler returns. The data of
// a storage command goes directly into a reserved item, which the session owns until the item is stored
// or discarded. Replies are appended to Out, except that a value of wire.PinMin bytes or more is
// pinned and written in place.
//
// # Invariants
//
//  1. Replies match those of the memcached version in Config.Compat byte for byte, apart from the
//     differences below.
//  2. No memory is reserved while a shard is locked, and only one shard is locked at a time.
//  3. Replies do not depend on how the input is split into reads. The exceptions are those of
//     memcached: lines over 2,048 bytes, and commands that may not be pipelined after another
//     (watch and the dumps).
//  4. A multi-key request can be suspended at any key, because the output is full, the turn is over
//     or the line is incomplete.
//  5. Requests on the hot paths do not allocate.
//  6. A watcher never delays the server. A watcher that does not read misses lines, and receives a count of the missed
//     lines.
//
// # Differences from memcached
//
//   - The l flag of mg and the la field of `me` count from the last access, as protocol.txt specifies. In memcached,
//     the LRU state determines whether a read counts as an access, and the first read after a store never counts.
//   - `stats detail dump` is bounded, and lists the prefixes in order of first use.
//   - Expiry times have a resolution of milliseconds, not seconds.
//   - Without -R, turns end at different points, so conn_yields differs.
//   - transcript_test.go lists the deliberate differences in replies, and dump.go, lru.go and
//     admin.go describe the differences in the commands that those files implement.
//
// # Limits
//
// The protocol's limits are in package ascii and size.go, and the limits of a turn are in wire/worker.
// Prefetching looks ahead 16 keys and 4 KB of input. `stats detail` keeps 65,536 prefixes totalling
// 4 MB. Up to 20 sessions may watch.
//
// # Tests
//
// testdata holds transcripts of real servers. FuzzSession and FuzzBinarySession compare the replies
// under different splits of the input.
package memcache
