package fulltext

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk/words"
)

// groupDepthMax limits the nesting of parentheses, as in InnoDB.
const groupDepthMax = 32

// ErrTooDeep means that a search has more than groupDepthMax levels.
var ErrTooDeep = errors.New("too many nested groups")

// A clause is a word, a phrase or a group of an InnoDBQuery.
type clause struct {
	operator byte // one of +-~<>, or 0
	terms    []*searchTerm
	phrase   [][]byte // all words from the first indexed one on
	distance int      // if positive, the terms must occur within this many words, in any order
	group    []clause
}

// The tokens of a search string, besides its punctuation.
const (
	tokenEnd = iota
	tokenTerm
	tokenPhrase
)

// A searchParser parses InnoDB's search strings.
type searchParser struct {
	query   *InnoDBQuery
	boolean bool
	rest    []byte
	token   byte
	text    []byte // of a term or phrase
	err     error
}

func (p *searchParser) isPunctuation(c byte) bool {
	return c == '*' || p.boolean && strings.IndexByte("+-~<>()@", c) >= 0
}

func isSeparator(c byte) bool { return strings.IndexByte(" \t\n\"%", c) >= 0 }

// withoutStrayOperators blanks the operators that the ngram parser ignores, such as the hyphen of AB-12. An operator must
// follow a space, and directly precede its operand.
func withoutStrayOperators(s *words.Splitter, text []byte) []byte {
	text, afterSpace := bytes.Clone(text), true
	for rest := text; len(rest) > 0; {
		size, _ := s.FirstChar(rest)
		if operand := bytes.TrimLeft(rest, "+-~<>"); len(operand) < len(rest) {
			if size = len(rest) - len(operand); !afterSpace || bytes.HasPrefix(operand, []byte{' '}) {
				copy(rest, strings.Repeat(" ", size))
			}
		} else if strings.IndexByte(`()"`, rest[0]) < 0 {
			afterSpace = rest[0] == ' '
		}
		rest = rest[size:]
	}
	return text
}

// next reads a token. A quote without a partner is ignored.
func (p *searchParser) next() {
	for ; len(p.rest) > 0 && isSeparator(p.rest[0]); p.rest = p.rest[1:] {
		if p.rest[0] != '"' {
			continue
		}
		if text, rest, closed := bytes.Cut(p.rest[1:], []byte{'"'}); closed {
			p.token, p.text, p.rest = tokenPhrase, text, rest
			return
		}
	}
	end := 0
	for end < len(p.rest) && !isSeparator(p.rest[end]) && !p.isPunctuation(p.rest[end]) {
		size, _ := p.query.splitter.FirstChar(p.rest[end:])
		end += size
	}
	switch {
	case len(p.rest) == 0:
		p.token = tokenEnd
	case end == 0:
		p.token, p.rest = p.rest[0], p.rest[1:]
	default:
		p.token, p.text, p.rest = tokenTerm, p.rest[:end], p.rest[end:]
	}
}

func (p *searchParser) accept(token byte) bool {
	found := p.token == token
	if found {
		p.next()
	}
	return found
}

// fail reports the current token as unexpected. The ngram parser has no syntax errors, and skips the token.
func (p *searchParser) fail(expecting string) {
	if p.query.splitter.Ngrams {
		if p.token > tokenPhrase {
			p.next()
		}
		return
	}
	name := fmt.Sprintf("'%c'", p.token)
	if p.token <= tokenPhrase {
		name = [...]string{"$end", "FTS_TERM", "FTS_TEXT"}[p.token]
	}
	if expecting != "" {
		name += ", expecting " + expecting
	}
	p.stop(errors.New("syntax error, unexpected " + name))
}

func (p *searchParser) stop(err error) {
	if p.token, p.rest = tokenEnd, nil; p.err == nil {
		p.err = err
	}
}

