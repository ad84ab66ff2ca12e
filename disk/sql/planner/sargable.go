package planner

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner/keyrange"
	"github.com/pandabeardb/panda/disk/sql/values"
)

var keyOps = map[ast.Op][2]keyrange.Op{ // the operator to use if the column is on the left, and if it is on the right
	ast.OpEqual:          {keyrange.Equal, keyrange.Equal},
	ast.OpNullSafeEqual:  {keyrange.NullSafeEqual, keyrange.NullSafeEqual},
	ast.OpNotEqual:       {keyrange.NotEqual, keyrange.NotEqual},
	ast.OpLess:           {keyrange.Less, keyrange.Greater},
	ast.OpLessOrEqual:    {keyrange.LessOrEqual, keyrange.GreaterOrEqual},
	ast.OpGreater:        {keyrange.Greater, keyrange.Less},
	ast.OpGreaterOrEqual: {keyrange.GreaterOrEqual, keyrange.LessOrEqual},
}

// A keyExtractor finds the sargable parts of conditions. Those parts compare an indexed column of the table with a
// value that reads only tables in the set `available`.
type keyExtractor struct {
	table     *Table
	available TableSet
	// usesSubqueries allows the values of subqueries as keys. If it is false, sawSubquery records that such a subquery
	// was found.
	usesSubqueries, sawSubquery bool
	forPruning                  bool // the keys are those of the table's Partitioner, and not its indexes
}

// appendConditions appends key conditions that all hold if e is true.
func (x *keyExtractor) appendConditions(found []keyrange.Condition, e eval.Expression) []keyrange.Condition {
	switch e := e.(type) {
	case *expressions.And:
		for _, item := range e.Items {
			found = x.appendConditions(found, item)
		}
	case *expressions.Or:
		return x.appendOr(found, e.Items)
	case *expressions.Comparison:
		return x.appendComparison(found, e.Op, e.X, e.Y)
	case *expressions.Between:
		return x.appendBetween(found, e)
	case *expressions.In:
		return x.appendIn(found, e)
	case *expressions.Is:
		if c := x.column(e.X); c != nil && e.What == ast.LiteralNull && !e.Not {
			return append(found, keyrange.Condition{Op: keyrange.NullSafeEqual, Column: c.Column, Value: eval.Null()})
		} else if c != nil && e.What == ast.LiteralNull && c.Definition.Nullable() {
			return append(found, keyrange.Condition{Op: keyrange.NotNull, Column: c.Column})
		}
	case *expressions.Like:
		return x.appendLike(found, e)
	case *expressions.SubqueryExpr:
		return x.appendSubquery(found, e.InOperand(), e.Subquery)
	case *subqueryKeys:
		return x.appendSubquery(found, e.Column, e.values)
	default:
		if left, list := expressions.RowInList(e); left != nil {
			return appendAnyOf(found, len(list), func(branch []keyrange.Condition, i int) []keyrange.Condition {
				for j, value := range list[i].Items {
					if value.Type().Class() == left.Items[j].Type().Class() {
						branch = x.appendLeaf(branch, left.Items[j], keyrange.Equal, value)
					}
				}
				return branch
			})
		}
	}
	return found
}

// appendOr appends the key conditions of an OR. Branches that are false for the whole statement are left out, so that an
// optional filter such as "? IS NULL OR id = ?" uses its index.
func (x *keyExtractor) appendOr(found []keyrange.Condition, branches []eval.Expression) []keyrange.Condition {
	p := x.table.planner
	if slices.ContainsFunc(branches, p.isKnown) {
		others := slices.DeleteFunc(slices.Clone(branches), p.isKnown)
		if len(others) == 0 {
			return found
		}
		with := x.appendOr(found, others)
		if len(with) == len(found) || slices.ContainsFunc(branches, func(e eval.Expression) bool { return p.isKnown(e) && !p.isFalse(e) }) {
			return found
		}
		return with
	}
	if len(branches) == 1 {
		return x.appendConditions(found, branches[0])
	}
	return appendAnyOf(found, len(branches), func(branch []keyrange.Condition, i int) []keyrange.Condition {
		return x.appendConditions(branch, branches[i])
	})
}

// contextFor returns a context for evaluating a value that will be built into the plan. Unless the value is a literal,
// the plan is then valid for one execution only.
func (p *Planner) contextFor(known eval.Expression) *eval.Context {
	if _, literal := known.(*eval.Literal); !literal {
		p.Session.PlanTimeValues++
	}
	return &eval.Context{Session: p.Session.WithoutWarnings(), Parameters: p.Parameters, Variables: p.VariableValues}
}

// isFalse reports whether a known condition is false or NULL.
func (p *Planner) isFalse(known eval.Expression) bool {
	f := p.contextFor(known)
	v := known.Eval(f)
	return f.Err == nil && !f.IsTrue(&v)
}

