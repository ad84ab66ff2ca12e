// Package worker holds the per-loop state that the sessions of all protocols share: the limits of a
// turn, the log barrier, reads from the flash tier, key prefetching and hot key sampling. A turn is
// the work that an event loop does for one connection before it moves to the next.
//
// The appliance creates one Shared per node. Each protocol gets one Loop per event loop from Shared, and embeds that
// Loop in its own worker:
//
//	memcache.worker -> Loop -> slab.Handle, Log, tier.Tier, hot keys
//	redis.worker    -> Loop ---^
//
// A protocol's dispatcher calls Begin and End around a turn, Full before a write command, and
// Recall or Value for a value on flash. Command handlers need none of these.
//
// # Types
//
//   - Env holds the dependencies that the appliance provides. Shared adds the state that the loops
//     share.
//   - Loop is one event loop's state, including the current turn.
//   - Log is a loop's interface to the write-ahead log.
//   - Fetches holds the values that a session has requested from the flash tier; Fetch is one of
//     them.
//   - Ahead prefetches the keys of upcoming requests into the processor's cache.
//   - HotKeys samples the most requested keys.
//
// # Concurrency
//
// A Loop and all Fetches belong to the event loop's goroutine. Loops of different protocols with
// the same index run on that goroutine in alternation, and never interrupt each other's turn. Any
// goroutine may call the methods of Shared.
//
// # Invariants
//
//  1. If the log requires it, no reply reveals a change that a crash could undo.
//  2. A read from the flash tier that this package makes delays only the session that requested it.
//  3. Nothing waits for the log during a turn, because the log's writer waits for the turn to end.
//  4. A request that finds its value in memory causes no allocation here.
package worker
