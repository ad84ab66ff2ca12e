package eval

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/values"
)

// Walk calls visit for an expression and, if visit returns true, for its operands.
func Walk(e Expression, visit func(Expression) bool) {
	if e == nil || !visit(e) {
		return
	}
	if p, ok := e.(Parent); ok {
		for _, x := range p.Operands() {
			Walk(x, visit)
		}
	}
}

// Operands returns the operands of an expression.
func Operands(e Expression) []Expression {
	if p, ok := e.(Parent); ok {
		return p.Operands()
	}
	return nil
}

// MatchesGroupKey reports whether a select item is a GROUP BY key as MySQL 5.5 determines it. Both must print the
// same and must not have been rewritten.
func MatchesGroupKey(item, key Expression) bool {
	if item == key {
		return true
	}
	same := Format(item) == Format(key) && slices.Equal(rowsRead(item), rowsRead(key))
	Walk(item, func(e Expression) bool {
		r, ok := e.(Rewritable)
		if p, within := e.(Parent); ok && r.IsRewritten() || within && convertsConstants(p.Operands()) {
			same = false
		}
		return same
	})
	return same
}

// convertsConstants reports whether constants among the operands were converted to the character set of another
// operand.
func convertsConstants(all []Expression) bool {
	var columns, constants []string
	for _, e := range all {
		if e == nil || ColumnCount(e) > 1 || e.Type().Class() != values.ClassString || e.Type().Coercibility == values.CoercibilityNumeric {
			continue
		}
		charset := CollationInfo(e.Type().Collation).Charset
		if IsConstant(e) {
			constants = append(constants, charset)
		} else {
			columns = append(columns, charset)
		}
	}
	return slices.ContainsFunc(constants, func(charset string) bool { return len(columns) > 0 && charset != columns[0] && columns[0] != "binary" })
}

// rowsRead returns the table of each column in an expression. It is needed because a view's columns print the same
// under all its aliases.
func rowsRead(e Expression) (rows []int) {
	Walk(e, func(e Expression) bool {
		if c, ok := e.(*Column); ok {
			rows = append(rows, c.Row)
		}
		return true
	})
	return rows
}
