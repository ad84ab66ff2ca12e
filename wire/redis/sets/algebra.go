package sets

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// An operation calls the callback `show` once for each member of its result, until the callback returns false. A nil
// set is empty.
type operation func(sets []*object.Set, show func(member []byte) bool)

// open opens sets for reading. It returns false after writing an error.
func open(c *command.Call, keys [][]byte) (sets []*object.Set, ok bool) {
	sets = make([]*object.Set, len(keys))
	for i, key := range keys {
		s, err := c.Space.ReadSet(key)
		if err != nil {
			c.Fail(err)
			return nil, false
		}
		sets[i] = s
	}
	return sets, true
}

func intersection(sets []*object.Set, show func(member []byte) bool) {
	if slices.Contains(sets, nil) {
		return
	}
	slices.SortStableFunc(sets, func(a, b *object.Set) int { return cmp.Compare(a.Len(), b.Len()) })
	e := sets[0].All()
	for e.Next() {
		lacks := func(s *object.Set) bool { return !s.Has(e.Key()) }
		if !slices.ContainsFunc(sets[1:], lacks) && !show(e.Key()) {
			return
		}
	}
}

// searchedMax is the most sets in which each member is looked up, which needs no memory. With more sets, a map of the
// members keeps the time linear.
const searchedMax = 4

func union(sets []*object.Set, show func(member []byte) bool) {
	if sets = existing(sets); len(sets) > searchedMax {
		distinctMembers(sets, show)
		return
	}
	for i, s := range sets {
		e := s.All()
		for e.Next() {
			if !anyHas(sets[:i], e.Key()) && !show(e.Key()) {
				return
			}
		}
	}
}

func difference(sets []*object.Set, show func(member []byte) bool) {
	if sets[0] == nil {
		return
	}
	searched, others := existing(sets[1:]), 0
	for _, s := range searched {
		others += s.Len()
	}
	var excluded map[string]bool
	if len(searched) > searchedMax && 2*others <= len(searched)*sets[0].Len() {
		excluded, searched = distinctMembers(searched, func([]byte) bool { return true }), nil
	}
	e := sets[0].All()
	for e.Next() {
		if !excluded[string(e.Key())] && !anyHas(searched, e.Key()) && !show(e.Key()) {
			return
		}
	}
}

// distinctMembers calls `show` for the first occurrence of each member, and returns the members that it has seen.
func distinctMembers(sets []*object.Set, show func(member []byte) bool) map[string]bool {
	seen := map[string]bool{}
	for _, s := range sets {
		for e := s.All(); e.Next(); {
			if !seen[string(e.Key())] {
				if seen[string(e.Key())] = true; !show(e.Key()) {
					return seen
				}
			}
		}
	}
	return seen
}

func anyHas(sets []*object.Set, member []byte) bool {
	return slices.ContainsFunc(sets, func(s *object.Set) bool { return s.Has(member) })
}

// existing removes the missing sets from a list, in place.
func existing(sets []*object.Set) []*object.Set {
	return slices.DeleteFunc(sets, func(s *object.Set) bool { return s == nil })
}

func reply(c *command.Call, run operation) {
	sets, ok := open(c, c.Args[1:])
	if !ok {
		return
	}
	mark, n := c.Mark(), 0
	run(sets, func(member []byte) bool {
		c.Bulk(member)
		n++
		return true
	})
	c.InsertSet(mark, n)
}

// store replaces the first key with the result. That key may also be one of the sources.
func store(c *command.Call, run operation, event string) {
	sets, ok := open(c, c.Args[2:])
	if !ok {
		return
	}
	var result command.Strings
	run(sets, func(member []byte) bool {
		result.Add(member)
		return true
	})
	target := c.Args[1]
	if result.Len() == 0 {
		if c.Space.Remove(target) {
			c.Notify(command.ClassGeneric, "del", target)
		}
		c.Int(0)
		return
	}
	err := c.Space.Replace(target, object.TypeSet, func() error {
		s, err := c.Space.EditSet(target)
		for member := range result.All() {
			if err == nil {
				_, err = s.Add(member)
			}
		}
		return err
	})
	if err != nil {
		c.Fail(err)
		return
	}
	c.Notify(command.ClassSet, event, target)
	c.Int(int64(result.Len()))
}

func countIntersection(c *command.Call) {
	n, ok := c.CountArg(1, 1, "ERR numkeys should be greater than 0")
	if !ok {
		return
	}
	if n > len(c.Args)-2 {
		c.Error("ERR Number of keys can't be greater than number of args")
		return
	}
	limit, ok := c.LimitArg(n + 2)
	if !ok {
		return
	}
	sets, ok := open(c, c.Args[2:n+2])
	if !ok {
		return
	}
	found := 0
	intersection(sets, func([]byte) bool {
		found++
		return found != limit
	})
	c.Int(int64(found))
}
