package lexer

import (
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/sql/errno"
)

// This file parses small clauses that many statements share.

// ExpectEqual consumes = or :=.
func (r *Scanner) ExpectEqual() {
	if r.AcceptOne('=', Assign) == 0 {
		r.Fail()
	}
}

// AcceptEqual consumes = or := if present.
func (r *Scanner) AcceptEqual() { r.AcceptOne('=', Assign) }

// AcceptNot consumes NOT, with normal or high precedence, if present.
func (r *Scanner) AcceptNot() bool { return r.AcceptOne(Not, HighPrecedenceNot) != 0 }

// AcceptNoBinlog reads NO_WRITE_TO_BINLOG or LOCAL.
func (r *Scanner) AcceptNoBinlog() bool { return r.AcceptOne(NoWriteToBinlog, Local) != 0 }

// ExpectKeyOrIndex consumes KEY or INDEX.
func (r *Scanner) ExpectKeyOrIndex() {
	if r.AcceptOne(Key, Index) == 0 {
		r.Fail()
	}
}

// AcceptIfExists reads IF EXISTS.
func (r *Scanner) AcceptIfExists() bool {
	if !r.Accept(If) {
		return false
	}
	r.Expect(Exists)
	return true
}

// AcceptIfNotExists reads IF NOT EXISTS.
func (r *Scanner) AcceptIfNotExists() bool {
	if !r.Accept(If) {
		return false
	}
	if !r.AcceptNot() {
		r.Fail()
	}
	r.Expect(Exists)
	return true
}

// ParseIdentifiers parses a comma-separated list of identifiers.
func (r *Scanner) ParseIdentifiers() (names []string) {
	r.ParseList(func() { names = append(names, r.ParseIdentifier()) })
	return names
}

// ParseParenIdentifiers parses a list of identifiers in parentheses.
func (r *Scanner) ParseParenIdentifiers() []string {
	r.Expect('(')
	names := r.ParseIdentifiers()
	r.Expect(')')
	return names
}

// CheckCollation rejects a collation that does not belong to the character set.
func (r *Scanner) CheckCollation(collation, charset string) {
	collation = strings.Replace(collation, "utf8mb3_", "utf8_", 1)
	if collation == "" || charset == "" || collation == charset || strings.HasPrefix(collation, charset+"_") {
		return
	}
	r.FailWithCode(errno.CollationCharsetMismatch, collation, charset)
}

// CheckLength rejects a string that has too many characters.
func (r *Scanner) CheckLength(text, what string, most int) {
	if len(text) > most && utf8.RuneCountInString(text) > most {
		r.FailWithCode(errno.WrongStringLength, text, what, most)
	}
}

// Upper converts a string to upper case.
func Upper(s string) string { return strings.ToUpper(s) }

// Either returns the first string if the condition is true, and the second otherwise.
func Either(yes bool, then, otherwise string) string {
	if yes {
		return then
	}
	return otherwise
}
