package lists

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// push adds elements at one end of a list. It creates a missing list only if the parameter `makes` is true.
func push(c *command.Call, end object.End, makes bool) {
	key := c.Args[1]
	l, err := c.Space.EditList(key)
	if err != nil {
		c.Fail(err)
		return
	}
	if l.Len() == 0 && !makes {
		c.Int(0)
		return
	}
	for _, element := range c.Args[2:] {
		if err := l.Push(end, element); err != nil {
			c.Fail(err)
			return
		}
	}
	c.Notify(command.ClassList, pushed[end], key)
	c.Int(int64(l.Len()))
}
