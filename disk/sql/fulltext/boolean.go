package fulltext

import (
	"cmp"
	"math"
	"slices"
	"strings"
)

// A presence is the effect of + or - on a word or a parenthesized group.
type presence int8

const (
	optional presence = iota
	required
	forbidden
	weightOnly // an optional word that adds only its weight to the enclosing group
)

// A group is the whole query, a parenthesized subexpression, or a phrase.
type group struct {
	parent        *group
	presence      presence
	weight        float32
	requiredCount int      // number of required operands
	isPhrase      bool     // it is a phrase
	phrase        [][]byte // its words, including stopwords and short words
	row           int      // the row that the following fields describe
	sum           float32
	requiredFound int // required operands found so far
	excluded      bool
}

// A term is a word of the query.
type term struct {
	parent   *group
	presence presence
	weight   float32
	text     []byte
	depth    int
	prefix   bool // the word is followed by *
	row      int  // the last row that contained it
}

// A BooleanQuery is a search IN BOOLEAN MODE.
type BooleanQuery struct {
	*Tokenizer
	root  *group
	terms []*term
	row   int

	deepestFirst bool    // see UseIndexOrder
	found        []*term // the terms that the current row contains
}

// UseIndexOrder makes Relevance examine the most deeply nested words first, as MySQL does when it reads a FULLTEXT
// index. An excluded word then cancels its group wherever it is in the row.
func (b *BooleanQuery) UseIndexOrder() { b.deepestFirst = true }

// A booleanParser parses a boolean search string.
type booleanParser struct {
	*BooleanQuery
	current   *group
	presence  presence
	steps     int  // > and < before a word
	negative  bool // ~
	previous  byte // the preceding character; operators count only after a space
	operators string
}

// DefaultBooleanSyntax is the default value of ft_boolean_syntax, which lists the operators.
const DefaultBooleanSyntax = "+ -><()~*:\"\"&|"

// ParseBooleanQuery parses a boolean search string. Each character of the parameter `signs` takes the role of the
// character at the same position in DefaultBooleanSyntax.
func ParseBooleanQuery(s *Tokenizer, question []byte, signs string) *BooleanQuery {
	b := &BooleanQuery{Tokenizer: s, root: &group{weight: 1, presence: required}}
	r := &booleanParser{BooleanQuery: b, current: b.root, previous: ' ', operators: signs}
	r.resetOperators()
	for len(question) > 0 {
		size, letter := s.FirstChar(question)
		if letter {
			question = question[r.parseTerm(question):]
			continue
		}
		r.parseOperator(question[0])
		question = question[size:]
	}
	slices.SortStableFunc(b.terms, func(t, u *term) int { // innermost terms first, because weights are summed in this order
		return cmp.Or(s.compare(u.text, t.text), cmp.Compare(u.depth, t.depth))
	})
	return b
}

// resetOperators clears the pending operators. Words are required inside a phrase, and also if the space is
// configured as the + operator.
func (r *booleanParser) resetOperators() {
	r.presence, r.steps, r.negative = optional, 0, false
	if r.current.isPhrase || r.operatorFor(' ') == '+' {
		r.presence = required
	}
}

// operatorFor returns the equivalent of a configured operator character in DefaultBooleanSyntax, or 0.
func (r *booleanParser) operatorFor(sign byte) byte {
	if at := strings.IndexByte(r.operators, sign); at >= 0 && at < len(DefaultBooleanSyntax) {
		return DefaultBooleanSyntax[at]
	}
	return 0
}

func (r *booleanParser) parseOperator(sign byte) {
	c := r.operatorFor(sign)
	switch {
	case c == '"' && r.current.isPhrase, c == ')' && !r.current.isPhrase:
		if r.current.parent != nil {
			r.current = r.current.parent
		}
		r.resetOperators()
		return
	case r.current.isPhrase:
	case c == '"' || c == '(':
		inner := &group{parent: r.current, presence: r.presence, weight: r.weight(), isPhrase: c == '"'}
		if r.presence == required {
			r.current.requiredCount++
		}
		r.current = inner
		r.resetOperators()
		return
	case r.previous != ' ':
	case c == '+':
		r.presence = required
		return
	case c == ' ':
		r.presence = optional
		return
	case c == '-':
		r.presence = forbidden
		return
	case c == '>':
		r.steps++
		return
	case c == '<':
		r.steps--
		return
	case c == '~':
		r.negative = !r.negative
		return
	}
	r.previous = sign
	r.resetOperators()
}

