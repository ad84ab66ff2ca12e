package mysqlsql

// attemptsMax is the maximum number of smaller variants that are tried for one statement.
const attemptsMax = 150

func (n *node) isValue() bool {
	switch n.class {
	case numeric, characters, moment, condition, anyValue:
		return true
	}
	return false
}

// reduce makes a statement smaller as long as its results still differ. It removes optional parts, and replaces
// operators by their operands.
func reduce(root *node, differs func() bool) {
	attempts := 0
	try := func(n *node, pieces []any, gone bool) bool {
		if attempts >= attemptsMax {
			return false
		}
		attempts++
		before, was := n.pieces, n.gone
		n.pieces, n.gone = pieces, gone
		if differs() {
			return true
		}
		n.pieces, n.gone = before, was
		return false
	}
	for smaller := true; smaller && attempts < attemptsMax; {
		smaller = false
		root.each(func(n *node) {
			switch {
			case n.gone:
			case n.class == optional || n.class == list:
				smaller = try(n, n.pieces, true) || smaller
			case n.isValue() && len(n.pieces) > 1 && !n.aggregates:
				smaller = reduceValue(n, try) || smaller
			}
		})
	}
}

func reduceValue(n *node, try func(*node, []any, bool) bool) bool {
	if try(n, []any{"1"}, false) {
		return true
	}
	var operands []*node
	n.each(func(below *node) {
		if below != n && below.isValue() {
			operands = append(operands, below)
		}
	})
	for _, operand := range operands[:min(len(operands), 6)] {
		if try(n, []any{operand}, false) {
			return true
		}
	}
	return false
}
