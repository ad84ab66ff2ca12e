package lexer

import (
	"bytes"
	"encoding/binary"
	"math/bits"
)

// scanString scans a string literal. The parameter `skip` is the length of the prefix before the opening quote.
func (l *lexer) scanString(t *Token, skip int, k Kind) {
	quote := l.text[l.at+skip]
	start := l.at + skip + 1
	marked := false
	for at := start; at < len(l.text); {
		c := l.text[at]
		if c >= 0x80 && l.charset.multibyteLen != nil {
			at += max(1, l.charset.multibyteLen(l.text[at:]))
			continue
		}
		switch {
		case c == '\\' && !l.dialect.NoBackslashEscapes:
			marked = true
			at += 2
			continue
		case c != quote:
			if at++; c < 0x80 {
				at += plainLen(l.text[at:], quote)
			}
			continue
		case at+1 < len(l.text) && l.text[at+1] == quote:
			marked = true
			at += 2
			continue
		}
		l.at = at + 1
		l.emit(t, k)
		t.at, t.end = start, at
		if marked {
			t.text = l.unescape(l.text[start:at], quote)
		}
		return
	}
	l.at++ // unterminated: the quote becomes a token that no rule accepts
	l.emit(t, Illegal)
}

// plainLen counts the leading ASCII bytes other than the quote and the backslash, eight at a time. It ignores a shorter rest.
func plainLen(text []byte, quote byte) (n int) {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	for quotes := ones * uint64(quote); n+8 <= len(text); n += 8 {
		word := binary.LittleEndian.Uint64(text[n:])
		if stops := (word | ((word ^ quotes) - ones) | ((word ^ ones*'\\') - ones)) & highs; stops != 0 { // a zero byte borrows
			return n + bits.TrailingZeros64(stops)/8
		}
	}
	return n
}

// escapes maps the letter after a backslash to the character that it denotes.
var escapes = [256]byte{'n': '\n', 't': '\t', 'r': '\r', 'b': '\b', 'Z': 26}

func (l *lexer) unescape(text []byte, quote byte) []byte {
	to := make([]byte, 0, len(text))
	for i := 0; i < len(text); i++ {
		c := text[i]
		if c >= 0x80 && l.charset.multibyteLen != nil {
			if n := l.charset.multibyteLen(text[i:]); n > 0 {
				to = append(to, text[i:i+n]...)
				i += n - 1
				continue
			}
		}
		switch {
		case c == quote:
			i++ // skip the second of two doubled quotes
		case c == '\\' && !l.dialect.NoBackslashEscapes && i+1 < len(text):
			i++
			switch c = text[i]; {
			case c == '0':
				c = 0
			case escapes[c] != 0:
				c = escapes[c]
			case c == '%' || c == '_': // keep the backslash for LIKE
				to = append(to, '\\')
			}
		}
		to = append(to, c)
	}
	return to
}

// scanQuotedIdentifier reads `name`, and "name" with ANSI_QUOTES.
func (l *lexer) scanQuotedIdentifier(t *Token) {
	quote := l.text[l.at]
	start := l.at + 1
	doubled := false
	at := start
	for at < len(l.text) {
		c := l.text[at]
		if c >= 0x80 && l.charset.multibyteLen != nil {
			at += max(1, l.charset.multibyteLen(l.text[at:]))
			continue
		}
		if c == quote {
			if at+1 == len(l.text) || l.text[at+1] != quote {
				break
			}
			doubled = true
			at++
		}
		at++
	}
	at = min(at, len(l.text))
	l.at = min(at+1, len(l.text)) // an unterminated name extends to the end of the input
	l.emit(t, Identifier)
	t.at, t.end = start, at
	if doubled {
		t.text = bytes.ReplaceAll(l.text[start:at], []byte{quote, quote}, []byte{quote})
	}
}

// skipWhitespace skips whitespace and comments. It returns the offset of the next token. For an unterminated comment,
// it returns the comment's offset, and ok is false.
func (l *lexer) skipWhitespace() (start int, ok bool) {
	for l.at < len(l.text) {
		c := l.text[l.at]
		switch {
		case c == '\n':
			l.line++
			l.at++
		case isWhitespace(c):
			l.at++
		case c == '#', c == '-' && l.peek(1) == '-' && (l.peek(2) <= ' ' || l.peek(2) == 0x7f):
			if end := bytes.IndexByte(l.text[l.at:], '\n'); end >= 0 {
				l.at += end
			} else {
				l.at = len(l.text)
			}
		case c == '/' && l.peek(1) == '*':
			if start = l.at; !l.skipComment() {
				return start, false
			}
		case c == '*' && l.inVersionComment && l.peek(1) == '/':
			l.inVersionComment = false
			l.at += 2
			l.commentRanges = append(l.commentRanges, [2]int{l.at - 2, l.at})
		default:
			return l.at, true
		}
	}
	return l.at, true
}

// skipComment skips a comment, or only the opening marker of a version comment that applies to this server version.
func (l *lexer) skipComment() bool {
	if l.peek(2) != '!' {
		if l.peek(2) == '+' {
			l.hints = append(l.hints, l.at)
		}
		l.at += 2
		return l.skipCommentText(0)
	}
	start := l.at
	l.at += 3
	version, digits := 0, 0
	for ; digits < 5 && isDigit(l.peek(digits)); digits++ {
		version = version*10 + int(l.peek(digits)-'0')
	}
	if digits == 5 && l.dialect.SixDigitVersions && isDigit(l.peek(5)) && isWhitespace(l.peek(6)) {
		version, digits = version*10+int(l.peek(5)-'0'), 6
	}
	if digits >= 5 && version > l.dialect.Version {
		ended := l.skipCommentText(1)
		l.commentRanges = append(l.commentRanges, [2]int{start, l.at})
		return ended
	}
	if digits >= 5 {
		l.at += digits
	}
	l.inVersionComment = true
	l.commentRanges = append(l.commentRanges, [2]int{start, l.at})
	return true
}

// skipCommentText skips to the end of a comment. depth is the number of nested comments allowed.
func (l *lexer) skipCommentText(depth int) bool {
	for l.at < len(l.text) {
		c := l.text[l.at]
		l.at++
		switch {
		case c == '\n':
			l.line++
		case c == '*' && l.peek(0) == '/':
			l.at++
			return true
		case c == '/' && depth > 0 && l.peek(0) == '*':
			l.at++
			l.skipCommentText(depth - 1)
		}
	}
	return false
}
