package hashes

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// Specs lists the hash commands.
var Specs = []command.Spec{
	{Name: "hset", Run: func(c *command.Call) { set(c, false) }},
	{Name: "hmset", Run: func(c *command.Call) { set(c, true) }},
	{Name: "hsetnx", Run: setNew},
	{Name: "hdel", Run: remove},
	{Name: "hincrby", Run: increase},
	{Name: "hincrbyfloat", Run: increaseFloat},
	{Name: "hget", Run: get},
	{Name: "hmget", Run: getMany},
	{Name: "hgetall", Run: getAll},
	{Name: "hkeys", Run: fields},
	{Name: "hvals", Run: values},
	{Name: "hlen", Run: length},
	{Name: "hstrlen", Run: valueLength},
	{Name: "hexists", Run: exists},
	{Name: "hrandfield", Run: random},
	{Name: "hscan", Run: scan},
	{Name: "hexpire", Run: func(c *command.Call) { expireFields(c, seconds) }},
	{Name: "hpexpire", Run: func(c *command.Call) { expireFields(c, milliseconds) }},
	{Name: "hexpireat", Run: func(c *command.Call) { expireFields(c, unixSeconds) }},
	{Name: "hpexpireat", Run: func(c *command.Call) { expireFields(c, unixMilliseconds) }},
	{Name: "httl", Run: func(c *command.Call) { showExpiry(c, seconds) }},
	{Name: "hpttl", Run: func(c *command.Call) { showExpiry(c, milliseconds) }},
	{Name: "hexpiretime", Run: func(c *command.Call) { showExpiry(c, unixSeconds) }},
	{Name: "hpexpiretime", Run: func(c *command.Call) { showExpiry(c, unixMilliseconds) }},
	{Name: "hpersist", Run: persistFields},
	{Name: "hgetdel", Run: getAndDelete},
	{Name: "hgetex", Run: getAndExpire},
	{Name: "hsetex", Run: setAndExpire},
}

// read opens the command's hash for reading. h is nil if the key is missing or all its fields have expired. The
// function returns false after writing an error.
func read(c *command.Call) (h *object.Hash, ok bool) {
	h, err := c.Space.ReadHash(c.Args[1])
	if err != nil {
		c.Fail(err)
	} else if h != nil && h.HasExpired() && h.Len() == 0 {
		h = nil
	}
	return h, err == nil
}

// edit opens the command's hash for writing. It returns false after writing an error.
func edit(c *command.Call) (h *object.Hash, ok bool) {
	h, err := c.Space.EditHash(c.Args[1])
	if err == nil && h.HasExpired() {
		RemoveExpired(c, c.Args[1], expiredPerWrite+len(c.Args))
		if h.Len() == 0 {
			if h.HasExpired() {
				c.Notify(command.ClassGeneric, "del", c.Args[1])
			}
			c.Space.Remove(c.Args[1]) // the new fields go into a new key, which does not inherit the old key's expiry
		}
		h, err = c.Space.EditHash(c.Args[1])
	}
	if err != nil {
		c.Fail(err)
	}
	return h, err == nil
}
