package lexer

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
)

// A Hint is the content of a hint comment, and its offset.
type Hint struct {
	Text string
	At   int
}

// TakeHints returns the hint comments after an offset, except those that were taken before. As in MySQL,
// such a comment must directly follow SELECT, INSERT, REPLACE, UPDATE or DELETE.
func (r *Scanner) TakeHints(from int) (comments []Hint) {
	first, _ := slices.BinarySearch(r.hints, from)
	for _, at := range r.hints[first:] {
		before := bytes.TrimRight(r.text[:at], Whitespace)
		word := before[len(bytes.TrimRightFunc(before, func(c rune) bool { return c == '_' || unicode.IsLetter(c) })):]
		switch strings.ToLower(string(word)) {
		case "select", "insert", "replace", "update", "delete":
			comment, _, _ := bytes.Cut(r.text[at+len("/*+"):], []byte("*/"))
			comments = append(comments, Hint{string(comment), at})
		}
	}
	r.hints = r.hints[:first]
	return comments
}

// HasHints reports whether TakeHints may return anything.
func (r *Scanner) HasHints() bool { return len(r.hints) > 0 }
