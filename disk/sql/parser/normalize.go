package parser

import (
	"bytes"

	"github.com/pandabeardb/panda/disk/sql/values"
)

// normalizeLenMax is the length of the longest statement that is normalized. Longer ones usually have different
// lists each time.
const normalizeLenMax = 4 << 10

// int64DigitsMax is the number of digits that always fit in an int64.
const int64DigitsMax = 18

// normalizer replaces the literals of a statement with placeholders in a single pass.
type normalizer struct {
	text       []byte
	at         int
	copied     int // the text before this offset is in `normalized`
	normalized []byte
	values     []values.Value

	inWhere         bool        // after WHERE, where literals may be extracted
	afterComparison bool        // a comparison operator precedes this position
	inBetween       bool        // the next AND belongs to a BETWEEN
	inList          bool        // in the parentheses of IN
	afterIn         bool        // IN was the last word
	beforeSet       bool        // an UPDATE, before SET
	inSet           bool        // in the assignments, whose literals are extracted too
	assignment      int         // in SET: the offset at which the current assignment begins
	depth           int         // open parentheses
	insert          insertState // progress through an INSERT
}

// insertState tracks progress through an INSERT. An INSERT is normalized only if it has a single row of extractable
// literals and words; other INSERTs would differ each time and evict useful plans from the plan cache.
type insertState uint8

const (
	notInsert    insertState = iota // not an INSERT
	beforeValues                    // before the row
	inValues
	afterValues
)

// Normalize replaces the literals of a SELECT, INSERT, UPDATE or DELETE with placeholders. It appends the result, which
// is the key of the plan cache, to `shape`. It appends the literals, which point into `text`, to `taken`. Normalize
// returns false if the statement cannot be normalized. BEGIN and COMMIT normalize to themselves.
func Normalize(text, shape []byte, taken []values.Value) ([]byte, []values.Value, bool) {
	text = bytes.TrimRight(text, " \t\r\n")
	if isKeyword(text, "begin") || isKeyword(text, "commit") {
		return append(shape, text...), taken, true
	}
	const first = len("select")
	if len(text) <= first || len(text) > normalizeLenMax {
		return shape, taken, false
	}
	r := normalizer{text: text, normalized: shape, values: taken}
	switch {
	case isKeyword(text[:first], "insert"):
		r.insert = beforeValues
	case !isKeyword(text[:first], "select") && !isKeyword(text[:first], "update") && !isKeyword(text[:first], "delete"):
		return shape, taken, false
	}
	r.beforeSet = isKeyword(text[:first], "update")
	for r.at = first; r.at < len(text); {
		if text[r.at] == ' ' {
			r.at++
		} else if !r.step() {
			return shape, taken, false
		}
	}
	return append(r.normalized, text[r.copied:]...), r.values, r.insert == notInsert || r.insert == afterValues
}

func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' || c == '_' || c == '$' }
func isDigit(c byte) bool  { return c >= '0' && c <= '9' }
func isSpace(c byte) bool  { return c == ' ' || c == '\t' || c == '\n' || c == '\r' }

// step consumes one word, literal or operator. It returns false if the statement cannot be normalized.
func (r *normalizer) step() bool {
	c := r.text[r.at]
	switch {
	case isSpace(c):
		r.at++
		return true
	case isLetter(c):
		return r.scanWord()
	case (isDigit(c) || c == '-') && r.extractStored():
		return true
	case c == '(' && r.peek(1) == ')' && r.insert == inValues: // NOW(), UUID()
		r.at += 2
		return true
	case isDigit(c):
		return r.scanNumber()
	}
	in := r.afterIn
	r.afterIn = false
	switch {
	case r.insert == afterValues, r.insert == inValues && c == '(': // a second row, or a function
		return false
	case r.insert == inValues && c == ')':
		r.insert = afterValues
	case in && c == '(' && r.insert == beforeValues:
		r.insert = inValues
	}
	switch c {
	case '\'':
		return r.scanString()
	case '`':
		end := bytes.IndexByte(r.text[r.at+1:], '`')
		if end < 0 {
			return false
		}
		r.afterComparison = false
		r.at += end + 2
		return true
	case '=', '<', '>':
		before := r.text[:r.at] // the path after -> or ->> must stay a literal
		r.afterComparison = c != '>' || !bytes.HasSuffix(bytes.TrimSuffix(before, []byte{'>'}), []byte{'-'})
	case ',':
		if r.afterComparison = r.inList; r.depth == 0 {
			r.assignment = r.at + 1
		}
	case '(':
		r.depth++
		r.inList = in
		r.afterComparison = in
	case ')':
		r.depth--
		r.inList, r.afterComparison = false, false
	case '!', '+', '-', '*', '/', '%', '.', '@', '&', '|', '^', '~':
		r.afterComparison, r.inList = false, false
		if next := r.peek(1); c == '-' && next == '-' || c == '/' && next == '*' || r.insert == inValues {
			return false // a comment, or an expression in a row
		}
	default: // other string syntaxes, parameter markers, or a semicolon
		return false
	}
	r.at++
	return true
}

