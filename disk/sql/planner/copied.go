package planner

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// CopiedItems returns the items whose stored bytes are also right for the table that holds the query's rows.
func (q *Query) CopiedItems(to *disk.Table) (items []int) {
	s := q.Selects[0]
	if !q.Standard || q.Union != nil || s.Grouped || s.Distinct || len(s.Order) > 0 && !s.OrderedByIndex && !s.SortsDrivingTable {
		return nil
	}
	for i, item := range s.Items {
		if c, ok := item.Expr.(*eval.Column); ok && c.Definition.Type == to.Columns[i].Type && holdsSameValues(c.Definition, &to.Columns[i]) {
			if from := s.tableByNumber(c.Row); from != nil && from.form() == disk.FormIndex {
				items = append(items, i)
			}
		}
	}
	return items
}

// holdsSameValues reports whether a value stays the same when it is copied between two columns.
func holdsSameValues(a, b *disk.Column) bool {
	x, y := values.TypeOf(a), values.TypeOf(b)
	switch {
	case isIntegerColumn(a) && isIntegerColumn(b):
		return x.Unsigned == y.Unsigned && !x.Zerofill && !y.Zerofill
	case a.Type != b.Type:
		return false
	case a.Type == disk.TypeVarChar || a.Type == disk.TypeString:
		return a.Collation == b.Collation && (a.Type == disk.TypeVarChar || a.Length == b.Length)
	case a.Type == disk.TypeDecimal:
		return a.Length == b.Length && x.Decimals == y.Decimals && x.Unsigned == y.Unsigned && x.Zerofill == y.Zerofill
	}
	return x.HasDate() && x.Fraction == y.Fraction
}
