package expressions

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// IsSimpleEquality reports whether a condition equates a column with another column or a constant, without any type
// conversion.
func IsSimpleEquality(e eval.Expression) bool {
	c, ok := e.(*Comparison)
	if !ok || c.Op != ast.OpEqual {
		return false
	}
	x, column := c.X.(*eval.Column)
	y, also := c.Y.(*eval.Column)
	switch {
	case c.X.Type().Column == disk.TypeJSON || c.Y.Type().Column == disk.TypeJSON:
	case column && also:
		a, b := x.Definition, y.Definition
		return a.Type == b.Type && a.Length == b.Length && a.Collation == b.Collation && a.Unsigned() == b.Unsigned() && a.Decimals() == b.Decimals()
	case column:
		return equalsConstant(x, c.Y)
	case also:
		return equalsConstant(y, c.X)
	}
	return false
}

func equalsConstant(c *eval.Column, e eval.Expression) bool {
	t := e.Type()
	if !eval.IsConstant(e) || t.Class() != c.Type().Class() {
		return false
	}
	info, _ := collation.Lookup(c.Definition.Collation)
	return t.Class() != values.ClassString || info.CharMax == 1 || !c.Definition.IsText()
}