func (r *normalizer) peek(n int) byte {
	if r.at+n < len(r.text) {
		return r.text[r.at+n]
	}
	return 0
}

// spaceEnd returns the end of the white space that starts at the given offset.
func (r *normalizer) spaceEnd(at int) int {
	for at < len(r.text) && isSpace(r.text[at]) {
		at++
	}
	return at
}

// inWord tells the bytes of a word. A table needs no branch that depends on the kind of byte.
var inWord = func() (table [256]bool) {
	for c := range table {
		table[c] = isLetter(byte(c)) || isDigit(byte(c))
	}
	return table
}()

// wordEnd returns the end of the word that starts at the given offset.
func (r *normalizer) wordEnd(at int) int {
	for at < len(r.text) && inWord[r.text[at]] {
		at++
	}
	return at
}

func (r *normalizer) scanWord() bool {
	end := r.wordEnd(r.at)
	word := r.text[r.at:end]
	r.afterComparison, r.afterIn, r.inList = false, false, r.insert == inValues // NULL may precede a value
	var buffer [keywordBytesMax]byte
	keyword := lowerKeyword(&buffer, word)
	if r.insert == afterValues {
		switch string(keyword) {
		case "on", "duplicate", "key":
		case "update": // the assignments are like those of an UPDATE
			r.insert, r.inSet, r.assignment = notInsert, true, end
		default:
			return false
		}
	}
	switch string(keyword) {
	case "set":
		if r.insert == beforeValues {
			return false
		}
		if r.beforeSet { // the SET of UPDATE, not of CHARACTER SET
			r.inWhere, r.inSet, r.beforeSet, r.assignment = true, true, false, end
		}
	case "values":
		if r.insert == beforeValues {
			r.inWhere, r.afterIn = true, true
		}
	case "select": // the text of a subquery may become the name of a result column
		return false
	case "where":
		r.inWhere, r.inSet = true, false
	case "between":
		r.afterComparison, r.inBetween = true, true
	case "and":
		r.afterComparison, r.inBetween = r.inBetween, false
	case "in":
		r.afterIn = true
	case "group", "order", "having", "limit", "procedure", "into", "for", "lock":
		r.inWhere, r.inSet = false, false
	}
	r.at = end
	return true
}

const keywordBytesMax = len("procedure")

// lowerKeyword returns a word in lower case if it may be one of the normalizer's keywords, which have only letters.
func lowerKeyword(buffer *[keywordBytesMax]byte, word []byte) []byte {
	if len(word) > len(buffer) {
		return nil
	}
	for i, c := range word {
		buffer[i] = c | 0x20
	}
	return buffer[:len(word)]
}

// isKeyword compares a word with a keyword in lower case.
func isKeyword(word []byte, keyword string) bool {
	return len(word) == len(keyword) && string(lowerKeyword(new([keywordBytesMax]byte), word)) == keyword
}

// isWholeOperand reports whether the literal that ends at the given offset is a complete operand of the comparison.
func (r *normalizer) isWholeOperand(end int) bool {
	if end = r.spaceEnd(end); end == len(r.text) || r.text[end] == ')' || (r.inList || r.inSet) && r.text[end] == ',' {
		return true
	}
	word := r.text[end:r.wordEnd(end)]
	switch string(lowerKeyword(new([keywordBytesMax]byte), word)) {
	case "and", "or", "where", "group", "order", "limit", "for", "lock":
		return true
	}
	return false
}

