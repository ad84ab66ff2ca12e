package expressions

import (
	"bytes"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

var bitAggregateOps = map[string]ast.Op{"bit_and": ast.OpBitAnd, "bit_or": ast.OpBitOr, "bit_xor": ast.OpBitXor}

// prepareByteAggregate prepares BIT_AND, BIT_OR or BIT_XOR of binary strings.
func (a *aggregate) prepareByteAggregate(op ast.Op) error {
	const lengthMax = 511
	length := a.args[0].Type().ByteLength()
	if length > lengthMax {
		return errno.New(errno.InvalidBitwiseAggregateOperandsSize)
	}
	a.typ = values.Type{Column: disk.TypeVarString, Length: uint32(length), Decimals: values.NotFixedDecimals, Collation: collation.Binary, Coercibility: values.CoercibilityCoercible}
	a.newAccumulator = func(a *aggregate) Accumulator { return &byteAggregate{op: op, arg: a.args[0]} }
	return nil
}

type byteAggregate struct {
	op     ast.Op
	arg    eval.Expression
	result []byte // nil before the first value
}

func (b *byteAggregate) Add(ctx *eval.Context) {
	switch value, ok := ctx.EvalString(b.arg); {
	case !ok:
	case b.result == nil:
		b.result = append([]byte{}, value...)
	default:
		functions.CombineBytes(ctx, b.op, b.result, value)
	}
}

func (b *byteAggregate) Result(*eval.Context) values.Value {
	if b.result != nil {
		return values.OfString(bytes.Clone(b.result))
	}
	neutral := []byte{0}
	if b.op == ast.OpBitAnd {
		neutral[0] = 0xff
	}
	return values.OfString(bytes.Repeat(neutral, b.arg.Type().ByteLength()))
}
