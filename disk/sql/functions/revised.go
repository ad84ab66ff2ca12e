package functions

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions/cipher"
	"github.com/pandabeardb/panda/disk/sql/functions/libm"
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
		c.typ.Nullable = c.argType(len(c.Args) - 1).Nullable
		c.reviseChoice(s, c.Args)
	case "bin", "oct", "conv":
		c.setStringType(setBits+len("-"), eval.DerivationOf(&c.typ))
	case "greatest", "least":
		return c.reviseExtreme(s)
	case "round", "truncate", "ceil", "ceiling", "floor":
		c.reviseRounding()
	case "bit_count":
		if IsByteString(s, c.Args[0]) {
			c.setRun(countBitsOfBytes)
		}
	case "nullif":
		c.reviseNullIf()
	case "log2":
		c.setRun(logarithm(libm.Log2))
	case "aes_decrypt":
		c.setRun(decryptWith(cipher.DecryptAESChecked))
	case "abs":
		c.typ.Decimals = numericDecimals(c.argType(0))
	case "md5", "sha", "sha1", "sha2", "format":
		c.typ.ASCII = true
	case "hex":
		if c.typ.ASCII = true; c.argType(0).Class() != values.ClassString {
			c.setStringType(len("FFFFFFFFFFFFFFFF"), connectionDerivation(s))
		}
	case "quote":
		if c.typ.Collation == collation.Binary || c.typ.Coercibility >= values.CoercibilityNumeric {
			c.setStringType(max(c.typ.CharLength(), len("NULL")), connectionDerivation(s))
		} else {
			c.setStringType(max(2*c.argLength(0)+2, len("NULL")), eval.DerivationOf(&c.typ))
		}
	case "to_days", "datediff":
		c.setDigits(len("3652424"))
	case "hour":
		c.setDigits(len("838"))
	case "extract":
		largest := values.Temporal{Year: 9999, Month: 12, Day: 25, Hour: 838, Minute: 59, Second: 59, Micros: 999999}
		c.setDigits(len(strconv.FormatInt(extractUnit(&largest, c.Unit, 0), 10)))
	case "to_seconds", "period_add", "period_diff": // the lengths of 5.5 are too short
		c.typ.Length, c.typ.Digits = eval.IntDigits, 0
	case "unhex", "inet_aton":
		c.warnOfNullResult()
	case "last_insert_id":
		c.typ.Unsigned, c.typ.Length = true, eval.IntDigits
	default:
		c.reviseTemporal(s)
	}
	if t := &c.typ; t.Column == disk.TypeLongLong && !t.Unsigned && !t.Boolean && t.Digits == 0 && t.Length < eval.IntDigits && !c.PassesArgument() {
		t.Digits = uint8(t.Length) // the lengths of 5.5 have no room for a sign, so a DECIMAL derived from one would lose a digit
	}
	if c.warnAsNumber(s); c.typ.Column.IsString() && c.typ.Class() == values.ClassString {
		c.typ.Decimals = values.NotFixedDecimals
	}
	if t := &c.typ; t.LengthInBytes && t.ByteLength() > math.MaxUint16 && t.CharLength() <= math.MaxUint16 { // a temporary table must not use TEXT
		c.setStringType(math.MaxUint16+1, eval.DerivationOf(t))
	}
	return nil
}

// textLength returns the number of characters that MySQL 8 reserves for a value's text. The length of a DOUBLE(M,D)
// counts only its digits.
func textLength(t *values.Type) int {
	if t.Column == disk.TypeDouble {
		return max(t.CharLength(), eval.DoubleColumnLength)
	}
	return t.CharLength()
}

// setDigits sets the precision of an integer result. It decides whether FLOOR(x / 7) is an integer or a DECIMAL.
func (c *Call) setDigits(n int) { c.typ.Length, c.typ.Digits = uint32(n+1), uint8(n) }

