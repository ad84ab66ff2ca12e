package zsets

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// A result holds copies of members with their scores, for a sorted reply or for storing in another key.
type result struct {
	bytes   []byte
	entries []entry
}

type entry struct {
	at, len int // the member's position in result.bytes
	score   float64
}

func (r *result) add(member []byte, score float64) {
	r.entries = append(r.entries, entry{len(r.bytes), len(member), score})
	r.bytes = append(r.bytes, member...)
}

func (r *result) member(e entry) []byte { return r.bytes[e.at : e.at+e.len] }

func (r *result) sort() {
	slices.SortFunc(r.entries, func(a, b entry) int {
		return cmp.Or(cmp.Compare(a.score, b.score), bytes.Compare(r.member(a), r.member(b)))
	})
}

// store replaces a key with the result, and replies with the result's length.
func (r *result) store(c *command.Call, target []byte, event string) {
	if len(r.entries) == 0 {
		if c.Space.Remove(target) {
			c.Notify(command.ClassGeneric, "del", target)
		}
		c.Int(0)
		return
	}
	err := c.Space.Replace(target, object.TypeSortedSet, func() error {
		z, err := c.Space.EditSortedSet(target)
		for _, e := range r.entries {
			if err == nil {
				_, err = z.Put(r.member(e), e.score)
			}
		}
		return err
	})
	if err != nil {
		c.Fail(err)
		return
	}
	c.Notify(command.ClassSortedSet, event, target)
	c.Int(int64(len(r.entries)))
}

// An operation calls the callback `show` once for each member of its result, until the callback returns false.
type operation func(a *algebra, show func(member []byte, score float64) bool)

// bySize sorts the sources by size, as Redis does, because the order affects the rounding of sums.
func (a *algebra) bySize() {
	slices.SortStableFunc(a.sources, func(x, y source) int { return cmp.Compare(x.len(), y.len()) })
}

// searchedMax is the most sources in which each member is looked up, which needs no memory. With more sources, a map of
// the members keeps the time linear.
const searchedMax = 4

// existing removes the missing keys from a list of sources, in place.
func existing(sources []source) []source {
	return slices.DeleteFunc(sources, func(s source) bool { return s.len() == 0 })
}

// merge returns the union of the sources, and the index of each member's entry in it.
func (a *algebra) merge(sources []source) (r result, index map[string]int) {
	index = map[string]int{}
	for i := range sources {
		sources[i].each(func(member []byte, score float64) bool {
			score = sources[i].weighted(score)
			if at, seen := index[string(member)]; seen {
				r.entries[at].score = a.join(r.entries[at].score, score)
			} else {
				index[string(member)] = len(r.entries)
				r.add(member, score)
			}
			return true
		})
	}
	return r, index
}

func union(a *algebra, show func(member []byte, score float64) bool) {
	a.sources = existing(a.sources)
	if a.bySize(); len(a.sources) > searchedMax {
		r, _ := a.merge(a.sources)
		for _, e := range r.entries {
			if !show(r.member(e), e.score) {
				break
			}
		}
		return
	}
	goOn := true
	for i := range a.sources {
		if !goOn {
			return
		}
		a.sources[i].each(func(member []byte, score float64) bool {
			if has(a.sources[:i], member) {
				return true
			}
			total := a.sources[i].weighted(score)
			for j := i + 1; j < len(a.sources); j++ {
				if v, ok := a.sources[j].score(member); ok {
					total = a.join(total, a.sources[j].weighted(v))
				}
			}
			goOn = show(member, total)
			return goOn
		})
	}
}

func has(sources []source, member []byte) bool {
	return slices.ContainsFunc(sources, func(s source) bool { _, ok := s.score(member); return ok })
}

func intersection(a *algebra, show func(member []byte, score float64) bool) {
	a.bySize()
	a.sources[0].each(func(member []byte, score float64) bool {
		total := a.sources[0].weighted(score)
		for j := 1; j < len(a.sources); j++ {
			v, ok := a.sources[j].score(member)
			if !ok {
				return true
			}
			total = a.join(total, a.sources[j].weighted(v))
		}
		return show(member, total)
	})
}

func difference(a *algebra, show func(member []byte, score float64) bool) {
	searched, others := existing(a.sources[1:]), 0
	for i := range searched {
		others += searched[i].len()
	}
	var excluded map[string]int
	if len(searched) > searchedMax && 2*others <= len(searched)*a.sources[0].len() {
		_, excluded = a.merge(searched)
		searched = nil
	}
	a.sources[0].each(func(member []byte, score float64) bool {
		_, isExcluded := excluded[string(member)]
		return isExcluded || has(searched, member) || show(member, score)
	})
}

// takesScores reports whether the command accepts WEIGHTS and AGGREGATE. ZDIFF does not.
func takesScores(c *command.Call) bool { return c.Row.Name != "zdiff" && c.Row.Name != "zdiffstore" }

func (a *algebra) run(op operation) (r result) {
	op(a, func(member []byte, score float64) bool {
		r.add(member, score)
		return true
	})
	return r
}

func reply(c *command.Call, op operation) {
	var a algebra
	if !a.parse(c, 1, false, takesScores(c)) {
		return
	}
	r := a.run(op)
	r.sort()
	m := memberReply{c, a.withScores}
	m.begin(len(r.entries))
	for _, e := range r.entries {
		m.member(r.member(e), e.score)
	}
}

func store(c *command.Call, op operation, event string) {
	var a algebra
	if !a.parse(c, 2, true, takesScores(c)) {
		return
	}
	r := a.run(op)
	r.store(c, c.Args[1], event)
}

func countIntersection(c *command.Call) {
	var a algebra
	end, ok := a.parseKeys(c, 1)
	if !ok {
		return
	}
	limit, ok := c.LimitArg(end)
	if !ok {
		return
	}
	n := 0
	intersection(&a, func([]byte, float64) bool {
		n++
		return n != limit
	})
	c.Int(int64(n))
}
