package keys

import "github.com/pandabeardb/panda/wire/redis/command"

// Specs lists the commands for keys of any type.
var Specs = []command.Spec{
	{Name: "del", Run: remove, IgnoresValues: true},
	{Name: "unlink", Run: remove, IgnoresValues: true},
	{Name: "exists", Run: exists, IgnoresValues: true},
	{Name: "touch", Run: touch, IgnoresValues: true},
	{Name: "type", Run: typeOf, IgnoresValues: true},
	{Name: "rename", Run: rename},
	{Name: "renamenx", Run: renameNew},
	{Name: "copy", Run: copyKey},
	{Name: "move", Run: move},
	{Name: "object|encoding", Run: encoding},
	{Name: "object|freq", Run: frequency},
	{Name: "object|idletime", Run: idleTime},
	{Name: "object|refcount", Run: references},

	{Name: "expire", Run: func(c *command.Call) { expire(c, true, true) }},
	{Name: "pexpire", Run: func(c *command.Call) { expire(c, false, true) }},
	{Name: "expireat", Run: func(c *command.Call) { expire(c, true, false) }},
	{Name: "pexpireat", Run: func(c *command.Call) { expire(c, false, false) }},
	{Name: "persist", Run: persist},
	{Name: "ttl", Run: func(c *command.Call) { timeLeft(c, true, true) }},
	{Name: "pttl", Run: func(c *command.Call) { timeLeft(c, false, true) }},
	{Name: "expiretime", Run: func(c *command.Call) { timeLeft(c, true, false) }},
	{Name: "pexpiretime", Run: func(c *command.Call) { timeLeft(c, false, false) }},

	{Name: "sort", Run: func(c *command.Call) { sortKey(c, true) }},
	{Name: "sort_ro", Run: func(c *command.Call) { sortKey(c, false) }},
}