// isStored reports whether the text from here to an offset is a value of INSERT, or ends an assignment of the form
// `c = text`, `c = c + text` or `c = c - text`. No plan depends on the value of a literal there.
func (r *normalizer) isStored(end int) bool {
	rest := bytes.TrimSpace(r.text[end:])
	if r.insert == inValues {
		before := bytes.TrimSpace(r.text[:r.at])
		last := before[len(before)-1]
		return (last == ',' || last == '(') && len(rest) > 0 && (rest[0] == ',' || rest[0] == ')')
	}
	at := len(r.text) - len(rest)
	if r.depth != 0 || len(rest) > 0 && rest[0] != ',' && (at == end || !isKeyword(r.text[at:r.wordEnd(at)], "where")) {
		return false
	}
	column, value, _ := bytes.Cut(r.text[r.assignment:r.at], []byte{'='})
	value = bytes.TrimSpace(value)
	operator, isOwn := bytes.CutPrefix(value, bytes.TrimSpace(column))
	operator = bytes.TrimSpace(operator)
	return len(value) == 0 || isOwn && isDigit(r.text[r.at]) && (string(operator) == "+" || string(operator) == "-")
}

// operandLenMax is the length of the longest operands of a stored sum or product, which then cannot overflow.
const operandLenMax = int64DigitsMax / 2

// extractStored extracts what isStored holds for: a number, or the operands of a sum, difference or product of two numbers
// without signs.
func (r *normalizer) extractStored() bool {
	if r.insert != inValues && !r.inSet {
		return false
	}
	x, end := r.readNumber(r.at)
	if end == r.at {
		return false
	}
	operator := r.spaceEnd(end)
	if c := r.peek(operator - r.at); c != '+' && c != '-' && c != '*' {
		stored := r.isStored(end)
		if stored {
			r.extract(end, x)
		}
		return stored
	}
	second := r.spaceEnd(operator + 1)
	y, last := r.readNumber(second)
	if last == second || r.text[r.at] == '-' || r.text[second] == '-' || max(end-r.at, last-second) > operandLenMax || !r.isStored(last) {
		return false
	}
	r.extract(end, x)
	r.at = second
	r.extract(last, y)
	return true
}

// readNumber reads a number that may have a sign and a fraction. If there is none to extract, it ends where it starts.
func (r *normalizer) readNumber(start int) (v values.Value, end int) {
	first := start
	if first < len(r.text) && r.text[first] == '-' {
		first++
	}
	point, n := 0, int64(0)
	for end = first; end < len(r.text) && (isDigit(r.text[end]) || r.text[end] == '.' && point == 0); end++ {
		if r.text[end] == '.' {
			point = end
		} else {
			n = n*10 + int64(r.text[end]-'0')
		}
	}
	switch negative := first > start; {
	case end == first || end-first > int64DigitsMax || point == first || point == end-1 || negative && n == 0:
		return v, start
	case point > 0:
		d, _, _ := values.ParseDecimal(r.text[start:end])
		return values.OfDecimal(&d), end
	case negative:
		n = -n
	}
	return values.OfInt(n), end
}

func (r *normalizer) scanNumber() bool {
	end := r.at
	n := int64(0)
	for end < len(r.text) && isDigit(r.text[end]) {
		n = n*10 + int64(r.text[end]-'0')
		end++
	}
	whole := end == len(r.text) || !isLetter(r.text[end]) && r.text[end] != '.' && r.text[end] < 0x80
	if !whole { // 1.5, 1e3, 0x1f, or the rest of a name
		r.afterComparison = false
		r.at = r.wordEnd(end)
		return r.insert != inValues
	}
	if r.inWhere && r.afterComparison && end-r.at <= int64DigitsMax && r.isWholeOperand(end) {
		r.extract(end, values.OfInt(n))
		return true
	}
	r.afterComparison = false
	r.at = end
	return r.insert != inValues
}

func (r *normalizer) scanString() bool {
	end := r.at + 1
	for ; end < len(r.text) && r.text[end] != '\''; end++ {
		if c := r.text[end]; c < ' ' || c >= 0x7f || c == '\\' {
			return false // only the parser can interpret it
		}
	}
	if end == len(r.text) || end+1 < len(r.text) && r.text[end+1] == '\'' {
		return false
	}
	if r.inWhere && r.afterComparison && r.isWholeOperand(end+1) {
		r.extract(end+1, values.OfString(r.text[r.at+1:end]))
		return true
	}
	r.afterComparison = false
	r.at = end + 1
	return r.insert != inValues
}

// extract replaces a literal with a placeholder and records its value.
func (r *normalizer) extract(end int, v values.Value) {
	r.normalized = append(append(r.normalized, r.text[r.copied:r.at]...), '?')
	r.values = append(r.values, v)
	r.at, r.copied, r.afterComparison = end, end, false
}
