package strings

import (
	"math"
	"strconv"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

func increaseBy(c *command.Call) {
	if n, ok := c.IntArg(2); ok {
		add(c, n)
	}
}

func decreaseBy(c *command.Call) {
	n, ok := c.IntArg(2)
	switch {
	case !ok:
	case n == math.MinInt64:
		c.Error("ERR decrement would overflow")
	default:
		add(c, -n)
	}
}

// add implements INCR, DECR, INCRBY and DECRBY.
func add(c *command.Call, n int64) {
	key := c.Args[1]
	v, found, err := c.Space.String(key)
	if err != nil {
		c.Fail(err)
		return
	}
	old := int64(0)
	if found {
		var ok bool
		if old, ok = number(v); !ok {
			c.Error(command.ErrNotInteger)
			return
		}
	}
	if n < 0 && old < math.MinInt64-n || n > 0 && old > math.MaxInt64-n {
		c.Error("ERR increment or decrement would overflow")
		return
	}
	text := strconv.AppendInt(c.Scratch(20)[:0], old+n, 10)
	if !c.Space.Overwrite(key, v, text) {
		if err := c.Space.SetString(key, text, object.KeepTTL); err != nil {
			c.Fail(err)
			return
		}
	}
	c.Notify(command.ClassString, "incrby", key)
	c.Int(old + n)
}

func addFloat(c *command.Call) {
	key := c.Args[1]
	s, found, err := c.Space.String(key)
	if err != nil {
		c.Fail(err)
		return
	}
	old := []byte("0")
	if found {
		old = s.Bytes()
	}
	text, ok := resp.AppendPlainSum(c.Scratch(64)[:0], old, c.Args[2])
	if !ok {
		v, ok := resp.ParseLongDouble(old)
		by, byOK := resp.ParseLongDouble(c.Args[2])
		if !ok || !byOK {
			c.Error(command.ErrNotFloat)
			return
		}
		if !resp.AddLongDouble(v, by) {
			c.Error("ERR increment would produce NaN or Infinity")
			return
		}
		text = resp.AppendLongDouble(nil, v)
	}
	if err := c.Space.SetString(key, text, object.KeepTTL); err != nil {
		c.Fail(err)
		return
	}
	c.Notify(command.ClassString, "incrbyfloat", key)
	c.Bulk(text)
}
