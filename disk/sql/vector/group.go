package vector

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// groupsMax is how many groups a worker collects before it passes them on. The states of that many groups fit in the
// processor's cache.
const groupsMax = 8192

// A grouper computes partial aggregates. The first row of group i is row i of the worker's store.
type grouper struct {
	keys       []groupKey
	aggregates []*aggregate
	ordered    bool             // rows arrive in group order, so a row belongs to the last group or to a new one
	byKey      map[string]int32 // unused if ordered
	rows       []int64          // by group
	bytes      int              // held outside the store
	key, last  []byte           // encoded keys: the current row's and the previous row's
	lastGroup  int32
	groupOf    [disk.BatchRows]int32
}

// A groupKey is a stored column, or else a computed integer.
type groupKey struct {
	column   int
	computed numberKernel
	numbers  *numbers
}

// An aggregate holds the argument of one aggregate function, and its state for each group.
type aggregate struct {
	kind   expressions.PartialKind
	column int // of MIN and MAX
	scale  int

	// At most one of these computes the argument.
	number  numberKernel
	double  doubleKernel
	text    *text
	counted *storedColumn

	compare collation.Compare // of text
	numbers *numbers          // the argument in the current batch
	doubles *doubles
	states  []state
}

// A state is a partial aggregate.
type state struct {
	count int64 // of the rows with a value
	high  int64 // high and low form a 128-bit sum; low also holds the minimum or maximum of numbers
	low   uint64
	extra *extraState
}

type extraState struct {
	best    []byte    // the stored form of the minimum or maximum
	addends []float64 // the terms of a sum of doubles, or the minimum or maximum of doubles
}

// grouper compiles the keys and aggregates of a Grouping.
func (c *compiler) grouper(of *Grouping) *grouper {
	g := &grouper{ordered: of.Ordered || len(of.Keys) == 0, byKey: map[string]int32{}}
	ambiguous := false // keys with different bytes can compare equal
	for _, e := range of.Keys {
		if column := c.column(e); column != nil {
			t := column.Definition.Type
			ambiguous = ambiguous || t.IsString() || t.IsTimestamp() || t == disk.TypeOldDecimal || t == disk.TypeYear || e.Type().Class() == values.ClassDouble
			g.keys = append(g.keys, groupKey{column: column.Column})
		} else if x := c.exact(e); x != nil && e.Type().Class() == values.ClassInt {
			g.keys = append(g.keys, groupKey{computed: x.numberKernel})
		} else {
			return nil
		}
	}
	for _, function := range of.Aggregates {
		a := c.aggregate(function)
		// The executor merges groups with equal keys one after the other, which changes the order of their rows. That order
		// decides how doubles are rounded, and which of two equal strings is the minimum.
		if a == nil || ambiguous && !g.ordered && (a.double != nil || a.text != nil) {
			return nil
		}
		g.aggregates = append(g.aggregates, a)
	}
	return g
}

func (c *compiler) aggregate(function expressions.Aggregate) *aggregate {
	kind, argument := expressions.PartialKindOf(function)
	a := &aggregate{kind: kind}
	switch kind {
	case expressions.PartialCount:
		if argument == nil || c.isConstant(argument) && c.exactConstant(argument) != nil && !argument.Type().Nullable {
			return a
		}
		if column := c.column(argument); column != nil {
			a.counted = &storedColumn{number: column.Column}
		} else if x := c.exact(argument); x != nil && argument.Type().Nullable {
			a.number = x.numberKernel
		}
	case expressions.PartialExactSum:
		if x := c.exact(argument); x != nil && x.loss != lossAnywhere {
			a.number, a.scale = x.numberKernel, x.scale
		}
	case expressions.PartialDoubleSum:
		a.double = c.double(argument)
	case expressions.PartialMin, expressions.PartialMax:
		if column := c.column(argument); column != nil {
			c.compileMinMax(a, column)
		}
	}
	if a.number == nil && a.double == nil && a.text == nil && a.counted == nil {
		return nil
	}
	return a
}

func (c *compiler) compileMinMax(a *aggregate, column *eval.Column) {
	a.column = column.Column
	switch t := column.Type(); {
	case c.hasRepeatedHours(column):
	case t.IsTemporal():
		a.number = c.date(column, nil)
	case t.Class() == values.ClassDouble:
		a.double = c.double(column)
	case t.Class() == values.ClassString:
		a.text, a.compare = c.text(column), collation.Comparer(t.Collation)
	default:
		if x := c.exact(column); x != nil {
			a.number = x.numberKernel
		}
	}
}

func (g *grouper) reset() {
	clear(g.byKey)
	g.rows, g.bytes = g.rows[:0], 0
	for _, a := range g.aggregates {
		a.states = a.states[:0]
	}
}

// evaluate computes the keys and arguments for a batch. It changes no group, because a kernel may decline the batch.
func (g *grouper) evaluate(f *frame, rows selection) {
	for i := range g.keys {
		if k := &g.keys[i]; k.computed != nil {
			k.numbers = k.computed.eval(f, rows)
		}
	}
	for _, a := range g.aggregates {
		if a.number != nil {
			a.numbers = a.number.eval(f, rows)
		} else if a.double != nil {
			a.doubles = a.double.eval(f, rows)
		}
	}
}

