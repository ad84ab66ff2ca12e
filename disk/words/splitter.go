package words

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

const (
	// LengthMax is the highest value of disk.WordRules.LengthMax.
	LengthMax = 84
	// NgramParser is the parser that indexes every run of disk.WordRules.NgramLength characters.
	NgramParser = "ngram"
)

// A Splitter finds the words of one index. It is immutable.
type Splitter struct {
	Alphabet
	Compare collation.Compare
	Ngrams  bool
	Rules   disk.WordRules
}

// CollationOf returns the collation of the words in a FULLTEXT index. As in InnoDB, case counts only in a binary collation.
func CollationOf(t *disk.Table, x *disk.Index) uint16 {
	id := t.Columns[x.Parts[0].Column].Collation
	switch info, _ := collation.Lookup(id); {
	case strings.HasSuffix(info.Name, "_0900_as_cs"):
		const accentSensitive = 305 // utf8mb4_0900_as_ci
		return accentSensitive
	case strings.HasSuffix(info.Name, "_cs"):
		return collation.ByName(info.Charset + "_general_ci")
	}
	return id
}

// NewSplitter returns the Splitter for a table's FULLTEXT index.
func NewSplitter(t *disk.Table, x *disk.Index) *Splitter {
	id := CollationOf(t, x)
	return &Splitter{NewAlphabet(id), collation.Comparer(id), strings.EqualFold(string(x.Parser), NgramParser), cmp.Or(x.Words, disk.DefaultWordRules)}
}

// Split yields each word of a text, and whether the index has that word.
func (s *Splitter) Split(text []byte) iter.Seq2[[]byte, bool] {
	return func(yield func([]byte, bool) bool) {
		if s.Ngrams {
			s.splitNgrams(text, yield)
		} else {
			s.splitWords(text, yield)
		}
	}
}

func (s *Splitter) splitWords(text []byte, yield func([]byte, bool) bool) {
	for len(text) > 0 {
		word, letters := s.LeadingWord(text)
		size := len(word)
		if letters == 0 {
			size, _ = s.FirstChar(text)
		} else if !yield(word, s.HasIndexedLength(letters) && !s.IsStopword(word)) {
			return
		}
		text = text[size:]
	}
}

// HasIndexedLength reports whether a word of so many characters is neither too short nor too long for the index.
func (s *Splitter) HasIndexedLength(letters int) bool {
	return letters >= int(s.Rules.LengthMin) && letters <= int(s.Rules.LengthMax)
}

// IsStopword reports whether the index omits a word as too common.
func (s *Splitter) IsStopword(word []byte) bool { return s.Rules.SkipsStopwords && isStopword(word) }

// splitNgrams treats every character of several bytes as a letter.
func (s *Splitter) splitNgrams(text []byte, yield func([]byte, bool) bool) {
	for start, end, letters := 0, 0, uint8(0); end < len(text); {
		size, letter := s.FirstChar(text[end:])
		if end += size; !letter && size == 1 {
			start, letters = end, 0
		} else if letters++; letters == s.Rules.NgramLength {
			if ngram := text[start:end]; !yield(ngram, !s.Rules.SkipsStopwords || !s.containsStopword(ngram)) {
				return
			}
			size, _ = s.FirstChar(text[start:])
			start, letters = start+size, letters-1
		}
	}
}

func (s *Splitter) containsStopword(ngram []byte) bool {
	for len(ngram) > 0 {
		for last := range ngram {
			if isStopword(ngram[:last+1]) || string(ngram[:last+1]) == "İ" { // its lower case is i
				return true
			}
		}
		size, _ := s.FirstChar(ngram)
		ngram = ngram[size:]
	}
	return false
}

// isStopword reports whether a word is in InnoDB's default list. Case does not count, but accents do.
func isStopword(word []byte) bool {
	var lower [len("about")]byte
	if len(word) > len(lower) {
		return false
	}
	for i, c := range word {
		lower[i] = c | ' '
	}
	switch string(lower[:len(word)]) {
	case "a", "about", "an", "are", "as", "at", "be", "by", "com", "de", "en", "for", "from", "how", "i", "in", "is", "it", "la",
		"of", "on", "or", "that", "the", "this", "to", "und", "was", "what", "when", "where", "who", "will", "with", "www":
		return true
	}
	return false
}

// Distinct returns the indexed words of some texts, in order and without duplicates. They point into the texts.
func (s *Splitter) Distinct(texts [][]byte) [][]byte {
	all := s.Spellings(texts)
	slices.SortFunc(all, s.Compare)
	return slices.CompactFunc(all, func(a, b []byte) bool { return s.Compare(a, b) == 0 })
}

// Spellings is like Distinct, but does not sort the words, and keeps those that differ in their bytes.
func (s *Splitter) Spellings(texts [][]byte) (all [][]byte) {
	seen := map[string]bool{}
	for _, text := range texts {
		for word, indexed := range s.Split(text) {
			if indexed && !seen[string(word)] {
				seen[string(word)], all = true, append(all, word)
			}
		}
	}
	return all
}

// A Prefix matches the words that begin with a text.
type Prefix struct {
	Low, High []byte // all matches sort between these; High is nil if the collation has no known bound
	splitter  *Splitter
	begins    func(word, prefix []byte) bool // see collation.PrefixMatcher
}

// NewPrefix returns the Prefix for a text.
func (s *Splitter) NewPrefix(text []byte) *Prefix {
	p := &Prefix{Low: text, splitter: s, begins: collation.PrefixMatcher(s.Info.ID)}
	if last := collation.Last(s.Info.ID); last != nil {
		p.High = slices.Concat(text, slices.Repeat(last, LengthMax))
	} else if strings.HasPrefix(s.Info.Charset, "utf8") {
		p.High = slices.Concat(text, []byte("\uffff"))
	}
	return p
}

// IsRange reports whether every word between Low and High matches.
func (p *Prefix) IsRange() bool { return p.High != nil && p.begins == nil }

// Matches reports whether a word begins with the prefix. Words that are equal in the collation give the same result.
func (p *Prefix) Matches(word []byte) bool {
	if p.begins != nil {
		return p.begins(word, p.Low)
	}
	s := p.splitter
	if s.Compare(word, p.Low) < 0 {
		return false
	}
	if p.High != nil {
		return s.Compare(word, p.High) <= 0
	}
	for end := 0; end < len(word); {
		size, _ := s.FirstChar(word[end:])
		if end += size; s.Compare(word[:end], p.Low) == 0 {
			return true
		}
	}
	return false
}
