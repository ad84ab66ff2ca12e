package sets

import "github.com/pandabeardb/panda/wire/redis/command"

func add(c *command.Call) {
	s, err := c.Space.EditSet(c.Args[1])
	if err != nil {
		c.Fail(err)
		return
	}
	added := int64(0)
	for _, member := range c.Args[2:] {
		isNew, err := s.Add(member)
		if err != nil {
			c.Fail(err)
			return
		}
		if isNew {
			added++
		}
	}
	if added > 0 {
		c.Notify(command.ClassSet, "sadd", c.Args[1])
	}
	c.Int(added)
}

func remove(c *command.Call) {
	key := c.Args[1]
	s, err := c.Space.EditSet(key)
	if err != nil {
		c.Fail(err)
		return
	}
	removed := int64(0)
	for _, member := range c.Args[2:] {
		if s.Delete(member) {
			removed++
		}
	}
	if removed > 0 {
		notifySmaller(c, "srem", key, s)
	}
	c.Int(removed)
}

func move(c *command.Call) {
	source, target, member := c.Args[1], c.Args[2], c.Args[3]
	from, err := c.Space.EditSet(source)
	if err != nil {
		c.Fail(err)
		return
	}
	if from.Len() == 0 {
		c.Int(0)
		return
	}
	to, err := c.Space.EditSet(target)
	switch {
	case err != nil:
		c.Fail(err)
		return
	case !from.Has(member):
		c.Int(0)
		return
	case from == to:
		c.Int(1)
		return
	}
	added, err := to.Add(member)
	if added && to.Len() == 1 {
		err = c.Space.Save(target)
	}
	if err != nil {
		c.Fail(err)
		return
	}
	from.Delete(member)
	notifySmaller(c, "srem", source, from)
	if added {
		c.Notify(command.ClassSet, "sadd", target)
	}
	c.Int(1)
}
