package lua

import "bytes"

const (
	maxCaptures = 32 // as in Lua 5.1

	// maxPatternDepth limits the number of backtracking items in a pattern, since each takes a frame of Go's stack.
	maxPatternDepth = 5000
)

// matcher matches a pattern (manual, section 5.4.1) by backtracking. It interprets the pattern's text directly, so
// an error in the pattern is raised only if the match gets that far.
type matcher struct {
	s          *State
	text       []byte
	pattern    []byte
	anchored   bool
	start, end int // of the match
	depth      int
	count      int // the number of captures
	captures   [maxCaptures]struct{ start, length int32 }
}

const (
	noMatch = -1

	// Special lengths of a capture.
	captureOpen     = -1
	capturePosition = -2

	// wholeMatch is the index of the capture %0.
	wholeMatch = -1
)

// setPattern sets a pattern in which a leading "^" is an anchor.
func (m *matcher) setPattern(pattern []byte) {
	if m.anchored = len(pattern) > 0 && pattern[0] == '^'; m.anchored {
		pattern = pattern[1:]
	}
	m.pattern = pattern
}

// search finds the first match at or after an offset.
func (m *matcher) search(offset int) bool {
	for m.start = offset; m.start <= len(m.text); m.start++ {
		m.count = 0
		if m.end = m.match(m.start, 0); m.end != noMatch || m.anchored {
			return m.end != noMatch
		}
	}
	return false
}

// match matches the pattern from index p against the text from index t, and returns the end of the match.
func (m *matcher) match(t, p int) int {
	if m.depth++; m.depth > maxPatternDepth {
		m.s.Errorf("pattern too complex")
	}
	t = m.matchItems(t, p)
	m.depth--
	return t
}

// patternAt returns a byte of the pattern, or 0 beyond its end.
func (m *matcher) patternAt(p int) byte {
	if p < len(m.pattern) {
		return m.pattern[p]
	}
	return 0
}

func (m *matcher) matchItems(t, p int) int {
	for t != noMatch && p < len(m.pattern) {
		m.s.spend(1)
		switch c, next := m.pattern[p], m.patternAt(p+1); {
		case c == '(' && next == ')':
			return m.openCapture(t, p+2, capturePosition)
		case c == '(':
			return m.openCapture(t, p+1, captureOpen)
		case c == ')':
			return m.closeCapture(t, p+1)
		case c == '$' && p+1 == len(m.pattern):
			if t != len(m.text) {
				return noMatch
			}
			return t
		case c == '%' && next == 'b':
			t, p = m.matchBalanced(t, p+2), p+4
		case c == '%' && next == 'f':
			t, p = m.matchFrontier(t, p+2)
		case c == '%' && isDigit(next):
			t, p = m.matchBackReference(t, int(next)-'1'), p+2
		default:
			end := m.classEnd(p)
			switch m.patternAt(end) {
			case '*':
				return m.matchLongest(t, t, p, end)
			case '+':
				return m.matchLongest(t, t+1, p, end)
			case '-':
				return m.matchShortest(t, p, end)
			case '?':
				if m.matchesAt(t, p, end) {
					if result := m.match(t+1, end+1); result != noMatch {
						return result
					}
				}
				p = end + 1
			default:
				if !m.matchesAt(t, p, end) {
					return noMatch
				}
				t, p = t+1, end
			}
		}
	}
	return t
}

// classEnd returns the index after the single-character class that begins at p.
func (m *matcher) classEnd(p int) int {
	switch m.pattern[p] {
	case '%':
		if p+1 == len(m.pattern) {
			m.s.Errorf("malformed pattern (ends with '%%')")
		}
		return p + 2
	case '[':
		start := p
		if p++; m.patternAt(p) == '^' {
			p++
		}
		for first := p; p < len(m.pattern); p++ {
			if m.pattern[p] == '%' {
				p++
			} else if m.pattern[p] == ']' && p > first {
				m.s.budget -= (p - start) / 8
				return p + 1
			}
		}
		m.s.Errorf("malformed pattern (missing ']')")
	}
	return p + 1
}

// matchesAt reports whether the text has a byte at t that belongs to the class from p to `end`.
func (m *matcher) matchesAt(t, p, end int) bool {
	if t >= len(m.text) {
		return false
	}
	switch c := m.text[t]; m.pattern[p] {
	case '.':
		return true
	case '%':
		return inClass(c, m.pattern[p+1])
	case '[':
		m.s.spend((end - p) / 16)
		return inSet(c, m.pattern[p+1:end-1])
	default:
		return c == m.pattern[p]
	}
}

// inClass reports whether c matches "%" followed by `class`.
func inClass(c, class byte) bool {
	if !isLetter(class) {
		return c == class
	}
	var in bool
	switch class | 0x20 {
	case 'a':
		in = isLetter(c)
	case 'c':
		in = isControl(c)
	case 'd':
		in = isDigit(c)
	case 'l':
		in = isLower(c)
	case 'p':
		in = isPunctuation(c)
	case 's':
		in = isSpace(c)
	case 'u':
		in = isUpper(c)
	case 'w':
		in = isAlphanumeric(c)
	case 'x':
		in = isHexDigit(c)
	case 'z':
		in = c == 0
	default:
		return c == class
	}
	return in == isLower(class)
}

