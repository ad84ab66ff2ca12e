package streams

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

func remove(c *command.Call) {
	key := c.Args[1]
	s, ok := open(c, key)
	if !ok {
		return
	}
	if s == nil {
		c.Int(0)
		return
	}
	ids, ok := idArgs(c, 2)
	if !ok {
		return
	}
	if s, ok = edit(c, key); !ok {
		return
	}
	n := 0
	for _, id := range ids {
		if s.Delete(id) {
			n++
		}
	}
	if n > 0 {
		c.Notify(command.ClassStream, "xdel", key)
	}
	c.Int(int64(n))
}

func setID(c *command.Call) {
	last, ok := idArg(c, 2)
	if !ok {
		return
	}
	added, deleted := int64(-1), object.ID{}
	for i := 3; i < len(c.Args); i += 2 {
		switch {
		case i+1 < len(c.Args) && c.Is(i, "entriesadded"):
			if added, ok = c.IntArg(i + 1); !ok {
				return
			}
			if added < 0 {
				c.Error("ERR entries_added must be positive")
				return
			}
		case i+1 < len(c.Args) && c.Is(i, "maxdeletedid"):
			if deleted, ok = idArg(c, i+1); !ok {
				return
			}
			if last.Less(deleted) {
				c.Error("ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id")
				return
			}
		default:
			c.Syntax()
			return
		}
	}
	s, ok := open(c, c.Args[1])
	switch {
	case !ok:
		return
	case s == nil:
		c.Error(command.ErrNoKey)
		return
	case !c.Redis70 && !c.IsReplayed() && last.Less(s.MaxDeletedID()):
		c.Error("ERR The ID specified in XSETID is smaller than current max_deleted_entry_id")
		return
	case s.Len() > 0 && last.Less(lastEntry(s)):
		c.Error("ERR The ID specified in XSETID is smaller than the target stream top item")
		return
	case s.Len() > 0 && added >= 0 && int64(s.Len()) > added:
		c.Error("ERR The entries_added specified in XSETID is smaller than the target stream length")
		return
	}
	if s, ok = edit(c, c.Args[1]); !ok {
		return
	}
	if added < 0 {
		added = int64(s.Added())
	}
	if deleted == (object.ID{}) {
		deleted = s.MaxDeletedID()
	}
	s.SetHead(last, deleted, uint64(added))
	c.OK()
	c.Notify(command.ClassStream, "xsetid", c.Args[1])
}

// firstEntry returns the ID of the first entry, or 0-0 if the stream is empty.
func firstEntry(s *object.Stream) (id object.ID) {
	if e := s.Range(0, 1, false); e.Next() {
		id = e.ID()
	}
	return id
}

func lastEntry(s *object.Stream) (id object.ID) {
	if e := s.Range(s.Len()-1, 1, true); s.Len() > 0 && e.Next() {
		id = e.ID()
	}
	return id
}
