package lexer

import "bytes"

// lexer splits a statement into tokens.
type lexer struct {
	text             []byte
	at               int
	line             int
	state            lexState
	inVersionComment bool     // inside /*! … */
	commentRanges    [][2]int // offsets of /*!50000 and */ markers, and of skipped version comments
	hints            []int    // offsets of the comments that begin with /*+
	charset          *charsetInfo
	dialect          Dialect
}

// lexState is the context in which the next token is scanned. The previous token determines it.
type lexState uint8

const (
	stateDefault        lexState = iota
	stateDot                     // a dot directly follows an identifier
	stateIdentifier              // after the dot: an identifier, even if it is a keyword
	stateHost                    // after user@
	stateSecondAt                // the second @ of @@name
	stateSystemVariable          // after @@: a keyword or an identifier
)

// next reads a token.
func (l *lexer) next(t *Token) {
	begins := l.state
	l.state = stateDefault
	*t = Token{From: l.at, line: l.line}
	switch begins {
	case stateDot:
		l.at++
		l.state = stateIdentifier
		if !l.isIdentifierAt(l.at) { // probably a quote
			l.state = stateDefault
		}
		l.emit(t, '.')
	case stateIdentifier:
		l.skipIdentifier()
		l.dotFollows()
		l.emitIdentifier(t)
	case stateHost:
		for l.isIdentifierAt(l.at) || l.peek(0) == '.' {
			l.at++
		}
		l.emit(t, HostName)
	case stateSecondAt:
		l.at++
		l.state = stateSystemVariable
		if l.peek(0) == '`' {
			l.state = stateDefault
		}
		l.emit(t, '@')
	case stateSystemVariable:
		l.scanSystemVariable(t)
	default:
		l.scanToken(t)
	}
	t.line = l.line
}

func (l *lexer) peek(n int) byte {
	if l.at+n < len(l.text) {
		return l.text[l.at+n]
	}
	return 0
}

func (l *lexer) isIdentifierAt(at int) bool {
	return at < len(l.text) && l.charset.identifierByte[l.text[at]]
}

// emit completes a token whose content is its source text.
func (l *lexer) emit(t *Token, k Kind) {
	t.Kind, t.To, t.near = k, l.at, t.From
	t.at, t.end = t.From, l.at
}

