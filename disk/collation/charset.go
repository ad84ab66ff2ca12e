package collation

import (
	"bytes"
	"strings"
	"sync"
	"unicode/utf8"

	"vitess.io/vitess/go/mysql/collations"
	"vitess.io/vitess/go/mysql/collations/colldata"
)

// A Charset converts strings to and from UTF-8.
type Charset struct {
	name    string
	unit    int  // bytes of the shortest character
	longest int  // bytes of the longest character
	plain   bool // UTF-8 or binary: no conversion is needed
	single  *[256]string
	codec   codec
}

var charsets sync.Map // by name

// CharsetOf returns the character set of a collation.
func CharsetOf(id uint16) *Charset {
	info, _ := Lookup(id)
	if c, ok := charsets.Load(info.Charset); ok {
		return c.(*Charset)
	}
	c, _ := charsets.LoadOrStore(info.Charset, newCharset(info))
	return c.(*Charset)
}

func newCharset(info *Info) *Charset {
	c := &Charset{name: info.Charset, unit: info.CharMin, longest: info.CharMax}
	c.plain = strings.HasPrefix(info.Charset, "utf8") || info.Charset == "binary"
	c.codec = codecOf(info.Charset)
	if c.codec != nil && info.CharMax == 1 && !c.plain {
		c.single = new([256]string)
		for i := range c.single {
			r, n := c.codec.DecodeRune([]byte{byte(i)})
			if n < 1 || r == utf8.RuneError || r == 0 && i > 0 {
				r = '?'
			}
			c.single[i] = string(r)
		}
	}
	return c
}

// codecOf finds vitess's codec for a character set through any of its collations. Some character sets have no codec.
func codecOf(name string) codec {
	switch name {
	case "big5", "gbk":
		return chineseSets()[name]
	case "tis620":
		return thai{}
	}
	for i := range table {
		if table[i].Charset != name {
			continue
		}
		if known := colldata.Lookup(collations.ID(i)); known != nil {
			switch c := (vitessCodec{known.Charset()}); {
			case codeLengths[name] != nil:
				return multibyte{c, codeLengths[name]}
			case strings.HasPrefix(name, "utf8"):
				return withSurrogates{c}
			case name == "ucs2", name == "utf32":
				return fixedWidth{c, table[i].CharMin}
			default:
				return c
			}
		}
	}
	return nil
}

// vitessCodec adapts a character set of vitess, which returns utf8.RuneError for an invalid code.
type vitessCodec struct{ colldata.Charset }

func (v vitessCodec) DecodeRune(text []byte) (rune, int) {
	r, n, _ := v.Charset.DecodeRune(text)
	return r, n
}

// Known reports whether strings in the character set can be decoded.
func (c *Charset) Known() bool { return c.plain || c.codec != nil }

// Name returns the character set's name.
func (c *Charset) Name() string { return c.name }

// AppendUTF8 appends text converted to UTF-8. Invalid bytes become '?', as in MySQL.
func (c *Charset) AppendUTF8(dst, text []byte) []byte {
	dst, _ = c.AppendExact(dst, text)
	return dst
}

// AppendExact is like AppendUTF8, and also reports whether all of `text` was valid.
func (c *Charset) AppendExact(dst, text []byte) (_ []byte, exact bool) {
	if c.plain {
		return append(dst, text...), c.Formed(text)
	}
	exact = true
	if c.single != nil {
		for _, b := range text {
			if b < utf8.RuneSelf {
				dst = append(dst, b)
				continue
			}
			dst = append(dst, c.single[b]...)
			exact = exact && c.single[b] != "?"
		}
		return dst, exact
	}
	for len(text) > 0 {
		if c.unit == 1 && text[0] < utf8.RuneSelf {
			dst, text = append(dst, text[0]), text[1:]
			continue
		}
		r, n := utf8.RuneError, 1
		if c.codec != nil {
			r, n = c.codec.DecodeRune(text)
		}
		if n < 1 || r == utf8.RuneError && (c.unit == 1 || !isReplacement(decoders[c.name], text)) {
			r, n, exact = '?', max(n, c.unit), false
		}
		dst, text = utf8.AppendRune(dst, r), text[min(n, len(text)):]
	}
	return dst, exact
}

// isReplacement reports whether a text starts with U+FFFD, which a codec also returns for invalid bytes.
func isReplacement(decode decoder, text []byte) bool {
	r, _ := decode(text)
	return r == utf8.RuneError
}

// Prefix returns the leading characters of `text`, as many as a key prefix of `room` bytes stores.
func (c *Charset) Prefix(text []byte, room int) []byte {
	if c.longest <= 1 {
		return text[:min(room, len(text))]
	}
	at := 0
	for range room / c.longest {
		if at >= len(text) {
			return text
		}
		n := c.unit
		if c.codec != nil && (c.unit > 1 || text[at] >= utf8.RuneSelf) {
			_, n = c.codec.DecodeRune(text[at:])
		}
		at += max(n, c.unit)
	}
	return text[:min(at, len(text))]
}

// FirstLength returns the length in bytes of the first character of text, or 1 if that character is invalid.
func (c *Charset) FirstLength(text []byte) int {
	if c.codec == nil || c.unit > 1 {
		return 1
	}
	if !c.plain {
		return max(c.codeLength(text), 1)
	}
	r, size := c.codec.DecodeRune(text)
	if r == utf8.RuneError {
		return 1
	}
	return min(max(size, 1), len(text))
}

// Count returns the number of characters in text.
func (c *Charset) Count(text []byte) (n int) {
	for len(text) > 0 {
		size := c.unit
		if c.codec != nil && c.longest > c.unit {
			_, size = c.codec.DecodeRune(text)
		}
		text = text[min(max(size, c.unit), len(text)):]
		n++
	}
	return n
}

var blanks = [4]byte{3: ' '}

// Blank returns the encoding of a space.
func (c *Charset) Blank() []byte { return blanks[4-max(c.unit, 1):] }

// Encode returns the encoding of r, and false if the character set lacks it.
func (c *Charset) Encode(r rune) ([]byte, bool) {
	if c.name == "binary" || c.codec == nil {
		return nil, false
	}
	var b [8]byte
	n := c.codec.EncodeRune(b[:], r)
	if n <= 0 {
		return nil, false
	}
	back, m := c.codec.DecodeRune(b[:n])
	return b[:n:n], back == r && m == n
}

// unlikeASCII has the ASCII characters that MySQL converts to other bytes, or that have a second code.
var unlikeASCII = map[string]string{"armscii8": "'(),-.", "sjis": `\`, "swe7": "@[\\]^`{|}~\x7f"}

// MayChangeASCII reports whether MySQL and panda may encode an ASCII character of a UTF-8 text differently.
func (c *Charset) MayChangeASCII(text []byte) bool {
	return bytes.ContainsAny(text, unlikeASCII[c.name])
}

// SurvivesUTF8 reports whether every server restores the bytes of `text` from its form in three-byte utf8.
func (c *Charset) SurvivesUTF8(text []byte) bool {
	if c.name == "utf8" {
		return true
	}
	converted, exact := c.AppendExact(nil, text)
	if !exact || !utf8.Valid(converted) || c.MayChangeASCII(converted) {
		return false
	}
	var back []byte
	for _, r := range string(converted) {
		if r > 0xffff {
			return false
		}
		code, _ := c.Encode(r)
		back = append(back, code...)
	}
	return c.plain || bytes.Equal(back, text)
}
