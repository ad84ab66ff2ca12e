package functions

import (
	"math/bits"
	"slices"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// IsByteString reports whether bit operations treat an operand as bytes. A hexadecimal or bit literal is a number.
func IsByteString(s *eval.Session, e eval.Expression) bool {
	return s.Personality.HasBinaryBitOperations() && isBinaryString(e.Type()) && !e.Type().Unsigned
}

// IsBinaryString reports whether a type is a binary string, which includes hexadecimal and bit literals.
func IsBinaryString(t *values.Type) bool { return isBinaryString(t) }

func isBinaryString(t *values.Type) bool {
	return t.Class() == values.ClassString && t.Collation == collation.Binary && t.Coercibility < values.CoercibilityNumeric
}

// ByteOperation compiles a bit operator on binary strings. It returns nil if the operator works on numbers instead.
func ByteOperation(s *eval.Session, op ast.Op, args ...eval.Expression) eval.Expression {
	x, y := args[0], args[len(args)-1]
	nullable, run := x.Type().Nullable || y.Type().Nullable, combineBytes
	if op == ast.OpShiftLeft || op == ast.OpShiftRight {
		y, run = x, shiftBytes
	}
	if !IsByteString(s, x) && !IsByteString(s, y) || !isBinaryString(x.Type()) || !isBinaryString(y.Type()) {
		return nil
	}
	c := &Call{builtin: &builtin{name: "bit_operation", run: run}, Args: slices.Clone(args), state: int(op)}
	c.setStringType(max(x.Type().ByteLength(), y.Type().ByteLength()), binaryDerivation)
	c.typ.Nullable = nullable
	return c
}

func combineBytes(c *Call, ctx *eval.Context) values.Value {
	x, ok := c.evalString(ctx, 0)
	y := x
	if ok && len(c.Args) > 1 {
		y, ok = c.evalString(ctx, 1)
	}
	if !ok {
		return values.Value{}
	}
	result := append(ctx.Buffer(len(x)), x...)
	CombineBytes(ctx, ast.Op(c.state.(int)), result, y)
	return values.OfString(result)
}

// CombineBytes applies &, |, ^ or ~ to x in place. Different lengths fail the statement.
func CombineBytes(ctx *eval.Context, op ast.Op, x, y []byte) {
	if len(x) != len(y) {
		ctx.Fail(errno.New(errno.InvalidBitwiseOperandsSize))
		return
	}
	for i, b := range y {
		switch op {
		case ast.OpBitAnd:
			x[i] &= b
		case ast.OpBitOr:
			x[i] |= b
		case ast.OpBitXor:
			x[i] ^= b
		default:
			x[i] = ^b
		}
	}
}

func shiftBytes(c *Call, ctx *eval.Context) values.Value {
	x, ok := c.evalString(ctx, 0)
	count, _, also := ctx.EvalInteger(c.Args[1])
	if !ok || !also {
		return values.Value{}
	}
	left := int(min(count, 8*uint64(len(x))))
	if ast.Op(c.state.(int)) == ast.OpShiftRight {
		left = -left
	}
	at := func(i int) byte {
		if i < 0 || i >= len(x) {
			return 0
		}
		return x[i]
	}
	result := ctx.Alloc(len(x))
	for i := range result {
		result[i] = at(i+left>>3)<<(left&7) | at(i+left>>3+1)>>(8-left&7)
	}
	return values.OfString(result)
}

func countBitsOfBytes(c *Call, ctx *eval.Context) values.Value {
	x, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	n := 0
	for _, b := range x {
		n += bits.OnesCount8(b)
	}
	return values.OfInt(int64(n))
}
