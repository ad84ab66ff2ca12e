package expressions

import "github.com/pandabeardb/panda/disk/sql/eval"

// WithColumn copies a condition that compares one column with constants, and replaces that column by another of the
// same type. The condition consists of comparisons, BETWEEN, IN, LIKE, AND and OR.
func WithColumn(condition eval.Expression, c *eval.Column) eval.Expression {
	each := func(items []eval.Expression) (copies []eval.Expression) {
		for _, item := range items {
			copies = append(copies, WithColumn(item, c))
		}
		return copies
	}
	switch e := condition.(type) {
	case *And:
		return NewAnd(each(e.Items)...)
	case *Or:
		return NewOr(each(e.Items)...)
	case *Comparison:
		made := *e
		if _, first := e.X.(*eval.Column); first {
			made.X = c
		} else {
			made.Y = c
		}
		made.fastPath = newIntComparison(&made)
		return &made
	case *Between:
		made := *e
		made.X = c
		return &made
	case *In:
		made := *e
		made.X = c
		return &made
	}
	made := *condition.(*Like)
	made.X = c
	return &made
}
