package streams

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// The function `existing` opens a stream that must exist. It returns nil after writing an error.
func existing(c *command.Call) *object.Stream {
	s, ok := open(c, c.Args[2])
	if ok && s == nil {
		c.Error(command.ErrNoKey)
	}
	return s
}

func writeUnknown(c *command.Call, n int64) {
	if n == unknown {
		c.Null()
		return
	}
	c.Int(n)
}

func showStream(c *command.Call) {
	s := existing(c)
	if s == nil {
		return
	}
	if len(c.Args) == 3 {
		c.Map(10)
		showHead(c, s)
		c.BulkString("groups")
		c.Int(int64(len(s.Groups())))
		for _, end := range []struct {
			name string
			rank int
		}{{"first-entry", 0}, {"last-entry", s.Len() - 1}} {
			c.BulkString(end.name)
			if s.Len() == 0 {
				c.Null()
				continue
			}
			e := s.Range(end.rank, 1, false)
			e.Next()
			writeEntry(c, e.ID(), e.Fields())
		}
		return
	}
	count, ok := int64(10), true
	if (len(c.Args) != 4 && len(c.Args) != 6) || !c.Is(3, "full") || len(c.Args) == 6 && !c.Is(4, "count") {
		c.WrongSubcommand()
		return
	}
	if len(c.Args) == 6 {
		if count, ok = c.IntArg(5); !ok {
			return
		}
		if count < 0 {
			count = 10
		}
	}
	showAll(c, s, int(count))
}

// nodeEntries is the number of entries in one of Redis's stream nodes. XINFO derives its node counts from it.
const nodeEntries = 100

func showHead(c *command.Call, s *object.Stream) {
	nodes := int64(s.Len()+nodeEntries-1) / nodeEntries
	number := func(name string, n int64) {
		c.BulkString(name)
		c.Int(n)
	}
	id := func(name string, id object.ID) {
		c.BulkString(name)
		writeID(c, id)
	}
	number("length", int64(s.Len()))
	number("radix-tree-keys", nodes)
	number("radix-tree-nodes", nodes+1)
	id("last-generated-id", s.LastID())
	id("max-deleted-entry-id", s.MaxDeletedID())
	number("entries-added", int64(s.Added()))
	id("recorded-first-entry-id", firstEntry(s))
}

// showAll is XINFO STREAM FULL. A count of 0 means all entries.
func showAll(c *command.Call, s *object.Stream, count int) {
	most := func(n int) int {
		if count == 0 {
			return n
		}
		return min(count, n)
	}
	c.Map(9)
	showHead(c, s)
	c.BulkString("entries")
	n := most(s.Len())
	c.Array(n)
	if n > 0 {
		e := s.Range(0, n, false)
		for e.Next() {
			writeEntry(c, e.ID(), e.Fields())
		}
	}
	c.BulkString("groups")
	groups := s.Groups()
	c.Array(len(groups))
	for _, g := range groups {
		c.Map(7)
		c.BulkString("name")
		c.Bulk(g.Name())
		c.BulkString("last-delivered-id")
		writeID(c, g.LastID)
		c.BulkString("entries-read")
		writeUnknown(c, g.EntriesRead)
		c.BulkString("lag")
		writeLag(c, s, g)
		c.BulkString("pel-count")
		c.Int(int64(g.PendingCount()))
		consumers := g.Consumers()
		c.BulkString("pending")
		list := g.PendingFrom(object.ID{}, most(g.PendingCount()))
		c.Array(len(list))
		for _, p := range list {
			c.Array(4)
			writeID(c, p.ID)
			c.Bulk(object.Owner(consumers, p).Name)
			c.Int(p.DeliveredMS)
			c.Int(int64(p.Times))
		}
		c.BulkString("consumers")
		c.Array(len(consumers))
		for _, consumer := range consumers {
			list := g.PendingOf(consumer, object.ID{}, -1)
			c.Map(4 + fieldsSince72(c))
			c.BulkString("name")
			c.Bulk(consumer.Name)
			c.BulkString("seen-time")
			c.Int(consumer.SeenMS)
			if !c.Redis70 {
				c.BulkString("active-time")
				c.Int(consumer.ActiveMS)
			}
			c.BulkString("pel-count")
			c.Int(int64(len(list)))
			c.BulkString("pending")
			list = list[:most(len(list))]
			c.Array(len(list))
			for _, p := range list {
				c.Array(3)
				writeID(c, p.ID)
				c.Int(p.DeliveredMS)
				c.Int(int64(p.Times))
			}
		}
	}
}

func showGroups(c *command.Call) {
	s := existing(c)
	if s == nil {
		return
	}
	groups := s.Groups()
	c.Array(len(groups))
	for _, g := range groups {
		c.Map(6)
		c.BulkString("name")
		c.Bulk(g.Name())
		c.BulkString("consumers")
		c.Int(int64(len(g.Consumers())))
		c.BulkString("pending")
		c.Int(int64(g.PendingCount()))
		c.BulkString("last-delivered-id")
		writeID(c, g.LastID)
		c.BulkString("entries-read")
		writeUnknown(c, g.EntriesRead)
		c.BulkString("lag")
		writeLag(c, s, g)
	}
}

func showConsumers(c *command.Call) {
	s := existing(c)
	if s == nil {
		return
	}
	g := s.Group(c.Args[3])
	if g == nil {
		c.Error("NOGROUP No such consumer group '" + command.Shown(c.Args[3]) + "' for key name '" + command.Shown(c.Args[2]) + "'")
		return
	}
	consumers := g.Consumers()
	c.Array(len(consumers))
	for _, consumer := range consumers {
		c.Map(3 + fieldsSince72(c))
		c.BulkString("name")
		c.Bulk(consumer.Name)
		c.BulkString("pending")
		c.Int(int64(g.PendingCountOf(consumer)))
		c.BulkString("idle")
		c.Int(max(0, c.NowMS-consumer.SeenMS))
		if c.Redis70 {
			continue
		}
		if c.BulkString("inactive"); consumer.ActiveMS < 0 {
			c.Int(-1)
		} else {
			c.Int(max(0, c.NowMS-consumer.ActiveMS))
		}
	}
}

// fieldsSince72 is how many fields Redis 7.2 has added to the description of a consumer.
func fieldsSince72(c *command.Call) int {
	if c.Redis70 {
		return 0
	}
	return 1
}
