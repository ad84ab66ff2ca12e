package collation

import "unicode/utf8"

// A multibyte character set is a Japanese, Korean or Chinese one. Some of its codes have no Unicode character, because
// vendors and users have defined their own characters. Columns store those codes too.
type multibyte struct {
	codec
	codeLength func(text []byte) int // length of the code that starts with a byte above 0x7f; 0 if it is invalid
}

var codeLengths = map[string]func([]byte) int{
	"sjis": shiftJISLength, "cp932": shiftJISLength, "ujis": eucJPLength, "eucjpms": eucJPLength, "euckr": eucKRLength, "gb2312": gb2312Length,
}

func (m multibyte) DecodeRune(text []byte) (rune, int) {
	if len(text) == 0 || text[0] < utf8.RuneSelf {
		return m.codec.DecodeRune(text)
	}
	n := m.codeLength(text)
	if n == 0 {
		return utf8.RuneError, 1
	}
	if r, read := m.codec.DecodeRune(text[:n]); read == n && r != 0 {
		return r, n
	}
	return utf8.RuneError, n
}

// within reports whether `text` has a byte between `low` and `high` at the given position.
func within(text []byte, at int, low, high byte) bool {
	return at < len(text) && text[at] >= low && text[at] <= high
}

func shiftJISLength(text []byte) int {
	switch {
	case within(text, 0, 0xa1, 0xdf): // half-width katakana
		return 1
	case (within(text, 0, 0x81, 0x9f) || within(text, 0, 0xe0, 0xfc)) && (within(text, 1, 0x40, 0x7e) || within(text, 1, 0x80, 0xfc)):
		return 2
	}
	return 0
}

func eucJPLength(text []byte) int {
	switch {
	case text[0] == 0x8e && within(text, 1, 0xa0, 0xdf), within(text, 0, 0xa1, 0xfe) && within(text, 1, 0xa1, 0xfe):
		return 2
	case text[0] == 0x8f && within(text, 1, 0xa1, 0xfe) && within(text, 2, 0xa1, 0xfe):
		return 3
	}
	return 0
}

func eucKRLength(text []byte) int {
	if within(text, 0, 0x81, 0xfe) && (within(text, 1, 'A', 'Z') || within(text, 1, 'a', 'z') || within(text, 1, 0x81, 0xfe)) {
		return 2
	}
	return 0
}

func gb2312Length(text []byte) int {
	if within(text, 0, 0xa1, 0xf7) && within(text, 1, 0xa1, 0xfe) {
		return 2
	}
	return 0
}

// Formed reports whether text is well-formed in the character set, even if some of its codes have no Unicode character.
func (c *Charset) Formed(text []byte) bool {
	if c.plain {
		return c.name == "binary" || isUTF8(text)
	}
	for len(text) > 0 {
		n := c.codeLength(text)
		if n == 0 {
			return false
		}
		text = text[n:]
	}
	return true
}

// codeLength returns the length of the code that starts a text, or 0 if there is none.
func (c *Charset) codeLength(text []byte) int {
	if c.unit > 1 {
		_, n := decoders[c.name](text)
		return n
	}
	if text[0] < utf8.RuneSelf || c.longest == 1 {
		return 1
	}
	switch set := c.codec.(type) {
	case multibyte:
		return set.codeLength(text)
	case *chinese:
		if set.code(text) >= 0 {
			return 2
		}
	}
	return 0
}
