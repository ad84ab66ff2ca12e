package collation

import (
	"bytes"
	"sync"
	"unicode"
	"unicode/utf8"

	"vitess.io/vitess/go/mysql/collations/colldata"
)

// A decoder decodes the first character of text. n is 0 if there is no valid character.
type decoder func(text []byte) (r rune, n int)

// decoders maps the Unicode character sets to their decoders.
var decoders = map[string]decoder{"utf8": decodeUTF8, "utf8mb4": decodeUTF8MB4, "ucs2": decodeUCS2, "utf16": decodeUTF16, "utf32": decodeUTF32}

func decodeUTF8(text []byte) (rune, int) {
	if len(text) > 0 && text[0] < utf8.RuneSelf {
		return rune(text[0]), 1
	}
	if r, n := decodeUTF8MB4(text); n < 4 {
		return r, n
	}
	return 0, 0
}

func decodeUTF8MB4(text []byte) (rune, int) {
	r, n := utf8.DecodeRune(text)
	if r != utf8.RuneError || n == 3 {
		return r, n
	}
	// MySQL accepts surrogates as characters.
	if len(text) >= 3 && text[0] == 0xed && text[1]&0xe0 == 0xa0 && text[2]&0xc0 == 0x80 {
		return rune(0xd000) | rune(text[1]&0x3f)<<6 | rune(text[2]&0x3f), 3
	}
	return 0, 0
}

func decodeUCS2(text []byte) (rune, int) {
	if len(text) < 2 {
		return 0, 0
	}
	return rune(text[0])<<8 | rune(text[1]), 2
}

func decodeUTF16(text []byte) (rune, int) {
	r, n := decodeUCS2(text)
	if n == 0 || r&0xfc00 != 0xd800 {
		if r&0xfc00 == 0xdc00 {
			return 0, 0
		}
		return r, n
	}
	low, n := decodeUCS2(text[2:])
	if n == 0 || low&0xfc00 != 0xdc00 {
		return 0, 0
	}
	return 0x10000 + r&0x3ff<<10 + low&0x3ff, 4
}

func decodeUTF32(text []byte) (rune, int) {
	if len(text) < 4 || text[0] != 0 || text[1] > 0x10 {
		return 0, 0
	}
	return rune(text[1])<<16 | rune(text[2])<<8 | rune(text[3]), 4
}

// blankRunes compares the remainder of the longer string against padding spaces.
func blankRunes(tail []byte, decode decoder) int {
	for len(tail) > 0 {
		r, n := decode(tail)
		if n == 0 {
			return blank(tail)
		}
		if r != ' ' {
			return int(r) - ' '
		}
		tail = tail[n:]
	}
	return 0
}

// wideBinary orders by code points.
func wideBinary(decode decoder) Compare {
	return func(a, b []byte) int {
		for len(a) > 0 && len(b) > 0 {
			x, n := decode(a)
			y, m := decode(b)
			if n == 0 || m == 0 {
				return bytes.Compare(a, b)
			}
			if x != y {
				return int(x) - int(y)
			}
			a, b = a[n:], b[m:]
		}
		return blankRunes(a, decode) - blankRunes(b, decode)
	}
}

const replacement = 0xfffd // the weight of all characters above U+FFFF

const utf8mb4General = 45

// generalWeights holds the single weight of each character in the general_ci collations.
var generalWeights = sync.OnceValue(func() *[0x10000]uint16 {
	w := new([0x10000]uint16)
	known := colldata.Lookup(utf8mb4General)
	for r := range w {
		w[r] = uint16(r)
		if s := known.WeightString(nil, utf8.AppendRune(nil, rune(r)), 0); len(s) >= 2 && utf8.ValidRune(rune(r)) {
			w[r] = uint16(s[len(s)-2])<<8 | uint16(s[len(s)-1])
		}
	}
	return w
})

// lowerWeights holds the weight of each character in ToLower.
var lowerWeights = sync.OnceValue(func() *[0x10000]uint16 {
	w := new([0x10000]uint16)
	for r := range rune(len(w)) {
		w[r] = uint16(r)
		if lower := unicode.ToLower(r); lower < utf8.RuneSelf || isGeneralCasePair(r, lower) {
			w[r] = uint16(lower)
		}
	}
	return w
})

// general orders by a single weight for each character.
func general(decode decoder, weights *[0x10000]uint16) Compare {
	return func(a, b []byte) int {
		for len(a) > 0 && len(b) > 0 {
			x, n := decode(a)
			y, m := decode(b)
			if n == 0 || m == 0 {
				return bytes.Compare(a, b)
			}
			v, w := uint16(replacement), uint16(replacement)
			if x < 0x10000 {
				v = weights[x]
			}
			if y < 0x10000 {
				w = weights[y]
			}
			if v != w {
				return int(v) - int(w)
			}
			a, b = a[n:], b[m:]
		}
		return blankRunes(a, decode) - blankRunes(b, decode)
	}
}
