// Package command defines a Redis command: its Spec, and the Call through which its handler gets the arguments, the
// locked keys and the reply.
//
// The command families (wire/redis/strings, lists and others) import only this package, resp and
// slab/object. wire/redis collects their commands in one Table and runs them.
//
//	session ─ Table.Find ─ arity, ACL, memory ─ Spec.AppendKeys ─ Space.Lock ─ Spec.Run ─ Changes, Events ─ Space.Unlock
//
// # Adding a command
//
// Add one table row and one function to the family's package:
//
//	{Name: "lpush", Run: func(c *command.Call) { push(c, object.Head) }},
//
//	func push(c *command.Call, end object.End) {
//		l, err := c.Space.EditList(c.Args[1])
//		if err != nil {
//			c.Fail(err) // WRONGTYPE, OOM: Redis's texts
//			return
//		}
//		for _, element := range c.Args[2:] {
//			if err := l.Push(end, element); err != nil {
//				c.Fail(err)
//				return
//			}
//		}
//		c.Notify(command.ClassList, "lpush", c.Args[1])
//		c.Int(int64(l.Len()))
//	}
//
// A new family's table must be added to newTable in wire/redis/table.go. Arity, flags, ACL
// categories and key positions are recorded from Redis 7.0 in facts_gen.go, or written in later.go, and are checked before the
// handler runs. A subcommand is named like "xgroup|create". The sentences that COMMAND DOCS and
// HELP show are in prose.txt.
//
// A handler writes exactly one reply, and its only visible effect is on the keys of its key specification (Spec.Keys).
// It never locks, blocks, starts a goroutine or retains the Call, and it takes the time from NowMS. MULTI, scripts,
// blocked clients, WATCH, tracking, statistics and persistence then need no code in the handler.
//
// A blocking command such as BLPOP tries its keys, and waits if they are all empty:
//
//	for _, key := range keys {
//		if c.Skips(key) { continue } // another key woke it
//		… reply and return
//	}
//	if !c.Wait(timeoutMS) { c.NullArray() }
//
// When one of its keys changes, the handler runs again from the start. Blocked clients are served in the order in which they
// arrived. Wait returns false when the timeout has passed or the command may not block.
//
// # Testing a command
//
// Write requests into the family's file, such as wire/redis/testdata/lists.txt, one per line. This
// command records the reply of Redis 7.0.15 below each request:
//
//	go test ./wire/redis -run Transcripts/lists -rewrite
//
// Without -rewrite, panda must give the same replies. To run a unit of Redis's own test suite:
//
//	sh wire/compat/redis-suite.sh unit/type/list
//
// # Ownership
//
// Args are valid until the handler returns. Bytes from Space are valid until the key next changes,
// so write them to the reply or copy them (Scratch). Buf belongs to the reply.
//
// # Generated files
//
// TestRecorded compares facts_gen.go and docs_gen.txt with the installed redis-server, and -rewrite
// records them again. They hold only structure, no sentences.
package command
