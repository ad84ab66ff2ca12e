package words

import (
	"unicode"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
)

// An Alphabet classifies the characters of a collation.
type Alphabet struct {
	Info    *collation.Info
	Charset *collation.Charset
}

// NewAlphabet returns the Alphabet of a collation.
func NewAlphabet(id uint16) Alphabet {
	info, _ := collation.Lookup(id)
	return Alphabet{info, collation.CharsetOf(id)}
}

var asciiLetters = func() (letters [256]bool) {
	for r := range rune(utf8.RuneSelf) {
		letters[r] = IsWordRune(r)
	}
	return letters
}()

// FirstChar returns the size of a string's first character, and whether it can be part of a word.
func (a *Alphabet) FirstChar(text []byte) (size int, letter bool) {
	if c := text[0]; c < utf8.RuneSelf && a.Info.CharMin == 1 {
		return 1, asciiLetters[c]
	}
	if a.Info.ID == collation.Binary {
		return 1, false
	}
	size = max(len(a.Charset.Prefix(text, a.Info.CharMax)), 1)
	var room [utf8.UTFMax]byte
	r, _ := utf8.DecodeRune(a.Charset.AppendUTF8(room[:0], text[:size]))
	if a.Info.CharMax == 1 && (r == 'ª' || r == 'º' || r == 'µ' || unicode.Is(unicode.No, r)) {
		return size, false
	}
	return size, IsWordRune(r)
}

// IsWordRune reports whether a character can be part of a word. That includes marks, such as the vowels of Indic
// scripts and combining accents. MySQL recognizes no letters beyond U+FFFF.
func IsWordRune(r rune) bool {
	return r == '_' || r < utf8.RuneError && (unicode.IsLetter(r) || unicode.IsMark(r) || unicode.IsNumber(r)) && !unicode.Is(afterUnicode15, r)
}

// afterUnicode15 has the letters and marks up to U+FFFF that later versions of Unicode have added. They separate words,
// because a stored full-text index must be updated with the same words that it was built from.
var afterUnicode15 = &unicode.RangeTable{R16: []unicode.Range16{
	{Lo: 0x088f, Hi: 0x0897, Stride: 8},
	{Lo: 0x0c5c, Hi: 0x0cdc, Stride: 0x80},
	{Lo: 0x1acf, Hi: 0x1add, Stride: 1},
	{Lo: 0x1ae0, Hi: 0x1aeb, Stride: 1},
	{Lo: 0x1c89, Hi: 0x1c8a, Stride: 1},
	{Lo: 0xa7cb, Hi: 0xa7cf, Stride: 1},
	{Lo: 0xa7d2, Hi: 0xa7d4, Stride: 2},
	{Lo: 0xa7da, Hi: 0xa7dc, Stride: 1},
	{Lo: 0xa7f1, Hi: 0xa7f1, Stride: 1},
}}

// LeadingWord returns the word at the start of a string, and its length in characters.
func (a *Alphabet) LeadingWord(text []byte) (word []byte, letters int) {
	end := 0
	if a.Info.CharMin == 1 {
		for end < len(text) && asciiLetters[text[end]] {
			end++
		}
		if letters = end; end < len(text) && text[end] < utf8.RuneSelf {
			return text[:end], letters
		}
	}
	for end < len(text) {
		size, letter := a.FirstChar(text[end:])
		if !letter {
			break
		}
		end += size
		letters++
	}
	return text[:end], letters
}