// add adds evaluated rows to their groups. The callback `created` receives the first row of each new group.
func (g *grouper) add(f *frame, rows selection, created func(row uint8)) {
	for _, i := range rows {
		if len(g.keys) > 0 {
			g.key, g.last = g.appendKey(g.last[:0], f.batch, i), g.key
		}
		if len(g.rows) == 0 || len(g.keys) > 0 && !bytes.Equal(g.key, g.last) {
			g.findGroup(i, created)
		}
		g.groupOf[i] = g.lastGroup
		g.rows[g.lastGroup]++
	}
	for _, a := range g.aggregates {
		switch a.kind {
		case expressions.PartialCount:
			g.addCounts(a, f, rows)
		case expressions.PartialExactSum:
			g.addSums(a, rows)
		case expressions.PartialDoubleSum:
			g.addAddends(a, rows)
		default:
			g.addExtremes(a, f.batch, rows)
		}
	}
}

func (g *grouper) appendKey(key []byte, b *disk.Batch, row uint8) []byte {
	for i := range g.keys {
		k := &g.keys[i]
		if k.computed != nil {
			null := k.numbers.null != nil && k.numbers.null[row]
			key = binary.LittleEndian.AppendUint64(append(key, byte(truthOf(null))), uint64(k.numbers.values[row]))
		} else if value := b.Columns[k.column].Value(b.Data, row); value == nil {
			key = append(key, 0)
		} else {
			key = append(binary.AppendUvarint(key, uint64(len(value)+1)), value...)
		}
	}
	return key
}

// findGroup sets lastGroup to the group with the current key.
func (g *grouper) findGroup(row uint8, created func(row uint8)) {
	if !g.ordered {
		found := false
		if g.lastGroup, found = g.byKey[string(g.key)]; found {
			return
		}
		g.byKey[string(g.key)], g.bytes = int32(len(g.rows)), g.bytes+len(g.key)
	}
	g.lastGroup, g.rows = int32(len(g.rows)), append(g.rows, 0)
	for _, a := range g.aggregates {
		a.states = append(a.states, state{})
	}
	created(row)
}

func (g *grouper) addCounts(a *aggregate, f *frame, rows selection) {
	var null nulls
	if a.counted != nil {
		null = a.counted.loadNulls(f, rows)
	} else if a.number != nil {
		null = a.numbers.null
	}
	for _, i := range rows {
		a.states[g.groupOf[i]].count += int64(truthOf(null == nil || !null[i]))
	}
}

func (g *grouper) addSums(a *aggregate, rows selection) {
	states, numbers, null := a.states, &a.numbers.values, a.numbers.null
	for _, i := range rows {
		s := &states[g.groupOf[i]]
		low, carry := bits.Add64(s.low, uint64(numbers[i]), 0)
		s.low, s.high = low, s.high+numbers[i]>>63+int64(carry)
		s.count += int64(truthOf(null == nil || !null[i]))
	}
}

func (g *grouper) addAddends(a *aggregate, rows selection) {
	g.bytes += 8 * len(rows)
	for _, i := range rows {
		if a.doubles.null != nil && a.doubles.null[i] {
			continue
		}
		s := &a.states[g.groupOf[i]]
		if s.count++; s.extra == nil {
			s.extra = &extraState{}
		}
		s.extra.addends = append(s.extra.addends, a.doubles.values[i])
	}
}

// addExtremes updates MIN or MAX. If values are equal, the first one is kept.
func (g *grouper) addExtremes(a *aggregate, b *disk.Batch, rows selection) {
	wanted := orderGreater
	if a.kind == expressions.PartialMin {
		wanted = orderLess
	}
	for _, i := range rows {
		value, s := b.Columns[a.column].Value(b.Data, i), &a.states[g.groupOf[i]]
		if value == nil {
			continue
		}
		if s.count++; s.extra == nil {
			s.extra = &extraState{}
		} else if wanted.accepts(a.compareWithBest(s, value, i)) == isFalse {
			continue
		}
		g.bytes += max(len(value)-cap(s.extra.best), 0)
		s.extra.best = append(slices.Grow(s.extra.best[:0], 1), value...)
		if a.number != nil {
			s.low = uint64(a.numbers.values[i])
		} else if a.double != nil {
			s.extra.addends = append(s.extra.addends[:0], a.doubles.values[i])
		}
	}
}

func (a *aggregate) compareWithBest(s *state, value []byte, row uint8) (less, greater bool) {
	switch {
	case a.number != nil:
		return a.numbers.values[row] < int64(s.low), a.numbers.values[row] > int64(s.low)
	case a.double != nil:
		return a.doubles.values[row] < s.extra.addends[0], a.doubles.values[row] > s.extra.addends[0]
	}
	order := a.compare(a.text.decode(value), a.text.decode(s.extra.best))
	return order < 0, order > 0
}

// merge adds a group's partial aggregates to the executor's accumulators. `row` is the group's first row, and is the
// current row of ctx.
func (g *grouper) merge(ctx *eval.Context, group int, row *disk.Row, into []expressions.Accumulator) {
	for i, a := range g.aggregates {
		s := &a.states[group]
		partial := expressions.Partial{Count: s.count}
		switch {
		case s.count == 0:
			continue
		case a.kind == expressions.PartialMin || a.kind == expressions.PartialMax:
			own := row.Values[a.column]
			row.Values[a.column] = s.extra.best
			into[i].Add(ctx)
			row.Values[a.column] = own
			continue
		case a.kind == expressions.PartialExactSum:
			partial.Sum = values.DecimalOfScaled(s.high, s.low, a.scale)
		case a.kind == expressions.PartialDoubleSum:
			partial.Addends = s.extra.addends
		}
		expressions.MergePartial(into[i], &partial)
	}
}
