package zsets

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// Specs lists the sorted set commands.
var Specs = []command.Spec{
	{Name: "zadd", Run: add},
	{Name: "zincrby", Run: increase},
	{Name: "zrem", Run: remove},
	{Name: "zremrangebyrank", Run: func(c *command.Call) { removeRange(c, byRank, "zremrangebyrank") }},
	{Name: "zremrangebyscore", Run: func(c *command.Call) { removeRange(c, byScore, "zremrangebyscore") }},
	{Name: "zremrangebylex", Run: func(c *command.Call) { removeRange(c, byMember, "zremrangebylex") }},
	{Name: "zpopmin", Run: func(c *command.Call) { pop(c, lowest) }},
	{Name: "zpopmax", Run: func(c *command.Call) { pop(c, highest) }},
	{Name: "zmpop", Run: popFromOne},
	{Name: "bzpopmin", Run: func(c *command.Call) { waitAndPop(c, lowest) }},
	{Name: "bzpopmax", Run: func(c *command.Call) { waitAndPop(c, highest) }},
	{Name: "bzmpop", Run: waitAndPopFromOne},
	{Name: "zcard", Run: length},
	{Name: "zscore", Run: score},
	{Name: "zmscore", Run: scores},
	{Name: "zrank", Run: func(c *command.Call) { rank(c, false) }},
	{Name: "zrevrank", Run: func(c *command.Call) { rank(c, true) }},
	{Name: "zcount", Run: func(c *command.Call) { countRange(c, byScore) }},
	{Name: "zlexcount", Run: func(c *command.Call) { countRange(c, byMember) }},
	{Name: "zscan", Run: scan},
	{Name: "zrandmember", Run: random},
	{Name: "zrange", Run: func(c *command.Call) { replyRange(c, request{by: undecided}) }},
	{Name: "zrevrange", Run: func(c *command.Call) { replyRange(c, request{by: byRank, back: true, decided: true}) }},
	{Name: "zrangebyscore", Run: func(c *command.Call) { replyRange(c, request{by: byScore, decided: true}) }},
	{Name: "zrevrangebyscore", Run: func(c *command.Call) { replyRange(c, request{by: byScore, back: true, decided: true}) }},
	{Name: "zrangebylex", Run: func(c *command.Call) { replyRange(c, request{by: byMember, decided: true}) }},
	{Name: "zrevrangebylex", Run: func(c *command.Call) { replyRange(c, request{by: byMember, back: true, decided: true}) }},
	{Name: "zrangestore", Run: storeRange},
	{Name: "zunion", Run: func(c *command.Call) { reply(c, union) }},
	{Name: "zinter", Run: func(c *command.Call) { reply(c, intersection) }},
	{Name: "zdiff", Run: func(c *command.Call) { reply(c, difference) }},
	{Name: "zunionstore", Run: func(c *command.Call) { store(c, union, "zunionstore") }},
	{Name: "zinterstore", Run: func(c *command.Call) { store(c, intersection, "zinterstore") }},
	{Name: "zdiffstore", Run: func(c *command.Call) { store(c, difference, "zdiffstore") }},
	{Name: "zintercard", Run: countIntersection},
}

// read opens a sorted set for reading. It returns false after writing an error.
func read(c *command.Call, key []byte) (z *object.SortedSet, ok bool) {
	z, err := c.Space.ReadSortedSet(key)
	if err != nil {
		c.Fail(err)
	}
	return z, err == nil
}

// edit opens the command's sorted set for writing. It returns false after writing an error.
func edit(c *command.Call) (z *object.SortedSet, ok bool) {
	z, err := c.Space.EditSortedSet(c.Args[1])
	if err != nil {
		c.Fail(err)
	}
	return z, err == nil
}

// notifySmaller records the event for a removal of members, followed by "del" if the sorted set is now empty.
func notifySmaller(c *command.Call, event string, key []byte, z *object.SortedSet) {
	c.Notify(command.ClassSortedSet, event, key)
	if z.Len() == 0 {
		c.Notify(command.ClassGeneric, "del", key)
	}
}
