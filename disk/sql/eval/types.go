package eval

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// NumberType is the type of a number.
func NumberType(column disk.Type, length int, decimals uint8, nullable bool) values.Type {
	return values.Type{Column: column, Length: uint32(length), Decimals: decimals, Nullable: nullable, Collation: collation.Binary, Coercibility: values.CoercibilityNumeric}
}

// boolType returns the result type of conditions.
func boolType(nullable bool) values.Type {
	return values.Type{Column: disk.TypeLongLong, Length: 1, Digits: 1, Boolean: true, Nullable: nullable, Collation: collation.Binary, Coercibility: values.CoercibilityNumeric}
}

var (
	Boolean         = boolType(false)
	NullableBoolean = boolType(true)
)

func ConditionType(operands ...Expression) *values.Type {
	for _, e := range operands {
		if e.Type().Nullable {
			return &NullableBoolean
		}
	}
	return &Boolean
}

// A Row is (a, b); it has no value of its own.
type Row struct{ Items []Expression }

func (r *Row) Columns() []Expression  { return r.Items }
func (r *Row) Operands() []Expression { return r.Items }
func (r *Row) Type() *values.Type     { return ConditionType(r.Items...) }
func (r *Row) Eval(ctx *Context) values.Value {
	ctx.Fail(errno.New(errno.OperandColumns, 1))
	return values.Value{}
}

var (
	_ Parent      = (*Row)(nil)
	_ MultiColumn = (*Row)(nil)
)
