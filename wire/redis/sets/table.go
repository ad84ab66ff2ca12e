package sets

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// Specs lists the set commands.
var Specs = []command.Spec{
	{Name: "sadd", Run: add},
	{Name: "srem", Run: remove},
	{Name: "smove", Run: move},
	{Name: "sismember", Run: isMember},
	{Name: "smismember", Run: areMembers},
	{Name: "scard", Run: length},
	{Name: "smembers", Run: members},
	{Name: "sscan", Run: scan},
	{Name: "spop", Run: pop},
	{Name: "srandmember", Run: random},
	{Name: "sinter", Run: func(c *command.Call) { reply(c, intersection) }},
	{Name: "sunion", Run: func(c *command.Call) { reply(c, union) }},
	{Name: "sdiff", Run: func(c *command.Call) { reply(c, difference) }},
	{Name: "sinterstore", Run: func(c *command.Call) { store(c, intersection, "sinterstore") }},
	{Name: "sunionstore", Run: func(c *command.Call) { store(c, union, "sunionstore") }},
	{Name: "sdiffstore", Run: func(c *command.Call) { store(c, difference, "sdiffstore") }},
	{Name: "sintercard", Run: countIntersection},
}

// read opens the command's set for reading. It returns false after writing an error.
func read(c *command.Call) (s *object.Set, ok bool) {
	s, err := c.Space.ReadSet(c.Args[1])
	if err != nil {
		c.Fail(err)
	}
	return s, err == nil
}

// notifySmaller records the event for a removal of members, followed by "del" if the set is now empty.
func notifySmaller(c *command.Call, event string, key []byte, s *object.Set) {
	c.Notify(command.ClassSet, event, key)
	if s.Len() == 0 {
		c.Notify(command.ClassGeneric, "del", key)
	}
}
