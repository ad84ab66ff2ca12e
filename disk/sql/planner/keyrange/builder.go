package keyrange

import (
	"bytes"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Range is a section of an index. Its fields mean the same as those of disk.Scan.
type Range struct {
	Low, High         [][]byte
	LowOpen, HighOpen bool
	Point             bool // Low and High are equal
}

const (
	// rangesMax limits the number of ranges in the cross product of value lists on several key parts. Above the limit,
	// fewer parts are used.
	rangesMax = 1 << 16
	// subqueryValuesMax bounds the values of an IN subquery that become ranges. With more, the column is unrestricted.
	subqueryValuesMax = 1 << 17
	// retainedMax bounds the intervals and ranges for which Trim keeps memory.
	retainedMax = 256
)

// A Builder evaluates Keys. The zero value is ready for use.
type Builder struct {
	// Known reports whether a value can be evaluated now. A comparison with an unknown value does not restrict the
	// ranges. If Known is nil, all values are evaluated and subqueries are run.
	Known func(eval.Expression) bool
	// WarnsOfText raises the warning of a comparison between a number and a parameter such as 'x', even if no row is read.
	WarnsOfText bool

	ctx       *eval.Context
	key       *Key
	first     int // the first part that Key.Range restricts
	work      int
	stack     []interval // sets under construction
	intervals []interval // backing memory for sets
	memory    []byte     // for values
	prefix    [][]byte   // the values of the parts before the current one
	bounds    [][]byte   // backing memory for ranges
	ranges    []Range
}

// Build returns the ranges of a key for the current rows and parameters. They are valid until the next call.
func (b *Builder) Build(ctx *eval.Context, k *Key) []Range {
	b.ctx, b.key, b.first, b.work = ctx, k, len(k.Equal), 0
	b.intervals, b.memory, b.prefix, b.bounds, b.ranges = b.intervals[:0], b.memory[:0], b.prefix[:0], b.bounds[:0], b.ranges[:0]
	for i := range k.Equal {
		c := &k.Equal[i]
		v, known := b.evaluate(&k.Parts[i], c)
		if known && v.IsNull() {
			if c.Op != NullSafeEqual || !k.Parts[i].Definition.Nullable() {
				return nil
			}
			b.prefix = append(b.prefix, nil)
			continue
		}
		stored, fit := []byte(nil), unknown
		if known {
			stored, fit = b.encode(&k.Parts[i], &v, c.Value.Type())
		}
		switch fit {
		case outOfRange, unequal:
			return nil
		case unknown:
			b.addRange(nil, nil)
			return b.checkPoints()
		}
		b.prefix = append(b.prefix, stored)
	}
	var s set
	if k.Range != nil {
		s = b.setOf(k.Range)
	}
	depth := len(k.Parts)
	for depth > b.first+1 && b.countRanges(b.first, depth, s) > max(rangesMax, len(s)) {
		depth--
	}
	b.addRanges(depth, s)
	return b.checkPoints()
}

// checkPoints returns the ranges if each is an equality on at least the first Key.Points parts, as an unordered index
// requires. Otherwise it returns one range for the whole index.
func (b *Builder) checkPoints() []Range {
	for i := 0; b.key.Points > 0 && i < len(b.ranges); i++ {
		if r := &b.ranges[i]; !r.Point || len(r.Low) < b.key.Points {
			return append(b.ranges[:0], Range{})
		}
	}
	return b.ranges
}

// Trim drops the memory that a large condition needed, so that a cached plan does not keep it.
func (b *Builder) Trim() {
	const memoryMax = 16 << 10
	if b.ctx = nil; cap(b.intervals) > retainedMax || cap(b.stack) > retainedMax || cap(b.ranges) > retainedMax || cap(b.memory) > memoryMax {
		*b = Builder{Known: b.Known}
	}
}

func (b *Builder) evaluate(p *Part, c *Condition) (v values.Value, known bool) {
	if b.Known != nil && !b.Known(c.Value) {
		return v, false
	}
	v = c.Value.Eval(b.ctx)
	if b.WarnsOfText && v.Kind == values.String && p.Definition.Type.IsInteger() && !values.IsNumeric(v.Bytes()) && eval.IsInvariant(c.Value) {
		b.ctx.EvalDouble(c.Value)
	}
	return v, true
}

// encode is like Part.encode, but writes to the builder's memory.
func (b *Builder) encode(p *Part, v *values.Value, t *values.Type) ([]byte, fit) {
	if s := b.ctx.Session; s.Personality.RoundsFractions() && hasDate(p.Definition.Type) {
		if *v = v.ResolveOffset(s.Zone); v.Kind == values.Time {
			return nil, unknown
		}
	}
	if isReadPadded(p.Definition, b.ctx.Session) {
		return nil, unknown
	}
	const reserve, chunkMax = 32, 64 << 10
	if cap(b.memory)-len(b.memory) < reserve+len(v.Bytes()) {
		b.memory = make([]byte, 0, max(min(2*cap(b.memory), chunkMax), 2*reserve+len(v.Bytes())))
	}
	stored, fit := p.encode(b.memory[len(b.memory):], v, t, b.ctx.Session.Zone)
	b.memory = b.memory[:min(len(b.memory)+len(stored), cap(b.memory))]
	return slices.Clip(stored), fit
}

// setOf evaluates a condition to a set of values of the key part b.first.
func (b *Builder) setOf(c *Condition) set {
	switch c.Op {
	case And:
		return b.intersectAll(c.Items)
	case Or:
		mark := len(b.stack)
		for i := range c.Items {
			s := b.setOf(&c.Items[i])
			if s == nil {
				b.stack = b.stack[:mark]
				return nil
			}
			b.stack = append(b.stack, s...)
		}
		return b.unite(b.first, mark)
	}
	for part := b.first; part < len(b.key.Parts); part++ {
		if b.key.Parts[part].Column != c.Column {
			continue
		}
		s := b.comparisonSet(part, c)
		for ; part > b.first && len(s) > 0; part-- {
			b.stack = append(b.stack, interval{lowest, highest, s})
			s = b.finish(len(b.stack) - 1)
		}
		return s
	}
	return nil
}

// intersectAll intersects the conditions by divide and conquer, so that a long NOT IN list takes n log n steps.
func (b *Builder) intersectAll(items []Condition) set {
	if len(items) == 1 {
		return b.setOf(&items[0])
	}
	left := b.intersectAll(items[:len(items)/2])
	return b.intersect(b.first, left, b.intersectAll(items[len(items)/2:]))
}

// comparisonSet returns the values of a key part that satisfy a comparison.
func (b *Builder) comparisonSet(part int, c *Condition) set {
	p, mark := &b.key.Parts[part], len(b.stack)
	switch c.Op {
	case NotNull:
		b.stack = append(b.stack, interval{low: aboveNull, high: highest})
		return b.finish(mark)
	case InSubquery:
		return b.subquerySet(part, c.Subquery)
	}
	v, known := b.evaluate(p, c)
	if !known || !b.pushComparison(p, c.Op, &v, c.Value.Type(), p.uneven && !c.OfLike) {
		return nil
	}
	return b.finish(mark)
}

// invalidEnum is what an ENUM stores for a value that is not a member. Like an empty member, it equals the empty string.
var invalidEnum [2]byte

// pushComparison pushes the intervals of "column op v". It returns false if it cannot tell which values match.
func (b *Builder) pushComparison(p *Part, op Op, v *values.Value, t *values.Type, uneven bool) bool {
	if v.IsNull() {
		if op == NullSafeEqual && p.Definition.Nullable() {
			b.stack = append(b.stack, interval{low: lowest, high: aboveNull})
		}
		return true
	}
	stored, fit := b.encode(p, v, t)
	if uneven && fit == nearest && op >= Less {
		var ok bool
		if stored, ok = b.widen(p, stored, op <= LessOrEqual); !ok {
			fit = unordered
		}
	}
	below, above := cut{stored, before}, cut{stored, after}
	one := interval{low: aboveNull, high: highest}
	switch {
	case fit == unknown:
		return false
	case op == Equal || op == NullSafeEqual:
		if fit == outOfRange || fit == unequal {
			return true
		}
		if p.Definition.Type == disk.TypeEnum && len(bytes.TrimRight(v.Bytes(), " ")) == 0 {
			if invalid := invalidEnum[:len(stored)]; !bytes.Equal(stored, invalid) {
				b.stack = append(b.stack, interval{low: cut{invalid, before}, high: cut{invalid, after}})
			}
		}
		one.low, one.high = below, above
	case fit > outOfRange:
	case op == Less && fit == exact:
		one.high = below
	case op == Less || op == LessOrEqual:
		one.high = above
	case op == Greater && fit == exact:
		one.low = above
	case op == Greater || op == GreaterOrEqual:
		one.low = below
	case fit == exact: // <>
		b.stack = append(b.stack, interval{low: aboveNull, high: below})
		one.low = above
	}
	b.stack = append(b.stack, one)
	return true
}

// subquerySet runs an uncorrelated subquery and returns its values as a set.
func (b *Builder) subquerySet(part int, q eval.Subquery) set {
	if b.Known != nil {
		return nil
	}
	mark, t, complete := len(b.stack), q.Types()[0], true
	q.Run(b.ctx, func(row []values.Value) bool {
		v := row[0]
		complete = b.pushComparison(&b.key.Parts[part], Equal, &v, t, false) && len(b.stack)-mark <= subqueryValuesMax
		return complete
	})
	if !complete {
		b.stack = b.stack[:mark]
		return nil
	}
	return b.unite(part, mark)
}

// countRanges counts the ranges that addRanges would add. It stops soon after the count exceeds rangesMax.
func (b *Builder) countRanges(part, depth int, s set) (n int) {
	if s == nil || part == depth {
		return 1
	}
	for i := range s {
		if n > rangesMax || !b.key.Parts[part].isPoint(&s[i]) {
			n++
		} else {
			n += b.countRanges(part+1, depth, s[i].next)
		}
	}
	return n
}

// addRanges adds the ranges for s, a set of values of the key part after b.prefix. It uses at most `depth` key parts.
func (b *Builder) addRanges(depth int, s set) {
	part := len(b.prefix)
	if s == nil || part == depth {
		b.addRange(nil, nil)
		return
	}
	p := &b.key.Parts[part]
	for i := range s {
		v := &s[i]
		if p.isPoint(v) {
			b.prefix = append(b.prefix, v.low.value)
			b.addRanges(depth, v.next)
			b.prefix = b.prefix[:part]
			continue
		}
		low, high := &v.low, &v.high
		if low.value == nil && (low.side == before || !p.Definition.Nullable()) {
			low = nil
		}
		if high.side == top {
			high = nil
		}
		b.addRange(low, high)
	}
}

// addRange adds the range between two cuts of the key part after b.prefix. A nil cut means unbounded.
func (b *Builder) addRange(low, high *cut) {
	r := Range{Low: b.bound(low), LowOpen: low != nil && low.side == after, HighOpen: high != nil && high.side == before}
	if r.High, r.Point = r.Low, low == nil && high == nil; !r.Point {
		r.High = b.bound(high)
	}
	b.ranges = append(b.ranges, r)
}

func (b *Builder) bound(last *cut) [][]byte {
	at := len(b.bounds)
	if b.bounds = append(b.bounds, b.prefix...); last != nil {
		b.bounds = append(b.bounds, last.value)
	}
	if len(b.bounds) == at {
		return nil
	}
	return slices.Clip(b.bounds[at:])
}
