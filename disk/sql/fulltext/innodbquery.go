package fulltext

import (
	"math"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/words"
)

// An InnoDBQuery is a search with InnoDB's syntax and ranking. The index supplies only the number of entries for each word
// (Weigh) and the rows to examine (Required). Relevance needs nothing but the text of a row.
type InnoDBQuery struct {
	splitter *words.Splitter
	clauses  []clause
	terms    []*searchTerm
	words    []*searchWord   // sorted, without duplicates
	prefixes []*searchWord   // those that are used as a prefix
	added    map[string]bool // see Expand

	initials words.Initials // of the words

	// The state for the current row.
	texts   [][]byte
	present []*searchWord
	matched []*searchWord // of the clauses that have matched
}

// A searchTerm is one occurrence of a word in the search string.
type searchTerm struct {
	text    []byte
	prefix  bool
	entries int64
	word    *searchWord
}

// A searchWord is what the terms with the same text share.
type searchWord struct {
	text     []byte
	prefix   *words.Prefix // nil: no term uses it as a prefix
	weight   float64       // the square of the inverse document frequency
	expanded bool          // query expansion has added it, so it matches without a clause

	// The state for the current row. If several words have the prefix, InnoDB counts the one that sorts first.
	first []byte
	count int
	exact bool
}

// ParseInnoDBQuery parses a search string. The error is ErrTooDeep or a syntax error.
func ParseInnoDBQuery(s *words.Splitter, text []byte, boolean bool) (*InnoDBQuery, error) {
	q := &InnoDBQuery{splitter: s}
	if s.Ngrams && !boolean {
		for word := range s.Split(text) {
			q.clauses = append(q.clauses, q.wordClause(0, word))
		}
		return q, nil
	}
	if s.Ngrams {
		text = withoutStrayOperators(s, text)
	}
	p := searchParser{query: q, boolean: boolean, rest: text}
	p.next()
	q.clauses = p.parseGroup(0)
	return q, p.err
}

func (q *InnoDBQuery) newTerm(text []byte) *searchTerm {
	t := &searchTerm{text: text}
	q.terms = append(q.terms, t)
	return t
}

func (t *searchTerm) sought() disk.Word { return disk.Word{Text: t.text, Prefix: t.prefix} }

// A WordCounter returns the number of rows in a table, and the number of index entries for each word.
type WordCounter func([]disk.Word) (rows int64, entries []int64, err error)

// Weigh computes the weights of the words. It must be called once, before Relevance and Required.
func (q *InnoDBQuery) Weigh(count WordCounter) error {
	slices.SortStableFunc(q.terms, func(a, b *searchTerm) int { return q.splitter.Compare(a.text, b.text) })
	sought := make([]disk.Word, len(q.terms))
	for i, t := range q.terms {
		sought[i] = t.sought()
	}
	rows, entries, err := count(sought)
	if err != nil {
		return err
	}
	total := int64(0) // InnoDB adds up the entries of a repeated word
	for i, t := range q.terms {
		if i == 0 || q.splitter.Compare(q.terms[i-1].text, t.text) != 0 {
			q.words, total = append(q.words, &searchWord{text: t.text}), 0
		}
		w := q.words[len(q.words)-1]
		if t.prefix && w.prefix == nil {
			w.prefix, q.prefixes = q.splitter.NewPrefix(t.text), append(q.prefixes, w)
		}
		total += entries[i]
		t.word, t.entries, w.weight = w, entries[i], wordWeight(rows, total)
		q.initials.Add(q.splitter, t.text)
	}
	return nil
}

// wordWeight is positive even for a word that is in all rows, or only in uncommitted ones.
func wordWeight(rows, entries int64) float64 {
	ratio := float64(max(rows, 1)) / float64(max(entries, 1))
	if ratio == 1 {
		ratio = 1.0001
	}
	idf := math.Log10(ratio)
	return idf * idf
}

// find returns the search word that equals a word, or nil.
func (q *InnoDBQuery) find(word []byte) *searchWord {
	at, found := slices.BinarySearchFunc(q.words, word, func(w *searchWord, word []byte) int { return q.splitter.Compare(w.text, word) })
	if !found {
		return nil
	}
	return q.words[at]
}

// Expand collects the words of a matching row for query expansion, and returns the memory that they take.
func (q *InnoDBQuery) Expand(texts [][]byte) (size int) {
	const wordBytes = 256
	if q.added == nil {
		q.added = map[string]bool{}
	}
	for _, word := range q.splitter.Distinct(texts) {
		if !q.added[string(word)] && q.find(word) == nil {
			q.added[string(word)] = true
			size += wordBytes + 2*len(word)
		}
	}
	return size
}

// WeighExpansion adds the words that Expand has collected to the search.
func (q *InnoDBQuery) WeighExpansion(count WordCounter) error {
	var sought []disk.Word
	for word := range q.added {
		sought = append(sought, disk.Word{Text: []byte(word)})
	}
	slices.SortFunc(sought, func(a, b disk.Word) int { return q.splitter.Compare(a.Text, b.Text) })
	sought = slices.CompactFunc(sought, func(a, b disk.Word) bool { return q.splitter.Compare(a.Text, b.Text) == 0 })
	rows, entries, err := count(sought)
	if err != nil {
		return err
	}
	for i, word := range sought {
		q.words = append(q.words, &searchWord{text: word.Text, weight: wordWeight(rows, entries[i]), expanded: true})
		q.initials.Add(q.splitter, word.Text)
	}
	slices.SortFunc(q.words, func(a, b *searchWord) int { return q.splitter.Compare(a.text, b.text) })
	q.added = nil
	return nil
}

// Required returns words of which every matching row has at least one.
func (q *InnoDBQuery) Required() []disk.Word {
	all, _ := (&clause{group: q.clauses}).required()
	for _, w := range q.words {
		if w.expanded {
			all = append(all, disk.Word{Text: w.text})
		}
	}
	return all
}

// required is Required for a clause. Where it has a choice, it takes the words with the fewest entries.
func (c *clause) required() (all []disk.Word, entries int64) {
	for i, t := range c.terms {
		if i == 0 || t.entries < entries {
			all, entries = []disk.Word{t.sought()}, t.entries
		}
	}
	mandatory := false
	for i := range c.group {
		some, n := c.group[i].required()
		switch operator := c.group[i].operator; {
		case operator == '+' && (!mandatory || n < entries):
			all, entries, mandatory = some, n, true
		case !mandatory && operator != '-' && operator != '~':
			all, entries = append(all, some...), entries+n
		}
	}
	return all, entries
}
