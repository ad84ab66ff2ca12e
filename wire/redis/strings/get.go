package strings

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

func get(c *command.Call) { reply(c, c.Args[1]) }

// reply writes a key's string, or null. It returns false after writing an error.
func reply(c *command.Call, key []byte) bool {
	v, ok, err := c.Space.String(key)
	switch {
	case err != nil:
		c.Fail(err)
		return false
	case !ok:
		c.Null()
	default:
		writeString(c, v)
	}
	return true
}

// writeString copies a string into the reply only once, even if the string is stored in pieces.
func writeString(c *command.Call, v object.String) {
	if b := v.Piece(0); len(b) == v.Len() {
		c.Bulk(b)
	} else {
		c.BulkPieces(v.Len(), v.Piece)
	}
}

func getAndDelete(c *command.Call) {
	key := c.Args[1]
	if reply(c, key) && c.Space.Remove(key) {
		c.Notify(command.ClassGeneric, "del", key)
	}
}

func getAndExpire(c *command.Call) {
	o, ok := parseOptions(c, 2, optionPersist|optionTimes)
	if !ok {
		return
	}
	key := c.Args[1]
	at := int64(0)
	if _, ok, err := c.Space.String(key); ok && err == nil { // otherwise the reply is null or WRONGTYPE, even if the time is invalid
		if at, ok = o.expiresAtMS(c); !ok {
			return
		}
	}
	if !reply(c, key) || o.has&(optionPersist|optionTimes) == 0 {
		return
	}
	info, ok := c.Space.Info(key)
	switch {
	case !ok:
	case o.has&optionPersist == 0:
		expire(c, key, at)
	case info.ExpiresAtMS != 0:
		if _, err := c.Space.Expire(key, 0); err == nil {
			c.Notify(command.ClassGeneric, "persist", key)
		}
	}
}

// expire sets the expiry time of an existing key. A time in the past deletes the key. An error replaces the reply.
func expire(c *command.Call, key []byte, atMS int64) {
	event := "expire"
	if atMS <= c.NowMS {
		event = "del"
	}
	if ok, err := c.Space.Expire(key, atMS); err != nil {
		c.Buf = c.Buf[:c.Start]
		c.Fail(err)
	} else if ok {
		c.Notify(command.ClassGeneric, event, key)
	}
}

func getMany(c *command.Call) {
	c.Array(len(c.Args) - 1)
	for _, key := range c.Args[1:] {
		if v, ok, err := c.Space.String(key); ok && err == nil {
			writeString(c, v)
		} else if err == object.ErrElsewhere {
			c.Buf = c.Buf[:c.Start]
			c.Fail(err)
			return
		} else {
			c.Null()
		}
	}
}

func length(c *command.Call) {
	v, _, err := c.Space.String(c.Args[1])
	if err != nil {
		c.Fail(err)
		return
	}
	c.Int(int64(v.Len()))
}

func getRange(c *command.Call) {
	first, ok := c.IntArg(2)
	if !ok {
		return
	}
	last, ok := c.IntArg(3)
	if !ok {
		return
	}
	v, _, err := c.Space.String(c.Args[1])
	if err != nil {
		c.Fail(err)
		return
	}
	from, end := between(first, last, v.Len())
	c.Bulk(v.Range(from, end))
}

// The function `between` is like command.Between, but follows the rules for strings: a last index before the first byte
// selects the first byte, unless both indexes are negative and reversed.
func between(first, last int64, n int) (from, end int) {
	if first < 0 && last < 0 && first > last {
		return 0, 0
	}
	return command.Between(first, max(last, -int64(n)), n)
}

// number parses a string as an integer.
func number(v object.String) (n int64, ok bool) {
	if v.Len() > len("-9223372036854775808") {
		return 0, false
	}
	return resp.ParseInt(v.Bytes())
}
