package vector

import (
	"math"
	"slices"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
)

// A truth is a value of SQL's three-valued logic.
type truth uint8

const (
	isFalse truth = iota
	isTrue
	isUnknown
)

func truthOf(holds bool) truth {
	if holds {
		return isTrue
	}
	return isFalse
}

type truths [disk.BatchRows]truth

func (t *truths) markUnknown(null nulls, rows selection) {
	if null == nil {
		return
	}
	for _, i := range rows {
		if null[i] {
			t[i] = isUnknown
		}
	}
}

// A predicate evaluates a condition. Its result is valid for the selected rows until the predicate is called again.
type predicate interface {
	test(f *frame, rows selection) *truths
}

// keepTrue selects the rows that satisfy a condition. It stores them in the buffer `room`, which may alias `rows`.
func keepTrue(holds *truths, rows selection, room *[disk.BatchRows]uint8) selection {
	n := 0
	for _, i := range rows { // without a branch, which would often be mispredicted
		room[uint8(n)] = i
		n += int(holds[i] & isTrue)
	}
	return room[:n]
}

// The type `orders` describes an operator as the set of three-way comparison results that satisfy it.
type orders uint8

const (
	orderLess orders = 1 << iota
	orderEqual
	orderGreater
)

var operatorOrders = map[ast.Op]orders{
	ast.OpLess: orderLess, ast.OpLessOrEqual: orderLess | orderEqual, ast.OpEqual: orderEqual,
	ast.OpNotEqual: orderLess | orderGreater, ast.OpGreaterOrEqual: orderEqual | orderGreater, ast.OpGreater: orderGreater,
}

func (o orders) accepts(less, greater bool) truth {
	return truth(o>>((1+truthOf(greater)-truthOf(less))&3)) & isTrue
}

type numberComparison struct {
	x, y     numberKernel
	accepted orders
	out      truths
}

func (c *numberComparison) test(f *frame, rows selection) *truths {
	x, y, accepted := c.x.eval(f, rows), c.y.eval(f, rows), c.accepted
	for _, i := range rows {
		c.out[i] = accepted.accepts(x.values[i] < y.values[i], x.values[i] > y.values[i])
	}
	c.out.markUnknown(x.null, rows)
	c.out.markUnknown(y.null, rows)
	return &c.out
}

type doubleComparison struct {
	x, y      doubleKernel
	tolerance float64
	accepted  orders
	out       truths
}

func (c *doubleComparison) test(f *frame, rows selection) *truths {
	x, y := c.x.eval(f, rows), c.y.eval(f, rows)
	for _, i := range rows {
		a, b := x.values[i], y.values[i]
		if math.Abs(a-b) < c.tolerance {
			a = b
		}
		c.out[i] = c.accepted.accepts(a < b, a > b)
	}
	c.out.markUnknown(x.null, rows)
	c.out.markUnknown(y.null, rows)
	return &c.out
}

type textComparison struct {
	x, y     *text
	compare  collation.Compare
	accepted orders
	out      truths
}

func (c *textComparison) test(f *frame, rows selection) *truths {
	for _, i := range rows {
		c.out[i] = isUnknown
		if x, y := c.x.at(f.batch, i), c.y.at(f.batch, i); x != nil && y != nil {
			order := c.compare(x, y)
			c.out[i] = c.accepted.accepts(order < 0, order > 0)
		}
	}
	return &c.out
}

// A numberIn tests for membership in a set of numbers.
type numberIn struct {
	x   numberKernel
	set *IntegerSet
	out truths
}

func (in *numberIn) test(f *frame, rows selection) *truths {
	x := in.x.eval(f, rows)
	for _, i := range rows {
		in.out[i] = truthOf(in.set.contains(x.values[i]))
	}
	in.out.markUnknown(x.null, rows)
	return &in.out
}

// A keyTest is the kernel of a KeyFilter. It accepts every row until the set exists.
type keyTest struct {
	numberIn
	source *atomic.Pointer[IntegerSet]
}

func (t *keyTest) test(f *frame, rows selection) *truths {
	if t.set = t.source.Load(); t.set != nil {
		return t.numberIn.test(f, rows)
	}
	for _, i := range rows {
		t.out[i] = isTrue
	}
	return &t.out
}

// A textTest applies a function to each string: LIKE, or the search of an IN list.
type textTest struct {
	x       *text
	matches func(text []byte) (matches, decided bool)
	out     truths
}

func (t *textTest) test(f *frame, rows selection) *truths {
	for _, i := range rows {
		t.out[i] = isUnknown
		if x := t.x.at(f.batch, i); x != nil {
			matches, decided := t.matches(x)
			t.out[i], f.declined = truthOf(matches), f.declined || !decided
		}
	}
	return &t.out
}

// listMatcher returns the function of a textTest for an IN list, which it sorts.
func listMatcher(list [][]byte, compare collation.Compare) func([]byte) (matches, decided bool) {
	slices.SortFunc(list, compare)
	return func(text []byte) (matches, decided bool) {
		_, found := slices.BinarySearchFunc(list, text, compare)
		return found, true
	}
}

type nullTest struct {
	column storedColumn
	out    truths
}

func (t *nullTest) test(f *frame, rows selection) *truths {
	null := t.column.loadNulls(f, rows)
	for _, i := range rows {
		t.out[i] = truthOf(null != nil && null[i])
	}
	return &t.out
}

type negation struct {
	x   predicate
	out truths
}

func (n *negation) test(f *frame, rows selection) *truths {
	x := n.x.test(f, rows)
	for _, i := range rows {
		n.out[i] = [4]truth{isFalse: isTrue, isTrue: isFalse, isUnknown: isUnknown}[x[i]&3]
	}
	return &n.out
}

// A junction is AND or OR. Each item is evaluated for the rows that the earlier items have not decided.
type junction struct {
	items    []predicate
	deciding truth // false for AND, true for OR
	open     [disk.BatchRows]uint8
	out      truths
}

func (j *junction) test(f *frame, rows selection) *truths {
	neutral := j.deciding ^ isTrue
	for _, i := range rows {
		j.out[i] = neutral
	}
	for _, item := range j.items {
		holds, n := item.test(f, rows), 0
		for _, i := range rows {
			result := j.out[i]
			if holds[i] != neutral {
				result = holds[i]
			}
			j.out[i], j.open[uint8(n)] = result, i
			n += int(truthOf(holds[i] != j.deciding))
		}
		if rows = j.open[:n]; n == 0 {
			break
		}
	}
	return &j.out
}
