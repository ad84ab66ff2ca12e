// Package dump implements the Redis commands that serialize one key or the whole keyspace.
//
// DUMP and RESTORE convert between a key and a payload with disk/rdb. SAVE, BGSAVE and LASTSAVE
// reach the server's rdb.Saver through the session's Saver and LastSave methods. A server without a
// data directory has no Saver.
//
// SYNC sends a dump in pieces: the session calls More on its Syncing each time the client has read
// the previous piece.
//
// # Invariants
//
//  1. RESTORE validates the whole payload before it removes the key's old value.
//  2. Every dump is a point-in-time snapshot (rdb.Pass). SAVE keeps all keys locked throughout. BGSAVE and SYNC lock
//     all keys only at the start of the dump.
package dump
