package fulltext

import (
	"math"
	"slices"
)

// pivot normalizes by document length, so that long documents weigh less.
const pivot = 0.0115

// A NaturalQuery is a search in natural language mode: its words, and the number of rows that contain each.
type NaturalQuery struct {
	*Tokenizer
	words       []queryWord
	rows        int
	collected   [][]byte
	frequencies []float64
}

type queryWord struct {
	text        []byte
	times, rows int
}

// NewNaturalQuery returns a search for the words of the given strings.
func NewNaturalQuery(s *Tokenizer, question ...[]byte) *NaturalQuery {
	n := &NaturalQuery{Tokenizer: s}
	n.eachWord(question, func(word []byte, times int) {
		n.words = append(n.words, queryWord{text: word, times: times})
	})
	return n
}

// eachWord calls the callback `do` for each distinct word, in collation order.
func (n *NaturalQuery) eachWord(texts [][]byte, do func(word []byte, times int)) {
	words := n.collected[:0]
	for _, text := range texts {
		for len(text) > 0 {
			word, rest, counts := n.nextWord(text)
			if text = rest; counts {
				words = append(words, word)
			}
		}
	}
	n.collected = words
	slices.SortFunc(words, n.compare)
	for i := 0; i < len(words); {
		from := i
		for i < len(words) && n.compare(words[from], words[i]) == 0 {
			i++
		}
		do(words[from], i-from)
	}
}

func (n *NaturalQuery) find(word []byte) (i int, found bool) {
	return slices.BinarySearchFunc(n.words, word, func(c queryWord, word []byte) int { return n.compare(c.text, word) })
}

// CountRow adds a row to the word statistics. It must be called for all rows before Relevance.
func (n *NaturalQuery) CountRow(texts [][]byte) {
	n.rows++
	n.eachWord(texts, func(word []byte, _ int) {
		if i, found := n.find(word); found {
			n.words[i].rows++
		}
	})
}

// Relevance returns the score of a row's columns. Words that occur in at least half of the rows add nothing to the
// score.
func (n *NaturalQuery) Relevance(texts [][]byte) float32 {
	frequences := append(n.frequencies[:0], make([]float64, len(n.words))...)
	sum, different := 0.0, 0
	n.eachWord(texts, func(word []byte, times int) {
		frequency := math.Log(float64(times)) + 1
		sum += frequency
		different++
		if i, found := n.find(word); found {
			frequences[i] = frequency
		}
	})
	n.frequencies = frequences
	relevance := 0.0
	for i, frequency := range frequences {
		w := &n.words[i]
		if frequency == 0 || 2*w.rows >= n.rows {
			continue
		}
		inRow := float32(frequency / sum * float64(different) / (1 + pivot*float64(different))) // single precision, as stored in MyISAM's index
		relevance += float64(inRow) * float64(w.times) * math.Log(float64(n.rows-w.rows)/float64(w.rows))
	}
	return float32(relevance)
}
