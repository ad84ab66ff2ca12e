package lua

import (
	"strconv"
	"strings"
)

// tokenKind is the character of a single-character token, or else one of these constants.
type tokenKind int

const (
	tokenAnd tokenKind = 256 + iota
	tokenBreak
	tokenDo
	tokenElse
	tokenElseif
	tokenEnd
	tokenFalse
	tokenFor
	tokenFunction
	tokenIf
	tokenIn
	tokenLocal
	tokenNil
	tokenNot
	tokenOr
	tokenRepeat
	tokenReturn
	tokenThen
	tokenTrue
	tokenUntil
	tokenWhile
	tokenEllipsis
	tokenConcat
	tokenEqual
	tokenGreaterEqual
	tokenLessEqual
	tokenNotEqual
	tokenNumber
	tokenName
	tokenString
	tokenEOF
)

var tokenTexts = [...]string{
	"and", "break", "do", "else", "elseif", "end", "false", "for", "function", "if", "in", "local", "nil", "not", "or", "repeat",
	"return", "then", "true", "until", "while", "...", "..", "==", ">=", "<=", "~=", "<number>", "<name>", "<string>", "<eof>",
}

func (k tokenKind) String() string {
	switch {
	case k >= tokenAnd:
		return tokenTexts[k-tokenAnd]
	case isControl(byte(k)):
		return "char(" + strconv.Itoa(int(k)) + ")"
	}
	return string([]byte{byte(k)})
}

type token struct {
	kind  tokenKind
	value Value  // for a number, its value; for a name or a string, its index in lexer.texts, tagged as a string
	text  string // the source of a number, a name or a string, as error messages quote it
}

// SyntaxError is the error of a text that does not compile.
type SyntaxError string

func (e SyntaxError) Error() string { return string(e) }

// lexer splits source text into tokens. It reports an error by panicking with a SyntaxError.
type lexer struct {
	input    string
	offset   int
	display  string // the chunk's name
	line     int    // the line number at the current offset
	lastLine int    // the line of the previous token
	token    token
	ahead    token
	hasAhead bool
	texts    []string
	indexes  map[string]int32 // maps each string in texts to its index
}

func (l *lexer) fail(message string) {
	panic(SyntaxError(l.display + ":" + strconv.Itoa(l.line) + ": " + message))
}

func (l *lexer) failNear(message, near string) { l.fail(message + " near '" + near + "'") }

// failAtToken reports an error at the current token.
func (l *lexer) failAtToken(message string) {
	if l.token.text != "" {
		l.failNear(message, l.token.text)
	}
	l.failNear(message, l.token.kind.String())
}

// intern returns the index of a text in texts.
func (l *lexer) intern(text string) int32 {
	i, ok := l.indexes[text]
	if !ok {
		i, text = int32(len(l.texts)), strings.Clone(text)
		l.texts, l.indexes[text] = append(l.texts, text), i
	}
	return i
}

func (l *lexer) advance() {
	l.lastLine = l.line
	if l.hasAhead {
		l.token, l.hasAhead = l.ahead, false
	} else {
		l.token = l.scan()
	}
}

// peek returns the kind of the token after the current one.
func (l *lexer) peek() tokenKind {
	l.ahead, l.hasAhead = l.scan(), true
	return l.ahead.kind
}

// The method `at` returns the byte at a distance from the current offset, or 0 beyond the end.
func (l *lexer) at(distance int) byte {
	if l.offset+distance < len(l.input) {
		return l.input[l.offset+distance]
	}
	return 0
}

func isNewline(c byte) bool  { return c == '\n' || c == '\r' }
func isNameByte(c byte) bool { return isAlphanumeric(c) || c == '_' }

// skipNewline skips one of \n, \r, \n\r and \r\n.
func (l *lexer) skipNewline() {
	if isNewline(l.at(1)) && l.at(1) != l.at(0) {
		l.offset++
	}
	l.offset++
	l.line++
}

func (l *lexer) scan() token {
	for l.offset < len(l.input) {
		switch c := l.at(0); {
		case isNewline(c):
			l.skipNewline()
		case isSpace(c):
			l.offset++
		case c == '-' && l.at(1) == '-':
			l.skipComment()
		case isDigit(c) || c == '.' && isDigit(l.at(1)):
			return l.scanNumber()
		case isNameByte(c):
			return l.scanName()
		case c == '"' || c == '\'':
			return l.scanString()
		case c == '[' && (l.at(1) == '[' || l.at(1) == '='):
			level, ok := l.longBracket()
			if !ok {
				l.failNear("invalid long string delimiter", l.input[l.offset:l.offset+1+level])
			}
			start := l.offset
			text := l.scanLongString(level, "string")
			return l.textToken(tokenString, text, l.input[start:l.offset])
		default:
			return l.scanSymbol()
		}
	}
	return token{kind: tokenEOF}
}