// IsRemoved reports whether a built-in function of MySQL 5.5 is missing from the personality's release. It still works
// here, but must not silently hide a stored function of that name.
func IsRemoved(s *eval.Session, name string) bool {
	if !s.Personality.HasRevisedFunctions() {
		return false
	}
	switch name {
	case "encode", "decode", "encrypt", "des_encrypt", "des_decrypt", "password", "old_password":
		return true
	case "point", "linestring", "polygon", "multipoint", "multilinestring", "multipolygon", "geometrycollection":
		return false
	}
	return !strings.HasPrefix(name, "mbr") && slices.ContainsFunc(spatialFunctions, func(b builtin) bool { return b.name == name })
}

// warnAsNumber makes a string result raise a warning, and thus an error in strict mode, if it is read as a number but is
// not one.
func (c *Call) warnAsNumber(s *eval.Session) {
	switch c.name {
	case "date_add_interval", "adddate", "subdate", "timestampadd", "addtime", "subtime", "regexp_substr", "regexp_replace", "elt":
	default:
		if isText(&c.typ) && s.Personality.HasRevisedConversions() {
			c.setRun(c.run)
			c.flags |= flagWarnsAsNumber
		}
	}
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
	case t.Class() == values.ClassDecimal && c.name != "round" && c.name != "truncate":
		digits := t.Precision() - int(t.Decimals) + 1
		if c.typ.Column = disk.TypeLongLong; digits >= len("9223372036854775807") {
			c.typ.Column = disk.TypeDecimal
		} else {
			digits = eval.IntDigits - 1
		}
		c.typ.SetPrecision(min(digits, values.PrecisionMax), 0)
	case c.typ.Column == disk.TypeDouble:
		c.typ.Length, c.typ.Decimals = eval.DoubleLength, values.NotFixedDecimals
	case c.typ.Column == disk.TypeDecimal && c.typ.Decimals > t.Decimals && !c.typ.VariableScale:
		c.typ.SetPrecision(t.Precision(), t.Decimals)
	}
}

// searchCollation returns the collation of a function that searches or edits the string args[0]. In MySQL 8 that string
// alone decides.
func searchCollation(s *eval.Session, name string, compare bool, args ...*eval.Expression) (eval.Derivation, error) {
	if s.Personality.HasRevisedFunctions() {
		return eval.AdoptCollation(s, name, args...)
	}
	return eval.AggregateCollations(s, name, compare, args...)
}

// reviseArguments runs before the prepare function.
func (c *Call) reviseArguments(s *eval.Session) (err error) {
	if !s.Personality.HasRevisedFunctions() {
		return nil
	}
	c.isRevised = true
	if c.name == "json_length" && len(c.Args) == 2 { // the path may have wildcards
		part, err := NewByName(s, "json_extract", c.Args...)
		c.Args = []eval.Expression{part}
		return err
	}
	switch c.deriveParameters(s); c.name {
	case "if":
		UnifyResults(s, c.Args, 1, 1)
	case "field", "interval":
		eval.DeriveSearchedNumbers(s, c.Args)
	case "ifnull", "coalesce", "greatest", "least":
		UnifyResults(s, c.Args, 0, 1)
	case "json_array", "json_object", "json_set", "json_insert", "json_replace", "json_array_append", "json_array_insert":
		for i := range c.Args {
			if c.name == "json_array" || i > 0 && (len(c.Args)-i)%2 == 1 {
				c.Args[i] = AsJSONValue(s, c.Args[i])
			}
		}
	}
	return nil
}

// warnOfNullResult makes the function warn when it cannot convert its string argument.
func (c *Call) warnOfNullResult() {
	run := c.run
	c.typ.Nullable = true
	c.setRun(func(c *Call, ctx *eval.Context) values.Value {
		v := run(c, ctx)
		if v.IsNull() && isRepeatable(c.Args[0]) {
			if text, ok := c.evalString(ctx, 0); ok {
				ctx.AddWarning("Warning", c.wrongString(text))
			}
		}
		return v
	})
}
