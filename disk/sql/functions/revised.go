package functions

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// The prepare functions of the tables give the results of MySQL 5.5. In a personality with revised functions, revise then
// replaces the result type, and sometimes the run function, of each function whose meaning has changed.

func (c *Call) revise(s *eval.Session) error {
	if !s.Personality.HasRevisedFunctions() {
		return nil
	}
	switch c.name {
	case "if":
		c.reviseChoice(s, c.Args[1:])
	case "ifnull", "coalesce":
		c.reviseChoice(s, c.Args)
	case "greatest", "least":
		return c.reviseExtreme(s)
	case "round", "truncate", "ceil", "ceiling", "floor":
		c.reviseRounding()
	case "bit_count":
		if IsByteString(s, c.Args[0]) {
			c.setRun(countBitsOfBytes)
		}
	case "last_insert_id":
		c.typ.Unsigned = true
	default:
		c.reviseTemporal(s)
	}
	return nil
}

// setRun replaces the run function of this call only.
func (c *Call) setRun(run func(*Call, *eval.Context) values.Value) {
	own := *c.builtin
	own.run, c.builtin = run, &own
}

// reviseRounding keeps an integer an integer, and a DOUBLE without fixed decimals.
func (c *Call) reviseRounding() {
	switch t := c.argType(0); {
	case t.Class() == values.ClassInt:
		c.typ = eval.NumberType(disk.TypeLongLong, eval.IntDigits, 0, c.typ.Nullable)
		c.typ.Unsigned = t.Unsigned
	case c.typ.Column == disk.TypeDouble:
		c.typ.Length, c.typ.Decimals = eval.DoubleLength, values.NotFixedDecimals
	case c.typ.Column == disk.TypeDecimal && c.typ.Decimals > t.Decimals && !c.typ.VariableScale:
		c.typ.SetPrecision(t.Precision(), t.Decimals)
	}
}
