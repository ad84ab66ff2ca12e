package functions

import (
	"bytes"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/functions/locale"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// searchFunctions lists the functions that measure and search strings, and that convert between numbers and strings.
var searchFunctions = []builtin{
	{"length", 1, 1, returnsInt(10), length, 0},
	{"octet_length", 1, 1, returnsInt(10), length, 0},
	{"bit_length", 1, 1, returnsInt(10), bitLength, 0},
	{"char_length", 1, 1, returnsInt(10), charLength, 0},
	{"character_length", 1, 1, returnsInt(10), charLength, 0},
	{"ascii", 1, 1, returnsInt(3), ascii, 0},
	{"ord", 1, 1, returnsInt(21), ord, 0},
	{"locate", 2, 3, prepareLocate, locate, 0},
	{"position", 2, 2, prepareLocate, locate, 0},
	{"instr", 2, 2, prepareLocate, instr, 0},
	{"find_in_set", 2, 2, prepareFindInSet, findInSet, 0},
	{"hex", 1, 1, prepareHex, hex, 0},
	{"unhex", 1, 1, prepareUnhex, unhex, 0},
	{"bin", 1, 1, prepareConv, func(c *Call, ctx *eval.Context) values.Value { return inBase(c, ctx, 2) }, 0},
	{"oct", 1, 1, prepareConv, func(c *Call, ctx *eval.Context) values.Value { return inBase(c, ctx, 8) }, 0},
	{"conv", 3, 3, prepareConv, conv, 0},
	{"char", 1, variadic, prepareChar, char, 0},
	{"format", 2, 3, prepareFormatNumber, formatNumber, 0},
	{"charset", 1, 1, prepareSystemString, charsetName, 0},
	{"collation", 1, 1, prepareSystemString, collationName, 0},
	{"coercibility", 1, 1, prepareCoercibility, coercibility, 0},
}

func length(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	return values.OfInt(int64(len(text)))
}

func bitLength(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	return values.OfInt(int64(len(text)) * 8)
}

func charLength(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	return values.OfInt(int64(values.CharLength(text, eval.EncodingOf(c.argType(0)))))
}

func ascii(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	if len(text) == 0 {
		return values.OfInt(0)
	}
	return values.OfInt(int64(text[0]))
}

func ord(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	if len(text) == 0 {
		return values.OfInt(0)
	}
	m := eval.NewMatcher(eval.CollationInfo(eval.EncodingOf(c.argType(0))))
	return values.OfInt(int64(disk.FormIndex.Uint(m.Next(text))))
}

func prepareLocate(c *Call, s *eval.Session) error {
	c.typ.Length = 11
	text, what := &c.Args[0], &c.Args[1]
	if c.name == "locate" {
		text, what = what, text
	}
	won, err := searchCollation(s, "locate", true, text, what)
	m := eval.NewMatcher(won.Info)
	c.state = &m
	return err
}

// locate implements LOCATE(substring, text), with an optional start position.
func locate(c *Call, ctx *eval.Context) values.Value {
	text, also := c.evalString(ctx, 1)
	what, ok := c.evalString(ctx, 0)
	start := int64(1)
	if len(c.Args) > 2 {
		var given bool
		start, given = ctx.EvalInt(c.Args[2])
		ok = ok && (given || !ctx.Session.Personality.HasRevisedFunctions())
	}
	if !ok || !also {
		return values.Value{}
	}
	return values.OfInt(findSubstring(ctx, c.state.(*eval.Matcher), text, what, start))
}

func instr(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	what, also := c.evalString(ctx, 1)
	if !ok || !also {
		return values.Value{}
	}
	return values.OfInt(findSubstring(ctx, c.state.(*eval.Matcher), text, what, 1))
}

// findSubstring returns the 1-based character position of a substring, or 0.
func findSubstring(ctx *eval.Context, m *eval.Matcher, text, what []byte, start int64) int64 {
	if start < 1 || start-1 > int64(len(text)) {
		return 0
	}
	head := values.Prefix(text, int(start-1), m.Info.ID)
	if int(start-1) > values.CharLength(text, m.Info.ID) {
		return 0
	}
	if len(what) == 0 { // MySQL 5.5 returns this position in bytes
		return int64(len(head)) + 1
	}
	text = text[len(head):]
	if len(what) > len(text) && m.Info.BinaryOrder() {
		return 0
	}
	steps := searchStepsMax + 8*len(text)
	for at := start; ; at++ {
		found, compared := hasPrefix(m, text, what)
		if found {
			return at
		}
		if steps -= compared; steps < 0 {
			ctx.Fail(errno.TooComplex("the string search takes too many steps"))
			return 0
		}
		if len(text) == 0 {
			return 0
		}
		text = text[len(m.Next(text)):]
	}
}

// hasPrefix reports whether a string begins with another under a collation. The match must have the same length in
// bytes.
func hasPrefix(m *eval.Matcher, text, what []byte) (yes bool, compared int) {
	if len(text) < len(what) {
		return false, 0
	}
	whole, sought, window := text[:len(what)], what, text[len(what):]
	for ; len(what) > 0; compared++ {
		if len(text) == 0 {
			return false, compared
		}
		a, b := m.Next(text), m.Next(what)
		if !m.Equal(a, b) { // but one character may equal two, as ß equals ss
			return len(a) != len(b) && m.Info.CharMin == 1 && (len(window) == 0 || utf8.RuneStart(window[0])) && m.Equal(whole, sought), compared
		}
		text, what = text[len(a):], what[len(b):]
	}
	return len(text) == len(window), compared
}

func prepareFindInSet(c *Call, s *eval.Session) error {
	c.typ.Length = 3
	won, err := eval.AggregateCollations(s, "find_in_set", true, &c.Args[0], &c.Args[1])
	c.state = won.Info
	return err
}

func findInSet(c *Call, ctx *eval.Context) values.Value {
	what, ok := c.evalString(ctx, 0)
	set, also := c.evalString(ctx, 1)
	if !ok || !also {
		return values.Value{}
	}
	info := c.state.(*collation.Info)
	compare := collation.Comparer(info.ID)
	if len(set) == 0 {
		return values.OfInt(0)
	}
	// A comparison pads a short member, and may then read all of a long argument. Appending the commas prevents that.
	const longBytes = 256
	var withComma []byte
	if len(what) > longBytes {
		if _, _, found := values.CutAtComma(what, info.ID); found {
			return values.OfInt(0)
		}
		withComma = slices.Concat(what, values.Align([]byte{','}, info.ID))
	}
	for n := int64(1); ; n++ {
		member, rest, more := values.CutAtComma(set, info.ID)
		mayMatch := withComma == nil || !more || compare(set[:len(set)-len(rest)], withComma) == 0
		if mayMatch && compare(member, what) == 0 && collation.EqualWithoutPadding(info.ID, member, what) {
			if column, ok := eval.ColumnOf(c.Args[1]); ok && column.Type().Column == disk.TypeSet && (eval.IsInvariant(c.Args[0]) || ctx.Session.Personality.HasRevisedFunctions()) { // the member's position in the SET's definition
				n = int64(slices.IndexFunc(column.Type().Values, func(m []byte) bool { return bytes.Equal(m, member) })) + 1
			}
			return values.OfInt(n)
		}
		if set = rest; !more {
			return values.OfInt(0)
		}
	}
}

func prepareHex(c *Call, s *eval.Session) error {
	c.setStringType(c.argType(0).ByteLength()*2, nonASCIIDerivation(s))
	c.typ.Decimals = 0
	return nil
}

const hexDigits = "0123456789ABCDEF"

func hex(c *Call, ctx *eval.Context) values.Value {
	v := c.Args[0].Eval(ctx)
	if v.IsNull() {
		return v
	}
	if c.argType(0).Class() != values.ClassString {
		n := v.Uint()
		if (v.Kind == values.Double || v.Kind == values.DecimalKind) && !ctx.Session.Personality.HasRevisedFunctions() {
			if x := v.Double(); x <= -1<<63 || x >= 1<<64 {
				n = 1<<64 - 1
			} else if x >= 1<<63 {
				n = uint64(x)
			} else if x < 0 {
				n = uint64(int64(x - 0.5))
			} else {
				n = uint64(x + 0.5)
			}
		}
		return c.asciiResult(ctx, strings.ToUpper(strconv.FormatUint(n, 16)))
	}
	text := ctx.ToString(&v, c.argType(0))
	written := ctx.Buffer(2 * len(text))
	for _, b := range text {
		written = append(written, hexDigits[b>>4], hexDigits[b&15])
	}
	return values.OfString(c.fromASCII(ctx, written))
}

func prepareUnhex(c *Call, s *eval.Session) error {
	c.setStringType((c.argType(0).ByteLength()+1)/2, binaryDerivation)
	c.typ.Nullable, c.typ.Decimals = true, 0
	return nil
}

func unhex(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalASCII(ctx, 0)
	if !ok {
		return values.Value{}
	}
	read := ctx.Buffer(len(text)/2 + 1)
	half := len(text)%2 == 1
	var b byte
	for _, digit := range text {
		n := int(digit - '0')
		if digit < '0' || digit > '9' {
			if n = strings.IndexByte(hexDigits, digit&^0x20); n < 10 {
				return values.Value{}
			}
		}
		b = b<<4 | byte(n)
		if half {
			read = append(read, b)
		}
		half = !half
	}
	return values.OfString(read)
}

func prepareConv(c *Call, s *eval.Session) error {
	c.setStringTypeBytes(setBits, nonASCIIDerivation(s))
	c.typ.Nullable = true
	return nil
}

// BecomesUnsigned reports whether the call converts a number to another base. MySQL 5.5 flags such a result as
// unsigned once a value has been computed.
func (c *Call) BecomesUnsigned() bool {
	switch c.builtin.name {
	case "bin", "oct":
		return true
	case "conv":
		from, ok := c.Args[1].(*eval.Literal)
		return ok && from.Value.Int() > 0
	}
	return false
}

func inBase(c *Call, ctx *eval.Context, base int) values.Value {
	v := c.Args[0].Eval(ctx)
	if v.IsNull() {
		return v
	}
	text := ctx.ToString(&v, c.argType(0))
	return c.convertBase(ctx, &v, text, 10, base)
}

func conv(c *Call, ctx *eval.Context) values.Value {
	v := c.Args[0].Eval(ctx)
	from, has := ctx.EvalInt(c.Args[1])
	to, also := ctx.EvalInt(c.Args[2])
	const most = 36
	if v.IsNull() || !has || !also || max(from, -from) > most || max(from, -from) < 2 || max(to, -to) > most || max(to, -to) < 2 {
		return values.Value{}
	}
	return c.convertBase(ctx, &v, ctx.ToString(&v, c.argType(0)), int(from), int(to))
}

// convertBase parses the longest valid prefix of text as a number in one base, and formats the number in another. A
// negative base means signed.
func (c *Call) convertBase(ctx *eval.Context, v *values.Value, text []byte, from, to int) values.Value {
	if len(text) == 0 {
		return values.Value{}
	}
	ctx.ConvertedBase, text = true, values.Narrow(text, c.argType(0))
	n := v.Uint()
	if c.argType(0).Column != disk.TypeBit {
		n = readBase(text, from)
	}
	if to < 0 {
		return c.asciiResult(ctx, strings.ToUpper(strconv.FormatInt(int64(n), -to)))
	}
	return c.asciiResult(ctx, strings.ToUpper(strconv.FormatUint(n, to)))
}

func readBase(text []byte, base int) (n uint64) {
	signed := base < 0
	if signed {
		base = -base
	}
	text = bytes.TrimLeft(text, " \t\n\v\f\r")
	negative := len(text) > 0 && text[0] == '-'
	if negative || len(text) > 0 && text[0] == '+' {
		text = text[1:]
	}
	over := false
	for _, c := range text {
		digit := base
		switch {
		case c >= '0' && c <= '9':
			digit = int(c - '0')
		case c|0x20 >= 'a' && c|0x20 <= 'z':
			digit = int(c|0x20-'a') + 10
		}
		if digit >= base {
			break
		}
		if n > (1<<64-1-uint64(digit))/uint64(base) {
			over = true
		}
		n = n*uint64(base) + uint64(digit)
	}
	switch {
	case signed && (over || n > 1<<63-1):
		if negative {
			return 1 << 63
		}
		return 1<<63 - 1
	case over:
		return 1<<64 - 1
	case negative:
		return -n
	}
	return n
}

func prepareChar(c *Call, _ *eval.Session) error {
	c.setStringType(4*len(c.Args), binaryDerivation)
	return nil
}

func char(c *Call, ctx *eval.Context) values.Value {
	text, unit := ctx.Buffer(4*len(c.Args)), eval.CollationInfo(c.typ.Collation).CharMin // each argument is padded to whole code units
	for _, arg := range c.Args {
		n, ok := ctx.EvalInt(arg)
		if !ok {
			continue
		}
		size := max((bits.Len32(uint32(n))+7)/8, 1)
		for size = (size + unit - 1) / unit * unit; size > 0; size-- {
			text = append(text, byte(uint32(n)>>(8*size-8)))
		}
	}
	if c.typ.Collation != collation.Binary {
		if valid := values.AcceptedLen(ctx.Session.Personality, text, c.typ.Collation); valid < len(text) {
			ctx.Warn(errno.InvalidCharacterString, eval.CollationInfo(c.typ.Collation).Charset, hexOf(text[valid:]))
			return wellFormedPart(ctx, text, valid)
		}
	}
	return values.OfString(text)
}

// wellFormedPart returns the valid prefix of a malformed string, or NULL in strict mode.
func wellFormedPart(ctx *eval.Context, text []byte, valid int) values.Value {
	if refusesMalformed(ctx.Session) {
		return values.Value{}
	}
	return values.OfString(text[:valid])
}

func refusesMalformed(s *eval.Session) bool {
	return s.Mode&(eval.ModeStrictAllTables|eval.ModeStrictTransTables) != 0
}

func hexOf(text []byte) string {
	var b strings.Builder
	for _, c := range text[:min(len(text), 6)] {
		b.WriteByte(hexDigits[c>>4])
		b.WriteByte(hexDigits[c&15])
	}
	return b.String()
}

func prepareFormatNumber(c *Call, s *eval.Session) error {
	c.Args[0] = eval.Narrowed(c.Args[0])
	length := c.argLength(0)
	c.setStringType(length+length/3+2+values.NotFixedDecimals, nonASCIIDerivation(s))
	return nil
}

const formatDecimalsMax = 30

func formatNumber(c *Call, ctx *eval.Context) values.Value {
	class := c.argType(0).Class()
	if class == values.ClassInt {
		class = values.ClassDecimal
	}
	v := ctx.EvalFor(c.Args[0], class)
	n, ok := ctx.EvalInt(c.Args[1])
	if v.IsNull() || !ok {
		return values.Value{}
	}
	decimals := int(max(min(n, formatDecimalsMax), 0))
	style, _ := locale.LookupNumberFormat("en_US")
	if len(c.Args) > 2 {
		name, _ := c.evalASCII(ctx, 2)
		var known bool
		if ctx.Session.Personality.HasRevisedFunctions() {
			style, known = locale.LookupRevisedNumberFormat(string(name))
		} else {
			style, known = locale.LookupNumberFormat(string(name))
		}
		if !known {
			ctx.Warn(errno.UnknownLocale, name)
		}
	}
	var digits []byte
	if class == values.ClassDecimal {
		d := ctx.ToDecimal(&v)
		d = d.Round(decimals)
		digits = d.AppendText(nil)
	} else {
		digits = values.AppendDouble(nil, roundDouble(ctx.ToDouble(&v), decimals, false), decimals)
	}
	return values.OfString(c.fromASCII(ctx, style.Append(ctx.Buffer(2*len(digits)), digits)))
}

func prepareSystemString(c *Call, _ *eval.Session) error {
	info, _ := collation.Lookup(utf8General)
	c.setStringType(64, eval.Derivation{Info: info, Coercibility: values.CoercibilitySystem, ASCII: true})
	c.typ.Nullable = false
	return nil
}

func charsetName(c *Call, ctx *eval.Context) values.Value {
	return c.asciiResult(ctx, ctx.Session.Personality.ShownCharset(collationOf(c.argType(0)).Charset))
}

func collationName(c *Call, ctx *eval.Context) values.Value {
	return c.asciiResult(ctx, ctx.Session.Personality.ShownCharset(collationOf(c.argType(0)).Name))
}

func collationOf(t *values.Type) *collation.Info { return eval.CollationInfo(t.Collation) }

func prepareCoercibility(c *Call, _ *eval.Session) error {
	c.typ.Length, c.typ.Nullable = 10, false
	return nil
}

func coercibility(c *Call, _ *eval.Context) values.Value {
	return values.OfInt(int64(c.argType(0).Coercibility))
}
