package lists

import (
	"math"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

func length(c *command.Call) {
	l, err := c.Space.ReadList(c.Args[1])
	switch {
	case err != nil:
		c.Fail(err)
	case l == nil:
		c.Int(0)
	default:
		c.Int(int64(l.Len()))
	}
}

func index(c *command.Call) {
	l, err := c.Space.ReadList(c.Args[1])
	if err != nil {
		c.Fail(err)
		return
	}
	if l == nil {
		c.Null()
		return
	}
	if i, ok := c.IntArg(2); !ok {
		return
	} else if at, ok := place(i, l.Len()); ok {
		c.Bulk(l.At(at))
	} else {
		c.Null()
	}
}

// place converts an index into a position among n elements. A negative index counts from the end.
func place(i int64, n int) (at int, ok bool) {
	if i < 0 {
		i += int64(n)
	}
	return int(i), i >= 0 && i < int64(n)
}

func between(c *command.Call) {
	first, last, ok := c.RangeArgs(2)
	if !ok {
		return
	}
	l, err := c.Space.ReadList(c.Args[1])
	if err != nil {
		c.Fail(err)
		return
	}
	if l == nil {
		c.Array(0)
		return
	}
	from, end := command.Between(first, last, l.Len())
	c.Array(end - from)
	e := l.Range(from, end-from, false)
	for e.Next() {
		c.Bulk(e.Key())
	}
}

// search holds the options of LPOS.
type search struct {
	rank   int64 // which match to return first, counted from 1; negative to search from the end
	count  int   // 0: all
	counts bool  // COUNT was given: the reply is an array
	most   int   // MAXLEN: the elements to examine; 0: all
}

func position(c *command.Call) {
	s, ok := searchArgs(c)
	if !ok {
		return
	}
	l, err := c.Space.ReadList(c.Args[1])
	if err != nil {
		c.Fail(err)
		return
	}
	mark, found := c.Mark(), 0
	if l != nil {
		found = s.run(c, l)
	}
	switch {
	case s.counts:
		c.InsertArray(mark, found)
	case found == 0:
		c.Null()
	}
}

func searchArgs(c *command.Call) (s search, ok bool) {
	s = search{rank: 1, count: 1}
	for i := 3; i < len(c.Args); i += 2 {
		switch {
		case i+1 == len(c.Args):
			c.Syntax()
			return s, false
		case c.Is(i, "rank"):
			if s.rank, ok = c.IntArg(i + 1); !ok {
				return s, false
			}
			if s.rank == 0 {
				c.Error("ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list")
				return s, false
			}
			if s.rank == math.MinInt64 && !c.Redis70 {
				c.Error(command.ErrNotSymmetric)
				return s, false
			}
			s.rank = max(s.rank, -math.MaxInt64)
		case c.Is(i, "count"):
			if s.count, ok = c.CountArg(i+1, 0, "ERR COUNT can't be negative"); !ok {
				return s, false
			}
			s.counts = true
		case c.Is(i, "maxlen"):
			if s.most, ok = c.CountArg(i+1, 0, "ERR MAXLEN can't be negative"); !ok {
				return s, false
			}
		default:
			c.Syntax()
			return s, false
		}
	}
	return s, true
}

// run writes the matching indexes and returns their number.
func (s *search) run(c *command.Call, l *object.List) (found int) {
	back := s.rank < 0
	skip := s.rank
	at, step, left := 0, 1, l.Len()
	if back {
		at, step, skip = l.Len()-1, -1, -skip
	}
	if s.most > 0 {
		left = min(left, s.most)
	}
	element := c.Args[2]
	e := l.Range(at, left, back)
	for ; e.Next(); at += step {
		if string(e.Key()) != string(element) {
			continue
		}
		if skip--; skip > 0 {
			continue
		}
		c.Int(int64(at))
		if found++; found == s.count {
			break
		}
	}
	return found
}
