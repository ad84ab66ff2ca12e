package fulltext

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/words"
)

// A Tokenizer splits strings of one collation into words.
type Tokenizer struct {
	words.Alphabet
	compare  collation.Compare
	settings Settings
	last     []byte // a character that sorts after all letters; nil if the collation has no expansions, such as ß = ss
}

// NewTokenizer returns a Tokenizer for a collation. settings may be nil.
func NewTokenizer(id uint16, settings *Settings) *Tokenizer {
	info, _ := collation.Lookup(id)
	s := &Tokenizer{Alphabet: words.NewAlphabet(id), compare: collation.Comparer(id), settings: settings.OrDefault()}
	switch {
	case info.Name == "latin1_german2_ci":
		s.last = []byte("\xfe") // þ
	case strings.HasPrefix(info.Charset, "utf8") && !info.BinaryOrder() && !strings.Contains(info.Name, "_general"):
		s.last = []byte("\uffff")
	}
	return s
}

// nextWord returns the next word of a string, and whether it is indexed.
func (s *Tokenizer) nextWord(text []byte) (word, rest []byte, counts bool) {
	for len(text) > 0 {
		size, letter := s.FirstChar(text)
		if letter {
			word, letters := s.LeadingWord(text)
			return word, text[len(word):], s.isIndexed(word, letters)
		}
		text = text[size:]
	}
	return nil, nil, false
}

func (s *Tokenizer) isIndexed(word []byte, letters int) bool {
	if letters < s.settings.MinLength || letters >= s.settings.MaxLength {
		return false
	}
	var room [64]byte
	return !s.settings.Stopwords[string(bytes.ToLower(s.Charset.AppendUTF8(room[:0], word)))]
}

// matches reports whether a word equals the search word or, if prefix is set, begins with it.
func (s *Tokenizer) matches(word, sought []byte, prefix bool) bool {
	if !prefix {
		return s.compare(word, sought) == 0
	}
	end := 0
	for rest := sought; len(rest) > 0 && end < len(word); {
		size, _ := s.FirstChar(rest)
		rest = rest[size:]
		size, _ = s.FirstChar(word[end:])
		end += size
	}
	return s.compare(word[:end], sought) == 0 || s.sortsWithin(word, sought)
}

// sortsWithin reports whether a word sorts among the words that begin with a prefix. That also matches expansions, such
// as ß for ss.
func (s *Tokenizer) sortsWithin(word, prefix []byte) bool {
	if s.last == nil || s.compare(word, prefix) < 0 || isASCII(word) && isASCII(prefix) {
		return false
	}
	return s.compare(word, slices.Concat(prefix, s.last)) <= 0
}

func isASCII(text []byte) bool {
	return !slices.ContainsFunc(text, func(c byte) bool { return c >= utf8.RuneSelf })
}
