package sets

import (
	"math"
	"math/rand/v2"
	"slices"

	"github.com/pandabeardb/panda/wire/redis/command"
)

func pop(c *command.Call) {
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
	key := c.Args[1]
	s, err := c.Space.EditSet(key)
	switch {
	case err != nil:
		c.Fail(err)
		return
	case s.Len() == 0 && !several:
		c.Null()
		return
	case s.Len() == 0 || count == 0:
		c.Set(0)
		return
	case !several:
		member := s.Take(rand.IntN(s.Len()))
		c.Bulk(member)
		c.Deliver(command.FromSet, key, member)
	case count >= s.Len():
		if members(c); c.Delivers() {
			s, _ = c.Space.EditSet(key)
			e := s.All()
			for e.Next() {
				c.Collect(command.FromSet, key, e.Key())
			}
			c.DeliverCollected(command.FromSet, key)
		}
		c.Space.Remove(key)
		c.Notify(command.ClassSet, "spop", key)
		c.Notify(command.ClassGeneric, "del", key)
		return
	default:
		ranks := command.Sample(s.Len(), count)
		slices.Sort(ranks)
		c.Set(count)
		for _, rank := range slices.Backward(ranks) { // highest first, so that the lower ranks stay valid
			member := s.Take(rank)
			if c.Bulk(member); c.Delivers() {
				c.Collect(command.FromSet, key, member)
			}
		}
		c.DeliverCollected(command.FromSet, key)
	}
	notifySmaller(c, "spop", key, s)
}

func random(c *command.Call) {
	if len(c.Args) > 3 {
		c.Syntax()
		return
	}
	several, count := len(c.Args) == 3, int64(0)
	if several {
		var ok bool
		if count, ok = c.IntArg(2); !ok {
			return
		}
		if count == math.MinInt64 {
			c.Error(command.ErrNotSymmetric)
			return
		}
	}
	s, ok := read(c)
	switch {
	case !ok:
	case s == nil && !several:
		c.Null()
	case s == nil || several && count == 0:
		c.Array(0)
	case !several:
		c.Bulk(s.At(rand.IntN(s.Len())))
	case count >= int64(s.Len()):
		c.Array(s.Len())
		e := s.All()
		for e.Next() {
			c.Bulk(e.Key())
		}
	default:
		c.RandomRanks(count, s.Len(), c.Array, func(rank int) { c.Bulk(s.At(rank)) })
	}
}
