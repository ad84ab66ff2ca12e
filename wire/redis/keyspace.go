package redis

import (
	"math"
	"math/rand/v2"
	"strings"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/slab/slots"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// The commands in this file work on keys that the request does not name. KEYS locks all shards, so it sees a consistent
// state. SCAN and RANDOMKEY lock one shard at a time; within a transaction, all shards are already locked.

// walkBuckets is how many index buckets an incremental walk visits in one step.
const walkBuckets = 64

// walk calls f with the keys of the selected database.
func (w *worker) walk(f func(name []byte, t object.Type)) {
	if !w.locked {
		w.space.SetTime(w.call.NowMS)
	}
	visit := f
	if owns, hides := w.ownSlots(); hides {
		visit = func(name []byte, t object.Type) {
			if owns(slots.Of(name)) {
				f(name, t)
			}
		}
	}
	w.space.Walk(0, math.MaxInt, visit)
}

func keysOf(c *command.Call) {
	w, pattern := of(c).worker, string(c.Args[1])
	w.space.WidenToAll()
	mark, n, prefix := c.Mark(), 0, pattern
	if i := strings.IndexAny(pattern, `*?[\`); i >= 0 {
		prefix = pattern[:i]
	}
	pattern = pattern[len(prefix):]
	w.walk(func(name []byte, _ object.Type) {
		if len(name) < len(prefix) || string(name[:len(prefix)]) != prefix {
			return
		}
		if pattern == "*" || command.Match(pattern, string(name[len(prefix):]), false) {
			c.Bulk(name)
			n++
		}
	})
	c.InsertArray(mark, n)
}

func dbSize(c *command.Call) {
	if _, hides := of(c).worker.ownSlots(); hides {
		n := int64(0) // a walk under all locks would stop the whole node whenever a client polls DBSIZE
		of(c).worker.walk(func([]byte, object.Type) { n++ })
		c.Int(n)
		return
	}
	var count [1]slab.KeyCount
	of(c).lockAllIfSubscribed()
	if exact := c.Space.Count(count[:], of(c).db, c.NowMS); !exact {
		c.Space.WidenToAll()
		c.Space.Count(count[:], of(c).db, c.NowMS)
	}
	c.Int(count[0].Keys)
}

// randomTries is how many random buckets RANDOMKEY tries before it walks all keys.
const randomTries = 100

// randomTriesPerShard is the number of tries in one shard. It is high enough to give a fair chance to a shard with few
// keys, whose buckets are mostly empty.
const randomTriesPerShard = 10

// randomKey picks a shard weighted by its number of keys, then a random position in the shard, and returns one of the
// keys there.
func randomKey(c *command.Call) {
	w := of(c).worker
	if !w.locked {
		w.space.SetTime(c.NowMS)
	}
	var found []string
	owns, _ := w.ownSlots() // a forwarding node cannot filter a single key
	look := func(name []byte, _ object.Type) {
		if owns == nil || owns(slots.Of(name)) {
			found = append(found, string(name))
		}
	}
	var count [1]slab.KeyCount
	of(c).lockAllIfSubscribed()
	c.Space.Count(count[:], of(c).db, c.NowMS)
	var from, end uint64
	for tries := 0; tries < randomTries && count[0].Keys > 0; tries++ {
		if tries%randomTriesPerShard == 0 {
			from, end = w.server.env.Store.DrawCursors(of(c).db)
		}
		w.space.Walk(from+rand.Uint64N(end-from), 1, look)
		if len(found) > 0 {
			c.BulkString(found[rand.IntN(len(found))])
			return
		}
	}
	w.walk(look)
	if len(found) == 0 {
		c.Null()
		return
	}
	c.BulkString(found[rand.IntN(len(found))])
}

// scanBuckets is how many buckets one SCAN may visit, unless COUNT is larger.
const scanBuckets = 4096

func scan(c *command.Call) {
	w := of(c).worker
	cursor, ok := c.ScanCursor(1)
	if !ok {
		return
	}
	o, ok := c.ScanArgs(2)
	if !ok {
		return
	}
	if !w.locked {
		w.space.SetTime(c.NowMS)
	}
	mark, seen, found := c.Mark(), 0, 0
	owns, hides := w.ownSlots()
	for left := max(scanBuckets, o.Count); left > 0 && seen < o.Count; {
		buckets := min(left, max(1, (o.Count-seen)/keysPerBucket))
		left -= buckets
		cursor = w.space.Walk(cursor, buckets, func(name []byte, t object.Type) {
			seen++
			if (!hides || owns(slots.Of(name))) && (!o.Typed || command.Equal([]byte(o.Type), t.String())) && o.Shows(name) {
				c.Bulk(name)
				found++
			}
		})
		if cursor == 0 {
			break
		}
	}
	c.InsertScan(mark, cursor, found)
}

// keysPerBucket is about how many keys a bucket of a full index has.
const keysPerBucket = 7

// flushOptions checks the option SYNC or ASYNC.
func flushOptions(c *command.Call) bool {
	if len(c.Args) > 2 || len(c.Args) == 2 && !c.Is(1, "sync") && !c.Is(1, "async") {
		c.Syntax()
		return false
	}
	return true
}

func flushDB(c *command.Call) {
	if flushOptions(c) {
		okOrFail(c, of(c).worker.flush([]uint16{of(c).db}))
	}
}

func flushAll(c *command.Call) {
	if !flushOptions(c) {
		return
	}
	w := of(c).worker
	err := w.flush(w.server.allDatabases())
	if err == nil && w.server.replica.IsPartialMaster() {
		w.server.setPartial(false)
	}
	okOrFail(c, err)
}

func (srv *Server) allDatabases() (all []uint16) {
	for db := range srv.databases {
		all = append(all, uint16(db))
	}
	return all
}

func okOrFail(c *command.Call, err error) {
	if err != nil {
		c.Fail(err)
		return
	}
	c.OK()
}

// flush removes all keys of the given databases. Other clients see the removal as atomic.
func (w *worker) flush(databases []uint16) error {
	if !w.locked {
		w.space.LockEvery(w.call.NowMS)
		defer w.unlock(nil)
	}
	w.resolveChanges()
	err := w.removeAll(databases)
	w.space.Select(w.current.db)
	w.made.Add(1)
	w.emptied = w.server.tracking.Any() || w.server.tracking.Size() > 0
	w.serveDatabases(databases...)
	return err
}

// removeAll empties databases in a way that reaches the cluster's replicas. All keys are locked.
func (w *worker) removeAll(databases []uint16) error {
	if w.server.hasOneOwner() {
		return w.space.FlushInPlace(databases...)
	}
	return w.space.Flush(databases...)
}

func swapDB(c *command.Call) {
	w := of(c).worker
	if w.server.isMember() {
		c.Error("ERR SWAPDB is not allowed in cluster mode")
		return
	}
	a, ok := resp.ParseInt(c.Args[1])
	if !ok {
		c.Error("ERR invalid first DB index")
		return
	}
	b, ok := resp.ParseInt(c.Args[2])
	if !ok {
		c.Error("ERR invalid second DB index")
		return
	}
	if n := int64(w.server.databases); a < 0 || b < 0 || a >= n || b >= n {
		c.Error("ERR DB index is out of range")
		return
	}
	if !w.locked {
		w.space.LockEvery(c.NowMS)
		defer w.unlock(nil)
	}
	w.resolveChanges()
	err := w.space.Swap(uint16(a), uint16(b))
	if err == nil && a != b {
		w.noteSwap(uint16(a), uint16(b))
		w.server.keylessChanges.Add(1)
		w.emptied = w.emptied || w.server.tracking.Any()
	}
	w.space.Select(w.current.db)
	w.serveDatabases(uint16(a), uint16(b))
	okOrFail(c, err)
}

// migrate replies NOKEY if none of the keys exists, and an error otherwise. It never sends keys.
func migrate(c *command.Call) {
	keys, _ := c.Row.AppendKeys(nil, c.Args)
	for _, k := range keys {
		if c.Space.Exists(c.Args[k.Arg]) {
			c.Error("ERR this server cannot send keys to another one: use DUMP and RESTORE")
			return
		}
	}
	c.Simple("NOKEY")
}
