// Package checker runs many concurrent clients against a server and verifies every reply against a model.
//
// perf/cmd/pandaperf runs it for as long as requested, against a server from perf/peer. It uses
// only sockets. Config.Restart restarts a persistent server: the model carries over, and removed
// keys must stay removed.
//
// # Types
//
//   - Run and Exhaust are the checks. Config selects what to check, and Report says what was done.
//   - Wrong is an incorrect reply, with the exchange that led to it.
//   - client owns keys that no other client writes, and reconnects from time to time.
//   - entry models one such key, and the type `shared` models a key that all clients write.
//   - The type `operator` is a connection that changes server settings during the run.
//
// A client and its entries belong to one goroutine. Shared keys, flushes and the stop flag use
// locks or atomics.
//
// # The model
//
// Every byte of a value is derived from the key, the writer, a version and the length
// (perf/dialogue), so a wrong, torn, mixed or stale value never compares equal.
//
// A client knows the values of its own keys. It also knows whether they exist, with three exceptions: near an expiry
// time, which is known only within bounds; during a flush_all, which may run before or after a concurrent request; and
// under eviction. Once a key has been seen missing, it must stay missing until it is stored again.
//
// For a shared key, the versions of one writer never go backwards. A CAS token identifies one value, and at most one
// cas with that token may succeed.
//
// # Accepted behavior of memcached
//
// With Config.Original, two quirks are accepted. An append or prepend that runs out of memory
// returns NOT_STORED and keeps the value. A number of 2^63 or more may be rejected as non-numeric,
// because memcached looks for '-' beyond the end of the number.
//
// # Limits
//
// The CAS tokens of a key must increase, as they do in memcached and panda. If a connection closes
// with requests in flight, its keys are no longer checked.
package checker
