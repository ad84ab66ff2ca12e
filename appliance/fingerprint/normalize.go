package fingerprint

import (
	"bytes"
	"hash/maphash"
)

const (
	textMax  = 1024 // bytes of a normalized statement
	depthMax = 16   // maximum nesting of parentheses at which repeated rows are detected
	more     = ", ..."
)

// A Statement is the text that a client sent.
type Statement struct {
	Schema         string // the current database
	Text           []byte
	PlainBackslash bool // the SQL mode NO_BACKSLASH_ESCAPES
}

// An ID identifies a fingerprint within one process.
type ID uint64

var seed = maphash.MakeSeed()

// ID returns the statement's fingerprint.
func (s *Statement) ID() ID {
	var buffer [textMax]byte
	id := maphash.Bytes(seed, buffer[:s.normalize(&buffer)])
	for i := range len(s.Schema) {
		id = (id ^ uint64(s.Schema[i])) * 1099511628211 // FNV's prime
	}
	return ID(id)
}

// Normalized returns the statement without literals and comments.
func (s *Statement) Normalized() string {
	var buffer [textMax]byte
	n := s.normalize(&buffer)
	text := string(bytes.ToValidUTF8(buffer[:n], []byte("\uFFFD")))
	if n == textMax {
		text += "…"
	}
	return text
}

type class uint8

const (
	symbol class = iota
	space
	digit
	letter
)

var classes = func() (c [256]class) {
	for b := range c {
		switch {
		case b <= ' ':
			c[b] = space
		case b >= '0' && b <= '9':
			c[b] = digit
		case b|0x20 >= 'a' && b|0x20 <= 'z', b == '_', b == '$', b >= 0x80:
			c[b] = letter
		}
	}
	return c
}()

type kind uint8

const (
	blank kind = iota // white space or a comment
	literal
	word
	other
)

// token returns the kind and the end of the token that begins at i.
func (s *Statement) token(i int) (kind, int) {
	text := s.Text
	c := text[i]
	switch classes[c] {
	case space:
		return blank, i + 1
	case letter:
		end := wordEnd(text, i)
		if end == i+1 && end < len(text) && text[end] == '\'' && (c|0x20 == 'x' || c|0x20 == 'b' || c|0x20 == 'n') {
			return literal, quoteEnd(text, end, !s.PlainBackslash)
		}
		return word, end
	case digit:
		return literal, numberEnd(text, i)
	}
	next := byte(0)
	if i+1 < len(text) {
		next = text[i+1]
	}
	switch {
	case c == '\'' || c == '"':
		return literal, quoteEnd(text, i, !s.PlainBackslash)
	case c == '?':
		return literal, i + 1
	case c == '`':
		return word, quoteEnd(text, i, false)
	case c == '.' && classes[next] == digit && (i == 0 || classes[text[i-1]] < digit && text[i-1] != '`'):
		return literal, numberEnd(text, i+1)
	case c == '#', c == '-' && next == '-' && (i+2 == len(text) || classes[text[i+2]] == space):
		return blank, after(text, i, "\n")
	case c == '/' && next == '*' && i+2 < len(text) && text[i+2] == '!': // the content of a /*! comment is part of the statement
		for i += 3; i < len(text) && classes[text[i]] == digit; {
			i++
		}
		return blank, i
	case c == '/' && next == '*':
		return blank, after(text, i+2, "*/")
	case c == '*' && next == '/' && (i+2 == len(text) || text[i+2] != '*'):
		return blank, i + 2
	}
	return other, i + 1
}

func wordEnd(text []byte, i int) int {
	for i < len(text) && classes[text[i]] >= digit {
		i++
	}
	return i
}

// numberEnd returns the end of the number at i. It also accepts 0x1f, 1e-3 and names that begin with a digit.
func numberEnd(text []byte, i int) int {
	for {
		i = wordEnd(text, i)
		if i == len(text) || text[i] != '.' && (text[i-1]|0x20 != 'e' || text[i] != '-' && text[i] != '+') {
			return i
		}
		i++
	}
}

// quoteEnd returns the end of the quoted text that begins at i.
func quoteEnd(text []byte, i int, escapes bool) int {
	quote := text[i]
	for i++; ; {
		n := bytes.IndexByte(text[i:], quote)
		if n < 0 {
			return len(text)
		}
		backslashes := 0
		for escapes && backslashes < n && text[i+n-1-backslashes] == '\\' {
			backslashes++
		}
		switch i += n + 1; {
		case backslashes%2 == 1:
		case i < len(text) && text[i] == quote:
			i++
		default:
			return i
		}
	}
}

// after returns the position just past the next occurrence of the terminator, or the length of the text.
func after(text []byte, i int, end string) int {
	if n := bytes.Index(text[i:], []byte(end)); n >= 0 {
		return i + n + len(end)
	}
	return len(text)
}

// normalize writes the normalized statement to `out` and returns its length.
func (s *Statement) normalize(out *[textMax]byte) (n int) {
	var opened [depthMax]uint16 // the positions of the open parentheses in `out`
	depth, spaced, text := 0, false, s.Text
	for i := 0; i < len(text) && n < textMax; {
		k, end := s.token(i)
		token := text[i:end]
		i = end
		last := byte('(')
		if n > 0 {
			last = out[n-1]
		}
		switch {
		case k == blank:
			spaced = true
			continue
		case k == word && len(token) == 4 && (last == '(' || last == ',') && bytes.EqualFold(token, []byte("null")):
			k = literal
		case token[0] == '-' && i < len(text) && classes[text[i]] == digit && (last == '(' || last == ',' || last >= '<' && last <= '>'):
			continue // the sign of a number
		}
		if k == literal && last == ',' {
			if listed := shortenList(out, n, "?"); listed > 0 {
				n, spaced = listed, false
				continue
			}
		}
		if c := token[0]; (spaced || last == ',') && last != '(' && c != ',' && c != ')' && c != ';' {
			out[n] = ' '
			n++
		}
		spaced = false
		if k == literal {
			n += copy(out[n:], "?")
			continue
		}
		n += copy(out[n:], token)
		switch {
		case token[0] == '(':
			if depth++; depth <= depthMax {
				opened[depth-1] = uint16(n - 1)
			}
		case token[0] == ')' && depth > 0:
			if depth--; depth < depthMax {
				n = dropRepeatedRow(out, int(opened[depth]), n)
			}
		}
	}
	for n > 0 && out[n-1] == ';' {
		n--
	}
	return n
}

// shortenList handles a list element that follows the comma at the end of out[:n]. If it repeats the previous element,
// shortenList ends the list with an ellipsis and returns the new length. Otherwise it returns 0.
func shortenList[T string | []byte](out *[textMax]byte, n int, element T) int {
	n--
	shortened := n >= len(more) && string(out[n-len(more):n]) == more
	end := n
	if shortened {
		end -= len(more)
	}
	switch {
	case end < len(element) || string(out[end-len(element):end]) != string(element):
		return 0
	case shortened:
		return n
	}
	return n + copy(out[n:], more)
}

// dropRepeatedRow removes the parenthesized row out[from:n] if an identical row precedes it in a list.
func dropRepeatedRow(out *[textMax]byte, from, n int) int {
	if from < 2 || from >= n || out[from-2] != ',' {
		return n
	}
	if listed := shortenList(out, from-1, out[from:n]); listed > 0 {
		return listed
	}
	return n
}
