package sqlshell

import (
	"bytes"
	"strings"
)

// statements splits incrementally arriving text into statements.
type statements struct {
	delimiter string
	plain     bool   // a backslash in a string is not an escape
	text      []byte // the text that has not been returned yet
	at        int    // scanned up to here
	within    byte   // the context at the scan position: 0, a quote, '-' for a line comment, or '*' for a block comment
	comment   int    // where the last comment begins
	versioned bool   // the scan position is in a /*! comment, which holds SQL but does not end a statement
}

// empty reports whether no statement has begun.
func (s *statements) empty() bool { return s.within == 0 && len(bytes.TrimSpace(s.text)) == 0 }

// add adds whole lines.
func (s *statements) add(text []byte) { s.text = append(s.text, text...) }

// rest returns the unterminated text at the end of the input.
func (s *statements) rest() []byte {
	if s.within == '-' {
		s.text = s.text[:s.comment]
	}
	rest := bytes.TrimSpace(s.text)
	s.text, s.at, s.within, s.versioned = nil, 0, 0, false
	return rest
}

// next returns the next complete statement without its delimiter. The result `upright` is true if the statement ended
// with \G.
func (s *statements) next() (statement []byte, upright, ok bool) {
	for s.at < len(s.text) {
		rest := s.text[s.at:]
		if s.within != 0 {
			s.skip(rest)
			continue
		}
		switch {
		case s.versioned && bytes.HasPrefix(rest, []byte("*/")):
			s.versioned = false
			s.at += 2
		case !s.versioned && bytes.HasPrefix(rest, []byte(s.delimiter)):
			return s.take(len(s.delimiter)), false, true
		case !s.versioned && (bytes.HasPrefix(rest, []byte(`\G`)) || bytes.HasPrefix(rest, []byte(`\g`))):
			return s.take(2), rest[1] == 'G', true
		case rest[0] == '\'' || rest[0] == '"' || rest[0] == '`':
			s.within = rest[0]
			s.at++
		case rest[0] == '#', bytes.HasPrefix(rest, []byte("--")) && len(rest) > 2 && rest[2] <= ' ':
			s.within, s.comment = '-', s.at
		case bytes.HasPrefix(rest, []byte("/*!")):
			s.versioned = true
			s.at += 3
		case bytes.HasPrefix(rest, []byte("/*")):
			s.within, s.comment, s.versioned = '*', s.at, false
			s.at += 2
		default:
			s.at++
		}
	}
	return nil, false, false
}

// take returns the statement before the current position, and drops its delimiter.
func (s *statements) take(end int) []byte {
	statement := bytes.TrimSpace(s.text[:s.at])
	s.text, s.at = s.text[s.at+end:], 0
	return statement
}

// skip advances within a string or comment, and possibly past its end.
func (s *statements) skip(rest []byte) {
	comment := s.within == '-' || s.within == '*'
	switch {
	case s.within == '*' && bytes.HasPrefix(rest, []byte("*/")):
		s.within = 0
		s.at++
	case s.within == '-' && rest[0] == '\n', s.within != '-' && s.within != '*' && rest[0] == s.within: // a doubled quote starts another string
		s.within = 0
	case rest[0] == '\\' && !s.plain && (s.within == '\'' || s.within == '"') && len(rest) > 1:
		s.at++
	}
	s.at++
	if comment && s.within == 0 {
		s.drop()
	}
}

// drop discards a comment that precedes a statement, so that it is not sent alone.
func (s *statements) drop() {
	if len(bytes.TrimSpace(s.text[:s.comment])) == 0 {
		s.text, s.at = s.text[s.at:], 0
	}
}

// command splits a possible shell command into its first word, in lower case, and the rest.
func command(line string) (word, rest string) {
	word, rest = cutWord(strings.TrimSpace(line))
	return strings.ToLower(word), rest
}

// cutWord splits text at its first spaces or tabs.
func cutWord(text string) (word, rest string) {
	if at := strings.IndexAny(text, " \t"); at >= 0 {
		return text[:at], strings.TrimSpace(text[at:])
	}
	return text, ""
}

// readDelimiter returns the delimiter that the argument of DELIMITER names. It may be quoted, and may then have spaces.
func readDelimiter(argument string) string {
	word, _ := cutWord(argument)
	if word == "" || !strings.ContainsAny(word[:1], "'\"`") {
		return word
	}
	if last := len(word) - 1; last > 1 && word[0] == word[last] {
		return word[1:last]
	}
	if quoted, _, isClosed := strings.Cut(argument[1:], word[:1]); isClosed && quoted != "" {
		return quoted
	}
	return word
}
