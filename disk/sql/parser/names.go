package parser

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/sql/errno"
)

const nameMax = 64 // characters

// IsValidName reports whether a name is allowed for a database, table or stored program.
func IsValidName(name string) bool {
	return name != "" && !strings.HasSuffix(name, " ") && (len(name) <= nameMax || utf8.RuneCountInString(name) <= nameMax)
}

// checkName fails with the given error if a name is not valid for a database, table or program.
func (p *parser) checkName(name string, wrong errno.Code) string {
	if !IsValidName(name) {
		p.FailWithCode(wrong, name)
	}
	if !utf8.ValidString(name) { // the client declared its text to be UTF-8 or binary
		p.FailWithCode(errno.InvalidCharacterString, "utf8", escapeNonASCII(name))
	}
	return name
}

// escapeNonASCII writes non-ASCII bytes in the form \xE9.
func escapeNonASCII(name string) string {
	var b strings.Builder
	for _, c := range []byte(name) {
		if c < utf8.RuneSelf {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "\\x%02X", c)
		}
	}
	return b.String()
}

// parseSchemaName reads a database's name.
func (p *parser) parseSchemaName() string { return p.checkName(p.ParseIdentifier(), errno.WrongDbName) }
