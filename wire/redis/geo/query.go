package geo

import (
	"cmp"
	"math"
	"strings"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// A query holds the arguments of a search.
type query struct {
	area
	unit     float64 // in meters
	from, by bool    // whether GEOSEARCH was given a center, and whether it was given a shape

	withDistance, withScore, withPoint bool

	order   order
	count   int64
	anyOnes bool

	storeKey       []byte
	storeDistances bool
}

type order int8

const (
	unsorted order = iota
	nearFirst
	farFirst
)

// searchAround is GEORADIUS.
func searchAround(c *command.Call, stores bool) {
	z, ok := open(c, c.Args[1])
	if !ok {
		return
	}
	q := query{}
	if q.center, ok = pointArg(c, 2); !ok || !q.radiusArg(c, 4) {
		return
	}
	q.run(c, z, 6, stores)
}

// searchMember is GEORADIUSBYMEMBER.
func searchMember(c *command.Call, stores bool) {
	z, ok := open(c, c.Args[1])
	if !ok {
		return
	}
	q := query{}
	if z != nil && (!q.memberArg(c, z, 2) || !q.radiusArg(c, 3)) {
		return
	}
	q.run(c, z, 5, stores)
}

// searchShape is GEOSEARCH and GEOSEARCHSTORE. The parameter `at` is the index of the first option.
func searchShape(c *command.Call, at int) {
	z, ok := open(c, c.Args[at-1])
	if !ok {
		return
	}
	q := query{}
	if at == 3 {
		q.storeKey = c.Args[1]
	}
	q.run(c, z, at, false)
}

func (q *query) memberArg(c *command.Call, z *object.SortedSet, arg int) bool {
	score, ok := z.Score(c.Args[arg])
	if !ok {
		c.Error("ERR could not decode requested zset member")
		return false
	}
	q.center = pointOf(score)
	return true
}

// sizeArg parses a radius, width or height.
func sizeArg(c *command.Call, arg int, what string) (v float64, ok bool) {
	if v, ok = c.FloatArg(arg); !ok {
		c.Buf = c.Buf[:c.Start]
		c.Error("ERR need numeric " + what)
	}
	return v, ok
}

func (q *query) radiusArg(c *command.Call, arg int) (ok bool) {
	if q.radius, ok = sizeArg(c, arg, "radius"); !ok {
		return false
	}
	if q.radius < 0 {
		c.Error("ERR radius cannot be negative")
		return false
	}
	if q.unit, ok = unitArg(c, arg+1); ok {
		q.radius *= q.unit
	}
	return ok
}

func (q *query) boxArg(c *command.Call, arg int) (ok bool) {
	if q.width, ok = sizeArg(c, arg, "width"); !ok {
		return false
	}
	if q.height, ok = sizeArg(c, arg+1, "height"); !ok {
		return false
	}
	if q.width < 0 || q.height < 0 {
		c.Error("ERR height or width cannot be negative")
		return false
	}
	if q.unit, ok = unitArg(c, arg+2); ok {
		q.width, q.height, q.isBox = q.width*q.unit, q.height*q.unit, true
	}
	return ok
}

// parse parses the options, starting at the given argument index. It returns false after writing an error.
func (q *query) parse(c *command.Call, z *object.SortedSet, at int, stores bool) bool {
	shaped := strings.HasPrefix(c.Row.Name, "geosearch")
	for ; at < len(c.Args); at++ {
		words, ok := 1, true
		switch more := len(c.Args) - at - 1; {
		case c.Is(at, "withdist"):
			q.withDistance = true
		case c.Is(at, "withhash"):
			q.withScore = true
		case c.Is(at, "withcoord"):
			q.withPoint = true
		case c.Is(at, "any"):
			q.anyOnes = true
		case c.Is(at, "asc"):
			q.order = nearFirst
		case c.Is(at, "desc"):
			q.order = farFirst
		case more > 0 && c.Is(at, "count"):
			words = 2
			if q.count, ok = c.IntArg(at + 1); ok && q.count <= 0 {
				c.Error("ERR COUNT must be > 0")
				ok = false
			}
		case more > 0 && stores && (c.Is(at, "store") || c.Is(at, "storedist")):
			words = 2
			q.storeKey, q.storeDistances = c.Args[at+1], c.Is(at, "storedist")
		case shaped && q.storeKey != nil && c.Is(at, "storedist"):
			q.storeDistances = true
		case shaped:
			words, ok = q.parseShape(c, z, at, more)
		default:
			words = 0
		}
		if !ok {
			return false
		}
		if words == 0 {
			c.Syntax()
			return false
		}
		at += words - 1
	}
	return q.check(c, shaped)
}

// parseShape parses a center or shape option of GEOSEARCH. It returns the number of arguments consumed, or 0 for
// another option.
func (q *query) parseShape(c *command.Call, z *object.SortedSet, at, more int) (words int, ok bool) {
	switch {
	case more > 0 && !q.from && c.Is(at, "frommember"):
		q.from = true
		return 2, z == nil || q.memberArg(c, z, at+1)
	case more > 1 && !q.from && c.Is(at, "fromlonlat"):
		q.from = true
		q.center, ok = pointArg(c, at+1)
		return 3, ok
	case more > 1 && !q.by && c.Is(at, "byradius"):
		q.by = true
		return 3, q.radiusArg(c, at+1)
	case more > 2 && !q.by && c.Is(at, "bybox"):
		q.by = true
		return 4, q.boxArg(c, at+1)
	}
	return 0, true
}

// check validates the combination of options. It returns false after writing an error.
func (q *query) check(c *command.Call, shaped bool) bool {
	name := string(c.Args[0])
	switch {
	case q.storeKey != nil && (q.withDistance || q.withScore || q.withPoint):
		what := "STORE option in GEORADIUS"
		if shaped {
			what = "GEOSEARCHSTORE"
		}
		c.Error("ERR " + what + " is not compatible with WITHDIST, WITHHASH and WITHCOORD options")
	case shaped && !q.from:
		c.Error("ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for " + name)
	case shaped && !q.by:
		c.Error("ERR exactly one of BYRADIUS and BYBOX can be specified for " + name)
	case q.anyOnes && q.count == 0:
		c.Error("ERR the ANY argument requires COUNT argument")
	default:
		return true
	}
	return false
}

// run parses the remaining arguments, searches and replies.
func (q *query) run(c *command.Call, z *object.SortedSet, at int, stores bool) {
	if !q.parse(c, z, at, stores) {
		return
	}
	list := []place(nil)
	if z != nil {
		limit := 0
		if q.anyOnes {
			limit = int(min(q.count, math.MaxInt32))
		}
		buffer := searchBuffers.Get().(*searchBuffer)
		list = q.find(z, limit, buffer)
		defer buffer.release(len(list))
	}
	if q.count > 0 && q.order == unsorted && !q.anyOnes {
		q.order = nearFirst
	}
	if q.order != unsorted {
		n := len(list)
		if q.count > 0 {
			n = int(min(q.count, int64(n)))
		}
		list = command.SortFirst(list, n, func(a, b *place) int {
			if q.order == farFirst {
				a, b = b, a
			}
			return cmp.Compare(a.meters, b.meters)
		})
	}
	if q.count > 0 && q.count < int64(len(list)) {
		list = list[:q.count]
	}
	if q.storeKey != nil {
		q.store(c, list)
		return
	}
	q.reply(c, list)
}

func (q *query) reply(c *command.Call, list []place) {
	extra := 0
	for _, with := range []bool{q.withDistance, q.withScore, q.withPoint} {
		if with {
			extra++
		}
	}
	c.Array(len(list))
	for i := range list {
		p := &list[i]
		if extra > 0 {
			c.Array(1 + extra)
		}
		c.Bulk(p.member)
		if q.withDistance {
			writeDistance(c, p.meters/q.unit)
		}
		if q.withScore {
			c.Int(int64(p.score))
		}
		if q.withPoint {
			writePoint(c, p.at)
		}
	}
}

// store stores the results as a sorted set.
func (q *query) store(c *command.Call, list []place) {
	if len(list) == 0 && c.Space.Remove(q.storeKey) {
		c.Notify(command.ClassGeneric, "del", q.storeKey)
	}
	if len(list) > 0 {
		err := c.Space.Replace(q.storeKey, object.TypeSortedSet, func() error {
			z, err := c.Space.EditSortedSet(q.storeKey)
			for i := 0; i < len(list) && err == nil; i++ {
				score := list[i].score
				if q.storeDistances {
					score = list[i].meters / q.unit
				}
				_, err = z.Put(list[i].member, score)
			}
			return err
		})
		if err != nil {
			c.Fail(err)
			return
		}
		event := "georadiusstore"
		if q.from {
			event = "geosearchstore"
		}
		c.Notify(command.ClassSortedSet, event, q.storeKey)
	}
	c.Int(int64(len(list)))
}
