package zsets

import (
	"math/rand/v2"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

func length(c *command.Call) {
	z, ok := read(c, c.Args[1])
	switch {
	case !ok:
	case z == nil:
		c.Int(0)
	default:
		c.Int(int64(z.Len()))
	}
}

func score(c *command.Call) {
	if z, ok := read(c, c.Args[1]); ok {
		replyScore(c, z, c.Args[2])
	}
}

// replyScore writes a member's score, or null.
func replyScore(c *command.Call, z *object.SortedSet, member []byte) {
	if z != nil {
		if v, ok := z.Score(member); ok {
			c.Double(v)
			return
		}
	}
	c.Null()
}

func scores(c *command.Call) {
	z, ok := read(c, c.Args[1])
	if !ok {
		return
	}
	c.Array(len(c.Args) - 2)
	for _, member := range c.Args[2:] {
		replyScore(c, z, member)
	}
}

func rank(c *command.Call, back bool) {
	withScore := len(c.Args) == 4 && c.Is(3, "withscore")
	switch {
	case len(c.Args) == 3 || withScore:
	case len(c.Args) > 4 || c.Redis70:
		c.WrongNumber()
		return
	default:
		c.Syntax()
		return
	}
	z, ok := read(c, c.Args[1])
	if !ok {
		return
	}
	if z != nil {
		if at, ok := z.Rank(c.Args[2]); ok {
			if back {
				at = z.Len() - 1 - at
			}
			if !withScore {
				c.Int(int64(at))
				return
			}
			c.Array(2)
			c.Int(int64(at))
			replyScore(c, z, c.Args[2])
			return
		}
	}
	if withScore {
		c.NullArray()
	} else {
		c.Null()
	}
}

func scan(c *command.Call) {
	cursor, ok := c.ScanCursor(2)
	if !ok {
		return
	}
	z, ok := read(c, c.Args[1])
	switch {
	case !ok:
		return
	case z == nil:
		c.NoScan()
		return
	}
	c.ScanReply(cursor, func(o *command.ScanOptions) (next uint64, values int) {
		next = z.Scan(o.Cursor, o.Count, func(member []byte, score float64) {
			if o.Shows(member) {
				c.Bulk(member)
				if values++; !o.NamesOnly {
					c.BulkDouble(score)
					values++
				}
			}
		})
		return next, values
	})
}

func random(c *command.Call) {
	if len(c.Args) > 2 {
		randomSome(c)
		return
	}
	z, ok := read(c, c.Args[1])
	switch {
	case !ok:
	case z == nil:
		c.Null()
	default:
		member, _ := z.At(rand.IntN(z.Len()))
		c.Bulk(member)
	}
}

func randomSome(c *command.Call) {
	count, withScores, ok := c.RandomArgs("withscores")
	if !ok {
		return
	}
	z, ok := read(c, c.Args[1])
	switch {
	case !ok:
		return
	case z == nil || count == 0:
		c.Array(0)
		return
	}
	r := memberReply{c, withScores}
	if count >= int64(z.Len()) {
		r.begin(z.Len())
		e := z.All()
		for e.Next() {
			r.member(e.Key(), e.Score())
		}
		return
	}
	c.RandomRanks(count, z.Len(), r.begin, func(rank int) { r.member(z.At(rank)) })
}
