package words

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// Initials filter words by their first byte, which saves most comparisons of a search.
type Initials struct{ ascii [utf8.RuneSelf]bool }

// untailored lists the common collations in which an ASCII letter equals no other one, apart from its case.
var untailored = []string{"0900_ai_ci", "0900_as_ci", "0900_as_cs", "0900_bin", "bin", "general_ci", "unicode_ci", "unicode_520_ci"}

// Add admits all words that equal a text or begin with it.
func (f *Initials) Add(s *Splitter, text []byte) {
	charset, order, _ := strings.Cut(s.Info.Name, "_")
	if len(text) > 0 && asciiLetters[text[0]] && strings.HasPrefix(charset, "utf8") && slices.Contains(untailored, order) {
		f.ascii[text[0]|' '] = true
		return
	}
	for i := range f.ascii {
		f.ascii[i] = true
	}
}

// Admit reports whether a word may match one of the added texts.
func (f *Initials) Admit(word []byte) bool { return word[0] >= utf8.RuneSelf || f.ascii[word[0]|' '] }
