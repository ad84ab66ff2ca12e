package lists

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

var sources = [...]command.Source{object.Head: command.FromHead, object.Tail: command.FromTail}

func pop(c *command.Call, end object.End) {
	if len(c.Args) > 3 {
		c.WrongNumber()
		return
	}
	count, several := 1, len(c.Args) == 3
	if several {
		var ok bool
		if count, ok = c.CountArg(2, 0, command.ErrNotPositive); !ok {
			return
		}
	}
	key := c.Args[1]
	l, err := c.Space.EditList(key)
	switch {
	case err != nil:
		c.Fail(err)
	case l.Len() == 0 && several:
		c.NullArray()
	case l.Len() == 0:
		c.Null()
	case several:
		popSome(c, key, l, end, count)
	default:
		element := l.Pop(end)
		c.Bulk(element)
		c.Deliver(sources[end], key, element)
		notifyShorter(c, popped[end], key, l)
	}
}

// popSome removes up to `count` elements and replies with them.
func popSome(c *command.Call, key []byte, l *object.List, end object.End, count int) {
	count = min(count, l.Len())
	c.Array(count)
	if count == 0 {
		return
	}
	first, at := 0, 0
	if end == object.Tail {
		first, at = l.Len()-count, l.Len()-1
	}
	e := l.Range(at, count, end == object.Tail)
	for e.Next() {
		c.Bulk(e.Key())
		if c.Delivers() {
			c.Collect(sources[end], key, e.Key())
		}
	}
	c.DeliverCollected(sources[end], key)
	l.Delete(first, count)
	notifyShorter(c, popped[end], key, l)
}

// waitAndPop pops an element from the first non-empty list, or blocks if all are empty.
func waitAndPop(c *command.Call, end object.End) {
	last := len(c.Args) - 1
	ms, ok := c.Timeout(last)
	if !ok {
		return
	}
	key, l, ok := firstList(c, c.Args[1:last])
	switch {
	case !ok:
	case l != nil:
		c.Array(2)
		c.Bulk(key)
		element := l.Pop(end)
		c.Bulk(element)
		c.Deliver(sources[end], key, element)
		notifyShorter(c, popped[end], key, l)
	case !c.Wait(ms):
		c.NullArray()
	}
}

// firstList returns the first non-empty list among keys, or nil. It returns false after writing an error.
func firstList(c *command.Call, keys [][]byte) (key []byte, l *object.List, ok bool) {
	for _, key := range keys {
		if c.Skips(key) {
			continue
		}
		l, err := c.Space.EditList(key)
		if err != nil {
			c.Fail(err)
			return nil, nil, false
		}
		if l.Len() > 0 {
			return key, l, true
		}
	}
	return nil, nil, true
}

func popFromOne(c *command.Call) {
	if keys, end, count, ok := popArgs(c, 1); ok && !popFirst(c, keys, end, count) {
		c.NullArray()
	}
}

func waitAndPopFromOne(c *command.Call) {
	keys, end, count, ok := popArgs(c, 2)
	if !ok {
		return
	}
	if ms, ok := c.Timeout(1); ok && !popFirst(c, keys, end, count) && !c.Wait(ms) {
		c.NullArray()
	}
}

// popArgs parses numkeys, the keys, LEFT or RIGHT, and COUNT. It returns false after writing an error.
func popArgs(c *command.Call, arg int) (keys [][]byte, end object.End, count int, ok bool) {
	keys, where, ok := c.PopArgs(arg)
	if ok {
		end, ok = endArg(c, where)
	}
	if ok {
		count, ok = c.PopCount(where + 1)
	}
	return keys, end, count, ok
}

// popFirst pops from the first non-empty list and replies. It returns false, without a reply, if all are empty.
func popFirst(c *command.Call, keys [][]byte, end object.End, count int) bool {
	key, l, ok := firstList(c, keys)
	if !ok {
		return true
	}
	if l == nil {
		return false
	}
	c.Array(2)
	c.Bulk(key)
	popSome(c, key, l, end, count)
	return true
}
