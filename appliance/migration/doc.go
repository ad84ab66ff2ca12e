// Package migration copies a running Redis server to another server. It connects to the source as a
// replica, receives a dump, and then applies the stream of write commands until the operator
// switches over.
//
// `panda import --from redis://…` runs it. It reaches both sides over the network and does not
// depend on a node's internals:
//
//	source ─ Source ─ spool (dump) ───── rdb.Reader ─ RESTORE ─┐
//	                └ spool (commands) ─ resp.Request ─────────┴ Target
//
// With Config.File it only loads a dump file.
//
// # Types
//
//   - Config describes a migration, Run performs it, and Progress reports how far it has got.
//   - Endpoint is a server, given by its URL.
//   - target and clusterTarget write to one server or to the nodes of a Redis Cluster.
//
// # Concurrency
//
// One goroutine reads from the source into spool files, because Redis drops a replica that falls
// behind. A second goroutine acknowledges the received offset to the source. Run's own goroutine applies the
// data, and a fourth reads the target's replies. All of them end when Run returns.
//
// # Invariants
//
//  1. Commands are applied exactly once and in the source's order. After a lost connection the
//     source resumes after the last byte received, or Run returns ErrLost.
//  2. Whatever the target rejects is counted and reported, never skipped silently. A replica
//     (Config.Replace) stops with ErrNotHeld when a rejection loses data.
//  3. Nothing expires on the target while an import runs, however far the import lags. An expired key is removed only
//     when the source sends its DEL. To achieve this, the import postpones expiry times. Run restores them on every
//     exit path, or returns ErrPostponed; RestoreExpiry restores them after a kill.
//  4. If Run returns nil and Progress counts no losses, the target has all of the source's data. switchover.go has the
//     necessary checks of the source, sourceslots.go those of a Redis Cluster's node, and
//     targetwatch.go and sample.go those of the target.
//
// # Limits
//
// The names of expiring keys, and with Config.Overwrite those of the target's keys, are held in memory. Restoring
// expiry times needs EVAL and Redis 7.0 on the target. A second import from the same source is refused; to see one on
// another node, the import needs SUBSCRIBE and PUBLISH.
//
// Evictions are counted with INFO, or INFO every-node in a cluster with many owners; with one owner, its replicas are
// not covered. If they cannot be counted, an import from a file looks up each key, and one from a server compares the
// numbers of keys, which needs a source without writes. Without INFO or WAIT on the source, the switch-over waits for
// its next ping. A hash field of Valkey that expires after the year 4199 may fail to be copied.
package migration
