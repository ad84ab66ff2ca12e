package object

import (
	"encoding/binary"
	"math"
)

// A score is stored before its member, in an eight-byte encoding that preserves the sort order. A small sorted set
// stores only the first four, as long as the low 32 bits of all its scores are zero. That is true of all integers up to
// two million.
const (
	scoreSize  = 8
	shortScore = 4
)

// sortable encodes a score as bytes that sort in the same order.
func sortable(score float64) (b [scoreSize]byte) {
	v := math.Float64bits(score + 0) // -0 is 0
	if v>>63 != 0 {
		v = ^v
	} else {
		v |= 1 << 63
	}
	binary.BigEndian.PutUint64(b[:], v)
	return b
}

// scoreOf is the inverse of sortable.
func scoreOf(v uint64) float64 {
	if v>>63 != 0 {
		v &^= 1 << 63
	} else {
		v = ^v
	}
	return math.Float64frombits(v)
}

// scoreBits returns the full 64 bits of an entry's encoded score.
func (s *shape) scoreBits(e []byte) uint64 {
	if s.fixed == scoreSize {
		return binary.BigEndian.Uint64(e)
	}
	return lengthen(binary.BigEndian.Uint32(e))
}

func lengthen(short uint32) uint64 {
	v := uint64(short) << 32
	if v>>63 == 0 { // a negative score is encoded with all bits inverted
		v |= math.MaxUint32
	}
	return v
}

func (q *sequence) scoreAt(p place) float64 { return scoreOf(q.scoreBits(q.raw(p))) }

// setShort sets the width of scores. flag is flagShort or 0.
func (c *container) setShort(flag uint8) {
	if c.kind != TypeSortedSet {
		return
	}
	c.flags = c.flags&^flagShort | flag
	c.main.fixed = scoreSize
	if flag != 0 {
		c.main.fixed = shortScore
	}
}

// fitScore chooses a score width that can hold this score, and converts existing entries if necessary.
func (c *container) fitScore(fixed [scoreSize]byte) error {
	v := binary.BigEndian.Uint64(fixed[:])
	short := lengthen(uint32(v>>32)) == v
	switch {
	case c.v == nil && short:
		c.setShort(flagShort)
	case c.flags&flagShort != 0 && !short:
		s, b := c.s, c.small()
		count := b.count()
		s.spread = c.longScores(s.spread[:0], b.entries())
		if err := c.resize(smallAt + leafHead + len(s.spread)); err != nil {
			return err
		}
		c.setShort(0)
		copy(c.small()[leafHead:], s.spread)
		c.small().set(count, len(s.spread))
	}
	return nil
}

// longScores appends entries with their scores at full width.
func (c *container) longScores(dst, entries []byte) []byte {
	if c.flags&flagShort == 0 {
		return append(dst, entries...)
	}
	for len(entries) > 0 {
		size := c.main.size(entries)
		dst = binary.BigEndian.AppendUint64(dst, c.main.scoreBits(entries))
		dst = append(dst, entries[shortScore:size]...)
		entries = entries[size:]
	}
	return dst
}
