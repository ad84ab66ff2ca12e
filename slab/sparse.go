package slab

import (
	"math/bits"
	"slices"
)

// One index holds the keys of all databases, whether or not they have an expiry. A search for the few keys of a small
// database, or for the few that volatile-* may evict, would have to read all other keys too. The first such search of a
// shard therefore builds a sparseMap. Later searches use the map to skip the parts of the index that hold no such key.
//
//  1. If a counted key belongs to a map's class, the key's cell is set. shard.countKey sets the cell, and only a scan
//     of the whole cell clears it.
//  2. While shard.uncounted is set, maps are not used. The recount sets the cells again.

// keyClass is the number of an internal database, or expiringKeys.
type keyClass int32

const expiringKeys keyClass = -1

func (c keyClass) has(it Item) bool {
	if c == expiringKeys {
		return it.ExpiresAtMS() != 0
	}
	return it.DB() == uint16(c)
}

// sparseMap divides a shard's home bits into cells, and has one bit per cell. A cell covers about one bucket.
type sparseMap struct {
	class keyClass
	shift uint8 // home bits >> shift is the cell
	cells []uint64
}

const (
	// A class gets a map if it has less than 1/sparseShare of a shard's items, and loses the map when it reaches twice
	// that share.
	sparseShare = 8
	// sparseMapsMax bounds a shard's maps, which together take less than a byte for each item.
	sparseMapsMax = 17
	// sparseBucketsMin is the smallest index size at which a map pays off.
	sparseBucketsMin = 64
)

func (sh *shard) countOf(class keyClass) int64 {
	if class == expiringKeys {
		return sh.keys.expiring()
	}
	return sh.keys.of(uint16(class)).Keys
}

// sparseMapOf returns the map of a class, or nil if a plain scan is just as fast. The map is valid until the shard
// changes.
func (sh *shard) sparseMapOf(class keyClass) *sparseMap {
	x := &sh.index
	if sh.uncounted || x.cur.n < sparseBucketsMin || sh.countOf(class)*sparseShare >= int64(x.items) {
		return nil
	}
	i := slices.IndexFunc(sh.sparse, func(m sparseMap) bool { return m.class == class })
	if i < 0 {
		sh.sparse = slices.DeleteFunc(sh.sparse, func(m sparseMap) bool { return sh.countOf(m.class) == 0 })
		if len(sh.sparse) == sparseMapsMax {
			return nil
		}
		i, sh.sparse = len(sh.sparse), append(sh.sparse, sparseMap{class: class})
	}
	m := &sh.sparse[i]
	if cells := uint32(len(m.cells)) * 64; cells < x.cur.n/4 || cells > x.cur.n*4 { // the map is new, or was built for another index size
		cellBits := min(bits.Len32(x.cur.n)-1, homeBits)
		m.shift, m.cells = uint8(homeBits-cellBits), slices.Repeat([]uint64{1<<64 - 1}, 1<<cellBits/64)
	}
	return m
}

// markSparse sets the cells of an item that has been counted.
func (sh *shard) markSparse(it Item) {
	for i := len(sh.sparse) - 1; i >= 0; i-- {
		switch m := &sh.sparse[i]; {
		case !m.class.has(it):
		case sh.countOf(m.class)*sparseShare > 2*int64(sh.index.items):
			sh.sparse = slices.Delete(sh.sparse, i, i+1)
		default:
			cell := hash(sh.store.seed, it.DB(), it.Key()) >> homeShift >> m.shift
			m.cells[cell/64] |= 1 << (cell % 64)
		}
	}
}

// next returns the first set cell at or after cell, or the number of cells if there is none.
func (m *sparseMap) next(cell uint64) uint64 {
	for ; cell/64 < uint64(len(m.cells)); cell = cell/64*64 + 64 {
		if rest := m.cells[cell/64] >> (cell % 64); rest != 0 {
			return cell + uint64(bits.TrailingZeros64(rest))
		}
	}
	return uint64(len(m.cells)) * 64
}

// scanSparse visits the live items of the next set cell, starting at the home bits `first`. It returns the end of the
// cell.
func (sh *shard) scanSparse(m *sparseMap, first uint64, nowMS int64, f func(Item)) (end uint64) {
	cell := m.next(first >> m.shift)
	start := cell << m.shift
	if start == 1<<homeBits {
		return start
	}
	end = start + 1<<m.shift
	q := scanQuery{class: m.class, nowMS: nowMS}
	for at := max(first, start); at < end; {
		at, _ = sh.scanRange(&q, at, end, scanHomes, f)
	}
	if !q.found && first <= start {
		m.cells[cell/64] &^= 1 << (cell % 64)
	}
	return end
}
