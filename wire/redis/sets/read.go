package sets

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

func isMember(c *command.Call) {
	if s, ok := read(c); ok {
		c.Int(has(s, c.Args[2]))
	}
}

// The function `has` returns 1 if s contains member, or else 0. A nil set is empty.
func has(s *object.Set, member []byte) int64 {
	if s != nil && s.Has(member) {
		return 1
	}
	return 0
}

func areMembers(c *command.Call) {
	s, ok := read(c)
	if !ok {
		return
	}
	c.Array(len(c.Args) - 2)
	for _, member := range c.Args[2:] {
		c.Int(has(s, member))
	}
}

func length(c *command.Call) {
	s, ok := read(c)
	switch {
	case !ok:
	case s == nil:
		c.Int(0)
	default:
		c.Int(int64(s.Len()))
	}
}

func members(c *command.Call) {
	s, ok := read(c)
	switch {
	case !ok:
	case s == nil:
		c.Set(0)
	default:
		c.Set(s.Len())
		e := s.All()
		for e.Next() {
			c.Bulk(e.Key())
		}
	}
}

func scan(c *command.Call) {
	cursor, ok := c.ScanCursor(2)
	if !ok {
		return
	}
	s, ok := read(c)
	switch {
	case !ok:
		return
	case s == nil:
		c.NoScan()
		return
	}
	c.ScanReply(cursor, func(o *command.ScanOptions) (next uint64, values int) {
		next = s.Scan(o.Cursor, o.Count, func(member []byte) {
			if o.Shows(member) {
				c.Bulk(member)
				values++
			}
		})
		return next, values
	})
}
