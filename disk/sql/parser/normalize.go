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
	normalized []byte
	values     []values.Value

	inWhere         bool        // after WHERE, where literals may be extracted
	afterComparison bool        // a comparison operator precedes this position
	inBetween       bool        // the next AND belongs to a BETWEEN
	inList          bool        // in the parentheses of IN
	afterIn         bool        // IN was the last word
	beforeSet       bool        // an UPDATE, before SET
	inSet           bool        // in the assignments, whose literals are extracted too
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
	r.copyBytes(first)
	for r.at < len(text) {
		if !r.step() {
			return shape, taken, false
		}
	}
	return r.normalized, r.values, r.insert == notInsert || r.insert == afterValues
}

func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' || c == '_' || c == '$' }
func isDigit(c byte) bool  { return c >= '0' && c <= '9' }
func isSpace(c byte) bool  { return c == ' ' || c == '\t' || c == '\n' || c == '\r' }

// step consumes one word, literal or operator. It returns false if the statement cannot be normalized.
func (r *normalizer) step() bool {
	c := r.text[r.at]
	switch {
	case isSpace(c):
		r.copyBytes(1)
		return true
	case isLetter(c):
		return r.scanWord()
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
		r.copyBytes(end + 2)
		return true
	case '=', '<', '>':
		before := r.text[:r.at] // the path after -> or ->> must stay a literal
		r.afterComparison = c != '>' || !bytes.HasSuffix(bytes.TrimSuffix(before, []byte{'>'}), []byte{'-'})
	case ',':
		r.afterComparison = r.inList
	case '(':
		r.inList = in
		r.afterComparison = in
	case ')':
		r.inList, r.afterComparison = false, false
	case '!', '+', '-', '*', '/', '%', '.', '@', '&', '|', '^', '~':
		r.afterComparison, r.inList = false, false
		if next := r.peek(1); c == '-' && next == '-' || c == '/' && next == '*' || r.insert == inValues {
			return false // a comment, or an expression in a row
		}
	default: // other string syntaxes, parameter markers, or a semicolon
		return false
	}
	r.copyBytes(1)
	return true
}

func (r *normalizer) peek(n int) byte {
	if r.at+n < len(r.text) {
		return r.text[r.at+n]
	}
	return 0
}

func (r *normalizer) copyBytes(n int) {
	r.normalized = append(r.normalized, r.text[r.at:r.at+n]...)
	r.at += n
}

// wordEnd returns the end of the word that starts at the given offset.
func (r *normalizer) wordEnd(at int) int {
	for at < len(r.text) && (isLetter(r.text[at]) || isDigit(r.text[at])) {
		at++
	}
	return at
}

func (r *normalizer) scanWord() bool {
	end := r.wordEnd(r.at)
	word := r.text[r.at:end]
	r.afterComparison, r.afterIn, r.inList = false, false, r.insert == inValues // NULL may precede a value
	switch {
	case r.insert == afterValues, r.insert == beforeValues && isKeyword(word, "set"):
		return false
	case r.insert == beforeValues && isKeyword(word, "values"):
		r.inWhere, r.afterIn = true, true
	case isKeyword(word, "select"): // the text of a subquery may become the name of a result column
		return false
	case isKeyword(word, "where"):
		r.inWhere, r.inSet = true, false
	case r.beforeSet && isKeyword(word, "set"): // the SET of UPDATE, not of CHARACTER SET
		r.inWhere, r.inSet, r.beforeSet = true, true, false
	case isKeyword(word, "between"):
		r.afterComparison, r.inBetween = true, true
	case isKeyword(word, "and"):
		r.afterComparison, r.inBetween = r.inBetween, false
	case isKeyword(word, "in"):
		r.afterIn = true
	case endsWhereClause(word):
		r.inWhere, r.inSet = false, false
	}
	r.copyBytes(end - r.at)
	return true
}

// isKeyword compares a word with a keyword in lower case.
func isKeyword(word []byte, keyword string) bool {
	return len(word) == len(keyword) && word[0]|0x20 == keyword[0] && bytes.EqualFold(word, []byte(keyword))
}

func endsWhereClause(word []byte) bool {
	return isKeyword(word, "group") || isKeyword(word, "order") || isKeyword(word, "having") || isKeyword(word, "limit") || isKeyword(word, "procedure") || isKeyword(word, "into") || isKeyword(word, "for") || isKeyword(word, "lock")
}

// isWholeOperand reports whether the literal that ends at the given offset is a complete operand of the comparison.
func (r *normalizer) isWholeOperand(end int) bool {
	for end < len(r.text) && isSpace(r.text[end]) {
		end++
	}
	if end == len(r.text) || r.text[end] == ')' || (r.inList || r.inSet) && r.text[end] == ',' {
		return true
	}
	word := r.text[end:r.wordEnd(end)]
	return isKeyword(word, "and") || isKeyword(word, "or") || isKeyword(word, "where") || isKeyword(word, "group") || isKeyword(word, "order") || isKeyword(word, "limit") || isKeyword(word, "for") || isKeyword(word, "lock")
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
		r.copyBytes(r.wordEnd(end) - r.at)
		return r.insert != inValues
	}
	if r.inWhere && r.afterComparison && end-r.at <= int64DigitsMax && r.isWholeOperand(end) {
		r.extract(end, values.OfInt(n))
		return true
	}
	r.afterComparison = false
	r.copyBytes(end - r.at)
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
	r.copyBytes(end + 1 - r.at)
	return r.insert != inValues
}

// extract replaces a literal with a placeholder and records its value.
func (r *normalizer) extract(end int, v values.Value) {
	r.normalized = append(r.normalized, '?')
	r.values = append(r.values, v)
	r.at, r.afterComparison = end, false
}
