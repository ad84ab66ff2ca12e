package icu

import (
	"bytes"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"unicode/utf8"

	"vitess.io/vitess/go/mysql/icuregex"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/internal/memlimit"
)

const (
	patternBytesMax = 64 << 10
	// engineSteps is the engine's fixed limit between two resets. A step pushes at most one frame onto its stack.
	engineSteps = 30000
	// restartsMax is how often a search may reset the engine to go on. MySQL allows 320,000 steps, but skips more positions.
	restartsMax = 32
	// frameWordsMax limits the stack to 240 MB. It allows about 300 capturing groups.
	frameWordsMax = 1000
	// With more than largeFrameWords, copying the frames is too slow for a search to go on after engineSteps.
	largeFrameWords = 200
)

// Flags are the options of a pattern.
type Flags = icuregex.RegexpFlag

// ParseFlags parses the match type argument of the REGEXP_ functions.
func ParseFlags(letters []byte, ignoreCase bool) (flags Flags, ok bool) {
	for _, letter := range letters {
		switch letter {
		case 'c', 'i':
			ignoreCase = letter == 'i'
		case 'm':
			flags |= icuregex.Multiline
		case 'n':
			flags |= icuregex.DotAll
		case 'u':
			flags |= icuregex.UnixLines
		default:
			return 0, false
		}
	}
	if ignoreCase {
		flags |= icuregex.CaseInsensitive
	}
	return flags, true
}

// A Matcher finds the matches of one pattern in a subject.
type Matcher struct {
	pattern    string
	flags      Flags
	engine     *icuregex.Matcher
	subject    []rune
	frameWords int // an upper bound
	next       int // where the search goes on
	restarts   int
}

