package streams

import (
	"slices"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// The type `references` says how a deletion treats the consumer groups that still need an entry.
type references uint8

const (
	unspecified      references = iota // the same as keepReferences
	keepReferences                     // KEEPREF: the entry stays pending
	deleteReferences                   // DELREF: it is acknowledged in all groups
	onlyAcknowledged                   // ACKED: it is deleted only if all groups have read and acknowledged it
)

// The per-ID replies of XDELEX and XACKDEL.
const (
	entryMissing = -1
	entryDeleted = 1
	entryNeeded  = 2
)

func referencesArg(c *command.Call, arg int) references {
	switch {
	case c.Is(arg, "keepref"):
		return keepReferences
	case c.Is(arg, "delref"):
		return deleteReferences
	case c.Is(arg, "acked"):
		return onlyAcknowledged
	}
	return unspecified
}

// release prepares the deletion of an entry, and reports whether the entry may be deleted.
func (r references) release(groups []*object.Group, id object.ID) bool {
	switch r {
	case deleteReferences:
		for _, g := range groups {
			g.Acknowledge(id)
		}
	case onlyAcknowledged:
		return !slices.ContainsFunc(groups, func(g *object.Group) bool {
			_, pending := g.Pending(id)
			return pending || g.LastID.Less(id)
		})
	}
	return true
}

// deletion holds the arguments of XDELEX or XACKDEL.
type deletion struct {
	references
	first, count int // the index of the first ID, and the number of IDs
}

// parse parses the options, starting at argument i. It returns false after writing an error.
func (d *deletion) parse(c *command.Call, i int) bool {
	for ; i < len(c.Args); i++ {
		if r := referencesArg(c, i); r != unspecified && d.references == unspecified {
			d.references = r
			continue
		}
		if !c.Is(i, "ids") || i+1 == len(c.Args) {
			c.Syntax()
			return false
		}
		n, ok := resp.ParseInt(c.Args[i+1])
		switch {
		case !ok || n < 1:
			c.Error("ERR Number of IDs must be a positive integer")
			return false
		case n > int64(len(c.Args)-i-2):
			c.Error("ERR The `numids` parameter must match the number of arguments")
			return false
		}
		d.first, d.count = i+2, int(n)
		i += 1 + d.count
	}
	if d.count == 0 {
		c.Error("ERR IDS option is required")
	}
	return d.count > 0
}

// run deletes the entries and replies. s is nil if there is nothing to delete. If a group is given, only that group's
// pending entries are affected.
func (d *deletion) run(c *command.Call, s *object.Stream, g *object.Group) {
	ids, groups, ok := make([]object.ID, d.count), []*object.Group(nil), true
	for i := 0; i < d.count && s != nil; i++ {
		if ids[i], ok = idArg(c, d.first+i); !ok {
			return
		}
	}
	if s != nil && d.references > keepReferences {
		groups = s.Groups()
	}
	c.Array(d.count)
	deleted := false
	for _, id := range ids {
		switch {
		case s == nil || g != nil && !g.Acknowledge(id):
			c.Int(entryMissing)
		case !d.release(groups, id):
			c.Int(entryNeeded)
		case s.Delete(id):
			deleted = true
			c.Int(entryDeleted)
		case g != nil:
			c.Int(entryDeleted)
		default:
			c.Int(entryMissing)
		}
	}
	if deleted {
		c.Notify(command.ClassStream, "xdel", c.Args[1])
	}
}

// removeWithReferences is XDELEX.
func removeWithReferences(c *command.Call) {
	var d deletion
	s, ok := open(c, c.Args[1])
	if !ok || !d.parse(c, 2) {
		return
	}
	if s != nil {
		if s, ok = edit(c, c.Args[1]); !ok {
			return
		}
	}
	d.run(c, s, nil)
}

// acknowledgeAndRemove is XACKDEL.
func acknowledgeAndRemove(c *command.Call) {
	var d deletion
	s, g, ok := openGroup(c, c.Args[1], c.Args[2])
	if !ok || !d.parse(c, 3) {
		return
	}
	if g == nil {
		s = nil
	}
	d.run(c, s, g)
}

// trimWithReferences removes up to n of the oldest entries under DELREF or ACKED, and returns their number. With
// MAXLEN, it skips entries that a group still needs, and removes later ones instead.
func (t *trimming) trimWithReferences(s *object.Stream, groups []*object.Group, n int) int {
	end := n
	if t.references == onlyAcknowledged {
		if t.by == byLength {
			end = s.Len()
		}
		for _, g := range groups {
			end = min(end, rankAfter(s, g.LastID))
		}
	}
	prefix, others := 0, []object.ID(nil)
	for rank, e := 0, s.Range(0, end, false); prefix+len(others) < n && e.Next(); rank++ {
		switch id := e.ID(); {
		case !t.release(groups, id):
		case rank == prefix:
			prefix++
		default:
			others = append(others, id)
		}
	}
	s.Trim(prefix)
	if maxDeleted := s.MaxDeletedID(); len(others) > 0 {
		for _, id := range others {
			s.Delete(id)
		}
		s.SetHead(s.LastID(), maxDeleted, s.Added()) // as in Redis, trimming does not count as deletion
	}
	return prefix + len(others)
}
