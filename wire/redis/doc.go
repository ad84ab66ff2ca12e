// Package redis implements the Redis server's sessions, and the dispatcher that locks keys, runs commands and sends
// notifications.
//
// netio drives a session through wire.Session. A request takes this path:
//
//	session.Feed ─ resp.Request.Parse ─ session.do ─ worker.run ─ Space.Lock ─ Spec.Run ─ Space.Unlock ─ wire.Out
//
// A command with one key usually takes a shorter path, which checks the client's and the server's state once per batch
// of a pipeline (short.go). Scripts that use only their declared keys run in parallel (scriptlocks.go).
//
// Data commands are in the packages below this one, one per family; package command explains how to add one. This
// package has the commands that need the session (for connections, transactions, Pub/Sub and the server), and the
// commands that scan the keyspace.
//
// # Types
//
//   - Server holds the state that all connections share, and Env holds its dependencies.
//   - worker holds the state that the sessions of one event loop share. It runs one command at a time.
//   - session is the state of one connection.
//
// # Blocking, Pub/Sub and tracking
//
// Three registries, shared by all event loops, record which clients to notify: the clients blocked on each key, in
// arrival order; the subscribers of channels, patterns and shard channels; and the keys and prefixes of CLIENT
// TRACKING. A registry never writes to a client. It returns the clients to its caller. A single lock gives all
// messages and keyspace events a total order (messageorder.go).
//
// # Versions
//
// The server answers as Redis 7.2, or as 7.0 if panda-redis-version says so. Handlers read that setting from
// resp.Writer.Redis70. Commands of later versions are available in both cases.
//
// # Loading
//
// The appliance binds its addresses, loads the data and then starts the event loops. If loading
// takes long, copies of the listeners accept clients in the meantime, with one goroutine per
// listener and per connection. As in Redis, these clients get LOADING errors and INFO shows the
// progress. Their connections are closed when loading ends, and the clients reconnect.
//
// # Invariants
//
//  1. A session belongs to its event loop's goroutine. If other loops read a field, it is either atomic or guarded by the
//     lock named in the field's comment.
//  2. An unused registry costs one atomic load, because its count is checked first.
//  3. Blocked clients are registered and looked up while the key is locked, so no change can occur after a client has
//     checked a key and before the client starts to wait.
//
// # Tests
//
// testdata/*.txt holds requests with the replies of Redis 7.0.15 or of the version in the file's name (TestTranscripts), and
// testdata/patterns holds common usage patterns recorded in the same way (TestPatterns).
// wire/compat/redishistory checks that concurrent clients cannot tell that there are many threads.
package redis
