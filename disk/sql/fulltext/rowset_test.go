package fulltext

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestRowSetEqualsMap(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	var set rowSet
	model := map[int64]bool{}
	for _, percentAdded := range []int{90, 50, 0, 70} {
		for range 60 * chunkMax {
			if row := r.Int64N(5 * chunkMax); r.IntN(100) >= percentAdded {
				set.remove(row)
				delete(model, row)
			} else if set.add(row) == model[row] {
				t.Fatalf("add(%d) returns %t", row, model[row])
			} else {
				model[row] = true
			}
		}
		if set.count != len(model) || !slices.Equal(set.appendTo(nil), slices.Sorted(maps.Keys(model))) {
			t.Fatalf("the set has %d rows, and differs from the map with %d", set.count, len(model))
		}
		if slices.ContainsFunc(set.chunks, func(c []int64) bool { return len(c) == 0 || len(c) > chunkMax }) {
			t.Fatal("a chunk is empty or too long")
		}
	}
}
