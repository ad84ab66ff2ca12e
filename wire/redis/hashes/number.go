package hashes

import (
	"math"
	"strconv"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

func increase(c *command.Call) {
	by, ok := c.IntArg(3)
	if !ok {
		return
	}
	h, ok := edit(c)
	if !ok {
		return
	}
	old := int64(0)
	if value, ok := h.Get(c.Args[2]); ok {
		if old, ok = resp.ParseInt(value); !ok {
			c.Error("ERR hash value is not an integer")
			return
		}
	}
	if by < 0 && old < math.MinInt64-by || by > 0 && old > math.MaxInt64-by {
		c.Error("ERR increment or decrement would overflow")
		return
	}
	text := strconv.AppendInt(c.Scratch(20)[:0], old+by, 10)
	if _, err := h.Update(c.Args[2], text); err != nil {
		c.Fail(err)
		return
	}
	c.Notify(command.ClassHash, "hincrby", c.Args[1])
	c.Int(old + by)
}

func increaseFloat(c *command.Call) {
	if h, err := c.Space.EditHash(c.Args[1]); err == nil {
		if old, ok := h.Get(c.Args[2]); ok {
			if text, ok := resp.AppendPlainSum(c.Scratch(64)[:0], old, c.Args[3]); ok {
				putFloat(c, h, text)
				return
			}
		}
	}
	by, ok := resp.ParseLongDouble(c.Args[3])
	if !ok {
		c.Error(command.ErrNotFloat)
		return
	}
	if by.IsInf() {
		c.Error("ERR value is NaN or Infinity")
		return
	}
	h, ok := edit(c)
	if !ok {
		return
	}
	if value, ok := h.Get(c.Args[2]); ok {
		old, ok := resp.ParseLongDouble(value)
		if !ok {
			c.Error("ERR hash value is not a float")
			return
		}
		if !resp.AddLongDouble(by, old) {
			c.Error("ERR increment would produce NaN or Infinity")
			return
		}
	}
	putFloat(c, h, resp.AppendLongDouble(nil, by))
}

func putFloat(c *command.Call, h *object.Hash, text []byte) {
	if _, err := h.Update(c.Args[2], text); err != nil {
		c.Fail(err)
		return
	}
	c.Notify(command.ClassHash, "hincrbyfloat", c.Args[1])
	c.Bulk(text)
}
