package planner

import "math/bits"

// A TableSet is a set of table numbers. It is a value that == can compare. Operations on numbers below 64 do not
// allocate.
type TableSet struct {
	low      uint64 // a bitmap of the numbers below 64
	high     string // the other numbers in ascending order, each in two bytes, big-endian
	inverted bool   // `high` lists the numbers that are not in the set
}

func (s *TableSet) Add(n int) { *s = s.Union(tableSetOf(n)) }

func tableSetOf(n int) TableSet {
	if n < 64 {
		return TableSet{low: 1 << n}
	}
	return TableSet{high: string([]byte{byte(n >> 8), byte(n)})}
}

func (s TableSet) Has(n int) bool {
	if n < 64 {
		return s.low>>n&1 != 0
	}
	for h := s.high; h != ""; h = h[2:] {
		if int(h[0])<<8|int(h[1]) == n {
			return !s.inverted
		}
	}
	return s.inverted
}

func (s TableSet) Empty() bool { return s.low == 0 && s.high == "" && !s.inverted }

// Count returns the number of tables. The set must not be a complement.
func (s TableSet) Count() int { return bits.OnesCount64(s.low) + len(s.high)/2 }

// Complement returns all other tables.
func (s TableSet) Complement() TableSet { return TableSet{^s.low, s.high, !s.inverted} }

func (s TableSet) Union(t TableSet) TableSet {
	u := TableSet{low: s.low | t.low, inverted: s.inverted || t.inverted}
	if len(s.high)+len(t.high) > 0 {
		u.high = mergeHigh(s, t)
	}
	return u
}

// mergeHigh returns the field `high` of the union of two sets.
func mergeHigh(s, t TableSet) string {
	merged := make([]byte, 0, 128)
	for a, b := s.high, t.high; a != "" || b != ""; {
		inA := a != "" && (b == "" || a[:2] <= b[:2])
		inB := b != "" && (a == "" || b[:2] <= a[:2])
		var number string
		if inA {
			number, a = a[:2], a[2:]
		}
		if inB {
			number, b = b[:2], b[2:]
		}
		if member := inA != s.inverted || inB != t.inverted; member != (s.inverted || t.inverted) {
			merged = append(merged, number...)
		}
	}
	return string(merged)
}

// Without returns s minus the tables of t.
func (s TableSet) Without(t TableSet) TableSet { return s.Complement().Union(t).Complement() }

// Intersection returns the tables that are in both sets.
func (s TableSet) Intersection(t TableSet) TableSet { return s.Without(t.Complement()) }

// SubsetOf reports whether every table of s is in t.
func (s TableSet) SubsetOf(t TableSet) bool { return s.low&^t.low == 0 && s.Without(t).Empty() }

// Intersects reports whether s and t have a table in common.
func (s TableSet) Intersects(t TableSet) bool { return !s.SubsetOf(t.Complement()) }
