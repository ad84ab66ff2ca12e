package expressions

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
)

// Go's \b knows only ASCII, and cannot tell the start of a word from its end. So a pattern with [[:<:]] or [[:>:]] is
// matched against text that has a marker at each word boundary. All other atoms in the pattern skip over these markers.
const (
	wordStart  = '\ue000'
	wordEnd    = '\ue001'
	markers    = string(wordStart) + string(wordEnd)
	skipMarker = "[" + markers + "]?"
)

var wordEdges = map[string]rune{"[:<:]]": wordStart, "[:>:]]": wordEnd}

// wordBytes tells which bytes belong to words.
type wordBytes [256]bool

// wordBytesFor returns the bytes that belong to words, or nil if the pattern has no word boundaries. In a multibyte
// character set, each byte above ASCII counts as a letter.
func wordBytesFor(pattern string, info *collation.Info) *wordBytes {
	if !strings.Contains(pattern, "[[:<:]]") && !strings.Contains(pattern, "[[:>:]]") {
		return nil
	}
	var w wordBytes
	charset := collation.CharsetOf(info.ID)
	for c := range w {
		r, _ := utf8.DecodeRune(charset.AppendUTF8(nil, []byte{byte(c)}))
		w[c] = c == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) || c >= utf8.RuneSelf && info.CharMax > 1
	}
	return &w
}

// markerAt returns the marker that precedes a position in a text, or 0.
func (w *wordBytes) markerAt(text []byte, at int) rune {
	switch before, after := at > 0 && w[text[at-1]], at < len(text) && w[text[at]]; {
	case after && !before:
		return wordStart
	case before && !after:
		return wordEnd
	}
	return 0
}
