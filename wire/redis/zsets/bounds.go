package zsets

import (
	"bytes"
	"errors"
	"strconv"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// kind is the type of a range's bounds.
type kind uint8

const (
	byRank kind = iota
	byScore
	byMember
	undecided // ZRANGE's options decide
)

// bounds holds the two ends of a range as the client gave them, the lower one first.
type bounds struct {
	by          kind
	first, last int64 // byRank
	low, high   bound
}

// A bound is one end of a range by score or by member.
type bound struct {
	score     float64
	member    []byte
	exclusive bool
	below     bool // -: before all members
	above     bool // +: after them
}

// parseBounds parses the two ends of a range. It returns false after writing an error.
func parseBounds(c *command.Call, by kind, low, high []byte) (b bounds, ok bool) {
	b.by = by
	switch by {
	case byScore:
		if b.low, ok = parseScore(low); ok {
			b.high, ok = parseScore(high)
		}
		if !ok {
			c.Error("ERR min or max is not a float")
		}
	case byMember:
		if b.low, ok = parseMember(low); ok {
			b.high, ok = parseMember(high)
		}
		if !ok {
			c.Error("ERR min or max not valid string range item")
		}
	default:
		if b.first, ok = resp.ParseInt(low); ok {
			b.last, ok = resp.ParseInt(high)
		}
		if !ok {
			c.Error(command.ErrNotInteger)
		}
	}
	return b, ok
}

func parseScore(text []byte) (b bound, ok bool) {
	if len(text) > 0 && text[0] == '(' {
		b.exclusive, text = true, text[1:]
	}
	if b.score, ok = resp.ParseLooseFloat(text); !ok { // the largest double overflows if it is printed with 15 digits
		infinity, err := strconv.ParseFloat(string(text), 64)
		b.score, ok = infinity, errors.Is(err, strconv.ErrRange)
	}
	return b, ok
}

func parseMember(text []byte) (b bound, ok bool) {
	if len(text) == 0 {
		return b, false
	}
	switch text[0] {
	case '-':
		b.below = true
		return b, len(text) == 1 || text[1] == 0
	case '+':
		b.above = true
		return b, len(text) == 1 || text[1] == 0
	case '(':
		b.exclusive = true
	case '[':
	default:
		return b, false
	}
	b.member = text[1:]
	return b, true
}

// A span is a half-open range of ranks in a sorted set.
type span struct{ first, end int }

func (s span) len() int { return s.end - s.first }

// span returns the ranks within the bounds. If `back` is set, the search starts at the highest rank.
func (b *bounds) span(z *object.SortedSet, back bool) (s span) {
	switch {
	case b.by == byRank:
		s.first, s.end = command.Between(b.first, b.last, z.Len())
		return s
	case b.by == byMember && hasScores(z):
		return b.walk(z, back)
	}
	s.first, s.end = b.rank(z, &b.low, b.low.exclusive), b.rank(z, &b.high, !b.high.exclusive)
	s.end = max(s.first, s.end)
	return s
}

// rank returns the number of members before a bound. If `after` is set, it includes the members equal to the bound.
func (b *bounds) rank(z *object.SortedSet, at *bound, after bool) int {
	switch {
	case at.below:
		return 0
	case at.above:
		return z.Len()
	case b.by == byScore:
		return z.RankOfScore(at.score, after)
	}
	return z.RankOfMember(at.member, after)
}

// hasScores reports whether the members have different scores. In that case the members are not in lexicographic order,
// and the result of a lexicographic range depends on the direction of Redis's search.
func hasScores(z *object.SortedSet) bool {
	if z.Len() == 0 {
		return false
	}
	_, low := z.At(0)
	_, high := z.At(z.Len() - 1)
	return low != high
}

// walk imitates Redis's search. From the starting end, it finds the first member within the near bound, and then takes
// members for as long as they are within the far bound.
func (b *bounds) walk(z *object.SortedSet, back bool) (s span) {
	near, far, first, last := b.low.allowsAbove, b.high.allowsBelow, 0, z.Len()-1
	lowest, _ := z.At(first)
	if highest, _ := z.At(last); b.empty() || !b.low.allowsAbove(highest) || !b.high.allowsBelow(lowest) {
		return s
	}
	if back {
		near, far, first = far, near, last
	}
	skipped, found := 0, 0
	e := z.Range(first, z.Len(), back)
	for e.Next() {
		if found == 0 && !near(e.Key()) {
			skipped++
			continue
		}
		if !far(e.Key()) {
			break
		}
		found++
	}
	if back {
		return span{z.Len() - skipped - found, z.Len() - skipped}
	}
	return span{skipped, skipped + found}
}

// empty reports whether nothing can be within the bounds.
func (b *bounds) empty() bool {
	if b.low.below || b.high.above {
		return false
	}
	if b.low.above || b.high.below {
		return true
	}
	order := bytes.Compare(b.low.member, b.high.member)
	return order > 0 || order == 0 && (b.low.exclusive || b.high.exclusive)
}

// allowsAbove reports whether a member is within a lower bound.
func (b *bound) allowsAbove(member []byte) bool {
	order := bytes.Compare(member, b.member)
	return b.below || !b.above && (order > 0 || order == 0 && !b.exclusive)
}

// allowsBelow reports whether a member is within an upper bound.
func (b *bound) allowsBelow(member []byte) bool {
	order := bytes.Compare(member, b.member)
	return b.above || !b.below && (order < 0 || order == 0 && !b.exclusive)
}
