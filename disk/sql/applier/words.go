package applier

import (
	"bytes"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
	"github.com/pandabeardb/panda/disk/sql/programs"
)

// A word is a token of a statement that is being rewritten.
type word struct {
	space string // the spaces and comments before it
	text  string // may be changed
	lower string // the original text in lower case
	depth int    // the number of parentheses around it
}

type words []word

// dialect returns the options for splitting the statement into tokens.
func (s *Statement) dialect() *parser.Options {
	charset := s.ClientCharset
	if !collation.Exists(s.Personality, charset) {
		charset = collation.DefaultOf("utf8mb4")
	}
	options := programs.ParserOptions(eval.Mode(s.SQLMode), charset)
	options.Personality = s.Personality
	return options
}

// splitWords returns the tokens of a statement, of which the last is empty. It returns nil if the text is malformed.
func splitWords(q *Statement) (all words) {
	end, depth := 0, 0
	_, err := parser.Tokens(bytes.Clone(q.Text), q.dialect(), func(kind lexer.Kind, from, to int) {
		if kind == ')' {
			depth--
		}
		text := string(q.Text[from:to])
		all, end = append(all, word{string(q.Text[end:from]), text, strings.ToLower(text), depth}), to
		if kind == '(' {
			depth++
		}
	})
	if err != nil {
		return nil
	}
	return all
}

func (w words) String() string {
	var b strings.Builder
	for _, one := range w {
		b.WriteString(one.space + one.text)
	}
	return b.String()
}

// at reports whether the words from position i on match the patterns. A pattern lists alternatives between bars.
func (w words) at(i int, patterns ...string) bool {
	for j, pattern := range patterns {
		if i < 0 || i+j >= len(w) || !slices.Contains(strings.Split(pattern, "|"), w[i+j].lower) {
			return false
		}
	}
	return true
}

// find returns the position of the first match from position i on, or len(w).
func (w words) find(i int, patterns ...string) int {
	for i < len(w) && !w.at(i, patterns...) {
		i++
	}
	return i
}

// has reports whether a word at the given depth matches the pattern.
func (w words) has(depth int, pattern string) bool {
	for i := range w {
		if w[i].depth == depth && w.at(i, pattern) {
			return true
		}
	}
	return false
}

// item returns the bounds of the element of a comma-separated list that has the word at position i.
func (w words) item(i int) (from, to int) {
	within := func(j int) bool {
		return j >= 0 && j < len(w) && (w[j].depth > w[i].depth || w[j].depth == w[i].depth && w[j].lower != ",")
	}
	for from = i; within(from - 1); from-- {
	}
	for to = i; within(to); to++ {
	}
	return from, to
}

func (w words) erase() {
	for i := range w {
		w[i].text = ""
	}
}
