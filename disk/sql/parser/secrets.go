package parser

import (
	"regexp"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

var setsPassword = regexp.MustCompile(`(?is)identified\s+(by|with)|set\s+password|(master|source)_password|(create|alter)\s+server\b.*password`)

// HidePasswords replaces the passwords in statements with <secret>. The text need not be valid. A string that holds such
// a statement, as for PREPARE, is hidden together with the statement's later strings.
func HidePasswords(text string, o *Options) string {
	if lower := strings.ToLower(text); !strings.Contains(lower, "identified") && !strings.Contains(lower, "password") {
		return text
	}
	var shown strings.Builder
	var previous lexer.Kind
	var copied int
	var sensitive, quoted, hasOptions bool // hasOptions: PASSWORD is an option of the statement
	_, err := Tokens([]byte(text), o, func(kind lexer.Kind, from, to int) {
		if kind == lexer.Illegal {
			to = len(text)
		}
		switch kind {
		case ';':
			sensitive, quoted, hasOptions = false, false, false
		case lexer.Start: // START REPLICA
			hasOptions = true
		case lexer.Server:
			hasOptions = hasOptions || previous == lexer.Create || previous == lexer.Alter
		case lexer.Identified:
			sensitive = true
		case lexer.Password:
			sensitive = sensitive || hasOptions || previous == lexer.Set
		case lexer.StringLiteral, lexer.HexLiteral, lexer.Illegal:
			quoted = quoted || setsPassword.MatchString(text[from:to])
			if quoted || sensitive && previous != ',' && previous != '@' && previous != lexer.For && previous != lexer.With {
				shown.WriteString(text[copied:from] + "<secret>")
				copied = to
			}
		default:
			sensitive = sensitive || setsPassword.MatchString(text[from:to])
		}
		previous = kind
	})
	if err != nil {
		return shown.String() + "<secret>"
	}
	return shown.String() + text[copied:]
}
