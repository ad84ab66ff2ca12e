package streams

import (
	"bytes"
	"math"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

func acknowledge(c *command.Call) {
	_, g, ok := openGroup(c, c.Args[1], c.Args[2])
	if !ok {
		return
	}
	if g == nil {
		c.Int(0)
		return
	}
	ids, ok := idArgs(c, 3)
	if !ok {
		return
	}
	n := 0
	for _, id := range ids {
		if g.Acknowledge(id) {
			n++
		}
	}
	c.Int(int64(n))
}

func noGroup(c *command.Call) {
	c.Error("NOGROUP No such key '" + command.Shown(c.Args[1]) + "' or consumer group '" + command.Shown(c.Args[2]) + "'")
}

// pendingRange holds the arguments of XPENDING's extended form.
type pendingRange struct {
	from, to object.ID
	idleMS   int64
	count    int64
	consumer []byte // nil: all
}

func pending(c *command.Call) {
	n := len(c.Args)
	if n != 3 && (n < 6 || n > 9) {
		c.Syntax()
		return
	}
	r, ok := pendingRange{}, true
	if n > 3 {
		if r, ok = parsePendingRange(c); !ok {
			return
		}
	}
	s, ok := open(c, c.Args[1])
	if !ok {
		return
	}
	g := (*object.Group)(nil)
	if s != nil {
		g = s.Group(c.Args[2])
	}
	switch {
	case g == nil:
		noGroup(c)
	case n == 3:
		summary(c, g)
	default:
		r.reply(c, g)
	}
}

func parsePendingRange(c *command.Call) (r pendingRange, ok bool) {
	at := 3
	if c.Is(at, "idle") {
		if r.idleMS, ok = c.IntArg(at + 1); !ok {
			return r, false
		}
		if len(c.Args) < 8 {
			c.Syntax()
			return r, false
		}
		at += 2
	}
	if r.count, ok = c.IntArg(at + 2); !ok {
		return r, false
	}
	r.count = max(0, min(r.count, math.MaxInt32))
	if r.from, ok = boundArg(c, at, false); !ok {
		return r, false
	}
	if r.to, ok = boundArg(c, at+1, true); !ok {
		return r, false
	}
	if at+3 < len(c.Args) {
		r.consumer = c.Args[at+3]
	}
	return r, true
}

// summary replies with the number of pending entries, their lowest and highest ID, and the count per consumer.
func summary(c *command.Call, g *object.Group) {
	c.Array(4)
	n := g.PendingCount()
	c.Int(int64(n))
	if n == 0 {
		c.Null()
		c.Null()
		c.NullArray()
		return
	}
	writeID(c, g.PendingFrom(object.ID{}, 1)[0].ID)
	writeID(c, g.LastPending().ID)
	start, shown := c.Mark(), 0
	for _, consumer := range g.Consumers() {
		if n := g.PendingCountOf(consumer); n > 0 {
			c.Array(2)
			c.Bulk(consumer.Name)
			c.BulkInt(int64(n))
			shown++
		}
	}
	c.InsertArray(start, shown)
}

// pendingStep is how many pending entries are fetched at a time.
const pendingStep = 128

func (r *pendingRange) reply(c *command.Call, g *object.Group) {
	consumers := g.Consumers()
	only := object.Consumer{}
	if r.consumer != nil {
		ok := false
		if only, ok = g.Consumer(r.consumer); !ok {
			c.Array(0)
			return
		}
	}
	start, shown := c.Mark(), int64(0)
	next := func(from object.ID) []object.Pending {
		if r.consumer != nil {
			return g.PendingOf(only, from, pendingStep)
		}
		return g.PendingFrom(from, pendingStep)
	}
	for from, more := r.from, true; more && shown < r.count; {
		list := next(from)
		for _, p := range list {
			idle := max(0, c.NowMS-p.DeliveredMS)
			if r.to.Less(p.ID) || shown == r.count {
				more = false
				break
			}
			if idle < r.idleMS {
				continue
			}
			c.Array(4)
			writeID(c, p.ID)
			c.Bulk(object.Owner(consumers, p).Name)
			c.Int(idle)
			c.Int(int64(p.Times))
			shown++
		}
		if len(list) < pendingStep {
			break
		}
		from, more = nextID(list[len(list)-1].ID, more)
	}
	c.InsertArray(start, int(shown))
}

func nextID(id object.ID, more bool) (object.ID, bool) {
	next, ok := id.Next()
	return next, more && ok
}

// The type `claiming` holds the options of XCLAIM and XAUTOCLAIM.
type claiming struct {
	idleMS      int64 // the minimum idle time
	deliveredMS int64 // negative: now
	times       int64 // the new delivery count; negative: increment it
	last        object.ID
	force       bool
	idsOnly     bool

	key, name []byte // the stream's key and the consumer's name
	consumer  object.Consumer
	found     bool
}

func claim(c *command.Call) {
	s, g, ok := openGroup(c, c.Args[1], c.Args[2])
	if !ok {
		return
	}
	if g == nil {
		noGroup(c)
		return
	}
	k := claiming{deliveredMS: -1, times: -1, key: c.Args[1], name: c.Args[3]}
	if k.idleMS, ok = numberArg(c, 4, "ERR Invalid min-idle-time argument for XCLAIM"); !ok {
		return
	}
	ids := []object.ID(nil)
	i := 5
	for ; i < len(c.Args); i++ {
		id, ok := parseID(c.Args[i], 0)
		if !ok {
			break
		}
		ids = append(ids, id)
	}
	if !k.options(c, i) || !noteAttempt(c, k.key, g, k.name) {
		return
	}
	if g.LastID.Less(k.last) {
		if k.isLoggedRead(s, g, ids) {
			countRead(c, s, g, k.last)
		}
		g.LastID = k.last
		if err := g.Save(); err != nil {
			c.Fail(err)
			return
		}
	}
	start, shown := c.Mark(), 0
	for _, id := range ids {
		p, was := g.Pending(id)
		if _, ok := s.Entry(id); !ok {
			if was { // the entry was deleted
				g.Acknowledge(id)
			}
			continue
		}
		if !was && !k.force || was && k.idleMS > 0 && c.NowMS-p.DeliveredMS < k.idleMS {
			continue
		}
		if !was {
			p = object.Pending{ID: id, Times: 1} // FORCE counts as a delivery of its own
		}
		if !k.take(c, s, g, p) {
			return
		}
		shown++
	}
	c.InsertArray(start, shown)
}

// isLoggedRead reports whether an XCLAIM is the one that Redis logs when XREADGROUP delivers a group's next entry. Redis
// 7.0 and 7.2 do not log the group's new count of entries read, so the lag would stay too high for good. An import sends
// these commands as an ordinary client.
func (k *claiming) isLoggedRead(s *object.Stream, g *object.Group, ids []object.ID) bool {
	if !k.force || !k.idsOnly || k.times != 1 || k.deliveredMS < 0 || len(ids) != 1 || ids[0] != k.last {
		return false
	}
	_, exists := s.Entry(k.last)
	return exists && s.RankOf(k.last) == rankAfter(s, g.LastID)
}

func numberArg(c *command.Call, arg int, text string) (n int64, ok bool) {
	if n, ok = c.IntArg(arg); !ok {
		c.Buf = c.Buf[:c.Start]
		c.Error(text)
	}
	return n, ok
}

// The method `options` parses the arguments after the IDs. It returns false after writing an error.
func (k *claiming) options(c *command.Call, i int) (ok bool) {
	for ; i < len(c.Args); i++ {
		more := i+1 < len(c.Args)
		switch {
		case c.Is(i, "force"):
			k.force = true
			continue
		case c.Is(i, "justid"):
			k.idsOnly = true
			continue
		case more && c.Is(i, "idle"):
			if k.deliveredMS, ok = numberArg(c, i+1, "ERR Invalid IDLE option argument for XCLAIM"); ok {
				k.deliveredMS = c.NowMS - k.deliveredMS
			}
		case more && c.Is(i, "time"):
			k.deliveredMS, ok = numberArg(c, i+1, "ERR Invalid TIME option argument for XCLAIM")
		case more && c.Is(i, "retrycount"):
			k.times, ok = numberArg(c, i+1, "ERR Invalid RETRYCOUNT option argument for XCLAIM")
		case more && c.Is(i, "lastid"):
			k.last, ok = idArg(c, i+1)
		default:
			c.Error("ERR Unrecognized XCLAIM option '" + command.Shown(c.Args[i]) + "'")
			return false
		}
		if !ok {
			return false
		}
		i++
	}
	if k.deliveredMS > c.NowMS {
		k.deliveredMS = c.NowMS
	}
	return true
}

// The method `take` transfers an entry to the consumer and replies with that entry. It returns false after writing an
// error.
func (k *claiming) take(c *command.Call, s *object.Stream, g *object.Group, p object.Pending) bool {
	err := error(nil)
	if !k.found {
		k.consumer, err = consumerNamed(c, k.key, g, k.name, true)
		k.found = true
	}
	p.DeliveredMS = c.NowMS
	if k.deliveredMS >= 0 {
		p.DeliveredMS = k.deliveredMS
	}
	switch {
	case k.times >= 0:
		p.Times = uint64(k.times)
	case !k.idsOnly:
		p.Times++
	}
	if err == nil {
		err = g.Deliver(k.consumer, p)
	}
	if err != nil {
		c.Buf = c.Buf[:c.Start]
		c.Fail(err)
		return false
	}
	if k.idsOnly {
		writeID(c, p.ID)
		return true
	}
	fields, _ := s.Entry(p.ID)
	writeEntry(c, p.ID, fields)
	return true
}

// claimIdle is XAUTOCLAIM.
func claimIdle(c *command.Call) {
	k := claiming{deliveredMS: -1, times: -1, key: c.Args[1], name: c.Args[3]}
	from, count, ok := k.idleOptions(c)
	if !ok {
		return
	}
	s, g, ok := openGroup(c, c.Args[1], c.Args[2])
	if !ok {
		return
	}
	if g == nil {
		noGroup(c)
		return
	}
	if !noteAttempt(c, k.key, g, k.name) {
		return
	}
	tries := count * idleTries
	gone, start, next := []object.ID(nil), c.Mark(), object.ID{}
	shown := 0
	for i, p := range g.PendingFrom(from, tries+1) {
		if i == tries || shown+len(gone) == count {
			next = p.ID
			break
		}
		if _, ok := s.Entry(p.ID); !ok {
			g.Acknowledge(p.ID)
			gone = append(gone, p.ID)
			continue
		}
		if max(0, c.NowMS-p.DeliveredMS) < k.idleMS { // the clock may have been set back
			continue
		}
		if !k.take(c, s, g, p) {
			return
		}
		shown++
	}
	entries := bytes.Clone(c.Buf[start:])
	c.Buf = c.Buf[:start]
	c.Array(3)
	writeID(c, next)
	c.Array(shown)
	c.Buf = append(c.Buf, entries...)
	c.Array(len(gone))
	for _, id := range gone {
		writeID(c, id)
	}
}

// idleTries is how many entries XAUTOCLAIM examines for each entry requested.
const idleTries = 10

// idleCountMax is the largest COUNT that Redis accepts for XAUTOCLAIM.
const idleCountMax = math.MaxInt / 16

// idleOptions parses the arguments of XAUTOCLAIM. It returns false after writing an error.
func (k *claiming) idleOptions(c *command.Call) (from object.ID, count int, ok bool) {
	if k.idleMS, ok = numberArg(c, 4, "ERR Invalid min-idle-time argument for XAUTOCLAIM"); !ok {
		return from, 0, false
	}
	if from, ok = boundArg(c, 5, false); !ok {
		return from, 0, false
	}
	count = 100
	for i := 6; i < len(c.Args); i++ {
		switch {
		case i+1 < len(c.Args) && c.Is(i, "count"):
			const wrong = "ERR COUNT must be > 0"
			if count, ok = c.CountArg(i+1, 1, wrong); !ok {
				return from, 0, false
			}
			if count > idleCountMax {
				c.Error(wrong)
				return from, 0, false
			}
			i++
		case c.Is(i, "justid"):
			k.idsOnly = true
		default:
			c.Syntax()
			return from, 0, false
		}
	}
	return from, count, true
}
