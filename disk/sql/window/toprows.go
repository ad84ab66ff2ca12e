package window

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/eval"
)

// LimitRank lets the last pass omit the rows in which a function exceeds a bound. It returns false unless the function
// is one of its ranks.
func (p *Pass) LimitRank(f *Function, bound eval.Expression) bool {
	ok := f.isRank() && slices.Contains(p.Functions, f)
	if ok {
		p.ranked, p.RankMax = f, bound
	}
	return ok
}

// isRank reports whether a result depends only on the earlier rows, and never falls within a partition.
func (f *Function) isRank() bool {
	return f.Name == "row_number" || f.Name == "rank" || f.Name == "dense_rank"
}

// limitRank evaluates the bound of LimitRank.
func (s *stage) limitRank(memory int) {
	bound := s.RankMax.Eval(s.ctx)
	s.rank, s.rankMax = s.newResult(s.ranked, 0), bound.Double()
	if s.Sorts && s.rankMax >= 1 && s.rankMax <= topRowsMax && s.ranked.Name != "dense_rank" &&
		!slices.ContainsFunc(s.Functions, func(f *Function) bool { return !f.isRank() }) {
		s.top = &topRows{count: int(s.rankMax), partitionKeys: s.partitionKeys, order: s.order[s.partitionKeys:], memory: memory, best: map[string]*[][]byte{}}
	}
}

func (s *stage) exceedsRank() bool {
	if s.rank == nil {
		return false
	}
	v := s.rank()
	return float64(v.Uint64()) > s.rankMax
}

// topRowsMax limits the keys that topRows keeps for a partition, because it inserts them into a sorted slice.
const topRowsMax = 128

// topRows keeps a row out of the sort once enough rows of its partition are known to precede it. It tells partitions
// apart by their bytes, and learns nothing more when its memory is used up. Both only make it admit more rows.
type topRows struct {
	count, partitionKeys int
	order                []func(a, b []byte) int
	best                 map[string]*[][]byte // the lowest ORDER BY keys of each partition, in order
	memory               int                  // bytes left
}

// admits takes the key fields of a record, and reports whether the row may be among the first of its partition.
func (t *topRows) admits(fields []byte) bool {
	const partitionBytes, keyBytes = 64, 48 // without their contents
	keys := fields
	for range t.partitionKeys {
		_, keys = cutField(keys)
	}
	partition := fields[:len(fields)-len(keys)]
	best := t.best[string(partition)]
	switch {
	case best != nil && len(*best) == t.count && t.compare(keys, (*best)[t.count-1]) > 0:
		return false
	case t.memory < len(fields):
		return true
	case best == nil:
		best = new([][]byte)
		t.best[string(partition)], t.memory = best, t.memory-partitionBytes-len(partition)
	}
	var room []byte
	if len(*best) == t.count {
		room, *best = (*best)[t.count-1], (*best)[:t.count-1]
		t.memory += keyBytes + cap(room)
	}
	at, _ := slices.BinarySearchFunc(*best, keys, t.compare)
	room = append(room[:0], keys...)
	*best, t.memory = slices.Insert(*best, at, room), t.memory-keyBytes-cap(room)
	return true
}

func (t *topRows) compare(a, b []byte) int {
	for _, order := range t.order {
		var x, y []byte
		x, a = cutField(a)
		y, b = cutField(b)
		if c := order(x, y); c != 0 {
			return c
		}
	}
	return 0
}
