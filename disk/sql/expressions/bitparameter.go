package expressions

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions"
)

// A bit operation works on numbers or on bytes. Many drivers bind bytes as an ordinary string, so in MySQL 8 a bound string is
// bytes there, unless the other operand is a number or a text.

func isShift(op ast.Op) bool { return op == ast.OpShiftLeft || op == ast.OpShiftRight }

func isBitOperation(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Unary:
		return e.Op == ast.OpBitInvert
	case *ast.Binary:
		return e.Op == ast.OpBitAnd || e.Op == ast.OpBitOr || e.Op == ast.OpBitXor || isShift(e.Op)
	}
	return false
}

// bitParameters returns the parameters that determine whether an operand is bytes, or nil if anything else does.
func (c *compiler) bitParameters(e ast.Expr) []*ast.Parameter {
	if !c.session.Personality.DerivesParameterTypes() || c.session.LiteralsAreParameters || isArithmetic(e) && !isBitOperation(e) {
		return nil
	}
	switch e := e.(type) {
	case *ast.Unary:
		return c.bitParameters(e.X)
	case *ast.Binary:
		if isShift(e.Op) {
			return c.bitParameters(e.X)
		}
		if y := c.bitParameters(e.Y); y != nil {
			if x := c.bitParameters(e.X); x != nil {
				return append(x, y...)
			}
		}
		return nil
	}
	return untypedResults(e)
}

// expectBytes makes the bound strings of an operand bytes, unless they already have a context. It reports whether only
// parameters determine the operand's type.
func (c *compiler) expectBytes(e ast.Expr) bool {
	all := c.bitParameters(e)
	if all != nil && c.session.ParameterContexts[all[0]] == 0 {
		c.setContext(all, eval.BytesContext)
	}
	return all != nil
}

// compileBitOperands is compileOperands for &, |, ^, << and >>.
func (c *compiler) compileBitOperands(e *ast.Binary) (x, y eval.Expression, err error) {
	switch {
	case c.expectBytes(e):
		if x, err = c.compile(e.X); err == nil {
			y, err = c.compile(e.Y)
		}
	case !isShift(e.Op) && c.bitParameters(e.Y) != nil:
		x, y, err = c.compileBesideBits(e.X, e.Y)
	case c.bitParameters(e.X) != nil:
		y, x, err = c.compileBesideBits(e.Y, e.X)
	default:
		x, y, err = c.compileOperands(e)
	}
	if err == nil && isShift(e.Op) && (c.session.ParameterTypes != nil || x.Type().Column != disk.TypeBit) {
		eval.DeriveParameter(c.session, &y, disk.TypeLongLong)
	}
	return x, y, err
}

// compileBesideBits compiles two operands, of which the second takes its type from the first.
func (c *compiler) compileBesideBits(typed, untyped ast.Expr) (x, y eval.Expression, err error) {
	if x, err = c.compileScalar(typed); err != nil {
		return nil, nil, err
	}
	switch {
	case functions.IsBinaryString(x.Type()):
		c.setContext(c.bitParameters(untyped), eval.BytesContext)
	case isBitOperation(untyped): // as in `flags & ~?`
		c.setContext(c.bitParameters(untyped), disk.TypeLongLong)
	default:
		c.expect(untyped, contextOf(x.Type()))
	}
	y, err = c.compile(untyped)
	return x, y, err
}