// parseGroup parses clauses up to the closing parenthesis or, at depth 0, up to the end.
func (p *searchParser) parseGroup(depth int) (group []clause) {
	if depth >= groupDepthMax {
		p.stop(ErrTooDeep)
	}
	for p.token != tokenEnd && (p.token != ')' || depth == 0) {
		var operator byte
		for strings.IndexByte("+-~<>", p.token) >= 0 && (operator == 0 || p.query.splitter.Ngrams) {
			operator = p.token
			p.next()
		}
		switch {
		case p.token == tokenTerm || p.token == '*':
			group = append(group, p.parseTerm(operator)...)
		case p.token == tokenPhrase:
			group = append(group, p.parsePhrase(operator)...)
		case p.accept('('):
			if inner := p.parseGroup(depth + 1); inner != nil {
				group = append(group, clause{operator: operator, group: inner})
			}
			if !p.accept(')') {
				p.fail("")
			}
		case operator == 0 && depth == 0:
			p.fail("$end")
		default:
			p.fail("")
		}
	}
	return group
}

// parseTerm returns a clause for each word of a term such as "example.org". Stopwords count, and so does a first
// word of any length.
func (p *searchParser) parseTerm(operator byte) (clauses []clause) {
	for p.accept('*') {
	}
	text, q := p.text, p.query
	if !p.accept(tokenTerm) {
		p.fail("FTS_TERM or FTS_NUMB or '*'")
		return nil
	}
	prefix := p.accept('*') && p.boolean
	if q.splitter.Ngrams {
		return p.ngramClauses(operator, text, prefix)
	}
	for word := range q.splitter.Split(text) {
		if _, letters := q.splitter.LeadingWord(word); clauses == nil || q.splitter.HasIndexedLength(letters) {
			clauses = append(clauses, q.wordClause(operator, word))
		}
	}
	if clauses != nil {
		clauses[len(clauses)-1].terms[0].prefix = prefix
	}
	return clauses
}

// ngramClauses turns each word of a term into the phrase of its ngrams. Only a term's sole word can be a prefix,
// and only if it is shorter than an ngram.
func (p *searchParser) ngramClauses(operator byte, text []byte, prefix bool) (clauses []clause) {
	for q := p.query; len(text) > 0; operator = 0 {
		word, letters := q.splitter.LeadingWord(text)
		size := len(word)
		switch {
		case letters == 0:
			size, _ = q.splitter.FirstChar(text)
		case letters < int(q.splitter.Rules.NgramLength):
			c := q.wordClause(operator, word)
			c.terms[0].prefix, clauses = prefix && size == len(text) && clauses == nil, append(clauses, c)
		default:
			clauses = append(clauses, q.phraseClause(operator, word))
		}
		text = text[size:]
	}
	return clauses
}

func (p *searchParser) parsePhrase(operator byte) []clause {
	c, empty := p.query.phraseClause(operator, p.text), len(p.text) == 0
	if word := p.shortWord(p.text); word != nil { // no ngram equals it, so no row matches
		c = p.query.wordClause(operator, word)
	}
	if p.next(); !p.query.splitter.Ngrams && p.accept('@') {
		n, err := strconv.ParseUint(string(p.text), 10, 31)
		if c.distance = int(n); errors.Is(err, strconv.ErrSyntax) || !p.accept(tokenTerm) {
			p.fail("FTS_NUMB")
		}
	}
	if empty {
		return nil
	}
	return []clause{c}
}

// shortWord returns the first word of a phrase that is shorter than an ngram, apart from leading stopwords, or nil.
func (p *searchParser) shortWord(phrase []byte) []byte {
	s := p.query.splitter
	for leading := true; s.Ngrams && len(phrase) > 0; {
		word, letters := s.LeadingWord(phrase)
		size := len(word)
		if letters == 0 {
			size, _ = s.FirstChar(phrase)
		} else if leading = leading && s.IsStopword(word); !leading && letters < int(s.Rules.NgramLength) {
			return word
		}
		phrase = phrase[size:]
	}
	return nil
}

func (q *InnoDBQuery) wordClause(operator byte, word []byte) clause {
	return clause{operator: operator, terms: []*searchTerm{q.newTerm(word)}}
}

func (q *InnoDBQuery) phraseClause(operator byte, text []byte) clause {
	c := clause{operator: operator}
	for word, indexed := range q.splitter.Split(text) {
		if indexed {
			c.terms = append(c.terms, q.newTerm(word))
		}
		if c.terms != nil {
			c.phrase = append(c.phrase, word)
		}
	}
	return c
}
