package command

import (
	"slices"
	"sort"
)

// insertedMax is the largest n for which SortFirst uses an insertion sort.
const insertedMax = 64

// SortFirst returns the n smallest items, sorted stably. If n is small, that is faster than sorting all items. It
// overwrites the slice `items`.
func SortFirst[T any](items []T, n int, compare func(a, b *T) int) []T {
	if n >= len(items) || n > insertedMax {
		order := make([]int, len(items))
		for i := range order {
			order[i] = i
		}
		slices.SortFunc(order, func(i, j int) int {
			if c := compare(&items[i], &items[j]); c != 0 {
				return c
			}
			return i - j
		})
		sorted := make([]T, min(n, len(items)))
		for i := range sorted {
			sorted[i] = items[order[i]]
		}
		return sorted
	}
	for i := 1; i < len(items) && n > 0; i++ {
		kept := min(i, n)
		if compare(&items[i], &items[kept-1]) >= 0 {
			continue
		}
		item, at := items[i], sort.Search(kept, func(j int) bool { return compare(&items[i], &items[j]) < 0 })
		copy(items[at+1:min(i+1, n)], items[at:])
		items[at] = item
	}
	return items[:n]
}
