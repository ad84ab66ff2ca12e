package hashes

import (
	"math/rand/v2"

	"github.com/pandabeardb/panda/wire/redis/command"
)

func random(c *command.Call) {
	if len(c.Args) > 2 {
		randomSome(c)
		return
	}
	h, ok := read(c)
	switch {
	case !ok:
	case h == nil:
		c.Null()
	default:
		field, _ := h.At(rand.IntN(h.Len()))
		c.Bulk(field)
	}
}

func randomSome(c *command.Call) {
	count, withValues, ok := c.RandomArgs("withvalues")
	if !ok {
		return
	}
	h, ok := read(c)
	switch {
	case !ok:
		return
	case h == nil || count == 0:
		c.Array(0)
		return
	}
	r := fieldReply{c, withValues}
	if count >= int64(h.Len()) {
		r.begin(h.Len())
		e := h.All()
		for e.Next() {
			r.field(e.Key(), e.Value())
		}
		return
	}
	c.RandomRanks(count, h.Len(), r.begin, func(rank int) { r.field(h.At(rank)) })
}

// fieldReply writes fields, and their values if requested.
type fieldReply struct {
	c          *command.Call
	withValues bool
}

func (r fieldReply) begin(n int) {
	if r.withValues && !r.c.RESP3 {
		n *= 2
	}
	r.c.Array(n)
}

func (r fieldReply) field(field, value []byte) {
	if r.withValues && r.c.RESP3 {
		r.c.Array(2)
	}
	r.c.Bulk(field)
	if r.withValues {
		r.c.Bulk(value)
	}
}
