package command

import (
	"strings"
)

// Match reports whether text matches a glob pattern, as in KEYS. * matches any bytes, ? matches one byte, [a-c] and
// [^x] match a class of bytes, and \ escapes the next byte.
func Match(pattern, text string, anyCase bool) bool {
	m := matcher{anyCase: anyCase}
	p, s, retries := pattern, text, retriedMax+retriedPerByte*len(text)
	starred := false
	var afterStar, fromStar string // where pattern and text resume if the last * takes one more byte
	for {
		if len(p) > 0 && p[0] == '*' {
			if p = strings.TrimLeft(p, "*"); p == "" {
				return true
			}
			starred, afterStar, fromStar = true, p, s
		}
		if s == "" { // backtracking would leave even less text
			return p == ""
		}
		matches := false
		if p != "" {
			p, matches = m.one(p, s[0])
		}
		if matches {
			s = s[1:]
			continue
		}
		if retries -= len(afterStar) - len(p); !starred || retries < 0 {
			return false
		}
		fromStar = fromStar[1:]
		p, s = afterStar, fromStar
	}
}

// retriedMax and retriedPerByte limit the pattern bytes that one match rereads when it backtracks. Beyond the limit,
// the match fails. Only a long pattern on a repetitive text reaches the limit.
const retriedMax, retriedPerByte = 1 << 22, 16

type matcher struct{ anyCase bool }

// The method `one` matches a byte against the first element of a pattern, and returns the rest of the pattern.
func (m *matcher) one(p string, b byte) (rest string, ok bool) {
	switch {
	case p[0] == '?':
		return p[1:], true
	case p[0] == '[':
		return m.set(p[1:], b)
	case p[0] == '\\' && len(p) > 1:
		p = p[1:]
	}
	return p[1:], m.same(p[0], b)
}

func (m *matcher) same(a, b byte) bool { return a == b || m.anyCase && lower(a) == lower(b) }

// The method `set` matches a byte against a class in brackets, and returns the rest of the pattern.
func (m *matcher) set(p string, b byte) (rest string, ok bool) {
	not := len(p) > 0 && p[0] == '^'
	if not {
		p = p[1:]
	}
	found := false
	for len(p) > 0 && p[0] != ']' {
		switch {
		case p[0] == '\\' && len(p) > 1:
			found = found || p[1] == b
			p = p[2:]
		case len(p) > 2 && p[1] == '-':
			low, high, c := p[0], p[2], b
			if m.anyCase {
				low, high, c = lower(low), lower(high), lower(c)
			}
			if low > high {
				low, high = high, low
			}
			found = found || c >= low && c <= high
			p = p[3:]
		default:
			found = found || m.same(p[0], b)
			p = p[1:]
		}
	}
	if len(p) > 0 {
		p = p[1:]
	}
	return p, found != not
}
