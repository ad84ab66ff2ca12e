package functions

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

var groupingFunctions = []builtin{
	{"any_value", 1, 1, prepareAnyValue, anyValue, flagLater | flagPassesArgument},
	{"grouping", 1, variadic, rejectGrouping, nil, flagLater},
}

func prepareAnyValue(c *Call, s *eval.Session) error {
	c.typ = *c.argType(0)
	c.typ.Boolean = c.typ.Boolean && !s.Personality.HasRevisedFunctions()
	if c.typ.Zerofill = false; c.typ.Values != nil {
		c.typ.Column, c.typ.Values = disk.TypeVarString, nil
	}
	return nil
}

// anyValue yields only the text of an ENUM or SET.
func anyValue(c *Call, ctx *eval.Context) values.Value {
	v := c.Args[0].Eval(ctx)
	if v.Kind == values.String && c.argType(0).Values != nil {
		return values.OfString(v.Bytes())
	}
	return v
}

// rejectGrouping is reached only by a misplaced GROUPING. The planner compiles the valid calls.
func rejectGrouping(*Call, *eval.Session) error { return errno.New(errno.InvalidGroupFuncUse) }