// escapeLeadingColons escapes the colon of a set such as [:-], which the engine would read as a class name up to any later :].
// In ICU, a name ends at the next colon.
func escapeLeadingColons(pattern []byte) (escaped []byte) {
	for len(pattern) > 0 {
		n := 1
		switch {
		case bytes.HasPrefix(pattern, []byte(`\Q`)):
			quoted, _, _ := bytes.Cut(pattern, []byte(`\E`))
			n = len(quoted)
		case pattern[0] == '\\':
			n = min(2, len(pattern))
		case len(pattern) > 3 && pattern[0] == '[' && pattern[1] == ':':
			if _, rest, found := bytes.Cut(pattern[3:], []byte(":")); found && !bytes.HasPrefix(rest, []byte("]")) {
				escaped, pattern = append(escaped, `[\`...), pattern[1:]
			}
		}
		escaped, pattern = append(escaped, pattern[:n]...), pattern[n:]
	}
	return escaped
}

// escapeSequence matches quoted text or an escape. Its group is a property for which the engine has the wrong characters.
var escapeSequence = regexp.MustCompile(`(?s)\\(?:Q.*?(?:\\E|$)|[pP]\{((?i:age) *=|javaWhitespace)|.)`)

func hasFaultyProperty(pattern []byte) bool {
	return slices.ContainsFunc(escapeSequence.FindAllSubmatch(pattern, -1), func(groups [][]byte) bool { return groups[1] != nil })
}

// Compile compiles a pattern.
func Compile(pattern []byte, flags Flags) (m *Matcher, err error) {
	defer convertError(&err)
	switch {
	case len(pattern) == 0:
		return nil, errno.New(errno.RegexpIllegalArgument)
	case len(pattern) > patternBytesMax:
		return nil, errno.New(errno.RegexpPatternTooBig)
	case hasFaultyProperty(pattern):
		return nil, errno.New(errno.RegexpUnimplemented)
	}
	compiled, err := icuregex.Compile(bytes.Runes(escapeLeadingColons(pattern)), flags)
	if err != nil {
		return nil, err
	}
	m = &Matcher{pattern: string(pattern), flags: flags, engine: icuregex.NewMatcher(compiled)}
	m.frameWords = 2 + 3*m.engine.GroupCount()
	for _, c := range pattern {
		switch c {
		case '*', '+':
			m.frameWords++
		case '{':
			m.frameWords += 2
		}
	}
	if m.frameWords > frameWordsMax {
		return nil, errno.New(errno.RegexpPatternTooBig)
	}
	return m, nil
}

// StackBytesMax returns the size to which the stack can grow.
func (m *Matcher) StackBytesMax() int { return 8 * m.frameWords * engineSteps }

// IsFor reports whether Compile made the matcher from these arguments.
func (m *Matcher) IsFor(pattern []byte, flags Flags) bool {
	return m.pattern == string(pattern) && m.flags == flags
}

// Reset begins the search in a new subject.
func (m *Matcher) Reset(subject []byte) {
	m.subject, m.next, m.restarts = slices.Grow(m.subject[:0], len(subject)), 0, 0
	for len(subject) > 0 {
		r, n := utf8.DecodeRune(subject)
		m.subject, subject = append(m.subject, r), subject[n:]
	}
	m.engine.Reset(m.subject)
}

// DropPrefix removes the first n characters of the subject.
func (m *Matcher) DropPrefix(n int) {
	m.subject = slices.Delete(m.subject, 0, n)
	m.engine.Reset(m.subject)
}

// Len returns the length of the subject.
func (m *Matcher) Len() int { return len(m.subject) }

// Next finds the next match. The first match in a subject begins at or after `start`.
func (m *Matcher) Next(start int) (found bool, err error) {
	defer convertError(&err)
	m.next = max(m.next, start)
	canFind := m.next == 0 || m.engine.Start() >= 0 // Find continues after the last match
	if canFind {
		found, err = m.engine.Find()
	}
	if isTimeout(err) && m.frameWords > largeFrameWords {
		return false, errno.New(errno.RegexpStackOverflow)
	}
	if !canFind || m.restart(err) {
		found, err = m.tryEachPosition()
	}
	if found {
		m.next = max(m.engine.End(), m.engine.Start()+1)
	}
	return found, err
}

// tryEachPosition is a slower search, which can begin anywhere and survives a reset of the engine.
func (m *Matcher) tryEachPosition() (found bool, err error) {
	for ; m.next <= m.Len(); m.next++ {
		if err = m.engine.MatchAt(m.next, false); m.restart(err) {
			err = m.engine.MatchAt(m.next, false)
		}
		if err != nil || m.engine.Start() >= 0 {
			return err == nil, err
		}
	}
	return false, nil
}

// restart resets the engine if it has run out of steps and the search may go on.
func (m *Matcher) restart(err error) bool {
	if !isTimeout(err) || m.restarts == restartsMax {
		return false
	}
	m.restarts++
	m.engine.Reset(m.subject)
	return true
}

func isTimeout(err error) bool {
	e, ok := errors.AsType[*icuregex.MatchError](err)
	return ok && e.Code == icuregex.TimeOut
}

// Bounds returns the position of the current match.
func (m *Matcher) Bounds() (from, to int) { return m.engine.Start(), m.engine.End() }

// AppendSubject appends a part of the subject.
func (m *Matcher) AppendSubject(dst []byte, from, to int) []byte {
	for _, r := range m.subject[from:to] {
		dst = utf8.AppendRune(dst, r)
	}
	return dst
}

const uncheckedBytesMax = 1 << 20

// AppendReplacement appends the replacement of the current match, in which $n is a group and a backslash quotes the next
// character. It fails when dst grows beyond bytesMax.
func (m *Matcher) AppendReplacement(dst, text []byte, bytesMax int) (_ []byte, err error) {
	for len(text) > 0 && err == nil {
		room := cap(dst)
		switch text[0] {
		case '\\':
			dst, text = appendEscaped(dst, text)
		case '$':
			dst, text, err = m.appendGroup(dst, text[1:])
		default:
			dst, text = append(dst, text[0]), text[1:]
		}
		if len(dst) > bytesMax {
			err = errno.New(errno.RegexpBufferOverflow)
		} else if cap(dst) > max(room, uncheckedBytesMax) && !memlimit.Fits(2*int64(cap(dst))) { // for its next growth
			err = errno.NoMemory("a regular expression")
		}
	}
	return dst, err
}

func appendEscaped(dst, text []byte) (_, rest []byte) {
	if len(text) == 1 {
		return dst, nil
	}
	if text[1] == 'u' || text[1] == 'U' {
		head := string(text[:min(len(text), len(`\U00000000`))])
		if r, _, tail, err := strconv.UnquoteChar(head, 0); err == nil {
			return utf8.AppendRune(dst, r), text[len(head)-len(tail):]
		}
	}
	return append(dst, text[1]), text[2:]
}

// appendGroup appends the group whose number starts the text. The number has as many digits as still name a group.
func (m *Matcher) appendGroup(dst, text []byte) (_, rest []byte, err error) {
	group, digits := 0, 0
	for ; digits < len(text) && text[digits] >= '0' && text[digits] <= '9'; digits++ {
		next := group*10 + int(text[digits]-'0')
		if next > m.engine.GroupCount() {
			if digits == 0 {
				return nil, nil, errno.New(errno.RegexpIndexOutOfBounds)
			}
			break
		}
		group = next
	}
	switch from := m.engine.StartForGroup(group); {
	case len(text) > 0 && text[0] == '{':
		err = errno.New(errno.NotSupportedYet, "a named group in the replacement of REGEXP_REPLACE")
	case digits == 0:
		err = errno.New(errno.RegexpInvalidCaptureGroupName)
	case from >= 0:
		dst = m.AppendSubject(dst, from, m.engine.EndForGroup(group))
	}
	return dst, text[digits:], err
}
