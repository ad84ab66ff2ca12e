package functions

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions/icu"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// regexpFunctions lists the functions that match ICU patterns. The last possible argument of each is the match type.
var regexpFunctions = []builtin{
	{"regexp_like", 2, 3, prepareRegexp, regexpLike, flagLater},
	{"regexp_instr", 2, 6, prepareRegexp, regexpInstr, flagLater},
	{"regexp_substr", 2, 5, prepareRegexp, regexpSubstr, flagLater},
	{"regexp_replace", 3, 6, prepareRegexp, regexpReplace, flagLater},
}

func prepareRegexp(c *Call, s *eval.Session) error {
	texts := slices.Clone(c.Args[:c.min]) // the arguments themselves stay in their character sets
	for _, other := range texts[1:] {
		t, u := c.argType(0), other.Type()
		if suitsTextAndBinary(c.Args[0]) || suitsTextAndBinary(other) {
			continue
		}
		if max(t.Coercibility, u.Coercibility) < values.CoercibilityNumeric && isBinaryString(t) != isBinaryString(u) {
			return errno.New(errno.CharacterSetMismatch, collationOf(t).Name, collationOf(u).Name, c.name)
		}
	}
	won, err := eval.AggregateCollations(s, c.name, true, &texts[0], &texts[1])
	if won.Coercibility >= values.CoercibilityNumeric {
		won = connectionDerivation(s)
	}
	c.state, won.ASCII = strings.HasSuffix(won.Info.Name, "_ci"), false
	switch c.name {
	case "regexp_like":
		c.typ = *eval.ConditionType(c.Args...)
	case "regexp_substr":
		c.setStringType(c.argLength(0), won)
		c.typ.Nullable = true
	case "regexp_replace":
		c.setLongStringType(eval.BlobLength, won)
	}
	return err
}

// suitsTextAndBinary reports whether an argument may meet both kinds of string. MySQL refuses only a VARBINARY beside a
// CHAR, VARCHAR or TEXT.
func suitsTextAndBinary(e eval.Expression) bool {
	t := e.Type()
	if t.Column == disk.TypeJSON || t.Column == disk.TypeGeometry || t.Column == disk.TypeBit || isUntyped(e) {
		return true
	}
	if c, ok := e.(*eval.Column); ok {
		return isBinaryString(t) && (c.Definition.Type.IsBlob() || c.Definition.Type == disk.TypeString)
	}
	if c, ok := e.(*Call); ok {
		var results []eval.Expression
		switch c.name {
		case "if":
			results = c.Args[1:]
		case "ifnull", "coalesce":
			results = c.Args
		}
		return t.ByteLength() >= 1<<16 || isBinaryString(t) && slices.ContainsFunc(results, suitsTextAndBinary)
	}
	return isBinaryString(t) && (t.Column.IsBlob() || t.ByteLength() >= 1<<16)
}

// isUntyped reports whether an argument is a parameter or a user variable, which suits both text and binary strings.
func isUntyped(e eval.Expression) bool { return eval.IsBound(e) || eval.IsDynamic(e) }

// patternCollation returns the collation by which a string is decoded. Each byte of a binary string is a character.
func patternCollation(t *values.Type) uint16 {
	if t.Collation == collation.Binary {
		return eval.Latin1
	}
	return t.Collation
}

// evalUnicode evaluates an argument as UTF-8.
func (c *Call) evalUnicode(ctx *eval.Context, i int) (text []byte, ok bool) {
	const expansion = 8 // the UTF-8 and the code points
	text, ok = c.evalString(ctx, i)
	if len(text) > largeResult && !ctx.Reserve(expansion*len(text), "a regular expression") {
		return nil, false
	}
	if id := patternCollation(c.argType(i)); !strings.HasPrefix(eval.CollationInfo(id).Charset, "utf8") {
		text = collation.CharsetOf(id).AppendUTF8(ctx.Buffer(len(text)), text)
	}
	return text, ok
}

func (c *Call) unicodeResult(ctx *eval.Context, text []byte) values.Value {
	return values.OfString(ctx.ConvertCharset(text, collation.UTF8MB4Binary, patternCollation(&c.typ)))
}

// smallStackBytes is MySQL's regexp_stack_limit. A pattern that can need more must find room for its worst case.
const smallStackBytes = 8000000

