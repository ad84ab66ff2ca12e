package object

import "strconv"

// Set is an open set. A small set of integers is in ascending order, like Redis's intset. Other small sets are in
// insertion order.
type Set container

// Len returns the number of members.
func (s *Set) Len() int { return s.main.len() }

// Has reports whether the set contains member. In a small set the search starts at the last member found, because two
// sets being compared are often in the same order.
func (s *Set) Has(member []byte) bool {
	q := &s.main
	if q.inTree || len(member) >= 0x80 {
		_, ok := q.find(member)
		return ok
	}
	b := (*container)(s).small()
	for _, from := range [2]place{s.finger, {}} {
		if at, i, ok := q.findShort(b.entries()[from.at:], b.count()-from.i, member); ok {
			if !s.writes {
				s.finger = place{at: from.at + at, i: from.i + i}
			}
			return true
		} else if from.i == 0 {
			break
		}
	}
	return false
}

// Add adds a member, and reports whether it is new.
func (s *Set) Add(member []byte) (added bool, err error) {
	c := (*container)(s)
	if !c.fits(member) {
		return false, ErrTooLong
	}
	p, ok := c.main.find(member)
	if ok {
		return false, nil
	}
	if _, isInt := ParseInt(member); !isInt {
		c.flags |= flagTable
	}
	if c.flags&flagTable == 0 && !c.main.inTree {
		p = c.intPlace(member)
	}
	r := record{key: member}
	if err := c.main.insert(p, &r); err != nil {
		return false, err
	}
	c.label(0, 0)
	c.put(&c.main, &r)
	return true, nil
}

// intPlace returns the sorted position of an integer in a set of integers. It compares the integers without parsing
// them.
func (c *container) intPlace(member []byte) (p place) {
	for e := c.small().entries(); p.at < len(e); p.i++ {
		other := e[p.at+1:][:e[p.at]]
		if isGreaterInt(other, member) {
			break
		}
		p.at += 1 + len(other)
	}
	return p
}

// isGreaterInt compares two different integers that ParseInt accepts.
func isGreaterInt(a, b []byte) bool {
	negative := a[0] == '-'
	switch {
	case negative != (b[0] == '-'):
		return !negative
	case len(a) != len(b):
		return len(a) > len(b) != negative
	}
	i := 0
	for i < len(a)-1 && a[i] == b[i] {
		i++
	}
	return a[i] > b[i] != negative
}

// Delete removes a member, and reports whether it was there.
func (s *Set) Delete(member []byte) bool { return (*container)(s).removeKey(member) }

// At returns the member at a rank from 0 to Len()-1, for random sampling.
func (s *Set) At(rank int) []byte { return s.main.key(s.main.place(rank)) }

// Take removes and returns the member at a rank. The result is borrowed until the next Take or Pop of
// the same Space.
func (s *Set) Take(rank int) []byte { return (*container)(s).take(s.main.place(rank)) }

// All iterates over all members.
func (s *Set) All() Iter { return s.main.iterate(0, s.main.len(), false) }

// Scan works like Hash.Scan.
func (s *Set) Scan(cursor uint64, count int, f func(member []byte)) (next uint64) {
	return s.main.scan(cursor, count, func(p place) { f(s.main.key(p)) })
}

// ParseInt parses an integer in canonical decimal form, which is the form that Redis stores as a number.
func ParseInt(b []byte) (v int64, ok bool) {
	const most = 20 // len("-9223372036854775808")
	if len(b) == 0 || len(b) > most {
		return 0, false
	}
	digits := b
	if b[0] == '-' {
		digits = b[1:]
	}
	if len(digits) == 0 || digits[0] == '0' && len(b) > 1 {
		return 0, false
	}
	for _, c := range digits {
		if c < '0' || c > '9' {
			return 0, false
		}
	}
	if len(digits) < 19 {
		for _, c := range digits {
			v = v*10 + int64(c-'0')
		}
		if b[0] == '-' {
			v = -v
		}
		return v, true
	}
	v, err := strconv.ParseInt(string(b), 10, 64)
	return v, err == nil
}
