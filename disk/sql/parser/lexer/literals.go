package lexer

import (
	"math"
	"strconv"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// Value returns the content of the current token in the client's character set.
func (r *Scanner) Value() []byte {
	if r.Tok.text != nil {
		return r.Tok.text
	}
	return r.text[r.Tok.at:r.Tok.end:r.Tok.end]
}

// TakeValue returns Value and advances.
func (r *Scanner) TakeValue() []byte {
	text := r.Value()
	r.Next()
	return text
}

// sourceMax is the maximum length of a statement that is copied as a whole, so that all identifiers can share that
// copy.
const sourceMax = 16 << 10

// Slice returns part of the statement as a string that the AST may retain.
func (r *Scanner) Slice(from, to int) string {
	if len(r.text) > sourceMax {
		return string(r.text[from:to])
	}
	if r.source == "" {
		r.source = string(r.text)
	}
	return r.source[from:to]
}

// SourceSince returns the source from an offset to the end of the last consumed token, in UTF-8, without leading
// whitespace and without the markers of version comments.
func (r *Scanner) SourceSince(from int) string {
	text := r.RawSourceSince(from)
	if r.charset.utf8 {
		return text
	}
	return string(r.charset.toUTF8([]byte(text)))
}

// RawSourceSince is like SourceSince, but leaves the source in the client's character set.
func (r *Scanner) RawSourceSince(from int) string {
	for from < r.PrevEnd && (r.text[from] <= ' ' || r.text[from] == 0x7f) {
		from++
	}
	if len(r.commentRanges) == 0 {
		return r.Slice(from, r.PrevEnd)
	}
	var text []byte
	for _, m := range r.commentRanges {
		if m[0] >= from && m[1] <= r.PrevEnd {
			text = append(text, r.text[from:m[0]]...)
			from = m[1]
			if from < r.PrevEnd && len(text) > 0 && joinsWords(text[len(text)-1], r.text[from]) {
				text = append(text, ' ')
			}
		}
	}
	return string(append(text, r.text[from:r.PrevEnd]...))
}

// ColumnLabel converts a string literal to a result column name, in UTF-8 and starting at its first visible
// character.
func (r *Scanner) ColumnLabel(text []byte) string {
	for len(text) > 0 && (text[0] <= ' ' || text[0] == 0x7f) {
		text = text[1:]
	}
	return string(r.charset.toUTF8(text))
}

// TokenString returns the content of the current token in UTF-8.
func (r *Scanner) TokenString() string {
	if r.Tok.text == nil && r.charset.utf8 {
		return r.Slice(r.Tok.at, r.Tok.end)
	}
	return string(r.charset.toUTF8(r.Value()))
}

// TakeString returns TokenString and advances.
func (r *Scanner) TakeString() string {
	word := r.TokenString()
	r.Next()
	return word
}

// IsIdentifier reports whether a token of this kind may be used as an identifier.
func IsIdentifier(k Kind) bool {
	return k == Identifier || k >= firstWord && keywordClasses[k-firstWord] != keywordReserved && keywordClasses[k-firstWord] != keywordFunctionName
}

// IsLabel reports whether a token of this kind may be used as a label.
func IsLabel(k Kind) bool {
	return k == Identifier || k >= firstWord && keywordClasses[k-firstWord] == keywordUnreserved
}

// IsKeywordName reports whether a name is spelled like a keyword.
func IsKeywordName(name string) bool { return lookupKeyword([]byte(name), false) != 0 }

// IsKeyword reports whether a token kind is a keyword.
func IsKeyword(k Kind) bool { return k >= firstWord }

// ParseIdentifier parses an identifier, or a keyword that may serve as one.
func (r *Scanner) ParseIdentifier() string {
	if !IsIdentifier(r.Tok.Kind) {
		r.Fail()
	}
	return r.TakeString()
}

// IsIdentifierOrString reports whether the current token is an identifier, a string literal or a host name.
func (r *Scanner) IsIdentifierOrString() bool {
	return IsIdentifier(r.Tok.Kind) || r.Is(StringLiteral) || r.Is(HostName)
}

// ParseIdentifierOrString parses a name that may also be written as a string literal.
func (r *Scanner) ParseIdentifierOrString() string {
	if !r.IsIdentifierOrString() {
		r.Fail()
	}
	return r.TakeString()
}

// ParseStringBytes parses a string literal that is not a SQL value, such as a file name or a comment, and returns it
// in UTF-8.
func (r *Scanner) ParseStringBytes() []byte {
	if !r.Is(StringLiteral) {
		r.Fail()
	}
	text := append([]byte{}, r.charset.toUTF8(r.Value())...)
	r.Next()
	return text
}

// ParseString is like ParseStringBytes, but returns a string.
func (r *Scanner) ParseString() string { return string(r.ParseStringBytes()) }

// ParseStringOrBinary parses a string, hexadecimal or bit literal and returns its bytes.
func (r *Scanner) ParseStringOrBinary() []byte {
	if !r.IsOneOf(StringLiteral, HexLiteral, BitLiteral) {
		r.Fail()
	}
	return append([]byte{}, r.TakeBytes()...)
}

// TakeBytes is like TakeValue, but decodes hexadecimal and bit literals.
func (r *Scanner) TakeBytes() []byte {
	switch r.Tok.Kind {
	case HexLiteral:
		return fromHex(r.TakeValue())
	case BitLiteral:
		return fromBits(r.TakeValue())
	}
	return r.TakeValue()
}

func fromHex(digits []byte) []byte {
	text := make([]byte, 0, (len(digits)+1)/2)
	if len(digits)%2 == 1 {
		text = append(text, hexValue(digits[0]))
		digits = digits[1:]
	}
	for ; len(digits) > 0; digits = digits[2:] {
		text = append(text, hexValue(digits[0])<<4|hexValue(digits[1]))
	}
	return text
}

func hexValue(c byte) byte {
	if c > '9' {
		return c&^0x20 - 'A' + 10
	}
	return c - '0'
}

func fromBits(digits []byte) []byte {
	text := make([]byte, (len(digits)+7)/8)
	for i, c := range digits {
		at := len(digits) - 1 - i
		text[len(text)-1-at/8] |= (c - '0') << (at % 8)
	}
	return text
}

// ParseNumber parses a numeric literal of any kind and truncates its fraction.
func (r *Scanner) ParseNumber() uint64 {
	var n uint64
	switch r.Tok.Kind {
	case IntegerLiteral, LongLiteral, UnsignedLiteral:
		n, _ = strconv.ParseUint(string(r.Value()), 10, 64)
	case DecimalLiteral, FloatLiteral:
		f, _ := strconv.ParseFloat(string(r.Value()), 64)
		n = math.MaxUint64
		if f < math.MaxUint64 {
			n = uint64(f)
		}
	case HexLiteral:
		n, _ = strconv.ParseUint(string(r.Value()), 16, 64)
	default:
		r.Fail()
	}
	r.Next()
	return n
}

// ParseInteger parses a numeric literal that must be an integer.
func (r *Scanner) ParseInteger() uint64 {
	if r.Is(DecimalLiteral) || r.Is(FloatLiteral) {
		r.FailWith(errno.Text(errno.OnlyIntegersAllowed))
	}
	return r.ParseNumber()
}

// ParseSmallInteger parses an unsigned integer literal that fits in 32 bits.
func (r *Scanner) ParseSmallInteger() int {
	if !r.Is(IntegerLiteral) {
		r.Fail()
	}
	return int(r.ParseNumber())
}

// AcceptCharset reads CHARACTER SET or CHARSET.
func (r *Scanner) AcceptCharset() bool {
	if r.Accept(Char) {
		r.Expect(Set)
		return true
	}
	return r.Accept(Charset)
}

// ParseCharset reads a character set's name.
func (r *Scanner) ParseCharset() string {
	if r.Accept(Binary) {
		return "binary"
	}
	name := r.ParseIdentifierOrString()
	switch small := Lower(name); {
	case small == "utf8mb3":
		return "utf8"
	case isCharset([]byte(small)):
		return small
	}
	r.FailWithCode(errno.UnknownCharacterSet, name)
	return ""
}

// ParseCharsetOrDefault parses a character set name, or DEFAULT, for which it returns "".
func (r *Scanner) ParseCharsetOrDefault() string {
	if r.Accept(Default) {
		return ""
	}
	return r.ParseCharset()
}

// ParseCollation reads a collation's name.
func (r *Scanner) ParseCollation() string {
	if r.Accept(Binary) {
		return "binary"
	}
	name := r.ParseIdentifierOrString()
	if collation.ByName(name) == 0 {
		r.FailWithCode(errno.UnknownCollation, name)
	}
	return Lower(name)
}

// ParseCollationOrDefault parses a collation name, or DEFAULT, for which it returns "".
func (r *Scanner) ParseCollationOrDefault() string {
	if r.Accept(Default) {
		return ""
	}
	return r.ParseCollation()
}

// isCharset reports whether the name after _ in an introducer is a character set.
func isCharset(name []byte) bool {
	return len(name) <= len("macroman") && collation.DefaultOf(string(name)) != 0
}

// Lower converts ASCII letters to lower case. It allocates only if the string changes.
func Lower(s string) string {
	for i := range len(s) {
		if 'A' <= s[i] && s[i] <= 'Z' {
			b := []byte(s)
			for ; i < len(b); i++ {
				if 'A' <= b[i] && b[i] <= 'Z' {
					b[i] += 'a' - 'A'
				}
			}
			return string(b)
		}
	}
	return s
}

// joinsWords reports whether two bytes would continue one word if nothing separated them.
func joinsWords(a, b byte) bool {
	inWord := func(c byte) bool {
		return c >= 0x80 || c == '_' || c == '$' || isDigit(c) || c|0x20 >= 'a' && c|0x20 <= 'z'
	}
	return inWord(a) && inWord(b)
}
