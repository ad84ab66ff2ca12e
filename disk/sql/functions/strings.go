package functions

import (
	"bytes"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// stringFunctions lists the functions that return strings.
var stringFunctions = []builtin{
	{"concat", 1, variadic, prepareConcat, concat, 0},
	{"concat_ws", 2, variadic, prepareConcatWS, concatWS, 0},
	{"lower", 1, 1, prepareCase, lower, 0},
	{"lcase", 1, 1, prepareCase, lower, 0},
	{"upper", 1, 1, prepareCase, upper, 0},
	{"ucase", 1, 1, prepareCase, upper, 0},
	{"reverse", 1, 1, prepareSameLength, reverse, 0},
	{"left", 2, 2, prepareLeft, left, 0},
	{"right", 2, 2, prepareLeft, right, 0},
	{"substring", 2, 3, prepareSubstring, substring, 0},
	{"substr", 2, 3, prepareSubstring, substring, 0},
	{"mid", 3, 3, prepareSubstring, substring, 0},
	{"substring_index", 3, 3, prepareSubstringIndex, substringIndex, 0},
	{"ltrim", 1, 1, prepareSameLength, func(c *Call, ctx *eval.Context) values.Value { return trimSpaces(c, ctx, true, false) }, 0},
	{"rtrim", 1, 1, prepareSameLength, func(c *Call, ctx *eval.Context) values.Value { return trimSpaces(c, ctx, false, true) }, 0},
	{"lpad", 3, 3, preparePad, func(c *Call, ctx *eval.Context) values.Value { return pad(c, ctx, true) }, 0},
	{"rpad", 3, 3, preparePad, func(c *Call, ctx *eval.Context) values.Value { return pad(c, ctx, false) }, 0},
	{"repeat", 2, 2, prepareRepeat, repeat, 0},
	{"space", 1, 1, prepareSpace, space, 0},
	{"replace", 3, 3, prepareReplace, replace, 0},
	{"insert", 4, 4, prepareInsert, insert, 0},
	{"quote", 1, 1, prepareQuote, quote, 0},
	{"make_set", 2, variadic, prepareMakeSet, makeSet, 0},
	{"export_set", 3, 5, prepareExportSet, exportSet, 0},
	{"soundex", 1, 1, prepareSoundex, soundex, 0},
}

// setLongStringType is like setStringType for lengths that may exceed the limit, in which case the result is
// nullable.
func (c *Call) setLongStringType(characters int, won eval.Derivation) {
	bytes := characters * won.Info.CharMax
	if bytes >= eval.BlobLength {
		bytes = eval.BlobLength
		c.typ.Nullable = true
	}
	c.setStringTypeBytes(bytes, won)
}

// prepareSameLength makes the result a string as long as the argument.
func prepareSameLength(c *Call, s *eval.Session) error {
	length := c.argLength(0)
	won, err := c.aggregateCollations(s, 0, 1)
	c.setStringType(length, won)
	return err
}

func prepareCase(c *Call, s *eval.Session) error {
	length := c.argLength(0)
	won, err := c.aggregateCollations(s, 0, 1)
	c.setLongStringType(length, won)
	return err
}

func prepareConcat(c *Call, s *eval.Session) error {
	length := 0
	for i := range c.Args {
		length += c.argLength(i)
	}
	won, err := c.aggregateCollations(s, 0, len(c.Args))
	c.setLongStringType(length, won)
	return err
}

func concat(c *Call, ctx *eval.Context) values.Value {
	size := 0
	var few [8][]byte
	texts := few[:0]
	for i := range c.Args {
		text, ok := c.evalString(ctx, i)
		if !ok {
			return values.Value{}
		}
		texts, size = append(texts, text), size+len(text)
	}
	return c.joinStrings(ctx, texts, nil, size)
}

func (c *Call) joinStrings(ctx *eval.Context, texts [][]byte, separator []byte, size int) values.Value {
	if !c.reserveResult(ctx, size) {
		return values.Value{}
	}
	joined := ctx.Buffer(size)
	for i, text := range texts {
		if i > 0 {
			joined = append(joined, separator...)
		}
		joined = append(joined, text...)
	}
	return values.OfString(joined)
}

func prepareConcatWS(c *Call, s *eval.Session) error {
	length := c.argLength(0) * (len(c.Args) - 2)
	for i := range c.Args[1:] {
		length += c.argLength(i + 1)
	}
	won, err := c.aggregateCollations(s, 0, len(c.Args))
	c.setLongStringType(length, won)
	return err
}

func concatWS(c *Call, ctx *eval.Context) values.Value {
	separator, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	size := 0
	var few [8][]byte
	texts := few[:0]
	for i := range c.Args[1:] {
		if text, ok := c.evalString(ctx, i+1); ok {
			texts, size = append(texts, text), size+len(text)+len(separator)
		}
	}
	return c.joinStrings(ctx, texts, separator, size)
}

func lower(c *Call, ctx *eval.Context) values.Value { return changeCase(c, ctx, false) }
func upper(c *Call, ctx *eval.Context) values.Value { return changeCase(c, ctx, true) }

// changeCase converts a string to upper or lower case. A character is unchanged if the collation has no counterpart for
// it.
func changeCase(c *Call, ctx *eval.Context, upper bool) values.Value {
	text, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	id := c.typ.Collation
	if id == collation.Binary {
		return values.OfString(text)
	}
	to, changed := collation.CaseOf(id, upper), ctx.Buffer(len(text))
	if to.Bytes != nil {
		for _, b := range text {
			changed = append(changed, to.Bytes[b])
		}
		return values.OfString(changed)
	}
	m := eval.NewMatcher(eval.CollationInfo(id))
	for len(text) > 0 {
		if text[0] < utf8.RuneSelf && m.Info.CharMin == 1 {
			if other := to.Rune(rune(text[0])); other < utf8.RuneSelf {
				changed, text = append(changed, byte(other)), text[1:]
				continue
			}
		}
		character := m.Next(text)
		text = text[len(character):]
		changed = append(changed, changeCharacterCase(&m, character, to.Rune)...)
	}
	return values.OfString(changed)
}

// changeCharacterCase returns one character in the other case.
func changeCharacterCase(m *eval.Matcher, character []byte, to func(rune) rune) []byte {
	var buffer [8]byte
	r, _ := utf8.DecodeRune(m.Charset.AppendUTF8(buffer[:0], character))
	if other := to(r); other != r {
		if encoded, ok := m.Charset.Encode(other); ok {
			return encoded
		}
	}
	return character
}

func reverse(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	m := eval.NewMatcher(eval.CollationInfo(c.typ.Collation))
	reversed := ctx.Alloc(len(text))
	at := len(reversed)
	for len(text) > 0 {
		character := m.Next(text)
		text = text[len(character):]
		at -= len(character)
		copy(reversed[at:], character)
	}
	return values.OfString(reversed)
}

// constantInt returns the value of an integer argument that is known at compile time.
func constantInt(s *eval.Session, e eval.Expression) (n int, ok bool) {
	v, known := eval.ConstantValue(s, e)
	if !known {
		return 0, false
	}
	if v.Kind == values.Uint {
		return int(min(v.Uint(), 1<<31-1)), true
	}
	return int(max(min(v.Int(), 1<<31-1), -1<<31)), true
}

// evalCount evaluates a position or a count. An unsigned value beyond BIGINT does not become negative.
func (c *Call) evalCount(ctx *eval.Context, i int) (int64, bool) {
	n, unsigned, ok := ctx.EvalInteger(c.Args[i])
	if unsigned {
		n = min(n, 1<<63-1)
	}
	return int64(n), ok
}

func prepareLeft(c *Call, s *eval.Session) error {
	length := c.argLength(0)
	if n, ok := constantInt(s, c.Args[1]); ok {
		length = max(min(length, n), 0)
	}
	won, err := c.aggregateCollations(s, 0, 1)
	c.setStringType(length, won)
	return err
}

func left(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	n, unsigned, also := ctx.EvalInteger(c.Args[1])
	if !ok || !also {
		return values.Value{}
	}
	if !unsigned && int64(n) <= 0 {
		return values.OfString([]byte{})
	}
	return values.OfString(values.Prefix(text, int(min(n, 1<<31)), c.typ.Collation))
}

func right(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	n, unsigned, also := ctx.EvalInteger(c.Args[1])
	if !ok || !also {
		return values.Value{}
	}
	if !unsigned && int64(n) <= 0 {
		return values.OfString([]byte{})
	}
	skipped := values.CharLength(text, c.typ.Collation) - int(min(n, 1<<31))
	if skipped <= 0 {
		return values.OfString(text)
	}
	return values.OfString(text[len(values.Prefix(text, skipped, c.typ.Collation)):])
}

func prepareSubstring(c *Call, s *eval.Session) error {
	length := c.argType(0).ByteLength() // MySQL 5.5 uses the byte length as the character length here
	if s.Personality.HasRevisedFunctions() {
		length = c.argLength(0)
	}
	if start, ok := constantInt(s, c.Args[1]); ok {
		if start < 0 {
			if length = min(-start, length+1); length > c.argType(0).ByteLength() {
				length = 0
			}
		} else {
			length -= min(int(uint32(start-1)), length)
		}
	}
	if len(c.Args) > 2 {
		if n, ok := constantInt(s, c.Args[2]); ok {
			length = max(min(length, n), 0)
		}
	}
	won, err := c.aggregateCollations(s, 0, 1)
	c.setStringType(length, won)
	return err
}

func substring(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	start, also := c.evalCount(ctx, 1)
	length := int64(1 << 31)
	if len(c.Args) > 2 {
		n, unsigned, ok := ctx.EvalInteger(c.Args[2])
		if !ok {
			return values.Value{}
		}
		if length = int64(min(n, 1<<31)); !unsigned && int64(n) < 0 {
			length = 0
		}
	}
	if !ok || !also {
		return values.Value{}
	}
	if start < 0 {
		start += int64(values.CharLength(text, c.typ.Collation)) + 1
	}
	if start <= 0 || length <= 0 || start > int64(len(text)) {
		return values.OfString([]byte{})
	}
	text = text[len(values.Prefix(text, int(start-1), c.typ.Collation)):]
	return values.OfString(values.Prefix(text, int(length), c.typ.Collation))
}

func prepareSubstringIndex(c *Call, s *eval.Session) error {
	length := c.argLength(0)
	won, err := searchCollation(s, "substring_index", true, &c.Args[0], &c.Args[1])
	c.setStringType(length, won)
	return err
}

func substringIndex(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	delimiter, has := c.evalString(ctx, 1)
	count, also := ctx.EvalInt(c.Args[2])
	if !ok || !has || !also {
		return values.Value{}
	}
	if len(text) == 0 || len(delimiter) == 0 || count == 0 {
		return values.OfString([]byte{})
	}
	info := eval.CollationInfo(c.typ.Collation)
	if count < 0 && info.CharMax == 1 { // counted from the right, which matters if delimiters overlap
		at := len(text)
		for ; count < 0 && at >= 0; count++ {
			at = bytes.LastIndex(text[:at], delimiter)
		}
		if at < 0 {
			return values.OfString(text)
		}
		return values.OfString(text[at+len(delimiter):])
	}
	m := eval.NewMatcher(info)
	// nth returns the position of the n-th delimiter. If there are fewer, it returns -1 and their count.
	nth := func(n int64) (at int, seen int64) {
		for from := 0; ; from = at + len(delimiter) {
			next := indexAligned(&m, text[from:], delimiter)
			if next < 0 {
				return -1, seen
			}
			if at, seen = from+next, seen+1; seen == n {
				return at, seen
			}
		}
	}
	at, all := nth(count)
	switch {
	case at >= 0:
		return values.OfString(text[:at])
	case count < 0 && count >= -all:
		at, _ = nth(all + count + 1)
		return values.OfString(text[at+len(delimiter):])
	}
	return values.OfString(text)
}

func trimSpaces(c *Call, ctx *eval.Context, leading, trailing bool) values.Value {
	text, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	blank := spaceOf(c.typ.Collation)
	return values.OfString(trim(text, blank, leading, trailing))
}

// spaceOf returns the encoding of a space in a collation's character set.
func spaceOf(id uint16) []byte { return collation.CharsetOf(id).Blank() }

func trim(text, remove []byte, leading, trailing bool) []byte {
	if len(remove) == 0 {
		return text
	}
	for leading && bytes.HasPrefix(text, remove) {
		text = text[len(remove):]
	}
	for trailing && bytes.HasSuffix(text, remove) {
		text = text[:len(text)-len(remove)]
	}
	return text
}

// trimTrailing removes a repeated suffix without splitting a character. In character sets such as sjis and gbk, the last
// byte of a character can be an ASCII character.
func trimTrailing(text, remove []byte, id uint16) []byte {
	end, info := len(trim(text, remove, false, true)), eval.CollationInfo(id)
	if end == len(text) || info.CharMax == 1 || strings.HasPrefix(info.Charset, "utf") {
		return text[:end]
	}
	m := eval.NewMatcher(info)
	for at := 0; at != end; {
		if at < end {
			at += len(m.Next(text[at:]))
		} else {
			end += len(remove)
		}
	}
	return text[:end]
}

// Trim compiles TRIM([LEADING|TRAILING|BOTH] remove FROM x). args holds x and, optionally, the string to remove.
func Trim(s *eval.Session, args []eval.Expression, leading, trailing bool) (eval.Expression, error) {
	if !leading && !trailing {
		leading, trailing = true, true
	}
	c := &Call{Args: args, state: [2]bool{leading, trailing}, isRevised: s.Personality.HasRevisedFunctions()}
	c.builtin = &builtin{name: "trim", run: func(c *Call, ctx *eval.Context) values.Value {
		if len(c.Args) == 1 {
			return trimSpaces(c, ctx, leading, trailing)
		}
		text, ok := c.evalString(ctx, 0)
		remove, also := c.evalString(ctx, 1)
		if !ok || !also {
			return values.Value{}
		}
		if text = trim(text, remove, leading, false); trailing {
			text = trimTrailing(text, remove, c.typ.Collation)
		}
		return values.OfString(text)
	}}
	length := c.argLength(0)
	for i := range args {
		c.typ.Nullable = c.typ.Nullable || c.argType(i).Nullable
	}
	var won eval.Derivation
	var err error
	if len(args) > 1 && s.Personality.HasRevisedFunctions() {
		won, err = eval.AdoptCollation(s, "trim", &c.Args[0], &c.Args[1])
	} else if len(args) > 1 {
		name := "trim"
		if !trailing {
			name = "ltrim"
		} else if !leading {
			name = "rtrim"
		}
		won, err = eval.AggregateCollations(s, name, true, &c.Args[1], &c.Args[0])
	} else {
		won, err = c.aggregateCollations(s, 0, 1)
	}
	c.setStringType(length, won)
	c.warnAsNumber(s)
	return c, err
}

func preparePad(c *Call, s *eval.Session) error {
	won, err := searchCollation(s, c.name, false, &c.Args[0], &c.Args[2])
	c.setRepeatedType(s, 1, won)
	return err
}

// setRepeatedType sets the result length from a constant count argument, or to the maximum if the count is not
// constant.
func (c *Call) setRepeatedType(s *eval.Session, times int, won eval.Derivation) {
	n, ok := constantInt(s, c.Args[1])
	if !ok {
		c.setStringTypeBytes(eval.BlobLength, won)
		c.typ.Nullable = true
		return
	}
	if n < 0 {
		n = 1<<31 - 1
	}
	c.setLongStringType(times*n, won)
}

func pad(c *Call, ctx *eval.Context, before bool) values.Value {
	text, ok := c.evalString(ctx, 0)
	n, unsigned, has := ctx.EvalInteger(c.Args[1])
	with, also := c.evalString(ctx, 2)
	if !ok || !has || !also || !unsigned && int64(n) < 0 {
		return values.Value{}
	}
	count := int(min(n, 1<<31-1))
	id := c.typ.Collation
	missing := count - values.CharLength(text, id)
	if missing <= 0 {
		return values.OfString(values.Prefix(text, count, id))
	}
	if !c.reserveResult(ctx, count*eval.CollationInfo(id).CharMax) {
		return values.Value{}
	}
	each := values.CharLength(with, id)
	if each == 0 && ctx.Session.Personality.HasRevisedFunctions() {
		return values.OfString([]byte{})
	}
	if each == 0 {
		return values.Value{}
	}
	padding := bytes.Repeat(with, missing/each)
	padding = append(padding, values.Prefix(with, missing%each, id)...)
	if before {
		return values.OfString(append(padding, text...))
	}
	return values.OfString(append(append(ctx.Buffer(len(text)+len(padding)), text...), padding...))
}

func prepareRepeat(c *Call, s *eval.Session) error {
	length := c.argLength(0)
	won, err := c.aggregateCollations(s, 0, 1)
	if n, ok := constantInt(s, c.Args[1]); ok && n < 0 && length > 0 {
		c.setLongStringType(eval.BlobLength, won)
		return err
	}
	c.setRepeatedType(s, length, won)
	return err
}

func repeat(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	n, unsigned, also := ctx.EvalInteger(c.Args[1])
	if !ok || !also {
		return values.Value{}
	}
	if n == 0 || !unsigned && int64(n) < 0 || len(text) == 0 {
		return values.OfString([]byte{})
	}
	n = min(n, 1<<31-1)
	if !c.reserveResult(ctx, len(text)*int(n)) {
		return values.Value{}
	}
	return values.OfString(bytes.Repeat(text, int(n)))
}

func prepareSpace(c *Call, s *eval.Session) error {
	n, ok := constantInt(s, c.Args[0])
	if !ok || n < 0 {
		n = eval.BlobLength
	}
	c.setLongStringType(n, connectionDerivation(s))
	return nil
}

func space(c *Call, ctx *eval.Context) values.Value {
	n, ok := c.evalCount(ctx, 0)
	if !ok {
		return values.Value{}
	}
	blank := spaceOf(c.typ.Collation)
	n = max(min(n, 1<<31-1), 0)
	if !c.reserveResult(ctx, int(n)*len(blank)) {
		return values.Value{}
	}
	return values.OfString(bytes.Repeat(blank, int(n)))
}

func prepareReplace(c *Call, s *eval.Session) error {
	length := c.argLength(0)
	if more := c.argLength(2) - c.argLength(1); more > 0 && c.argLength(1) > 0 {
		length += length / c.argLength(1) * more
	}
	won, err := searchCollation(s, "replace", true, &c.Args[0], &c.Args[1], &c.Args[2])
	if won.Coercibility == values.CoercibilityNumeric {
		won, err = c.aggregateCollations(s, 0, len(c.Args))
	}
	c.setLongStringType(length, won)
	return err
}

func replace(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	from, also := c.evalString(ctx, 1)
	if !ok || !also {
		return values.Value{}
	}
	info := eval.CollationInfo(c.typ.Collation)
	found := bytes.Contains(text, from)
	if (len(from) == 0 || !found && (info.CharMax == 1 || strings.HasSuffix(info.Name, "_bin"))) && !ctx.Session.Personality.HasRevisedFunctions() {
		return values.OfString(text)
	}
	to, ok := c.evalString(ctx, 2)
	if !ok {
		return values.Value{}
	}
	if !found || len(from) == 0 {
		return values.OfString(text)
	}
	m := eval.NewMatcher(info)
	replaced := ctx.Buffer(len(text))
	for at := indexAligned(&m, text, from); at >= 0; at = indexAligned(&m, text, from) {
		replaced, text = append(append(replaced, text[:at]...), to...), text[at+len(from):]
		if !c.fitsPacket(ctx, len(replaced)+len(text)) {
			return values.Value{}
		}
	}
	return values.OfString(append(replaced, text...))
}

// indexAligned returns the first character boundary at which a substring occurs, or -1.
func indexAligned(m *eval.Matcher, text, what []byte) int {
	for at := 0; ; {
		found := bytes.Index(text[at:], what)
		if found < 0 {
			return -1
		}
		for found += at; at < found; {
			at += len(m.Next(text[at:]))
		}
		if at == found {
			return at
		}
	}
}

func prepareInsert(c *Call, s *eval.Session) error {
	length := c.argLength(0) + c.argLength(3)
	won, err := searchCollation(s, "insert", false, &c.Args[0], &c.Args[3])
	c.setLongStringType(length, won)
	return err
}

func insert(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	with, has := c.evalString(ctx, 3)
	start, also := ctx.EvalInt(c.Args[1])
	length, all := ctx.EvalInt(c.Args[2])
	if !ok || !has || !also || !all {
		return values.Value{}
	}
	id := c.typ.Collation
	if start < 1 || start-1 > int64(values.CharLength(text, id)) || start > int64(len(text)) && ctx.Session.Personality.HasRevisedFunctions() {
		return values.OfString(text)
	}
	if length < 0 || length > int64(len(text)) {
		length = int64(len(text))
	}
	head := values.Prefix(text, int(start-1), id)
	tail := text[len(head):]
	tail = tail[len(values.Prefix(tail, int(length), id)):]
	return c.joinStrings(ctx, [][]byte{head, with, tail}, nil, len(head)+len(with)+len(tail))
}

func prepareQuote(c *Call, s *eval.Session) error {
	c.setStringTypeBytes(min(c.argType(0).ByteLength()*2+2, eval.BlobLength), eval.DerivationOf(c.argType(0)))
	return nil
}

func quote(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	if !ok {
		return c.asciiResult(ctx, "NULL")
	}
	if collation.IsWide(c.typ.Collation) {
		quoted := appendQuoted(ctx, values.Narrow(text, &c.typ), collation.UTF8MB4Binary)
		return values.OfString(ctx.ConvertCharset(quoted, collation.UTF8MB4Binary, c.typ.Collation))
	}
	return values.OfString(appendQuoted(ctx, text, c.typ.Collation))
}

func appendQuoted(ctx *eval.Context, text []byte, id uint16) []byte {
	m := eval.NewMatcher(eval.CollationInfo(id))
	quoted := append(ctx.Buffer(2*len(text)+2), '\'')
	for i := 0; i < len(text); i++ {
		switch b := text[i]; {
		case b == '\'' || b == '\\':
			quoted = append(quoted, '\\', b)
		case b == 0:
			quoted = append(quoted, `\0`...)
		case b == 26:
			quoted = append(quoted, `\Z`...)
		case b < 0x80:
			quoted = append(quoted, b)
		default: // a later byte of the character may look like a backslash
			character := m.Next(text[i:])
			quoted, i = append(quoted, character...), i+len(character)-1
		}
	}
	return append(quoted, '\'')
}

func prepareMakeSet(c *Call, s *eval.Session) error {
	length := len(c.Args) - 2
	for i := range c.Args[1:] {
		length += c.argLength(i + 1)
	}
	won, err := c.aggregateCollations(s, 1, len(c.Args))
	c.setStringType(length, won)
	return err
}

func makeSet(c *Call, ctx *eval.Context) values.Value {
	bits, ok := ctx.EvalInt(c.Args[0])
	if !ok {
		return values.Value{}
	}
	var texts [][]byte
	size := 0
	for i := range c.Args[1:] {
		if i > 63 || bits>>i&1 == 0 {
			continue
		}
		if text, ok := c.evalString(ctx, i+1); ok {
			texts, size = append(texts, text), size+len(text)+1
		}
	}
	return c.joinStrings(ctx, texts, c.fromASCII(ctx, []byte{','}), size)
}

const setBits = 64

func prepareExportSet(c *Call, s *eval.Session) error {
	separator := 1
	if len(c.Args) > 3 {
		separator = c.argLength(3)
	}
	length := max(c.argLength(1), c.argLength(2))*setBits + separator*(setBits-1)
	won, err := c.aggregateCollations(s, 1, min(4, len(c.Args)))
	c.setStringType(length, won)
	return err
}

func exportSet(c *Call, ctx *eval.Context) values.Value {
	bits, _, ok := ctx.EvalInteger(c.Args[0])
	on, has := c.evalString(ctx, 1)
	off, also := c.evalString(ctx, 2)
	separator, count := c.fromASCII(ctx, []byte{','}), int64(setBits)
	if len(c.Args) > 3 {
		var given bool
		separator, given = c.evalString(ctx, 3)
		also = also && given
	}
	if len(c.Args) > 4 {
		n, given := ctx.EvalInt(c.Args[4])
		if count = n; n < 0 || n > setBits {
			count = setBits
		}
		also = also && given
	}
	if !ok || !has || !also {
		return values.Value{}
	}
	texts, size := make([][]byte, count), 0
	for i := range texts {
		texts[i] = off
		if bits>>i&1 != 0 {
			texts[i] = on
		}
		size += len(texts[i]) + len(separator)
	}
	return c.joinStrings(ctx, texts, separator, size)
}

func prepareSoundex(c *Call, s *eval.Session) error {
	length := max(c.argLength(0), 4)
	won, err := c.aggregateCollations(s, 0, 1)
	c.setStringType(length, won)
	return err
}

// soundexCodes holds the codes of A to Z. Letters with code 0 are skipped.
const soundexCodes = "01230120022455012623010202"

func soundex(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	id := c.typ.Collation
	charset := collation.CharsetOf(id)
	unicodeText := charset.AppendUTF8(nil, text)
	var coded []byte
	last := byte(0)
	letters := 0
	for _, r := range string(unicodeText) {
		if r < 'A' || r > 'Z' && r < 'a' || r > 'z' && (r < 0xc0 || id == collation.Binary) {
			continue
		}
		code := byte('0')
		if r >= 'a' && r <= 'z' {
			r -= 'a' - 'A'
		}
		if r <= 'Z' {
			code = soundexCodes[r-'A']
		}
		if letters == 0 {
			coded = utf8.AppendRune(coded, r)
		} else if code != '0' && code != last {
			coded = append(coded, code)
		} else {
			continue
		}
		last = code
		letters++
	}
	if letters == 0 {
		return values.OfString([]byte{})
	}
	for ; letters < 4; letters++ {
		coded = append(coded, '0')
	}
	return values.OfString(ctx.ConvertCharset(coded, utf8General, id))
}

const utf8General = 33
