package window

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Window is a window specification whose names are resolved.
type Window struct {
	Name             string // for error messages
	Partition, Order []Key
	Rows             bool // the frame counts rows, not values
	Start, End       Bound
}

// A Key is an expression of PARTITION BY or ORDER BY.
type Key struct {
	Expr       eval.Expression
	Descending bool
}

// A Bound is one end of a frame.
type Bound struct {
	Kind   ast.BoundKind
	Offset eval.Expression // of ast.Preceding and ast.Following
	Unit   ast.Unit        // if Offset is an INTERVAL
	shift  eval.Expression // for an INTERVAL: moves the key in cell 0 by the offset in cell 1
}

// Keys returns the keys by which the window's rows are sorted.
func (w *Window) Keys() []Key { return slices.Concat(w.Partition, w.Order) }

// CompileFrame checks the frame against the window's ORDER BY, and prepares its bounds.
func (w *Window) CompileFrame(s *eval.Session) error {
	switch {
	case w.Start.Kind == ast.UnboundedFollowing:
		return errno.New(errno.WindowFrameStartIllegal, w.Name)
	case w.End.Kind == ast.UnboundedPreceding:
		return errno.New(errno.WindowFrameEndIllegal, w.Name)
	}
	if err := cmp.Or(w.compileBound(s, &w.Start), w.compileBound(s, &w.End)); err != nil {
		return err
	}
	if w.Start.Kind > w.End.Kind {
		return errno.New(errno.WindowFrameIllegal, w.Name)
	}
	return nil
}

func (w *Window) compileBound(s *eval.Session, b *Bound) (err error) {
	interval := b.Unit != ast.UnitNone
	switch {
	case b.Offset == nil:
		return nil
	case w.Rows && interval:
		return errno.New(errno.WindowRowsIntervalUse, w.Name)
	case w.Rows:
		return nil
	case len(w.Order) != 1:
		return errno.New(errno.WindowRangeFrameOrderType, w.Name)
	}
	key := newStored(w.Order[0].Expr).Type()
	switch {
	case key.Class() == values.ClassString && !key.IsTemporal():
		return errno.New(errno.WindowRangeFrameOrderType, w.Name)
	case key.IsTemporal() && !interval:
		return errno.New(errno.WindowRangeFrameTemporalType, w.Name)
	case !key.IsTemporal() && interval:
		return errno.New(errno.WindowRangeFrameNumericType, w.Name)
	case !eval.IsInvariant(b.Offset):
		return errno.New(errno.WindowRangeBoundNotConstant, w.Name)
	case interval:
		b.shift, err = functions.Interval(s, &eval.Cell{Of: key}, &eval.Cell{Column: 1, Of: b.Offset.Type()}, b.Unit, w.subtracts(b))
		if err == nil {
			functions.KeepFraction(s, b.shift)
		}
	}
	return err
}

// subtracts reports whether a bound of a RANGE frame is below the current row's key.
func (w *Window) subtracts(b *Bound) bool { return (b.Kind == ast.Preceding) != w.Order[0].Descending }

// hasValueOffset reports whether the frame depends on the value of the ORDER BY key.
func (w *Window) hasValueOffset() bool {
	return !w.Rows && (w.Start.Offset != nil || w.End.Offset != nil)
}
