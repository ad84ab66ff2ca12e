package strings

import "github.com/pandabeardb/panda/wire/redis/command"

// Specs lists the string and bitmap commands.
var Specs = []command.Spec{
	{Name: "get", Run: get},
	{Name: "getdel", Run: getAndDelete},
	{Name: "getex", Run: getAndExpire},
	{Name: "getrange", Run: getRange},
	{Name: "substr", Run: getRange},
	{Name: "mget", Run: getMany},
	{Name: "strlen", Run: length},
	{Name: "lcs", Run: longestCommon},

	{Name: "set", Run: set},
	{Name: "setnx", Run: setNew},
	{Name: "setex", Run: setSeconds},
	{Name: "psetex", Run: setMilliseconds},
	{Name: "getset", Run: getAndSet},
	{Name: "mset", Run: setMany},
	{Name: "msetnx", Run: setManyNew},
	{Name: "msetex", Run: setManyAndExpire},
	{Name: "delex", Run: deleteIf},
	{Name: "delifeq", Run: deleteIfEqual},
	{Name: "digest", Run: digest},
	{Name: "append", Run: appendValue},
	{Name: "setrange", Run: setRange},

	{Name: "incr", Run: func(c *command.Call) { add(c, 1) }},
	{Name: "decr", Run: func(c *command.Call) { add(c, -1) }},
	{Name: "incrby", Run: increaseBy},
	{Name: "decrby", Run: decreaseBy},
	{Name: "incrbyfloat", Run: addFloat},

	{Name: "getbit", Run: getBit},
	{Name: "setbit", Run: setBit},
	{Name: "bitcount", Run: countBits},
	{Name: "bitpos", Run: findBit},
	{Name: "bitop", Run: combineBits},
	{Name: "bitfield", Run: bitfield},
	{Name: "bitfield_ro", Run: bitfieldReadOnly},
}
