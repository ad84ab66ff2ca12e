package hashes

import "github.com/pandabeardb/panda/wire/redis/command"

func set(c *command.Call, repliesOK bool) {
	if len(c.Args)%2 != 0 {
		c.WrongNumber()
		return
	}
	h, ok := edit(c)
	if !ok {
		return
	}
	added := int64(0)
	for i := 2; i < len(c.Args); i += 2 {
		isNew, err := h.Put(c.Args[i], c.Args[i+1])
		if err != nil {
			c.Fail(err)
			return
		}
		if isNew {
			added++
		}
	}
	c.Notify(command.ClassHash, "hset", c.Args[1])
	if repliesOK {
		c.OK()
	} else {
		c.Int(added)
	}
}

func setNew(c *command.Call) {
	h, ok := edit(c)
	if !ok {
		return
	}
	if h.Has(c.Args[2]) {
		c.Int(0)
		return
	}
	if _, err := h.Put(c.Args[2], c.Args[3]); err != nil {
		c.Fail(err)
		return
	}
	c.Notify(command.ClassHash, "hset", c.Args[1])
	c.Int(1)
}

func remove(c *command.Call) {
	key := c.Args[1]
	h, ok := edit(c)
	if !ok {
		return
	}
	removed := int64(0)
	for _, field := range c.Args[2:] {
		if h.Delete(field) {
			removed++
		}
	}
	if removed > 0 {
		c.Notify(command.ClassHash, "hdel", key)
		removeIfEmpty(c, key, h)
	}
	c.Int(removed)
}
