package values

import (
	"bytes"
	"encoding/binary"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
)

// ConvertCharset appends a string converted between the character sets of two collations. Characters that the target
// lacks become '?', and the result `exact` is then false.
func ConvertCharset(dst, text []byte, from, to uint16) (_ []byte, exact bool) {
	if isASCIICompatible(from) && isASCIICompatible(to) && IsASCII(text) { // the common case, which needs no conversion tables
		return append(dst, text...), true
	}
	source, target := collation.CharsetOf(from), collation.CharsetOf(to)
	if source == target || to == collation.Binary || from == collation.Binary {
		return append(dst, text...), true
	}
	buffer, exact := source.AppendExact(nil, text)
	for len(buffer) > 0 {
		r, n := collation.DecodeUTF8(buffer)
		buffer = buffer[n:]
		c, ok := target.Encode(r)
		if !ok {
			exact = false
			if c, ok = target.Encode('?'); !ok {
				c = []byte{'?'}
			}
		}
		dst = append(dst, c...)
	}
	return dst, exact
}

// IsASCII reports whether a string is pure ASCII, testing eight bytes at a time.
func IsASCII(text []byte) bool {
	for len(text) >= 8 {
		if binary.NativeEndian.Uint64(text)&0x8080808080808080 != 0 {
			return false
		}
		text = text[8:]
	}
	for _, c := range text {
		if c >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// isASCIICompatible reports whether the collation's character set encodes ASCII characters as ASCII.
func isASCIICompatible(id uint16) bool {
	info, _ := collation.Lookup(id)
	return info.CharMin == 1
}

// CharLength returns the number of characters in a string.
func CharLength(text []byte, id uint16) int {
	info, _ := collation.Lookup(id)
	if info.CharMax == 1 || info.CharMin == 1 && IsASCII(text) {
		return len(text)
	}
	charset, n := collation.CharsetOf(id), 0
	for len(text) > 0 {
		text = text[len(NextCharacter(text, charset, info)):]
		n++
	}
	return n
}

// NextCharacter returns the first character of a string.
func NextCharacter(text []byte, charset *collation.Charset, info *collation.Info) []byte {
	if info.CharMin == 1 && text[0] < utf8.RuneSelf || info.CharMax == 1 {
		return text[:1]
	}
	c := charset.Prefix(text, info.CharMax)
	return text[:max(len(c), 1)]
}

// Prefix returns the first characters of a string.
func Prefix(text []byte, characters int, id uint16) []byte {
	info, _ := collation.Lookup(id)
	if characters*info.CharMin >= len(text) {
		return text
	}
	if info.CharMax == 1 {
		return text[:max(characters, 0)]
	}
	return collation.CharsetOf(id).Prefix(text, max(characters, 0)*info.CharMax)
}

// Narrow converts a string of a wide character set to UTF-8, so that numbers and dates can be parsed in it.
func Narrow(text []byte, t *Type) []byte {
	if t == nil || text == nil || !collation.IsWide(t.Collation) {
		return text
	}
	return collation.CharsetOf(t.Collation).AppendUTF8([]byte{}, text)
}

// Narrow applies the function Narrow to a string of type t. An ENUM or SET value keeps its number.
func (v *Value) Narrow(t *Type) {
	if v.Kind == String && collation.IsWide(t.Collation) {
		if text := Narrow(v.Bytes(), t); v.isEnum {
			v.text = text
		} else {
			*v = OfString(text)
		}
	}
}

// CutAtComma is bytes.Cut at the first comma of a string in some character set.
func CutAtComma(text []byte, id uint16) (before, after []byte, found bool) {
	if !collation.IsWide(id) {
		return bytes.Cut(text, []byte{','})
	}
	comma := Align([]byte{','}, id)
	for at := 0; at < len(text); at += len(comma) {
		if bytes.HasPrefix(text[at:], comma) {
			return text[:at], text[at+len(comma):], true
		}
	}
	return text, nil, false
}

// TrimSpaces removes the trailing spaces of a string in some character set.
func TrimSpaces(text []byte, id uint16) []byte {
	if !collation.IsWide(id) {
		return bytes.TrimRight(text, " ")
	}
	for blank := collation.CharsetOf(id).Blank(); bytes.HasSuffix(text, blank); {
		text = text[:len(text)-len(blank)]
	}
	return text
}

// Align pads bytes on the left with zeros until they are whole characters of a wide character set such as ucs2.
func Align(text []byte, id uint16) []byte {
	info, _ := collation.Lookup(id)
	if info.CharMin < 2 || len(text)%info.CharMin == 0 {
		return text
	}
	return append(make([]byte, info.CharMin-len(text)%info.CharMin), text...)
}

func validUTF8Len(text []byte) (n int) {
	if utf8.Valid(text) {
		return len(text)
	}
	for {
		r, size := utf8.DecodeRune(text[n:])
		if r == utf8.RuneError && size <= 1 {
			return n
		}
		n += size
	}
}
