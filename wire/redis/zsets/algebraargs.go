package zsets

import (
	"math"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A source is an input of ZUNION, ZINTER or ZDIFF: either a sorted set or a plain set. The members of a plain set have
// the score 1.
type source struct {
	sorted *object.SortedSet
	plain  *object.Set
	weight float64
}

func openSource(c *command.Call, key []byte) (s source, ok bool) {
	s.weight = 1
	if t, there := c.Space.Type(key); there && t == object.TypeSet {
		plain, err := c.Space.ReadSet(key)
		s.plain = plain
		return s, err == nil
	}
	s.sorted, ok = read(c, key)
	return s, ok
}

func (s *source) len() int {
	switch {
	case s.sorted != nil:
		return s.sorted.Len()
	case s.plain != nil:
		return s.plain.Len()
	}
	return 0
}

// score returns a member's unweighted score.
func (s *source) score(member []byte) (v float64, ok bool) {
	switch {
	case s.sorted != nil:
		return s.sorted.Score(member)
	case s.plain != nil:
		return 1, s.plain.Has(member)
	}
	return 0, false
}

// The method `each` calls the callback with each member and its score, until the callback returns false.
func (s *source) each(show func(member []byte, score float64) bool) {
	if s.sorted != nil {
		for e := s.sorted.All(); e.Next() && show(e.Key(), e.Score()); {
		}
	} else if s.plain != nil {
		for e := s.plain.All(); e.Next() && show(e.Key(), 1); {
		}
	}
}

// The method `weighted` multiplies a score by the source's weight.
func (s *source) weighted(score float64) float64 {
	if v := score * s.weight; !math.IsNaN(v) {
		return v
	}
	return 0
}

// algebra holds the arguments of ZUNION, ZINTER or ZDIFF.
type algebra struct {
	sources    []source
	join       func(a, b float64) float64
	withScores bool
}

func sum(a, b float64) float64 {
	if v := a + b; !math.IsNaN(v) { // NaN results from opposite infinities
		return v
	}
	return 0
}

// The functions `lower` and `higher` compare as C does: unlike Go's min and max, they treat -0 and 0 as equal.
func lower(a, b float64) float64 {
	if a < b {
		return a
	}
	return b
}

func higher(a, b float64) float64 {
	if a > b {
		return a
	}
	return b
}

// parse parses the key count at arg, the keys, and the options. It returns false after writing an error.
func (a *algebra) parse(c *command.Call, arg int, stores, scores bool) bool {
	end, ok := a.parseKeys(c, arg)
	return ok && a.words(c, end, stores, scores)
}

// parseKeys parses the key count at arg and the keys, and returns the index after them. It returns false after writing
// an error.
func (a *algebra) parseKeys(c *command.Call, arg int) (end int, ok bool) {
	a.join = sum
	n, ok := c.IntArg(arg)
	if !ok {
		return 0, false
	}
	if n < 1 {
		c.Error("ERR at least 1 input key is needed for '" + c.Row.Name + "' command")
		return 0, false
	}
	if n > int64(len(c.Args)-arg-1) {
		c.Syntax()
		return 0, false
	}
	end = arg + 1 + int(n)
	for _, key := range c.Args[arg+1 : end] {
		s, ok := openSource(c, key)
		if !ok {
			return 0, false
		}
		a.sources = append(a.sources, s)
	}
	return end, true
}

func (a *algebra) words(c *command.Call, at int, stores, scores bool) bool {
	for at < len(c.Args) {
		switch left := len(c.Args) - at; {
		case scores && left > len(a.sources) && c.Is(at, "weights"):
			for i := range a.sources {
				v, ok := resp.ParseFloat(c.Args[at+1+i])
				if !ok {
					c.Error("ERR weight value is not a float")
					return false
				}
				a.sources[i].weight = v
			}
			at += 1 + len(a.sources)
		case scores && left > 1 && c.Is(at, "aggregate"):
			switch {
			case c.Is(at+1, "sum"):
				a.join = sum
			case c.Is(at+1, "min"):
				a.join = lower
			case c.Is(at+1, "max"):
				a.join = higher
			default:
				c.Syntax()
				return false
			}
			at += 2
		case !stores && c.Is(at, "withscores"):
			a.withScores = true
			at++
		default:
			c.Syntax()
			return false
		}
	}
	return true
}
