package streams

import (
	"math"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

func length(c *command.Call) {
	s, ok := open(c, c.Args[1])
	switch {
	case !ok:
	case s == nil:
		c.Int(0)
	default:
		c.Int(int64(s.Len()))
	}
}

func replyRange(c *command.Call, back bool) {
	first, last := 2, 3
	if back {
		first, last = 3, 2
	}
	from, ok := boundArg(c, first, false)
	if !ok {
		return
	}
	to, ok := boundArg(c, last, true)
	if !ok {
		return
	}
	count := int64(-1)
	for i := 4; i < len(c.Args); i += 2 {
		if i+1 == len(c.Args) || !c.Is(i, "count") {
			c.Syntax()
			return
		}
		if count, ok = c.IntArg(i + 1); !ok {
			return
		}
		count = max(0, count)
	}
	s, ok := open(c, c.Args[1])
	switch {
	case !ok:
		return
	case s == nil:
		c.Array(0)
		return
	case count == 0:
		c.NullArray()
		return
	}
	start, end := s.RankOf(from), rankAfter(s, to)
	n := max(0, end-start)
	if count > 0 {
		n = int(min(count, int64(n)))
	}
	if back {
		start = end - 1
	}
	c.Array(n)
	if n == 0 {
		return
	}
	e := s.Range(start, n, back)
	for e.Next() {
		writeEntry(c, e.ID(), e.Fields())
	}
}

// rankAfter returns the number of entries up to and including an ID.
func rankAfter(s *object.Stream, id object.ID) int {
	next, ok := id.Next()
	if !ok {
		return s.Len()
	}
	return s.RankOf(next)
}

func writeEntry(c *command.Call, id object.ID, fields object.Fields) {
	c.Array(2)
	writeID(c, id)
	c.Array(fields.Count())
	for f, ok := fields.Next(); ok; f, ok = fields.Next() {
		c.Bulk(f)
	}
}

// The type `reading` holds the arguments of XREAD or XREADGROUP.
type reading struct {
	group, consumer []byte
	count           int // 0: all
	waitMS          int64
	waits, noAck    bool
	first, streams  int // the index of the first key, and the number of keys
}

// read is XREAD and XREADGROUP.
func read(c *command.Call) {
	r, ok := parseReading(c)
	if !ok {
		return
	}
	after, ok := r.positions(c)
	if !ok {
		return
	}
	start, served := c.Mark(), 0
	for i, id := range after {
		key := c.Args[r.first+i]
		if c.Skips(key) {
			continue
		}
		s, ok := open(c, key)
		if !ok {
			return
		}
		if s == nil {
			continue
		}
		has, err := false, error(nil)
		if r.group == nil {
			has = r.readEntries(c, key, s, id)
		} else if has, err = r.readGroup(c, key, id); err != nil && served == 0 { // an error must not hide delivered entries
			c.Fail(err)
			return
		}
		if has {
			served++
		}
	}
	switch {
	case served > 0 && c.RESP3:
		c.InsertMap(start, served)
	case served > 0:
		c.InsertArray(start, served)
	case !r.waits || !c.Wait(r.waitMS):
		c.NullArray()
	}
}

func parseReading(c *command.Call) (r reading, ok bool) {
	group := c.Row.Name == "xreadgroup"
	only := func(option string) {
		c.Error("ERR The " + option + " option is only supported by XREADGROUP. You called XREAD instead.")
	}
	for i := 1; i < len(c.Args) && r.first == 0; i++ {
		more := len(c.Args) - i - 1
		switch {
		case more > 0 && c.Is(i, "block"):
			if c.Scripted {
				c.Error("ERR " + c.Row.Name + " command is not allowed with BLOCK option from scripts")
				return r, false
			}
			if r.waitMS, ok = blockArg(c, i+1); !ok {
				return r, false
			}
			r.waits = true
			i++
		case more > 0 && c.Is(i, "count"):
			n, ok := c.IntArg(i + 1)
			if !ok {
				return r, false
			}
			r.count = int(max(0, min(n, math.MaxInt32)))
			i++
		case more > 0 && c.Is(i, "streams"):
			if more%2 != 0 {
				c.Error(unbalanced(c))
				return r, false
			}
			r.first, r.streams = i+1, more/2
		case more > 1 && c.Is(i, "group"):
			if !group {
				only("GROUP")
				return r, false
			}
			r.group, r.consumer = c.Args[i+1], c.Args[i+2]
			i += 2
		case c.Is(i, "noack"):
			if !group {
				only("NOACK")
				return r, false
			}
			r.noAck = true
		default:
			c.Syntax()
			return r, false
		}
	}
	switch {
	case r.first == 0:
		c.Syntax()
		return r, false
	case group && r.group == nil:
		c.Error("ERR Missing GROUP option for XREADGROUP")
		return r, false
	}
	return r, true
}

func unbalanced(c *command.Call) string {
	name, id := "'"+c.Row.Name+"'", "$"
	if c.Redis70 {
		name = "XREAD"
	} else if c.Row.Name == "xreadgroup" {
		id = ">"
	}
	return "ERR Unbalanced " + name + " list of streams: for each stream key an ID or '" + id + "' must be specified."
}

func blockArg(c *command.Call, arg int) (ms int64, ok bool) {
	ms, ok = c.IntArg(arg)
	switch {
	case !ok:
		c.Buf = c.Buf[:c.Start]
		c.Error("ERR timeout is not an integer or out of range")
	case ms < 0:
		c.Error(command.ErrTimeoutSign)
		ok = false
	case ms > math.MaxInt64-c.NowMS:
		c.Error(command.ErrTimeoutSize)
		ok = false
	}
	return ms, ok
}

// newOnly represents XREADGROUP's ">", which selects the entries that are new to the group.
var newOnly = object.MaxID

// positions parses the IDs after which entries are requested. It replaces "$" in the arguments with the current last
// ID, because the command may block and run again. It returns false after writing an error.
func (r *reading) positions(c *command.Call) (after []object.ID, ok bool) {
	after = make([]object.ID, r.streams)
	for i := range after {
		key, word := c.Args[r.first+i], r.first+r.streams+i
		if c.Skips(key) {
			continue
		}
		s, ok := open(c, key)
		if !ok {
			if r.group != nil && c.Ready != nil && c.Redis70 {
				c.Buf = c.Buf[:c.Start]
				c.Error(errKeyGone)
			}
			return nil, false
		}
		if r.group != nil && (s == nil || s.Group(r.group) == nil) {
			r.noGroup(c, key, s == nil)
			return nil, false
		}
		switch {
		case c.Is(word, "$") && r.group != nil:
			c.Error("ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set.")
			return nil, false
		case c.Is(word, "$"), c.Is(word, "+") && r.group == nil && !c.Redis70:
			if s != nil {
				after[i] = s.LastID()
				if c.Is(word, "+") && s.Len() > 0 { // "+" includes the last entry
					after[i], _ = lastEntry(s).Previous()
				}
			}
			c.Args[word] = appendID(nil, after[i])
		case c.Is(word, ">") && r.group == nil:
			c.Error("ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.")
			return nil, false
		case c.Is(word, ">"):
			after[i] = newOnly
		default:
			if after[i], ok = idArg(c, word); !ok {
				return nil, false
			}
		}
	}
	return after, true
}

const errKeyGone = "UNBLOCKED the stream key no longer exists"

// noGroup writes the error for a group that does not exist or was removed while the client was blocked.
func (r *reading) noGroup(c *command.Call, key []byte, noKey bool) {
	switch {
	case c.Ready != nil && c.Redis70 && noKey:
		c.Error(errKeyGone)
	case c.Ready != nil && c.Redis70:
		c.Error("NOGROUP the consumer group this client was blocked on no longer exists")
	default:
		c.Error("NOGROUP No such key '" + command.Shown(key) + "' or consumer group '" + command.Shown(r.group) + "' in XREADGROUP with GROUP option")
	}
}

// begin writes the header that precedes a stream's entries.
func begin(c *command.Call, key []byte) {
	if !c.RESP3 {
		c.Array(2)
	}
	c.Bulk(key)
}

// The method `most` limits n to the COUNT option.
func (r *reading) most(n int) int {
	if r.count == 0 {
		return n
	}
	return min(r.count, n)
}

// readEntries replies with the entries after an ID, and reports whether there are any.
func (r *reading) readEntries(c *command.Call, key []byte, s *object.Stream, after object.ID) bool {
	first := rankAfter(s, after)
	n := r.most(s.Len() - first)
	if n == 0 {
		return false
	}
	begin(c, key)
	c.Array(n)
	e := s.Range(first, n, false)
	for e.Next() {
		writeEntry(c, e.ID(), e.Fields())
	}
	return true
}
