package expressions

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// This file gives package vector what it needs to evaluate expressions over batches of rows.

// Comparator returns how the operands are compared.
func (c *Comparison) Comparator() *eval.Comparator { return &c.comparator }

// Comparators returns how X is compared with each bound.
func (b *Between) Comparators() (low, high *eval.Comparator) { return &b.low, &b.high }

// CommonComparator returns the comparator that compares X with every element. It returns nil unless all elements use
// the same plain comparison.
func (in *In) CommonComparator() *eval.Comparator {
	if len(in.comparators) != len(in.List) || slices.ContainsFunc(in.comparators, func(c eval.Comparator) bool {
		return !c.IsPlain() || c.Mode != in.comparators[0].Mode || c.Tolerance() != 0
	}) {
		return nil
	}
	return &in.comparators[0]
}

// Matcher returns a function that tests strings against a pattern, regardless of Not. Several goroutines may call it.
// The result `decided` is false if a match takes too many steps.
func (l *Like) Matcher(pattern []byte) func(text []byte) (matches, decided bool) {
	m := l.matcher
	m.Classes() // computed on first use
	return func(text []byte) (matches, decided bool) { return matchLike(&m, text, pattern, l.escape) }
}

// A PartialKind says what a partial result of an aggregate consists of.
type PartialKind uint8

const (
	NoPartial        PartialKind = iota
	PartialCount                 // Partial.Count: the number of rows in which the argument, if any, is not NULL
	PartialExactSum              // Partial.Count and Partial.Sum
	PartialDoubleSum             // Partial.Addends, because the rounding of a sum depends on the order of the addends
	PartialMin                   // the row with the lowest value; that row is passed to Accumulator.Add
	PartialMax
)

// A Partial is an aggregate's result over some rows of a group.
type Partial struct {
	Count   int64
	Sum     values.Decimal
	Addends []float64
}

// PartialKindOf returns how an aggregate can be computed in parts. It also returns the aggregate's argument, which is
// nil for COUNT(*).
func PartialKindOf(of Aggregate) (kind PartialKind, argument eval.Expression) {
	a, ok := of.(*aggregate)
	if !ok || len(a.args) > 1 {
		return NoPartial, nil
	}
	if len(a.args) == 1 {
		argument = a.args[0]
	}
	switch c := a.New().(type) {
	case *countAccumulator:
		kind = PartialCount
	case *decimalSum:
		kind = PartialExactSum
	case *doubleSum:
		kind = PartialDoubleSum
	case *minMaxAccumulator:
		if kind = PartialMax; c.sign < 0 {
			kind = PartialMin
		}
	}
	return kind, argument
}

// MergePartial adds a partial count or sum to an accumulator.
func MergePartial(into Accumulator, p *Partial) {
	switch a := into.(type) {
	case *countAccumulator:
		a.n += p.Count
	case *decimalSum:
		if a.n == 0 {
			a.sum = p.Sum
		} else {
			a.sum, _ = a.sum.Add(&p.Sum)
		}
		a.n += p.Count
	case *doubleSum:
		for _, x := range p.Addends {
			a.sum += x
		}
		a.n += int64(len(p.Addends))
	default:
		panic("BUG: expressions: the accumulator takes no partial result")
	}
}
