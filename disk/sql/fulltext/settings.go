package fulltext

import (
	"strings"

	"github.com/pandabeardb/panda/disk/words"
)

// Settings are the server's options for full-text search.
type Settings struct {
	MinLength, MaxLength int             // ft_min_word_len, ft_max_word_len
	ExpansionRows        int             // ft_query_expansion_limit
	Stopwords            map[string]bool // in lower case, UTF-8
}

// OrDefault returns MySQL's defaults for a nil pointer.
func (s *Settings) OrDefault() Settings {
	if s == nil {
		return Settings{MinLength: 4, MaxLength: 84, ExpansionRows: 20, Stopwords: stopwords}
	}
	return *s
}

// ParseStopwords reads the text of an ft_stopword_file, in which anything but letters, digits and _ separates words.
func ParseStopwords(text string) map[string]bool {
	all := map[string]bool{}
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return !words.IsWordRune(r) }) {
		all[strings.ToLower(word)] = true
	}
	return all
}
