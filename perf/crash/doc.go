// Package crash repeatedly kills a server under load and checks what it recovers: no acknowledged change may be
// missing, and none may be partly applied.
//
// `pandaperf crash` runs it. It starts servers with a data directory through perf/peer, kills them
// with SIGKILL, and uses only sockets.
//
// # Types
//
//   - Options selects the durability guarantee and the number of rounds. Run returns a
//     verdict.Report.
//   - client is a connection with keys that only it writes, and entry is one such key.
//   - state is a possible state of a key, and history is what a client did since the last crash.
//   - Wrong reports recovered data that should not exist, or required data that is missing.
//
// # Method
//
// A client sends numbered requests for its own keys in batches, so it knows each reply in advance.
// The server executes and logs a connection's requests in order. After a crash, a client's keys must therefore reflect
// exactly its first p requests, for some p. Every value contains the number of the request that wrote it, so each
// recovered key is consistent with only some values of p. At least one p must be consistent with all keys.
//
// Any reply acknowledges the last change to its key, even a reply to another client's read. With fsync=always, p must
// cover every acknowledged request. With everysec, p must cover every request that was acknowledged at least a second
// before the crash.
// The recovered requests of all clients must also fit one global order: if request R was recovered, then so was every
// request, from any client, that was answered before R was sent. A flush_all, which is sent while the clients are idle,
// is recovered for all clients or for none.
//
// TTLs and CAS tokens must be unchanged, and new tokens must exceed all tokens seen before. Some keys, called
// mortal, expire during the check: they may be missing, but must not exist past their expiry.
//
// Sometimes the server is killed again, at a random point during recovery.
//
// # Limits
//
// The package requires Linux. SIGKILL stops the process but not the machine, so unsynced writes
// survive. The crash tests of disk/persist cover power failures.
package crash
