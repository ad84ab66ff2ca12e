package expressions

import (
	"bytes"
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Like is x LIKE pattern. PlainPrefix returns the part of the pattern that an index range can use.
type Like struct {
	X, Pattern eval.Expression
	Not        bool
	escape     []byte // one character; empty: there is none
	matcher    eval.Matcher
	typ        *values.Type
}

// Collation returns the collation in which characters are compared.
func (l *Like) Collation() *collation.Info { return l.matcher.Info }

// PlainPrefix returns the part of a pattern before its first wildcard, with escapes removed, and whether that is the
// whole pattern.
func (l *Like) PlainPrefix(pattern []byte) (prefix []byte, whole bool) {
	info := l.Collation()
	hasASCIITrail := info.CharMax > 1 && !strings.HasPrefix(info.Charset, "utf8") // a second byte may look like a wildcard
	for i := 0; i < len(pattern); i++ {
		if hasASCIITrail && pattern[i] >= 0x80 {
			c := l.matcher.Next(pattern[i:])
			if len(c) == 1 || len(l.escape) > 1 {
				return prefix, false
			}
			prefix, i = append(prefix, c...), i+len(c)-1
			continue
		}
		switch b := pattern[i]; {
		case b == '%' || b == '_' || len(l.escape) > 0 && b >= 0x80 && l.escape[0] >= 0x80:
			return prefix, false
		case len(l.escape) > 0 && b == l.escape[0]:
			if i++; i == len(pattern) || len(l.escape) > 1 || pattern[i] >= 0x80 {
				return prefix, false
			}
		}
		prefix = append(prefix, pattern[i])
	}
	return prefix, true
}

func newLike(s *eval.Session, args []eval.Expression, not bool) (eval.Expression, error) {
	for _, arg := range args {
		if eval.ColumnCount(arg) != 1 {
			return nil, errno.New(errno.OperandColumns, 1)
		}
	}
	l := &Like{X: args[0], Pattern: args[1], Not: not, typ: eval.ConditionType(args[:2]...)}
	eval.WarnIfNotDate(s, l.X, l.Pattern)
	won, err := eval.AggregateCollations(s, "like", true, &l.X, &l.Pattern)
	if err != nil {
		return nil, err
	}
	l.matcher = eval.NewMatcher(won.Info)
	cachePattern(s, &l.Pattern)
	if !eval.IsConstant(l.Pattern) {
		eval.CacheConstant(s, &l.X)
	}
	switch {
	case len(args) > 2:
		args[2] = eval.BindVariables(s, args[2])
		constant := eval.IsConstant(args[2])
		eval.Walk(args[2], func(e eval.Expression) bool {
			_, query := e.(*SubqueryExpr)
			constant = constant && !query
			return constant
		})
		if !constant {
			return nil, errno.New(errno.WrongArguments, "ESCAPE")
		}
		var given bool
		if l.escape, given, err = s.EvalForPlan(args[2]); err != nil && eval.IsFoldable(args[2]) { // a parameter has no value at PREPARE
			return nil, err
		} else if !given {
			l.escape = []byte{'\\'}
			break
		}
		escapeOf := eval.DerivationOf(args[2].Type()).Info.ID
		if l.escape, _ = values.ConvertCharset(nil, l.escape, escapeOf, won.Info.ID); values.CharLength(l.escape, won.Info.ID) > 1 {
			return nil, errno.New(errno.WrongArguments, "ESCAPE")
		}
	case s.Mode&eval.ModeNoBackslashEscapes == 0:
		l.escape = []byte{'\\'}
	}
	return l, nil
}

// cachePattern evaluates a constant pattern at compile time, as MySQL 5.5 does to test whether the pattern is simple.
// In a condition, it also caches the pattern.
func cachePattern(s *eval.Session, pattern *eval.Expression) {
	if _, literal := (*pattern).(*eval.Literal); literal || !eval.IsConstant(*pattern) {
		return
	}
	if _, ok := eval.ConstantValue(s, *pattern); ok {
		(*pattern).Eval(&eval.Context{Session: s})
	}
	eval.CacheConstant(s, pattern)
}

func (l *Like) Operands() []eval.Expression { return []eval.Expression{l.X, l.Pattern} }
func (l *Like) Type() *values.Type          { return l.typ }

func (l *Like) Eval(ctx *eval.Context) values.Value {
	text, ok := ctx.EvalString(l.X)
	if !ok {
		return values.Value{}
	}
	pattern, ok := ctx.EvalString(l.Pattern)
	if !ok {
		return values.Value{}
	}
	matches, decided := matchLike(&l.matcher, text, pattern, l.escape)
	if !decided {
		ctx.Fail(errno.TooComplex("LIKE takes too many steps"))
		return values.Value{}
	}
	return values.OfBool(matches != l.Not)
}

// retriedMax limits the pattern bytes that one match may compare again after backtracking, on top of a few per byte of
// the text. Only a long pattern on a repetitive text comes near the limit.
const retriedMax = 50_000_000

// matchLike reports whether a string matches a LIKE pattern. The result `decided` is false if the step limit was
// reached.
func matchLike(m *eval.Matcher, text, pattern, escape []byte) (matches, decided bool) {
	if len(escape) > 1 || !m.IsSingleByte(pattern) || !m.IsSingleByte(text) {
		return matchCharacters(m, text, pattern, escape)
	}
	if len(escape) == 0 {
		return matchBytes(m.Classes(), text, pattern, -1)
	}
	return matchBytes(m.Classes(), text, pattern, int(escape[0]))
}

// singleByteOf returns the byte of a minimum-length character, such as the low byte of a UCS-2 character whose high
// byte is 0. It returns 0 for other characters.
func singleByteOf(m *eval.Matcher, c []byte) byte {
	last := len(c) - 1
	if len(c) != m.Info.CharMin || len(bytes.Trim(c[:last], "\x00")) > 0 {
		return 0
	}
	return c[last]
}

// isEscape reports whether a character is the escape character, which may be given as a single byte.
func isEscape(m *eval.Matcher, c, escape []byte) bool {
	return len(escape) > 0 && (bytes.Equal(c, escape) || len(escape) == 1 && singleByteOf(m, c) == escape[0])
}

// matchCharacters matches character by character. On a mismatch it backtracks to the last % and advances one character.
// It never needs to backtrack to an earlier %.
func matchCharacters(m *eval.Matcher, text, pattern, escape []byte) (matches, decided bool) {
	retries := retriedMax + 8*len(text)
	var afterText, afterPattern []byte
	seen := false
	for {
		if len(pattern) > 0 {
			c := m.Next(pattern)
			rest := pattern[len(c):]
			sign, escaped := singleByteOf(m, c), isEscape(m, c, escape)
			if sign == '%' && !escaped {
				seen, afterText, afterPattern, pattern = true, text, rest, rest
				continue
			}
			if len(text) > 0 {
				any := sign == '_' && !escaped
				if escaped && len(rest) > 0 {
					c = m.Next(rest)
					rest = rest[len(c):]
				}
				if d := m.Next(text); any || m.MatchesInPattern(c, d) {
					text, pattern = text[len(d):], rest
					continue
				}
			}
		} else if len(text) == 0 {
			return true, true
		}
		if !seen || len(afterText) == 0 {
			return false, true
		}
		if retries -= len(afterPattern) - len(pattern); retries < 0 {
			return false, false
		}
		afterText = afterText[len(m.Next(afterText)):]
		text, pattern = afterText, afterPattern
	}
}

// matchBytes is like matchCharacters, but treats each byte as a character. `escape` is -1 if there is none.
func matchBytes(classes *eval.ByteClasses, text, pattern []byte, escape int) (matches, decided bool) {
	retries := retriedMax + 8*len(text)
	at, in := 0, 0
	back, backIn := -1, 0 // positions after the last %
	sought := -1          // class (as its first member) of the pattern character after that %; -1 means any character
	for {
		if in < len(pattern) {
			c, next := pattern[in], in+1
			if c == '%' && escape != '%' {
				if sought = -1; next < len(pattern) {
					if c = pattern[next]; c != '%' && c != '_' && int(c) != escape {
						sought = int(classes.First[c])
						at = classes.Seek(text, at, byte(sought))
					}
				}
				in, back, backIn = next, at, next
				continue
			}
			if at < len(text) {
				any := c == '_' && escape != '_'
				if int(c) == escape && next < len(pattern) {
					c = pattern[next]
					next++
				}
				if any || classes.First[c] == classes.First[text[at]] {
					at, in = at+1, next
					continue
				}
			}
		} else if at == len(text) {
			return true, true
		}
		if back < 0 || back >= len(text) {
			return false, true
		}
		if retries -= in - backIn; retries < 0 {
			return false, false
		}
		if back++; sought >= 0 {
			back = classes.Seek(text, back, byte(sought))
		}
		at, in = back, backIn
	}
}

func (l *Like) Print(b *strings.Builder) { eval.PrintOperator(b, "like", l.X, l.Pattern) }

// SameOptions implements eval.Configured.
func (l *Like) SameOptions(other eval.Expression) bool {
	o, ok := other.(*Like)
	return ok && l.Not == o.Not && string(l.escape) == string(o.escape)
}

// LikeMatcher returns a function that tests strings against a LIKE pattern, using the given collation.
func LikeMatcher(id uint16, pattern []byte) func(text []byte) bool {
	info, _ := collation.Lookup(id)
	m := eval.NewMatcher(info)
	return func(text []byte) bool {
		matches, _ := matchLike(&m, text, pattern, []byte{'\\'})
		return matches
	}
}

var (
	_ eval.Parent     = (*Like)(nil)
	_ eval.Configured = (*Like)(nil)
)