func (x *keyExtractor) appendSubquery(found []keyrange.Condition, column eval.Expression, q eval.Subquery) []keyrange.Condition {
	c := x.column(column)
	if c == nil || !comparesInIndexOrder(c.Definition, q.Types()[0], true) {
		return found
	}
	if x.sawSubquery = true; !x.usesSubqueries {
		return found
	}
	return append(found, keyrange.Condition{Op: keyrange.InSubquery, Column: c.Column, Subquery: q})
}

// appendAnyOf appends the OR of n branches. Each branch is the AND of the conditions that the callback appends for it.
// If any branch is empty, nothing is appended.
func appendAnyOf(found []keyrange.Condition, n int, branch func(to []keyrange.Condition, i int) []keyrange.Condition) []keyrange.Condition {
	var items, scratch []keyrange.Condition
	for i := range n {
		if scratch = branch(scratch[:0], i); len(scratch) == 0 {
			return found
		}
		if items == nil {
			items = make([]keyrange.Condition, 0, n)
		}
		items = append(items, allOf(scratch))
	}
	return append(found, keyrange.Condition{Op: keyrange.Or, Items: items})
}

func allOf(items []keyrange.Condition) keyrange.Condition {
	if len(items) == 1 {
		return items[0]
	}
	return keyrange.Condition{Op: keyrange.And, Items: slices.Clone(items)}
}

// column returns e if it is a key column of the table, and otherwise nil.
func (x *keyExtractor) column(e eval.Expression) *eval.Column {
	if c, ok := e.(*eval.Column); ok && c.Row == x.table.Number && x.isKeyColumn(c.Column) {
		return c
	}
	return nil
}

func (x *keyExtractor) isKeyColumn(column int) bool {
	if x.forPruning {
		return x.table.prunesBy(column)
	}
	return x.table.isIndexed(column)
}

// appendLeaf appends "column op value" if an index can serve it.
func (x *keyExtractor) appendLeaf(found []keyrange.Condition, column eval.Expression, op keyrange.Op, value eval.Expression) []keyrange.Condition {
	c := x.column(column)
	if c == nil || eval.ColumnCount(value) != 1 || !comparesInIndexOrder(c.Definition, value.Type(), op <= keyrange.NullSafeEqual) {
		return found
	}
	if !expressions.IsPlainConstant(value) {
		if reads, ok := tablesRead(value); !ok || !reads.SubsetOf(x.available) {
			return found
		}
	}
	if !x.table.planner.Session.Personality.RejectsInvalidValues() {
		value = eval.WithoutWarning(value)
	}
	return append(found, keyrange.Condition{Op: op, Column: c.Column, Value: value})
}

func (x *keyExtractor) appendComparison(found []keyrange.Condition, op ast.Op, left, right eval.Expression) []keyrange.Condition {
	a, rows := left.(*eval.Row)
	b, _ := right.(*eval.Row)
	switch {
	case !rows || b == nil:
		return x.appendLeaf(x.appendLeaf(found, left, keyOps[op][0], right), right, keyOps[op][1], left)
	case op == ast.OpEqual || op == ast.OpNullSafeEqual:
		for i := range a.Items {
			found = x.appendComparison(found, op, a.Items[i], b.Items[i])
		}
		return found
	case op == ast.OpNotEqual:
		return found
	}
	const elementsMax = 16 // the maximum number of parts in an index
	strict, loose := ast.OpLess, ast.OpLessOrEqual
	if op == ast.OpGreater || op == ast.OpGreaterOrEqual {
		strict, loose = ast.OpGreater, ast.OpGreaterOrEqual
	}
	n := min(len(a.Items), elementsMax)
	return appendAnyOf(found, n, func(branch []keyrange.Condition, i int) []keyrange.Condition { // (a, b) > (1, 2) is a > 1 OR a = 1 AND b > 2
		for j := range i {
			branch = x.appendComparison(branch, ast.OpEqual, a.Items[j], b.Items[j])
		}
		last := strict
		if i == len(a.Items)-1 {
			last = op
		} else if i == n-1 {
			last = loose
		}
		return x.appendComparison(branch, last, a.Items[i], b.Items[i])
	})
}

func (x *keyExtractor) appendBetween(found []keyrange.Condition, e *expressions.Between) []keyrange.Condition {
	for _, operand := range e.Operands() { // all three operands are compared as one type
		if c, ok := operand.(*eval.Column); ok && c.Row == x.table.Number && slices.ContainsFunc(e.Operands(), func(other eval.Expression) bool {
			return !comparesInIndexOrder(c.Definition, other.Type(), false)
		}) {
			return found
		}
	}
	if !e.Not {
		return x.appendComparison(x.appendComparison(found, ast.OpGreaterOrEqual, e.X, e.Low), ast.OpLessOrEqual, e.X, e.High)
	}
	return appendAnyOf(found, 2, func(branch []keyrange.Condition, i int) []keyrange.Condition {
		if i == 0 {
			return x.appendComparison(branch, ast.OpLess, e.X, e.Low)
		}
		return x.appendComparison(branch, ast.OpGreater, e.X, e.High)
	})
}

// notInListMax bounds the NOT IN lists that become ranges. Longer ones rarely exclude much.
const notInListMax = 1000