const (
	weightFactor = 1.5 // the effect of > and < on a weight
	stepsMax     = 5
)

func (r *booleanParser) weight() float32 {
	weight := math.Pow(weightFactor, float64(max(min(r.steps, stepsMax), -stepsMax)))
	if r.negative {
		weight /= -2
	}
	return float32(weight)
}

// parseTerm parses a word and returns its length in bytes.
func (r *booleanParser) parseTerm(text []byte) int {
	word, letters := r.LeadingWord(text)
	size := len(word)
	prefix := size < len(text) && r.operatorFor(text[size]) == '*'
	if prefix {
		size++
	}
	if r.current.isPhrase {
		r.current.phrase = append(r.current.phrase, word)
	}
	if r.isIndexed(word, letters) || prefix && letters < r.settings.MaxLength {
		if r.presence == required {
			r.current.requiredCount++
		}
		t := &term{parent: r.current, presence: r.presence, weight: r.weight(), text: word, prefix: prefix}
		for g := r.current; g != r.root; g = g.parent {
			t.depth++
		}
		if r.presence == forbidden {
			t.depth++
		}
		r.terms = append(r.terms, t)
	}
	r.previous = 'A'
	r.resetOperators()
	return size
}

// Relevance returns the score of a row's columns, or 0 if the row does not match. An excluded word affects only the
// words examined after it. Without UseIndexOrder, they are examined in the row's order, starting with the last column.
func (b *BooleanQuery) Relevance(texts [][]byte) float32 {
	b.row++
	b.found = b.found[:0]
	for _, text := range slices.Backward(texts) {
		for len(text) > 0 {
			word, rest, counts := b.nextWord(text)
			if text = rest; !counts {
				continue
			}
			for _, t := range b.terms {
				if t.row != b.row && b.matches(word, t.text, t.prefix) {
					t.row = b.row
					b.found = append(b.found, t)
				}
			}
		}
	}
	if b.deepestFirst {
		slices.SortStableFunc(b.found, func(t, u *term) int { return cmp.Compare(u.depth, t.depth) })
	}
	for _, t := range b.found {
		b.propagateMatch(t, texts)
	}
	if r := b.root; r.row == b.row && r.sum > 0 && r.requiredFound >= r.requiredCount && !r.excluded {
		return r.sum
	}
	return 0
}

// propagateMatch passes a matched word up through the enclosing groups. It stops at the first group that still lacks a
// required operand.
func (b *BooleanQuery) propagateMatch(t *term, texts [][]byte) {
	weight, demand := t.weight, t.presence
	for g := t.parent; g != nil; g = g.parent {
		if g.row != b.row {
			g.row, g.sum, g.requiredFound, g.excluded = b.row, 0, 0, false
		}
		if g.excluded {
			return
		}
		switch demand {
		case required:
			g.sum += weight / float32(g.requiredCount)
			if g.requiredFound++; g.requiredFound != g.requiredCount {
				return
			}
			demand, weight = g.presence, g.sum*g.weight
			if g.isPhrase && !b.hasPhrase(g.phrase, texts) {
				return
			}
		case forbidden:
			g.excluded = true
			return
		default:
			if g.requiredCount > 0 {
				weight /= 3
			}
			g.sum += weight
			if g.requiredFound < g.requiredCount {
				return
			}
			if demand != weightOnly {
				if demand = weightOnly; g.requiredFound == g.requiredCount {
					demand = g.presence
				}
				g.requiredFound++
			}
			weight *= g.weight
		}
	}
}

// hasPhrase reports whether the words occur consecutively in one column.
func (b *BooleanQuery) hasPhrase(phrase, texts [][]byte) bool {
	for _, text := range texts {
		for len(text) > 0 {
			_, rest, _ := b.nextWord(text)
			if b.beginsWith(text, phrase) {
				return true
			}
			text = rest
		}
	}
	return false
}

func (b *BooleanQuery) beginsWith(text []byte, phrase [][]byte) bool {
	for _, sought := range phrase {
		word, rest, _ := b.nextWord(text)
		if word == nil || b.compare(word, sought) != 0 {
			return false
		}
		text = rest
	}
	return true
}