func (l *lexer) textToken(kind tokenKind, text, quoted string) token {
	return token{kind, tagged(tagString, uint32(l.intern(text))), quoted}
}

func (l *lexer) scanSymbol() token {
	for kind := tokenEllipsis; kind <= tokenNotEqual; kind++ {
		if strings.HasPrefix(l.input[l.offset:], kind.String()) {
			l.offset += len(kind.String())
			return token{kind: kind}
		}
	}
	l.offset++
	return token{kind: tokenKind(l.input[l.offset-1])}
}

func (l *lexer) scanName() token {
	start := l.offset
	for isNameByte(l.at(0)) {
		l.offset++
	}
	name := l.input[start:l.offset]
	for kind := tokenAnd; kind <= tokenWhile; kind++ {
		if name == tokenTexts[kind-tokenAnd] {
			return token{kind: kind}
		}
	}
	return l.textToken(tokenName, name, name)
}

func (l *lexer) scanNumber() token {
	start := l.offset
	for isDigit(l.at(0)) || l.at(0) == '.' {
		l.offset++
	}
	if l.at(0)|0x20 == 'e' && (l.at(1) == '+' || l.at(1) == '-') {
		l.offset += 2
	}
	for isNameByte(l.at(0)) {
		l.offset++
	}
	text := l.input[start:l.offset]
	f, ok := parseNumber([]byte(text))
	if !ok {
		l.failNear("malformed number", text)
	}
	return token{tokenNumber, number(f), text}
}

func (l *lexer) scanString() token {
	quote := l.at(0)
	text := []byte{quote}
	for l.offset++; ; {
		switch c := l.at(0); {
		case l.offset >= len(l.input):
			l.failNear("unfinished string", tokenEOF.String())
		case isNewline(c):
			l.failNear("unfinished string", string(text))
		case c == '\\':
			l.offset++
			text = l.appendEscape(text)
		default:
			l.offset++
			if text = append(text, c); c == quote {
				quoted := string(text)
				return l.textToken(tokenString, quoted[1:len(quoted)-1], quoted)
			}
		}
	}
}

// appendEscape appends the byte that an escape sequence denotes.
func (l *lexer) appendEscape(text []byte) []byte {
	c := l.at(0)
	if isNewline(c) {
		l.skipNewline()
		return append(text, '\n')
	}
	if isDigit(c) {
		code := 0
		for n := 0; n < 3 && isDigit(l.at(0)); n++ {
			code = 10*code + int(l.at(0)-'0')
			l.offset++
		}
		if code > 255 {
			l.failNear("escape sequence too large", string(text))
		}
		return append(text, byte(code))
	}
	if i := strings.IndexByte("abfnrtv", c); i >= 0 {
		c = "\a\b\f\n\r\t\v"[i]
	}
	l.offset++
	return append(text, c)
}

// longBracket counts the equals signs after the bracket at the offset, and reports whether the same bracket follows.
func (l *lexer) longBracket() (level int, ok bool) {
	for l.at(1+level) == '=' {
		level++
	}
	return level, l.at(1+level) == l.at(0)
}

// scanLongString reads from an opening long bracket to the closing one.
func (l *lexer) scanLongString(level int, what string) string {
	if l.offset += level + 2; isNewline(l.at(0)) {
		l.skipNewline()
	}
	var text []byte
	for l.offset < len(l.input) {
		c := l.at(0)
		if isNewline(c) {
			l.skipNewline()
			text = append(text, '\n')
			continue
		}
		if c == ']' {
			if closing, ok := l.longBracket(); ok && closing == level {
				l.offset += level + 2
				return string(text)
			}
		}
		text = append(text, c)
		l.offset++
	}
	l.failNear("unfinished long "+what, tokenEOF.String())
	return ""
}

func (l *lexer) skipComment() {
	if l.offset += 2; l.at(0) == '[' {
		if level, ok := l.longBracket(); ok {
			l.scanLongString(level, "comment")
			return
		}
	}
	for l.offset < len(l.input) && !isNewline(l.at(0)) {
		l.offset++
	}
}
