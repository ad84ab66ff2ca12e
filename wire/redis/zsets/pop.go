package zsets

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// end selects the end of a sorted set from which members are popped.
type end uint8

const (
	lowest end = iota
	highest
)

var popped = [...]string{lowest: "zpopmin", highest: "zpopmax"}

func pop(c *command.Call, from end) {
	if len(c.Args) > 3 {
		c.Syntax()
		return
	}
	count, several := 1, len(c.Args) == 3
	if several {
		var ok bool
		if count, ok = c.CountArg(2, 0, command.ErrNotPositive); !ok {
			return
		}
	}
	z, ok := edit(c)
	if !ok {
		return
	}
	count = min(count, z.Len())
	nested := several && c.RESP3
	if nested {
		c.Array(count)
	} else {
		c.Array(2 * count)
	}
	take(c, c.Args[1], z, from, count, nested)
}

// take removes members and replies with them and their scores. If `nested` is set, each pair is an array.
func take(c *command.Call, key []byte, z *object.SortedSet, from end, count int, nested bool) {
	if count == 0 {
		return
	}
	first, back := 0, from == highest
	at := 0
	if back {
		first, at = z.Len()-count, z.Len()-1
	}
	e := z.Range(at, count, back)
	for e.Next() {
		if nested {
			c.Array(2)
		}
		c.Bulk(e.Key())
		c.Double(e.Score())
		if c.Delivers() {
			c.CollectScored(key, e.Key(), e.Score())
		}
	}
	c.DeliverCollected(command.FromSortedSet, key)
	z.DeleteRange(first, first+count)
	notifySmaller(c, popped[from], key, z)
}

// waitAndPop pops a member from the first non-empty sorted set, or blocks if all are empty.
func waitAndPop(c *command.Call, from end) {
	last := len(c.Args) - 1
	ms, ok := c.Timeout(last)
	if !ok {
		return
	}
	key, z, ok := firstSet(c, c.Args[1:last])
	switch {
	case !ok:
	case z != nil:
		c.Array(3)
		c.Bulk(key)
		take(c, key, z, from, 1, false)
	case !c.Wait(ms):
		c.NullArray()
	}
}

// firstSet returns the first non-empty sorted set among keys, or nil. It returns false after writing an error.
func firstSet(c *command.Call, keys [][]byte) (key []byte, z *object.SortedSet, ok bool) {
	for _, key := range keys {
		if c.Skips(key) {
			continue
		}
		z, err := c.Space.EditSortedSet(key)
		if err != nil {
			c.Fail(err)
			return nil, nil, false
		}
		if z.Len() > 0 {
			return key, z, true
		}
	}
	return nil, nil, true
}

func popFromOne(c *command.Call) {
	if keys, from, count, ok := popArgs(c, 1); ok && !popFirst(c, keys, from, count) {
		c.NullArray()
	}
}

func waitAndPopFromOne(c *command.Call) {
	keys, from, count, ok := popArgs(c, 2)
	if !ok {
		return
	}
	if ms, ok := c.Timeout(1); ok && !popFirst(c, keys, from, count) && !c.Wait(ms) {
		c.NullArray()
	}
}

// popArgs parses numkeys, the keys, MIN or MAX, and COUNT. It returns false after writing an error.
func popArgs(c *command.Call, arg int) (keys [][]byte, from end, count int, ok bool) {
	keys, where, ok := c.PopArgs(arg)
	switch {
	case !ok:
		return nil, 0, 0, false
	case c.Is(where, "max"):
		from = highest
	case !c.Is(where, "min"):
		c.Syntax()
		return nil, 0, 0, false
	}
	count, ok = c.PopCount(where + 1)
	return keys, from, count, ok
}

// popFirst pops from the first non-empty sorted set and replies. It returns false, without a reply, if all are empty.
func popFirst(c *command.Call, keys [][]byte, from end, count int) bool {
	key, z, ok := firstSet(c, keys)
	if !ok {
		return true
	}
	if z == nil {
		return false
	}
	count = min(count, z.Len())
	c.Array(2)
	c.Bulk(key)
	c.Array(count)
	take(c, key, z, from, count, true)
	return true
}
