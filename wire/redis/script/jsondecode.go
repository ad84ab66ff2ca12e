package script

import (
	"bytes"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/pandabeardb/panda/wire/redis/lua"
)

// jsonReader is cjson.decode. Like cjson, it accepts the numbers of C's strtod unless a script forbids that.
type jsonReader struct {
	*jsonCodec
	s      *lua.State
	text   []byte
	offset int
	depth  int

	// These fields describe the last token.
	start  int
	value  lua.Value
	reason string // why it is tokenBad
}

type token uint8

const (
	tokenObject token = iota // in the order of punctuation
	tokenObjectEnd
	tokenArray
	tokenArrayEnd
	tokenColon
	tokenComma
	tokenString
	tokenNumber
	tokenBool
	tokenNull
	tokenEnd
	tokenBad
)

const punctuation = "{}[]:,"

var tokenNames = [...]string{"T_OBJ_BEGIN", "T_OBJ_END", "T_ARR_BEGIN", "T_ARR_END", "T_COLON", "T_COMMA", "T_STRING", "T_NUMBER", "T_BOOLEAN", "T_NULL", "T_END"}

func (j *jsonCodec) decode(s *lua.State) int {
	if s.ArgCount() != 1 {
		s.ArgError(1, "expected 1 argument")
	}
	r := jsonReader{jsonCodec: j, s: s, text: s.CheckBytes(1)}
	if len(r.text) >= 2 && (r.text[0] == 0 || r.text[1] == 0) {
		s.Errorf("JSON parser does not support UTF-16 or UTF-32")
	}
	v := r.read(r.next())
	if t := r.next(); t != tokenEnd {
		r.unexpected("the end", t)
	}
	return s.Return(v)
}

func (r *jsonReader) unexpected(want string, t token) {
	found := r.reason
	if t != tokenBad {
		found = tokenNames[t]
	}
	r.s.Errorf("Expected %s but found %s at character %d", want, found, r.start+1)
}

func (r *jsonReader) bad(at int, reason string) token {
	r.start, r.reason = at, reason
	return tokenBad
}

func (r *jsonReader) next() token {
	for ; r.offset < len(r.text); r.offset++ {
		r.start = r.offset
		switch c := r.text[r.offset]; c {
		case ' ', '\t', '\n', '\r':
		case '{', '}', '[', ']', ':', ',':
			r.offset++
			return token(strings.IndexByte(punctuation, c))
		case '"':
			return r.scanString()
		default:
			return r.scanWord()
		}
	}
	r.start = r.offset
	return tokenEnd
}

func (r *jsonReader) accept(word string, value lua.Value) bool {
	rest := r.text[r.offset:]
	if len(rest) < len(word) || string(rest[:len(word)]) != word {
		return false
	}
	r.offset, r.value = r.offset+len(word), value
	return true
}

func (r *jsonReader) scanWord() token {
	rest := r.text[r.offset:]
	numeric := rest[0] == '-' || rest[0]-'0' <= 9
	switch {
	case numeric:
	case r.accept("true", lua.True) || r.accept("false", lua.False):
		return tokenBool
	case r.accept("null", jsonNull):
		return tokenNull
	case r.decodeInvalid == jsonOff || rest[0] == '.':
		return r.bad(r.offset, "invalid token")
	}
	f, n := lua.ScanNumber(rest)
	switch {
	case n == 0 && !numeric && rest[0] != '+':
		return r.bad(r.offset, "invalid token")
	case n == 0 || r.decodeInvalid == jsonOff && !isStrictNumber(rest[:n]):
		return r.bad(r.offset, "invalid number")
	}
	r.offset, r.value = r.offset+n, lua.Number(f)
	return tokenNumber
}

// isStrictNumber reports whether a number is decimal and finite, and has no leading zero.
func isStrictNumber(text []byte) bool {
	text = bytes.TrimPrefix(text, []byte("-"))
	if len(text) > 1 && text[0] == '0' {
		return text[1] == '.' || text[1]|0x20 == 'e'
	}
	return text[0] <= '9'
}

func (r *jsonReader) scanString() token {
	var unescaped []byte // nil until the first backslash
	plain := r.offset + 1
	for i := plain; i < len(r.text); {
		switch r.text[i] {
		case '"':
			if r.offset = i + 1; unescaped == nil {
				r.value = r.s.NewBytes(r.text[plain:i])
			} else {
				r.value = r.s.Finish(append(unescaped, r.text[plain:i]...))
			}
			return tokenString
		case '\\':
			if unescaped == nil {
				unescaped = r.s.Buffer()
			}
			c, n := unescape(r.text[i:])
			if n == 0 && bytes.HasPrefix(r.text[i:], []byte(`\u`)) {
				return r.bad(i, "invalid unicode escape code")
			} else if n == 0 {
				return r.bad(i, "invalid escape code")
			}
			unescaped = utf8.AppendRune(append(unescaped, r.text[plain:i]...), c)
			i += n
			plain = i
		default:
			i++
		}
	}
	return r.bad(len(r.text), "unexpected end of string")
}

// unescape reads the escape at the start of text, and returns its length, or 0 if the escape is invalid.
func unescape(text []byte) (c rune, n int) {
	if len(text) > 1 {
		if i := strings.IndexByte(jsonEscapes, text[1]); i >= 0 {
			return rune(jsonEscaped[i]), 2
		}
	}
	const size = len(`\u0000`)
	if c = codeUnit(text); c < 0 {
		return 0, 0
	}
	if !utf16.IsSurrogate(c) {
		return c, size
	}
	if c = utf16.DecodeRune(c, codeUnit(text[size:])); c == utf8.RuneError {
		return 0, 0
	}
	return c, 2 * size
}

// codeUnit parses \u and four hexadecimal digits. It returns -1 if text does not begin with them.
func codeUnit(text []byte) rune {
	if len(text) >= 6 && string(text[:2]) == `\u` {
		if n, err := strconv.ParseUint(string(text[2:6]), 16, 16); err == nil {
			return rune(n)
		}
	}
	return -1
}

// read reads the value that begins with a token.
func (r *jsonReader) read(t token) lua.Value {
	switch t {
	case tokenString, tokenNumber, tokenBool, tokenNull:
		return r.value
	case tokenObject, tokenArray:
	default:
		r.unexpected("value", t)
	}
	if r.depth++; r.depth > min(r.decodeDepth, maxJSONDepth) {
		r.s.Errorf("Found too many nested data structures (%d) at character %d", r.depth, r.offset)
	}
	table := r.s.NewTable(0, 0)
	if t == tokenObject {
		r.readObject(table)
	} else {
		r.readArray(table)
	}
	r.depth--
	return table.Value()
}

func (r *jsonReader) readObject(object *lua.Table) {
	t := r.next()
	if t == tokenObjectEnd {
		return
	}
	for ; ; t = r.next() {
		if t != tokenString {
			r.unexpected("object key string", t)
		}
		key := r.value
		if t = r.next(); t != tokenColon {
			r.unexpected("colon", t)
		}
		r.s.Set(object, key, r.read(r.next()))
		if t = r.next(); t == tokenObjectEnd {
			return
		} else if t != tokenComma {
			r.unexpected("comma or object end", t)
		}
	}
}

func (r *jsonReader) readArray(array *lua.Table) {
	t := r.next()
	if t == tokenArrayEnd {
		return
	}
	for i := 1; ; i, t = i+1, r.next() {
		r.s.SetInt(array, i, r.read(t))
		if t = r.next(); t == tokenArrayEnd {
			return
		} else if t != tokenComma {
			r.unexpected("comma or array end", t)
		}
	}
}