// evalMatcher evaluates the pattern, the match type and the subject. It returns nil for NULL and after an error.
func (c *Call) evalMatcher(ctx *eval.Context) *icu.Matcher {
	var options []byte
	pattern, ok := c.evalUnicode(ctx, 1)
	if ok && len(c.Args) == c.max {
		options, ok = c.evalUnicode(ctx, c.max-1)
	}
	if !ok {
		return nil
	}
	flags, ok := icu.ParseFlags(options, c.state.(bool))
	if !ok {
		ctx.Fail(errno.New(errno.WrongArguments, c.name))
		return nil
	}
	m, _ := ctx.State(c).(*icu.Matcher)
	if m == nil || !m.IsFor(pattern, flags) {
		var err error
		if m, err = icu.Compile(pattern, flags); err != nil {
			ctx.Fail(err)
			return nil
		}
		if m.StackBytesMax() > smallStackBytes && !ctx.Reserve(m.StackBytesMax(), "a regular expression") {
			return nil
		}
		ctx.SetState(c, m)
	}
	subject, ok := c.evalUnicode(ctx, 0)
	if !ok {
		return nil
	}
	m.Reset(subject)
	return m
}

func (c *Call) evalOptionalInt(ctx *eval.Context, i int, otherwise int64) (int64, bool) {
	if i >= len(c.Args) {
		return otherwise, true
	}
	return c.evalCount(ctx, i)
}

// evalSearch is evalMatcher for the functions that also take a position and an occurrence.
func (c *Call) evalSearch(ctx *eval.Context) (m *icu.Matcher, start int, occurrence int64) {
	m = c.evalMatcher(ctx)
	position, ok := c.evalOptionalInt(ctx, c.min, 1)
	occurrence, also := c.evalOptionalInt(ctx, c.min+1, 0)
	switch isInstr := c.name == "regexp_instr"; {
	case m == nil || !ok || !also:
	case isInstr && m.Len() == 0: // any position is accepted
		return m, int(max(position, 1) - 1), occurrence
	case position < 1 && !isInstr:
		ctx.Fail(errno.New(errno.WrongParametersToNativeFct, c.name))
	case position < 1, position > int64(m.Len())+1, isInstr && position > int64(m.Len()):
		ctx.Fail(errno.New(errno.RegexpIndexOutOfBounds))
	default:
		return m, int(position - 1), occurrence
	}
	return nil, 0, 0
}

// findMatch advances by a number of matches, and at least by one.
func findMatch(ctx *eval.Context, m *icu.Matcher, start int, count int64) bool {
	for range max(count, 1) {
		found, err := m.Next(start)
		if ctx.IsKilled() {
			err = disk.ErrKilled
		}
		if err != nil {
			ctx.Fail(err)
		}
		if !found || err != nil {
			return false
		}
	}
	return true
}

func regexpLike(c *Call, ctx *eval.Context) values.Value {
	if m := c.evalMatcher(ctx); m != nil {
		return values.OfBool(findMatch(ctx, m, 0, 1))
	}
	return values.Value{}
}

func regexpInstr(c *Call, ctx *eval.Context) values.Value {
	m, start, occurrence := c.evalSearch(ctx)
	wantsEnd, ok := c.evalOptionalInt(ctx, 4, 0)
	if wantsEnd != 0 && wantsEnd != 1 {
		ctx.Fail(errno.New(errno.WrongArguments, "regexp_instr: return_option must be 1 or 0."))
	}
	if m == nil || !ok {
		return values.Value{}
	}
	m.DropPrefix(min(start, m.Len())) // in this function, ^ matches at the position
	if !findMatch(ctx, m, 0, occurrence) {
		return values.OfInt(0)
	}
	at, end := m.Bounds()
	if wantsEnd == 1 {
		at = end
	}
	return values.OfInt(int64(start + at + 1))
}

func regexpSubstr(c *Call, ctx *eval.Context) values.Value {
	m, start, occurrence := c.evalSearch(ctx)
	if m == nil || !findMatch(ctx, m, start, occurrence) {
		return values.Value{}
	}
	from, to := m.Bounds()
	return c.unicodeResult(ctx, m.AppendSubject(ctx.Buffer(to-from), from, to))
}

func regexpReplace(c *Call, ctx *eval.Context) values.Value {
	m, start, occurrence := c.evalSearch(ctx)
	replacement, ok := c.evalUnicode(ctx, 2)
	if m == nil || !ok {
		return values.Value{}
	}
	text, copied := ctx.Buffer(m.Len()), 0
	for more := m.Len() > 0; more && findMatch(ctx, m, start, occurrence); more = occurrence == 0 {
		from, to := m.Bounds()
		var err error
		text, err = m.AppendReplacement(m.AppendSubject(text, copied, from), replacement, cmp.Or(ctx.Session.Limits.MaxAllowedPacket, resultMin))
		if copied = to; err != nil {
			ctx.Fail(err)
			return values.Value{}
		}
	}
	if text = m.AppendSubject(text, copied, m.Len()); !c.reserveResult(ctx, len(text)) {
		return values.Value{}
	}
	return c.unicodeResult(ctx, text)
}
