package keyrange

import (
	"cmp"
	"slices"
)

// A cut is a position between two values of a key part: just before or just after one value, or above all values.
type cut struct {
	value []byte // nil is NULL
	side  side
}

type side int8

const (
	before side = iota
	after
	top
)

var lowest, aboveNull, highest = cut{nil, before}, cut{nil, after}, cut{nil, top}

// An interval holds the values between two cuts. The field `next` restricts the following key part for those values.
type interval struct {
	low, high cut
	next      set
}

// A set is a sorted list of disjoint intervals. A nil set allows everything, and an empty set allows nothing.
type set []interval

var nothing = set{}

func (s set) isEmpty() bool { return s != nil && len(s) == 0 }

const (
	// workMax bounds the intervals that AND and OR create for later key parts. Beyond it those parts stay unrestricted.
	workMax = 1 << 18
	// splitMax limits how many overlapping intervals are split at each other's ends. If there are more, they are merged
	// into one.
	splitMax = 64
)

func (p *Part) compareCuts(a, b *cut) int {
	switch {
	case a.side == top || b.side == top:
		return cmp.Compare(a.side/top, b.side/top)
	case a.value == nil && b.value != nil:
		return -1
	case a.value != nil && b.value == nil:
		return 1
	case a.value != nil:
		if order := p.compare(a.value, b.value); order != 0 {
			return order
		}
	}
	return cmp.Compare(a.side, b.side)
}

// isPoint reports whether an interval holds a single value.
func (p *Part) isPoint(v *interval) bool {
	return v.low.side == before && v.high.side == after && p.compareCuts(&cut{v.low.value, after}, &v.high) == 0
}

// finish moves the intervals that were pushed since `mark` into a set.
func (b *Builder) finish(mark int) set {
	pushed := b.stack[mark:]
	b.stack = b.stack[:mark]
	if len(pushed) == 0 {
		return nothing
	}
	if cap(b.intervals)-len(b.intervals) < len(pushed) {
		b.intervals = make([]interval, 0, max(len(pushed), min(2*cap(b.intervals), retainedMax), 4))
	}
	at := len(b.intervals)
	b.intervals = append(b.intervals, pushed...)
	return slices.Clip(b.intervals[at:])
}

// intersect returns the intersection of two sets of a key part.
func (b *Builder) intersect(part int, x, y set) set {
	switch {
	case x == nil || y.isEmpty():
		return y
	case y == nil || x.isEmpty():
		return x
	}
	if part > b.first {
		if b.work += len(x) + len(y); b.work > workMax {
			return x
		}
	}
	p, mark := &b.key.Parts[part], len(b.stack)
	for len(x) > 0 && len(y) > 0 {
		common := interval{low: x[0].low, high: x[0].high}
		if p.compareCuts(&y[0].low, &common.low) > 0 {
			common.low = y[0].low
		}
		order := p.compareCuts(&x[0].high, &y[0].high)
		if order > 0 {
			common.high = y[0].high
		}
		if p.compareCuts(&common.low, &common.high) < 0 {
			if common.next = b.intersect(part+1, x[0].next, y[0].next); !common.next.isEmpty() {
				b.stack = append(b.stack, common)
			}
		}
		if order <= 0 {
			x = x[1:]
		}
		if order >= 0 {
			y = y[1:]
		}
	}
	return b.finish(mark)
}

// unite returns the union of the intervals that were pushed since `mark`. They need not be sorted.
func (b *Builder) unite(part, mark int) set {
	p, all := &b.key.Parts[part], b.finish(mark)
	slices.SortFunc(all, func(x, y interval) int { return p.compareCuts(&x.low, &y.low) })
	for len(all) > 0 {
		n, merged, same, plain := 1, all[0], true, all[0].next == nil
		for ; n < len(all) && p.compareCuts(&all[n].low, &merged.high) < 0; n++ {
			order := p.compareCuts(&all[n].high, &merged.high)
			same = same && order == 0 && p.compareCuts(&all[n].low, &merged.low) == 0
			plain = plain && all[n].next == nil
			if order > 0 {
				merged.high = all[n].high
			}
		}
		switch {
		case n == 1 || plain:
			b.push(p, mark, merged)
		case same:
			merged.next = b.uniteNext(part, all[:n], &merged)
			b.push(p, mark, merged)
		case n <= splitMax:
			b.split(part, mark, all[:n], merged.high)
		default:
			merged.next = nil
			b.push(p, mark, merged)
		}
		all = all[n:]
	}
	return b.finish(mark)
}

// push appends an interval to the set that began at `mark`, and merges it with an adjacent interval.
func (b *Builder) push(p *Part, mark int, v interval) {
	if len(b.stack) > mark {
		if last := &b.stack[len(b.stack)-1]; last.next == nil && v.next == nil && p.compareCuts(&last.high, &v.low) == 0 {
			last.high = v.high
			return
		}
	}
	b.stack = append(b.stack, v)
}

// split cuts overlapping intervals at each of their ends, and pushes the pieces.
func (b *Builder) split(part, mark int, overlapping set, end cut) {
	p := &b.key.Parts[part]
	for from := overlapping[0].low; p.compareCuts(&from, &end) < 0; {
		piece := interval{low: from, high: end}
		for i := range overlapping {
			for _, c := range [...]*cut{&overlapping[i].low, &overlapping[i].high} {
				if p.compareCuts(c, &from) > 0 && p.compareCuts(c, &piece.high) < 0 {
					piece.high = *c
				}
			}
		}
		piece.next = b.uniteNext(part, overlapping, &piece)
		b.push(p, mark, piece)
		from = piece.high
	}
}

// uniteNext returns the union of the next-part sets of all intervals that contain `piece`.
func (b *Builder) uniteNext(part int, intervals set, piece *interval) set {
	p, mark := &b.key.Parts[part], len(b.stack)
	for i := range intervals {
		v := &intervals[i]
		if p.compareCuts(&v.low, &piece.low) > 0 || p.compareCuts(&v.high, &piece.high) < 0 {
			continue
		}
		if b.work += len(v.next); v.next == nil || b.work > workMax {
			b.stack = b.stack[:mark]
			return nil
		}
		b.stack = append(b.stack, v.next...)
	}
	return b.unite(part+1, mark)
}