func (x *keyExtractor) appendIn(found []keyrange.Condition, e *expressions.In) []keyrange.Condition {
	c := x.column(e.X)
	if c == nil || slices.ContainsFunc(e.List, func(item eval.Expression) bool { // a list of mixed types is compared in other ways
		t, kind := item.Type(), c.Definition.Type
		return (c.Type().IsTemporal() || kind == disk.TypeYear || kind == disk.TypeBit) && t.Column != disk.TypeNull && t.Class() != e.List[0].Type().Class() || !comparesInIndexOrder(c.Definition, t, !e.Not)
	}) {
		return found
	}
	if !e.Not {
		return appendAnyOf(found, len(e.List), func(branch []keyrange.Condition, i int) []keyrange.Condition {
			return x.appendLeaf(branch, c, keyrange.Equal, e.List[i])
		})
	}
	var all []keyrange.Condition
	for _, item := range e.List[:min(len(e.List), notInListMax)] {
		if expressions.IsPlainConstant(item) {
			all = x.appendLeaf(all, c, keyrange.NotEqual, item)
		}
	}
	if all == nil {
		return found
	}
	return append(found, allOf(all))
}

// comparesInIndexOrder reports whether comparing a column with a value of type t agrees with the order of an index on
// the column. For an equality, it is enough that equal values are adjacent in the index.
func comparesInIndexOrder(c *disk.Column, t *values.Type, equality bool) bool {
	text := t.Class() == values.ClassString && !t.IsTemporal()
	switch {
	case t.Column == disk.TypeNull:
		return true
	case t.Column == disk.TypeJSON:
		return false
	case c.Type == disk.TypeTime2:
		return t.Column == disk.TypeTime && (t.Fraction > 0 || !t.Textual && !t.Merged)
	case c.Type.IsFractional():
		return text || t.HasDate()
	case t.Fraction > 0:
		return t.HasDate() && (c.Type == disk.TypeDate || c.Type == disk.TypeDateTime || c.Type == disk.TypeTimestamp)
	case c.Type == disk.TypeEnum || c.Type == disk.TypeSet:
		return equality && text
	case c.Type.IsString():
		return text && (t.Collation == c.Collation || t.Coercibility >= values.CoercibilitySystem ||
			t.Coercibility == values.CoercibilityImplicit && (c.Collation == collation.Binary || binaryCollationWins(c.Collation, t.Collation)) ||
			equality && (t.Collation == collation.Binary || binaryCollationWins(t.Collation, c.Collation) && (!collation.IsNoPad(c.Collation) || collation.IsNoPad(t.Collation))))
	case c.Type == disk.TypeTime:
		return equality || t.Class() == values.ClassInt || t.Column == disk.TypeTime && !t.Textual && !t.Merged
	case isTwoDigitYear(c):
		return equality
	case c.Type == disk.TypeYear || c.Type == disk.TypeBit:
		return equality || t.Class() == values.ClassInt
	case c.Type == disk.TypeDate || c.Type == disk.TypeDateTime || c.Type == disk.TypeTimestamp:
		return equality || text || t.HasDate()
	case c.Type == disk.TypeOldDecimal || c.Type == disk.TypeOldDate:
		return false
	}
	return true
}

// isTwoDigitYear reports whether a column is a YEAR(2), which is compared by two digits but stored with its century.
func isTwoDigitYear(c *disk.Column) bool { return c.Type == disk.TypeYear && c.Length == 2 }

// binaryCollationWins reports whether two columns are compared in the first one's collation, because that is the
// binary collation of their character set.
func binaryCollationWins(a, b uint16) bool {
	x, ok := collation.Lookup(a)
	y, also := collation.Lookup(b)
	return ok && also && x.Charset == y.Charset && strings.HasSuffix(x.Name, "_bin") && (!collation.IsNoPad(b) || !y.BinaryOrder())
}

// A plannedSubquery is a subquery that this package has planned.
type plannedSubquery interface{ Plan() *Query }

// tablesRead returns the tables that a value depends on. ok is false if the rows of those tables do not determine the
// value, because it is volatile or contains an aggregate.
func tablesRead(e eval.Expression) (reads TableSet, ok bool) {
	ok = true
	eval.Walk(e, func(e eval.Expression) bool {
		switch e := e.(type) {
		case *eval.Column:
			reads.Add(e.Row)
		case *nullExtended:
			reads.Add(e.table)
		case *expressions.SubqueryExpr:
			q := planOf(e.Subquery)
			if ok = ok && q != nil && !q.HasOuterAggregates && !q.Volatile; q != nil {
				reads = reads.Union(q.OuterTables)
			}
		default:
			ok = ok && eval.OwnVolatility(e) < eval.PerRow
		}
		return true
	})
	return reads, ok
}

// planOf returns the plan of a subquery, or nil.
func planOf(q eval.Subquery) *Query {
	if planned, ok := q.(plannedSubquery); ok {
		return planned.Plan()
	}
	return nil
}
