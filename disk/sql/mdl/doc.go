// Package mdl implements metadata locks and LOCK TABLES, so that a definition never changes while it is in use.
//
// Package sql acquires a lock before it opens a table, and releases its locks when the transaction ends.
// Row locks are separate and belong to the storage engine.
//
// A Manager (manager.go) holds all locks of a server, by string key: a table, a database, a catalog, the data of a
// table without row locks, or GlobalKey for FLUSH TABLES WITH READ LOCK. Each session is an Owner, with its own lock
// wait timeout. The variable `conflicts` defines which Modes exclude each other. LockedTables (lockedtables.go)
// restricts a session under LOCK TABLES to the tables that it named.
//
// As long as no session requests a stronger lock, the locks of ordinary statements are recorded only in their Owner
// (fastpath.go).
//
// # Invariants
//
//  1. A pending Exclusive request blocks new shared requests, but while it must still wait, only from owners that hold no
//     transaction lock yet. A pending SharedNoWrite request or global read lock likewise blocks new writers.
//     Clients (Owner.IsClient) that hold such locks wait too, for a limited time (fairness.go).
//  2. Deadlock detection follows the wait-for graph. The request that closes a cycle fails, unless another request in the
//     cycle has a lower weight. Cycles through row locks are found by polling (waits.go).
//  3. A Fence owner keeps a replica's readers out of a table, and is invisible to all other owners.
package mdl
