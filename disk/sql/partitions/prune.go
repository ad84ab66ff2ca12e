package partitions

import (
	"math"
	"regexp"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner/keyrange"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A pruner is the planner.Partitioner of a table.
type pruner struct {
	*Router
	// keys holds two column lists: the columns of both partitioning levels together, and those of the subpartitions
	// alone.
	keys [][]int
}

// oldKeyHash matches a definition that asks for the KEY function of MySQL 5.1.
var oldKeyHash = regexp.MustCompile(`(?i)ALGORITHM\s*=\s*1\b`)

// newKeyHashVersion is the first release of MySQL that has the same KEY function as the Router.
const newKeyHashVersion = 50503

// newPruner returns a table's pruner. It returns nil if existing rows may be in different partitions from those that
// the Router computes.
func newPruner(d *Definition, r *Router) *pruner {
	if d.sessionDependent {
		return nil
	}
	p := &pruner{Router: r}
	var both []int
	for _, s := range []*scheme{r.main, r.sub} {
		if s == nil || !p.canPrune(s) {
			continue
		}
		var own []int
		for _, c := range s.columns {
			if !slices.Contains(own, c) {
				own = append(own, c)
			}
			if !slices.Contains(both, c) {
				both = append(both, c)
			}
		}
		if s.prunable = true; p.keys == nil {
			p.keys = [][]int{own}
		} else if p.keys[0] = both; own[0] != both[0] {
			p.keys = append(p.keys, own)
		}
	}
	return p
}

// canPrune reports whether equal values are always in the same partition of a level, no matter whether they were placed
// by MySQL, by an earlier release or by the Router.
func (p *pruner) canPrune(s *scheme) bool {
	if s.Kind == ast.ByKey && (p.table.Version < newKeyHashVersion || oldKeyHash.Match(p.table.Partitions) || s.hashesPrefix || s.reordered && !p.table.NewerKeyHash) {
		return false
	}
	return !slices.ContainsFunc(s.columns, func(at int) bool {
		switch c := &p.table.Columns[at]; c.Type {
		case disk.TypeFloat, disk.TypeDouble, disk.TypeEnum, disk.TypeSet, disk.TypeBit:
			return true
		case disk.TypeYear:
			return c.Length == 2
		default:
			return c.Type.IsString() && (s.function != nil || c.IsText() && !collation.Ordered(c.Collation))
		}
	})
}

// findsRow reports whether the Router is certain to compute the right partition for an existing row with these values.
// p may be nil.
func (p *pruner) findsRow(row [][]byte) bool {
	finds := func(s *scheme) bool { return s == nil || s.prunable && !p.hasPartialDate(s, row) }
	return p != nil && finds(p.main) && finds(p.sub)
}

func (p *pruner) PruningKeys() [][]int { return p.keys }

func (p *pruner) PartitionCount() int { return p.main.parts * p.subpartitions() }

func (p *pruner) subpartitions() int {
	if p.sub == nil {
		return 1
	}
	return p.sub.parts
}

// A box describes the rows within a keyrange.Range: some columns have one value each, and the next column is between
// two bounds.
type box struct {
	row               [][]byte // a row of the table with those values
	fixed             []int    // the columns that have a single value
	column            int      // the column with the bounds, or -1
	low, high         [][]byte // bounds of that column; each has one element, or is empty if unbounded
	lowOpen, highOpen bool
}

func (p *pruner) newBox(columns []int, r *keyrange.Range) box {
	b, longer := box{row: make([][]byte, len(p.table.Columns)), column: -1}, r.Low
	if len(r.High) > len(longer) {
		longer = r.High
	}
	n := len(longer)
	if !r.Point && n > 0 {
		n--
		b.column, b.low, b.high, b.lowOpen, b.highOpen = columns[n], r.Low[n:], r.High[n:], r.LowOpen, r.HighOpen
	}
	b.fixed = columns[:n]
	for i, c := range b.fixed {
		b.row[c] = longer[i]
	}
	return b
}

func (p *pruner) MarkPartitions(marked []bool, key int, r *keyrange.Range, mode eval.Mode) {
	ctx := p.acquireContext()
	defer p.contexts.Put(ctx)
	b := p.newBox(p.keys[key], r)
	subs := []bool{true}
	if p.sub != nil {
		subs = p.matching(ctx, p.sub, &b, mode)
	}
	for i, matches := range p.matching(ctx, p.main, &b, mode) {
		for j := 0; matches && j < len(subs); j++ {
			marked[i*len(subs)+j] = marked[i*len(subs)+j] || subs[j]
		}
	}
}

// The method `matching` returns which partitions of one level can hold a row of a box.
func (p *pruner) matching(ctx *eval.Context, s *scheme, b *box, mode eval.Mode) []bool {
	found := make([]bool, s.parts)
	free := slices.DeleteFunc(slices.Clone(s.columns), func(c int) bool { return slices.Contains(b.fixed, c) })
	onlyBounded := !slices.ContainsFunc(free, func(c int) bool { return c != b.column })
	switch {
	case !s.prunable:
	case len(free) == 0:
		if !p.hasPartialDate(s, b.row) && p.markRow(ctx, s, b.row, found) {
			return found
		}
	case s.function == nil && s.Kind != ast.ByKey:
		p.markByColumns(s, b, found)
		return found
	case onlyBounded && (p.markByFunction(ctx, s, b, mode, found) || p.markEachValue(ctx, s, b, found)):
		return found
	}
	for i := range found {
		found[i] = true
	}
	return found
}

// mayMisplace reports whether a partitioning level applies a non-monotonic function to a date column. For a date with a
// zero month or day, MySQL may have computed another value.
func (p *pruner) mayMisplace(s *scheme, column int) bool {
	c := &p.table.Columns[column]
	return s.function != nil && (c.Type == disk.TypeDate || c.Type.WholeSeconds() == disk.TypeDateTime) && resolutionOf(s.Expr, c) == notMonotonic
}

// hasPartialDate reports whether a row has a date that MySQL may have placed in another partition.
func (p *pruner) hasPartialDate(s *scheme, row [][]byte) bool {
	return slices.ContainsFunc(s.columns, func(at int) bool {
		if row[at] == nil || !p.mayMisplace(s, at) {
			return false
		}
		v := p.valueOf(at, row[at])
		m := v.AsTemporal()
		return m.Month == 0 || m.Day == 0
	})
}

// markRow marks the partition of a row, if it has one. It reports false if the partitioning function fails.
func (p *pruner) markRow(ctx *eval.Context, s *scheme, row [][]byte, found []bool) bool {
	p.setRow(ctx, row)
	ctx.Err = nil
	if part, err := p.locateIn(ctx, s, row); err == nil {
		found[part] = true
	}
	return ctx.Err == nil
}

// enumeratedMax bounds the values of a range that are tried one by one.
const enumeratedMax = 1024

// markEachValue marks the partitions of all values in a short range of integers.
func (p *pruner) markEachValue(ctx *eval.Context, s *scheme, b *box, found []bool) bool {
	c := &p.table.Columns[b.column]
	if !c.Type.IsInteger() || c.Type == disk.TypeYear || len(b.low) == 0 || len(b.high) == 0 || b.low[0] == nil || b.high[0] == nil {
		return false
	}
	low, high := p.valueOf(b.column, b.low[0]), p.valueOf(b.column, b.high[0])
	span := high.Uint() - low.Uint() // also correct for signed values
	if span >= enumeratedMax {
		return false
	}
	row := slices.Clone(b.row)
	for i := uint64(0); i <= span && slices.Contains(found, false); i++ {
		if i == 0 && b.lowOpen || i == span && b.highOpen {
			continue
		}
		v := values.OfInteger(low.Uint()+i, c.Unsigned())
		stored, _, err := values.Store(nil, &v, &values.Type{Column: disk.TypeLongLong, Unsigned: c.Unsigned()}, c, p.form, values.StoreOptions{})
		if row[b.column] = stored; err != nil || !p.markRow(ctx, s, row, found) {
			return false
		}
	}
	return true
}

func (p *pruner) valueOf(column int, stored []byte) values.Value {
	return values.FromColumn(&p.table.Columns[column], p.form, stored, p.session.Zone)
}

// An end is one bound of an interval. It holds the leading values that RANGE or LIST compares. An end without values
// means unbounded.
type end struct {
	values []values.Value
	open   bool
}

// markByColumns marks the partitions of RANGE COLUMNS or LIST COLUMNS.
func (p *pruner) markByColumns(s *scheme, b *box, found []bool) {
	var low, high end
	for _, c := range s.columns {
		if slices.Contains(b.fixed, c) {
			low.values, high.values = append(low.values, p.valueOf(c, b.row[c])), append(high.values, p.valueOf(c, b.row[c]))
			continue
		}
		if c == b.column && len(b.low) > 0 {
			low = end{append(low.values, p.valueOf(c, b.low[0])), b.lowOpen}
		}
		if c == b.column && len(b.high) > 0 {
			high = end{append(high.values, p.valueOf(c, b.high[0])), b.highOpen}
		}
		break
	}
	p.markBetween(s, low, high, found)
}

// markBetween marks the partitions of RANGE or LIST that have values between two ends.
func (p *pruner) markBetween(s *scheme, low, high end, found []bool) {
	isAboveHigh := func(b *bound) bool {
		order := p.compare(s, high.values, b)
		return order < 0 || order == 0 && high.open
	}
	for i := range s.bounds {
		b := &s.bounds[i]
		order := p.compare(s, low.values, b)
		if s.Kind == ast.ByList {
			found[b.part] = found[b.part] || (order < 0 || order == 0 && !low.open) && !isAboveHigh(b)
		} else if order < 0 || order == 0 && !low.open && len(low.values) < len(b.values) { // b itself belongs to the next partition
			found[b.part] = found[b.part] || i == 0 || !isAboveHigh(&s.bounds[i-1])
		}
	}
}

// A resolution is the unit that a monotonic partitioning function counts.
type resolution uint8

const (
	notMonotonic resolution = iota
	integers                // the column itself, or the UNIX_TIMESTAMP of whole seconds
	seconds
	days
	years
)

// resolutionOf returns the resolution of a partitioning function that reads a single column.
func resolutionOf(function ast.Expr, c *disk.Column) resolution {
	switch e := function.(type) {
	case *ast.Column:
		if c.Type.IsInteger() {
			return integers
		}
	case *ast.Call:
		if len(e.Args) != 1 {
			break
		}
		if _, plain := e.Args[0].(*ast.Column); !plain {
			break
		}
		if c.Type == disk.TypeTimestamp && e.Name == "unix_timestamp" {
			return integers
		}
		if c.Type == disk.TypeDate || c.Type.WholeSeconds() == disk.TypeDateTime {
			return map[string]resolution{"to_seconds": seconds, "to_days": days, "year": years}[e.Name]
		}
	}
	return notMonotonic
}

// markByFunction marks the matching RANGE or LIST partitions when the partitioning function is monotonic in the bounded
// column. Like MySQL, it assumes that a year begins on January 1 and that a month ends on its last day. If the session
// allows invalid dates, it also covers dates such as February 30.
func (p *pruner) markByFunction(ctx *eval.Context, s *scheme, b *box, mode eval.Mode, found []bool) bool {
	if s.function == nil || s.Kind == ast.ByHash {
		return false
	}
	unit := resolutionOf(s.Expr, &p.table.Columns[b.column])
	if unit == notMonotonic || unit != integers && mode&eval.ModeInvalidDates != 0 {
		return false
	}
	low, high := p.mapBound(ctx, s, b.column, b.low, b.lowOpen, unit, false), p.mapBound(ctx, s, b.column, b.high, b.highOpen, unit, true)
	p.markBetween(s, low, high, found)
	if unit != integers && !p.withinOneMonth(b) { // the function is NULL for a date with a zero month or day
		null := end{values: []values.Value{{}}}
		p.markBetween(s, null, null, found)
	}
	return true
}

// mapBound applies a monotonic function to a bound of its column.
func (p *pruner) mapBound(ctx *eval.Context, s *scheme, column int, bound [][]byte, open bool, unit resolution, isHigh bool) end {
	if len(bound) == 0 {
		return end{}
	}
	if bound[0] == nil {
		return end{[]values.Value{{}}, open}
	}
	if unit != integers {
		v := p.valueOf(column, bound[0])
		m := v.AsTemporal()
		if !m.Valid(values.NoZeroDate) {
			return end{}
		}
		open = open && isEdge(&m, p.table.Columns[column].Type, unit, isHigh)
	}
	row := make([][]byte, len(p.table.Columns))
	row[column], ctx.Err = bound[0], nil
	p.setRow(ctx, row)
	v := s.function.Eval(ctx)
	switch {
	case ctx.Err != nil || v.Kind != values.Int && v.Kind != values.Uint:
		return end{}
	case open && !isHigh && v.Uint() != math.MaxInt64 && v.Uint() != math.MaxUint64: // so that "> 9" skips "LESS THAN (10)"
		v, open = values.OfInteger(v.Uint()+1, v.Kind == values.Uint), false
	}
	return end{[]values.Value{v}, open}
}

// isEdge reports whether a value is the first (or, if `first` is false, the last) that a column can hold within its
// second, day or year.
func isEdge(m *values.Temporal, column disk.Type, unit resolution, first bool) bool {
	if first {
		return m.Micros == 0 && (unit < days || !m.HasTime()) && (unit < years || m.Month == 1 && m.Day == 1)
	}
	lastOfDay := column == disk.TypeDate || m.Hour == 23 && m.Minute == 59 && m.Second == 59
	return !column.IsFractional() && (unit < days || lastOfDay) && (unit < years || m.Month == 12 && m.Day == 31)
}

// withinOneMonth reports whether both bounds of a box are valid dates of the same month.
func (p *pruner) withinOneMonth(b *box) bool {
	if len(b.low) == 0 || len(b.high) == 0 || b.low[0] == nil || b.high[0] == nil {
		return false
	}
	from, to := p.valueOf(b.column, b.low[0]), p.valueOf(b.column, b.high[0])
	low, high := from.AsTemporal(), to.AsTemporal()
	return low.Valid(values.NoZeroDate) && high.Valid(values.NoZeroDate) && low.Year == high.Year && low.Month == high.Month
}
