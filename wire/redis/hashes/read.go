package hashes

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

func get(c *command.Call) {
	if h, ok := read(c); ok {
		reply(c, h, c.Args[2])
	}
}

// reply writes a field's value, or null.
func reply(c *command.Call, h *object.Hash, field []byte) {
	if h != nil {
		if value, ok := h.Get(field); ok {
			c.Bulk(value)
			return
		}
	}
	c.Null()
}

func getMany(c *command.Call) {
	h, ok := read(c)
	if !ok {
		return
	}
	c.Array(len(c.Args) - 2)
	for _, field := range c.Args[2:] {
		reply(c, h, field)
	}
}

func getAll(c *command.Call) {
	h, ok := read(c)
	switch {
	case !ok:
	case h == nil:
		c.Map(0)
	default:
		c.Map(h.Len())
		e := h.All()
		for e.Next() {
			c.Bulk(e.Key())
			c.Bulk(e.Value())
		}
	}
}

func fields(c *command.Call) { each(c, (*object.Iter).Key) }
func values(c *command.Call) { each(c, (*object.Iter).Value) }

// The function `each` replies with either the field or the value of every entry. The callback `of` makes that choice.
func each(c *command.Call, of func(*object.Iter) []byte) {
	h, ok := read(c)
	switch {
	case !ok:
	case h == nil:
		c.Array(0)
	default:
		c.Array(h.Len())
		e := h.All()
		for e.Next() {
			c.Bulk(of(&e))
		}
	}
}

func length(c *command.Call) {
	h, ok := read(c)
	switch {
	case !ok:
	case h == nil:
		c.Int(0)
	default:
		c.Int(int64(h.Len()))
	}
}

func valueLength(c *command.Call) {
	h, ok := read(c)
	switch {
	case !ok:
	case h == nil:
		c.Int(0)
	default:
		value, _ := h.Get(c.Args[2])
		c.Int(int64(len(value)))
	}
}

func exists(c *command.Call) {
	h, ok := read(c)
	switch {
	case !ok:
	case h != nil && h.Has(c.Args[2]):
		c.Int(1)
	default:
		c.Int(0)
	}
}

func scan(c *command.Call) {
	cursor, ok := c.ScanCursor(2)
	if !ok {
		return
	}
	h, ok := read(c)
	switch {
	case !ok:
		return
	case h == nil:
		c.NoScan()
		return
	}
	c.ScanReply(cursor, func(o *command.ScanOptions) (next uint64, values int) {
		next = h.Scan(o.Cursor, o.Count, func(field, value []byte) {
			if o.Shows(field) {
				c.Bulk(field)
				if values++; !o.NamesOnly {
					c.Bulk(value)
					values++
				}
			}
		})
		return next, values
	})
}
