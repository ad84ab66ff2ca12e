package resp

import "bytes"

// inline parses an inline request: a line of words, which may be quoted.
func (r *Request) inline(in []byte) (n int, whole bool, err error) {
	end := bytes.IndexByte(in, '\n')
	if end < 0 {
		if len(in) > lineMax {
			return 0, false, errInlineLine
		}
		return 0, false, nil
	}
	line := in[:end]
	if end > 0 && line[end-1] == '\r' {
		line = line[:end-1]
	}
	args, ok := AppendWords(r.Args, line)
	if !ok {
		return 0, false, errQuotes
	}
	r.Args = args
	return end + 1, true, nil
}

func isSpace(b byte) bool { return b == ' ' || b >= '\t' && b <= '\r' }

// endsWord reports whether b ends an unquoted word. A vertical tab or a form feed does not.
func endsWord(b byte) bool {
	return b <= ' ' && (b == ' ' || b == '\t' || b == '\n' || b == '\r' || b == 0)
}

// AppendWords splits a line at blanks, as Redis does for inline requests and its config file. Double quotes recognize
// the escapes \n \r \t \b \a \\ \" and \xHH, and single quotes recognize \'. ok is false if a quote is not closed, or
// if the closing quote is not followed by a blank or the end of the line.
func AppendWords(dst [][]byte, line []byte) (words [][]byte, ok bool) {
	for i := 0; ; {
		for i < len(line) && (isSpace(line[i]) || line[i] == 0) {
			i++
		}
		if i == len(line) {
			return dst, true
		}
		from := i
		for i < len(line) && !endsWord(line[i]) && line[i] != '"' && line[i] != '\'' {
			i++
		}
		if i == len(line) || line[i] != '"' && line[i] != '\'' {
			dst = append(dst, line[from:i:i]) // an unquoted word needs no copy
			continue
		}
		word, n, ok := quotedWord(line[from:])
		if !ok {
			return dst, false
		}
		dst = append(dst, word)
		i = from + n
	}
}

// quotedWord reads a word that has quotes.
func quotedWord(line []byte) (word []byte, n int, ok bool) {
	word = []byte{}
	for n < len(line) && !endsWord(line[n]) {
		quote := line[n]
		if quote != '"' && quote != '\'' {
			word = append(word, quote)
			n++
			continue
		}
		n++
		for n < len(line) && line[n] != quote {
			b, taken := unescape(line[n:], quote)
			word = append(word, b)
			n += taken
		}
		n++ // the closing quote
		if n > len(line) || n < len(line) && !isSpace(line[n]) {
			return nil, 0, false
		}
		return word, n, true
	}
	return word, n, true
}

// unescape reads one byte between quotes.
func unescape(in []byte, quote byte) (b byte, n int) {
	if in[0] != '\\' || len(in) < 2 {
		return in[0], 1
	}
	if quote == '\'' {
		if in[1] == '\'' {
			return '\'', 2
		}
		return '\\', 1
	}
	if in[1] == 'x' && len(in) >= 4 {
		if high, low := hexDigit(in[2]), hexDigit(in[3]); high < 16 && low < 16 {
			return high<<4 | low, 4
		}
	}
	switch in[1] {
	case 'n':
		return '\n', 2
	case 'r':
		return '\r', 2
	case 't':
		return '\t', 2
	case 'b':
		return '\b', 2
	case 'a':
		return '\a', 2
	}
	return in[1], 2
}

func hexDigit(b byte) byte {
	switch {
	case b >= '0' && b <= '9':
		return b - '0'
	case b|0x20 >= 'a' && b|0x20 <= 'f':
		return b | 0x20 - 'a' + 10
	}
	return 255
}
