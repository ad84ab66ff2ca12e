package jsondoc

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/pandabeardb/panda/internal/memlimit"
)

// A SyntaxError explains why a text is not a JSON document, in the words of MySQL's messages.
type SyntaxError struct {
	Problem string
	Offset  int
}

func (e *SyntaxError) Error() string { return fmt.Sprintf("%s (at byte %d)", e.Problem, e.Offset) }

// parseExpansion is how much memory a member takes while its container is parsed, in a slice that grows.
const parseExpansion = 64

// largeText is the minimum text length for which Parse first checks that enough memory is available.
const largeText = 1 << 20

// A parser parses JSON text. encoding/json is unsuitable, because errors must have MySQL's texts and offsets, and
// integers must keep their type.
type parser struct {
	text    []byte
	at      int
	err     error
	lastKey bool     // see OfObjectKeeping
	stack   []Member // the members of the containers that are open
}

// Parse parses JSON text encoded in utf8mb4. The result does not point into the text.
func Parse(text []byte) (Value, error) { return ParseKeeping(text, false) }

// ParseKeeping is like Parse, and treats repeated keys as OfObjectKeeping does.
func ParseKeeping(text []byte, lastKey bool) (Value, error) {
	if len(text) >= largeText && !memlimit.Fits(4*int64(len(text))+2*parseExpansion*int64(bytes.Count(text, []byte{','}))) {
		return Value{}, ErrNoMemory
	}
	p := parser{text: text, lastKey: lastKey}
	if p.peek() == 0 {
		return Value{}, &SyntaxError{"The document is empty.", p.at}
	}
	v := p.parseValue(DepthMax)
	if p.err == nil && p.peek() != 0 {
		p.fail("The document root must not be followed by other values.")
	}
	return v, p.err
}

func (p *parser) fail(problem string) {
	if p.err == nil {
		p.err = &SyntaxError{problem, p.at}
	}
}

// peek skips whitespace and returns the next byte, or 0 at the end.
func (p *parser) peek() byte {
	for ; p.at < len(p.text); p.at++ {
		if c := p.text[p.at]; c != ' ' && c != '\n' && c != '\r' && c != '\t' {
			return c
		}
	}
	return 0
}

func (p *parser) accept(c byte) bool {
	if p.at == len(p.text) || p.text[p.at] != c {
		return false
	}
	p.at++
	return true
}

func (p *parser) parseValue(depth int) (v Value) {
	c := p.peek()
	if depth == 0 && (c == '[' || c == '{') {
		p.err = ErrTooDeep
		return v
	}
	switch c {
	case '[':
		return p.parseArray(depth)
	case '{':
		return p.parseObject(depth)
	case '"':
		v = OfString(p.parseString())
	case 'n':
		p.parseWord("null")
	case 't':
		p.parseWord("true")
		v = OfBool(true)
	case 'f':
		p.parseWord("false")
		v = OfBool(false)
	default:
		v = p.parseNumber()
	}
	if depth == 0 && p.err == nil {
		p.err = ErrTooDeep
	}
	return v
}

func (p *parser) parseWord(word string) {
	for i := range len(word) {
		if !p.accept(word[i]) {
			p.fail("Invalid value.")
			return
		}
	}
}

// pop removes the members from the index `start` onwards.
func (p *parser) pop(start int) []Member {
	members := p.stack[start:]
	p.stack = p.stack[:start]
	return members
}

func (p *parser) parseArray(depth int) Value {
	p.at++
	start := len(p.stack)
	for more := p.peek() != ']'; more && p.err == nil; more = p.peek() == ',' && p.accept(',') {
		v := p.parseValue(depth - 1)
		p.stack = append(p.stack, Member{Value: v})
	}
	if p.err != nil || !p.accept(']') {
		p.fail("Missing a comma or ']' after an array element.")
		return Value{}
	}
	return OfArray(p.pop(start))
}

