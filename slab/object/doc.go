// Package object stores Redis's data types in the slab keyspace: strings, hashes, sets, sorted sets, lists and streams.
// A small container is a sequence of packed entries inside its item. A large one is a counted B-tree whose leaves hold
// packed entries.
//
// The command dispatcher locks and unlocks a command's keys. In between, the command's handler refers to keys
// by name and never locks:
//
//	s.Select(db)
//	s.Lock(name, nowMS)             // or LockAll, LockEvery
//	h, err := s.EditHash(name)      // in the handler
//	added, err := h.Put(field, value)
//	s.End()                         // after each command, if several share the locks
//	s.Changes()                     // for waking clients and sending notifications
//	s.Unlock()
//
// Peek, Rewrite and Increment handle the common case of GET, SET and INCR in one step, without Lock (inplace.go).
//
// # Types
//
//   - Space is one event loop's access to the keys. Shared holds what all Spaces share, including
//     Rules.
//   - Hash, Set, SortedSet, List and Stream are open containers. A Read method returns nil for a
//     missing key, and an Edit method creates the key.
//   - Group, Consumer and Pending make up a stream's consumer groups.
//   - String is a string that is being read. Iter and Entries iterate over entries. Info holds what
//     OBJECT reports.
//   - Change describes what a command did to a key.
//
// # Consumer groups
//
// Groups are stored inside their stream, so the log, snapshots, COPY and RENAME include them:
//
//	x, err := s.EditStream(name)
//	g, err := x.MakeGroup(name, last, read) // nil if it exists; see also Group, Groups, Destroy
//	g.LastID, g.EntriesRead = …; g.Save()
//	c, ok := g.Consumer(consumer)           // see also Consumers, RemoveConsumer
//	c = object.Consumer{Name: consumer, SeenMS: now, ActiveMS: -1}; g.SaveConsumer(&c)
//	g.Deliver(c, object.Pending{ID: id, DeliveredMS: now, Times: 1}) // also claims from another consumer
//	g.Pending(id); g.PendingFrom(id, 10); g.PendingOf(c, id, 10); g.PendingCount(); g.Acknowledge(id)
//
// As in Redis, a deleted entry stays pending.
//
// # Hash fields that expire
//
// A hash's second tree holds the expiry times of its fields (fieldexpiry.go). Reading never changes a hash: an expired
// field is hidden until RemoveExpired removes it. Only the cluster node that owns the key may call RemoveExpired.
//
// # Ownership
//
// A Space is for one goroutine. Key names must not change until Unlock. Bytes that a container or a String returns are
// borrowed. Most point into the key's memory and are valid until the key changes. The results of Take and Pop point
// into the Space instead. Strings that are too long for one piece of memory are also copied there. Bytes in the Space
// are valid until the next call that returns such a result. A container is open until End or Unlock, or until its key
// is removed or renamed.
//
// # Invariants
//
//  1. A command's changes to one key form one effect, which End or Unlock emits.
//  2. A key whose container becomes empty is removed, unless it is a stream.
//  3. The memory layout is independent of Redis's encodings. OBJECT ENCODING is derived from Rules
//     and from a flag that stays set once a threshold has been passed.
//
// # Limits
//
// Strings and keys have up to 512 MB, as in Redis.
package object
