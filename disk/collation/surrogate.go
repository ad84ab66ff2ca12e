package collation

import (
	"unicode/utf16"
	"unicode/utf8"
)

// withSurrogates is UTF-8 in which a surrogate is a character of three bytes, as it is in MySQL. Some clients store an
// emoji in a utf8 column as a surrogate pair (CESU-8).
type withSurrogates struct{ codec }

func (w withSurrogates) DecodeRune(text []byte) (rune, int) {
	if len(text) > 0 && text[0] == 0xed {
		return DecodeUTF8(text)
	}
	return w.codec.DecodeRune(text)
}

func (w withSurrogates) EncodeRune(dst []byte, r rune) int {
	if utf16.IsSurrogate(r) {
		return copy(dst, []byte{0xed, 0x80 | byte(r>>6)&0x3f, 0x80 | byte(r)&0x3f})
	}
	return w.codec.EncodeRune(dst, r)
}

// DecodeUTF8 is utf8.DecodeRune, but also accepts surrogates.
func DecodeUTF8(text []byte) (rune, int) {
	if r, n := decodeUTF8MB4(text); n > 0 {
		return r, n
	}
	return utf8.RuneError, min(len(text), 1)
}

// isUTF8 is utf8.Valid, but also accepts surrogates.
func isUTF8(text []byte) bool {
	if utf8.Valid(text) {
		return true
	}
	for len(text) > 0 {
		_, n := decodeUTF8MB4(text)
		if n == 0 {
			return false
		}
		text = text[n:]
	}
	return true
}

// fixedWidth is ucs2 or utf32. MySQL 5.5 accepts a surrogate as a character in both, but vitess does not.
type fixedWidth struct {
	codec
	width int
}

func (f fixedWidth) DecodeRune(text []byte) (r rune, n int) {
	if len(text) < f.width {
		return utf8.RuneError, len(text)
	}
	for _, b := range text[:f.width] {
		r = r<<8 | rune(b)
	}
	return r, f.width
}
