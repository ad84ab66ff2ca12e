package object

import (
	"encoding/binary"
	"math"
)

// SortedSet is an open sorted set. Members are ordered by score, and then by their bytes. Ranges are given as ranks
// from 0 to Len(), and the RankOf… methods convert scores and members to ranks.
//
// A large set stores each member twice: container.main is ordered by score, and container.side maps members to scores.
type SortedSet container

// Len returns the number of members.
func (z *SortedSet) Len() int { return z.main.len() }

// The method `members` returns the sequence in which members can be looked up by name.
func (c *container) members() *sequence {
	if c.main.inTree {
		return &c.side
	}
	return &c.main
}

// Score returns a member's score.
func (z *SortedSet) Score(member []byte) (score float64, ok bool) {
	q := (*container)(z).members()
	p, ok := q.find(member)
	if !ok {
		return 0, false
	}
	return q.scoreAt(p), true
}

// member returns a member's position in score order.
func (c *container) member(member []byte) (p place, ok bool) {
	q := c.members()
	if p, ok = q.find(member); !ok || q == &c.main {
		return p, ok
	}
	return c.main.seek(q.raw(p)[:scoreSize], member)
}

// Put sets a member's score, which must not be NaN, and reports whether the member is new.
func (z *SortedSet) Put(member []byte, score float64) (added bool, err error) {
	added, _, err = z.Update(member, score)
	return added, err
}

// Update is like Put, but also reports whether an existing member's score changed.
func (z *SortedSet) Update(member []byte, score float64) (added, changed bool, err error) {
	c := (*container)(z)
	if !c.fits(member) {
		return false, false, ErrTooLong
	}
	fixed := sortable(score)
	if err := c.fitScore(fixed); err != nil {
		return false, false, err
	}
	q := c.members()
	at, was := q.find(member)
	r := record{fixed: fixed[:], key: member}
	var old [scoreSize]byte
	if was {
		if copy(old[:], q.fixedOf(at.node, q.raw(at))); old == fixed {
			return false, false, nil
		}
	}
	if c.main.inTree {
		err = c.putScored(at, was, old, &r)
	} else {
		err = c.putSmall(at, was, old, &r)
	}
	if err != nil {
		return false, false, err
	}
	c.label(len(member), 0)
	c.put(&c.main, &r)
	return !was, was, nil
}

// putSmall puts a member into a small sorted set.
func (c *container) putSmall(at place, was bool, old [scoreSize]byte, r *record) error {
	if was {
		c.main.remove(at, 1)
	}
	p, _ := c.main.seek(r.fixed, r.key)
	err := c.main.insert(p, r)
	if c.main.inTree && err == nil {
		p, _ = c.side.find(r.key)
		if err = c.side.insert(p, r); err != nil {
			p, _ = c.main.seek(r.fixed, r.key)
			c.main.remove(p, 1)
		}
	}
	if err != nil && was { // restore the old entry, for which there is still room
		r.fixed = append(c.s.score[:0], old[:]...)
		c.putSmall(place{}, false, old, r)
	}
	return err
}

// putScored puts a member into a large sorted set. The parameter `at` is the member's position in container.side.
func (c *container) putScored(at place, was bool, old [scoreSize]byte, r *record) error {
	if !was {
		if err := c.side.insert(at, r); err != nil {
			return err
		}
	}
	p, _ := c.main.seek(r.fixed, r.key)
	if err := c.main.insert(p, r); err != nil {
		if !was {
			p, _ = c.side.find(r.key)
			c.side.remove(p, 1)
		}
		return err
	}
	if was {
		copy(c.side.raw(at), r.fixed)
		p, _ = c.main.seek(old[:], r.key)
		c.main.remove(p, 1)
	}
	return nil
}

// Delete removes a member, and reports whether it was there.
func (z *SortedSet) Delete(member []byte) bool {
	c := (*container)(z)
	p, ok := c.member(member)
	if ok {
		c.dropScored(p, 1)
	}
	return ok
}

// dropScored removes `count` members, starting at p.
func (c *container) dropScored(p place, count int) {
	switch {
	case !c.main.inTree:
	case count == c.main.len():
		c.side.clear()
	default:
		for at, left := p, count; left > 0; left-- {
			if at.i == c.main.leafOf(at.node).count() {
				at = place{node: c.main.beside(at.node, 1)}
			}
			if m, ok := c.side.find(c.main.key(at)); ok {
				c.side.remove(m, 1)
			}
			if left > 1 {
				at = c.main.next(at)
			}
		}
	}
	c.drop(&c.main, p, count)
}

// DeleteRange removes the members with ranks in [first, end).
func (z *SortedSet) DeleteRange(first, end int) {
	if first < end {
		(*container)(z).dropScored(z.main.place(first), end-first)
	}
}

// Rank returns a member's rank, which is 0 for the lowest score.
func (z *SortedSet) Rank(member []byte) (rank int, ok bool) {
	p, ok := (*container)(z).member(member)
	if !ok {
		return 0, false
	}
	return z.main.rank(p), true
}

// RankOfScore returns the number of members with a lower score. If `after` is true, it includes those with an equal
// score.
func (z *SortedSet) RankOfScore(score float64, after bool) int {
	fixed := sortable(score)
	if after {
		v := binary.BigEndian.Uint64(fixed[:])
		if v == math.MaxUint64 {
			return z.Len()
		}
		binary.BigEndian.PutUint64(fixed[:], v+1)
	}
	p, _ := z.main.seek(fixed[:], nil)
	return z.main.rank(p)
}

// RankOfMember returns the number of members that sort before the given member, assuming that all scores are equal. If
// `after` is true, it includes that member itself.
func (z *SortedSet) RankOfMember(member []byte, after bool) int {
	if z.Len() == 0 {
		return 0
	}
	fixed := sortable(z.main.scoreAt(z.main.place(0)))
	p, same := z.main.seek(fixed[:], member)
	rank := z.main.rank(p)
	if same && after {
		rank++
	}
	return rank
}

// At returns the member and score at a rank from 0 to Len()-1.
func (z *SortedSet) At(rank int) (member []byte, score float64) {
	p := z.main.place(rank)
	return z.main.key(p), z.main.scoreAt(p)
}

// Take removes and returns the member at a rank. The result is borrowed until the next Take or Pop of the same Space.
func (z *SortedSet) Take(rank int) (member []byte, score float64) {
	c, p := (*container)(z), z.main.place(rank)
	score = c.main.scoreAt(p)
	c.s.taken = append(c.s.taken[:0], c.main.key(p)...)
	c.dropScored(p, 1)
	return c.s.taken, score
}

// Range iterates over `count` members, starting at a rank. It moves towards lower ranks if `back` is true.
func (z *SortedSet) Range(rank, count int, back bool) Iter { return z.main.iterate(rank, count, back) }

// All iterates over all members.
func (z *SortedSet) All() Iter { return z.main.iterate(0, z.Len(), false) }

// Scan works like Hash.Scan.
func (z *SortedSet) Scan(cursor uint64, count int, f func(member []byte, score float64)) (next uint64) {
	q := (*container)(z).members()
	return q.scan(cursor, count, func(p place) { f(q.key(p), q.scoreAt(p)) })
}
