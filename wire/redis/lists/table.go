package lists

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// Specs lists the list commands.
var Specs = []command.Spec{
	{Name: "lpush", Run: func(c *command.Call) { push(c, object.Head, true) }},
	{Name: "rpush", Run: func(c *command.Call) { push(c, object.Tail, true) }},
	{Name: "lpushx", Run: func(c *command.Call) { push(c, object.Head, false) }},
	{Name: "rpushx", Run: func(c *command.Call) { push(c, object.Tail, false) }},
	{Name: "lpop", Run: func(c *command.Call) { pop(c, object.Head) }},
	{Name: "rpop", Run: func(c *command.Call) { pop(c, object.Tail) }},
	{Name: "lmpop", Run: popFromOne},
	{Name: "blpop", Run: func(c *command.Call) { waitAndPop(c, object.Head) }},
	{Name: "brpop", Run: func(c *command.Call) { waitAndPop(c, object.Tail) }},
	{Name: "blmpop", Run: waitAndPopFromOne},
	{Name: "llen", Run: length},
	{Name: "lindex", Run: index},
	{Name: "lrange", Run: between},
	{Name: "lpos", Run: position},
	{Name: "lset", Run: set},
	{Name: "linsert", Run: insert},
	{Name: "lrem", Run: remove},
	{Name: "ltrim", Run: trim},
	{Name: "lmove", Run: move},
	{Name: "rpoplpush", Run: popAndPush},
	{Name: "blmove", Run: waitAndMove},
	{Name: "brpoplpush", Run: waitPopAndPush},
}

// The names of the keyspace events for each end.
var (
	pushed = [...]string{object.Head: "lpush", object.Tail: "rpush"}
	popped = [...]string{object.Head: "lpop", object.Tail: "rpop"}
)

// notifyShorter records the event for a removal of elements, followed by "del" if the list is now empty.
func notifyShorter(c *command.Call, event string, key []byte, l *object.List) {
	c.Notify(command.ClassList, event, key)
	if l.Len() == 0 {
		c.Notify(command.ClassGeneric, "del", key)
	}
}

// endArg parses LEFT or RIGHT. It returns false after writing an error.
func endArg(c *command.Call, arg int) (end object.End, ok bool) {
	switch {
	case c.Is(arg, "left"):
		return object.Head, true
	case c.Is(arg, "right"):
		return object.Tail, true
	}
	c.Syntax()
	return 0, false
}
