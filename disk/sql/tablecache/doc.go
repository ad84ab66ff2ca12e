// Package tablecache holds the open tables and views of a data directory.
//
// All sessions of package sql look up tables in one Cache, after they have taken metadata locks
// (package mdl). The Cache opens tables through a Directory, which package datadir implements. It
// also owns the rows of MEMORY tables, and keeps the optimizer's statistics across restarts.
//
// Code that changes a definition must go through Cache.Redefine or call Cache.Evict.
//
// # Invariants
//
//  1. A table is opened once and shared by all sessions.
//  2. Cache.Version changes whenever a definition changes, which invalidates cached plans.
//  3. The rows of a MEMORY table survive eviction and renaming, and last until the table is
//     dropped or the server stops.
package tablecache
