package zsets

import (
	"math"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// conditions holds the options of ZADD.
type conditions struct {
	ifNew, ifThere, ifGreater, ifLess bool
	changed                           bool // CH: the reply also counts changed scores
	increases                         bool
}

// parse parses the options and returns the index of the first score.
func (o *conditions) parse(c *command.Call) (at int) {
	for at = 2; at < len(c.Args); at++ {
		switch {
		case c.Is(at, "nx"):
			o.ifNew = true
		case c.Is(at, "xx"):
			o.ifThere = true
		case c.Is(at, "gt"):
			o.ifGreater = true
		case c.Is(at, "lt"):
			o.ifLess = true
		case c.Is(at, "ch"):
			o.changed = true
		case c.Is(at, "incr"):
			o.increases = true
		default:
			return at
		}
	}
	return at
}

// conflict returns the error if the options conflict with each other or with the number of arguments after them, or
// else "".
func (o *conditions) conflict(pairs int) string {
	switch {
	case pairs == 0 || pairs%2 != 0:
		return command.ErrSyntax
	case o.ifNew && o.ifThere:
		return "ERR XX and NX options at the same time are not compatible"
	case o.ifGreater && o.ifLess || o.ifNew && (o.ifGreater || o.ifLess):
		return "ERR GT, LT, and/or NX options at the same time are not compatible"
	case o.increases && pairs > 2:
		return "ERR INCR option supports a single increment-element pair"
	}
	return ""
}

// The method `allows` reports whether a member may get a score.
func (o *conditions) allows(there bool, old, score float64) bool {
	if !there {
		return !o.ifThere
	}
	return !o.ifNew && (!o.ifGreater || score > old) && (!o.ifLess || score < old)
}

func add(c *command.Call) {
	var o conditions
	at := o.parse(c)
	if text := o.conflict(len(c.Args) - at); text != "" {
		c.Error(text)
		return
	}
	o.run(c, c.Args[at:])
}

func increase(c *command.Call) {
	o := conditions{increases: true}
	o.run(c, c.Args[2:])
}

// run sets the scores. `pairs` holds alternating scores and members.
func (o *conditions) run(c *command.Call, pairs [][]byte) {
	for i := 0; i < len(pairs); i += 2 { // validate all scores before changing anything
		if _, ok := resp.ParseFloat(pairs[i]); !ok {
			c.Error(command.ErrNotFloat)
			return
		}
	}
	z, ok := edit(c)
	if !ok {
		return
	}
	added, updated, last, done := 0, 0, 0.0, false
	for i := 0; i < len(pairs); i += 2 {
		score, _ := resp.ParseFloat(pairs[i])
		old, there := 0.0, false
		if *o != (conditions{}) || score == 0 { // the old score is needed only with options, or for a zero score (Update distinguishes 0 from -0)
			old, there = z.Score(pairs[i+1])
		}
		if o.increases && there && !o.ifNew {
			if score += old; math.IsNaN(score) {
				c.Error(command.ErrNaN)
				return
			}
		}
		if !o.allows(there, old, score) {
			continue
		}
		last, done = score, true
		if there && score == old {
			continue
		}
		switch isNew, changed, err := z.Update(pairs[i+1], score); {
		case err != nil:
			c.Fail(err)
			return
		case isNew:
			added++
		case changed:
			updated++
		}
	}
	o.finish(c, added, updated, last, done)
}

func (o *conditions) finish(c *command.Call, added, updated int, last float64, done bool) {
	if added+updated > 0 {
		event := "zadd"
		if o.increases {
			event = "zincr"
		}
		c.Notify(command.ClassSortedSet, event, c.Args[1])
	}
	switch {
	case o.increases && done:
		c.Double(last)
	case o.increases:
		c.Null()
	case o.changed:
		c.Int(int64(added + updated))
	default:
		c.Int(int64(added))
	}
}