// scanToken scans a token in the default state.
func (l *lexer) scanToken(t *Token) {
	start, ok := l.skipWhitespace()
	t.From = start
	if !ok {
		l.emit(t, Illegal)
		return
	}
	if l.at == len(l.text) {
		l.emit(t, EOF)
		if l.inVersionComment {
			t.Kind = Illegal
		}
		return
	}
	c := l.text[l.at]
	switch {
	case c == '\'' || c == '"' && !l.dialect.AnsiQuotes:
		l.scanString(t, 0, StringLiteral)
	case c == '`' || c == '"':
		l.scanQuotedIdentifier(t)
	case '0' <= c && c <= '9':
		l.scanNumber(t)
	case c == '.' && isDigit(l.peek(1)):
		l.at++
		l.scanFraction(t)
	case l.charset.identifierByte[c]:
		l.scanWord(t)
	default:
		l.scanOperator(t, c)
	}
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func isHex(c byte) bool { return isDigit(c) || 'a' <= c|0x20 && c|0x20 <= 'f' }

// Whitespace holds the characters that separate tokens.
const Whitespace = " \t\n\v\f\r"

func isWhitespace(c byte) bool { return c == ' ' || '\t' <= c && c <= '\r' }

// skipIdentifier skips the rest of an unquoted identifier.
func (l *lexer) skipIdentifier() {
	for l.at < len(l.text) {
		c := l.text[l.at]
		if !l.charset.identifierByte[c] {
			return
		}
		n := 1
		if c >= 0x80 && l.charset.multibyteLen != nil {
			if n = l.charset.multibyteLen(l.text[l.at:]); n == 0 {
				return
			}
		}
		l.at += n
	}
}

// dotFollows reports whether a dot and another identifier follow immediately, and sets the state for them.
func (l *lexer) dotFollows() bool {
	if l.peek(0) != '.' || !l.isIdentifierAt(l.at+1) {
		return false
	}
	l.state = stateDot
	return true
}

func (l *lexer) emitIdentifier(t *Token) {
	l.emit(t, Identifier)
	if t.From == t.To {
		t.Kind = Illegal
	}
}

// scanWord scans an identifier or a keyword.
func (l *lexer) scanWord(t *Token) {
	if l.peek(1) == '\'' {
		switch l.text[l.at] {
		case 'n', 'N':
			l.scanString(t, 1, NationalLiteral)
			return
		case 'x', 'X':
			l.scanQuotedNumber(t, HexLiteral, isHex, 2)
			return
		case 'b', 'B':
			l.scanQuotedNumber(t, BitLiteral, func(c byte) bool { return c == '0' || c == '1' }, 1)
			return
		}
	}
	l.skipIdentifier()
	if l.at == t.From { // an incomplete multibyte character
		l.at++
		l.emit(t, Illegal)
		return
	}
	if l.dotFollows() {
		l.emitIdentifier(t)
		return
	}
	next := l.peek(0)
	if l.dialect.IgnoreSpace {
		for n := 0; isWhitespace(next); n++ {
			next = l.peek(n)
		}
	}
	if k := lookupKeyword(l.text[t.From:l.at], next == '('); k != 0 {
		if k == Not && l.dialect.HighNotPrecedence {
			k = HighPrecedenceNot
		}
		l.emit(t, k)
		return
	}
	l.emitIdentifier(t)
	if l.text[t.From] == '_' && isCharset(l.text[t.From+1:l.at]) {
		t.Kind, t.at = Introducer, t.From+1
	}
}

// scanSystemVariable scans the name after @@.
func (l *lexer) scanSystemVariable(t *Token) {
	for l.isIdentifierAt(l.at) {
		l.at++
	}
	l.emitIdentifier(t)
	if t.Kind == Illegal {
		return
	}
	if l.peek(0) == '.' {
		l.state = stateDot
	}
	if k := lookupKeyword(l.text[t.From:l.at], false); k != 0 {
		t.Kind = k
	}
}

// scanNumber scans a number, or an identifier that begins with digits.
func (l *lexer) scanNumber(t *Token) {
	if l.text[l.at] == '0' && (l.peek(1) == 'x' || l.peek(1) == 'b') && l.scanPrefixedNumber(t) {
		return
	}
	for isDigit(l.peek(0)) {
		l.at++
	}
	c := l.peek(0)
	switch {
	case c == '.':
		l.at++
		l.scanFraction(t)
		return
	case !l.isIdentifierAt(l.at):
		l.emit(t, integerKind(l.text[t.From:l.at]))
		return
	case c|0x20 == 'e':
		n := 1
		if l.peek(1) == '+' || l.peek(1) == '-' {
			n = 2
		}
		if isDigit(l.peek(n)) {
			l.at += n
			l.scanExponent(t)
			return
		}
	}
	l.skipIdentifier()
	l.dotFollows()
	l.emitIdentifier(t)
}

// scanPrefixedNumber scans a 0x… or 0b… literal and reports whether there was one.
func (l *lexer) scanPrefixedNumber(t *Token) bool {
	k, digit := HexLiteral, isHex
	if l.peek(1) == 'b' {
		k, digit = BitLiteral, func(c byte) bool { return c == '0' || c == '1' }
	}
	n := 2
	for digit(l.peek(n)) {
		n++
	}
	if n == 2 || l.isIdentifierAt(l.at+n) {
		return false
	}
	l.at += n
	l.emit(t, k)
	t.at += 2
	return true
}

// scanFraction scans the part of a number after the decimal point.
func (l *lexer) scanFraction(t *Token) {
	for isDigit(l.peek(0)) {
		l.at++
	}
	if l.peek(0)|0x20 != 'e' {
		l.emit(t, DecimalLiteral)
		return
	}
	l.at++
	if c := l.peek(0); c == '+' || c == '-' {
		l.at++
	}
	if !isDigit(l.peek(0)) {
		l.emit(t, Illegal)
		return
	}
	l.scanExponent(t)
}

func (l *lexer) scanExponent(t *Token) {
	for isDigit(l.peek(0)) {
		l.at++
	}
	l.emit(t, FloatLiteral)
}

// integerKind classifies an integer literal by the number of bits that it needs.
func integerKind(digits []byte) Kind {
	digits = bytes.TrimLeft(digits, "0")
	atMost := func(limit string) bool {
		return len(digits) < len(limit) || len(digits) == len(limit) && string(digits) <= limit
	}
	switch {
	case atMost("2147483647"):
		return IntegerLiteral
	case atMost("9223372036854775807"):
		return LongLiteral
	case atMost("18446744073709551615"):
		return UnsignedLiteral
	}
	return DecimalLiteral
}

// scanQuotedNumber reads x'…' and b'…'.
func (l *lexer) scanQuotedNumber(t *Token, k Kind, digit func(byte) bool, multiple int) {
	l.at += 2
	for digit(l.peek(0)) {
		l.at++
	}
	if l.peek(0) != '\'' || (l.at-t.From-2)%multiple != 0 {
		l.at++
		l.at = min(l.at, len(l.text))
		l.emit(t, Illegal)
		return
	}
	l.at++
	l.emit(t, k)
	t.at, t.end = t.From+2, l.at-1
}

// scanOperator reads operators and single characters.
func (l *lexer) scanOperator(t *Token, c byte) {
	k, n := Kind(c), 1
	second := l.peek(1)
	switch c {
	case '<', '>', '=', '!':
		k, n = l.scanComparison(c, second)
	case '&':
		if second == '&' {
			k, n = AndSign, 2
		}
	case '|':
		if second == '|' {
			k, n = OrSign, 2
			if l.dialect.PipesAsConcat {
				k = ConcatSign
			}
		}
	case ':':
		if second == '=' {
			k, n = Assign, 2
		}
	case '\\':
		if second == 'N' {
			k, n = Null, 2
		}
	case '?':
		if !l.isIdentifierAt(l.at + 1) {
			if k = Placeholder; l.dialect.NoPlaceholders {
				k = '?'
			}
		}
	case '@':
		l.state = stateHost
		switch second {
		case '@':
			l.state = stateSecondAt
		case '\'', '"', '`':
			l.state = stateDefault
		}
	case '.':
		if l.isIdentifierAt(l.at + 1) {
			l.state = stateIdentifier
		}
	case 0:
		k = Illegal
	}
	l.at += n
	l.emit(t, k)
	if c == ',' {
		t.near = l.at // as in MySQL, the "near" excerpt of a syntax error starts after the comma
	}
}

func isComparison(c byte) bool { return c == '<' || c == '>' || c == '=' || c == '!' }

// scanComparison scans the longest operator made of <, >, = and !. As in MySQL, the characters of an unknown
// combination are consumed.
func (l *lexer) scanComparison(c, second byte) (Kind, int) {
	if !isComparison(second) {
		return Kind(c), 1
	}
	n := 2
	if c == '<' && l.peek(2) != '<' && isComparison(l.peek(2)) {
		n = 3
	}
	switch string(l.text[l.at : l.at+n]) {
	case "<=>":
		return NullSafeEqual, n
	case "<=":
		return LessOrEqual, n
	case ">=":
		return GreaterOrEqual, n
	case "<>", "!=":
		return NotEqual, n
	case "<<":
		return ShiftLeft, n
	case ">>":
		return ShiftRight, n
	}
	if c == '!' {
		return '!', n
	}
	return Illegal, n
}
