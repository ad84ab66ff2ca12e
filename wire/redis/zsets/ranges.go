package zsets

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// request holds the arguments of ZRANGE and its variants.
type request struct {
	by         kind
	back       bool
	decided    bool // the command's name fixes the kind of range and the direction
	stores     bool
	withScores bool
	limited    bool
	offset     int64
	count      int64 // negative: all
}

// parse parses the options, starting at the given argument index. It returns false after writing an error.
func (r *request) parse(c *command.Call, at int) bool {
	r.count = -1
	for ; at < len(c.Args); at++ {
		switch {
		case !r.stores && c.Is(at, "withscores"):
			r.withScores = true
		case c.Is(at, "limit") && at+2 < len(c.Args):
			var ok bool
			if r.offset, r.count, ok = c.RangeArgs(at + 1); !ok {
				return false
			}
			r.limited = r.count != -1
			at += 2
		case !r.decided && !r.back && c.Is(at, "rev"):
			r.back = true
		case r.by == undecided && c.Is(at, "bylex"):
			r.by = byMember
		case r.by == undecided && c.Is(at, "byscore"):
			r.by = byScore
		default:
			c.Syntax()
			return false
		}
	}
	if r.by == undecided {
		r.by = byRank
	}
	switch {
	case r.limited && r.by == byRank:
		c.Error("ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX")
		return false
	case r.withScores && r.by == byMember:
		c.Error("ERR syntax error, WITHSCORES not supported in combination with BYLEX")
		return false
	}
	return true
}

// find opens the key and returns the span of the requested members; z is nil if the key is missing. It returns false
// after writing an error.
func (r *request) find(c *command.Call, key, from, to []byte) (z *object.SortedSet, s span, ok bool) {
	if r.back && r.by != byRank {
		from, to = to, from
	}
	b, ok := parseBounds(c, r.by, from, to)
	if !ok {
		return nil, s, false
	}
	if z, ok = read(c, key); !ok || z == nil {
		return nil, s, ok
	}
	s = b.span(z, r.back)
	if r.back && r.by == byRank {
		s = span{z.Len() - s.end, z.Len() - s.first}
	}
	return z, r.limit(s), true
}

// limit applies LIMIT to a span.
func (r *request) limit(s span) span {
	if r.by == byRank {
		return s
	}
	n := int64(s.len())
	skip := r.offset
	if skip < 0 || skip > n {
		skip = n
	}
	count := n - skip
	if r.count >= 0 {
		count = min(count, r.count)
	}
	if r.back {
		return span{s.end - int(skip+count), s.end - int(skip)}
	}
	return span{s.first + int(skip), s.first + int(skip+count)}
}

// iterate returns an iterator over a span, in the requested order.
func (r *request) iterate(z *object.SortedSet, s span) object.Iter {
	if r.back {
		return z.Range(s.end-1, s.len(), true)
	}
	return z.Range(s.first, s.len(), false)
}

func replyRange(c *command.Call, r request) {
	if !r.parse(c, 4) {
		return
	}
	z, s, ok := r.find(c, c.Args[1], c.Args[2], c.Args[3])
	if !ok {
		return
	}
	m := memberReply{c, r.withScores}
	m.begin(s.len())
	if s.len() == 0 {
		return
	}
	e := r.iterate(z, s)
	for e.Next() {
		m.member(e.Key(), e.Score())
	}
}

func storeRange(c *command.Call) {
	r := request{by: undecided, stores: true}
	if !r.parse(c, 5) {
		return
	}
	z, s, ok := r.find(c, c.Args[2], c.Args[3], c.Args[4])
	if !ok {
		return
	}
	var result result
	if s.len() > 0 {
		e := r.iterate(z, s)
		for e.Next() {
			result.add(e.Key(), e.Score())
		}
	}
	result.store(c, c.Args[1], "zrangestore")
}

func countRange(c *command.Call, by kind) {
	b, ok := parseBounds(c, by, c.Args[2], c.Args[3])
	if !ok {
		return
	}
	z, ok := read(c, c.Args[1])
	switch {
	case !ok:
	case z == nil:
		c.Int(0)
	default:
		c.Int(int64(b.span(z, false).len()))
	}
}

// memberReply writes members, and their scores if requested.
type memberReply struct {
	c          *command.Call
	withScores bool
}

func (r memberReply) begin(n int) {
	if r.withScores && !r.c.RESP3 {
		n *= 2
	}
	r.c.Array(n)
}

func (r memberReply) member(member []byte, score float64) {
	if r.withScores && r.c.RESP3 {
		r.c.Array(2)
	}
	r.c.Bulk(member)
	if r.withScores {
		r.c.Double(score)
	}
}
