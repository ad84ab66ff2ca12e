package collation

import (
	"strings"
	"sync"
	"unicode/utf8"

	"vitess.io/vitess/go/mysql/collations"
	"vitess.io/vitess/go/mysql/collations/colldata"
)

// A Charset turns texts into UTF-8, and back.
type Charset struct {
	name    string
	unit    int  // bytes of the shortest character
	longest int  // of the longest
	plain   bool // it is UTF-8, or bytes
	single  *[256]string
	codec   codec
}

var charsets sync.Map // by name

// CharsetOf is the character set of a collation.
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

// codecOf finds vitess's reader of a character set through any collation of it. It has none of some.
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
			if length := codeLengths[name]; length != nil {
				return multibyte{known.Charset(), length}
			}
			if strings.HasPrefix(name, "utf8") {
				return withSurrogates{known.Charset()}
			}
			return known.Charset()
		}
	}
	return nil
}

// Known says whether texts can be read.
func (c *Charset) Known() bool { return c.plain || c.codec != nil }

// Name is the character set's.
func (c *Charset) Name() string { return c.name }

// AppendUTF8 appends text in UTF-8. What is no character becomes '?', as the server does it.
func (c *Charset) AppendUTF8(dst, text []byte) []byte {
	dst, _ = c.AppendExact(dst, text)
	return dst
}

// AppendExact is AppendUTF8, and says whether all of text was characters.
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

// Prefix is the first characters of text that a key has of it, whose room is so many bytes.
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

// FirstLength is the length in bytes of the character that starts a text; 1 if that is not valid.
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

// Count is how many characters a text has.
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

// Blank is the blank, which any character set has.
func (c *Charset) Blank() []byte { return blanks[4-max(c.unit, 1):] }

// Encode is a character in this character set, if it has it.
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
