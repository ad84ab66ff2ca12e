package ast

import "slices"

type (
	// A WindowCall is a function with an OVER clause.
	WindowCall struct {
		Name       string // canonical and in lower case
		Args       []Expr
		WindowName string  // of OVER name
		Window     *Window // of OVER (…); nil if there is a WindowName
	}
	// A Window is a window specification. It has no value, but is an Expr so that Walk can traverse it.
	Window struct {
		Name             string // in a WINDOW clause
		Base             string // the window that it extends, or ""
		Partition, Order []OrderItem
		Frame            *Frame // nil: the default frame
	}
	// A Frame is a ROWS or RANGE clause.
	Frame struct {
		Rows       bool
		Start, End FrameBound
	}
	// A FrameBound is one end of a Frame.
	FrameBound struct {
		Kind   BoundKind
		Offset Expr // of Preceding and Following
		Unit   Unit // if Offset is an INTERVAL
	}
)

func (*WindowCall) expr() {}
func (*Window) expr()     {}

// A BoundKind is the position of a FrameBound. The constants are in row order.
type BoundKind uint8

const (
	UnboundedPreceding BoundKind = iota
	Preceding
	CurrentRow
	Following
	UnboundedFollowing
)

func (w *Window) walk(visit func(Expr) bool) {
	for _, key := range slices.Concat(w.Partition, w.Order) {
		Walk(key.Expr, visit)
	}
	if w.Frame != nil {
		Walk(w.Frame.Start.Offset, visit)
		Walk(w.Frame.End.Offset, visit)
	}
}

// HasWindows reports whether a SELECT itself has a window function or a WINDOW clause.
func (s *Select) HasWindows() bool {
	return s.Windows != nil || s.OutputContains(isWindowCall)
}

// HasWindowCall reports whether an expression has a window function outside subqueries.
func HasWindowCall(e Expr) bool { return Contains(e, isWindowCall) }

func isWindowCall(e Expr) bool {
	_, ok := e.(*WindowCall)
	return ok
}

// OutputContains reports whether the select list, HAVING or ORDER BY has a matching node outside subqueries.
func (s *Select) OutputContains(match func(Expr) bool) bool {
	return slices.ContainsFunc(s.Items, func(i SelectItem) bool { return Contains(i.Expr, match) }) || Contains(s.Having, match) ||
		slices.ContainsFunc(s.Order, func(o OrderItem) bool { return Contains(o.Expr, match) })
}
