package planner

import (
	"math/bits"
	"testing"
)

// TestTableSet checks TableSet against bit masks, for every subset of a few numbers and for its complement.
func TestTableSet(t *testing.T) {
	numbers := []int{256, 0, tablesMax - 1, 63, 64, 255}
	const others, all = 1 << 6, 1<<7 - 1 // the bit `others` stands for every number that is not listed
	var sets [all + 1]TableSet
	for mask := range others {
		for i, n := range numbers {
			if mask>>i&1 != 0 {
				sets[mask].Add(n)
			}
		}
		sets[all^mask] = sets[mask].Complement()
		if got := sets[mask].Count(); got != bits.OnesCount(uint(mask)) {
			t.Fatalf("set %b counts %d tables", mask, got)
		}
	}
	for a, s := range sets {
		for i, n := range append(numbers, 300) {
			if s.Has(n) != (a>>i&1 != 0) {
				t.Fatalf("set %b: Has(%d) is %v", a, n, s.Has(n))
			}
		}
		for b, other := range sets {
			if s.Union(other) != sets[a|b] || s.Without(other) != sets[a&^b] || s.Intersection(other) != sets[a&b] ||
				s.SubsetOf(other) != (a&^b == 0) || s.Intersects(other) != (a&b != 0) {
				t.Fatalf("an operation on the sets %b and %b is wrong", a, b)
			}
		}
	}
}