func (p *parser) parseObject(depth int) Value {
	p.at++
	start := len(p.stack)
	for more := p.peek() != '}'; more && p.err == nil; more = p.peek() == ',' && p.accept(',') {
		if p.peek() != '"' {
			p.fail("Missing a name for object member.")
			break
		}
		key := p.parseString()
		if len(key) > KeyBytesMax {
			p.err = ErrKeyTooLong
		}
		if p.err != nil || p.peek() != ':' {
			p.fail("Missing a colon after a name of object member.")
			break
		}
		p.at++
		v := p.parseValue(depth - 1)
		p.stack = append(p.stack, Member{key, v})
	}
	if p.err != nil || !p.accept('}') {
		p.fail("Missing a comma or '}' after an object member.")
		return Value{}
	}
	return OfObjectKeeping(p.pop(start), p.lastKey)
}

// parseString returns the contents of a string. The result points into the input unless the string has escapes.
func (p *parser) parseString() (text []byte) {
	p.at++
	for from := p.at; p.err == nil; {
		switch {
		case p.at == len(p.text) || p.text[p.at] == 0:
			p.fail("Missing a closing quotation mark in string.")
		case p.text[p.at] == '"':
			plain := p.text[from:p.at:p.at]
			if p.at++; text == nil {
				return plain
			}
			return append(text, plain...)
		case p.text[p.at] == '\\':
			text = append(text, p.text[from:p.at]...)
			text = utf8.AppendRune(text, p.parseEscape())
			from = p.at
		case p.text[p.at] < ' ':
			p.fail("Invalid encoding in string.")
		case p.text[p.at] < utf8.RuneSelf:
			p.at++
		default:
			r, n := utf8.DecodeRune(p.text[p.at:])
			if r == utf8.RuneError && n == 1 {
				p.fail("Invalid encoding in string.")
			}
			p.at += n
		}
	}
	return nil
}

const escapeLetters, escapedBytes = "\"\\bfnrt/", "\"\\\b\f\n\r\t/"

func (p *parser) parseEscape() rune {
	rest := p.text[p.at+1:]
	for i := range len(escapeLetters) {
		if len(rest) > 0 && rest[0] == escapeLetters[i] {
			p.at += 2
			return rune(escapedBytes[i])
		}
	}
	if len(rest) == 0 || rest[0] != 'u' {
		p.fail("Invalid escape character in string.")
		return 0
	}
	r, length := p.parseHex(rest[1:]), 6
	if utf16.IsSurrogate(r) {
		low := rune(0)
		if bytes.HasPrefix(rest[5:], []byte(`\u`)) {
			low = p.parseHex(rest[7:])
		}
		if r, length = utf16.DecodeRune(r, low), 12; r == utf8.RuneError {
			p.fail("The surrogate pair in string is invalid.")
		}
	}
	if p.err == nil {
		p.at += length
	}
	return r
}

func (p *parser) parseHex(text []byte) rune {
	n, err := strconv.ParseUint(string(text[:min(4, len(text))]), 16, 16)
	if err != nil || len(text) < 4 {
		p.fail(`Incorrect hex digit after \u escape in string.`)
		return 0
	}
	return rune(n)
}

func (p *parser) acceptDigits() bool {
	start := p.at
	for p.at < len(p.text) && p.text[p.at] >= '0' && p.text[p.at] <= '9' {
		p.at++
	}
	return p.at > start
}

func (p *parser) parseNumber() Value {
	start := p.at
	if p.accept('-'); !p.accept('0') && !p.acceptDigits() {
		p.fail("Invalid value.")
		return Value{}
	}
	whole := p.at
	if p.accept('.') && !p.acceptDigits() {
		p.fail("Miss fraction part in number.")
	}
	if p.accept('e') || p.accept('E') {
		if !p.accept('+') {
			p.accept('-')
		}
		if !p.acceptDigits() {
			p.fail("Miss exponent in number.")
		}
	}
	text := string(p.text[start:p.at])
	if p.at == whole {
		if n, err := strconv.ParseUint(text, 10, 64); err == nil {
			return OfInteger(n, n > math.MaxUint32)
		}
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return OfInteger(uint64(n), false)
		}
	}
	x, err := strconv.ParseFloat(text, 64)
	if err != nil {
		p.at = start
		p.fail("Number too big to be stored in double.")
	}
	return OfDouble(x)
}