// inSet reports whether c matches the set between two square brackets.
func inSet(c byte, set []byte) bool {
	wanted := set[0] != '^'
	if !wanted {
		set = set[1:]
	}
	for i := 0; i < len(set); i++ {
		found := set[i] == c
		if set[i] == '%' && i+1 < len(set) {
			found = inClass(c, set[i+1])
			i++
		} else if i+2 < len(set) && set[i+1] == '-' {
			found = set[i] <= c && c <= set[i+2]
			i += 2
		}
		if found {
			return wanted
		}
	}
	return !wanted
}

// matchLongest repeats a class as often as the rest of the pattern allows. The repetitions must reach at least the text
// index `least`.
func (m *matcher) matchLongest(t, least, p, end int) int {
	start := t
	for m.matchesAt(t, p, end) {
		t++
	}
	for m.s.spend((t - start) / 8); t >= least; t-- {
		if result := m.match(t, end+1); result != noMatch {
			return result
		}
	}
	return noMatch
}

func (m *matcher) matchShortest(t, p, end int) int {
	for ; ; t++ {
		if result := m.match(t, end+1); result != noMatch || !m.matchesAt(t, p, end) {
			return result
		}
	}
}

func (m *matcher) matchBalanced(t, p int) int {
	if p+1 >= len(m.pattern) {
		m.s.Errorf("unbalanced pattern")
	}
	opening, closing := m.pattern[p], m.pattern[p+1]
	if t >= len(m.text) || m.text[t] != opening {
		return noMatch
	}
	for depth := 1; t+1 < len(m.text); {
		m.s.spend(1)
		if t++; m.text[t] == closing {
			if depth--; depth == 0 {
				return t + 1
			}
		} else if m.text[t] == opening {
			depth++
		}
	}
	return noMatch
}

// matchFrontier matches the empty string between a byte outside a set and one inside it.
func (m *matcher) matchFrontier(t, p int) (result, end int) {
	if m.patternAt(p) != '[' {
		m.s.Errorf("missing '[' after '%%f' in pattern")
	}
	end = m.classEnd(p)
	var before, after byte
	if t > 0 {
		before = m.text[t-1]
	}
	if t < len(m.text) {
		after = m.text[t]
	}
	if set := m.pattern[p+1 : end-1]; inSet(before, set) || !inSet(after, set) {
		return noMatch, end
	}
	return t, end
}

func (m *matcher) matchBackReference(t, index int) int {
	if index < 0 || index >= m.count || m.captures[index].length == captureOpen {
		m.s.Errorf("invalid capture index")
	}
	c := m.captures[index]
	m.s.spend(int(c.length) / bytesPerStep)
	if c.length == capturePosition || !bytes.HasPrefix(m.text[t:], m.text[c.start:c.start+c.length]) {
		return noMatch
	}
	return t + int(c.length)
}

func (m *matcher) openCapture(t, p int, length int32) int {
	if m.count == maxCaptures {
		m.s.Errorf("too many captures")
	}
	m.captures[m.count].start, m.captures[m.count].length = int32(t), length
	m.count++
	result := m.match(t, p)
	if result == noMatch {
		m.count--
	}
	return result
}

func (m *matcher) closeCapture(t, p int) int {
	for i := m.count - 1; i >= 0; i-- {
		if c := &m.captures[i]; c.length == captureOpen {
			c.length = int32(t) - c.start
			result := m.match(t, p)
			if result == noMatch {
				c.length = captureOpen
			}
			return result
		}
	}
	m.s.Errorf("invalid pattern capture")
	return noMatch
}

// The method `captured` returns the text of a capture, or its position if it is "()". If the pattern has no captures,
// the whole match counts as the first capture.
func (m *matcher) captured(index int) (text []byte, position int) {
	switch {
	case index == wholeMatch || index == 0 && m.count == 0:
		return m.text[m.start:m.end], 0
	case index >= m.count:
		m.s.Errorf("invalid capture index")
	}
	c := m.captures[index]
	switch c.length {
	case captureOpen:
		m.s.Errorf("unfinished capture")
	case capturePosition:
		return nil, int(c.start) + 1
	}
	return m.text[c.start : c.start+c.length], 0
}

func (m *matcher) capture(index int) Value {
	text, position := m.captured(index)
	if position > 0 {
		return Int(position)
	}
	return m.s.NewBytes(text)
}

func (m *matcher) appendCapture(dst []byte, index int) []byte {
	text, position := m.captured(index)
	if position > 0 {
		return m.s.AppendText(dst, Int(position))
	}
	m.s.CheckLength(len(dst) + len(text))
	return append(dst, text...)
}

// pushCaptures pushes all captures, or the whole match if there are none, and returns their number.
func (m *matcher) pushCaptures() int {
	n := max(m.count, 1)
	for i := range n {
		m.s.Push(m.capture(i))
	}
	return n
}
