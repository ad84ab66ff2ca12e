package errno

import (
	"cmp"
	"fmt"
	"strings"
)

// A Code is an error's number.
type Code uint16

const firstCode = 1000

// Error is a MySQL error as it is sent to the client.
type Error struct {
	Code  Code
	State string // SQLSTATE
	Text  string
	Items *[10]string // the other information items of SIGNAL, for GET DIAGNOSTICS; nil for the server's own errors
	Table string      // for the log: the path of a damaged table whose database Text does not name

	Signalled bool // SIGNAL or RESIGNAL has chosen the code
}

// Of sets e.Table and returns e.
func (e *Error) Of(table string) *Error {
	e.Table = table
	return e
}

func (e *Error) Error() string { return e.Text }

// New returns the error for a code, formatting its message template with the given values.
func New(c Code, values ...any) *Error {
	return &Error{Code: c, State: State(c), Text: Text(c, values...)}
}

// State is the SQLSTATE of a code.
func State(c Code) string {
	if s := states[c]; s != "" {
		return s
	}
	return cmp.Or(laterMessages[c].state, "HY000")
}

// Text formats the message template of a code. The verbs are those of C's printf; %-.192s takes at most 192 bytes of
// a value.
func Text(c Code, values ...any) string {
	rest := template(c)
	if rest == "" {
		return fmt.Sprintf("Unknown error %d", c)
	}
	var b strings.Builder
	for {
		at := strings.IndexByte(rest, '%')
		if at < 0 || at+1 == len(rest) {
			b.WriteString(rest)
			return b.String()
		}
		b.WriteString(rest[:at])
		rest = rest[at+1:]
		if rest[0] == '%' {
			b.WriteByte('%')
			rest = rest[1:]
			continue
		}
		end := strings.IndexAny(rest, "sduilxcfg")
		for end >= 0 && rest[end] == 'l' { // %lu, %lld
			end++
		}
		if end < 0 || end >= len(rest) {
			b.WriteString(rest)
			return b.String()
		}
		var value any = ""
		if len(values) > 0 {
			value, values = values[0], values[1:]
		}
		b.WriteString(formatArgument(rest[:end], value))
		rest = rest[end+1:]
	}
}

// formatArgument formats one value. `mark` holds the flags and precision between % and the verb.
func formatArgument(mark string, value any) string {
	text := fmt.Sprint(value)
	if bytes, ok := value.([]byte); ok {
		text = string(bytes)
	}
	most := 0
	if at := strings.IndexByte(mark, '.'); at >= 0 {
		fmt.Sscanf(mark[at+1:], "%d", &most)
	}
	if most > 0 && len(text) > most {
		return text[:most]
	}
	return text
}
